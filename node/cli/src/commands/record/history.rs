//! `record history`: the versions of a record, and what changed.

use precinto_client::{
    Client,
    types::{Change, RecordVersion},
};
use precinto_protocol::commitment::RecordType;
use precinto_wire::additions;
use serde_json::Value;

use crate::output::{
    self,
    received::{Receive, Received},
};

/// Values are truncated to this many characters. `record show --version` prints them in full.
const MAX_VALUE_CHARS: usize = 60;

/// Prints the versions of a record. `member` is its owner, and defaults to the node's member.
pub(super) async fn run(
    client: &Client,
    (record_type, id, member): (RecordType, &str, Option<&str>),
    json: bool,
) -> anyhow::Result<()> {
    let mut versions = Received::empty_list();
    let mut cursor = None;
    loop {
        let page =
            client.record_versions(record_type.name(), id, member, cursor).keep_json().await?;
        cursor = versions.append_page(page, "versions", |it| &mut it.versions).next;
        if cursor.is_none() {
            break;
        }
    }
    if json {
        output::json(&serde_json::json!({ "versions": versions }));
    } else {
        let extra_fields: Vec<additions::Record> = versions.decode()?;
        versions
            .iter()
            .zip(&extra_fields)
            .for_each(|(version, extra_fields)| print(version, extra_fields));
        if let Some(shared_version) = versions.iter().rfind(|it| it.version.sharing.is_some()) {
            super::documents::print_sharing_note(&shared_version.version);
        }
    }
    Ok(())
}

fn print(
    RecordVersion { version, author, changes, more_changes }: &RecordVersion,
    extra_fields: &additions::Record,
) {
    let state_suffix = super::documents::state_suffix(version, extra_fields);
    let author = author.as_ref().map(|it| format!(", {}", format_author(it)));
    let recorded = output::time(version.recorded_ms);
    let author = author.unwrap_or_default();
    output::line(format_args!("version {}, {recorded} UTC{author}{state_suffix}", version.version));
    print_changes(changes.as_deref().unwrap_or_default(), *more_changes);
}

/// Prints the differences between two documents, one on each line.
pub(super) fn print_changes(changes: &[Change], more_changes: Option<usize>) {
    for Change { pointer, before, after } in changes {
        let [before, after] =
            [before, after].map(|it| it.as_ref().map_or("(absent)".into(), abbreviate));
        output::line(format_args!("  {pointer}: {before} -> {after}"));
    }
    if let Some(more) = more_changes {
        output::line(format_args!("  and {more} more changes"));
    }
}

/// Formats a version's author, which is either a pseudonym, or an object with a pseudonym and a
/// method.
fn format_author(author: &Value) -> String {
    let text = |name: &str| author.get(name).and_then(Value::as_str);
    let pseudonym = author.as_str().or(text("pseudonym")).unwrap_or_default();
    let method = text("method").map(|it| format!(" ({it})")).unwrap_or_default();
    format!("by {}{method}", output::short(pseudonym))
}

fn abbreviate(value: &Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(MAX_VALUE_CHARS) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn authors_and_values_are_shortened() {
        let pseudonym = "5f0c1e7a9b3d4862a1c0ffee00d1ce42";
        assert_eq!(format_author(&json!(pseudonym)), "by 5f0c1e7a9b3d4862");
        let author = json!({ "pseudonym": pseudonym, "method": "goods" });
        assert_eq!(format_author(&author), "by 5f0c1e7a9b3d4862 (goods)");
        assert_eq!(abbreviate(&json!("ñ".repeat(100))).chars().count(), MAX_VALUE_CHARS + 3);
        assert_eq!(abbreviate(&json!({ "a": 1 })), "{\"a\":1}");
    }
}
