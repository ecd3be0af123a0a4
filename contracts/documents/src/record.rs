//! Loading and storing documents. Only this module writes them.

use alloc::{format, vec::Vec};

use precinto_contract::{Host, Rejection, Result, author, encode_result};
use precinto_protocol::{
    documents::{Document, DocumentAction, DocumentChange, DocumentStatus},
    hash::Hash,
};

use crate::{code, keys};

/// Loads a document, or rejects the call if the digest is unknown.
pub(crate) fn load(host: &dyn Host, digest: &Hash) -> Result<Document> {
    host.read(&keys::document(digest))?.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_DOCUMENT, "no document with this digest was issued")
    })
}

/// Loads a document, and checks that the author's member issued it.
pub(crate) fn load_own(host: &dyn Host, digest: &Hash) -> Result<Document> {
    let author_member = author(&host.context())?.member.clone();
    let document = load(host, digest)?;
    if document.issuer != author_member {
        let message = format!("only the document's issuer, {}, may do this", document.issuer);
        return Err(Rejection::new(code::NOT_THE_ISSUER, message));
    }
    Ok(document)
}

/// Refuses a document that is revoked, replaced or surrendered. Does not check its validity period.
pub(crate) fn check_in_force(document: &Document) -> Result<()> {
    let (code, message) = match document.status {
        DocumentStatus::Valid => return Ok(()),
        DocumentStatus::Revoked => (code::DOCUMENT_REVOKED, "the document is permanently revoked"),
        DocumentStatus::Replaced => (code::DOCUMENT_REPLACED, "the document has been replaced"),
        DocumentStatus::Surrendered => {
            (code::DOCUMENT_SURRENDERED, "the title was surrendered to the issuer")
        }
    };
    Err(Rejection::new(code, message))
}

/// Stores the document, appends the change to its history and emits the event. Returns the
/// method's encoded result, which is `()`.
pub(crate) fn store(
    host: &mut dyn Host,
    action: DocumentAction,
    document: Document,
) -> Result<Vec<u8>> {
    let digest = document.digest;
    host.write(&keys::document(&digest), &document);
    let change = DocumentChange { action, document };
    host.append(&keys::history(&digest), &change);
    host.publish(topic(action), &change);
    encode_result(&())
}

fn topic(action: DocumentAction) -> &'static str {
    match action {
        DocumentAction::Issue => "documents.issued",
        DocumentAction::Revoke => "documents.revoked",
        DocumentAction::Replace => "documents.replaced",
        DocumentAction::Transfer => "documents.transferred",
        DocumentAction::Surrender => "documents.surrendered",
    }
}
