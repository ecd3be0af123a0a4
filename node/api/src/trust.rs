//! The trust file of offline verifiers (docs/assurance/FORMATS.md).

use std::collections::BTreeMap;

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    proof::DatedSeal,
    registry::{Signer, SignerSet},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A channel's trust file: the starting point for verifying proofs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TrustFile {
    /// Genesis hash.
    pub channel: String,
    /// The genesis parameter `attest-members`.
    pub attest_members: Option<u64>,
    /// The first signer set: the nodes of the genesis and, if the genesis has protocol version 2,
    /// their members' root keys.
    pub signers: Vec<SignerEntry>,
    /// Number of members that must have signed. Default: more than half of the members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members: Option<usize>,
    /// Ids of the contracts by name. A trust file that comes from a node lists the current
    /// contracts, including those installed after the genesis.
    #[serde(default)]
    pub contracts: BTreeMap<String, u32>,
    /// The state that an earlier proof established.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pin: Option<PinEntry>,
    /// Older checkpoints that the pinned log extends; `precinto trust --link` adds them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub linked: Vec<LinkEntry>,
    /// In a current trust file: all changes of the signer set, oldest first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seals: Option<Vec<SealEntry>>,
}

/// A change of the signer set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SealEntry {
    /// The encoded seal, in base64.
    pub seal: String,
    /// Height at which the new set took effect.
    pub height: u64,
    /// Ledger time at that height, Unix time in milliseconds.
    pub time_ms: u64,
}

impl From<&DatedSeal> for SealEntry {
    fn from(dated: &DatedSeal) -> SealEntry {
        let seal = Base64::encode_string(&cbor::encode(&dated.seal));
        SealEntry { seal, height: dated.height, time_ms: dated.time_ms }
    }
}

/// A prefix of the pinned log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkEntry {
    /// Number of leaves.
    pub size: u64,
    /// Root hash of these leaves.
    pub root: String,
}

/// A node that signs checkpoints, or a member's root key, which signs the checkpoint of a recovery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignerEntry {
    /// Id of the node. Values of 2^48 and above identify root keys instead.
    pub node: u64,
    /// Id of the signer's member.
    pub member: String,
    /// Ed25519 public key: the node's attestation key, or the root key.
    pub key: String,
}

/// A ledger state that has been verified. The verifier rejects proofs that are older than this
/// state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PinEntry {
    /// Version of the signer set.
    pub version: u64,
    /// Hash of the signer set.
    pub signers: String,
    /// Number of leaves in the log.
    pub size: u64,
    /// Root hash of the log; absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub root: Option<String>,
}

impl From<&Genesis> for TrustFile {
    fn from(genesis: &Genesis) -> TrustFile {
        let SignerSet { attest_members, signers, .. } = genesis.signer_set();
        let entry =
            |Signer { node, member, key }| SignerEntry { node, member, key: hex::encode(key) };
        TrustFile {
            channel: genesis.hash().to_hex(),
            attest_members,
            signers: signers.into_iter().map(entry).collect(),
            members: None,
            contracts: genesis.contracts.iter().map(|it| (it.name.clone(), it.id)).collect(),
            pin: None,
            linked: Vec::new(),
            seals: None,
        }
    }
}
