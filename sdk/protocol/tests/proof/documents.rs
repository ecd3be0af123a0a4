//! Proofs of documents, with what every verifier must say about them:
//! `schemas/vectors/document-proofs.json`.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    aeo::{AsOf, Date},
    cbor,
    documents::{
        self, Document, DocumentAction, DocumentChange, DocumentKind, DocumentStatus, HISTORY,
        ItemQuantity, MOVEMENTS, Move, Moved, Movement, MovementNote, NOTES, RevokeReason, Title,
        exits::{EXITS, ExitNote, movements_with_exits},
        title::ISSUER,
    },
    hash::{Hash, sha256},
    outcome::Outcome,
    proof::{
        Claim, RecordValue, Trust,
        question::{ProofFile, Subject},
    },
    state::{RecordLogEntry, StateKey},
    transaction::TransactionId,
};
use serde_json::{Value, json};

use crate::{benefits::day, golden::assert_golden, vectors::trusted, world::World};

const DOCUMENTS: u32 = 6;
/// Each step of a story has a block of its own, so the nth step is recorded on day n.
type Story = &'static [Step];

#[derive(Clone, Copy)]
enum Step {
    Issue(DocumentKind),
    /// A transfer to the key that repeats this byte. The first holder has the byte 1.
    Transfer(u8),
    Surrender,
    Replace,
    Revoke(RevokeReason),
    /// A crossing of this number of pieces.
    Cross(&'static str, Movement, u32),
    /// A re-import of two pieces for which Brazil recorded no exit.
    Return,
    /// Brazil's re-export of one of those pieces.
    MatchedExit,
    Cancel(u64),
}
use Step::{Cancel, Cross, Issue, MatchedExit, Replace, Return, Revoke, Surrender, Transfer};

const BILL: Step = Issue(DocumentKind::BillOfLading);
const CERTIFICATE: Step = Issue(DocumentKind::CertificateOfOrigin);
const SOLD_TWICE: Story = &[BILL, Transfer(2), Transfer(3)];
const REPLACED_FRAUD: Story = &[CERTIFICATE, Replace, Revoke(RevokeReason::Fraud)];
const CARNET: Story = &[
    Issue(DocumentKind::AtaCarnet),
    Cross("uy-dna", Movement::Export, 2),
    Cross("br-rfb", Movement::Import, 2),
    Return,
    MatchedExit,
    Cancel(3),
];

/// The status, the later status, and the bytes of the holder and of the later holder.
type Expected = (&'static str, Option<&'static str>, Option<u8>, Option<u8>);

/// The name, the story, the effective and the recorded day, the answer, and the number of pieces
/// for which movement 3 lacks Brazil's exit.
#[rustfmt::skip]
const CASES: &[(&str, Story, u64, u64, Expected, u32)] = &[
    ("a bill today", SOLD_TWICE, 3, 3, ("valid", None, Some(3), None), 0),
    ("a bill before two transfers", SOLD_TWICE, 1, 3, ("valid", None, Some(1), Some(3)), 0),
    ("a bill whose cut-off hides a transfer", SOLD_TWICE, 3, 2, ("valid", None, Some(2), Some(3)), 0),
    ("a bill that returned to its holder", &[BILL, Transfer(2), Transfer(1)], 1, 3, ("valid", None, Some(1), None), 0),
    ("a bill before its surrender", &[BILL, Transfer(2), Surrender], 1, 3, ("valid", Some("surrendered"), Some(1), None), 0),
    ("a surrendered bill that is void", &[BILL, Surrender, Revoke(RevokeReason::Error)], 1, 3, ("revoked", None, Some(1), None), 0),
    ("a void bill before its transfer", &[BILL, Transfer(2), Revoke(RevokeReason::Fraud)], 1, 3, ("revoked", None, Some(1), Some(2)), 0),
    ("a certificate before its replacement", &[CERTIFICATE, Replace], 1, 2, ("valid", Some("replaced"), None, None), 0),
    ("a replaced certificate that is void", REPLACED_FRAUD, 1, 3, ("revoked", None, None, None), 0),
    ("a certificate whose cut-off hides the fraud", REPLACED_FRAUD, 1, 2, ("valid", Some("revoked"), None, None), 0),
    ("a certificate that is revoked and then void", &[CERTIFICATE, Revoke(RevokeReason::Request), Revoke(RevokeReason::Fraud)], 1, 3, ("revoked", None, None, None), 0),
    ("a carnet without an exit", CARNET.split_at(4).0, 4, 4, ("valid", None, None, None), 2),
    ("a carnet with half of the exit", CARNET.split_at(5).0, 5, 5, ("valid", None, None, None), 1),
    ("a carnet whose entry is cancelled", CARNET, 6, 6, ("valid", None, None, None), 0),
    ("a carnet whose cut-off hides the exit", CARNET, 6, 4, ("valid", None, None, None), 2),
];

fn key(kind: &[u8], digest: &Hash) -> StateKey {
    StateKey::new(DOCUMENTS).component(kind).unwrap().component(digest.as_bytes()).unwrap()
}

fn notes_key(digest: &Hash) -> StateKey {
    key(MOVEMENTS, digest).component(NOTES).unwrap()
}

fn goods(pieces: u32) -> Vec<ItemQuantity> {
    vec![ItemQuantity { item: 1, pieces }]
}

/// Changes the document as the contract would. Returns `None` for a step that moves goods.
fn change(document: &mut Document, step: Step, time_ms: u64) -> Option<DocumentAction> {
    let number = document.title.as_ref().map_or(0, |it| it.number + 1);
    let title = |holder| Some(Title { holder, number, since_ms: time_ms });
    Some(match step {
        Issue(kind) => {
            document.kind = kind;
            document.title = title([1; 32]).filter(|_| kind == DocumentKind::BillOfLading);
            DocumentAction::Issue
        }
        Transfer(holder) => {
            document.title = title([holder; 32]);
            DocumentAction::Transfer
        }
        Surrender => {
            document.title = title(ISSUER);
            document.status = DocumentStatus::Surrendered;
            DocumentAction::Surrender
        }
        Replace => {
            document.replaced_by = Some(Hash([9; 32]));
            document.status = DocumentStatus::Replaced;
            DocumentAction::Replace
        }
        Revoke(reason) => {
            document.reason = Some(reason);
            document.status = DocumentStatus::Revoked;
            DocumentAction::Revoke
        }
        _ => return None,
    })
}

/// Returns the log entries that the contract would append for a step that moves goods.
fn carnet_entries(carnet: Hash, step: Step) -> Vec<(StateKey, Vec<u8>)> {
    let moved = |member: &str, movement, pieces| {
        let movement = Move { carnet, movement, day: Date::of_ms(day(1)), goods: goods(pieces) };
        (key(MOVEMENTS, &carnet), cbor::encode(&Moved { member: member.into(), movement }))
    };
    let note = |pieces, exit| {
        let note = ExitNote { entry: 3, member: "br-rfb".into(), goods: goods(pieces), exit };
        (key(EXITS, &carnet), cbor::encode(&note))
    };
    match step {
        Cross(member, movement, pieces) => vec![moved(member, movement, pieces)],
        Return => vec![moved("uy-dna", Movement::ReImport, 2), note(2, None)],
        MatchedExit => vec![moved("br-rfb", Movement::ReExport, 1), note(1, Some((carnet, 4)))],
        Cancel(number) => {
            vec![(notes_key(&carnet), cbor::encode(&MovementNote::Cancelled(number)))]
        }
        _ => Vec::new(),
    }
}

/// Returns the ledger after a story, and the changes of the document.
fn world_after(digest: Hash, story: Story) -> (World, Vec<DocumentChange>) {
    let mut world = World::new();
    let mut changes = Vec::new();
    let mut document = Document {
        digest,
        kind: DocumentKind::Other,
        issuer: "uy-dna".into(),
        valid_from: Date::of_ms(day(1)),
        valid_until: None,
        status: DocumentStatus::Valid,
        title: None,
        issue: TransactionId(Hash([1; 32])),
        issued_ms: day(1),
        reason: None,
        replaces: None,
        replaced_by: None,
    };
    for (number, &step) in (1..).zip(story) {
        let transaction = world.execute(documents::CONTRACT, "step", Outcome::Committed);
        if let Some(action) = change(&mut document, step, day(number)) {
            let change = DocumentChange { action, document: document.clone() };
            world.log_append(key(HISTORY, &digest), transaction, cbor::encode(&change));
            changes.push(change);
        }
        for (key, payload) in carnet_entries(digest, step) {
            world.log_append(key, transaction, payload);
        }
        world.close();
    }
    (world, changes)
}

fn log(world: &World, key: &StateKey) -> Vec<RecordLogEntry> {
    match world.state.get(key) {
        Some(RecordValue::Log(entries)) => entries.clone(),
        _ => Vec::new(),
    }
}

#[test]
fn documents_have_the_answers_of_the_vectors() {
    let trust = Trust::in_genesis(&World::new().genesis);
    let in_hex = |key: Option<[u8; 32]>| key.map(|it| Hash(it).to_hex());
    let mut proofs = Vec::new();
    for &(name, story, effective, known, expected, missing_pieces) in CASES {
        let digest = sha256(&[name.as_bytes()]);
        let (world, changes) = world_after(digest, story);
        let as_of = AsOf { effective_ms: day(effective), recorded_ms: day(known) };
        let [history, moved, exit_notes] = [HISTORY, MOVEMENTS, EXITS].map(|it| key(it, &digest));

        let answer = documents::standing(&log(&world, &history), as_of).unwrap().unwrap();
        let latest = &changes.last().unwrap().document;
        let later_status = (latest.status != answer.document.status).then(|| latest.status.name());
        let holder = answer.document.holder();
        let later_holder = answer.document.later_holder(latest);
        let byte = |key: Option<[u8; 32]>| key.map(|it| it[0]);
        let found = (answer.standing.name(), later_status, byte(holder), byte(later_holder));
        assert_eq!(found, expected, "{name}");

        let logs = [&moved, &notes_key(&digest), &exit_notes].map(|it| log(&world, it));
        let movements = movements_with_exits(&logs[0], &logs[1], &logs[2], day(known)).unwrap();
        let missing = Vec::from_iter(movements.into_iter().flat_map(|it| it.missing_exits));
        let pieces: u32 = missing.iter().map(|it| it.goods[0].pieces).sum();
        assert_eq!(pieces, missing_pieces, "{name}");

        let prefixes = [history, moved, exit_notes].into_iter();
        let prefixes = prefixes.filter(|it| world.state.contains_key(it));
        let claims = prefixes.map(|it| Claim::Listing(world.listing(it))).collect();
        let bundle = world.bundle(&[1, 2, 3], claims);
        bundle.verify(&trust).unwrap();
        let file = ProofFile::new(Subject::Document(digest), as_of, bundle, Vec::new());
        let change = |it: &DocumentChange| json!([it.action.name(), in_hex(it.document.holder())]);
        let exit = |it: &ExitNote| {
            let goods = it.goods.iter().map(|it| json!({ "item": it.item, "pieces": it.pieces }));
            json!({ "entry": it.entry, "member": it.member, "goods": Value::from_iter(goods) })
        };
        proofs.push(json!({
            "name": name, "file": Base64::encode_string(&file.encode()),
            "document": digest.to_hex(), "standing": answer.standing.name(),
            "later_status": later_status, "holder": in_hex(holder),
            "later_holder": in_hex(later_holder),
            "changes": Value::from_iter(changes.iter().map(change)),
            "missing_exits": Value::from_iter(missing.iter().map(exit)),
        }));
    }
    let mut trust = trusted(&trust);
    trust["contracts"][documents::CONTRACT] = DOCUMENTS.into();
    let about = "The content of each document's file is the name of its proof.";
    assert_golden(
        "document-proofs.json",
        &json!({ "about": about, "trust": trust, "proofs": proofs }),
    );
}
