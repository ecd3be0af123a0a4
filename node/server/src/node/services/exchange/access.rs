//! Decides every read of a record: which fields the reader gets, and what the owner's access report
//! says.
//!
//! If an agreement in force withholds a field, the field is removed, even if the copy was delivered
//! under a wider agreement. A copy that no agreement covers stays readable, unless the reader
//! specifies a purpose. Projections and training use the same [`Basis`] (ownership, or the
//! agreement that permits the use), and include only covered records.

use std::collections::BTreeSet;

use precinto_exchange::Entry;
use precinto_ports::{NodeError, ReadContext, Sharing, codes};
use precinto_protocol::{
    agreements::{CopyState, Grant, Purpose, Reads, RecordRef, reading::Content},
    identity::Role,
    records::Version,
};
use precinto_records::{
    Facts, RecordType,
    sharing::{has_field_of, is_added_field},
};
use precinto_register::ALERT_PURPOSES;

use super::{
    AgreementView, Basis, Exchange, Subject, state::CopyTerms, usage::has_purpose, vault_error,
};
use crate::node::{
    health::clock::wall_clock_ms,
    services::ledger_state::{SignedAgreements, shares_photos},
};

/// The terms of one read of a partner's copy.
struct ReadTerms<'a> {
    /// The agreement whose withheld fields apply.
    basis: Option<Basis<'a>>,
    /// The agreements that share every field that is read.
    grants: Vec<Grant<'a>>,
}

impl<'a> ReadTerms<'a> {
    /// Completes the terms of a copy whose photos or annexed fields some of `self.grants` do not
    /// share. Adds the agreements that do share them, and returns the purposes for which the whole
    /// copy may be used. Returns `None` for any other copy.
    fn add_contributors(
        &mut self,
        signed: &'a SignedAgreements,
        covering: &[Grant<'a>],
        shown: &Entry,
    ) -> Option<BTreeSet<Purpose>> {
        let further_withheld = |grant: &Grant<'a>| {
            grant.share.withheld.iter().filter(|field| !shown.withheld.contains(field))
        };
        // Most copies end here, before their document is parsed.
        self.grants.iter().flat_map(further_withheld).next()?;
        let document = serde_json::from_str(&shown.text).ok()?;
        let lacks_shown_field = |grant: &Grant<'a>| {
            let record_type = grant.share.record_type;
            further_withheld(grant)
                .any(|it| is_added_field(record_type, it) && has_field_of(&document, it))
        };
        self.grants.iter().find(|it| lacks_shown_field(it))?;
        let mut purposes = self.purposes();
        purposes.retain(|purpose| {
            let grants = covering.iter().copied().filter(|it| has_purpose(it, Some(*purpose)));
            signed.combine(grants).is_some_and(|it| !lacks_shown_field(&it))
        });
        let listed = Vec::from_iter(self.grants.iter().map(|it| &it.agreement.id));
        let is_listed = |grant: &Grant<'a>| listed.contains(&&grant.agreement.id);
        // An agreement contributes if it shares all those fields, or one that no other shares.
        let contributes = |grant: &Grant<'a>| {
            let others =
                covering.iter().copied().filter(|it| it.agreement.id != grant.agreement.id);
            !lacks_shown_field(grant)
                || signed.combine(others).is_some_and(|it| lacks_shown_field(&it))
        };
        self.grants =
            covering.iter().copied().filter(|it| is_listed(it) || contributes(it)).collect();
        Some(purposes)
    }

    fn purposes(&self) -> BTreeSet<Purpose> {
        self.grants.iter().flat_map(|it| &it.agreement.terms.purposes).copied().collect()
    }
}

/// The part of a copy that may be read.
pub(in crate::node) struct Access {
    /// The copy without the withheld fields and their files.
    pub entry: Entry,
    /// The terms of use; `None` if this member owns the record.
    pub sharing: Option<Sharing>,
    /// The state of the copy.
    pub state: CopyState,
}

impl Exchange {
    /// Returns the terms for reading a partner's copy, or `None` if the read is refused. `grants`
    /// are the agreements that cover the copy, and `absent_fields` lists the fields that the copy
    /// lacks.
    fn terms<'a>(
        &self,
        agreement_view: &'a AgreementView,
        Subject { record_type, version, newest }: Subject<'_>,
        mut grants: Vec<Grant<'a>>,
        absent_fields: &[String],
        purpose: Option<Purpose>,
    ) -> Result<Option<ReadTerms<'a>>, NodeError> {
        let signed = &agreement_view.agreements;
        let agreements = signed.for_version(version);
        // If `version` is not the newest and no agreement covers it, apply the agreements that
        // cover the newest version. Otherwise a read of `version` would reveal fields that those
        // agreements withhold.
        if grants.is_empty() && version.number != newest.number {
            grants = agreement_view.ledger.grants(agreements, &self.member, record_type, newest)?;
        }
        let basis = Basis::select(signed, &grants, purpose);
        if purpose.is_some() && basis.is_none() {
            return Ok(None);
        }
        // A replacement agreement can withhold fields that were already delivered under the old
        // agreement. The receiver must not see them again by suspending or leaving the replacement.
        // So if no agreement covers the copy, take the agreement that the owner signed last. If it
        // is a replacement, hide the fields that it withholds.
        let basis = basis.or_else(|| {
            let last_signed = agreement_view.last_signed_with(&version.member, record_type)?;
            let agreement = agreements.iter().find(|agreement| {
                agreement.id == last_signed.id && agreement.terms.replaces.is_some()
            })?;
            let share = agreement.terms.shares.iter().find(|it| it.record_type == record_type)?;
            Some(Basis::from_grant(Grant { agreement, share }))
        });
        let is_hidden = |field| {
            absent_fields.contains(field) || basis.is_some_and(|it| it.withheld().contains(field))
        };
        // Keep only the agreements that share every field that the reader will see. The agreements
        // with the reader's purpose share photos and annexed fields jointly.
        grants.retain(|grant| {
            let is_joint =
                |field| has_purpose(grant, purpose) && is_added_field(record_type, field);
            grant.share.withheld.iter().all(|field| is_hidden(field) || is_joint(field))
        });
        Ok(Some(ReadTerms { basis, grants }))
    }

    /// Returns the part of a version's copy that may be read for `purpose`, or without a purpose if
    /// `purpose` is `None`. Returns `None` if the read is refused.
    pub(in crate::node) fn access(
        &self,
        agreement_view: &AgreementView,
        subject @ Subject { record_type, version, .. }: Subject<'_>,
        mut entry: Entry,
        purpose: Option<Purpose>,
    ) -> Result<Option<Access>, NodeError> {
        let CopyTerms { state, grants, mut ends_ms } =
            agreement_view.copy_terms(&self.member, subject, Some(&entry))?;
        let is_allowed = if purpose.is_some() { state.is_usable() } else { state.is_readable() };
        // Check that the stored copy and the version have the same owner. Copies are found by their
        // commitment, and any member can notarize the commitment of another member's record.
        if !is_allowed || entry.member != version.member {
            return Ok(None);
        }
        if version.member == self.member {
            return Ok(Some(Access { entry, sharing: None, state }));
        }
        self.check_can_show_records_of(&version.member)?;
        let all_grants = grants.clone();
        let Some(mut terms) =
            self.terms(agreement_view, subject, grants, &entry.withheld, purpose)?
        else {
            return Ok(None);
        };
        terms.basis.map_or(Ok(()), |basis| basis.restrict(&mut entry))?;
        let joint_purposes =
            terms.add_contributors(&agreement_view.agreements, &all_grants, &entry);
        // Compute until when the reader may keep the record. If the copy expires under one
        // agreement while another still shares the same fields, the node fetches it again. The
        // longest retention period therefore applies. If the read has a purpose, only agreements
        // with that purpose are considered.
        if state.is_usable() && (ends_ms.is_some() || purpose.is_some()) {
            let filed_ms = agreement_view.ledger.filing_of(record_type, version)?.recorded_ms;
            let all_terms = terms.grants.iter().map(|it| &it.agreement.terms);
            let mut matching_terms = all_terms
                .filter(|terms| purpose.is_none_or(|wanted| terms.purposes.contains(&wanted)));
            // In the fold below, an agreement without a retention period makes the result `None`:
            // there is no time limit.
            let min_end_ms = ends_ms.filter(|_| purpose.is_none()).unwrap_or(0);
            ends_ms = matching_terms.try_fold(min_end_ms, |end_ms, terms| {
                Some(end_ms.max(filed_ms + terms.kept_ms()?))
            });
        }
        if joint_purposes.is_some() {
            let joint_end_ms = terms.basis.and_then(|it| it.keep_until_ms(version));
            ends_ms = ends_ms.into_iter().chain(joint_end_ms).min();
        }
        let purposes = joint_purposes.unwrap_or_else(|| terms.purposes());
        let sharing = Sharing {
            agreements: terms.grants.iter().map(|it| it.agreement.id.clone()).collect(),
            purposes: purposes.into_iter().map(Purpose::name).map(str::to_owned).collect(),
            keep_until_ms: ends_ms,
        };
        Ok(Some(Access { entry, sharing: Some(sharing), state }))
    }

    /// Counts one read of each record for its owner's next access report. Refuses a file whose
    /// record is not shared for the reader's purpose.
    pub(in crate::node) fn report_reads(
        &self,
        reader: &ReadContext,
        content: Content,
        mut records: Vec<RecordRef>,
    ) -> Result<(), NodeError> {
        records.retain(|it| it.owner != self.member);
        if records.is_empty() {
            return Ok(());
        }
        // The ledger and the vault are faster to read in key order.
        records.sort_unstable();
        let agreement_view = AgreementView::newest(&self.ledger, &self.member)?;
        let mut reads = Vec::new();
        for record in records {
            let mut purposes = Vec::new();
            let mut roles = reader.roles.clone();
            if let Some(mut version) = agreement_view.version(&record)? {
                if reader.is_alert {
                    version = self.last_version_for_alerts(&agreement_view, version)?;
                }
                let typed_version = (record.record_type, &version);
                let agreements = agreement_view.agreements.for_version(&version);
                let mut shares = agreements.iter().flat_map(|it| &it.terms.shares);
                let withholds_fields = shares.any(|it| !it.withheld.is_empty());
                let absent_fields =
                    withholds_fields.then(|| self.vault.withheld_fields(&version.commitment));
                let absent_fields =
                    absent_fields.transpose().map_err(vault_error)?.unwrap_or_default();
                let mut grants = agreement_view.ledger.grants(
                    agreements,
                    &self.member,
                    record.record_type,
                    &version,
                )?;
                grants.retain(|grant| content == Content::Document || shares_photos(grant));
                let terms = |purpose| {
                    self.terms(
                        &agreement_view,
                        typed_version.into(),
                        grants.clone(),
                        &absent_fields,
                        purpose,
                    )
                };
                if let (Content::Attachment, Some(purpose)) = (content, reader.purpose)
                    && terms(reader.purpose)?.is_none()
                {
                    let message =
                        format!("no agreement in force shares record {} for {purpose}", record.id);
                    return Err(NodeError::new(codes::UNKNOWN_FILE, message));
                }
                if reader.is_alert {
                    for purpose in ALERT_PURPOSES {
                        purposes.extend(terms(Some(purpose))?.map(|_| purpose));
                    }
                } else if let Some(purpose) = reader.purpose
                    && terms(reader.purpose)?.is_some()
                    && (content == Content::Document
                        || self.shares_files_for(&agreement_view, typed_version, purpose)?)
                {
                    purposes.push(purpose);
                    // An empty list of roles marks a read for training; see `Reads::training`.
                    if reader.is_training && roles.contains(&Role::Analyst) {
                        roles.clear();
                    }
                } else if let Some(terms) = terms(None)? {
                    purposes.extend(terms.purposes());
                }
            }
            let RecordRef { owner, record_type, id } = record;
            reads.push((owner, Reads { record_type, id, content, roles, purposes, count: 1 }));
        }
        self.vault.record_reads(&reads, wall_clock_ms()).map_err(vault_error)
    }

    /// Whether every readable file of a record is shared for `purpose`. A client can download any
    /// of these files, whatever its purpose, and [`Self::report_reads`] is not told which file was
    /// read. So the read is reported under `purpose` only if all files are shared for it.
    fn shares_files_for(
        &self,
        agreement_view: &AgreementView,
        record: (RecordType, &Version<Facts>),
        purpose: Purpose,
    ) -> Result<bool, NodeError> {
        let (_, version) = record;
        let Some(entry) = self.readable_entry(&version.commitment)? else { return Ok(false) };
        let files = |purpose| {
            self.access(agreement_view, record.into(), entry.clone(), purpose)
                .map(|access| access.map(|access| access.entry.files))
        };
        Ok(files(Some(purpose))? == files(None)?)
    }
}
