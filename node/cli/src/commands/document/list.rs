//! `document list`.

use clap::Args;
use precinto_client::{
    Client,
    types::{DocumentAnswer, DocumentFilter},
};
use precinto_protocol::documents::{DocumentKind, DocumentStanding};

use crate::{
    commands::network::print_as_of,
    members::print_former_members,
    named::{self, EnumParser},
    output::{
        self, Table,
        received::{Receive, Received},
        short,
    },
};

/// Arguments of `document list`. A document must match all specified filters.
#[derive(Debug, Args)]
pub struct List {
    /// Document number or words to search for; a document is found only if your node holds its
    /// record (see `record file document`)
    text: Vec<String>,
    /// Only documents issued by this member; default: your own member, unless you specify --holder
    /// or a search text
    #[arg(long)]
    issuer: Option<String>,
    /// Only titles held by this public key
    #[arg(long, value_name = "KEY")]
    holder: Option<String>,
    /// Only documents of this kind
    #[arg(long, value_parser = EnumParser(DocumentKind::ALL, DocumentKind::name))]
    kind: Option<DocumentKind>,
    /// Only documents with this current status
    #[arg(long = "status", alias = "standing", value_name = "STATUS", value_parser = named::status(DocumentStanding::ALL, DocumentStanding::name))]
    standing: Option<String>,
    /// Only documents issued from this date or time onwards
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// Only documents issued up to this date or time
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Approximate maximum number of documents to list; a few more may be listed
    #[arg(long, default_value_t = 50)]
    limit: usize,
}

impl List {
    /// Lists the matching documents.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let filter = DocumentFilter {
            issuer: self.issuer,
            holder: self.holder,
            text: Some(self.text.join(" ")).filter(|text| !text.is_empty()),
            kind: self.kind.map(|it| it.to_string()),
            standing: self.standing,
            from: self.from,
            until: self.until,
        };
        let mut documents = Received::empty_list();
        let mut cursor = None::<String>;
        let page = loop {
            let page = client.documents(&filter, cursor.as_deref()).keep_json().await?;
            let page = documents.append_page(page, "documents", |it| &mut it.documents);
            cursor = page.next.clone();
            if cursor.is_none() || documents.len() >= self.limit {
                break page;
            }
        };
        if json {
            let complete = cursor.is_none();
            output::json(&serde_json::json!({ "documents": documents, "complete": complete }));
            return Ok(());
        }
        output::table(&table(&documents));
        print_former_members(client, documents.iter().map(|it| &it.issuer).collect()).await?;
        if page.next.is_some() {
            output::line(format_args!("Increase --limit to see more"));
        }
        print_as_of(&page.as_of);
        Ok(())
    }
}

fn table(documents: &[DocumentAnswer]) -> Table {
    let mut table = Table::new([
        "DOCUMENT",
        "KIND",
        "ISSUED BY",
        "STATUS",
        "FROM (UTC)",
        "UNTIL (UTC)",
        "HOLDER",
        "ISSUED (UTC)",
    ]);
    for document in documents {
        let holder = document.title.as_ref().and_then(|title| title.holder.as_deref());
        table.row([
            document.document.to_string(),
            document.kind.clone(),
            document.issuer.clone(),
            document.standing.clone(),
            document.valid_from.clone(),
            document.valid_until.clone().unwrap_or_else(|| "-".into()),
            holder.map_or("-", short).into(),
            output::time(document.issued_ms),
        ]);
    }
    table
}
