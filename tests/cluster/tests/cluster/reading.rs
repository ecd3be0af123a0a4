//! Access reports: a partner's node notarizes the reads of shared records, and reports them to the
//! owner.

use std::{collections::BTreeMap, time::Duration};

use precinto_client::{
    Client,
    types::{self, Status, TransactionAnswer},
};
use precinto_cluster_tests::{
    Author, LEARNER, Network, PATIENCE, VOTERS, WAIT, eventually, now_ms,
};
use precinto_network::Request;
use precinto_protocol::{
    agreements::{
        self, Purpose, Reading, ReadingList, Reads, ToldList,
        reading::{self, Content},
    },
    cbor,
    commitment::RecordType,
    identity::Role,
    records::RecordId,
};
use tokio::time::timeout;

use crate::{
    exchange::{agreement, arrived, file, finding},
    liars::ByzantineNode,
};

const TYPE: &str = "control-result";
const PERIOD_MS: u64 = 2_000;

/// Type tag of the peer request for an access report: `[5, [end of the period]]`.
const READING: u8 = 5;

/// Advances ledger time until a condition yields a value.
pub(crate) async fn in_time<T>(
    what: &str,
    client: &Client,
    mut probe: impl AsyncFnMut() -> Option<T>,
) -> T {
    eventually(what, PATIENCE, async || {
        file(client, finding(&format!("T-{}", now_ms()), "Routine.")).await;
        tokio::time::sleep(Duration::from_millis(500)).await;
        probe().await
    })
    .await
}

/// Decodes the notarized access report from its transaction.
fn notarized(answer: TransactionAnswer) -> Reading {
    let call = answer.call.unwrap();
    assert_eq!((&*call.contract, &*call.method), (agreements::CONTRACT, "reading"));
    cbor::decode(&hex::decode(call.args).unwrap()).unwrap()
}

/// Returns a report for one owner, with one record that was read `count` times.
fn list(count: u32) -> BTreeMap<String, ReadingList> {
    let read = Reads {
        record_type: RecordType::ControlResult,
        id: RecordId([7; 16]),
        content: Content::Document,
        roles: vec![Role::Analyst],
        purposes: vec![Purpose::RiskModels],
        count,
    };
    [("uy-dna".to_owned(), ReadingList { salt: [1; 32], reads: vec![read] })].into()
}

#[tokio::test]
async fn an_owner_is_told_who_reads_its_records_and_takes_only_what_was_notarized() {
    let parameters = [("reading-period-ms", PERIOD_MS)];
    let mut network = Network::make_with_parameters(&parameters).await;
    let mut liar = ByzantineNode::start(&network).await;
    VOTERS.iter().for_each(|id| network.boot(*id));
    network.ready(&VOTERS).await;
    network.connected(1, &[2, LEARNER]).await;
    let [chief, partners_chief] = [1, 2].map(|node| network.node(node).client("supervisor"));
    chief.propose_agreement(&agreement(), Some(WAIT)).await.unwrap();
    partners_chief.change_agreement("drugs", "sign", Some(WAIT)).await.unwrap();

    let [owner, partner, other] = VOTERS.map(|node| network.client(node));
    let id = file(&owner, finding("A-1", "Routine.")).await;
    arrived(&partner, "A-1").await;
    let read = async || {
        let holders = owner.holders(TYPE, &id).await.unwrap().holders;
        holders.into_iter().flat_map(|it| it.readers).next()
    };
    let read = in_time("who read it there", &owner, read).await;
    let types::Reads { content, roles, purposes, count, training } = read.reads;
    assert_eq!((&*content, count, training), ("document", 1, false));
    assert_eq!(
        (roles.join(" "), purposes.join(" ")),
        ("officer".into(), "risk-model-training".into())
    );

    // Any holder of the ledger can verify the report. The other members learn that none of their
    // records was read.
    let told = owner.told_reading(&read.transaction).await.unwrap();
    let transaction = other.wait(read.transaction.parse().unwrap(), WAIT).await.unwrap();
    let Reading { node, until_ms, root } = notarized(transaction);
    assert_eq!((told.node, told.until_ms, until_ms % PERIOD_MS), (node, until_ms, 0));
    let proof = cbor::decode(&hex::decode(&told.proof).unwrap()).unwrap();
    let told = ToldList { list: hex::decode(&told.list).unwrap(), proof };
    let shown = told.open("uy-dna", &root).unwrap().reads;
    assert_eq!((shown.len(), shown[0].id.to_string()), (1, id));
    let others = async || other.told_reading(&read.transaction).await.ok();
    let others = eventually("what the others are told", PATIENCE, others).await;
    assert!(others.reads.is_empty(), "{others:?}");

    // The partner first sends a report that differs from the notarized one, and then a correct
    // report for the next period.
    let node = Author::of_node(&network, LEARNER);
    for honest in [false, true] {
        let until_ms = (now_ms() / PERIOD_MS + 1) * PERIOD_MS;
        let notarized = list(900);
        let other = list(9);
        let (root, _) = reading::tell(&notarized);
        let args = cbor::encode(&Reading { node: LEARNER, until_ms, root });
        in_time("the end of the period", &owner, async || {
            let transaction = node.call(agreements::CONTRACT, "reading", args.clone());
            let answer = owner.submit(&transaction, Some(WAIT)).await.ok()?;
            (answer.status == Status::Committed).then_some(())
        })
        .await;
        let (_, told) = reading::tell(if honest { &notarized } else { &other });
        let request = asked(&mut liar, until_ms).await;
        request.responder.respond(cbor::encode(&Some(&told[0].1))).unwrap();
        let known = async || {
            let partners = owner.exchange().await.unwrap().partners;
            let partner = partners.into_iter().find(|it| it.member == node.member).unwrap();
            let told_ms = honest.then_some(until_ms);
            ((partner.untold, partner.told_ms) == (1, told_ms)).then_some(())
        };
        eventually("what is known of its reading", PATIENCE, known).await;
    }
    let figures = network.node(1).metrics().await;
    assert_eq!(figures.value("precinto_alarms_total{kind=\"reading\"}"), 1.0);
}

/// Waits for node 1's request for a period's report.
async fn asked(liar: &mut ByzantineNode, until_ms: u64) -> Request {
    loop {
        let request = timeout(PATIENCE, liar.inbox.requests.recv()).await.unwrap().unwrap();
        if request.from == 1 && cbor::decode(&request.body) == Ok((READING, (until_ms,))) {
            return request;
        }
    }
}
