//! Converts the company names in an import file into changes to the member's `aeo` records.
//!
//! A row remains valid even if its name cannot be stored, because the authorization does not depend
//! on the name.

use std::collections::BTreeMap;

use precinto_import::aeo::{Change, DetailsRecordState, Facts, NameRefusal, Naming, Row};
use precinto_ports::{FilingError, RecordSearch, RecordVerdict, RecordsPort, Submission};
use precinto_protocol::identity::Role;
use precinto_records::{RecordType, Terms};
use serde_json::Value;

use super::answers::{ImportRowAnswer, to_raw_json};
use crate::{access::auth::Caller, error::ApiError, http::limits::MAX_PAGE, state::AppState};

const AEO: RecordType = RecordType::Aeo;

/// Plans how to store the company names of an import file in the member's `aeo` records.
pub(super) struct Names<'a> {
    records_port: &'a dyn RecordsPort,
    member: String,
    /// The proposals that await approval, keyed by authorization number. The value is the proposed
    /// record, or `None` for a proposed withdrawal.
    pending: BTreeMap<String, Option<Value>>,
    /// Whether some of the member's records have not reached this node.
    is_behind: bool,
    /// Set if the caller cannot store any name through this node, for example without the role
    /// `officer`.
    general_refusal: Option<NameRefusal>,
    /// If `true`, a name that differs from the stored one is reported but not updated.
    no_amend: bool,
}

impl<'a> Names<'a> {
    pub(super) async fn read(
        state: &'a AppState,
        caller: &Caller,
        no_amend: bool,
    ) -> Result<Names<'a>, ApiError> {
        let records_port = &*state.records;
        let member = state.node.member();
        let mut names = Names {
            records_port,
            member,
            pending: BTreeMap::new(),
            is_behind: false,
            general_refusal: None,
            no_amend,
        };
        match names.load(caller).await {
            Err(error) if error.is_caused_by_node() => return Err(error),
            load_result => names.general_refusal = load_result.err().map(to_name_refusal),
        }
        Ok(names)
    }

    async fn load(&mut self, caller: &Caller) -> Result<(), ApiError> {
        caller.require(Role::Officer)?;
        let mut after = None;
        loop {
            let page = self.records_port.pending(AEO, after, MAX_PAGE as usize).await?;
            for proposal in page.pending.into_iter().filter(|it| !it.erases_replaced) {
                if let Some((number, record)) = parse_aeo_record(proposal.document) {
                    self.pending.insert(number, proposal.withdrawal.is_none().then_some(record));
                }
            }
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        let sources = self.records_port.coverage(AEO, None).await?.sources;
        self.is_behind = sources.iter().any(|it| it.member == self.member && it.missing > 0);
        Ok(())
    }

    /// Adds to each row the record that stores its name, or the reason why the name cannot be
    /// stored.
    pub(super) async fn add_to_rows(
        &self,
        rows: Vec<(&Row, &Facts, &mut ImportRowAnswer)>,
    ) -> Result<(), ApiError> {
        let mut rows_to_check = Vec::new();
        let mut submissions = Vec::new();
        for (row, facts, answer) in rows {
            let Some(name) = &row.name else { continue };
            let name_change = |from| Change { field: "name", from, to: name.clone() };
            let (version, document, change) =
                match self.decide(&facts.with_resolved_number(row), facts).await? {
                    (_, Ok(Naming::Unchanged)) => continue,
                    (_, Ok(Naming::Proposed)) => {
                        answer.mark_name_proposed();
                        continue;
                    }
                    (_, Ok(Naming::Renamed { from, .. })) if self.no_amend => {
                        answer.add_difference(name_change(from));
                        continue;
                    }
                    (_, Ok(Naming::Merged(_))) if self.no_amend => continue,
                    (version, Ok(Naming::Merged(document))) => {
                        let to = row.parsed_values().remove("identifier").unwrap_or_default();
                        (
                            version,
                            document,
                            Some(Change { field: "identifier", from: String::new(), to }),
                        )
                    }
                    (_, Err(_)) if self.stays_expired(row, facts, answer).await? => {
                        answer.name_status = Some("expired");
                        continue;
                    }
                    (_, Err(refusal)) => {
                        answer.refuse_name(refusal);
                        continue;
                    }
                    (version, Ok(Naming::New(document))) => (version, document, None),
                    (version, Ok(Naming::Renamed { from, document })) => {
                        (version, document, Some(name_change(from)))
                    }
                };
            submissions.push(Submission::new(AEO, &document.to_string(), None, Some(version)));
            rows_to_check.push((answer, to_raw_json(&document), change));
        }
        if rows_to_check.is_empty() {
            return Ok(());
        }
        for ((answer, document, change), check_result) in
            rows_to_check.into_iter().zip(self.records_port.check(AEO, submissions).await?)
        {
            match check_result {
                Ok(comparison) if comparison.verdict == RecordVerdict::Withdrawn => answer
                    .refuse_name(NameRefusal {
                        code: "record-withdrawn".into(),
                        reason: "the operator's record is withdrawn".into(),
                        hint: "remove the name from the row",
                    }),
                Ok(comparison)
                    if comparison.verdict == RecordVerdict::Expired && !renews(answer) =>
                {
                    answer.name_status = Some("expired");
                }
                Ok(mut comparison) => {
                    if comparison.verdict == RecordVerdict::Expired {
                        comparison.verdict = RecordVerdict::Correction;
                    }
                    answer.comparison = Some(comparison.into());
                    answer.document = Some(document);
                    change.into_iter().for_each(|it| answer.add_difference(it));
                }
                Err(FilingError::Invalid(errors)) => answer.refuse_name(
                    NameRefusal::from_validation_error(&errors[0].pointer, &errors[0].hint),
                ),
                Err(other) => answer.refuse_name(to_name_refusal(other.into())),
            }
        }
        Ok(())
    }

    /// Whether the details of a row's authorization have expired, and the row does not renew it.
    async fn stays_expired(
        &self,
        row: &Row,
        facts: &Facts,
        answer: &ImportRowAnswer,
    ) -> Result<bool, ApiError> {
        let number = facts.with_resolved_number(row).number.clone();
        Ok(self.general_refusal.is_none()
            && !renews(answer)
            && answer.standing != Some("valid")
            && self.records_port.has_expired(AEO, number).await?)
    }

    /// Decides what to do with a row's company name. Also returns the newest version number of the
    /// operator's record, or 0 if there is no record.
    async fn decide(
        &self,
        row: &Row,
        facts: &Facts,
    ) -> Result<(u32, Result<Naming, NameRefusal>), ApiError> {
        if let Some(general_refusal) = &self.general_refusal {
            return Ok((0, Err(general_refusal.clone())));
        }
        let (version, existing) = self.find_record(&row.number).await?.unzip();
        let record_state = match (self.pending.get(&row.number), &existing) {
            (Some(Some(proposed)), _) => DetailsRecordState::Proposed(proposed),
            (Some(None), _) => DetailsRecordState::Withdrawing,
            (None, Some(filed)) => DetailsRecordState::Filed(filed),
            (None, None) => DetailsRecordState::Absent { is_behind: self.is_behind },
        };
        let mut naming = Naming::for_row(row, record_state);
        if facts.is_merged() {
            let identifiers: Vec<_> =
                facts.identifier.iter().chain(&row.identifier).cloned().collect();
            naming = naming.map(|it| it.with_merged_identifiers(record_state, &identifiers));
        }
        Ok((version.unwrap_or(0), naming))
    }

    /// Finds the `aeo` record of the authorization `number`. Returns its newest version number and
    /// that version's document.
    async fn find_record(&self, number: &str) -> Result<Option<(u32, Value)>, ApiError> {
        let mut terms = Terms::default();
        terms.add_member(&self.member);
        terms.add_reference(number);
        let mut search = RecordSearch {
            terms,
            from_ms: 0,
            until_ms: u64::MAX,
            after: None,
            limit: MAX_PAGE as usize,
            purpose: None,
            changed_since: None,
            oldest_first: false,
            includes_withdrawn: true,
        };
        loop {
            let page = self.records_port.find(AEO, search.clone()).await?;
            let matching_record = page.records.into_iter().find_map(|stored| {
                let (_, record) = parse_aeo_record(stored.document)
                    .filter(|(stored_number, _)| stored_number == number)?;
                Some((stored.version.number, record))
            });
            if matching_record.is_some() || page.next.is_none() {
                return Ok(matching_record);
            }
            search.after = page.next;
        }
    }
}

/// Whether a row grants or renews its authorization, which then needs its details again.
fn renews(answer: &ImportRowAnswer) -> bool {
    answer.verdict == Some("new") || matches!(answer.amendment, Some("renewal" | "extension"))
}

fn to_name_refusal(error: ApiError) -> NameRefusal {
    let problem = error.problem();
    NameRefusal {
        code: problem.code,
        reason: problem.detail,
        hint: "remove the cause, then import the file again",
    }
}

/// Returns the authorization number of an `aeo` record, and the record.
fn parse_aeo_record(document: Option<String>) -> Option<(String, Value)> {
    let record: Value = serde_json::from_str(&document?).ok()?;
    let number = record["number"].as_str()?.to_owned();
    Some((number, record))
}
