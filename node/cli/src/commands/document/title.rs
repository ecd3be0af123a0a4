//! Transfers of titles, which the holders sign with their own keys.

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
    WAIT,
    exit::Failure,
    input,
    output::{
        self,
        received::{Receive, Received},
    },
};

/// An offer has a few hundred bytes.
const MAX_OFFER_BYTES: usize = 4096;

/// Keys of holders of titles. A trader needs no account: whoever has the key holds the title.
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

/// Makes a key, or shows one.
pub(super) fn key(command: &KeyCommand, json: bool) -> anyhow::Result<()> {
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

/// A hand-over that its giver has signed, as a file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SignedOffer {
    /// SHA-256 of the document's file.
    document: String,
    /// The next holder's public key.
    to: String,
    /// Number of the hand-over: the offer is good until the title is handed over.
    number: u32,
    /// The present holder's signature.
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

    /// Signs it for the next holder, and submits it.
    async fn accept(
        self,
        client: &Client,
        hand_over: HandOver,
        key: &SigningKey,
    ) -> anyhow::Result<Received<TransactionAnswer>> {
        let SignedOffer { to, number, signature, .. } = self;
        // An offer that is too old is refused with the reason.
        let hand_over = HandOver { number, ..hand_over };
        let acceptance = Some(hex::encode(hand_over.sign(key)));
        let request = TransferRequest { to: Some(to), number, signature, acceptance };
        Ok(client.transfer_document(hand_over.document, &request, Some(WAIT)).received().await?)
    }
}

/// The next hand-over of a title, as the ledger knows it.
async fn next(client: &Client, document: Hash, to: [u8; 32]) -> anyhow::Result<HandOver> {
    let channel = client.status().await?.channel;
    let known = client.document(document, None, Consistency::Linearizable).await?;
    let title = known.title.ok_or_else(|| {
        let hint = "only a document that was issued with --holder-key can be transferred";
        Failure::failed("no-title", "the document is not a title and has no holder", hint)
    })?;
    let holder = title.holder.as_deref().map(public_key).transpose();
    let from = holder.map_err(anyhow::Error::msg)?.unwrap_or(ISSUER);
    Ok(HandOver { channel, document, from, to, number: title.number + 1 })
}

/// `document transfer`.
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
    /// Signs for both sides.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let key = keyfile::read_signing_key(&self.key)?;
        let to = keyfile::read_signing_key(&self.to_key)?;
        let hand_over = next(client, self.document.digest()?, to.public().to_bytes()).await?;
        SignedOffer::new(&hand_over, &key).accept(client, hand_over, &to).await
    }
}

/// `document offer`.
#[derive(Debug, Args)]
pub struct Offer {
    #[command(flatten)]
    document: FileArg,
    /// Key file of the current holder
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// Public key of the new holder, as printed by `document key`
    #[arg(long, value_name = "HEX", value_parser = public_key)]
    to: [u8; 32],
}

fn public_key(text: &str) -> Result<[u8; 32], String> {
    let mut key = [0; 32];
    let sound = hex::decode_to_slice(text, &mut key).is_ok() && PublicKey::from_bytes(&key).is_ok();
    if sound {
        Ok(key)
    } else {
        Err("not a valid public key: expected 64 hexadecimal characters".into())
    }
}

impl Offer {
    /// Signs for the present holder, and prints the offer.
    pub async fn run(self, client: &Client) -> anyhow::Result<()> {
        let key = keyfile::read_signing_key(&self.key)?;
        let hand_over = next(client, self.document.digest()?, self.to).await?;
        output::json(&SignedOffer::new(&hand_over, &key));
        Ok(())
    }
}

/// `document accept`.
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
    /// Signs for the next holder.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let document = self.document.digest()?;
        let key = keyfile::read_signing_key(&self.key)?;
        let to = key.public().to_bytes();
        let offer = read(&self.offer, document, &to)?;
        offer.accept(client, next(client, document, to).await?, &key).await
    }
}

/// The offer in a file, if it is of this document and to this key.
fn read(file: &Path, document: Hash, to: &[u8; 32]) -> anyhow::Result<SignedOffer> {
    let name = file.display();
    let offer: SignedOffer = serde_json::from_slice(&input::whole(file, MAX_OFFER_BYTES)?)
        .with_context(|| format!("{name} is not a valid offer"))?;
    ensure!(offer.document == document.to_hex(), "{name} offers another document");
    ensure!(offer.to == hex::encode(to), "{name} offers the document to another key");
    Ok(offer)
}

/// `document surrender`.
#[derive(Debug, Args)]
pub struct Surrender {
    #[command(flatten)]
    document: FileArg,
    /// Key file of the current holder
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
}

impl Surrender {
    /// Signs for the holder.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let document = self.document.digest()?;
        let key = keyfile::read_signing_key(&self.key)?;
        let hand_over = next(client, document, ISSUER).await?;
        let number = hand_over.number;
        let signature = hex::encode(hand_over.sign(&key));
        let request = TransferRequest { to: None, number, signature, acceptance: None };
        Ok(client.transfer_document(document, &request, Some(WAIT)).received().await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offer_is_read_by_whom_it_is_for_with_the_document_it_is_about() {
        let [giver, taker] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let from = giver.public().to_bytes();
        let to = taker.public().to_bytes();
        let document = Hash([7; 32]);
        let hand_over = HandOver { channel: Hash([9; 32]), document, from, to, number: 3 };
        let file = tempfile::NamedTempFile::new().unwrap();
        let offer = SignedOffer::new(&hand_over, &giver);
        std::fs::write(file.path(), serde_json::to_vec(&offer).unwrap()).unwrap();

        let read_back = read(file.path(), document, &to).unwrap();
        let mut signature = [0; 64];
        hex::decode_to_slice(read_back.signature, &mut signature).unwrap();
        assert!(hand_over.is_signed_by(&from, &signature));
        let refused = |document, key| read(file.path(), document, key).unwrap_err().to_string();
        assert!(refused(Hash([8; 32]), &to).ends_with("offers another document"));
        assert!(refused(document, &from).ends_with("to another key"));
    }
}
