//! `precinto record uploads`.

use precinto_client::Client;
use precinto_protocol::hash::Hash;

use crate::output::{
    self, Table,
    received::{Receive, Received},
};

/// Erases the uploads whose digests are in `to_erase`, then lists the remaining uploads.
pub(super) async fn run(client: &Client, to_erase: &[Hash], json: bool) -> anyhow::Result<()> {
    for file in to_erase {
        client.remove_upload(file).await?;
        output::notice(format_args!("Erased {file}"));
    }
    let mut uploads = Received::empty_list();
    let mut cursor = None::<String>;
    loop {
        let page = client.uploads(cursor.as_deref()).keep_json().await?;
        cursor = uploads.append_page(page, "uploads", |it| &mut it.uploads).next;
        if cursor.is_none() {
            break;
        }
    }
    if json {
        output::json(&serde_json::json!({ "uploads": uploads }));
    } else if uploads.is_empty() {
        output::line(format_args!("This node has no unfiled uploads"));
    } else {
        let mut table =
            Table::new(["SHA-256", "BYTES", "COMPLETE", "UPLOADED (UTC)", "EXPIRES (UTC)"]);
        for upload in uploads.value {
            let complete = if upload.complete { "yes" } else { "no" };
            table.row([
                upload.sha256,
                upload.bytes.to_string(),
                complete.into(),
                output::time(upload.uploaded_ms),
                output::time(upload.expires_ms),
            ]);
        }
        output::table(&table);
    }
    Ok(())
}
