//! What a verifier trusts, as a file (docs/FORMATS.md).

use std::{collections::BTreeMap, path::Path};

use anyhow::Context;
use precinto_protocol::{
    genesis::Genesis,
    hash::Hash,
    proof::{Pin, Trust},
    registry::{Signer, SignerSet},
};
use precinto_server::genesis::read_genesis;
use serde::{Deserialize, Serialize};

/// A channel's trust file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TrustFile {
    /// Genesis hash.
    channel: String,
    /// The genesis' parameter `attest-members`.
    attest_members: Option<u64>,
    /// The genesis' nodes.
    signers: Vec<SignerEntry>,
    /// How many members must have signed; more than half of them if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) members: Option<usize>,
    /// Ids of the contracts, which tell records apart.
    #[serde(default)]
    pub(super) contracts: BTreeMap<String, u32>,
    /// What a bundle proved before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pin: Option<PinEntry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SignerEntry {
    node: u64,
    member: String,
    key: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct PinEntry {
    version: u64,
    signers: String,
    size: u64,
    /// Files of before do not have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    root: Option<String>,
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
        }
    }
}

impl TrustFile {
    /// Reads a trust file, or the genesis of a channel.
    pub(super) fn read(trust: Option<&Path>, genesis: &Path) -> anyhow::Result<TrustFile> {
        let Some(file) = trust else { return Ok(TrustFile::from(&read_genesis(genesis)?)) };
        let name = file.display();
        let text = precinto_server::files::read_small_text(file)
            .with_context(|| format!("cannot read {name}"))?;
        serde_json::from_str(&text).with_context(|| format!("{name} is not a valid trust file"))
    }

    /// Writes it, with what was proven now.
    pub(super) fn remember(&self, pin: &Pin, file: &Path) -> anyhow::Result<()> {
        let Pin { version, signers, size, root } = *pin;
        let root = root.map(|root| root.to_hex());
        let pin = Some(PinEntry { version, signers: signers.to_hex(), size, root });
        let text = serde_json::to_string_pretty(&TrustFile { pin, ..self.clone() })?;
        std::fs::write(file, text + "\n")
            .with_context(|| format!("cannot write {}", file.display()))
    }

    /// What it says.
    pub(super) fn trust(&self) -> anyhow::Result<Trust> {
        let signer = |entry: &SignerEntry| {
            let key: Hash = entry.key.parse()?;
            Ok(Signer { node: entry.node, member: entry.member.clone(), key: key.0 })
        };
        let signers = self.signers.iter().map(signer).collect::<anyhow::Result<_>>();
        let pin = |pin: &PinEntry| {
            let PinEntry { version, signers, size, root } = pin;
            let root = root.as_deref().map(str::parse::<Hash>).transpose()?;
            anyhow::Ok(Pin { version: *version, signers: signers.parse()?, size: *size, root })
        };
        Ok(Trust {
            channel: self.channel.parse().context("channel")?,
            signers: SignerSet {
                version: 1,
                attest_members: self.attest_members,
                signers: signers.context("signers")?,
            },
            members: self.members,
            pin: self.pin.as_ref().map(pin).transpose().context("pin")?,
        })
    }
}
