//! Seeded property test: Uruguay files, corrects, clears and withdraws results. Every subscriber
//! that was notified of a finding is notified of its retraction, and a partner's rates equal the
//! owner's or are absent. `PROPTEST_RNG_SEED` selects the changes.

use std::{cell::Cell, collections::BTreeMap};

use precinto_client::types::{Share, SharingTerms};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually, terms};
use precinto_protocol::hash::tagged;
use serde_json::{Value, json, value::to_raw_value};

use crate::{
    commands::json as cli,
    exchange::{TYPE, file, recent_cocaine},
    purposes::agree,
    searching::{call, get},
};

const STEPS: usize = 30;
const REFERENCES: usize = 5;

/// The agreement of Brazil has a category, that of Peru has none, and Chile has both kinds.
const BRAZIL: u64 = 2;
const PERU: u64 = 3;
const CHILE: u64 = 4;

/// Brazil has authorized the first two exporters.
const FIRMS: [&str; 3] = ["804700101", "804700102", "804700300"];

struct Rng {
    seed: String,
    draws: Cell<u64>,
}

impl Rng {
    fn below(&self, bound: usize) -> usize {
        let draw = self.draws.replace(self.draws.get() + 1).to_be_bytes();
        usize::from(tagged("precinto/test", &[self.seed.as_bytes(), &draw]).0[0]) % bound
    }
}

/// The newest version of one of Uruguay's results.
#[derive(Clone, Debug)]
struct FiledResult {
    id: String,
    version: u64,
    /// The type of the irregularity.
    found: Option<&'static str>,
    is_serious: bool,
    firm: usize,
    is_withdrawn: bool,
}

impl FiledResult {
    fn holds(&self) -> bool {
        self.found.is_some() && !self.is_withdrawn
    }

    fn is_shared_with(&self, node: u64) -> bool {
        self.holds() && (node != BRAZIL || self.found == Some("drugs"))
    }

    fn document(&self, reference: &str, step: usize) -> Value {
        let mut result = recent_cocaine();
        result["reference"] = reference.into();
        result["author"]["remarks"] = format!("Step {step}.").into();
        result["operators"] =
            json!([{ "role": "exporter", "scheme": "duns", "value": FIRMS[self.firm] }]);
        result["selection"] = json!({ "reason": (["random", "intelligence"][step % 2]) });
        let severity = if self.is_serious { "serious" } else { "major" };
        match self.found {
            Some("drugs") => result["irregularities"][0]["severity"] = severity.into(),
            Some(other) => {
                result["irregularities"] = json!([{ "type": other, "severity": severity }])
            }
            None => {
                result["result"] = "A1".into();
                let fields = result.as_object_mut().unwrap();
                fields.retain(|name, _| !["irregularities", "measures"].contains(&name.as_str()));
            }
        }
        result
    }
}

/// A person or a system that knows only the notifications from its node.
#[derive(Debug, Default)]
struct Subscriber {
    node: u64,
    /// The account, or `None` for a consumer of the feed.
    account: Option<&'static str>,
    /// The query that continues the feed.
    after: String,
    /// The version of each result that the subscriber considers a finding.
    believed: BTreeMap<String, u64>,
    /// The retractions that the subscriber has received.
    ends: Vec<String>,
}

impl Subscriber {
    fn is_right(&self, results: &BTreeMap<String, FiledResult>) -> bool {
        results.values().all(|it| match self.believed.get(&it.id) {
            Some(version) => it.holds() && *version == it.version,
            None if self.account.is_none() => !(it.is_shared_with(self.node) && it.firm < 2),
            None => !(it.is_shared_with(self.node) && it.is_serious),
        })
    }

    fn learn(&mut self, id: &Value, change: &Value, finding_version: Option<u64>) {
        let id = id.as_str().unwrap();
        match finding_version {
            Some(version) => drop(self.believed.insert(id.into(), version)),
            None if self.believed.remove(id).is_some() => {
                self.ends.push(change.as_str().expect("a finding ends with its cause").into());
            }
            None => {}
        }
    }

    /// Reads the notices, and returns the request that dismisses them.
    async fn read_notices(&mut self, network: &Network, account: &str) -> Value {
        let notices = call(network, (self.node, account), "aeo/changes", Value::Null).await;
        let mut seen = Vec::new();
        for it in notices["results"].as_array().into_iter().flatten() {
            self.learn(&it["id"], &it["change"], it["finding"]["version"].as_u64());
            seen.push(json!({
                "member": it["member"], "id": it["id"], "recorded_ms": it["recorded_ms"], "awaited": it["awaited"],
            }));
        }
        json!({ "findings": seen })
    }

    async fn follow(&mut self, network: &Network) {
        let page = get(network, self.node, &format!("feed?types=finding{}", self.after)).await;
        for it in page["items"].as_array().unwrap_or_else(|| panic!("{page}")) {
            match it["kind"].as_str().unwrap() {
                "finding" => self.learn(
                    &it["finding"]["id"],
                    &Value::Null,
                    it["finding"]["version"].as_u64(),
                ),
                "gone" => self.learn(&it["id"], &it["revision"]["change"], None),
                _ => {}
            }
        }
        self.after = format!("&after={}", page["next"].as_str().unwrap());
    }

    /// Waits until the subscriber's findings match the current results.
    async fn catch_up(
        &mut self,
        network: &Network,
        results: &BTreeMap<String, FiledResult>,
        dismisses: bool,
    ) {
        let what = format!("{self:?} to learn {results:?}");
        let deadline = tokio::time::Instant::now() + PATIENCE;
        loop {
            match self.account {
                Some(account) => {
                    let seen = self.read_notices(network, account).await;
                    if dismisses {
                        let answer =
                            call(network, (self.node, account), "aeo/changes/dismiss", seen).await;
                        assert!(answer["code"].is_null(), "{answer}");
                    }
                }
                None => self.follow(network).await,
            }
            if self.is_right(results) {
                return;
            }
            assert!(tokio::time::Instant::now() < deadline, "waited for {what}, and have {self:?}");
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    }
}

/// Returns a node's rates of Uruguay's results, and the partners that it leaves out.
async fn rates(network: &Network, node: u64) -> (Value, Value) {
    let summary = get(network, node, "records/control-result/summary?member=uy-dna").await;
    (json!([summary["rows"], summary["chapters"], summary["origins"]]), summary["left_out"].clone())
}

async fn check_rates(network: &Network, results: &BTreeMap<String, FiledResult>) {
    let controls = results.values().filter(|it| !it.is_withdrawn).count() as u64;
    let owners = eventually("the owner's rates", PATIENCE, async || {
        let (rates, _) = rates(network, 1).await;
        let counted: u64 = rates[0].as_array()?.iter().filter_map(|it| it["count"].as_u64()).sum();
        (counted == controls).then_some(rates)
    });
    owners.await;
    for node in [PERU, CHILE] {
        let is_equal =
            async || (rates(network, node).await == rates(network, 1).await).then_some(());
        eventually("the owner's rates at a partner", PATIENCE, is_equal).await;
    }
    let seizures = results.values().filter(|it| it.is_shared_with(BRAZIL)).count();
    let expected =
        Vec::from_iter((seizures > 0).then(|| json!({ "member": "uy-dna", "count": seizures })));
    eventually("the results that Brazil leaves out", PATIENCE, async || {
        let (rates, left_out) = rates(network, BRAZIL).await;
        assert_eq!(rates, json!([[], [], []]));
        (left_out == json!(expected)).then_some(())
    })
    .await;
}

async fn conclude(network: &Network, partner: u64, id: &str, categories: &[&str]) {
    let categories = categories.iter().map(|it| (*it).into()).collect();
    let share = Share { record_type: TYPE.into(), categories, ..Share::default() };
    let purposes = vec!["joint-operation".into()];
    agree(network, [1, partner], id, SharingTerms { purposes, ..terms(share) }).await;
}

/// Files a new version of a result, or withdraws it.
async fn change(
    network: &Network,
    rng: &Rng,
    step: usize,
    results: &mut BTreeMap<String, FiledResult>,
) {
    // A withdrawn result is final, so another takes its place.
    let place = rng.below(REFERENCES);
    let mut references = (0..).map(|it| format!("R-{place}-{it}"));
    let reference =
        references.find(|it| results.get(it).is_none_or(|it| !it.is_withdrawn)).unwrap();
    let version = results.get(&reference).map_or(1, |it| it.version + 1);
    if let Some(old) = results.get_mut(&reference).filter(|_| rng.below(5) == 0) {
        let chief = network.node(1).client("supervisor");
        chief.withdraw_record(TYPE, &old.id, "overturned", Some(WAIT)).await.unwrap();
        *old = FiledResult { version, is_withdrawn: true, ..old.clone() };
        return;
    }
    let mut filed = FiledResult {
        id: String::new(),
        version,
        found: [Some("drugs"), Some("drugs"), Some("tobacco"), None][rng.below(4)],
        is_serious: rng.below(3) > 0,
        firm: rng.below(FIRMS.len()),
        is_withdrawn: false,
    };
    filed.id =
        file(&network.client(1), to_raw_value(&filed.document(&reference, step)).unwrap()).await;
    results.insert(reference, filed);
}

/// An account that never saw a result's erased first version gets the same notice at each request.
async fn reading_a_notice_does_not_change_it(network: &Network) {
    let result = FiledResult {
        id: String::new(),
        version: 1,
        found: Some("drugs"),
        is_serious: true,
        firm: 2,
        is_withdrawn: false,
    };
    let version = |step| to_raw_value(&result.document("ERASED", step)).unwrap();
    let id = file(&network.client(1), version(0)).await;
    file(&network.client(1), version(1)).await;
    cli(network, &["--account", "supervisor", "record", "erase-replaced", TYPE, &id]);
    let notice = async |account| {
        let notices = call(network, (PERU, account), "aeo/changes", Value::Null).await;
        notices["results"].as_array()?.iter().find(|it| it["id"] == id).cloned()
    };
    eventually("the erasure of the first version", PATIENCE, async || {
        let is_erased = |it: &Value| it["before"]["reference"].is_null() && it["awaited"] == false;
        notice("officer").await.filter(|it| it["version"] == 2 && is_erased(it))
    })
    .await;
    let first = notice("supervisor").await.unwrap();
    assert_eq!(notice("supervisor").await.unwrap()["change"], first["change"]);
}

#[tokio::test]
async fn every_reader_learns_the_end_of_a_finding_and_no_rate_is_skewed() {
    let network = &Network::start().await;
    let seed = std::env::var("PROPTEST_RNG_SEED").unwrap_or_else(|_| "0".into());
    let rng = Rng { seed, draws: Cell::new(0) };
    conclude(network, BRAZIL, "drugs", &["narcotics"]).await;
    conclude(network, PERU, "complete", &[]).await;
    conclude(network, CHILE, "drugs-too", &["narcotics"]).await;
    conclude(network, CHILE, "complete-too", &[]).await;
    for firm in &FIRMS[..2] {
        let grant = format!(
            "--at br-rfb aeo certify duns {firm} BR-{firm} --types AEOS --roles exporter --from 2026-01-01"
        );
        cli(network, &Vec::from_iter(grant.split(' ')));
    }
    let accounts =
        [BRAZIL, PERU, CHILE].map(|node| ["officer", "analyst"].map(|it| (node, Some(it))));
    let subscribers = accounts.into_iter().flatten().chain([(BRAZIL, None)]);
    let mut subscribers = Vec::from_iter(subscribers.map(|(node, account)| Subscriber {
        node,
        account,
        ..Subscriber::default()
    }));

    let mut results = BTreeMap::new();
    for step in 0..STEPS {
        change(network, &rng, step, &mut results).await;
        check_rates(network, &results).await;
        for subscriber in &mut subscribers {
            // The officers dismiss what they read. The analysts never do, and miss some versions.
            let dismisses = subscriber.account == Some("officer");
            if subscriber.account != Some("analyst") || rng.below(3) == 0 || step + 1 == STEPS {
                subscriber.catch_up(network, &results, dismisses).await;
            }
        }
    }
    let ends = Vec::from_iter(subscribers.iter().flat_map(|it| &it.ends));
    for change in ["cleared", "withdrawn"] {
        assert!(ends.iter().any(|it| *it == change), "no finding was {change}: {subscribers:?}");
    }
    reading_a_notice_does_not_change_it(network).await;
}
