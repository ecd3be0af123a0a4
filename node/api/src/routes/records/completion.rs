//! Completion of control results in which the author left out fields that the node knows.

use precinto_records::{RecordType, Terms, complete};
use serde::Deserialize;

use crate::{
    error::ApiError,
    records::{RecordQuestion, RecordsPort},
};

/// The fields of a control result that identify a repeated filing.
#[derive(Deserialize)]
struct Entry {
    reference: String,
    entered: Option<String>,
}

/// Completes a control result of `member`. If the same result is already on record, the function
/// returns the stored document with its time of entry, so that filing stays idempotent.
pub(super) async fn completed(
    keeper: &dyn RecordsPort,
    member: &str,
    document: &str,
    (now, pseudonym): (&str, &str),
) -> Result<String, ApiError> {
    if let Ok(Entry { reference, entered: None }) = serde_json::from_str(document) {
        let mut terms = Terms::default();
        terms.member(member);
        terms.reference(&reference);
        let question = RecordQuestion {
            terms,
            from_ms: 0,
            until_ms: u64::MAX,
            after: None,
            limit: 1,
            purpose: None,
            changed_since: None,
        };
        let found = keeper.find(RecordType::ControlResult, question).await?;
        let is_same = |stored: &String| {
            let entered = serde_json::from_str::<Entry>(stored).ok().and_then(|it| it.entered);
            entered.is_some_and(|entered| complete(document, &entered, pseudonym) == *stored)
        };
        if let Some(stored) = found.records.into_iter().filter_map(|it| it.document).find(is_same) {
            return Ok(stored);
        }
    }
    Ok(complete(document, now, pseudonym))
}
