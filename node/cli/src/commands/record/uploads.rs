//! `precinto record uploads`.

use precinto_client::Client;
use precinto_protocol::hash::Hash;

use crate::output::{
    self, Table,
    received::{Receive, Received},
};

/// Erases the uploads `remove`, and lists the remaining ones.
pub(super) async fn run(client: &Client, remove: &[Hash], json: bool) -> anyhow::Result<()> {
    for file in remove {
        client.remove_upload(file).await?;
        output::notice(format_args!("Erased {file}"));
    }
    let mut uploads = Received::list();
    let mut cursor = None::<String>;
    loop {
        let page = client.uploads(cursor.as_deref()).received().await?;
        cursor = uploads.gather(page, "uploads", |it| &mut it.uploads).next;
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
        for it in uploads.value {
            let complete = if it.complete { "yes" } else { "no" };
            table.row([
                it.sha256,
                it.bytes.to_string(),
                complete.into(),
                output::time(it.uploaded_ms),
                output::time(it.expires_ms),
            ]);
        }
        output::table(&table);
    }
    Ok(())
}
