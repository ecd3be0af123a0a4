//! Transfers of titles (transferable documents, such as bills of lading). Holders sign transfers
//! with their own keys.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::{Args, Subcommand};
use precinto_client::{
    Client, Consistency,
    types::{TransactionAnswer, TransferRequest},
};
use precinto_protocol::{
    documents::{HandOver, title::ISSUER},
    hash::Hash,
    keys::{PublicKey, SigningKey},
};
use precinto_server::keyfile;
use serde::{Deserialize, Serialize};

use super::file::FileArg;
use crate::{
    TRANSACTION_TIMEOUT,
    exit::Failure,
    input,
    output::{
        self,
        received::{Receive, Received},
    },
};

/// Maximum size of an offer file. A real offer has a few hundred bytes.
const MAX_OFFER_BYTES: usize = 4096;

/// The subcommands of `document key`. A trader needs no account, because possession of the key
/// proves ownership of the title.
#[derive(Debug, Subcommand)]
pub enum KeyCommand {
    /// Create a key and print its public key
    New {
        /// Key file to create; the holder keeps this file
        file: PathBuf,
    },
    /// Print the public key of a key file; others offer titles to this public key
    Show {
        /// Key file
        file: PathBuf,
    },
}

/// Creates or reads a holder's key, and prints its public key.
pub(super) fn run_key_command(command: &KeyCommand, json: bool) -> anyhow::Result<()> {
    let key = match command {
        KeyCommand::New { file } => {
            let key = SigningKey::from_seed(&keyfile::random());
            keyfile::create(file, &key.seed())?;
            key
        }
        KeyCommand::Show { file } => keyfile::read_signing_key(file)?,
    };
    let public = hex::encode(key.public().to_bytes());
    if json {
        output::json(&serde_json::json!({ "public_key": public }));
    } else {
        output::line(format_args!("{public}"));
    }
    Ok(())
}

/// The content of an offer file: a transfer that the current holder has signed.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SignedOffer {
    /// SHA-256 of the document's file.
    document: String,
    /// The next holder's public key.
    to: String,
    /// Sequence number of the transfer. The offer is valid until the title is next transferred.
    number: u32,
    /// The current holder's signature.
    signature: String,
}

impl SignedOffer {
    fn new(hand_over: &HandOver, key: &SigningKey) -> SignedOffer {
        SignedOffer {
            document: hand_over.document.to_hex(),
            to: hex::encode(hand_over.to),
            number: hand_over.number,
            signature: hex::encode(hand_over.sign(key)),
        }
    }

    /// Adds the new holder's signature to the offer, and submits the transfer.
    async fn accept(
        self,
        client: &Client,
        hand_over: HandOver,
        key: &SigningKey,
    ) -> anyhow::Result<Received<TransactionAnswer>> {
        let SignedOffer { to, number, signature, .. } = self;
        // `hand_over` has the next sequence number according to the ledger, and an outdated offer
        // has a lower one. Sign the offer's number, so that the node reports such an offer as
        // outdated.
        let hand_over = HandOver { number, ..hand_over };
        let acceptance = Some(hex::encode(hand_over.sign(key)));
        let request = TransferRequest { to: Some(to), number, signature, acceptance };
        Ok(client
            .transfer_document(hand_over.document, &request, Some(TRANSACTION_TIMEOUT))
            .keep_json()
            .await?)
    }
}

/// Builds the next transfer of a title from its current state on the ledger.
async fn next_transfer(client: &Client, document: Hash, to: [u8; 32]) -> anyhow::Result<HandOver> {
    let channel = client.status().await?.channel;
    let recorded = client.document(document, None, Consistency::Linearizable).await?;
    let title = recorded.title.ok_or_else(|| {
        let hint = "only a document that was issued with --holder-key can be transferred";
        Failure::failed("no-title", "the document is not a title and has no holder", hint)
    })?;
    let holder = title.holder.as_deref().map(parse_public_key).transpose();
    // A title without a holder is with its issuer, for whom `ISSUER` is the placeholder key.
    let from = holder.map_err(anyhow::Error::msg)?.unwrap_or(ISSUER);
    Ok(HandOver { channel, document, from, to, number: title.number + 1 })
}

/// Arguments of `document transfer`.
#[derive(Debug, Args)]
pub struct Transfer {
    #[command(flatten)]
    document: FileArg,
    /// Key file of the current holder
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// Key file of the new holder
    #[arg(long, value_name = "FILE")]
    to_key: PathBuf,
}

impl Transfer {
    /// Signs the transfer with the keys of both holders, and submits it.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let key = keyfile::read_signing_key(&self.key)?;
        let new_holder_key = keyfile::read_signing_key(&self.to_key)?;
        let hand_over =
            next_transfer(client, self.document.digest()?, new_holder_key.public().to_bytes())
                .await?;
        SignedOffer::new(&hand_over, &key).accept(client, hand_over, &new_holder_key).await
    }
}

/// Arguments of `document offer`.
#[derive(Debug, Args)]
pub struct Offer {
    #[command(flatten)]
    document: FileArg,
    /// Key file of the current holder
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// Public key of the new holder, as printed by `document key`
    #[arg(long, value_name = "HEX", value_parser = parse_public_key)]
    to: [u8; 32],
}

fn parse_public_key(text: &str) -> Result<[u8; 32], String> {
    let mut key = [0; 32];
    let is_valid =
        hex::decode_to_slice(text, &mut key).is_ok() && PublicKey::from_bytes(&key).is_ok();
    if is_valid {
        Ok(key)
    } else {
        Err("not a valid public key: expected 64 hexadecimal characters".into())
    }
}

impl Offer {
    /// Signs the offer with the current holder's key, and prints it.
    pub async fn run(self, client: &Client) -> anyhow::Result<()> {
        let key = keyfile::read_signing_key(&self.key)?;
        let hand_over = next_transfer(client, self.document.digest()?, self.to).await?;
        output::json(&SignedOffer::new(&hand_over, &key));
        Ok(())
    }
}

/// Arguments of `document accept`.
#[derive(Debug, Args)]
pub struct Accept {
    #[command(flatten)]
    document: FileArg,
    /// File with the output of `document offer`; - for standard input
    #[arg(long, value_name = "FILE")]
    offer: PathBuf,
    /// Key file of the holder to whom the title was offered
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
}

impl Accept {
    /// Signs the offer with the new holder's key, and submits the transfer.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let document = self.document.digest()?;
        let key = keyfile::read_signing_key(&self.key)?;
        let to = key.public().to_bytes();
        let offer = read_offer(&self.offer, document, &to)?;
        offer.accept(client, next_transfer(client, document, to).await?, &key).await
    }
}

/// Reads an offer file, and checks that it offers `document` to the key `to`.
fn read_offer(file: &Path, document: Hash, to: &[u8; 32]) -> anyhow::Result<SignedOffer> {
    let name = file.display();
    let offer: SignedOffer = serde_json::from_slice(&input::read_all(file, MAX_OFFER_BYTES)?)
        .with_context(|| format!("{name} is not a valid offer"))?;
    ensure!(offer.document == document.to_hex(), "{name} offers another document");
    ensure!(offer.to == hex::encode(to), "{name} offers the document to another key");
    Ok(offer)
}

/// Arguments of `document surrender`.
#[derive(Debug, Args)]
pub struct Surrender {
    #[command(flatten)]
    document: FileArg,
    /// Key file of the current holder
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
}

impl Surrender {
    /// Signs the surrender with the holder's key, and submits it.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let document = self.document.digest()?;
        let key = keyfile::read_signing_key(&self.key)?;
        let hand_over = next_transfer(client, document, ISSUER).await?;
        let number = hand_over.number;
        let signature = hex::encode(hand_over.sign(&key));
        let request = TransferRequest { to: None, number, signature, acceptance: None };
        Ok(client
            .transfer_document(document, &request, Some(TRANSACTION_TIMEOUT))
            .keep_json()
            .await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offer_must_match_the_document_and_the_receiving_key() {
        let [sender, receiver] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let from = sender.public().to_bytes();
        let to = receiver.public().to_bytes();
        let document = Hash([7; 32]);
        let hand_over = HandOver { channel: Hash([9; 32]), document, from, to, number: 3 };
        let file = tempfile::NamedTempFile::new().unwrap();
        let offer = SignedOffer::new(&hand_over, &sender);
        std::fs::write(file.path(), serde_json::to_vec(&offer).unwrap()).unwrap();

        let read_back = read_offer(file.path(), document, &to).unwrap();
        let mut signature = [0; 64];
        hex::decode_to_slice(read_back.signature, &mut signature).unwrap();
        assert!(hand_over.is_signed_by(&from, &signature));
        let error_text =
            |document, key| read_offer(file.path(), document, key).unwrap_err().to_string();
        assert!(error_text(Hash([8; 32]), &to).ends_with("offers another document"));
        assert!(error_text(document, &from).ends_with("to another key"));
    }
}
