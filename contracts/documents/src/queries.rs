//! The contract's read-only queries.

use alloc::vec::Vec;

use precinto_contract::{
    Host, Key, MAX_PAGE, Rejection, Result, check_member, decode_args, decode_stored,
    encode_result, page_size, scan,
};
use precinto_protocol::{
    documents::{
        CarnetAnswer, CarnetQuery, Document, DocumentAnswer, DocumentChange, DocumentPage,
        DocumentQuery, HeldQuery, HistoryQuery, IssuedQuery,
    },
    hash::Hash,
};

use crate::{keys, stock};

/// `document`: looks up a document by its digest. Returns the document and its status, now or at an
/// earlier time.
pub(crate) fn document(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let DocumentQuery { digest, as_of_ms } = decode_args(args)?;
    let now_ms = host.context().time_ms;
    let as_of_ms = as_of_ms.unwrap_or(now_ms).min(now_ms);
    let document = match as_of_ms == now_ms {
        true => host.read(&keys::document(&digest))?,
        false => document_as_of(host, &digest, as_of_ms)?,
    };
    let answer = document.map(|document: Document| DocumentAnswer {
        as_of_ms,
        standing: document.standing(as_of_ms),
        document,
    });
    encode_result(&answer)
}

/// Returns the last state of a document that was recorded at or before `time_ms`.
fn document_as_of(host: &dyn Host, digest: &Hash, time_ms: u64) -> Result<Option<Document>> {
    let history = keys::history(digest);
    let mut start = 0;
    let mut end = host.log_len(&history);
    // Binary search. Entries before `start` were recorded at or before `time_ms`. Entries from
    // `end` onwards were recorded later.
    while start < end {
        let middle = start + (end - start) / 2;
        match host.log_read(&history, middle) {
            Some(entry) if entry.time_ms <= time_ms => start = middle + 1,
            _ => end = middle,
        }
    }
    let last = start.checked_sub(1).and_then(|index| host.log_read(&history, index));
    last.map(|it| Ok(decode_stored::<DocumentChange>(&it.payload)?.document)).transpose()
}

/// `history`, `movements`, `movement-notes` and `exit-notes`: a page of one of a document's record
/// logs, oldest first.
pub(crate) fn log(host: &dyn Host, args: &[u8], key: fn(&Hash) -> Key) -> Result<Vec<u8>> {
    let HistoryQuery { document, from } = decode_args(args)?;
    encode_result(&scan::log_page(host, &key(&document), from, MAX_PAGE))
}

/// `issued`: documents of one issuer, in order of issue.
pub(crate) fn issued(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let IssuedQuery { issuer, after, limit } = decode_args(args)?;
    check_member("issuer", &issuer)?;
    page_from_index(host, &keys::issued_by(&issuer), &after, limit)
}

/// `held`: a page of the documents to which one holder has title (ownership).
pub(crate) fn held(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let HeldQuery { holder, after, limit } = decode_args(args)?;
    page_from_index(host, &keys::held_by(&holder), &after, limit)
}

/// Returns a page of documents from an index whose keys end with a document's digest.
fn page_from_index(host: &dyn Host, index: &Key, after: &[u8], limit: u32) -> Result<Vec<u8>> {
    let (entries, next) = scan::page(host, index, after, page_size(limit)?)?;
    let document = |(key, _): &(Key, Vec<u8>)| {
        let digest = key.components().last().and_then(|it| it.try_into().ok()).map(Hash);
        let document = digest.map(|digest| host.read(&keys::document(&digest))).transpose()?;
        document.flatten().ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "an index refers to an unknown document")
        })
    };
    let items: Result<_> = entries.iter().map(document).collect();
    encode_result(&DocumentPage { items: items?, next })
}

/// `carnet`: where the goods of an ATA carnet are.
pub(crate) fn carnet(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let CarnetQuery { carnet } = decode_args(args)?;
    encode_result(&CarnetAnswer { places: stock::places(host, &carnet)? })
}
