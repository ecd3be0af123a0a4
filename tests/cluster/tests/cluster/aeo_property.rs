//! Seeded property test: for random histories, times and questions, a node and `precinto verify`
//! agree on statuses and benefits, whether the file or the options hold the question.
//! `PROPTEST_RNG_SEED` selects the history.

use std::{cell::Cell, collections::BTreeSet, fs};

use precinto_client::{
    ProofOf, ProofOptions,
    types::{Asked, BenefitQuestion},
};
use precinto_cluster_tests::Network;
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    hash::tagged,
};
use serde_json::{Value, json};

use crate::commands::run;

const CHANGES: usize = 90;
const QUESTIONS: usize = 200;
/// Identifiers of the scheme `aeo`. Only the first three are certified.
const IDENTIFIERS: [&str; 5] = ["RANDOM0", "RANDOM1", "RANDOM2", "RANDOM3", "RANDOM4"];
const NODES: [u64; 3] = [1, 2, 3];

struct History<'a> {
    network: &'a Network,
    http: reqwest::Client,
    seed: String,
    draws: Cell<u64>,
    start_ms: u64,
    /// Ledger time and id of each committed transaction.
    committed: Vec<(u64, String)>,
}

impl History<'_> {
    fn below(&self, bound: usize) -> usize {
        let draw = self.draws.replace(self.draws.get() + 1).to_be_bytes();
        let [high, low, ..] = tagged("precinto/test", &[self.seed.as_bytes(), &draw]).0;
        usize::from(u16::from_be_bytes([high, low])) % bound
    }

    fn pick<T: Clone>(&self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }

    /// A day between `first` and `last` days from the start.
    fn day(&self, first: i64, last: i64) -> Date {
        let days = first + self.below((last - first + 1) as usize) as i64;
        Date::of_ms(self.start_ms.saturating_add_signed(days * DAY_MS as i64))
    }

    /// The time of a transaction, or the millisecond before it. Later times are likelier.
    fn recorded(&self) -> u64 {
        let count = self.committed.len();
        self.committed[self.below(count).max(self.below(count))].0 - self.pick(&[0, 1])
    }

    /// Sends a write, and returns whether it was committed: the rules refuse some random changes.
    async fn write(&mut self, node: u64, account: &str, path: &str, body: Value) -> bool {
        let node = self.network.node(node);
        let token = fs::read_to_string(node.directory().join("tokens").join(account)).unwrap();
        let url = format!("{}/v1/aeo/{path}?wait=committed", node.url());
        let response =
            self.http.post(url).bearer_auth(token.trim()).json(&body).send().await.unwrap();
        let status = response.status().as_u16();
        let answer: Value = response.json().await.unwrap();
        assert!(status != 400 && status < 500, "{path} {body}: {answer}");
        let is_committed = answer["status"] == "committed";
        if is_committed {
            let id = answer["id"].as_str().unwrap().to_owned();
            self.committed.push((answer["time_ms"].as_u64().unwrap(), id));
        }
        is_committed
    }

    fn terms(&self, mut body: Value) -> Value {
        let types = ["AEOC", "AEOS"];
        let roles = ["importer", "exporter"];
        body["types"] = json!(types[self.pick(&[0..2, 0..2, 1..2])]);
        body["roles"] = json!(roles[self.pick(&[0..2, 0..2, 1..2])]);
        body["valid_until"] = json!(self.pick(&[None, Some(self.day(4, 9).to_string())]));
        body
    }

    async fn arrange(&mut self, id: &str) {
        let mut parties = NODES.map(|node| self.network.member(node).to_string());
        parties.sort();
        let later =
            json!({ "a": parties[0], "b": parties[1], "from": self.day(-5, 1).to_string() });
        let terms = self.terms(json!({
            "id": id, "parties": parties, "needs_consent": self.below(3) > 0,
            "valid_from": self.day(-9, -6).to_string(), "activations": [later],
        }));
        assert!(self.write(1, "supervisor", "mras", terms).await);
        for node in [2, 3] {
            assert!(self.write(node, "supervisor", &format!("mras/{id}/accept"), json!({})).await);
        }
    }

    async fn certify(&mut self, node: u64, identifier: &str, number: &str) {
        let body = self.terms(json!({
            "scheme": "aeo", "identifier": identifier, "number": number,
            "valid_from": self.day(-12, 0).to_string(), "consent": self.below(4) > 0,
        }));
        assert!(self.write(node, "officer", "authorizations", body).await);
    }

    /// Changes an authorization now, in the past or in the future, or declares or retires an alias.
    async fn change(&mut self, step: usize) {
        let node = self.pick(&NODES);
        let identifier = self.pick(&IDENTIFIERS[..3]);
        let effective = self.pick(&[None, Some(self.day(-6, -1)), Some(self.day(1, 6))]);
        let mut body = json!({
            "scheme": "aeo", "identifier": identifier, "number": identifier,
            "effective": effective.map(|it| it.to_string()),
        });
        let action = match self.below(20) {
            0 => return self.certify(node, identifier, &format!("RANDOM-{step}")).await,
            1..=7 => return self.alias(node, identifier).await,
            8..=11 => "amend",
            12..=14 => "suspend",
            15..=18 => "reinstate",
            _ => self.pick(&["withdraw", "revoke", "annul"]),
        };
        if action == "amend" {
            body = self.terms(body);
            body["consent"] = json!(self.below(3) > 0);
        } else {
            body["class"] = json!("criteria");
        }
        if action == "annul" {
            body["effective"] = Value::Null;
        }
        let done = self.write(node, "officer", &format!("authorizations/{action}"), body).await;
        if done && matches!(action, "revoke" | "annul") {
            let body =
                json!({ "number": identifier, "proposal": self.committed.last().unwrap().1 });
            self.write(node, "supervisor", "authorizations/approve", body).await;
        }
    }

    async fn alias(&mut self, node: u64, operator: &str) {
        let others: Vec<_> = IDENTIFIERS[2..].iter().filter(|it| **it != operator).collect();
        let pair = json!({
            "alias": { "scheme": "aeo", "identifier": self.pick(&others) },
            "operator": { "scheme": "aeo", "identifier": operator },
        });
        let mut declaration = pair.clone();
        declaration["mode"] = json!(self.pick(&["receiver", "receiver", "sender", "common"]));
        if !self.write(node, "officer", "aliases", declaration).await {
            assert!(self.write(node, "officer", "aliases/retire", pair).await);
        }
    }

    /// Compares the results of one random question, and returns its reason.
    async fn compare(&self, client: &precinto_client::Client) -> String {
        let member = |index: usize| self.network.member(NODES[index % 3]).to_string();
        let first = self.below(3);
        let party = member(first);
        let issuer = member(first + 1 + self.below(2));
        let identifier = self.pick(&IDENTIFIERS);
        let mra = self.pick(&["early", "early", "late"]);
        let role = self.pick(&["importer", "exporter", "exporter"]);
        let aeo_type = self.pick(&["AEOC", "AEOS", "AEOS"]);
        let midnight = self.day(-9, 9).start_ms();
        let effective = self.pick(&[midnight, midnight - 1, self.recorded()]).to_string();
        let known = self.recorded().to_string();
        let mut question = BenefitQuestion {
            mra: mra.into(),
            partner: issuer.clone(),
            member: Some(party.clone()),
            scheme: "aeo".into(),
            identifier: identifier.into(),
            role: role.into(),
            aeo_type: aeo_type.into(),
            ..BenefitQuestion::default()
        };
        let file = self.network.root().join("random.precinto");
        let mut stored = ProofOptions::default();
        stored.effective = Some(effective.clone());
        stored.known = Some(known.clone());
        let is_stored = self.below(2) == 0;
        let (proof, options) = if is_stored {
            (client.proof_with(ProofOf::Benefit(&question), &stored).await, "--json --check".into())
        } else {
            let options = format!(
                "--json --check --operator aeo {identifier} --mra {mra} --party {party} --issuer {issuer} \
                 --role {role} --type {aeo_type} --effective {effective} --known {known}"
            );
            (client.proof(ProofOf::Benefit(&question)).await, options)
        };
        fs::write(&file, proof.unwrap()).unwrap();
        let args: Vec<_> =
            ["verify", file.to_str().unwrap()].into_iter().chain(options.split(' ')).collect();
        let output = run(self.network, &args);
        question.date = Some(effective);
        question.known = Some(known);
        let answer = client.aeo_benefit(&question).await.unwrap();
        let context = format!("seed {}: {options}: {answer:?}: {output:?}", self.seed);
        assert_eq!(output.status.code(), Some(if answer.due { 0 } else { 5 }), "{context}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let proves = report["proves"].as_array().unwrap();
        let decision = &proves.last().unwrap()["eligibility"][0];
        assert!(decision["reason"] == answer.reason && decision["complete"] == true, "{context}");
        assert!(!is_stored || report["answer"]["reason"] == answer.reason, "{context}");
        let is_same = |it: &Value| {
            it["explanation"] == answer.explanation && it["since_ms"].as_u64() == answer.since_ms
        };
        let results = decision["results"].as_array().unwrap();
        assert!(answer.reason == "unknown-mra" || results.iter().any(is_same), "{context}");

        let asked = Asked { effective: question.date, known: question.known, ..Asked::default() };
        let found = client.aeo_find("aeo", identifier, asked).await.unwrap();
        let own = found.authorizations().filter(|it| it.authorization.operator == found.tag);
        let fields = ["member", "number", "standing", "since_ms", "types", "roles", "consent"];
        let status = |it: &Value| fields.map(|field| it[field].clone());
        let online: Vec<_> = own.map(|it| status(&json!(it))).collect();
        let proven =
            &proves.iter().find(|it| it["operator"] == found.tag).unwrap()["authorizations"];
        let offline: Vec<_> = proven.as_array().unwrap().iter().map(status).collect();
        assert_eq!(online, offline, "{context}");
        if is_stored && self.below(2) == 0 {
            let status =
                client.proof_with(ProofOf::Operator { scheme: "aeo", identifier }, &stored);
            fs::write(&file, status.await.unwrap()).unwrap();
            let output = run(self.network, &["verify", file.to_str().unwrap(), "--check"]);
            let is_valid = found.authorizations().any(|it| it.standing == "valid");
            assert_eq!(
                output.status.code(),
                Some(if is_valid { 0 } else { 5 }),
                "{context}: {output:?}"
            );
        }
        answer.reason
    }
}

/// Records a random history on `network`, and compares the results of random questions.
pub(crate) async fn node_and_verifier_agree(network: &Network) {
    let client = network.client(1);
    let mut history = History {
        network,
        http: reqwest::Client::builder().no_proxy().build().unwrap(),
        seed: std::env::var("PROPTEST_RNG_SEED").unwrap_or_default(),
        draws: Cell::new(0),
        start_ms: client.status().await.unwrap().as_of.time_ms,
        committed: Vec::new(),
    };
    history.arrange("early").await;
    for node in NODES {
        for identifier in &IDENTIFIERS[..3] {
            history.certify(node, identifier, identifier).await;
        }
    }
    for step in 0..CHANGES {
        history.change(step).await;
        if step == CHANGES / 2 {
            history.arrange("late").await;
            let body = json!({ "effective": history.day(0, 5).to_string() });
            let node = history.pick(&NODES);
            assert!(history.write(node, "supervisor", "mras/early/leave", body).await);
        }
    }
    network.proves(1, &history.committed.last().unwrap().1).await;
    let mut reasons = BTreeSet::new();
    for _ in 0..QUESTIONS {
        reasons.insert(history.compare(&client).await);
    }
    assert!(reasons.len() >= 7 && reasons.contains("due"), "a trivial history: {reasons:?}");
}
