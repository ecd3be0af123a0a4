//! `table correlate`: which codes of one edition became which of another.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::Context;
use clap::Args;
use precinto_client::{Client, ClientError};

use super::{
    named,
    rows::{self, Rows},
};
use crate::{
    exit::Failure,
    input,
    output::{self, Table},
};

/// A list of codes is read whole: more than any nomenclature has.
const MAX_LIST_BYTES: usize = 16 * 1024 * 1024;

/// `table correlate`.
#[derive(Debug, Args)]
pub struct Correlate {
    /// HS codes, with or without dots; - reads the codes from standard input, one per line
    #[arg(required = true)]
    codes: Vec<String>,
    /// HS edition to convert from, such as 2017
    #[arg(long, value_name = "YEAR")]
    from: u16,
    /// HS edition to convert to, such as 2022; may be the older edition
    #[arg(long, value_name = "YEAR")]
    to: u16,
    /// Correlation table, which has the columns `from` and `to` and lists every code that changed; default for these
    /// two editions: common/hs-2017-2022
    #[arg(long, value_name = "OWNER/NAME", value_parser = named)]
    table: Option<(String, String)>,
}

impl Correlate {
    /// Says what became of the codes.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (older, newer) = (self.from.min(self.to), self.from.max(self.to));
        let table = self.table.unwrap_or_else(|| ("common".into(), format!("hs-{older}-{newer}")));
        let found = rows::in_force(client, (&table.0, &table.1), None, None).await;
        let (_, file) = found.map_err(|error| explained(error, &table))?;
        let columns = if self.from == older { ["from", "to"] } else { ["to", "from"] };
        let became = correlation(&file.rows()?, columns)?;
        let codes = match &self.codes[..] {
            [only] if only == "-" => {
                let text = String::from_utf8(input::whole(Path::new("-"), MAX_LIST_BYTES)?)?;
                text.split_whitespace().map(plain).collect()
            }
            codes => codes.iter().map(|code| plain(code)).collect::<Vec<_>>(),
        };
        let found = codes.iter().map(|code| (code, became.get(code)));
        if json {
            let row = |(code, became)| serde_json::json!({ "code": code, "became": became });
            output::json(&serde_json::json!({ "codes": found.map(row).collect::<Vec<_>>() }));
            return Ok(());
        }
        let mut table = Table::new([&*format!("HS {}", self.from), &*format!("HS {}", self.to)]);
        for (code, became) in found {
            let codes = became.map(|it| it.iter().map(String::as_str).collect::<Vec<_>>());
            let became = match codes.as_deref() {
                None => format!("{code} (not listed: unchanged)"),
                Some([]) => "(none)".into(),
                Some(codes) => codes.join(" "),
            };
            table.row([code.clone(), became]);
        }
        output::table(&table);
        Ok(())
    }
}

/// What to do if there is no such table: it is no part of a new network.
fn explained(error: anyhow::Error, (owner, name): &(String, String)) -> anyhow::Error {
    let code = error.downcast_ref::<ClientError>().and_then(ClientError::code);
    if code != Some("unknown-table") {
        return error;
    }
    let message = format!("the correlation table {owner}/{name} has not been published");
    let hint = "publish the table (see docs/RECORDS.md), or specify another table with --table";
    Failure::failed("unknown-table", message, hint).into()
}

/// A code without points.
fn plain(code: &str) -> String {
    code.chars().filter(|it| *it != '.').collect()
}

/// What became of each code that a table lists; none of one that ended.
fn correlation(
    rows: &Rows,
    columns: [&str; 2],
) -> anyhow::Result<BTreeMap<String, BTreeSet<String>>> {
    let place = |name: &str| {
        let place = rows.columns.iter().position(|it| it == name);
        place.with_context(|| format!("not a correlation table: the column {name:?} is missing"))
    };
    let (from, to) = (place(columns[0])?, place(columns[1])?);
    let mut became: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for row in rows.rows.iter().filter(|row| !row[from].is_empty()) {
        let codes = became.entry(plain(&row[from])).or_default();
        codes.extend(Some(plain(&row[to])).filter(|code| !code.is_empty()));
    }
    Ok(became)
}

#[cfg(test)]
mod tests {
    use super::{super::rows::tests::file, *};

    #[test]
    fn codes_are_split_joined_and_ended_in_both_directions() {
        let rows =
            file("from,to\n8525.80,8525.81\n852580,852589\n854370,852589\n030111,\n,240411\n");
        let rows = rows.rows().unwrap();
        let became = |columns, code| {
            let found = correlation(&rows, columns).unwrap().remove(code);
            found.map(|it| it.into_iter().collect::<Vec<_>>().join(" "))
        };
        let (forth, back) = (["from", "to"], ["to", "from"]);
        assert_eq!(became(forth, "852580").as_deref(), Some("852581 852589"));
        assert_eq!(became(forth, "030111").as_deref(), Some(""));
        assert_eq!(became(forth, "100630"), None);
        assert_eq!(became(back, "852589").as_deref(), Some("852580 854370"));
        assert_eq!(became(back, "240411").as_deref(), Some(""));
        assert!(correlation(&rows, ["from", "into"]).is_err());
    }
}
