//! The methods with which a member issues, revokes and replaces its documents.
//!
//! A *title* is the transferable right to the goods that a document such as a bill of lading gives
//! its holder.

use alloc::vec::Vec;

use precinto_contract::{Host, Rejection, Result, author, bad_argument, decode_args};
use precinto_protocol::{
    documents::{
        Document, DocumentAction, DocumentKind, DocumentStatus, Issue, Replace, Revoke,
        RevokeReason,
    },
    hash::Hash,
};

use crate::{code, fields, keys, record, stock, title};

/// `issue`: the author's member issues a document.
pub(crate) fn issue(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    add(host, decode_args(args)?, None)
}

/// `revoke`: revokes a document that the author's member issued. The holder's consent is not
/// needed.
pub(crate) fn revoke(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Revoke { document, reason } = decode_args(args)?;
    let document = record::load_own(host, &document)?;
    // Error and fraud also change the past, so they may follow any status except each other.
    if !reason.makes_void() || document.reason.is_some_and(RevokeReason::makes_void) {
        record::check_in_force(&document)?;
    }
    let revoked = Document { status: DocumentStatus::Revoked, reason: Some(reason), ..document };
    record::store(host, DocumentAction::Revoke, revoked)
}

/// `replace`: issues a new document in place of one that the author's member issued.
pub(crate) fn replace(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Replace { document, by: replacement } = decode_args(args)?;
    let replaced = record::load_own(host, &document)?;
    // A revoked carnet may still be replaced, because its goods need a valid carnet to return home.
    let is_revoked_carnet = replaced.kind == DocumentKind::AtaCarnet
        && replaced.status == DocumentStatus::Revoked
        && replaced.replaced_by.is_none();
    if replaced.status != DocumentStatus::Surrendered && !is_revoked_carnet {
        // This checks only the recorded status, so an expired document can be replaced.
        record::check_in_force(&replaced)?;
        if replaced.title.is_some() {
            return Err(Rejection::new(
                code::TITLE_OUTSTANDING,
                "the holder must surrender the title first; if it is lost, revoke the document and issue a new one",
            ));
        }
    }
    if replacement.kind != replaced.kind {
        return Err(bad_argument("by.kind", "must be the kind of the replaced document"));
    }
    let status = if is_revoked_carnet { replaced.status } else { DocumentStatus::Replaced };
    let replaced = Document { status, replaced_by: Some(replacement.digest), ..replaced };
    add(host, replacement, Some(replaced.digest))?;
    record::store(host, DocumentAction::Replace, replaced)
}

/// Records a new document.
fn add(host: &mut dyn Host, issue: Issue, replaces: Option<Hash>) -> Result<Vec<u8>> {
    fields::check_issue(&issue)?;
    let issuer = author(&host.context())?.member.clone();
    if host.get(&keys::document(&issue.digest)).is_some() {
        return Err(Rejection::new(
            code::DOCUMENT_EXISTS,
            "a document with this digest was already issued: a file can be issued only once",
        ));
    }
    match replaces {
        _ if issue.kind != DocumentKind::AtaCarnet => {}
        None => stock::create(host, &issuer, &issue)?,
        Some(replaced) => stock::carry_over(host, &replaced, &issue)?,
    }
    let title =
        issue.holder.map(|holder| title::create(host, &issue.digest, holder)).transpose()?;
    let context = host.context();
    let document = Document {
        digest: issue.digest,
        kind: issue.kind,
        issuer,
        valid_from: issue.valid_from,
        valid_until: issue.valid_until,
        status: DocumentStatus::Valid,
        title,
        issue: context.transaction.expect("a call belongs to a transaction"),
        issued_ms: context.time_ms,
        reason: None,
        replaces,
        replaced_by: None,
    };
    host.set(&keys::issuer_index_entry(&document), &[]);
    record::store(host, DocumentAction::Issue, document)
}
