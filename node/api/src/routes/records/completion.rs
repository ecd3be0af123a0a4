//! Completion of control results in which the author left out fields that the node knows.

use precinto_records::{RecordType, Terms, complete};
use serde::Deserialize;
use serde_json::Value;

use crate::{
    error::ApiError,
    records::{RecordQuestion, RecordsPort},
};

/// The field of a control result that identifies a repeated filing.
#[derive(Deserialize)]
struct Entry {
    reference: String,
}

/// Completes a control result of `member`. If the same result is already on record, the function
/// returns the stored document with its time of entry and author, so that filing stays idempotent.
pub(super) async fn completed(
    keeper: &dyn RecordsPort,
    member: &str,
    document: &str,
    (now, pseudonym): (&str, &str),
) -> Result<String, ApiError> {
    let completed = complete(document, now, pseudonym);
    if completed != document
        && let Ok(Entry { reference }) = serde_json::from_str(document)
    {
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
        let value = |text: &str| serde_json::from_str::<Value>(text).ok();
        let is_same = |stored: &String| {
            value(stored).is_some_and(|stored| {
                let text =
                    |pointer| stored.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
                value(&complete(document, text("/entered"), text("/author/pseudonym"))).as_ref()
                    == Some(&stored)
            })
        };
        if let Some(stored) = found.records.into_iter().filter_map(|it| it.document).find(is_same) {
            return Ok(stored);
        }
    }
    Ok(completed)
}
