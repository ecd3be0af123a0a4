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
    WAIT,
    commands::{record::attach, tx},
};

/// Writes a member's documents to `samples/documents`, issues them, and revokes the first one. With
/// `details`, also files their records and uploads their files.
pub(super) async fn issue(member: &Member, network: &Path, details: bool) -> anyhow::Result<()> {
    let officer = &member.staff.officer;
    let folder = network.join("samples/documents");
    fs::create_dir_all(&folder)?;
    let documents = member.sample.documents();
    let path = |it: &TradeDocument| folder.join(format!("{}-{}.txt", member.id, it.number));
    let issued = documents.iter().map(async |it| issue_one(member, it, &path(it)).await);
    let digests = try_join_all(issued).await?;
    tx::committed(&officer.revoke_document(digests[0], "error", Some(WAIT)).await?)?;
    if details {
        records::file(officer, RecordType::Document, documents.iter().map(|it| &*it.record))
            .await?;
        for document in &documents {
            attach(&path(document), officer, true).await?;
        }
    }
    Ok(())
}

/// Issues a document and returns its digest. A bill of lading gets a holder, whose key is written
/// beside the file. The goods of an ATA carnet are exported.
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
        let to = key.public().to_bytes();
        let first = HandOver { channel, document: digest, from: ISSUER, to, number: 0 };
        holder =
            Some(NewHolder { key: hex::encode(to), acceptance: hex::encode(first.sign(&key)) });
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
    tx::committed(&officer.issue_document(&request, Some(WAIT)).await?)?;
    if document.kind == DocumentKind::AtaCarnet {
        let goods = (1..).zip(&document.pieces).map(|(item, &pieces)| Goods { item, pieces });
        let export = MovementRequest {
            movement: "export".into(),
            day: document.issued.to_string(),
            goods: goods.collect(),
        };
        tx::committed(&officer.move_goods(digest, &export, Some(WAIT)).await?)?;
    }
    Ok(digest)
}
