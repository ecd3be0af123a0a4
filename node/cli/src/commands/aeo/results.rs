//! The partners' control results that `aeo changes` lists.

use precinto_client::types::AuthorizationRow;
use precinto_wire::results::ResultOutline;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    commands::record::outline,
    output::{self, Table},
};

/// A result that is new, corrected or withdrawn.
#[derive(Deserialize)]
pub(super) struct ResultNotice {
    member: String,
    id: String,
    recorded_ms: u64,
    change: String,
    withdrawn: Option<String>,
    awaited: bool,
    concerns: Vec<String>,
    finding: Option<Finding>,
    before: Option<Finding>,
    operators: Vec<Holder>,
    unlinked_measures: Option<UnlinkedMeasures>,
}

#[derive(Deserialize)]
struct UnlinkedMeasures {
    total: usize,
    authorizations: Vec<Measured>,
}

#[derive(Deserialize)]
struct Measured {
    member: String,
    number: String,
}

#[derive(Deserialize)]
struct Finding {
    controlled_on: String,
    #[serde(default)]
    month_only: bool,
    categories: Vec<String>,
    reference: Option<String>,
    subject: Option<Subject>,
    prompted_by: Option<String>,
}

#[derive(Deserialize)]
struct Subject {
    operators: Vec<Firm>,
    #[serde(flatten)]
    outline: ResultOutline,
}

#[derive(Deserialize)]
struct Firm {
    role: Option<String>,
    scheme: Option<String>,
    value: String,
}

#[derive(Deserialize)]
struct Holder {
    role: String,
    authorization: AuthorizationRow,
    #[serde(default)]
    former: bool,
    suspended_ms: Option<u64>,
    withheld_ms: Option<u64>,
}

/// Returns the day of a control, or only its month.
pub(super) fn controlled(day: &str, is_month_only: bool) -> String {
    day.rsplit_once('-').filter(|_| is_month_only).map_or(day, |it| it.0).to_owned()
}

impl Finding {
    fn found(&self) -> String {
        let found =
            self.subject.as_ref().map(|it| outline::found(&it.outline)).filter(|it| !it.is_empty());
        found.unwrap_or_else(|| format!("{} (details not available)", self.categories.join("+")))
    }

    fn firms(&self) -> String {
        let words = |it: &Firm| {
            let words = [it.role.as_deref(), it.scheme.as_deref(), Some(&it.value)];
            Vec::from_iter(words.into_iter().flatten()).join(" ")
        };
        let firms = self.subject.iter().flat_map(|it| &it.operators).map(words);
        output::plain(&Vec::from_iter(firms).join(", "))
    }
}

impl ResultNotice {
    /// Returns the entry of a request that dismisses this notice.
    pub(super) fn dismissal(&self) -> Value {
        json!({ "member": self.member, "id": self.id, "recorded_ms": self.recorded_ms, "awaited": self.awaited })
    }

    fn versions(&self) -> impl Iterator<Item = &Finding> {
        self.finding.iter().chain(&self.before)
    }

    fn name(&self) -> String {
        output::plain(self.versions().find_map(|it| it.reference.as_deref()).unwrap_or(&self.id))
    }

    fn cells(&self) -> [String; 9] {
        let change = match &self.withdrawn {
            Some(reason) => format!("{} ({reason})", self.change),
            None => self.change.clone(),
        };
        let shown = self.versions().find(|it| it.subject.is_some()).or(self.versions().next());
        let differing = |cell: fn(&Finding) -> String| {
            let [now, before] =
                [&self.finding, &self.before].map(|it| it.as_ref().map(cell).unwrap_or_default());
            match (now.is_empty(), before.is_empty() || before == now) {
                (_, true) => now,
                (true, false) => format!("was: {before}"),
                (false, false) => format!("{now}; was: {before}"),
            }
        };
        [
            change,
            self.member.clone(),
            self.name(),
            shown.map(|it| controlled(&it.controlled_on, it.month_only)).unwrap_or_default(),
            differing(Finding::found),
            shown
                .and_then(|it| it.subject.as_ref())
                .map(|it| outline::route(&it.outline))
                .unwrap_or_default(),
            differing(Finding::firms),
            self.concerns.join("+"),
            self.id.clone(),
        ]
    }

    /// Returns the sentences below the table.
    fn notes(&self) -> Vec<String> {
        let result = format!("{} of {}", self.name(), self.member);
        let mut notes = Vec::new();
        if let Some(id) = self.finding.as_ref().and_then(|it| it.prompted_by.as_ref()) {
            notes.push(format!("{result} is a finding that your result {id} prompted"));
        }
        if self.awaited {
            notes.push(format!("{result} is corrected, and the correction has not arrived yet"));
        }
        for Holder { role, authorization: it, former, suspended_ms, withheld_ms } in &self.operators
        {
            let name = it.name.as_ref().map(|it| format!("{it}, ")).unwrap_or_default();
            let verb = match (former, self.finding.as_ref().and_then(|it| it.subject.as_ref())) {
                (true, _) => "no longer counts against",
                (false, Some(_)) => "names",
                (false, None) => "named, before its correction,",
            };
            let measures =
                [("changed its status", suspended_ms), ("withheld its benefits", withheld_ms)];
            let measures = measures.into_iter().filter_map(|(measure, time_ms)| {
                Some(format!(
                    ". You {measure} at {} UTC: review that decision",
                    output::time((*time_ms)?)
                ))
            });
            notes.push(output::plain(&format!(
                "{result} {verb} {} of {} ({name}{role}), which is {}{}",
                it.number,
                it.member,
                it.standing,
                String::from_iter(measures)
            )));
        }
        if let Some(UnlinkedMeasures { total, authorizations }) = &self.unlinked_measures {
            let listed = authorizations.iter().map(|it| format!("{} of {}", it.number, it.member));
            let rest = total.saturating_sub(authorizations.len());
            let listed = Vec::from_iter(listed.chain((rest > 0).then(|| format!("{rest} more"))));
            notes.push(output::plain(&format!(
                "This node cannot read which firms {result} named. Since that result, you have suspended, ended or withheld \
                 {}: review any decision that rested on it",
                listed.join(", ")
            )));
        }
        notes
    }
}

pub(super) fn print(results: &[ResultNotice]) {
    if results.is_empty() {
        return;
    }
    let mut table = Table::new([
        "CHANGE",
        "FOUND BY",
        "REFERENCE",
        "CONTROLLED",
        "FOUND",
        "ROUTE",
        "FIRMS",
        "CONCERNS",
        "RESULT",
    ]);
    results.iter().for_each(|it| table.row(it.cells()));
    output::table(&table);
    for note in results.iter().flat_map(ResultNotice::notes) {
        output::line(format_args!("{note}"));
    }
    output::line(format_args!(
        "To read a result, run: precinto record show control-result RESULT --member FOUND_BY"
    ));
}
