//! Operators' names from private `aeo` records, added to public authorizations.

use std::collections::BTreeMap;

use precinto_ports::{NodeError, ProofOf};
use precinto_protocol::{
    aeo::Authorization,
    agreements::{RecordRef, reading::Content},
    commitment::Disclosure,
    identity::MemberId,
    records::{RECORD, RecordId, details::CONTRACT},
};
use precinto_records::RecordType;
use precinto_register::OperatorDetails;

use crate::{Member, accounts::Login};

/// The operator details for one response, by member and authorization number.
#[derive(Default)]
pub struct Names {
    by_authorization: BTreeMap<(MemberId, String), OperatorDetails>,
}

impl FromIterator<OperatorDetails> for Names {
    fn from_iter<I: IntoIterator<Item = OperatorDetails>>(details: I) -> Names {
        let entries = details
            .into_iter()
            .map(|operator| ((operator.member.clone(), operator.number.clone()), operator));
        Names { by_authorization: entries.collect() }
    }
}

/// Returns the member and number of an authorization.
pub fn issuer_and_number(authorization: &Authorization) -> (MemberId, String) {
    (authorization.member.clone(), authorization.number.clone())
}

impl Names {
    /// Reads the details of authorizations if they are `wanted` and the caller may read them.
    pub async fn read(
        member: &Member,
        caller: &Login,
        wanted: bool,
        keys: Vec<(MemberId, String)>,
    ) -> Names {
        if !wanted || keys.is_empty() || !member.can_serve(caller, RecordType::Aeo).await {
            return Names::default();
        }
        // Ignore an error, which the node has logged, so that public data stays available when the
        // vault fails.
        member.search.details(keys).await.unwrap_or_default().into_iter().collect()
    }

    /// Adds the number of names to the description of a request in the audit trail.
    pub fn extend_audit_params(&self, mut audit_params: serde_json::Value) -> serde_json::Value {
        if !self.by_authorization.is_empty() {
            audit_params["names"] = self.by_authorization.len().into();
        }
        audit_params
    }

    /// Records the reads for the owners' access reports. If that fails, drops all names, because an
    /// unreported name must not be returned.
    pub async fn report_reads_or_clear(self, member: &Member, caller: &Login) -> Names {
        self.report_reads(member, caller).await.unwrap_or_default()
    }

    /// Records the reads for the owners' access reports, and fails if that is impossible. Use this
    /// for a result that depends on the names.
    pub async fn report_reads(self, member: &Member, caller: &Login) -> Result<Names, NodeError> {
        if self.by_authorization.is_empty() {
            return Ok(self);
        }
        let record = |details: &OperatorDetails| RecordRef {
            owner: details.member.clone(),
            record_type: RecordType::Aeo,
            id: details.id,
        };
        let records = self.by_authorization.values().map(record).collect();
        member.records.report_reads(caller.read_context(), Content::Document, records).await?;
        Ok(self)
    }

    /// Returns the details of the holder of an issuer's authorization.
    pub fn get(&self, member: &str, number: &str) -> Option<&OperatorDetails> {
        self.by_authorization.get(&(member.to_owned(), number.to_owned()))
    }

    /// Discloses the names and identifiers of the holders of some authorizations. Each item of
    /// `authorizations` has an authorization's issuer and number, and the text with which the
    /// client searched for that authorization. The caller must already have reported the reads to
    /// the records' owners.
    pub async fn disclose<'a>(
        &self,
        member: &Member,
        authorizations: impl IntoIterator<Item = (&'a (MemberId, String), &'a str)>,
    ) -> Result<Vec<(ProofOf, Disclosure)>, NodeError> {
        let mut records = BTreeMap::<_, Vec<String>>::new();
        for ((member, number), queried_text) in authorizations {
            if let Some(details) = self.get(member, number) {
                records.entry((member.clone(), details.id)).or_default().push(queried_text.into());
            }
        }
        if records.is_empty() {
            return Ok(Vec::new());
        }
        let with_claim = |((member, id), disclosure): ((MemberId, RecordId), _)| {
            let components = [RECORD, member.as_bytes(), &id.0].map(<[u8]>::to_vec).into();
            (ProofOf::Records { contract: CONTRACT.into(), components }, disclosure)
        };
        Ok(member.search.disclose(records).await?.into_iter().map(with_claim).collect())
    }
}
