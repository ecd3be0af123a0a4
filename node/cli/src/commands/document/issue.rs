//! `document issue`.

use std::path::PathBuf;

use clap::Args;
use precinto_client::{
    Client,
    types::{IssueRequest, NewHolder, TransactionAnswer},
};
use precinto_protocol::{
    aeo::Date,
    documents::{DocumentKind, HandOver, title::ISSUER},
};
use precinto_server::keyfile;

use super::file::{self, FileArg};
use crate::{
    TRANSACTION_TIMEOUT,
    input::parse_date,
    named::EnumParser,
    output::received::{Receive, Received},
};

/// Arguments of `document issue`.
#[derive(Debug, Args)]
pub struct Issue {
    #[command(flatten)]
    document: FileArg,
    /// Kind of document
    #[arg(long, value_parser = EnumParser(DocumentKind::ALL, DocumentKind::name))]
    kind: DocumentKind,
    /// First day (UTC) of validity, YYYY-MM-DD
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    from: Date,
    /// Last day (UTC) of validity, YYYY-MM-DD; default: no end date
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    until: Option<Date>,
    /// For an ATA carnet: number of pieces of item 1, item 2 and so on, such as 3,1,20
    #[arg(long, value_name = "PIECES", value_delimiter = ',')]
    items: Vec<u32>,
    /// For a title, such as a bill of lading: key file of the first holder. If you do not have that
    /// key, use a key of your own, then `offer` the title to the holder
    #[arg(long, value_name = "FILE")]
    holder_key: Option<PathBuf>,
    /// Earlier document of your member that the new document replaces
    #[arg(long, value_name = "FILE|SHA256")]
    replaces: Option<PathBuf>,
}

impl Issue {
    /// Issues the document.
    pub async fn run(self, client: &Client) -> anyhow::Result<Received<TransactionAnswer>> {
        let document = self.document.digest()?;
        let holder = match self.holder_key {
            None => None,
            Some(file) => {
                let key = keyfile::read_signing_key(&file)?;
                let channel = client.status().await?.channel;
                let holder_key = key.public().to_bytes();
                // Issuing a title counts as transfer 0, from the issuer to the first holder.
                // `ISSUER` is a placeholder key that cannot sign, so only the holder signs this
                // transfer, to accept the title.
                let first_transfer =
                    HandOver { channel, document, from: ISSUER, to: holder_key, number: 0 };
                let acceptance = hex::encode(first_transfer.sign(&key));
                Some(NewHolder { key: hex::encode(holder_key), acceptance })
            }
        };
        let request = IssueRequest {
            document,
            kind: self.kind.to_string(),
            valid_from: self.from.to_string(),
            valid_until: self.until.map(|it| it.to_string()),
            holder,
            items: self.items,
            replaces: self.replaces.as_deref().map(file::digest).transpose()?,
        };
        Ok(client.issue_document(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await?)
    }
}
