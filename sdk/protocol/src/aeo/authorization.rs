//! AEO authorizations, and the calls that grant and change them.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode, Encoder, encode};

use super::Date;
use crate::{hash::Hash, identity::MemberId, names::named};

named! {
    /// The type of an authorization (Art. 38 of the EU's Union Customs Code, UCC). An operator may
    /// hold both types.
    #[derive(PartialOrd, Ord)]
    pub enum AeoType {
        /// Customs simplifications.
        C = 0, "AEOC";
        /// Security and safety.
        S = 1, "AEOS";
    }
}

named! {
    /// An operator's role in the supply chain. An authorization covers one or more roles.
    #[derive(PartialOrd, Ord)]
    pub enum SupplyChainRole {
        /// Manufactures goods.
        Manufacturer = 0, "manufacturer";
        /// Imports goods.
        Importer = 1, "importer";
        /// Exports goods.
        Exporter = 2, "exporter";
        /// Lodges declarations for others. Some arrangements grant no benefits to this role.
        Broker = 3, "broker";
        /// Organizes transport.
        Forwarder = 4, "forwarder";
        /// Consolidates cargo.
        Consolidator = 5, "consolidator";
        /// Carries by road, sea or air.
        Carrier = 6, "carrier";
        /// Carries by rail.
        RailOperator = 7, "rail-operator";
        /// Carries parcels.
        ParcelOperator = 8, "parcel-operator";
        /// Operates a warehouse.
        WarehouseKeeper = 9, "warehouse-keeper";
        /// Runs a port.
        PortOperator = 10, "port-operator";
        /// Runs an airport.
        AirportOperator = 11, "airport-operator";
        /// Runs a terminal.
        TerminalOperator = 12, "terminal-operator";
        /// Runs bonded premises.
        BondedPremises = 13, "bonded-premises";
        /// Runs an industrial park.
        IndustrialPark = 14, "industrial-park";
    }
}

named! {
    /// The last recorded status of an authorization. Expiry is not recorded: it is derived from the
    /// validity period and the queried time ([`super::Standing`]).
    pub enum AeoStatus {
        /// In force during its validity period.
        Valid = 0, "valid";
        /// Not in force until reinstated.
        Suspended = 1, "suspended";
        /// Permanently ended by the member.
        Revoked = 2, "revoked";
        /// Permanently withdrawn at the holder's request.
        Withdrawn = 3, "withdrawn";
        /// Permanently void from the beginning.
        Annulled = 4, "annulled";
    }
}

impl AeoStatus {
    /// Whether the status is final. A new grant then needs a new number.
    pub fn is_terminal(self) -> bool {
        matches!(self, AeoStatus::Revoked | AeoStatus::Withdrawn | AeoStatus::Annulled)
    }
}

named! {
    /// The kind of change that a [`Transition`] records.
    pub enum Action {
        /// Granted.
        Certify = 0, "certify";
        /// Amended: the terms changed, but the status did not.
        Amend = 1, "amend";
        /// Suspended.
        Suspend = 2, "suspend";
        /// Reinstated.
        Reinstate = 3, "reinstate";
        /// Revoked.
        Revoke = 4, "revoke";
        /// Withdrawn at the holder's request.
        Withdraw = 5, "withdraw";
        /// Declared void from the beginning.
        Annul = 6, "annul";
    }
}

named! {
    /// The reason for a status change, in classes that partners can act on (based on UCC Delegated
    /// Act, Art. 28 to 34).
    pub enum ReasonClass {
        /// The holder requested the change.
        HolderRequest = 0, "holder-request";
        /// A criterion or condition is no longer met, or met again.
        Criteria = 1, "criteria";
        /// A serious or repeated infringement of customs or tax law.
        Infringement = 2, "infringement";
        /// A criminal procedure is open.
        CriminalProcedure = 3, "criminal-procedure";
        /// Insolvency or tax debt.
        Solvency = 4, "solvency";
        /// A threat to security, safety, health or the environment.
        Security = 5, "security";
        /// Under examination, nothing established yet.
        Examination = 6, "examination";
        /// The holder merged, split, or ceased to exist.
        Restructuring = 7, "restructuring";
        /// The administration corrects its own mistake.
        Correction = 8, "correction";
        /// Granted on incorrect or incomplete information.
        FalseInformation = 9, "false-information";
    }
}

/// An operator's identifier that is public under the member's law.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PublicIdentifier {
    /// Name of a [`super::Scheme`], such as `eori` or `pe-ruc`.
    #[n(0)]
    pub scheme: String,
    /// Normalized identifier ([`super::Scheme::normalize`]).
    #[n(1)]
    pub value: String,
}

/// The terms of an authorization, which the member grants and may amend.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Terms {
    /// The granted types: sorted, unique, not empty.
    #[n(0)]
    pub types: Vec<AeoType>,
    /// The covered roles: sorted, unique, not empty.
    #[n(1)]
    pub roles: Vec<SupplyChainRole>,
    /// Last day of validity. If `None`, the authorization is valid until it is ended (as in the
    /// EU).
    #[n(2)]
    pub valid_until: Option<Date>,
    /// Whether the holder consents to benefits abroad, and therefore to being identified there.
    #[n(3)]
    pub consent: bool,
    /// The operator's identifier, if it is public under the member's law.
    #[n(4)]
    pub identifier: Option<PublicIdentifier>,
    /// Commitment of the private record (names, addresses, contacts), if there is one.
    #[n(5)]
    pub record: Option<Hash>,
}

/// The public part of an authorization as last recorded.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Authorization {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The member that granted the authorization. Only that member's officers can change it.
    #[n(1)]
    pub member: MemberId,
    /// The authorization number, which the member never reuses.
    #[n(2)]
    pub number: String,
    /// First day of the current validity period. A renewal or a correction changes it.
    #[n(3)]
    pub valid_from: Date,
    /// The granted terms.
    #[n(4)]
    pub terms: Terms,
    /// The recorded status.
    #[n(5)]
    pub status: AeoStatus,
    /// Effective time of the status, Unix time in milliseconds.
    #[n(6)]
    pub effective_ms: u64,
    /// Ledger time of the last transition, Unix time in milliseconds.
    #[n(7)]
    pub recorded_ms: u64,
    /// Effective time of the terms, Unix time in milliseconds.
    #[n(8)]
    pub terms_ms: u64,
}

/// Arguments of the method `certify`: the caller's member grants an authorization. It takes effect
/// at the start of its first day, which may be long past in a bulk import.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Certify {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// A number the member has never used: `[A-Z0-9-]{1,24}`.
    #[n(1)]
    pub number: String,
    /// First day of validity.
    #[n(2)]
    pub valid_from: Date,
    /// The granted terms.
    #[n(3)]
    pub terms: Terms,
}

/// Arguments of the method `amend`, which changes the terms and keeps the status.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Amend {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The authorization's number.
    #[n(1)]
    pub number: String,
    /// Effective time of the new terms, Unix time in milliseconds. Defaults to the time of
    /// recording, but not before the first day of validity.
    ///
    /// The default is different if the amendment changes the last day of validity, and the old or
    /// the new last day has already passed. The amendment is then normally backdated to the end of
    /// the earlier of those two days, but by at most 366 days.
    #[n(2)]
    pub effective_ms: Option<u64>,
    /// The complete new terms, including the unchanged ones.
    #[n(3)]
    pub terms: Terms,
}

/// Arguments of the methods that change a status. `suspend`, `reinstate` and `withdraw` take effect
/// with one officer's call; `revoke` and `annul` create a [`super::PendingAction`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeStatus {
    /// The operator's lookup tag.
    #[n(0)]
    pub operator: Hash,
    /// The authorization's number.
    #[n(1)]
    pub number: String,
    /// Effective time of the change, Unix time in milliseconds. Defaults to the time of recording,
    /// or to the time of approval for a revocation. The default is never before the first day of
    /// validity. `annul` ignores this field and takes effect at the start of the validity period.
    #[n(2)]
    pub effective_ms: Option<u64>,
    /// The reason for the change.
    #[n(3)]
    pub class: ReasonClass,
    /// The member's own reference for its decision, `[A-Za-z0-9./-]{0,64}`. Must not contain
    /// personal data.
    #[n(4)]
    pub reference: String,
}

/// An entry of an authorization's record log. The host adds height, recorded time, transaction
/// and member. Also the payload of the events `aeo.certified`, `aeo.amended`, `aeo.suspended`,
/// `aeo.reinstated`, `aeo.revoked`, `aeo.withdrawn` and `aeo.annulled`.
#[derive(Clone, PartialEq, Eq, Debug, Decode)]
pub struct Transition {
    /// The kind of change.
    #[n(0)]
    pub action: Action,
    /// Effective time of the change, Unix time in milliseconds.
    #[n(1)]
    pub effective_ms: u64,
    /// The reason for the change. Absent for `certify`. For `amend`, present only if the amendment
    /// corrects the first day of validity.
    #[n(2)]
    pub class: Option<ReasonClass>,
    /// The member's reference for its decision; may be empty.
    #[n(3)]
    pub reference: String,
    /// The proposer, if the change needed four-eyes approval.
    #[n(4)]
    pub proposed_by: Option<super::Person>,
    /// The person who made or approved the change.
    #[n(5)]
    pub by: super::Person,
    /// The authorization as recorded with this transition.
    #[n(6)]
    pub authorization: Authorization,
}

/// Marks a transition that corrects the first day of validity. It is encoded as the eighth element
/// of the transition's CBOR array.
const CORRECTS_FIRST_DAY: u8 = 1;

impl Transition {
    /// Whether `payload` encodes a transition that corrects the first day of validity.
    pub(crate) fn is_correction(payload: &[u8]) -> bool {
        let has_eight_elements =
            minicbor::Decoder::new(payload).array().is_ok_and(|length| length == Some(8));
        has_eight_elements && crate::cbor::decode::<Transition>(payload).is_ok()
    }
}

/// Appends an eighth array element if the transition corrects the first day. The extra element
/// deliberately makes verifiers before release 0.4 fail to decode the history. Without it, they
/// might ignore the correction, and derive a wrong status from the uncorrected first day.
impl<C> Encode<C> for Transition {
    fn encode<W: encode::Write>(
        &self,
        e: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        let Transition { action, effective_ms, class, reference, proposed_by, by, authorization } =
            self;
        let is_correction = *action == Action::Amend && *class == Some(ReasonClass::Correction);
        e.array(7 + u64::from(is_correction))?
            .encode(action)?
            .encode(effective_ms)?
            .encode(class)?;
        e.encode(reference)?.encode(proposed_by)?.encode(by)?.encode(authorization)?;
        if is_correction {
            e.u8(CORRECTS_FIRST_DAY)?;
        }
        Ok(())
    }
}
