//! The verifier's trust file (docs/assurance/FORMATS.md).
//!
//! Its *pin* is a state of the channel that an earlier proof established. The pin prevents retired
//! keys from being used to present an older or a different history.

use std::{collections::BTreeMap, path::Path};

use anyhow::Context;
use base64ct::{Base64, Encoding};
pub(super) use precinto_api::trust::TrustFile;
use precinto_api::trust::{LinkEntry, PinEntry, SealEntry, SignerEntry};
use precinto_protocol::{
    cbor,
    hash::Hash,
    proof::{DatedSeal, Pin, ProofBundle, Trust, Verifier},
    registry::{SYSTEM_CONTRACT, Signer, SignerSet},
};
use precinto_server::genesis::{GENESIS_FILE, read_genesis};

use crate::exit::Failure;

/// The hint for records of a contract that the genesis does not list.
pub(super) const CONTRACT_HINT: &str = "if members installed the contract after the genesis, use --trust with a current \
     trust file from a node that you trust (`precinto trust`, or GET /v1/trust)";

/// Returns the id of a contract. The id distinguishes its records from those of other contracts.
pub(super) fn contract_id(contracts: &BTreeMap<String, u32>, name: &str) -> Result<u32, Failure> {
    contracts.get(name).copied().ok_or_else(|| unknown_contract(name))
}

/// Returns the ids of the contracts whose state the bundle lists, but which the trust file does not
/// name.
pub(super) fn unlisted_contracts(
    trusted: &TrustFile,
    bundle: &ProofBundle,
) -> impl Iterator<Item = u32> {
    let contract_ids = bundle.listings().map(|it| it.prefix.contract());
    contract_ids
        .filter(move |id| *id != SYSTEM_CONTRACT && trusted.contracts.values().all(|it| it != id))
}

/// Returns the error for a question that depends on a contract which the trust file does not list.
pub(super) fn unknown_contract(contract: &str) -> Failure {
    let message = format!("the genesis or trust file does not list the contract {contract}");
    Failure::failed("unknown-contract", message, CONTRACT_HINT)
}

/// Returns the error for a user who has named no keys, and has no genesis at the default path.
pub(super) fn missing(genesis: &Path) -> Failure {
    let message = format!(
        "a proof can only be verified with the network's keys, but there is no trust file, and no {}",
        genesis.display()
    );
    let hint = "ask one of the network's customs administrations for its trust file, and pass it with \
                --trust FILE. Do not take it from the sender of the proof";
    Failure::failed("failed", message, hint)
}

/// Reads a trust file, and compares it with two genesis files: `genesis`, and the one in the trust
/// file's directory. Fails if either belongs to the same channel but contradicts the trust file. If
/// the user specified `genesis` (`is_explicit`), also fails if it belongs to another channel.
pub(super) fn read(file: &Path, genesis: &Path, is_explicit: bool) -> anyhow::Result<TrustFile> {
    let trusted = read_file(file)?;
    let verifier = parse(&trusted)?;
    for (genesis_file, is_explicit) in
        [(genesis, is_explicit), (&file.with_file_name(GENESIS_FILE), false)]
    {
        let parsed_genesis = if is_explicit {
            Some(read_genesis(genesis_file)?)
        } else {
            read_genesis(genesis_file).ok()
        };
        let Some(parsed_genesis) =
            parsed_genesis.filter(|it| is_explicit || it.hash() == verifier.trust.channel)
        else {
            continue;
        };
        if (parsed_genesis.hash(), parsed_genesis.signer_set())
            != (verifier.trust.channel, verifier.trust.signers.clone())
        {
            let message = format!(
                "the trust file {} contradicts the genesis {}",
                file.display(),
                genesis_file.display()
            );
            let hint = "do not rely on this trust file: request it from another administration";
            return Err(Failure::failed("trust-conflict", message, hint).into());
        }
    }
    Ok(trusted)
}

/// Reads a trust file.
pub(super) fn read_file(file: &Path) -> anyhow::Result<TrustFile> {
    let name = file.display();
    let text = precinto_server::files::read_small_text(file)
        .with_context(|| format!("cannot read {name}"))?;
    serde_json::from_str(&text).with_context(|| format!("{name} is not a valid trust file"))
}

/// Writes a trust file that pins the proof which was just verified.
pub(super) fn write_with_pin(trusted: &TrustFile, pin: &Pin, file: &Path) -> anyhow::Result<()> {
    let Pin { version, signers, size, root } = *pin;
    let root = root.map(|root| root.to_hex());
    // Keep the existing pin if it is newer than the proof. This case can occur, because
    // verification accepts an older proof whose checkpoint is in the trust file's `linked`. The log
    // of such a proof is known to be a prefix of the pinned log.
    let newer_pin = trusted.pin.clone().filter(|it| it.size > size);
    let pin = newer_pin.or(Some(PinEntry { version, signers: signers.to_hex(), size, root }));
    write(&TrustFile { pin, ..trusted.clone() }, file)
}

/// Writes a trust file.
pub(super) fn write(trusted: &TrustFile, file: &Path) -> anyhow::Result<()> {
    let text = serde_json::to_string_pretty(trusted)?;
    std::fs::write(file, text + "\n").with_context(|| format!("cannot write {}", file.display()))
}

/// Parses the keys, hashes and seals of a trust file.
pub(super) fn parse(trusted: &TrustFile) -> anyhow::Result<Verifier> {
    let parse_seal = |entry: &SealEntry| {
        let seal = cbor::decode(&Base64::decode_vec(&entry.seal).ok()?).ok()?;
        Some(DatedSeal::new(seal, entry.height, entry.time_ms))
    };
    let parse_link = |it: &LinkEntry| Some((it.size, it.root.parse().ok()?));
    let seals: Option<_> = trusted.seals.iter().flatten().map(parse_seal).collect();
    let linked_roots: Option<_> = trusted.linked.iter().map(parse_link).collect();
    let mut verifier = Verifier::new(parse_trust(trusted)?);
    verifier.seals = seals.context("the trust file has a malformed seal")?;
    verifier.linked = linked_roots.context("the trust file has a malformed root in `linked`")?;
    Ok(verifier)
}

fn parse_trust(trusted: &TrustFile) -> anyhow::Result<Trust> {
    let parse_signer = |entry: &SignerEntry| {
        // A public key has 32 bytes, so the parser of hashes can read it.
        let key: Hash = entry.key.parse()?;
        Ok(Signer { node: entry.node, member: entry.member.clone(), key: key.0 })
    };
    let signers = trusted.signers.iter().map(parse_signer).collect::<anyhow::Result<_>>();
    let parse_pin = |pin: &PinEntry| {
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
        pin: trusted.pin.as_ref().map(parse_pin).transpose().context("pin")?,
    })
}
