//! Typed reads of the registry: members, nodes, identities, contracts, parameters.

use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    governance::{Configuration, FormerMember, Proposal, ProposalId},
    hash::Hash,
    identity::{KeyId, MemberId, NodeId},
    limits::{PROTOCOL_VERSION, REPAIRABLE_VERSION},
    registry::{
        ContractEntry, Identity, IdentityStatus, Member, Node, RegistryKey, SignerSet, SystemKey,
    },
    state::{StateKey, StateKeyError},
};

use crate::view::{StateView, ViewError};

/// Number of entries fetched per store read during a prefix scan.
const PAGE_SIZE: usize = 256;

/// The registry at one height.
///
/// An entry that does not decode as the type for its key counts as absent. Such an entry grants no
/// rights, and a governance proposal that writes one cannot halt the network.
#[derive(Clone, Copy)]
pub struct Registry<'a>(&'a dyn StateView);

impl<'a> Registry<'a> {
    /// Creates a reader for the registry in `state`.
    pub fn new(state: &'a dyn StateView) -> Registry<'a> {
        Registry(state)
    }

    /// A member by id.
    ///
    /// # Errors
    /// [`ViewError`], as for every read method of this type.
    pub fn member(&self, id: &str) -> Result<Option<Member>, ViewError> {
        self.entry_by_name(RegistryKey::member(id))
    }

    /// Returns all members, sorted by id.
    pub fn members(&self) -> Result<Vec<Member>, ViewError> {
        self.entries_under(&RegistryKey::members())
    }

    /// A node by id.
    pub fn node(&self, id: NodeId) -> Result<Option<Node>, ViewError> {
        self.entry(&RegistryKey::node(id))
    }

    /// Returns all nodes, sorted by id.
    pub fn nodes(&self) -> Result<Vec<Node>, ViewError> {
        self.entries_under(&RegistryKey::nodes())
    }

    /// An identity by key id. The keys of a removed member count as revoked at its removal.
    pub fn identity(&self, id: &KeyId) -> Result<Option<Identity>, ViewError> {
        self.entry(&RegistryKey::identity(id))?
            .map(|identity| self.with_effective_status(identity))
            .transpose()
    }

    fn with_effective_status(&self, mut identity: Identity) -> Result<Identity, ViewError> {
        if identity.status == IdentityStatus::Active
            && let Some(former) = self.former_member(&identity.member)?
        {
            identity.status = IdentityStatus::Revoked { at_ms: former.removed_ms };
        }
        Ok(identity)
    }

    /// Returns the removed member with this id.
    pub fn former_member(&self, id: &str) -> Result<Option<FormerMember>, ViewError> {
        self.entry_by_name(RegistryKey::former_member(id))
    }

    /// Returns all removed members, sorted by id.
    pub fn former_members(&self) -> Result<Vec<FormerMember>, ViewError> {
        self.entries_under(&RegistryKey::former_members())
    }

    /// Returns the active protocol version. If the registry names none, that is the first version,
    /// [`PROTOCOL_VERSION`].
    pub fn protocol(&self) -> Result<u32, ViewError> {
        Ok(self.entry(&RegistryKey::protocol())?.unwrap_or(PROTOCOL_VERSION))
    }

    /// Returns the epoch: the number of recoveries that the channel has had.
    pub fn epoch(&self) -> Result<u32, ViewError> {
        Ok(self.entry(&SystemKey::epoch())?.unwrap_or(0))
    }

    /// Returns the digest of the recovery statement, if a recovery is still waiting for its
    /// signatures.
    pub fn pending_recovery(&self) -> Result<Option<Hash>, ViewError> {
        self.entry(&SystemKey::recovery())
    }

    /// Returns the configuration: all settings that the members decide.
    pub fn configuration(&self) -> Result<Configuration, ViewError> {
        Configuration::read(|prefix| {
            let name_and_value =
                |(key, value): (StateKey, _)| (key.components().last().unwrap_or_default(), value);
            Ok(self.scan(prefix)?.into_iter().map(name_and_value).collect())
        })
    }

    /// Returns the proposal with this id.
    pub fn proposal(&self, id: ProposalId) -> Result<Option<Proposal>, ViewError> {
        self.entry(&RegistryKey::proposal(id))
    }

    /// Returns the number of proposals, which is also the id of the newest one; 0 if there are
    /// none.
    pub fn proposal_count(&self) -> Result<ProposalId, ViewError> {
        Ok(self.entry(&RegistryKey::proposal_count())?.unwrap_or(0))
    }

    /// Returns the open and accepted proposals, oldest first.
    pub fn pending_proposals(&self) -> Result<Vec<Proposal>, ViewError> {
        self.pending_proposal_ids()?
            .into_iter()
            .filter_map(|id| self.proposal(id).transpose())
            .collect()
    }

    /// Returns the ids of the open and accepted proposals, in ascending order.
    pub fn pending_proposal_ids(&self) -> Result<Vec<ProposalId>, ViewError> {
        let pending: Option<Vec<(ProposalId, MemberId)>> =
            self.entry(&RegistryKey::pending_proposals())?;
        Ok(pending.into_iter().flatten().map(|(id, _)| id).collect())
    }

    /// Returns at most `limit` identities whose key ids are greater than `after`, in key id order.
    pub fn identities(
        &self,
        after: Option<&KeyId>,
        limit: usize,
    ) -> Result<Vec<Identity>, ViewError> {
        let after = after.map(RegistryKey::identity);
        let page = self.0.scan(&RegistryKey::identities(), after.as_ref(), limit)?;
        page.iter()
            .filter_map(|(_, value)| cbor::decode(value).ok())
            .map(|identity| self.with_effective_status(identity))
            .collect()
    }

    /// A contract by name.
    pub fn contract(&self, name: &str) -> Result<Option<ContractEntry>, ViewError> {
        self.entry_by_name(RegistryKey::contract(name))
    }

    /// Returns all contracts, sorted by name.
    pub fn contracts(&self) -> Result<Vec<ContractEntry>, ViewError> {
        self.entries_under(&RegistryKey::contracts())
    }

    /// A parameter by name (see [`precinto_protocol::registry::parameter`]).
    pub fn parameter(&self, name: &str) -> Result<Option<u64>, ViewError> {
        self.entry_by_name(RegistryKey::parameter(name))
    }

    /// The signer set in force.
    ///
    /// # Errors
    /// [`ViewError`], also if the signer set is absent, because every ledger must have one.
    pub fn signer_set(&self) -> Result<SignerSet, ViewError> {
        let key = RegistryKey::signer_set();
        self.entry(&key)?.ok_or(ViewError::Corrupt(key))
    }

    /// Returns the signer set that comes into force once the current signers have handed over to it
    /// with a seal.
    pub fn next_signer_set(&self) -> Result<Option<SignerSet>, ViewError> {
        self.entry(&RegistryKey::next_signer_set())
    }

    /// Returns the members that are not signers yet, because none of their nodes has run.
    pub fn awaited_members(&self) -> Result<Vec<MemberId>, ViewError> {
        // In protocol versions before `REPAIRABLE_VERSION`, a new member becomes a signer even if
        // none of its nodes has run.
        if self.protocol()? < REPAIRABLE_VERSION {
            return Ok(Vec::new());
        }
        Ok(self.entry(&RegistryKey::awaited_members())?.unwrap_or_default())
    }

    /// Reads an entry by name. A name that is too long for a key counts as absent.
    fn entry_by_name<T>(&self, key: Result<StateKey, StateKeyError>) -> Result<Option<T>, ViewError>
    where
        T: for<'b> Decode<'b, ()> + Encode<()>,
    {
        key.map_or(Ok(None), |key| self.entry(&key))
    }

    pub(crate) fn entry<T>(&self, key: &StateKey) -> Result<Option<T>, ViewError>
    where
        T: for<'b> Decode<'b, ()> + Encode<()>,
    {
        Ok(self.0.get(key)?.and_then(|value| cbor::decode(&value).ok()))
    }

    fn entries_under<T>(&self, prefix: &StateKey) -> Result<Vec<T>, ViewError>
    where
        T: for<'b> Decode<'b, ()> + Encode<()>,
    {
        Ok(self.scan(prefix)?.iter().filter_map(|(_, value)| cbor::decode(value).ok()).collect())
    }

    fn scan(&self, prefix: &StateKey) -> Result<Vec<(StateKey, Vec<u8>)>, ViewError> {
        let mut entries: Vec<(StateKey, Vec<u8>)> = Vec::new();
        loop {
            let page = self.0.scan(prefix, entries.last().map(|(key, _)| key), PAGE_SIZE)?;
            let is_last = page.len() < PAGE_SIZE;
            entries.extend(page);
            if is_last {
                return Ok(entries);
            }
        }
    }
}
