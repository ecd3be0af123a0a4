//! Calls that need a second member's endorsement, on the bConnect network.

use futures::future::join_all;
use precinto_client::{
    ClientError,
    types::{BatchMode, BatchRow, CertifyRequest, Status},
};
use precinto_cluster_tests::{Author, Network, PATIENCE, WAIT, audit, eventually, in_days};

/// Nodes of bConnect. Brazil has two.
const BRAZIL: u64 = 1;
const ARGENTINA: u64 = 2;
const URUGUAY: u64 = 3;
const PARAGUAY: u64 = 4;
const BOLIVIA: u64 = 5;
const BRAZILS_SECOND: u64 = 6;

fn certification(identifier: &str) -> CertifyRequest {
    CertifyRequest {
        scheme: "aeo".into(),
        identifier: identifier.into(),
        number: format!("E-{identifier}"),
        types: vec!["AEOC".into()],
        roles: vec!["exporter".into()],
        valid_from: "2026-01-01".into(),
        valid_until: Some(in_days(1_000).to_string()),
        consent: true,
        publish: true,
        record: None,
    }
}

fn code(refused: &ClientError) -> &str {
    refused.code().unwrap_or_else(|| panic!("{refused:?}"))
}

/// The member of the one node that endorsed a transaction.
fn endorser(network: &Network, endorsers: &[String]) -> String {
    let [key] = endorsers else { panic!("one endorsement is enough: {endorsers:?}") };
    let node = network.genesis().nodes.iter().find(|node| {
        precinto_protocol::identity::KeyId::of(&node.identity_key).to_string() == *key
    });
    node.expect("nodes endorse").member.clone()
}

#[tokio::test]
async fn a_second_member_signs_what_its_policy_asks_for() {
    let mut network = Network::make_of("bconnect").await;
    network.boot_all().await;
    let uruguay = network.client(URUGUAY);

    let answer = uruguay.aeo_certify(&certification("A1"), Some(WAIT)).await.unwrap();
    let endorsers = answer.call.expect("the node has it at hand").endorsers;
    assert_ne!(endorser(&network, &endorsers), "uy-dna");

    // A call that fails locally is not sent to endorsers, and leaves nothing on the ledger.
    let before = audit::assert_agreement(&network, &network.ids()).await;
    let again = uruguay.aeo_certify(&certification("A1"), Some(WAIT)).await.unwrap_err();
    assert_eq!(code(&again), "number-taken", "{again}");
    let after = audit::assert_agreement(&network, &network.ids()).await;
    let blocks = audit::blocks(&uruguay, before + 1, after).await;
    assert!(blocks.iter().all(|block| block.transactions.is_empty()), "{blocks:?}");

    // The node also collects endorsements for a statement that a client signed.
    let author = Author::enrol(&network, PARAGUAY).await;
    let transaction = author.certify("A2");
    let paraguay = network.client(PARAGUAY);
    let first = paraguay.submit(&transaction, Some(WAIT)).await.unwrap();
    assert_eq!((first.id, first.status), (transaction.id(), Status::Committed), "{first:?}");
    assert_ne!(endorser(&network, &first.call.unwrap().endorsers), "py-dnit");
    // In bulk, a call that fails has its own code too, and the others are endorsed.
    let numbers = (0..40).map(|n| if n == 7 { "A2".into() } else { format!("BULK{n}") });
    let bulk = numbers.map(|number: String| author.certify(&number).encode()).collect();
    for (n, item) in
        paraguay.endorse_and_submit_many(bulk, Some(WAIT)).await.unwrap().into_iter().enumerate()
    {
        let expected = if n == 7 { Err("number-taken".into()) } else { Ok(Status::Committed) };
        assert_eq!(item.into_result().map(|it| it.status).map_err(|it| it.code), expected, "{n}");
    }
    // Concurrent requests are combined. Each keeps its own answer, with or without `collect`.
    let single = async |n: usize| {
        let transaction = author.certify(&if n % 8 == 1 { "A2".into() } else { format!("ONE{n}") });
        let answer = match n % 8 {
            2 => paraguay.submit(&transaction, Some(WAIT)).await,
            _ => paraguay.endorse_and_submit(&transaction, Some(WAIT)).await,
        };
        let expected = match n % 8 {
            1 => Err("number-taken"),
            _ => Ok((transaction.id(), Status::Committed)),
        };
        assert_eq!(answer.as_ref().map(|it| (it.id, it.status)).map_err(code), expected, "{n}");
    };
    join_all((0..96).map(single)).await;
    // The loser of a race gets the contract's code, also if the endorsers learn of the winner
    // first.
    let racer = async |node: u64| {
        let client = network.client(node);
        let mut won = 0;
        for n in 0..20 {
            match client.endorse_and_submit(&author.certify(&format!("RACE{n}")), Some(WAIT)).await
            {
                Ok(answer) => won += usize::from(answer.status == Status::Committed),
                Err(error) => assert_eq!(code(&error), "number-taken", "{error}"),
            }
        }
        won
    };
    assert_eq!(join_all(network.ids().into_iter().map(racer)).await.iter().sum::<usize>(), 20);
    // Resubmission at any node returns the same transaction.
    for id in [PARAGUAY, ARGENTINA] {
        network.reached(id, first.height.unwrap()).await;
        let again = network.client(id).endorse_and_submit(&transaction, Some(WAIT)).await.unwrap();
        assert_eq!((again.status, again.height), (Status::Committed, first.height));
    }

    // A bulk import that exceeds one request to an endorser.
    let rows: Vec<_> =
        (0..150).map(|n| BatchRow::Certify(certification(&format!("L{n}")))).collect();
    let imported = uruguay.aeo_batch(&rows, BatchMode::Strict, Some(WAIT)).await.unwrap();
    assert_eq!((imported.accepted, imported.refused), (150, 0));
    audit::assert_agreement(&network, &network.ids()).await;
}

#[tokio::test]
async fn members_that_refuse_or_are_away_are_named() {
    let mut network = Network::make_of("bconnect").await;
    for id in [ARGENTINA, PARAGUAY, BOLIVIA] {
        network.node(id).configure("# refuse = []", "refuse = [\"aeo.certify of uy-dna\"]");
    }
    network.boot_all().await;
    network.kill(BRAZIL);
    network.kill(BRAZILS_SECOND);
    network.leader_among(&[ARGENTINA, URUGUAY]).await;

    let uruguay = network.client(URUGUAY);
    // Retry, because an endorser may time out.
    let refused = eventually("all three refuse", PATIENCE, async || {
        let refused = uruguay.aeo_certify(&certification("B1"), Some(WAIT)).await.unwrap_err();
        let text = refused.to_string();
        let others = ["ar-arca", "bo-an", "py-dnit"];
        let refuses = |member| text.contains(&format!("{member} refused [refused-by-rule]"));
        others.into_iter().all(refuses).then_some(refused)
    })
    .await;
    assert_eq!(code(&refused), "endorsement-failed", "{refused}");
    assert!(refused.retryable(), "Brazil may come back: {refused}");
    let text = refused.to_string();
    assert!(text.contains("br-rfb did not respond"), "{text}");
    assert!(text.contains("`owner.officer and 1 of others` of aeo.certify"), "{text}");

    // The rule is about Uruguay's certifications alone.
    let paraguay = network.client(PARAGUAY);
    paraguay.aeo_certify(&certification("B2"), Some(WAIT)).await.unwrap();

    // One node of an endorsing member is enough, even a learner.
    network.boot(BRAZILS_SECOND);
    network.ready(&[BRAZILS_SECOND]).await;
    network.connected(URUGUAY, &[BRAZILS_SECOND]).await;
    let certify = async || uruguay.aeo_certify(&certification("B1"), Some(WAIT)).await.ok();
    let answer = eventually("Brazil endorses", PATIENCE, certify).await;
    assert_eq!(endorser(&network, &answer.call.unwrap().endorsers), "br-rfb");
}

#[tokio::test]
async fn refusals_alone_do_not_pass() {
    let mut network = Network::make_of("bconnect").await;
    for id in network.ids() {
        network.node(id).configure("# refuse = []", "refuse = [\"aeo.*\"]");
    }
    network.boot_all().await;
    let uruguay = network.client(URUGUAY);
    let refused = eventually("everybody refuses", PATIENCE, async || {
        let refused = uruguay.aeo_certify(&certification("C1"), Some(WAIT)).await.unwrap_err();
        (!refused.retryable()).then_some(refused)
    })
    .await;
    assert_eq!(code(&refused), "endorsement-failed", "{refused}");
    // A member is asked once: its second node would say the same.
    assert_eq!(refused.to_string().matches("br-rfb refused").count(), 1, "{refused}");
}
