//! The company names of a list, as changes to the member's `aeo` records.
//!
//! A name that cannot be filed does not make its row invalid: the authorization does not depend on it.

use std::collections::BTreeMap;

use precinto_import::aeo::{Change, NameRefusal, NamedRecord, Naming, Row};
use precinto_records::{RecordType, Terms};
use serde_json::Value;

use super::answers::{ImportRowAnswer, raw};
use crate::{
    error::ApiError,
    http::limits::MAX_PAGE,
    ports::{
        records::{RecordQuestion, RecordsPort, Unfiled},
        submission::{Comparison, Submission},
    },
    state::AppState,
};

const AEO: RecordType = RecordType::Aeo;

/// The state of the member's `aeo` records.
pub(super) struct Names<'a> {
    keeper: &'a dyn RecordsPort,
    member: String,
    /// Records with a proposal that awaits approval, by number; `None` for a withdrawal.
    pending: BTreeMap<String, Option<Value>>,
    /// Whether some of the member's records have not reached this node.
    is_behind: bool,
}

impl<'a> Names<'a> {
    pub(super) async fn read(state: &'a AppState) -> Result<Names<'a>, ApiError> {
        let (keeper, member) = (&*state.records, state.node.member());
        let (mut pending, mut after) = (BTreeMap::new(), None);
        loop {
            let page = keeper.pending(AEO, after, MAX_PAGE as usize).await?;
            for proposal in page.pending {
                if let Some((number, record)) = parse(proposal.document) {
                    pending.insert(number, proposal.withdrawal.is_none().then_some(record));
                }
            }
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        let sources = keeper.coverage(AEO, None).await?.sources;
        let is_behind = sources.iter().any(|it| it.member == member && it.missing > 0);
        Ok(Names { keeper, member, pending, is_behind })
    }

    /// Adds the record that stores a row's name, or the reason why the name cannot be stored.
    pub(super) async fn add(
        &self,
        row: &Row,
        answer: &mut ImportRowAnswer,
    ) -> Result<(), ApiError> {
        let Some(name) = &row.name else { return Ok(()) };
        let (version, existing) = self.existing(&row.number).await?.unzip();
        let known = match (self.pending.get(&row.number), &existing) {
            (Some(Some(proposed)), _) => NamedRecord::Proposed(proposed),
            (Some(None), _) => NamedRecord::Withdrawing,
            (None, Some(filed)) => NamedRecord::Filed(filed),
            (None, None) => NamedRecord::Absent { is_behind: self.is_behind },
        };
        let (document, change) = match Naming::of(row, known) {
            Ok(Naming::Unchanged) => return Ok(()),
            Ok(Naming::Proposed) => {
                answer.name_is_proposed();
                return Ok(());
            }
            Ok(Naming::New(document)) => (document, None),
            Ok(Naming::Renamed { from, document }) => {
                (document, Some(Change { field: "name", from, to: name.clone() }))
            }
            Err(refusal) => {
                answer.refuse_name(refusal);
                return Ok(());
            }
        };
        match self.checked(&document, version).await? {
            Ok(comparison) => {
                answer.comparison = Some(comparison.into());
                answer.document = Some(raw(&document));
                if let Some(change) = change {
                    answer.add_difference(change);
                }
            }
            Err(refusal) => answer.refuse_name(refusal),
        }
        Ok(())
    }

    /// Returns the number and the document of the newest version of an operator's record.
    async fn existing(&self, number: &str) -> Result<Option<(u32, Value)>, ApiError> {
        let mut terms = Terms::default();
        terms.member(&self.member);
        terms.reference(number);
        let mut question = RecordQuestion {
            terms,
            from_ms: 0,
            until_ms: u64::MAX,
            after: None,
            limit: MAX_PAGE as usize,
            purpose: None,
            changed_since: None,
            oldest_first: false,
        };
        loop {
            let page = self.keeper.find(AEO, question.clone()).await?;
            let found = page.records.into_iter().find_map(|kept| {
                let (_, record) = parse(kept.document).filter(|it| it.0 == number)?;
                Some((kept.version.number, record))
            });
            if found.is_some() || page.next.is_none() {
                return Ok(found);
            }
            question.after = page.next;
        }
    }

    /// Checks a record that is based on `version`. Returns the comparison, or the first error.
    async fn checked(
        &self,
        record: &Value,
        version: Option<u32>,
    ) -> Result<Result<Comparison, NameRefusal>, ApiError> {
        let submitted = Submission::new(AEO, &record.to_string(), None, version.or(Some(0)));
        let checked = self.keeper.check(AEO, vec![submitted]).await?.pop();
        let checked = checked.expect("the node returns one result for each document");
        Ok(checked.map_err(|unfiled| match unfiled {
            Unfiled::Invalid(faults) => {
                NameRefusal::of_invalid(&faults[0].pointer, &faults[0].hint)
            }
            other => NameRefusal {
                reason: ApiError::from(other).problem().detail,
                hint: "remove the cause, then import the file again",
            },
        }))
    }
}

/// Returns the authorization number of an `aeo` record, and the record.
fn parse(document: Option<String>) -> Option<(String, Value)> {
    let record: Value = serde_json::from_str(&document?).ok()?;
    let number = record["number"].as_str()?.to_owned();
    Some((number, record))
}
