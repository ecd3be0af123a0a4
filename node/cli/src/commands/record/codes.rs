//! `record codes`: prints the code lists that records use.

use precinto_records::CodeList;

use crate::output::{self, Table};

/// Prints the codes of `list` with their meanings. Without `list`, prints the available lists.
pub(super) fn show(list: Option<&str>, json: bool) {
    match list.map(CodeList::named) {
        Some(list) if json => output::json(&list),
        Some(list) => {
            let mut table = Table::new(["CODE", "MEANING"]);
            list.codes.into_iter().for_each(|it| table.row([it.code, it.text]));
            output::table(&table);
        }
        None if json => output::json(&serde_json::json!({ "lists": CodeList::NAMES })),
        None => {
            let mut table = Table::new(["LIST", "DESCRIPTION"]);
            for name in CodeList::NAMES {
                table.row([(*name).into(), CodeList::named(name).title]);
            }
            output::table(&table);
        }
    }
}
