//! `table correlate`: maps the codes of one HS edition to those of another.

use std::path::Path;

use clap::Args;
use precinto_client::{Client, ClientError};
use precinto_import::tables::{self, Correlation};

use super::{parse_table_name, published};
use crate::{
    exit::Failure,
    input,
    output::{self, Table},
};

/// Maximum size of the list of codes on standard input. All codes of an HS edition fit easily.
const MAX_LIST_BYTES: usize = 16 * 1024 * 1024;

/// Arguments of `table correlate`.
#[derive(Debug, Args)]
pub struct Correlate {
    /// HS codes, with or without dots, spaces and `ex`; - reads the codes from standard input, one
    /// per line
    #[arg(required = true)]
    codes: Vec<String>,
    /// HS edition to convert from, such as 2017
    #[arg(long, value_name = "YEAR")]
    from: u16,
    /// HS edition to convert to, such as 2022; may be the older edition
    #[arg(long, value_name = "YEAR")]
    to: u16,
    /// Correlation table, which lists every code that changed; default: common/hs-OLDER-NEWER, such
    /// as common/hs-2017-2022
    #[arg(long, value_name = "OWNER/NAME", value_parser = parse_table_name)]
    table: Option<(String, String)>,
}

impl Correlate {
    /// Prints the corresponding codes of the target edition.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let older = self.from.min(self.to);
        let newer = self.from.max(self.to);
        let table = self.table.unwrap_or_else(|| ("common".into(), format!("hs-{older}-{newer}")));
        let download =
            published::fetch_version_in_force(client, (&table.0, &table.1), None, None).await;
        let (version, file) = download.map_err(|error| explain_error(error, &table))?;
        let correlation = Correlation::read(&file, &version.source, self.from, self.to)
            .map_err(|error| published::unreadable_failure(&version, error))?;
        let text;
        let codes: Vec<&str> = match &self.codes[..] {
            [only] if only == "-" => {
                text = String::from_utf8(input::read_all(Path::new("-"), MAX_LIST_BYTES)?)?;
                let lines = text.trim_start_matches('\u{feff}').lines();
                lines.flat_map(tables::codes_of_line).collect()
            }
            // Skip a separate `ex` argument: without quotes, the shell passes `ex 8525.80` as two
            // arguments.
            [leading @ .., last] => {
                let leading = leading.iter().filter(|code| !code.eq_ignore_ascii_case("ex"));
                leading.chain([last]).map(String::as_str).collect()
            }
            [] => Vec::new(),
        };
        let correlated_codes: Result<Vec<_>, _> =
            codes.into_iter().map(|code| correlation.look_up(code)).collect();
        let correlated_codes =
            correlated_codes.map_err(|it| Failure::failed(it.code, it.message, it.hint))?;
        if !correlation.unread.is_empty() {
            let lines = tables::format_line_numbers(correlation.unread.iter().copied());
            output::notice(format_args!(
                "warning: cannot read {lines} of the table, so the result may be incomplete"
            ));
        }
        if json {
            let row =
                |(code, target_codes)| serde_json::json!({ "code": code, "became": target_codes });
            let codes: Vec<_> = correlated_codes.into_iter().map(row).collect();
            output::json(&serde_json::json!({ "codes": codes }));
            return Ok(());
        }
        let mut table = Table::new([&*format!("HS {}", self.from), &*format!("HS {}", self.to)]);
        for (code, target_codes) in correlated_codes {
            let codes = target_codes.map(|it| it.iter().map(String::as_str).collect::<Vec<_>>());
            let target_codes = match codes.as_deref() {
                None => format!("{code} (not listed: unchanged)"),
                Some([]) => "(none)".into(),
                Some(codes) => codes.join(" "),
            };
            table.row([code, target_codes]);
        }
        output::table(&table);
        Ok(())
    }
}

/// Adds a hint to the error about a missing table, because a new network has no correlation tables.
fn explain_error(error: anyhow::Error, (owner, name): &(String, String)) -> anyhow::Error {
    let code = error.downcast_ref::<ClientError>().and_then(ClientError::code);
    if code != Some("unknown-table") {
        return error;
    }
    let message = format!("the correlation table {owner}/{name} has not been published");
    let hint =
        "publish the table (see docs/using/TABLES.md), or specify another table with --table";
    Failure::failed("unknown-table", message, hint).into()
}
