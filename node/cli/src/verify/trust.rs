//! What a verifier trusts, as a file (docs/FORMATS.md).

use std::{collections::BTreeMap, path::Path};

use anyhow::Context;
pub(super) use precinto_api::trust::TrustFile;
use precinto_api::trust::{PinEntry, SignerEntry};
use precinto_protocol::{
    hash::Hash,
    proof::{Claim, Pin, ProofBundle, Trust},
    registry::{SYSTEM_CONTRACT, Signer, SignerSet},
};
use precinto_server::genesis::read_genesis;

use crate::exit::Failure;

/// How to verify records of a contract that the genesis does not list.
pub(super) const CONTRACT_HINT: &str = "if members installed the contract after the genesis, use --trust with a current \
     trust file from a node that you trust (GET /v1/trust)";

/// Returns the id of a contract, without which its records cannot be told from those of another contract.
pub(super) fn contract_id(contracts: &BTreeMap<String, u32>, name: &str) -> Result<u32, Failure> {
    contracts.get(name).copied().ok_or_else(|| unknown_contract(name))
}

/// Returns the id of the first contract that the bundle lists records of and `trusted` does not name.
pub(super) fn unnamed_contract(trusted: &TrustFile, bundle: &ProofBundle) -> Option<u32> {
    let mut listed = bundle.claims.iter().filter_map(|claim| match claim {
        Claim::Listing(listing) => Some(listing.prefix.contract()),
        Claim::Transaction(_) => None,
    });
    listed.find(|id| *id != SYSTEM_CONTRACT && trusted.contracts.values().all(|it| it != id))
}

/// Returns the error for a question that depends on a contract which is not named.
pub(super) fn unknown_contract(contract: &str) -> Failure {
    let message = format!("the genesis or trust file does not list the contract {contract}");
    Failure::failed("unknown-contract", message, CONTRACT_HINT)
}

/// Reads a trust file, or the genesis of a channel.
pub(super) fn read(trust: Option<&Path>, genesis: &Path) -> anyhow::Result<TrustFile> {
    let Some(file) = trust else { return Ok(TrustFile::from(&read_genesis(genesis)?)) };
    let name = file.display();
    let text = precinto_server::files::read_small_text(file)
        .with_context(|| format!("cannot read {name}"))?;
    serde_json::from_str(&text).with_context(|| format!("{name} is not a valid trust file"))
}

/// Writes a trust file, with what was proven now.
pub(super) fn remember(trusted: &TrustFile, pin: &Pin, file: &Path) -> anyhow::Result<()> {
    let Pin { version, signers, size, root } = *pin;
    let root = root.map(|root| root.to_hex());
    let pin = Some(PinEntry { version, signers: signers.to_hex(), size, root });
    let text = serde_json::to_string_pretty(&TrustFile { pin, ..trusted.clone() })?;
    std::fs::write(file, text + "\n").with_context(|| format!("cannot write {}", file.display()))
}

/// Parses the keys and hashes of a trust file.
pub(super) fn parse(trusted: &TrustFile) -> anyhow::Result<Trust> {
    let signer = |entry: &SignerEntry| {
        let key: Hash = entry.key.parse()?;
        Ok(Signer { node: entry.node, member: entry.member.clone(), key: key.0 })
    };
    let signers = trusted.signers.iter().map(signer).collect::<anyhow::Result<_>>();
    let pin = |pin: &PinEntry| {
        let PinEntry { version, signers, size, root } = pin;
        let root = root.as_deref().map(str::parse::<Hash>).transpose()?;
        anyhow::Ok(Pin { version: *version, signers: signers.parse()?, size: *size, root })
    };
    Ok(Trust {
        channel: trusted.channel.parse().context("channel")?,
        signers: SignerSet {
            version: 1,
            attest_members: trusted.attest_members,
            signers: signers.context("signers")?,
        },
        members: trusted.members,
        pin: trusted.pin.as_ref().map(pin).transpose().context("pin")?,
    })
}
