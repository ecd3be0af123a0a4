//! Four-eyes approval: a filing or withdrawal waits in the vault until a second person of the
//! member approves it.
//!
//! Only then does the node send a transaction, on behalf of the first person and with the approver
//! named in the call.

use precinto_exchange::{Proposal, VersionRef};
use precinto_ports::{
    Consistency, FilingError, NodeError, OfficerCall, PendingChange, PendingPage, ProposalRef,
    QueryCall, RecordVerdict, codes,
};
use precinto_protocol::{
    agreements::RecordRef,
    cbor,
    hash::{Hash, tagged},
    records::{RecordId, Version, Withdraw, WithdrawNewest, WithdrawalReason},
    statement::OnBehalf,
};
use precinto_records::{Facts, RecordType, Schema, changes};
use tokio::runtime::Handle;

use super::{
    Inner,
    comparing::check_follows,
    contract_of, erasing,
    expiring::{check_not_held, expired_error},
    filing::{Draft, Step, check_not_withdrawn, new_proposal},
    internal,
};
use crate::node::{
    health::clock::wall_clock_ms,
    services::{exchange::IN_FLIGHT_MS, ledger_state::LedgerState},
};

impl Inner {
    /// Whether a change needs approval, because this node or one of its siblings requires it.
    ///
    /// Fails while a sibling does not know of the requirement. If this node accepted the proposal,
    /// a client could repeat its request at that sibling, which would file it unapproved.
    pub(super) fn needs_approval(&self, record_type: RecordType) -> Result<bool, NodeError> {
        let siblings = &self.exchange.siblings;
        let name = record_type.name();
        if !self.types_needing_approval.contains(&record_type)
            && !siblings.safeguards().approval.contains(name)
        {
            return Ok(false);
        }
        let Some(node) = siblings.unaware_of_approval(name) else { return Ok(true) };
        let message =
            format!("node {node} does not know yet that records of type {name} need approval");
        let hint = Some(format!("Start node {node}, or retire it if it is lost."));
        Err(NodeError { hint, ..NodeError::new(codes::NOT_CAUGHT_UP, message).retryable() })
    }

    /// Drafts a withdrawal, or stores it as a proposal if the record type needs approval. `follows`
    /// is the version that the client expects to be the newest.
    pub(super) fn withdraw(
        &self,
        officer: OnBehalf,
        record: &RecordRef,
        reason: WithdrawalReason,
        follows: Option<u32>,
    ) -> Result<Draft, NodeError> {
        let &RecordRef { record_type, id, .. } = record;
        let ledger = self.ledger()?;
        let (current, _) =
            ledger.newest_with_transaction(record)?.ok_or_else(|| unknown_record(id))?;
        // A record that was withdrawn for another reason can still be withdrawn for `Rights`, which
        // erases it.
        let rights = Some(WithdrawalReason::Rights);
        if Some(reason) != rights || current.withdrawn == rights {
            check_not_withdrawn(&current)?;
        }
        if Some(reason) == rights {
            check_not_held(&ledger, record)?;
        } else if ledger.has_expired(&record.owner, (record_type, &current))? {
            return Err(expired_error(id));
        }
        check_follows(follows, current.number)?;
        let step = if self.needs_approval(record_type)? {
            let _guard = self.proposal_lock.lock();
            self.check_no_approval_in_flight(&ledger, record_type, &id)?;
            // A request with `follows` must not replace another person's proposal. A request
            // without `follows` may replace any proposal except a proposed erasure.
            // `check_replaceable` applies the stricter rule only if it gets an officer.
            let replacing_officer = follows.is_some().then_some(officer);
            // Skip the check for a withdrawal for `Rights` without `follows`. It erases the whole
            // record, so it may replace any other proposal.
            if Some(reason) != rights || replacing_officer.is_some() {
                self.check_replaceable(&ledger, record_type, &id, replacing_officer)?;
            }
            let withdrawn = VersionRef { record_type, id, commitment: current.commitment };
            let proposal = new_proposal(withdrawn, Some(reason), officer, follows);
            let step = Step::Approval(proposal_id(&proposal));
            self.propose(&[proposal])?;
            step
        } else {
            let withdrawal = Withdraw { id, reason, approved_by: None };
            Step::Call(self.withdrawal_call(record_type, withdrawal, follows)?)
        };
        Ok(Draft { id, version: current.number + 1, step })
    }

    /// Builds the contract call for a withdrawal. `follows` is the version that the client expects
    /// to be the newest. The call omits `follows` if the installed contract is too old to check it,
    /// because a member must be able to erase a record without a contract upgrade.
    fn withdrawal_call(
        &self,
        record_type: RecordType,
        withdrawal: Withdraw,
        follows: Option<u32>,
    ) -> Result<OfficerCall, NodeError> {
        let contract = contract_of(record_type);
        let mut args = cbor::encode(&withdrawal);
        if let Some(follows) = follows {
            let method = WithdrawNewest::QUERY.into();
            let query = QueryCall { contract: contract.into(), method, args: cbor::encode(&()) };
            match Handle::current().block_on(self.node.query(query, Consistency::Local)) {
                Ok(_) => args = cbor::encode(&WithdrawNewest::new(follows, withdrawal)),
                Err(error) if error.code == "unknown-method" => {}
                Err(error) => return Err(error),
            }
        }
        Ok(OfficerCall { contract: contract.into(), method: "withdraw".into(), args })
    }

    /// Refuses a proposal if the record's document has changed since the proposal was made, for
    /// example through another node of the member.
    fn check_unchanged(
        &self,
        proposal: &Proposal,
        current: Option<&Version<Facts>>,
    ) -> Result<(), NodeError> {
        let Some((follows, current)) = proposal.base_version.zip(current) else { return Ok(()) };
        let record_ref = self.own_record_ref(proposal.record.record_type, current.id);
        let base_commitment = self
            .ledger()?
            .version_by_number(&record_ref, follows)?
            .map(|(version, _)| version.commitment);
        // Also accept the proposal if the current version already has the proposed document. The
        // approval then repeats an earlier one, and the contract recognizes the repetition.
        if [base_commitment, Some(proposal.record.commitment)].contains(&Some(current.commitment)) {
            return Ok(());
        }
        let hint = "Decline the proposal. Its author can repeat the change on the newest version.";
        check_follows(Some(follows), current.number)
            .map_err(|error| NodeError { hint: Some(hint.into()), ..error })
    }

    /// Fails if the record has an approved proposal whose transaction may still be pending.
    /// Changing that proposal would lose its document.
    pub(super) fn check_no_approval_in_flight(
        &self,
        ledger: &LedgerState,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<(), NodeError> {
        let stored_proposal = self.proposal(record_type, id)?;
        let Some(stored_proposal) = stored_proposal.filter(is_in_flight) else { return Ok(()) };
        if self.is_applied_or_obsolete(ledger, &stored_proposal)? {
            return Ok(());
        }
        let message = "the proposal is already approved, and its transaction may be pending";
        Err(NodeError::new("already-approved", message))
    }

    /// Refuses to replace a proposed erasure. If `officer` is set, also refuses to replace any
    /// change that another person has proposed.
    pub(super) fn check_replaceable(
        &self,
        ledger: &LedgerState,
        record_type: RecordType,
        id: &RecordId,
        officer: Option<OnBehalf>,
    ) -> Result<(), NodeError> {
        let is_erasure = |proposal: &Proposal| {
            proposal.erases_before.is_some()
                || proposal.withdrawal == Some(WithdrawalReason::Rights)
        };
        let is_protected = |proposal: &Proposal| {
            is_erasure(proposal)
                || officer.is_some_and(|caller| proposal.proposer.pseudonym != caller.pseudonym)
        };
        match self.proposal(record_type, id)?.filter(is_protected) {
            Some(proposal)
                if !self.is_applied_or_obsolete(ledger, &proposal)?
                    && !self.is_duplicate(ledger, &proposal)? =>
            {
                let description =
                    if is_erasure(&proposal) { "an erasure" } else { "another person's change" };
                let hint = "Ask a supervisor to approve or decline that change, then save again.";
                Err(NodeError {
                    hint: Some(hint.into()),
                    ..NodeError::new(
                        "pending-exists",
                        format!("{description} of record {id} awaits approval"),
                    )
                })
            }
            _ => Ok(()),
        }
    }

    /// Stores proposals, and erases the documents of the proposals that they replace. The caller
    /// holds [`Inner::proposal_lock`].
    pub(super) fn propose(&self, proposals: &[Proposal]) -> Result<(), NodeError> {
        let mut replaced_drafts = Vec::new();
        for Proposal { record, .. } in proposals {
            // Keep an approved document: it is notarized, or its transaction may be pending.
            let is_draft =
                |proposal: &Proposal| proposal.is_filing() && proposal.approved_ms.is_none();
            replaced_drafts.extend(
                self.proposal(record.record_type, &record.id)?
                    .filter(is_draft)
                    .map(|it| it.record.commitment),
            );
        }
        let vault = &self.exchange.vault;
        vault
            .store_proposals(proposals)
            .and_then(|()| vault.erase_all(&replaced_drafts).map(drop))
            .map_err(|error| internal(&error.into()))
    }

    /// Returns the stored proposal for a record, if there is one.
    pub(super) fn proposal(
        &self,
        record_type: RecordType,
        id: &RecordId,
    ) -> Result<Option<Proposal>, NodeError> {
        let stored_proposal = self.exchange.vault.proposal(record_type, id);
        stored_proposal.map_err(|error| internal(&error.into()))
    }

    /// Returns a page of pending proposals. Removes those that are done or have lost their
    /// document.
    pub(super) fn pending(
        &self,
        record_type: RecordType,
        after: Option<&RecordId>,
        limit: usize,
    ) -> Result<PendingPage, NodeError> {
        let _guard = self.proposal_lock.lock();
        let ledger = self.ledger()?;
        let vault = &self.exchange.vault;
        let proposals = vault.proposals(record_type, after, limit);
        let proposals = proposals.map_err(|error| internal(&error.into()))?;
        let last = proposals.last().filter(|_| proposals.len() == limit);
        let next = last.map(|it| it.record.id);
        let mut pending = Vec::new();
        for proposal in proposals {
            if self.discard_if_duplicate(&ledger, &proposal)? {
                continue;
            }
            let Proposal { record, withdrawal, proposer, proposed_ms, erases_before, .. } =
                proposal;
            let record_ref = self.own_record_ref(record_type, record.id);
            // For an erasure of replaced versions, show the last version that would be erased.
            let last_replaced = erases_before
                .map(|it| ledger.version_by_number(&record_ref, it - 1))
                .transpose()?
                .flatten();
            let shown_commitment =
                last_replaced.map_or(record.commitment, |(version, _)| version.commitment);
            let document = self.exchange.readable_entry(&shown_commitment)?.map(|entry| entry.text);
            let is_lost = proposal.is_filing() && document.is_none();
            if is_lost || self.is_applied_or_obsolete(&ledger, &proposal)? {
                let result = vault.remove_proposal(record_type, &record.id);
                result.map_err(|error| internal(&error.into()))?;
                continue;
            }
            let proposed = ProposalRef { id: record.id, commitment: proposal_id(&proposal) };
            pending.push(PendingChange {
                proposal: proposed,
                withdrawal,
                erases_replaced: erases_before.is_some(),
                newest_version: ledger.version(&record_ref)?.map(|it| it.number),
                proposer,
                proposed_ms,
                document,
            });
        }
        Ok(PendingPage { pending, next })
    }

    /// Whether the ledger already has the proposed change, or the proposal is obsolete.
    fn is_applied_or_obsolete(
        &self,
        ledger: &LedgerState,
        &Proposal { record, withdrawal, erases_before, .. }: &Proposal,
    ) -> Result<bool, NodeError> {
        let VersionRef { record_type, id, commitment } = record;
        let record = self.own_record_ref(record_type, id);
        let Some((newest, _)) = ledger.newest_with_transaction(&record)? else { return Ok(false) };
        // A record that was withdrawn for `Rights` can never change again.
        if newest.withdrawn == Some(WithdrawalReason::Rights) {
            return Ok(true);
        }
        if withdrawal.is_some() {
            return Ok(newest.withdrawn == withdrawal);
        }
        if let Some(before) = erases_before {
            return Ok(ledger.erase_replaced_order(&record)?.is_some_and(|it| it.before >= before));
        }
        Ok(ledger.version_with_commitment((record_type, &newest), &commitment)?.is_some())
    }

    /// Whether the proposed document has become the record's newest version through another filing,
    /// such as an equal proposal at a sibling.
    fn is_duplicate(&self, ledger: &LedgerState, proposal: &Proposal) -> Result<bool, NodeError> {
        if !proposal.is_filing() || is_in_flight(proposal) {
            return Ok(false);
        }
        let VersionRef { record_type, id, commitment } = proposal.record;
        let Some(newest) = ledger.version(&self.own_record_ref(record_type, id))? else {
            return Ok(false);
        };
        if newest.withdrawn.is_some()
            || proposal.base_version == Some(newest.number)
            || ledger.version_with_commitment((record_type, &newest), &commitment)?.is_some()
        {
            return Ok(false);
        }
        let Some(filed) = self.stored_document(&newest.commitment)? else { return Ok(false) };
        let Some(proposed) = self.stored_document(&commitment)? else { return Ok(false) };
        // Each node fills in the two fields below itself, so two equal proposals can differ in
        // them. Ignore such a difference, unless it is unknown on which version the proposal is
        // based. The proposal might then be a correction of just these fields.
        let is_filled_in = |pointer: &str| {
            record_type == RecordType::ControlResult
                && proposal.base_version.is_some()
                && matches!(pointer, "/entered" | "/author/pseudonym")
        };
        Ok(changes(&filed, &proposed).iter().all(|change| is_filled_in(&change.pointer)))
    }

    /// Removes a duplicate proposal and erases its document. Returns whether it was a duplicate.
    /// The caller holds [`Inner::proposal_lock`].
    fn discard_if_duplicate(
        &self,
        ledger: &LedgerState,
        proposal: &Proposal,
    ) -> Result<bool, NodeError> {
        if !self.is_duplicate(ledger, proposal)? {
            return Ok(false);
        }
        let VersionRef { record_type, id, commitment } = proposal.record;
        let vault = &self.exchange.vault;
        vault
            .erase_all(&[commitment])
            .and_then(|_| vault.remove_proposal(record_type, &id))
            .map_err(|error| internal(&error.into()))?;
        Ok(true)
    }

    /// Approves a proposal. Returns its author, on whose behalf the call is sent, and the draft.
    pub(super) fn approve(
        &self,
        approver: OnBehalf,
        record_type: RecordType,
        proposed: &ProposalRef,
    ) -> Result<(OnBehalf, Draft), FilingError> {
        let _guard = self.proposal_lock.lock();
        let proposal = self.matching_proposal(record_type, proposed)?;
        let Proposal { record, withdrawal, proposer: author, .. } = proposal.clone();
        if self
            .accounts
            .is_same_person(&self.node.channel(), [author.pseudonym, approver.pseudonym])
        {
            let message = "the person who made a proposal cannot approve it; another person of the member must approve";
            return Err(NodeError::new("same-person", message).into());
        }
        let approved_by = Some(approver.pseudonym);
        let record_ref = self.own_record_ref(record_type, record.id);
        let ledger = self.ledger()?;
        let current = ledger.newest_with_transaction(&record_ref)?.map(|(version, _)| version);
        let number = current.as_ref().map(|current| current.number);
        if let Some(version) = number
            && self.discard_if_duplicate(&ledger, &proposal)?
        {
            return Ok((author, Draft { id: record.id, version, step: Step::Nothing }));
        }
        self.check_unchanged(&proposal, current.as_ref())?;
        if proposal.erases_before.is_some() || withdrawal == Some(WithdrawalReason::Rights) {
            check_not_held(&ledger, &record_ref)?;
        }
        let call = if let Some(before) = proposal.erases_before {
            erasing::erase_replaced_call(record_ref, before, approved_by)
        } else if let Some(reason) = withdrawal {
            let withdrawal = Withdraw { id: record.id, reason, approved_by };
            self.withdrawal_call(record_type, withdrawal, proposal.base_version.and(number))?
        } else {
            current.as_ref().map_or(Ok(()), check_not_withdrawn)?;
            let entry = self
                .exchange
                .readable_entry(&record.commitment)?
                .ok_or_else(|| unknown_record(record.id))?;
            let schema =
                Schema::find_by_hash(entry.schema).ok_or_else(|| unknown_record(record.id))?;
            let document = self.checker().check(schema, entry.text.as_bytes(), wall_clock_ms());
            let document = document.map_err(FilingError::Invalid)?;
            let comparison =
                self.compare_with_cutoff(&ledger, &document, current.as_ref(), None)?;
            if comparison.is_some_and(|it| it.verdict == RecordVerdict::Expired) {
                return Err(expired_error(record.id).with_hint("Decline the proposal.").into());
            }
            self.filing_call(&document, &record, number, approved_by)
        };
        let approved = Proposal { approved_ms: Some(wall_clock_ms()), ..proposal };
        self.exchange
            .vault
            .store_proposals(&[approved])
            .map_err(|error| internal(&error.into()))?;
        // An erasure of replaced versions creates no version. Any other change creates one.
        let version = number.unwrap_or(0) + u32::from(proposal.erases_before.is_none());
        Ok((author, Draft { id: record.id, version, step: Step::Call(call) }))
    }

    /// Removes a proposal, and erases the record's documents that never reached the ledger.
    pub(super) fn decline(
        &self,
        record_type: RecordType,
        proposed: &ProposalRef,
    ) -> Result<(), NodeError> {
        let _guard = self.proposal_lock.lock();
        let id = self.matching_proposal(record_type, proposed)?.record.id;
        self.check_no_approval_in_flight(&self.ledger()?, record_type, &id)?;
        self.erase_drafts(&self.own_record_ref(record_type, id))?;
        let result = self.exchange.vault.remove_proposal(record_type, &id);
        result.map_err(|error| internal(&error.into()))
    }

    /// Returns the proposal with this id and commitment. Fails if it was replaced, or already
    /// approved or declined.
    fn matching_proposal(
        &self,
        record_type: RecordType,
        &ProposalRef { id, commitment }: &ProposalRef,
    ) -> Result<Proposal, NodeError> {
        let stored_proposal = self.proposal(record_type, &id)?;
        stored_proposal.filter(|it| proposal_id(it) == commitment).ok_or_else(|| {
            let message = format!(
                "no such proposal is pending for record {id}: it was replaced or already decided"
            );
            let counts = self.exchange.siblings.proposal_counts(record_type.name());
            let nodes = Vec::from_iter(counts.keys().map(ToString::to_string)).join(" or ");
            let hint = (!nodes.is_empty())
                .then(|| format!("If the proposal was made at node {nodes}, decide it there."));
            NodeError { hint, ..NodeError::new("unknown-proposal", message) }
        })
    }
}

/// Returns the id with which a client approves or declines a proposal. A filing's id is the
/// document's commitment. A withdrawal's id also depends on its reason. Otherwise a client that
/// repeats its approval of the filing, or of another withdrawal, would approve this withdrawal.
fn proposal_id(proposal: &Proposal) -> Hash {
    let commitment = proposal.record.commitment;
    proposal.withdrawal.map_or(commitment, |reason| {
        tagged("precinto/withdrawal-proposal", &[commitment.as_bytes(), reason.name().as_bytes()])
    })
}

/// Whether a proposal was approved so recently that its transaction may still be pending.
fn is_in_flight(proposal: &Proposal) -> bool {
    proposal.approved_ms.is_some_and(|at_ms| wall_clock_ms() < at_ms + IN_FLIGHT_MS)
}

pub(super) fn unknown_record(id: RecordId) -> NodeError {
    let hint = "Check the id and the type. To erase your copy of another member's record, run `precinto record erase-copies`.";
    let message = format!("this member has no record {id} of this type");
    NodeError { hint: Some(hint.into()), ..NodeError::new(codes::UNKNOWN_RECORD, message) }
}
