//! Adds an operator's legal name and the queried identifier to a proof, from the issuer's private
//! record.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::PublicIdentifier,
    commitment::Disclosure,
    identity::MemberId,
    proof::question::Named,
    records::{RECORD, details::CONTRACT},
};

use super::{fields::Operator, names::Names};
use crate::{error::ApiError, ports::port::ProofOf, state::AppState};

/// Converts an operator to the format in which a proof's query identifies it.
pub(super) fn to_proof_operator(operator: &Operator) -> Named {
    let identifier = PublicIdentifier {
        scheme: operator.scheme.name().into(),
        value: operator.identifier.clone(),
    };
    Named::new(operator.tag, identifier)
}

impl Names {
    /// Discloses the names and identifiers of the holders of some authorizations. Each item of
    /// `authorizations` has an authorization's issuer and number, and the text with which the
    /// client searched for that authorization. The caller must already have reported the reads to
    /// the records' owners.
    pub(in crate::routes) async fn disclose<'a>(
        &self,
        state: &AppState,
        authorizations: impl IntoIterator<Item = (&'a (MemberId, String), &'a str)>,
    ) -> Result<Vec<(ProofOf, Disclosure)>, ApiError> {
        let mut records = BTreeMap::<_, Vec<String>>::new();
        for ((member, number), queried_text) in authorizations {
            if let Some(details) = self.get(member, number) {
                records.entry((member.clone(), details.id)).or_default().push(queried_text.into());
            }
        }
        if records.is_empty() {
            return Ok(Vec::new());
        }
        let with_claim =
            |((member, id), disclosure): ((MemberId, precinto_protocol::records::RecordId), _)| {
                let components = [RECORD, member.as_bytes(), &id.0].map(<[u8]>::to_vec).into();
                (ProofOf::Records { contract: CONTRACT.into(), components }, disclosure)
            };
        Ok(state.search.disclose(records).await?.into_iter().map(with_claim).collect())
    }
}
