//! `precinto record uploads`.

use precinto_client::Client;
use precinto_protocol::hash::Hash;

use crate::output::{self, Table};

/// Erases the uploads `remove`, and lists the remaining ones.
pub(super) async fn run(client: &Client, remove: &[Hash], json: bool) -> anyhow::Result<()> {
    for file in remove {
        client.remove_upload(file).await?;
        output::notice(format_args!("Erased {file}"));
    }
    let mut page = client.uploads(None).await?;
    let mut uploads = page.uploads;
    while let Some(cursor) = page.next {
        page = client.uploads(Some(&cursor)).await?;
        uploads.append(&mut page.uploads);
    }
    if json {
        output::json(&serde_json::json!({ "uploads": uploads }));
    } else if uploads.is_empty() {
        output::line(format_args!("This node has no unfiled uploads"));
    } else {
        let mut table =
            Table::new(["SHA-256", "BYTES", "COMPLETE", "UPLOADED (UTC)", "EXPIRES (UTC)"]);
        for it in uploads {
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
