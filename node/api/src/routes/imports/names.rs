//! The company names of a list, as changes to the member's `aeo` records.
//!
//! A name that cannot be filed does not make its row invalid: the authorization does not depend on it.

use std::collections::BTreeMap;

use precinto_import::aeo::{Row, renamed};
use precinto_records::{RecordType, Terms};
use serde_json::Value;

use super::answers::{ImportRowAnswer, raw};
use crate::{
    error::ApiError,
    limits::MAX_PAGE,
    records::{RecordQuestion, RecordsPort, Unfiled},
    state::AppState,
    submission::{Comparison, Submission},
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
        let record = match self.wanted(row, name, existing.as_ref()) {
            Ok(Some(record)) => self.checked(&record, version).await?.map(|it| (record, it)),
            Ok(None) => return Ok(()),
            Err(reason) => Err(reason.to_owned()),
        };
        let change = match (record, existing) {
            (Ok((record, comparison)), existing) => {
                answer.comparison = Some(comparison.into());
                answer.document = Some(raw(&record));
                existing.map(|it| format!("name: {} to {name:?}", it["names"][0]["name"]))
            }
            (Err(reason), _) => Some(format!("the name is not stored: {reason}")),
        };
        answer.change = answer.change.take().into_iter().chain(change).reduce(|a, b| a + "; " + &b);
        Ok(())
    }

    /// Returns the record to file; `None` if the name is already stored or proposed.
    fn wanted(
        &self,
        row: &Row,
        name: &str,
        existing: Option<&Value>,
    ) -> Result<Option<Value>, &'static str> {
        match (self.pending.get(&row.number), existing) {
            (Some(Some(proposed)), _) if renamed(proposed, name).is_none() => Ok(None),
            (Some(_), _) => Err("another change of the operator's record awaits approval"),
            (None, Some(record)) => Ok(renamed(record, name)),
            // The missing record may be this operator's, and must not be overwritten.
            (None, None) if self.is_behind => {
                Err("this node does not have all of your administration's aeo records")
            }
            (None, None) => {
                row.details().map(Some).ok_or("a new record needs the operator's identifier")
            }
        }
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
    ) -> Result<Result<Comparison, String>, ApiError> {
        let submitted = Submission::new(AEO, &record.to_string(), None, version.or(Some(0)));
        let checked = self.keeper.check(AEO, vec![submitted]).await?.pop();
        let checked = checked.expect("the node returns one result for each document");
        Ok(checked.map_err(|unfiled| match unfiled {
            Unfiled::Invalid(faults) if faults[0].pointer == "/addresses" => {
                "this network's schema requires an address; add the columns city and country".into()
            }
            Unfiled::Invalid(faults) => format!("{}: {}", faults[0].pointer, faults[0].hint),
            other => ApiError::from(other).problem().detail,
        }))
    }
}

/// Returns the authorization number of an `aeo` record, and the record.
fn parse(document: Option<String>) -> Option<(String, Value)> {
    let record: Value = serde_json::from_str(&document?).ok()?;
    let number = record["number"].as_str()?.to_owned();
    Some((number, record))
}
