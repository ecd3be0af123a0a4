//! Documents and reference tables: the Rust client's requests, and the resulting contract calls.

use std::time::Duration;

use precinto_client::{
    Client, Consistency, ProofOf,
    types::{
        Goods, IssueRequest, MovementRequest, NewHolder, PublishRequest, TransactionAnswer,
        TransferRequest,
    },
};
use precinto_protocol::{
    aeo::Date,
    cbor,
    documents::{
        self, CarnetAnswer, Document, DocumentAction, DocumentAnswer, DocumentChange, DocumentKind,
        DocumentStanding, DocumentStatus, Issue, Move, Moved, Movement, Replace, Revoke,
        RevokeReason, Stock, Surrender, Title, Transfer, carnet::ON_ITS_WAY, query::PlaceStock,
    },
    hash::{Hash, sha256},
    identity::Role,
    state::RecordLogEntry,
    tables::{
        self, COMMON, Edition, Publish, TableKind, TablePage, TableVersion, VersionPage, Withdraw,
    },
    transaction::TransactionId,
};
use serde_json::json;

use crate::{
    client::Server,
    fake::{HEIGHT, TIME_MS},
    support::{Api, OFFICER, SUPERVISOR, api},
};

const WAIT: Option<Duration> = Some(Duration::from_secs(1));
const DAY: Date = Date(20_454);
const DAY_TEXT: &str = "2026-01-01";
const FILE: Hash = Hash([3; 32]);

/// The arguments of the last call, which must be of this method and made in `role`.
fn last<T>(api: &Api, (contract, method): (&str, &str), role: Role) -> T
where
    T: for<'b> minicbor::Decode<'b, ()> + minicbor::Encode<()>,
{
    let (officer, call) = api.node.seen().calls.pop().expect("a call was made");
    assert_eq!((call.contract.as_str(), call.method.as_str()), (contract, method));
    assert_eq!(officer.role, role);
    cbor::decode(&call.args).unwrap()
}

fn issue(replaces: Option<Hash>) -> IssueRequest {
    IssueRequest {
        document: FILE,
        kind: "bill-of-lading".into(),
        valid_from: DAY_TEXT.into(),
        valid_until: None,
        holder: Some(NewHolder { key: "05".repeat(32), acceptance: "06".repeat(64) }),
        items: vec![],
        replaces,
    }
}

async fn hand_over(client: &Client, to: Option<u8>) -> TransactionAnswer {
    let text = |byte: u8, length| hex::encode(vec![byte; length]);
    let request = TransferRequest {
        to: to.map(|byte| text(byte, 32)),
        number: 4,
        signature: text(8, 64),
        acceptance: to.map(|_| text(9, 64)),
    };
    client.transfer_document(FILE, &request, WAIT).await.unwrap()
}

#[tokio::test]
async fn document_commands_reach_the_contract() {
    let api = api();
    let server = Server::start(&api, "127.0.0.1:0").await;
    let client = server.client(OFFICER);
    let of = |method| (documents::CONTRACT, method);

    client.issue_document(&issue(None), WAIT).await.unwrap();
    let issued: Issue = last(&api, of("issue"), Role::Officer);
    assert_eq!(
        (issued.digest, issued.kind, issued.valid_from),
        (FILE, DocumentKind::BillOfLading, DAY)
    );
    assert_eq!(issued.holder.as_ref().map(|it| it.key), Some([5; 32]));
    client.issue_document(&issue(Some(Hash([2; 32]))), WAIT).await.unwrap();
    let replaced: Replace = last(&api, of("replace"), Role::Officer);
    assert_eq!(replaced, Replace { document: Hash([2; 32]), by: issued });

    client.revoke_document(FILE, "fraud", WAIT).await.unwrap();
    let revoked: Revoke = last(&api, of("revoke"), Role::Officer);
    assert_eq!(revoked, Revoke { document: FILE, reason: RevokeReason::Fraud });
    hand_over(&client, Some(7)).await;
    let to = [7; 32];
    let signature = [8; 64];
    let acceptance = [9; 64];
    let transfer = Transfer { document: FILE, to, number: 4, signature, acceptance };
    assert_eq!(last::<Transfer>(&api, of("transfer"), Role::Officer), transfer);
    hand_over(&client, None).await;
    let surrender = Surrender { document: FILE, number: 4, signature };
    assert_eq!(last::<Surrender>(&api, of("surrender"), Role::Officer), surrender);

    let goods = vec![Goods { item: 2, pieces: 3 }];
    let request = MovementRequest { movement: "re-export".into(), day: DAY_TEXT.into(), goods };
    client.move_goods(FILE, &request, WAIT).await.unwrap();
    let moved: Move = last(&api, of("move"), Role::Officer);
    assert_eq!((moved.movement, moved.day), (Movement::ReExport, DAY));
    assert_eq!((moved.goods[0].item, moved.goods[0].pieces), (2, 3));

    // Like a released contract, the fake has no query `movement-notes`.
    let with_voucher = client.move_goods_with_voucher(FILE, &request, 7, WAIT).await;
    for refused in [with_voucher, client.cancel_movement(FILE, 1, WAIT).await] {
        assert_eq!(refused.unwrap_err().code(), Some("contract-outdated"));
    }
    server.stop().await;
}

#[tokio::test]
async fn a_document_is_shown_with_its_holder_and_its_goods() {
    let api = api();
    let server = Server::start(&api, "127.0.0.1:0").await;
    let client = server.client(OFFICER);
    api.node.answer("document", &None::<DocumentAnswer>);
    let unknown = client.document(FILE, None, Consistency::Local).await.unwrap_err();
    assert_eq!(unknown.code(), Some("unknown-document"));

    let document = Document {
        digest: FILE,
        kind: DocumentKind::AtaCarnet,
        issuer: "uy-dna".into(),
        valid_from: DAY,
        valid_until: Some(DAY),
        status: DocumentStatus::Valid,
        title: Some(Title { holder: [5; 32], number: 2, since_ms: TIME_MS }),
        issue: TransactionId(Hash([1; 32])),
        issued_ms: TIME_MS,
        reason: None,
        replaces: None,
        replaced_by: None,
    };
    let entry = |time_ms, payload| RecordLogEntry {
        height: HEIGHT,
        index: 0,
        time_ms,
        transaction: FILE,
        member: "uy-dna".into(),
        payload,
    };
    let issued = DocumentChange { action: DocumentAction::Issue, document: document.clone() };
    api.node.answer("history", &vec![entry(TIME_MS, cbor::encode(&issued))]);
    let movement = Move { carnet: FILE, movement: Movement::Export, day: DAY, goods: vec![] };
    let moved = cbor::encode(&Moved { member: "uy-dna".into(), movement });
    api.node.answer("movements", &vec![entry(TIME_MS, moved.clone()), entry(TIME_MS + 1, moved)]);
    let standing = DocumentStanding::Expired;
    api.node.answer("document", &Some(DocumentAnswer { as_of_ms: TIME_MS, standing, document }));
    let place = |place: &str, pieces| PlaceStock {
        place: place.into(),
        stock: Stock { since: DAY, pieces },
    };
    let places = vec![place(ON_ITS_WAY, vec![1]), place("br-rfb", vec![2])];
    api.node.answer("carnet", &CarnetAnswer { places });
    // A block is committed between the two queries.
    api.node.seen().heights = vec![HEIGHT - 1];
    let shown =
        client.detailed_document(FILE, Some(DAY_TEXT), Consistency::Linearizable).await.unwrap();
    assert_eq!(shown.movements.len(), 1, "the second movement is newer than the goods");
    let shown = shown.document;
    assert_eq!((shown.document, shown.standing.as_str()), (FILE, "valid"));
    assert_eq!(shown.as_of.unwrap().height, HEIGHT, "the goods are of this height");
    assert_eq!(shown.title.unwrap().holder, Some("05".repeat(32)));
    let places: Vec<_> =
        shown.goods.iter().map(|it| (it.place.as_deref(), &it.pieces[..])).collect();
    assert_eq!(places, [(None, &[1][..]), (Some("br-rfb"), &[2])]);
    server.stop().await;
}

#[tokio::test]
async fn tables_are_published_and_found() {
    let api = api();
    let server = Server::start(&api, "127.0.0.1:0").await;
    let client = server.client(SUPERVISOR);
    let of = |method| (tables::CONTRACT, method);
    let edition = Edition {
        label: "2022".into(),
        effective: DAY,
        digest: FILE,
        rows: 6939,
        source: "WCO".into(),
    };
    let request = PublishRequest {
        name: "hs".into(),
        kind: "nomenclature".into(),
        label: "2022".into(),
        effective: DAY_TEXT.into(),
        digest: FILE,
        rows: 6939,
        source: "WCO".into(),
        common: true,
    };
    client.publish_table(&request, WAIT).await.unwrap();
    let published: Publish = last(&api, of("publish-common"), Role::Supervisor);
    let kind = TableKind::Nomenclature;
    assert_eq!(published, Publish { name: "hs".into(), kind, edition: edition.clone() });
    client.withdraw_table("hs", 0, "wrong file", true, WAIT).await.unwrap();
    let withdrawn: Withdraw = last(&api, of("withdraw-common"), Role::Supervisor);
    assert_eq!((withdrawn.number, withdrawn.reason.as_str()), (0, "wrong file"));

    let version = TableVersion {
        owner: COMMON.into(),
        name: "hs".into(),
        number: 0,
        edition,
        published_ms: TIME_MS,
        withdrawn: None,
    };
    api.node.answer("in-force", &Some(version.clone()));
    let found = client.table_in_force("common", "hs", Some(DAY_TEXT), None).await.unwrap();
    assert_eq!((found.digest, found.effective.as_str(), found.rows), (FILE, DAY_TEXT, 6939));
    // The client accepts the fake's file only under its true digest.
    api.node.answer("digest", &VersionPage { items: vec![version.clone()], next: vec![] });
    assert_eq!(client.table_file("common", "hs", &sha256(&[&[0]])).await.unwrap(), [0]);
    assert!(client.table_file("common", "hs", &FILE).await.is_err());
    let other = client.table_file("uy-dna", "hs", &FILE).await.unwrap_err();
    assert_eq!(other.code(), Some("unknown-table"));
    let table = ProofOf::Table { owner: "common", name: "hs" };
    client.proof_with(table, &Default::default()).await.unwrap();
    let components = vec![tables::HISTORY.to_vec(), Vec::new(), b"hs".to_vec()];
    let history =
        precinto_ports::ProofOf::Records { contract: tables::CONTRACT.into(), components };
    assert_eq!(api.node.seen().proofs.pop(), Some(vec![history]));

    let entry = RecordLogEntry {
        height: 1,
        index: 0,
        time_ms: TIME_MS,
        transaction: FILE,
        member: "uy-dna".into(),
        payload: cbor::encode(&version),
    };
    api.node.answer("history", &vec![entry]);
    let versions = "/v1/tables/common/hs/versions";
    let page = api.get(&format!("{versions}/0/rows?limit=2")).await.json();
    assert_eq!((&page["rows"][1], &page["next"]), (&json!(["8525.80", "8525.89"]), &json!("2")));
    let page = api.get(&format!("{versions}/0/rows?cursor=2")).await.json();
    assert_eq!((&page["rows"], page.get("next")), (&json!([["0305.10", ""]]), None));
    api.get(&format!("{versions}/0/rows?cursor=4")).await.problem(400, "invalid-parameter");
    api.get(&format!("{versions}/1/rows")).await.problem(404, "unknown-table");
    let form = json!({ "codes": ["0305.10", "100630"], "from": 2017, "to": 2022 });
    let converted = api.post(&format!("{versions}/0/correlate"), form).await.json();
    assert_eq!(
        converted["codes"],
        json!([{ "code": "030510", "became": [] }, { "code": "100630" }])
    );
    let lines = crate::audit::trail(&api, "reads", "account=olga", 1).await;
    assert_eq!(lines[0]["asked"], json!({ "owner": "common", "table": "hs", "version": 0 }));

    api.node.answer("versions", &VersionPage { items: vec![version], next: vec![1, 2] });
    let page = client.table_versions("common", "hs", Some("0102")).await.unwrap();
    assert_eq!((page.versions, page.next.as_deref()), (vec![found], Some("0102")));
    let table =
        tables::Table { owner: COMMON.into(), name: "hs".into(), kind, changed_ms: TIME_MS };
    api.node.answer("list", &TablePage { items: vec![table], next: vec![] });
    let page = client.tables(None).await.unwrap();
    assert_eq!((page.tables[0].owner.as_str(), page.next), ("common", None));
    server.stop().await;
}
