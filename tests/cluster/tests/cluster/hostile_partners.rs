//! The test acts as a malicious partner, with the learner's keys. It requests records without
//! permission, and delivers documents that differ from the notarized ones.

use precinto_client::types::{BatchMode, NewAgreement, RecordFilter, Share, Status};
use precinto_cluster_tests::{Author, LEARNER, Network, PATIENCE, VOTERS, WAIT, eventually, terms};
use precinto_exchange::{
    CHUNK_BYTES, ChunkReply, ChunkRequest, DeliveryAck, FetchRequest, MAX_REQUESTED, RecordReply,
    VersionRef,
};
use precinto_network::{Request, RequestLane};
use precinto_protocol::{
    agreements::{self, Change},
    cbor,
    commitment::{self, RecordType, Secret},
    hash::sha256,
    identity::Role,
    records::{ControlFacts, Finding, Notarize, RecordId, control},
};
use precinto_records::Schema;
use serde_json::{Value, value::RawValue};
use tokio::time::timeout;

use crate::liars::ByzantineNode;

const TYPE: &str = "control-result";
const COCAINE: &str =
    include_str!("../../../../schemas/records/control-result/examples/good/cocaine-in-reefer.json");

/// Type tags of the peer requests for records, `[3, [request]]`, and for chunks, `[4, [request]]`.
const RECORDS: u8 = 3;
const CHUNK: u8 = 4;

/// Three honest nodes, and a partner of the first one's member.
struct Exchange {
    network: Network,
    partner: ByzantineNode,
    /// Signs for the partner's member.
    people: Author,
}

impl Exchange {
    async fn open() -> Exchange {
        let mut network = Network::make().await;
        let partner = ByzantineNode::start(&network).await;
        VOTERS.iter().for_each(|id| network.boot(*id));
        network.ready(&VOTERS).await;
        let roles = [Role::Officer, Role::Supervisor];
        let people = Author::enrol_through(&network, (LEARNER, 1), &roles).await;
        network.connected(1, &[LEARNER]).await;
        Exchange { network, partner, people }
    }

    /// Proposes an agreement between the two, which withholds who wrote a record.
    async fn propose(&self, id: &str) {
        let share = Share {
            record_type: TYPE.into(),
            withheld: vec!["/author".into()],
            ..Share::default()
        };
        let agreement = NewAgreement {
            id: id.into(),
            parties: [1, LEARNER].map(|node| self.network.member(node).to_owned()).into(),
            terms: terms(share),
        };
        let chief = self.network.node(1).client("supervisor");
        chief.propose_agreement(&agreement, Some(WAIT)).await.unwrap();
    }

    /// Commits a call that the partner's member signs.
    async fn do_as_partner(&self, contract: &str, method: &str, args: Vec<u8>) {
        let transaction = self.people.call(contract, method, args);
        let answer = self.network.client(1).submit(&transaction, Some(WAIT)).await.unwrap();
        assert_eq!(answer.status, Status::Committed, "{method}: {answer:?}");
    }

    async fn sign(&self, id: &str) {
        let args = cbor::encode(&Change { id: id.into() });
        self.do_as_partner(agreements::CONTRACT, "sign", args).await;
    }

    /// Requests records from node 1. Returns `None` if there is no reply.
    async fn ask(&self, ask: FetchRequest) -> Option<Vec<RecordReply>> {
        self.request(cbor::encode(&(RECORDS, (ask,))))
            .await
            .map(|bytes| cbor::decode(&bytes).unwrap())
    }

    async fn request(&self, body: Vec<u8>) -> Option<Vec<u8>> {
        let answer = self.partner.handle.request(1, RequestLane::Request, body, WAIT).await;
        answer.ok().map(|bytes| bytes.to_vec())
    }

    /// Waits for node 1's next request for records, which also acknowledges earlier deliveries.
    async fn asked(&mut self) -> (FetchRequest, Request) {
        loop {
            let request =
                timeout(PATIENCE, self.partner.inbox.requests.recv()).await.unwrap().unwrap();
            let asked = cbor::decode::<(u8, (FetchRequest,))>(&request.body);
            if let Ok((RECORDS, (ask,))) = asked
                && request.from == 1
            {
                return (ask, request);
            }
        }
    }

    /// Waits for node 1's next request for a chunk.
    async fn asked_for_chunk(&mut self) -> (ChunkRequest, Request) {
        loop {
            let request =
                timeout(PATIENCE, self.partner.inbox.requests.recv()).await.unwrap().unwrap();
            if let Ok((CHUNK, (wanted,))) = cbor::decode::<(u8, (ChunkRequest,))>(&request.body) {
                return (wanted, request);
            }
        }
    }
}

fn document(reference: &str) -> String {
    let mut record: Value = serde_json::from_str(COCAINE).unwrap();
    record["reference"] = reference.into();
    record.to_string()
}

fn question(records: Vec<VersionRef>) -> FetchRequest {
    FetchRequest { records, acks: Vec::new(), height: 0 }
}

fn refusal(given: Option<Vec<RecordReply>>) -> String {
    match given.as_deref() {
        Some([RecordReply::Nothing(code)]) => code.clone(),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_partner_gets_what_was_agreed_and_no_more_whatever_it_asks() {
    let exchange = Exchange::open().await;
    let owner = exchange.network.client(1);
    let documents = [RawValue::from_string(document("A-1")).unwrap()];
    let filed = owner.file_records(TYPE, &documents, BatchMode::Strict, Some(WAIT)).await;
    let id = filed.unwrap().results.remove(0).id.unwrap();
    let public = owner.record(TYPE, &id, None).await.unwrap().public;
    let wanted = VersionRef {
        record_type: RecordType::ControlResult,
        id: id.parse().unwrap(),
        commitment: public.commitment.parse().unwrap(),
    };
    let ask = async || exchange.ask(question(vec![wanted])).await;
    let chunk = async || {
        let wanted = ChunkRequest { record: wanted, file: None, index: 0 };
        exchange.request(cbor::encode(&(CHUNK, (wanted,)))).await
    };

    // Any member can name a record that is on the ledger, but gets nothing without an agreement.
    assert_eq!(refusal(ask().await), "no-agreement");
    assert_eq!(chunk().await, None);
    exchange.propose("drugs").await;
    assert_eq!(refusal(ask().await), "not-signed");
    exchange.sign("drugs").await;

    // A repeated request gets the same reply, and counts as one delivery. The delivery stays
    // pending until the partner acknowledges it. Acknowledgements of other records have no effect.
    for _ in 0..3 {
        let other = VersionRef { id: RecordId([7; 16]), ..wanted };
        let receipts = vec![DeliveryAck { record: other, error_code: None }];
        let given =
            exchange.ask(FetchRequest { acks: receipts, ..question(vec![wanted]) }).await.unwrap();
        let [RecordReply::Part { shown, withheld }] = &given[..] else { panic!("{given:?}") };
        shown.verify(&wanted.commitment).unwrap();
        assert_eq!(withheld, &["/author"]);
        assert!(shown.fields.iter().all(|it| !it.field.pointer.starts_with("/author")));
    }
    let whole = chunk().await.unwrap();
    let whole: ChunkReply = cbor::decode(&whole).unwrap();
    assert!(!whole.content.windows(6).any(|it| it == b"remark"), "withheld in chunks, too");
    let holders = owner.holders(TYPE, &id).await.unwrap().holders;
    assert_eq!(holders.len(), 1, "{holders:?}");
    assert_eq!((holders[0].node, holders[0].verified), (LEARNER, false));
    let partners = owner.exchange().await.unwrap().partners;
    let partner = partners.iter().find(|it| it.member == exchange.people.member).unwrap();
    assert_eq!((partner.total.given, partner.total.owed, partner.total.sent), (0, 1, 1));

    // Invalid requests: an unknown version, too many records, and malformed bytes.
    let older = VersionRef { commitment: sha256(&[b"older"]), ..wanted };
    assert_eq!(refusal(exchange.ask(question(vec![older])).await), "superseded");
    assert_eq!(exchange.ask(question(vec![wanted; MAX_REQUESTED + 1])).await, None);
    assert_eq!(exchange.request(b"nonsense".to_vec()).await, None);

    // The partner was entitled to this record until the agreement was suspended.
    let chief = exchange.network.node(1).client("supervisor");
    chief.change_agreement("drugs", "suspend", Some(WAIT)).await.unwrap();
    assert_eq!(refusal(ask().await), "agreement-suspended");
    assert_eq!(chunk().await, None);
}

/// A record of the partner's, on the ledger.
struct NotarizedRecord {
    wanted: VersionRef,
    given: RecordReply,
}

impl NotarizedRecord {
    async fn new(exchange: &Exchange, reference: &str) -> NotarizedRecord {
        let text = document(reference);
        let schema = Schema::newest(RecordType::ControlResult);
        let fields = commitment::Record::read(schema.record_type, schema.hash(), &text).unwrap();
        let secret = *sha256(&[reference.as_bytes()]).as_bytes();
        let version = Notarize {
            id: RecordId(*secret.first_chunk().unwrap()),
            commitment: fields.commit(&Secret::new(secret)),
            schema: schema.hash(),
            tags: Vec::new(),
            facts: ControlFacts {
                month: "2026-03".parse().unwrap(),
                finding: Finding::Conforming,
                chapter: 8,
                categories: Vec::new(),
            },
            approved_by: None,
        };
        exchange.do_as_partner(control::CONTRACT, "notarize", cbor::encode(&version)).await;
        let id = version.id;
        let commitment = version.commitment;
        let wanted = VersionRef { record_type: schema.record_type, id, commitment };
        NotarizedRecord { wanted, given: RecordReply::Whole { text, secret } }
    }
}

#[tokio::test]
async fn what_a_partner_gives_is_what_it_has_notarized_or_it_is_refused() {
    let mut exchange = Exchange::open().await;
    let records = [
        NotarizedRecord::new(&exchange, "B-1").await,
        NotarizedRecord::new(&exchange, "B-2").await,
    ];
    exchange.propose("drugs").await;
    exchange.sign("drugs").await;
    let of =
        |wanted: &VersionRef| records.iter().find(|it| it.wanted == *wanted).unwrap().given.clone();

    // The node treats a malformed reply as no reply, and retries.
    let (ask, request) = exchange.asked().await;
    assert_eq!(ask.records.len(), 2);
    request.responder.respond(b"nonsense".to_vec()).unwrap();
    // Swap the two documents, so that neither matches its commitment.
    let (ask, request) = exchange.asked().await;
    let swapped: Vec<RecordReply> = ask.records.iter().rev().map(of).collect();
    request.responder.respond(cbor::encode(&swapped)).unwrap();
    let (ask, request) = exchange.asked().await;
    let faults: Vec<_> = ask.acks.iter().filter_map(|it| it.error_code.as_deref()).collect();
    assert_eq!(faults, ["wrong-commitment"; 2]);
    assert!(ask.records.is_empty(), "it is not asked for the same at once");
    request.responder.respond(cbor::encode(&Vec::<RecordReply>::new())).unwrap();
    let figures = exchange.network.node(1).metrics().await;
    assert_eq!(figures.value("precinto_alarms_total{kind=\"record\"}"), 2.0);

    // A changed agreement triggers a full scan. One record now comes in chunks, and its first chunk
    // is corrupt.
    exchange.propose("more").await;
    let (ask, request) = exchange.asked().await;
    let answer = [RecordReply::InChunks, of(&ask.records[1])];
    request.responder.respond(cbor::encode(&answer.to_vec())).unwrap();
    let (wanted, request) = exchange.asked_for_chunk().await;
    let whole = cbor::encode(&of(&wanted.record));
    assert!(whole.len() < CHUNK_BYTES && wanted.file.is_none());
    let mut content = whole.clone();
    content[100] ^= 1;
    let damaged = ChunkReply { bytes: whole.len() as u64, content };
    request.responder.respond(cbor::encode(&damaged)).unwrap();
    let honest = ask.records[1];
    let refused = ask.records[0];
    let (ask, request) = exchange.asked().await;
    assert!(ask.acks.contains(&DeliveryAck { record: honest, error_code: None }), "{ask:?}");
    assert!(!ask.acks.contains(&DeliveryAck { record: refused, error_code: None }), "{ask:?}");
    request.responder.respond(cbor::encode(&Vec::<RecordReply>::new())).unwrap();

    // The node finally accepts the correct document.
    exchange.propose("most").await;
    let (ask, request) = exchange.asked().await;
    assert_eq!(ask.records, [refused]);
    request.responder.respond(cbor::encode(&vec![RecordReply::InChunks])).unwrap();
    let (_, request) = exchange.asked_for_chunk().await;
    let right = ChunkReply { bytes: whole.len() as u64, content: whole };
    request.responder.respond(cbor::encode(&right)).unwrap();
    let client = exchange.network.client(1);
    let found = async || {
        let all = RecordFilter::default();
        let found = client.find_records(TYPE, &all, None, None).await.unwrap().records;
        (found.len() == 2).then_some(())
    };
    eventually("both records", PATIENCE, found).await;
}
