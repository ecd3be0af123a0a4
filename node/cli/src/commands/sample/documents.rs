//! Trade documents of the demo data.

use std::{fs, path::Path};

use anyhow::Context;
use futures::future::try_join_all;
use precinto_client::types::{Goods, IssueRequest, MovementRequest, NewHolder};
use precinto_protocol::{
    commitment::RecordType,
    documents::{DocumentKind, HandOver, title::ISSUER},
    hash::{Hash, sha256},
    keys::SigningKey,
};
use precinto_sample::TradeDocument;
use precinto_server::keyfile;

use super::{load::Member, records};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::{record::attach, tx},
};

/// Writes a member's documents to `samples/documents`, issues them, and revokes the first one. If
/// `with_details` is set, also submits each document's record and uploads its file.
pub(super) async fn issue(
    member: &Member,
    network: &Path,
    with_details: bool,
) -> anyhow::Result<()> {
    let officer = &member.staff.officer;
    let folder = network.join("samples/documents");
    fs::create_dir_all(&folder)?;
    let documents = member.sample.documents();
    let path =
        |document: &TradeDocument| folder.join(format!("{}-{}.txt", member.id, document.number));
    let requests =
        documents.iter().map(async |document| issue_one(member, document, &path(document)).await);
    let digests = try_join_all(requests).await?;
    tx::check_committed(
        &officer.revoke_document(digests[0], "error", Some(TRANSACTION_TIMEOUT)).await?,
    )?;
    if with_details {
        records::file_records(
            officer,
            RecordType::Document,
            documents.iter().map(|it| &*it.record),
        )
        .await?;
        for document in &documents {
            attach(&path(document), officer, true).await?;
        }
    }
    Ok(())
}

/// Issues a document and returns its digest. For a bill of lading, also creates a holder and writes
/// the holder's key beside the file. For an ATA carnet, also records the export of its goods.
async fn issue_one(member: &Member, document: &TradeDocument, path: &Path) -> anyhow::Result<Hash> {
    let officer = &member.staff.officer;
    fs::write(path, &document.file)
        .with_context(|| format!("failed to write {}", path.display()))?;
    let digest = sha256(&[document.file.as_bytes()]);
    let mut holder = None;
    if document.kind == DocumentKind::BillOfLading {
        let key = SigningKey::from_seed(&keyfile::random());
        keyfile::create(&path.with_extension("key"), &key.seed())?;
        let channel = officer.status().await?.channel;
        let holder_key = key.public().to_bytes();
        let hand_over =
            HandOver { channel, document: digest, from: ISSUER, to: holder_key, number: 0 };
        holder = Some(NewHolder {
            key: hex::encode(holder_key),
            acceptance: hex::encode(hand_over.sign(&key)),
        });
    }
    let request = IssueRequest {
        document: digest,
        kind: document.kind.to_string(),
        valid_from: document.issued.to_string(),
        valid_until: document.valid_until.map(|it| it.to_string()),
        holder,
        items: document.pieces.clone(),
        replaces: None,
    };
    tx::check_committed(&officer.issue_document(&request, Some(TRANSACTION_TIMEOUT)).await?)?;
    if document.kind == DocumentKind::AtaCarnet {
        let goods = (1..).zip(&document.pieces).map(|(item, &pieces)| Goods { item, pieces });
        let export = MovementRequest {
            movement: "export".into(),
            day: document.issued.to_string(),
            goods: goods.collect(),
        };
        tx::check_committed(
            &officer.move_goods(digest, &export, Some(TRANSACTION_TIMEOUT)).await?,
        )?;
    }
    Ok(digest)
}
