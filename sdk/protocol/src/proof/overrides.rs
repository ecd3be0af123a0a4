//! Removals of members and withholdings of benefits, which override the statuses that an issuer
//! recorded. Nodes and verifiers apply the same rules (docs/assurance/FORMATS.md).

use alloc::{collections::BTreeSet, string::String, sync::Arc, vec::Vec};

use super::{Listing, ProofBundle, RecordValue};
use crate::{
    aeo::{
        AsOf, Standing, StandingAuthorization,
        withholding::{Withholdings, read_log},
    },
    cbor,
    documents::{DocumentAnswer, DocumentStanding},
    governance::FormerMember,
    identity::MemberId,
    registry::{RegistryKey, SignerSet},
};

/// Status of an authorization or a document that has not ended, but whose issuer was removed from
/// the network.
pub const ISSUER_LEFT: &str = "issuer-left";

/// Status of an authorization or a document in a proof that does not show whether its issuer is
/// still a member.
pub const ISSUER_UNPROVEN: &str = "issuer-unproven";

/// The facts that override the statuses that an issuer recorded: removals of members, and
/// withholdings of benefits. They come from a node's state or from a proof.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Removals {
    former: Vec<FormerMember>,
    /// The members whose removal status is known. `None` means that it is known for every member.
    covered_members: Option<BTreeSet<MemberId>>,
    withholdings: Arc<Withholdings>,
}

impl Removals {
    /// Creates the removals from the complete list of former members, without withholdings. To
    /// decide on the benefits in a proof, use [`Removals::proven`].
    pub fn new(former: Vec<FormerMember>) -> Removals {
        Removals { former, ..Removals::default() }
    }

    /// Replaces the withholdings.
    #[doc(hidden)]
    #[must_use]
    pub fn with_withholdings(self, withholdings: Arc<Withholdings>) -> Removals {
        Removals { withholdings, ..self }
    }

    /// Returns the withholdings.
    #[doc(hidden)]
    pub fn withholdings(&self) -> &Arc<Withholdings> {
        &self.withholdings
    }

    /// Reads the removals and withholdings from a verified bundle. `signers` is the set that signed
    /// the bundle's head.
    pub fn proven(bundle: &ProofBundle, signers: &SignerSet) -> Removals {
        let listed_members = bundle.listings().filter_map(Removals::read_listing).map(|(id, _)| id);
        // A member with a node in the signer set needs no listing: it counts as a current member,
        // unless a listing shows that it was removed.
        let covered_members =
            listed_members.chain(signers.signers.iter().map(|it| it.member.clone())).collect();
        let withholdings = bundle.listings().flat_map(Listing::records).filter_map(read_log);
        let withholdings = Arc::new(withholdings.flatten().collect());
        Removals {
            covered_members: Some(covered_members),
            withholdings,
            ..Removals::from_listings(bundle)
        }
    }

    /// Reads the former members from the listings of a verified bundle. Assumes that no listing was
    /// omitted, so a member without a listing counts as current.
    pub(crate) fn from_listings(bundle: &ProofBundle) -> Removals {
        let listed_members = bundle.listings().filter_map(Removals::read_listing);
        Removals::new(listed_members.filter_map(|(_, former_member)| former_member).collect())
    }

    /// Decodes a `former-member` listing into the member's id and, if the member was removed, its
    /// [`FormerMember`] entry. Returns `None` for any other listing.
    pub fn read_listing(listing: &Listing) -> Option<(MemberId, Option<FormerMember>)> {
        let id = String::from_utf8(listing.prefix.components().nth(1)?).ok()?;
        if listing.prefix != RegistryKey::former_member(&id).ok()? {
            return None;
        }
        match listing.records().first().map(|it| &it.value) {
            None => Some((id, None)),
            Some(RecordValue::Plain(value)) => Some((id, Some(cbor::decode(value).ok()?))),
            Some(RecordValue::Log(_)) => None,
        }
    }

    /// Returns the known former members.
    pub fn former(&self) -> &[FormerMember] {
        &self.former
    }

    /// Returns the time of a member's removal, if it was at or before `by_ms`.
    pub fn removed_ms(&self, member: &str, by_ms: u64) -> Option<u64> {
        let former = self.former.iter().find(|it| it.member.id == member)?;
        Some(former.removed_ms).filter(|it| *it <= by_ms)
    }

    /// Whether the proof lacks the data to determine if the member was removed.
    pub fn is_unproven(&self, member: &str) -> bool {
        self.covered_members
            .as_ref()
            .is_some_and(|covered_members| !covered_members.contains(member))
    }

    /// Returns the name of an authorization's status, and the time since which the status applies.
    pub fn authorization(
        &self,
        authorization_status: &StandingAuthorization,
        as_of: AsOf,
    ) -> (&'static str, u64) {
        use Standing::{NotYetValid, Suspended, Valid};
        match (
            authorization_status.standing,
            self.issuer_status(&authorization_status.authorization.member, as_of),
        ) {
            (NotYetValid | Valid | Suspended, Some((status, since_ms))) => {
                (status, since_ms.unwrap_or(authorization_status.since_ms))
            }
            _ => (authorization_status.standing.name(), authorization_status.since_ms),
        }
    }

    /// Returns the name of a document's status.
    pub fn document(&self, answer: &DocumentAnswer, as_of: AsOf) -> &'static str {
        match (answer.standing, self.issuer_status(&answer.document.issuer, as_of)) {
            (DocumentStanding::NotYetValid | DocumentStanding::Valid, Some((status, _))) => status,
            _ => answer.standing.name(),
        }
    }

    /// Returns the status that overrides the one that the issuer recorded, with the time of the
    /// issuer's removal if it is known. Returns `None` if the issuer is still a member at `as_of`.
    fn issuer_status(&self, issuer: &str, as_of: AsOf) -> Option<(&'static str, Option<u64>)> {
        match self.removed_ms(issuer, as_of.effective_ms.min(as_of.recorded_ms)) {
            Some(removed_ms) => Some((ISSUER_LEFT, Some(removed_ms))),
            None => self.is_unproven(issuer).then_some((ISSUER_UNPROVEN, None)),
        }
    }
}
