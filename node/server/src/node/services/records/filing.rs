//! Filing: validates documents, stores them in the vault, and drafts the contract calls that
//! `sending` submits.

use std::collections::BTreeMap;

use precinto_exchange::{Entry, IdKeys, Opening, Proposal, VersionRef};
use precinto_import::records::{CONFLICT_ADVICE, find_conflicts, without_zero_fractions};
use precinto_ports::{
    AcceptedChange, FilingError, NodeError, OfficerCall, RecordVerdict, Submission,
};
use precinto_protocol::{
    aeo::lookup_tag,
    agreements::RecordRef,
    commitment::{self, Secret},
    hash::Hash,
    records::{RecordId, Version, WithdrawalReason},
    statement::OnBehalf,
    transaction::TransactionId,
};
use precinto_records::{
    Checker, Facts, Fault, Problem, Record, RecordType, Schema, VersionHeader, prompted_by,
};
use serde_json::Value;

use super::{
    Inner, comparing::earlier_version_error, contract_of, expiring::expired_error, internal,
};
use crate::{
    keyfile,
    node::{
        health::clock::wall_clock_ms,
        services::{exchange, ledger_state::LedgerState},
    },
};

/// Validates a new document against the schema in force. If none is in force, the record gets the
/// oldest schema that it fits, so that partners with an earlier release can read it.
pub(super) fn validate_new_document(
    checker: &Checker,
    (record_type, schema_in_force): (RecordType, Option<&'static Schema>),
    document: &str,
    now_ms: u64,
) -> Result<Record, Vec<Problem>> {
    let check = |schema| checker.check(schema, document.as_bytes(), now_ms);
    let newest = Schema::newest(record_type);
    let is_older = |schema: &&Schema| {
        schema_in_force.is_none()
            && schema.record_type == record_type
            && schema.version < newest.version
    };
    let record_in_older_schema = Schema::ALL.iter().filter(is_older).find_map(|it| check(it).ok());
    record_in_older_schema.map_or_else(|| check(schema_in_force.unwrap_or(newest)), Ok)
}

/// Marks documents of one request as invalid if they have the same reference but different content.
fn refuse_conflicts(
    record_type: RecordType,
    documents: &[Submission],
    validation_results: &mut [Result<Record, FilingError>],
) {
    let mut counts = BTreeMap::<&str, usize>::new();
    let references = validation_results.iter().map(|it| it.as_ref().ok()?.reference());
    let references = Vec::from_iter(references.map(|it| it.map(without_zero_fractions)));
    references.iter().flatten().for_each(|it| *counts.entry(it).or_default() += 1);
    let repeated = (0..documents.len())
        .filter(|index| references[*index].as_deref().is_some_and(|it| counts[it] > 1));
    for (index, other) in find_conflicts(
        record_type,
        repeated.map(|index| (index, documents[index].document.as_str())),
    ) {
        let hint = format!(
            "has the same reference as the different document {} of this request; {CONFLICT_ADVICE}",
            other + 1
        );
        let problem = Problem { pointer: String::new(), code: Fault::Contradiction, hint };
        validation_results[index] = Err(FilingError::Invalid(vec![problem]));
    }
}

/// Refuses a name that contains a tab or a line break. Other text fields of a record may contain
/// them.
fn check_names(document: &str) -> Result<(), FilingError> {
    let record: Value = serde_json::from_str(document).unwrap_or_default();
    let mut names = record["names"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|it| it["name"].as_str().unwrap_or_default());
    let Some(index) = names.position(|it| it.contains(char::is_control)) else { return Ok(()) };
    let pointer = format!("/names/{index}/name");
    let hint = "contains a tab or a line break: write the name on one line".into();
    Err(FilingError::Invalid(vec![Problem { pointer, code: Fault::Invisible, hint }]))
}

/// A prepared change of a record.
pub(super) struct Draft {
    pub(super) id: RecordId,
    /// The version that the change creates, or that already contains the change.
    pub(super) version: u32,
    pub(super) step: Step,
}

/// The next step for a draft.
pub(super) enum Step {
    /// No action: the ledger already has the change.
    Nothing,
    /// Submit this contract call.
    Call(OfficerCall),
    /// Wait for a second person's approval. The approver identifies the proposal by this
    /// commitment.
    Approval(Hash),
    /// No action: the transaction of an equal change is pending.
    Pending(TransactionId),
}

/// The officer and the options of a filing request.
#[derive(Clone, Copy)]
pub(super) struct FilingOptions {
    /// The officer on whose behalf the documents are filed.
    pub(super) officer: OnBehalf,
    /// Whether one invalid document prevents the filing of all others.
    pub(super) strict: bool,
    /// Whether the node itself changes the mark of a scan. That needs no approval.
    pub(super) is_mark: bool,
}

/// The documents and proposals to store in the vault before any call is submitted.
#[derive(Default)]
struct PendingWrites {
    /// Whether the changes become proposals. It is decided once for the whole request.
    needs_approval: bool,
    entries: Vec<Entry>,
    proposals: Vec<Proposal>,
}

impl Inner {
    /// Validates documents, stores the valid ones, and returns a draft for each. A document is not
    /// stored again if its entry in `pending` shows that the same change is already submitted.
    pub(super) fn draft(
        &self,
        (options, keys): (FilingOptions, &IdKeys),
        record_type: RecordType,
        documents: &[Submission],
        pending: Vec<Option<AcceptedChange>>,
    ) -> Vec<Result<Draft, FilingError>> {
        let refuse_all = |error: NodeError| {
            let refused = |_| Err(FilingError::Refused(error.clone()));
            documents.iter().map(refused).collect()
        };
        if let Err(error) = self.exchange.check_space() {
            return refuse_all(error);
        }
        let (ledger, schema) = match (self.ledger(), self.schema(record_type)) {
            (Ok(ledger), Ok(schema)) => (ledger, schema),
            (Err(error), _) | (_, Err(error)) => return refuse_all(error),
        };
        let validation_results = self.validate((record_type, schema), documents);
        if options.strict && validation_results.iter().any(Result::is_err) {
            let refused = |it: Result<Record, FilingError>| {
                Err(it.err().unwrap_or(FilingError::OthersInvalid))
            };
            return validation_results.into_iter().map(refused).collect();
        }
        let needs_approval = match self.needs_approval(record_type) {
            Ok(needs_approval) => needs_approval && !options.is_mark,
            Err(error) => return refuse_all(error),
        };
        let _guard = needs_approval.then(|| self.proposal_lock.lock());
        let mut writes = PendingWrites { needs_approval, ..PendingWrites::default() };
        let drafts = validation_results.into_iter().zip(documents).zip(pending).map(
            |((record, document), pending)| {
                let record = record?;
                if let Some(accepted) = pending {
                    return Ok(Draft::repeat_of(accepted));
                }
                self.draft_one((&record, document), options, (&ledger, keys), &mut writes)
            },
        );
        let drafts = drafts.collect();
        match self.store(&writes) {
            Ok(()) => drafts,
            Err(error) => refuse_all(error),
        }
    }

    /// Validates the documents of one request, for a check and for filing alike.
    pub(super) fn validate(
        &self,
        schema @ (record_type, _): (RecordType, Option<&'static Schema>),
        documents: &[Submission],
    ) -> Vec<Result<Record, FilingError>> {
        let checker = self.checker();
        let now_ms = wall_clock_ms();
        let check = |submission: &Submission| {
            let record = validate_new_document(&checker, schema, &submission.document, now_ms)
                .map_err(FilingError::Invalid)?;
            if record_type == RecordType::Aeo {
                check_names(&submission.document)?;
            }
            self.check_prompted_by(&record)?;
            self.check_control_result(&record)?;
            self.check_operator(&record).map(|()| record)
        };
        let mut validation_results: Vec<_> = documents.iter().map(check).collect();
        refuse_conflicts(record_type, documents, &mut validation_results);
        validation_results
    }

    /// Checks `prompted_by`, the optional link to the result that led to this control. The link
    /// must name a partner's result, or else no partner would receive this result as feedback.
    fn check_prompted_by(&self, record: &Record) -> Result<(), FilingError> {
        let Some((owner, id)) = prompted_by(record.value()) else { return Ok(()) };
        let prompting_result = RecordRef { owner, record_type: RecordType::ControlResult, id };
        let hint = if prompting_result.owner == self.node.member() {
            "must name a partner's result, not an own one".to_owned()
        } else if self.ledger()?.version(&prompting_result)?.is_none() {
            format!("the ledger has no control result {id} of {}", prompting_result.owner)
        } else {
            return Ok(());
        };
        Err(FilingError::Invalid(vec![Problem {
            pointer: "/prompted_by".into(),
            code: Fault::Dangling,
            hint,
        }]))
    }

    /// Refuses an `aeo` record that lacks the identifier to which its authorization was granted. A
    /// record whose authorization does not exist yet passes.
    pub(super) fn check_operator(&self, record: &Record) -> Result<(), FilingError> {
        let is_aeo = record.schema().record_type == RecordType::Aeo;
        let Some(number) = record.reference().filter(|_| is_aeo) else { return Ok(()) };
        let authorization =
            self.ledger().and_then(|it| it.authorization(&self.node.member(), number));
        let Some(authorization) = authorization.map_err(FilingError::Refused)? else {
            return Ok(());
        };
        let mut identifiers = record.operator_identifiers().into_iter();
        if identifiers.any(|(scheme, identifier)| {
            lookup_tag(&self.lookup_key, scheme, &identifier) == authorization.operator
        }) {
            return Ok(());
        }
        let published =
            authorization.terms.identifier.map(|it| format!(" ({} {})", it.scheme, it.value));
        let hint = format!(
            "must include the identifier to which authorization {number} was granted{}: check the number and the identifiers",
            published.unwrap_or_default()
        );
        let problem = Problem { pointer: "/identifiers".into(), code: Fault::Contradiction, hint };
        Err(FilingError::Invalid(vec![problem]))
    }

    fn draft_one(
        &self,
        (record, submitted): (&Record, &Submission),
        FilingOptions { officer, is_mark, .. }: FilingOptions,
        (ledger, keys): (&LedgerState, &IdKeys),
        writes: &mut PendingWrites,
    ) -> Result<Draft, FilingError> {
        let record_type = record.schema().record_type;
        let (record_ref, current) = self.locate((ledger, keys), record, submitted.follows)?;
        let id = record_ref.id;
        let comparison =
            match self.compare_with_cutoff(ledger, record, current.as_ref(), Some(submitted))? {
                Some(comparison) => comparison,
                None => {
                    current.as_ref().map_or(Ok(()), check_not_withdrawn)?;
                    self.compare(ledger, &record_ref, current.as_ref(), submitted)?
                }
            };
        let newest = comparison.newest_version;
        let version = comparison.newest_version + 1;
        match comparison.verdict {
            RecordVerdict::Unchanged => {
                return Ok(Draft { id, version: newest, step: Step::Nothing });
            }
            RecordVerdict::Earlier if submitted.follows.is_none() => {
                return Err(earlier_version_error(&comparison).into());
            }
            RecordVerdict::Expired => return Err(expired_error(id).into()),
            _ => {}
        }
        current.as_ref().map_or(Ok(()), |it| self.check_label_meanings(ledger, record, it))?;
        if let Some(current) = current.as_ref().filter(|_| !is_mark) {
            self.check_scan_correction(record, current)?;
        }
        let needs_approval = writes.needs_approval;
        if needs_approval {
            if writes.proposals.iter().any(|it| it.record.id == id) {
                let message = "another document of this request already changes the record";
                return Err(NodeError::new("not-newest", message).into());
            }
            if let Some(commitment) = self.pending_commitment(&record_ref, newest, submitted)? {
                return Ok(Draft { id, version, step: Step::Approval(commitment) });
            }
            self.check_no_approval_in_flight(ledger, record_type, &id)?;
            self.check_replaceable(ledger, record_type, &id, submitted.follows.map(|_| officer))?;
        }
        let entry = self.build_entry(record, id, &submitted.document)?;
        let version_ref = VersionRef { record_type, id, commitment: entry.commitment };
        if current.is_some() {
            self.exchange.replaced_versions.protect_correction(version_ref.commitment, newest);
        }
        writes.entries.push(entry);
        let step = if needs_approval {
            writes.proposals.push(new_proposal(version_ref, None, officer, Some(newest)));
            Step::Approval(version_ref.commitment)
        } else {
            Step::Call(self.filing_call(record, &version_ref, current.map(|it| it.number), None))
        };
        Ok(Draft { id, version, step })
    }

    /// Builds the call that makes a document the newest version of its record.
    pub(super) fn filing_call(
        &self,
        record: &Record,
        &VersionRef { record_type, id, commitment }: &VersionRef,
        supersedes: Option<u32>,
        approved_by: Option<[u8; 16]>,
    ) -> OfficerCall {
        let schema = record.schema().hash();
        let tags = self.lookup_tags(record);
        let header = VersionHeader { id, commitment, schema, tags, supersedes, approved_by };
        let facts = record.facts().expect("records of notarized types have facts");
        let (method, args) = facts.into_contract_call(header);
        OfficerCall { contract: contract_of(record_type).into(), method: method.into(), args }
    }

    /// If the same document already awaits approval as the successor of version `newest`, returns
    /// that proposal's commitment.
    fn pending_commitment(
        &self,
        record_ref: &RecordRef,
        newest: u32,
        submitted: &Submission,
    ) -> Result<Option<Hash>, NodeError> {
        let is_current = |proposal: &Proposal| {
            proposal.is_filing() && proposal.base_version.is_none_or(|it| it == newest)
        };
        let stored_proposal =
            self.proposal(record_ref.record_type, &record_ref.id)?.filter(is_current);
        let Some(Proposal { record, .. }) = stored_proposal else { return Ok(None) };
        let stored = self.stored_document(&record.commitment)?;
        Ok(stored.filter(|it| submitted.changes_from(it).is_empty()).map(|_| record.commitment))
    }

    fn build_entry(
        &self,
        record: &Record,
        id: RecordId,
        document: &str,
    ) -> Result<Entry, NodeError> {
        let schema = record.schema();
        let kind = schema.record_type;
        let secret = Secret::new(keyfile::random());
        let fields = commitment::Record::read(kind, schema.hash(), document);
        let commitment = fields.map_err(|error| internal(&error.into()))?.commit(&secret);
        let version_ref = VersionRef { record_type: kind, id, commitment };
        let opening = Opening::Secret(*secret.as_bytes());
        Ok(exchange::build_vault_entry(
            &self.node.member(),
            &version_ref,
            record,
            opening,
            document.into(),
        ))
    }

    pub(super) fn lookup_tags(&self, record: &Record) -> Vec<Hash> {
        let identifiers = record.identifiers();
        let tag =
            |(scheme, identifier): &(precinto_protocol::records::ConsignmentScheme, String)| {
                scheme.lookup_tag(&self.lookup_key, identifier)
            };
        let mut tags: Vec<Hash> = identifiers.iter().map(tag).collect();
        let operator_identifiers = record.operator_identifiers_for_tags();
        tags.extend(
            operator_identifiers
                .iter()
                .map(|(scheme, it)| lookup_tag(&self.lookup_key, *scheme, it)),
        );
        tags.sort_unstable();
        tags.dedup();
        tags
    }

    /// Erases a record's documents that never reached the ledger, including those of replaced
    /// proposals.
    pub(super) fn erase_drafts(&self, record: &RecordRef) -> Result<(), NodeError> {
        let RecordRef { owner, record_type, id } = record;
        let ledger = self.ledger()?;
        let vault = &self.exchange.vault;
        let stored_versions = vault.versions(record_type.name(), owner, id);
        let mut drafts = stored_versions.map_err(|error| internal(&error.into()))?;
        let newest = ledger.version(record)?.map_or(0, |newest| newest.number);
        for number in 1..=newest {
            let notarized =
                ledger.version_by_number(record, number)?.map(|(version, _)| version.commitment);
            drafts.retain(|it| Some(*it) != notarized);
        }
        vault.erase_all(&drafts).map(|_| ()).map_err(|error| internal(&error.into()))
    }

    /// Stores the documents before the proposals, so that an approver always finds the document.
    fn store(
        &self,
        PendingWrites { entries, proposals, .. }: &PendingWrites,
    ) -> Result<(), NodeError> {
        self.exchange.vault.put(entries).map_err(|error| internal(&error.into()))?;
        if proposals.is_empty() { Ok(()) } else { self.propose(proposals) }
    }
}

/// Creates a pending proposal for four-eyes approval, with the current time.
pub(super) fn new_proposal(
    record: VersionRef,
    withdrawal: Option<WithdrawalReason>,
    proposer: OnBehalf,
    base_version: Option<u32>,
) -> Proposal {
    Proposal {
        record,
        withdrawal,
        proposer,
        proposed_ms: wall_clock_ms(),
        approved_ms: None,
        base_version,
        erases_before: None,
    }
}

/// Fails with `record-withdrawn` if the record was withdrawn.
pub(super) fn check_not_withdrawn(current: &Version<Facts>) -> Result<(), NodeError> {
    let refuse = |reason: WithdrawalReason| {
        let message = format!("record {} was withdrawn ({reason})", current.id);
        Err(NodeError::new("record-withdrawn", message))
    };
    current.withdrawn.map_or(Ok(()), refuse)
}
