//! Ten years of monthly national lists, and of a partner's withholdings. After each import, the
//! partner's eligibility equals a model of both.
//!
//! `schemas/vectors/years.json` has the resulting histories with the model's results. The three
//! verifiers must derive those results from a signed proof of the histories, which
//! `sdk/protocol/tests/proof/years.rs` builds.
#![allow(clippy::disallowed_methods, reason = "a test may write files")]

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{Date, Scheme, lookup_tag},
    cbor,
    hash::sha256,
};
use serde_json::{Value, json};

use crate::{
    executing,
    fake::LOOKUP_KEY,
    national::{day, duns, import, reason, row, suspend_missing},
    support::api,
};

const SEED: u8 = 1;
const MONTHS: u32 = 120;
const HOLDERS: usize = 6;
const VECTORS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../schemas/vectors/years.json");

/// An operator in the national system.
#[derive(Clone)]
struct Listed {
    from: u32,
    until: u32,
    status: &'static str,
    since: Option<u32>,
    consent: bool,
    is_omitted: bool,
    is_corrected: bool,
}

/// The expected state of an operator after all lists so far.
#[derive(Default)]
struct Model {
    /// The first and the last day of each period.
    periods: Vec<(u32, u32)>,
    /// The changes of status in the order of the lists: the day, and whether the operator is
    /// ineligible from then on.
    out: Vec<(u32, bool)>,
    /// Like `out`, for the absence of the operator's consent.
    silent: Vec<(u32, bool)>,
    /// Like `out`, for Brazil's withholding.
    withheld: Vec<(u32, bool)>,
    was_omitted: bool,
}

fn on(changes: &[(u32, bool)], day: u32) -> bool {
    changes.iter().rfind(|it| it.0 <= day).is_some_and(|it| it.1)
}

impl Model {
    fn is_in_force(&self, day: u32) -> bool {
        self.periods.iter().rfind(|it| it.0 <= day).is_some_and(|it| day <= it.1)
            && !on(&self.out, day)
    }

    fn is_eligible(&self, day: u32) -> bool {
        self.is_in_force(day) && !on(&self.silent, day) && !on(&self.withheld, day)
    }

    /// Lets Brazil withhold now and then, or lift a withholding, with effect from up to 50 days
    /// ago.
    fn decide(&mut self, operator: usize, today: u32, random: &[u8; 32]) {
        let open = self.withheld.last().filter(|it| it.1).map(|it| it.0);
        if random[0] < if open.is_some() { 48 } else { 8 } {
            let from = (today - u32::from(random[1] % 50)).max(open.unwrap_or(0));
            let tag = lookup_tag(&LOOKUP_KEY, Scheme::Duns, &duns(operator));
            executing::withhold("br-rfb", tag, open.is_none(), Some(Date(from)));
            self.withheld.push((from, open.is_none()));
        }
    }

    fn read(&mut self, listed: &Listed, today: u32) {
        if listed.is_omitted {
            if self.is_in_force(today) {
                self.out.push((today, true));
                self.was_omitted = true;
            }
            return;
        }
        // Only a renewal has both another first and another last day.
        self.periods.pop_if(|it| it.0 == listed.from || it.1 == listed.until);
        self.periods.push((listed.from, listed.until));
        self.silent.push((today, !listed.consent));
        if self.was_omitted && listed.until >= today {
            self.out.push((today, false));
            self.was_omitted = false;
        } else if on(&self.out, today) != (listed.status != "valid") && !self.was_omitted {
            self.out.push((listed.since.unwrap_or(today), listed.status != "valid"));
        }
    }
}

impl Listed {
    fn new(today: u32, random: &[u8; 32]) -> Listed {
        let from = today - u32::from(random[2]);
        let until = today + 100 + u32::from(random[3]);
        Listed {
            from,
            until,
            status: "valid",
            since: None,
            consent: true,
            is_omitted: false,
            is_corrected: false,
        }
    }

    /// Lets the 30 days before `today` pass.
    fn live(&mut self, today: u32, random: &[u8; 32], model: &Model) {
        let recent = today - u32::from(random[2] % 29);
        let days = u32::from(random[3]);
        let is_running = self.from < today - 30 && !model.was_omitted;
        if self.is_omitted || self.status == "ended" {
            self.is_omitted &= random[0] > 128;
            return;
        }
        match random[0] % 32 {
            0 | 1 if is_running && self.until >= today => {
                self.status = if self.status == "valid" { "suspended" } else { "valid" };
                self.since = Some(recent);
            }
            2..8 if is_running && self.status == "suspended" && self.until >= today => {
                self.status = "valid";
                self.since = (days > 64).then_some(recent);
            }
            8..16
                if is_running
                    && self.status == "valid"
                    && (recent..today).contains(&self.until) =>
            {
                self.status = "suspended";
                self.since = Some(recent);
            }
            16 if is_running && self.until >= today && days < 64 => {
                (self.status, self.since) = ("ended", Some(recent))
            }
            17 if self.status == "valid" => return self.is_omitted = true,
            18 if is_running && self.until >= today => return self.consent ^= true,
            19 if !self.is_corrected && self.status == "valid" => {
                self.from = self.from + 1 + days % 20 - if days < 128 { 21 } else { 0 };
                self.is_corrected = true;
                return;
            }
            _ => {}
        }
        // A renewal may come early or late, and may overlap the old period, follow it, or leave a
        // gap.
        if self.status != "ended"
            && is_running
            && self.until < today + 90
            && (random[1] < 48 || self.until + 200 < today)
        {
            if random[4] < 170 {
                self.from =
                    [self.until + 1, self.until - 20, self.until + 40][usize::from(random[4] % 3)];
                self.is_corrected = false;
            }
            self.until = today + 400 + days;
        }
    }

    fn row(&self, operator: usize, today: u32) -> Value {
        let status =
            if self.status == "valid" && self.until < today { "expired" } else { self.status };
        let since = self.since.map(|it| format!(" {}", Date(it))).unwrap_or_default();
        let mut row =
            row(operator, (Date(self.from), Date(self.until)), &format!("{status}{since}"));
        row["consent"] = self.consent.into();
        row
    }
}

#[tokio::test]
async fn the_ledger_follows_ten_years_of_lists() {
    let api = api();
    executing::start();
    let mut operators = Vec::<(Listed, Model)>::new();
    let mut questions = Vec::new();
    let mut seen = BTreeSet::new();
    for today in (1..=MONTHS).map(|month| day("2026-01-01").0 + 30 * month) {
        executing::advance_to(Date(today));
        let random = |operator: usize, round: u8| {
            *sha256(&[&[SEED, operator as u8, round], &today.to_be_bytes()]).as_bytes()
        };
        for (operator, (listed, model)) in operators.iter_mut().enumerate() {
            listed.live(today, &random(operator, 0), model);
        }
        while operators.iter().filter(|it| it.0.status != "ended").count() < HOLDERS {
            operators.push((Listed::new(today, &random(operators.len(), 0)), Model::default()));
        }
        let listed = operators.iter().enumerate().filter(|it| !it.1.0.is_omitted);
        let rows: Vec<_> = listed.map(|(operator, it)| it.0.row(operator, today)).collect();
        let missing = suspend_missing(&api, &rows, json!({ "expect_missing": HOLDERS })).await;
        seen.extend(
            missing["authorizations"][0]["request"]["reference"].as_str().map(String::from),
        );
        for plan in import(&api, &rows, json!({ "first_day": "correct", "restore": true })).await {
            assert_eq!(plan["errors"], json!([]), "{}: {rows:?}", Date(today));
            seen.extend(
                [&plan["amendment"], &plan["status_change"]["code"]]
                    .into_iter()
                    .filter_map(|it| Some(it.as_str()?.into())),
            );
        }
        if random(0, 1)[0] < 80 {
            executing::approve_all();
        }
        for (operator, (listed, model)) in operators.iter_mut().enumerate() {
            model.read(listed, today);
            if listed.status != "ended" {
                model.decide(operator, today, &random(operator, 3));
            }
            let random = random(operator, 2).map(u32::from);
            if listed.status == "ended"
                && listed.since.is_some_and(|it| it + 200 < today)
                && random[3] > 16
            {
                continue;
            }
            for asked in [today, today - random[0] % 45, today - random[1] * (1 + random[2] % 8)] {
                let found = reason(&api, operator, Date(asked)).await;
                let expected = model.is_eligible(asked);
                assert_eq!(
                    found == "due",
                    expected,
                    "N-{operator} on {} is {found} on {}",
                    Date(asked),
                    Date(today)
                );
                seen.insert(found);
                questions.push((format!("N-{operator}"), today, asked, expected));
            }
        }
    }
    for kind in [
        "renewal",
        "extension",
        "correction",
        "suspend",
        "reinstate",
        "revoke",
        "not-listed",
        "withheld",
    ] {
        assert!(seen.contains(kind), "the seed gives no {kind}");
    }
    check_vectors(&questions);
}

/// Compares the vectors with their file; `UPDATE_VECTORS` writes that file.
fn check_vectors(questions: &[(String, u32, u32, bool)]) {
    let mut lines = Vec::new();
    let mut decisions = executing::withholdings();
    // The pseudonyms of an account are random.
    decisions.iter_mut().for_each(|it| it.decision.by.pseudonym = None);
    for mut history in executing::histories() {
        for it in history.iter_mut().map(|it| &mut it.transition) {
            it.proposed_by.iter_mut().chain([&mut it.by]).for_each(|it| it.pseudonym = None);
        }
        let number = &history[0].transition.authorization.number;
        let own: Vec<_> =
            questions.iter().filter(|it| it.0 == *number).map(|it| (it.1, it.2, it.3)).collect();
        let operator = history[0].transition.authorization.operator;
        let withholdings: Vec<_> = (decisions.iter().filter(|it| it.decision.operator == operator))
            .map(|it| (it.recorded_ms, hex::encode(cbor::encode(&it.decision))))
            .collect();
        let history: Vec<_> = history
            .iter()
            .map(|it| (it.recorded_ms, hex::encode(cbor::encode(&it.transition))))
            .collect();
        lines.push(
            json!({ "history": history, "withholdings": withholdings, "known_day_eligible": own })
                .to_string(),
        );
    }
    let text = format!("[\n{}\n]\n", lines.join(",\n"));
    if std::env::var_os("UPDATE_VECTORS").is_some() {
        std::fs::write(VECTORS, &text).unwrap();
    }
    assert!(
        std::fs::read_to_string(VECTORS).unwrap() == text,
        "{VECTORS} differs: see CONTRIBUTING.md"
    );
}
