//! Members and nodes that ask to join, with the proofs that they hold their keys.

use alloc::{format, vec::Vec};

use minicbor::{Decode, Encode};

use super::{Objection, ReplaceNode, code};
use crate::{
    cbor,
    hash::{Hash, tagged},
    identity::MemberId,
    proof::CheckSignature,
    registry::{Member, Node, NodeRole},
};

/// A node to be registered.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NewNode {
    /// The member that runs the node.
    #[n(0)]
    pub member: MemberId,
    /// Voter or learner. A voter starts to vote when it has caught up.
    #[n(1)]
    pub role: NodeRole,
    /// The node's id, keys, addresses and proofs of possession. The type is shared with node
    /// replacement, so the new node is in the field `successor`. `replaces` and `valid_until_ms`
    /// have no effect here.
    #[n(2)]
    pub request: ReplaceNode,
}

impl NewNode {
    /// Returns the node's registry entry.
    pub fn node(&self) -> Node {
        let new_node = &self.request.successor;
        Node {
            id: new_node.id,
            member: self.member.clone(),
            role: self.role,
            identity_key: new_node.identity_key,
            network_key: new_node.network_key,
            attestation_key: new_node.attestation_key,
            addresses: new_node.addresses.clone(),
            storage_id: new_node.storage_id,
            retired_ms: None,
        }
    }

    /// Checks the proofs of possession of the node's three keys.
    ///
    /// # Errors
    /// [`code::NO_POSSESSION`].
    pub fn verify(
        &self,
        channel: &Hash,
        check_signature: CheckSignature<'_>,
    ) -> Result<(), Objection> {
        let new_node = &self.request.successor;
        let digest = new_node.possession(channel);
        let mut proofs = new_node.keys().into_iter().zip(self.request.possessions());
        if proofs.all(|(key, signature)| check_signature(key, digest.as_bytes(), signature)) {
            return Ok(());
        }
        let message =
            format!("node {}: the request was altered, or made for another channel", new_node.id);
        Err(Objection::new(code::NO_POSSESSION, message))
    }
}

/// An administration that asks to become a member.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Applicant {
    /// The applicant's id, name, country and root key.
    #[n(0)]
    pub member: Member,
    /// Ed25519 public key of its first admin.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub admin_key: [u8; 32],
    /// The applicant's nodes: at least one.
    #[n(2)]
    pub nodes: Vec<NewNode>,
    /// The root key's signature over [`Applicant::digest`].
    #[cbor(n(3), with = "minicbor::bytes")]
    pub root_signature: [u8; 64],
    /// The admin key's signature over [`Applicant::digest`].
    #[cbor(n(4), with = "minicbor::bytes")]
    pub admin_signature: [u8; 64],
}

impl Applicant {
    /// SHA-256(tag "precinto/applicant", channel, admin key, CBOR [member, nodes]).
    pub fn digest(&self, channel: &Hash) -> Hash {
        let member_and_nodes = cbor::encode(&(&self.member, &self.nodes));
        tagged("precinto/applicant", &[channel.as_bytes(), &self.admin_key, &member_and_nodes])
    }

    /// Checks all signatures, so that the member that proposes the applicant cannot alter the
    /// request.
    ///
    /// # Errors
    /// [`code::NO_POSSESSION`].
    pub fn verify(
        &self,
        channel: &Hash,
        check_signature: CheckSignature<'_>,
    ) -> Result<(), Objection> {
        let digest = self.digest(channel);
        if !check_signature(&self.member.root_key, digest.as_bytes(), &self.root_signature)
            || !check_signature(&self.admin_key, digest.as_bytes(), &self.admin_signature)
        {
            let id = &self.member.id;
            let message =
                format!("member {id}: the request was altered, or made for another channel");
            return Err(Objection::new(code::NO_POSSESSION, message));
        }
        self.nodes.iter().try_for_each(|node| node.verify(channel, check_signature))
    }
}
