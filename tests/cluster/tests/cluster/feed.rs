//! Seeded property test: after each random change, a consumer of the feed equals the node.
//! `PROPTEST_RNG_SEED` selects the changes. The same network checks that a seizure is reported to
//! the issuer and for a declaration.

use std::{cell::Cell, collections::BTreeMap, fs};

use precinto_client::types::{Share, SharingTerms};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually, now_ms, terms};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    hash::tagged,
};
use serde_json::{Value, json};

use crate::{
    commands::{json as cli, run},
    exchange::{COCAINE, TYPE},
    founding::localhost_port,
    purposes::agree,
    webhooks::Receiver,
};

const STEPS: usize = 60;
/// Brazil's node, which serves the consumer. The issuers are Uruguay and Chile.
const READER: u64 = 2;
const ISSUERS: [u64; 2] = [1, 4];
const TRAINING: &str = "risk-model-training";

/// Sends a request, which has a body if it is a write. Returns `None` if the node is down or
/// refuses the request.
async fn call(
    network: &Network,
    (node, account): (u64, &str),
    path: &str,
    body: Option<Value>,
) -> Option<Value> {
    thread_local!(static HTTP: reqwest::Client = reqwest::Client::new());
    let node = network.node(node);
    let token = fs::read_to_string(node.directory().join("tokens").join(account)).unwrap();
    let url = format!("{}/v1/{path}", node.url());
    let request =
        HTTP.with(|http| body.map_or_else(|| http.get(&url), |it| http.post(&url).json(&it)));
    let response = request.bearer_auth(token.trim()).send().await.ok()?;
    let status = response.status();
    let text = response.text().await.ok()?;
    assert!(![400, 403, 500].contains(&status.as_u16()), "{path}: {text}");
    status.is_success().then(|| serde_json::from_str(&text).unwrap_or_default())
}

async fn get(network: &Network, path: &str) -> Option<Value> {
    call(network, (READER, "supervisor"), path, None).await
}

fn list<'a>(answer: &'a Value, name: &str) -> &'a [Value] {
    answer[name].as_array().unwrap()
}

/// A national system's copy. It has none of the ledger's rules.
#[derive(Default)]
struct Consumer {
    items: BTreeMap<String, Value>,
    stale: BTreeMap<String, Value>,
    after: String,
}

impl Consumer {
    async fn follow(&mut self, network: &Network) -> Option<()> {
        loop {
            let page =
                get(network, &format!("feed?limit=3&purpose={TRAINING}{}", self.after)).await?;
            for mut item in list(&page, "items").iter().cloned() {
                let key = item["key"].as_str().unwrap_or_default().to_owned();
                let before = self.items.remove(&key).or(self.stale.remove(&key));
                match item["kind"].as_str().unwrap() {
                    "reset" => self.stale.append(&mut self.items),
                    "synced" => self.stale.clear(),
                    "gone" => {}
                    _ => {
                        item["document"] = document(network, &item, before).await;
                        self.items.insert(key, item);
                    }
                }
            }
            self.after = format!("&after={}", page["next"].as_str().unwrap());
            if page["more"] == false {
                return Some(());
            }
        }
    }

    /// Returns the authorizations, the results with their documents, and the results for training.
    fn state(&self) -> [Vec<Value>; 3] {
        let of = |kind: &'static str| self.items.values().filter(move |it| it["type"] == kind);
        let rows = of("authorization")
            .map(|it| without(&it["authorization"], &["consent", "tags", "transitions"]));
        let results = of(TYPE)
            .map(|it| json!([without(&it["record"], &["reference", "happened"]), it["document"]]));
        let training =
            of(TYPE).filter(|it| it["use"].is_object()).map(|it| it["record"]["id"].clone());
        [rows.collect(), results.collect(), training.collect()].map(sorted)
    }
}

/// Fetches a record's document, unless its digest is unchanged.
async fn document(network: &Network, item: &Value, before: Option<Value>) -> Value {
    let (Some(member), Some(id)) =
        (item["record"]["member"].as_str(), item["record"]["id"].as_str())
    else {
        return Value::Null;
    };
    match before.filter(|it| it["digest"] == item["digest"] && !it["document"].is_null()) {
        Some(before) => before["document"].clone(),
        None => {
            get(network, &format!("records/{TYPE}/{id}?member={member}")).await.unwrap()["record"]
                .take()
        }
    }
}

fn without(object: &Value, fields: &[&str]) -> Value {
    let mut object = object.as_object().unwrap().clone();
    object.retain(|name, _| !fields.contains(&name.as_str()));
    object.into()
}

fn sorted(mut values: Vec<Value>) -> Vec<Value> {
    values.sort_by_cached_key(Value::to_string);
    values
}

/// Returns what [`Consumer::state`] must be, from the node's own lists.
async fn truth(network: &Network) -> Option<[Vec<Value>; 3]> {
    let register = get(network, "aeo/register?limit=1000").await?;
    let records = get(network, &format!("records/{TYPE}?limit=100")).await?;
    let training = get(network, "analytics/results").await?;
    let rows = list(&register, "authorizations").iter().map(|it| without(it, &["watched"]));
    let results = list(&records, "records").iter();
    let results = results.map(|it| json!([without(it, &["record", "delay"]), it["record"]]));
    let training = list(&training, "results").iter().map(|it| it["id"].clone());
    Some([rows.collect(), results.collect(), training.collect()].map(sorted))
}

struct History {
    network: Network,
    seed: String,
    draws: Cell<u64>,
    consumer: Consumer,
    /// Each issuer's newest agreement.
    agreements: BTreeMap<u64, String>,
    /// The owner and the id of each filed result.
    filed: Vec<(u64, String)>,
}

impl History {
    fn pick<T: Clone>(&self, values: &[T]) -> T {
        let draw = self.draws.replace(self.draws.get() + 1).to_be_bytes();
        let [first, ..] = tagged("precinto/test", &[self.seed.as_bytes(), &draw]).0;
        values[usize::from(first) % values.len()].clone()
    }

    /// Sends a write. Returns `None` if the contract refuses the random change.
    async fn write(&self, by: (u64, &str), path: &str, body: Value) -> Option<Value> {
        call(&self.network, by, &format!("{path}?wait=committed"), Some(body)).await
    }

    async fn file(&mut self, node: u64, result: Value) {
        let body = json!({ "records": [result] });
        let filed = self.write((node, "officer"), &format!("records/{TYPE}"), body).await;
        self.filed
            .extend(filed.and_then(|it| Some((node, it["results"][0]["id"].as_str()?.into()))));
    }

    async fn agree(
        &mut self,
        node: u64,
        id: String,
        withheld: &[&str],
        purpose: &str,
        keep_days: Option<u16>,
    ) {
        let withheld = withheld.iter().map(|it| (*it).into()).collect();
        let share = Share { record_type: TYPE.into(), withheld, ..Share::default() };
        let replaces = self.agreements.insert(node, id.clone());
        let purposes = vec![purpose.into()];
        let terms = SharingTerms {
            replaces,
            purposes,
            keep_days: keep_days.map(Into::into),
            ..terms(share)
        };
        agree(&self.network, [node, READER], &id, terms).await;
    }

    async fn arrange(&self, node: u64, id: &str) {
        let parties = [READER, node].map(|it| self.network.member(it));
        let terms = json!({
            "id": id, "parties": parties, "types": ["AEOS"], "roles": ["exporter"], "needs_consent": true,
            "valid_from": "2020-01-01",
        });
        self.write((node, "supervisor"), "aeo/mras", terms).await.unwrap();
        let path = format!("aeo/mras/{id}/accept");
        eventually(&path, PATIENCE, async || {
            self.write((READER, "supervisor"), &path, json!({})).await
        })
        .await;
    }

    async fn authorization(&self, node: u64, action: &str, mut body: Value, number: &str) {
        for (name, value) in
            [("scheme", "duns"), ("identifier", &format!("15000001{number}")), ("number", number)]
        {
            body[name] = value.into();
        }
        self.write((node, "officer"), &format!("aeo/authorizations{action}"), body).await;
    }

    async fn change(&mut self, step: usize, issuers: &[u64]) {
        let node = self.pick(issuers);
        let number = self.pick(&["1", "2"]);
        // Such a change takes effect during a later step.
        let effective = self.pick(&[None, Some((now_ms() + 300).to_string())]);
        match self.pick(&[0, 0, 1, 2, 2, 2, 3, 4, 5, 6, 6, 7]) {
            0 => {
                let body = json!({ "class": "criteria", "effective": effective });
                self.authorization(node, self.pick(&["/suspend", "/reinstate"]), body, number)
                    .await;
            }
            1 => {
                let roles = [self.pick(&["importer", "exporter"])];
                let body = json!({ "types": ["AEOS"], "roles": roles, "consent": self.pick(&[true, false]) });
                self.authorization(node, "/amend", body, number).await;
            }
            2 => {
                self.file(
                    node,
                    seizure(&format!("R-{}", self.pick(&[1, 2, 3, 4])), step, "150000019"),
                )
                .await
            }
            3 => {
                let (owner, id) = self.pick(&self.filed);
                let body = json!({ "reason": self.pick(&["overturned", "rights"]) });
                self.write((owner, "supervisor"), &format!("records/{TYPE}/{id}/withdraw"), body)
                    .await;
            }
            4 => {
                let withheld = self.pick(&[&[][..], &["/author"], &["/author", "/operators"]]);
                let purpose = self.pick(&[TRAINING, "joint-operation"]);
                self.agree(node, format!("a{step}"), withheld, purpose, None).await;
            }
            5 => {
                let supervisor = self.network.node(node).client("supervisor");
                let action = self.pick(&["suspend", "resume"]);
                drop(
                    supervisor.change_agreement(&self.agreements[&node], action, Some(WAIT)).await,
                );
            }
            6 => {
                // Brazil decides on a partner's operator, or the partner on Brazil's.
                let (party, issuer, number) =
                    self.pick(&[(READER, node, number), (node, READER, "7")]);
                let member = self.network.member(issuer);
                let body = json!({ "member": member, "number": number, "class": "security" });
                let by = (party, "supervisor");
                if self.write(by, "aeo/withholdings", body.clone()).await.is_none() {
                    self.write(by, "aeo/withholdings/lift", body).await;
                }
            }
            _ => {
                let path = format!("aeo/mras/m{node}/leave");
                if step > STEPS / 2 {
                    self.write((node, "supervisor"), &path, json!({ "effective": effective }))
                        .await;
                }
            }
        }
    }

    /// Waits until the consumer equals the node, which may still be receiving a record.
    async fn assert_equal(&mut self, step: &str) -> [Vec<Value>; 3] {
        self.network.reached(READER, self.network.status(1).await.as_of.height).await;
        let deadline = tokio::time::Instant::now() + PATIENCE;
        loop {
            let followed = self.consumer.follow(&self.network).await;
            let copy = followed.map(|()| self.consumer.state());
            let node = truth(&self.network).await;
            if copy.is_some() && copy == node {
                return node.unwrap();
            }
            let is_early = tokio::time::Instant::now() < deadline;
            assert!(is_early, "seed {}, {step}:\n{}\n{}", self.seed, json!(copy), json!(node));
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    }
}

/// Returns a seizure from `exporter` whose details depend on `variant`. Its local date is two days
/// ago, but its UTC date is yesterday.
pub(crate) fn seizure(reference: &str, variant: usize, exporter: &str) -> Value {
    let mut result: Value = serde_json::from_str(COCAINE).unwrap();
    let time = format!("{}T23:30:00-03:00", Date::of_ms(now_ms() - 2 * DAY_MS));
    result["controlled"] = time.clone().into();
    result["entered"] = time.into();
    result["reference"] = reference.into();
    result["author"]["remarks"] = variant.to_string().into();
    result["operators"] = json!([{ "role": "exporter", "scheme": "duns", "value": exporter }]);
    result
}

#[tokio::test]
async fn a_consumer_of_the_feed_equals_the_node() {
    let seed = std::env::var("PROPTEST_RNG_SEED").unwrap_or_else(|_| "1".into());
    let network = Network::start().await;
    let consumer = Consumer::default();
    let (agreements, filed) = Default::default();
    let mut history = History { network, seed, draws: Cell::new(0), consumer, agreements, filed };
    let grant = json!({ "types": ["AEOS"], "roles": ["exporter"], "valid_from": "2026-01-01", "consent": true });
    history.authorization(READER, "", grant.clone(), "7").await;
    for node in ISSUERS {
        history.arrange(node, &format!("m{node}")).await;
        history.agree(node, format!("first{node}"), &[], TRAINING, None).await;
        for number in ["1", "2"] {
            history.authorization(node, "", grant.clone(), number).await;
        }
    }
    a_seizure_reaches_the_issuer_and_the_declaration(&mut history).await;

    for step in 0..STEPS {
        if step == STEPS / 3 {
            history.network.kill(READER);
            history.network.boot(READER);
            history.network.ready(&[READER]).await;
        }
        history.change(step, &ISSUERS).await;
        history.assert_equal(&format!("step {step}")).await;
    }

    let admin = ["--account", "admin", "proposal"];
    cli(
        &history.network,
        &[&admin[..], &["new", "--reason", "test", "--remove-member", "cl-sna"]].concat(),
    );
    for node in [1, 2, 3] {
        history.network.reached(node, history.network.status(1).await.as_of.height).await;
        let member = history.network.member(node);
        run(&history.network, &[&["--at", member], &admin[..], &["vote", "1", "yes"]].concat());
    }
    eventually("the removal", PATIENCE, async || {
        let left = get(&history.network, "aeo/register?standing=issuer-left").await?;
        (left["total"] == 2).then_some(())
    })
    .await;
    history.assert_equal("the removal").await;

    history.agree(1, "short".into(), &[], TRAINING, Some(1)).await;
    history.file(1, seizure("R-LAST", 0, "150000019")).await;
    let (_, id) = history.filed.pop().unwrap();
    let path = format!("records/{TYPE}/{id}?member=uy-dna");
    let has_document = async |wanted: bool| {
        (get(&history.network, &path).await?["record"].is_object() == wanted).then_some(())
    };
    eventually("the last result", PATIENCE, async || has_document(true).await).await;
    let key = format!("{TYPE}/uy-dna/{id}");
    history.assert_equal("the last result").await;
    // The daily pass runs ten minutes before the retention period ends, so it cannot report the
    // end.
    history.network.node(READER).shift_clock(DAY_MS as i64 - 600_000);
    let reader = history.network.client(READER);
    let is_shifted = async || reader.readiness().await.ok()?.clock_off.then_some(());
    eventually("the shifted clock", PATIENCE, is_shifted).await;
    history.assert_equal("the daily pass").await;
    assert!(history.consumer.items.contains_key(&key));
    history.network.node(READER).shift_clock(DAY_MS as i64 + 1000);
    eventually("the end of the retention period", PATIENCE, async || {
        get(&history.network, &path).await?["record"].is_null().then_some(())
    })
    .await;
    history.assert_equal("the end of the retention period").await;
    assert!(!history.consumer.items.contains_key(&key));
}

async fn only_the_owner_counts_a_result_that_is_shared_for_training(history: &mut History) {
    // This agreement has the purpose, but its results name no firm.
    history.agree(4, "nameless".into(), &["/operators"], "joint-operation", None).await;
    let network = &history.network;
    let path = format!("records/{TYPE}/{}?member=uy-dna", history.filed[0].1);
    let has_arrived = async || get(network, &path).await?["record"].is_object().then_some(());
    eventually("the seizure", PATIENCE, has_arrived).await;
    let check = async |node| {
        let body = Some(json!({ "entries": ["DUNS 150000017"] }));
        let it = call(network, (node, "officer"), "aeo/check?findings=true", body).await.unwrap();
        json!([it["rows"][0]["findings"], it["findings_not_permitted"]])
    };
    assert_eq!(check(READER).await, json!([0, ["cl-sna", "uy-dna"]]));
    assert_eq!(check(1).await, json!([1, ["br-rfb"]]));
    assert_eq!(get(network, "aeo/changes").await.unwrap()["total_findings"], 0);
}

/// Uruguay seizes goods of Brazil's AEO number 7.
async fn a_seizure_reaches_the_issuer_and_the_declaration(history: &mut History) {
    let port = localhost_port();
    let output = history.network.root().join("pages");
    let add =
        ["--at", "br-rfb", "--account", "admin", "webhook", "add", "--feed", "--topic", "finding"];
    let webhook =
        cli(&history.network, &[&add[..], &[&format!("http://127.0.0.1:{port}/")]].concat());
    let _receiver = Receiver::start(port, webhook["secret"].as_str().unwrap(), &output);
    let delivered = async |kind: &str| {
        let has = async || {
            fs::read_to_string(&output)
                .ok()?
                .contains(&format!("\"kind\": \"{kind}\""))
                .then_some(())
        };
        eventually(kind, PATIENCE, has).await;
    };
    let changes = |history: &History, more: &[&str]| {
        cli(&history.network, &[&["--at", "br-rfb", "aeo", "changes"], more].concat())["findings"]
            .take()
    };
    let seized = seizure("SEIZED", 0, "150000017");
    history.file(1, seized.clone()).await;
    only_the_owner_counts_a_result_that_is_shared_for_training(history).await;
    history.agree(1, "alerts".into(), &[], "joint-operation", None).await;
    delivered("finding").await;
    let id = history.filed[0].1.clone();
    let found = changes(history, &["--dismiss"]);
    let operator = &found[0]["operators"][0];
    assert_eq!(found[0]["controlled_on"], seized["controlled"].as_str().unwrap()[..10]);
    assert_eq!(
        json!([found[0]["id"], operator["role"], operator["authorization"]["number"]]),
        json!([id, "exporter", "7"])
    );
    assert_eq!(changes(history, &[]), json!([]));

    let declared = |exporter: &str, container: &str, hs: &str| {
        json!({
            "reference": "D", "accepted": "2026-06-01T10:00:00Z", "direction": "import", "transport_mode": "1",
            "hs_edition": "2022",
            "operators": [{ "role": "exporter", "scheme": "duns", "value": exporter }],
            "identifiers": [{ "scheme": "container", "value": container }], "lines": [{ "line": 1, "hs": hs }],
        })
    };
    let declarations = [
        declared("150000017", "MSKU9070323", "080390"),
        declared("150000011", "CSQU3054383", "090111"),
        declared("150000011", "MSKU9070323", "080390"),
    ];
    let officer = (READER, "officer");
    let body = json!({ "declarations": declarations });
    let checked =
        call(&history.network, officer, "aeo/eligibility?findings=true", Some(body)).await.unwrap();
    let matched = list(&checked, "declarations")
        .iter()
        .map(|it| json!([it["total_findings"], it["findings"][0]["matched"]]));
    assert_eq!(
        Value::from_iter(matched),
        json!([[1, ["exporter", "subheading"]], [1, ["container"]], [0, null]]),
        "{checked}"
    );
    let body = json!({ "entries": ["DUNS 150000017", "DUNS 150000011", "Some Name"] });
    let checked =
        call(&history.network, officer, "aeo/check?findings=true", Some(body)).await.unwrap();
    assert_eq!(
        Value::from_iter(list(&checked, "rows").iter().map(|it| it["findings"].clone())),
        json!([1, 0, null])
    );

    history.file(1, seizure("SEIZED", 1, "150000017")).await;
    let is_announced = async || (changes(history, &[])[0]["version"] == 2).then_some(());
    eventually("the correction", PATIENCE, is_announced).await;
    history.file(1, seizure("SEIZED", 1, "150000019")).await;
    delivered("gone").await;
    assert_eq!(changes(history, &[]), json!([]));
}
