//! Queries that return proof bundles instead of JSON.

use std::assert_matches;

use axum::http::{Method, header};
use precinto_ports::ProofOf;
use precinto_protocol::{
    aeo::{
        self, AsOf,
        query::{FindAnswer, FoundOperator},
    },
    hash::Hash,
    proof::question::{ProofFile, Question, Subject},
};
use serde_json::json;

use crate::{
    aeo_queries::{authorization, tag},
    fake::{
        TIME_MS,
        proofs::{INDEXED, bundle},
    },
    support::{AUDITOR, Api, api, request, transaction},
};

const OPERATOR: &str = "/v1/aeo/operators/uy-rut/21.403.302-0011?proof=bundle";

fn question(file: &[u8]) -> Question {
    ProofFile::decode(file).unwrap().question.unwrap()
}

fn records(components: &[&[u8]]) -> ProofOf {
    let components = components.iter().map(|it| it.to_vec()).collect();
    ProofOf::Records { contract: "aeo".into(), components }
}

fn find(api: &Api, operators: Vec<FoundOperator>) {
    let as_of = AsOf { effective_ms: TIME_MS, recorded_ms: TIME_MS };
    api.node.answer("find", &FindAnswer { as_of, operators });
}

#[tokio::test]
async fn an_operator_is_proven_with_its_whole_past() {
    let api = api();
    find(&api, vec![]);
    let answer = api.get(OPERATOR).await;
    assert_matches!(question(&answer.body).subject, Subject::Operator { operator, .. } if operator.tag == tag());
    assert_eq!(answer.headers[header::CONTENT_TYPE], "application/vnd.precinto.proof");
    let name = answer.headers[header::CONTENT_DISPOSITION].to_str().unwrap();
    assert_eq!(name, "attachment; filename=\"uy-rut-214033020011.precinto\"");
    let asked = api.node.seen().proofs.pop();
    assert_eq!(asked, Some(vec![records(&[aeo::HISTORY, &tag().0])]));
    let dated = api.get(&format!("{OPERATOR}&effective=7&known=5")).await;
    assert_eq!(question(&dated.body).as_of, AsOf { effective_ms: 7, recorded_ms: 5 });
    let bare = OPERATOR.replace("bundle", "bare");
    assert_eq!(api.get(&bare).await.body, bundle());
    for time in ["&effective=2026-01-01", "&known=5"] {
        api.get(&format!("{bare}{time}")).await.problem(400, "invalid-parameter");
    }
}

#[tokio::test]
async fn an_earlier_sdk_gets_a_file_that_it_can_decode() {
    let api = api();
    find(&api, vec![]);
    for agent in [None, Some("python-httpx/0.28.1")] {
        for (times, is_bare) in [("", true), ("&effective=7", false)] {
            let request = request(Method::GET, &format!("{OPERATOR}{times}"), AUDITOR);
            let mut request = request.body(axum::body::Body::empty()).unwrap();
            request.headers_mut().remove(header::USER_AGENT);
            request.headers_mut().extend(agent.map(|it| (header::USER_AGENT, it.parse().unwrap())));
            assert_eq!(api.send(request).await.body == bundle(), is_bare, "{agent:?}{times}");
        }
    }
}

#[tokio::test]
async fn a_number_is_proven_without_a_query_only_if_a_local_read_finds_it() {
    let api = api();
    api.node.answer("number", &Some(authorization("UY-7", "2027-01-01")));
    let path = "/v1/aeo/numbers/uy-dna/uy-7?proof=bundle";
    for (suffix, operator, queries) in [("", INDEXED, 0), ("&consistency=linearizable", tag(), 1)] {
        let asked = question(&api.get(&format!("{path}{suffix}")).await.body).subject;
        assert_eq!(
            asked,
            Subject::Authorization { issuer: "uy-dna".into(), number: "UY-7".into() }
        );
        let expected = records(&[aeo::HISTORY, &operator.0, b"uy-dna", b"UY-7"]);
        assert_eq!(api.node.seen().proofs.pop(), Some(vec![expected]));
        assert_eq!(api.node.seen().queries.len(), queries);
    }
    api.node.answer("number", &None::<aeo::StandingAuthorization>);
    api.get("/v1/aeo/numbers/uy-dna/UY-8?proof=bundle").await.problem(404, "unknown-authorization");
}

#[tokio::test]
async fn the_proof_for_an_alias_includes_its_declarations() {
    let api = api();
    let mut other = authorization("UY-1", "2027-01-01");
    other.authorization.operator = Hash([5; 32]);
    let operator = Hash([5; 32]);
    find(&api, vec![FoundOperator { operator, via: vec![], authorizations: vec![other] }]);
    assert!(api.get(OPERATOR).await.status.is_success());
    let asked = api.node.seen().proofs.pop().unwrap();
    let expected = [
        records(&[aeo::HISTORY, &tag().0]),
        records(&[aeo::ALIAS, &tag().0]),
        records(&[aeo::HISTORY, &operator.0]),
    ];
    assert_eq!(asked, expected);
}

#[tokio::test]
async fn a_transaction_is_proven_and_may_be_waited_for_until_it_is_attested() {
    let api = api();
    let transaction = transaction(1);
    let path = "/v1/transactions?wait=attested&timeout_ms=1000";
    let media = "application/octet-stream";
    let answer = api.post_bytes(AUDITOR, path, media, transaction.encode()).await.json();
    assert_eq!((&answer["status"], &answer["attested"]), (&json!("committed"), &json!(true)));
    let id = transaction.id();
    let proof = api.get(&format!("/v1/transactions/{id}?proof=bundle")).await;
    assert_eq!(proof.body, bundle());
    assert_eq!(api.node.seen().proofs.pop(), Some(vec![ProofOf::Transaction(id)]));
}
