//! Standard output of commands, as text or as JSON. Every function here escapes control characters,
//! so a command can print any text.

pub(crate) mod csv_writer;
pub(crate) mod error_file;
pub(crate) mod error_groups;
pub(crate) mod loading;
pub mod progress;
pub mod qr;
pub mod received;
pub(crate) mod table_writer;

use std::{
    fmt,
    io::{self, Write},
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use precinto_server::{
    node_config::MAIN_CHANNEL,
    terminal::{Escaping, is_control},
};

use crate::exit::Exit;

/// Set once the reading process, such as `head`, has closed standard output.
static IS_CLOSED: AtomicBool = AtomicBool::new(false);

/// The additional channel in which this command runs.
static CHANNEL: OnceLock<String> = OnceLock::new();

/// Makes [`program`] name the channel.
pub(crate) fn set_channel(name: &str) {
    if name != MAIN_CHANNEL {
        CHANNEL.get_or_init(|| name.into());
    }
}

/// Returns the start of a suggested command. Without its channel, a copied command would change
/// `main`.
pub(crate) fn program() -> String {
    CHANNEL.get().map_or("precinto".into(), |name| format!("precinto --channel {}", plain(name)))
}

/// Prints a line.
pub fn line(text: fmt::Arguments<'_>) {
    check_write(writeln!(Escaping::new(io::stdout().lock()), "{text}"));
}

/// Ends the program if output was lost, for example on a full disk.
///
/// A closed pipe is no failure. The command then continues without output, so that it finishes its
/// work and its exit code still reports the result.
fn check_write(result: io::Result<()>) {
    let Err(error) = result else { return };
    if error.kind() == io::ErrorKind::BrokenPipe {
        return IS_CLOSED.store(true, Ordering::Relaxed);
    }
    notice(format_args!("error: failed to write to standard output: {error}"));
    std::process::exit(Exit::Failed as i32);
}

/// Whether nobody reads the output any more. A command that prints endlessly must then stop.
pub(crate) fn is_closed() -> bool {
    IS_CLOSED.load(Ordering::Relaxed)
}

/// Prints a diagnostic message to standard error.
pub fn notice(text: fmt::Arguments<'_>) {
    // A failure to write to standard error cannot be reported anywhere.
    let _ = writeln!(Escaping::new(io::stderr().lock()), "{text}");
}

/// A table in the text output.
pub struct Table {
    pub(super) headings: Vec<String>,
    pub(super) rows: Vec<Vec<String>>,
}

impl Table {
    /// A table with these headings.
    pub fn new(headings: impl IntoIterator<Item = impl Into<String>>) -> Table {
        let headings = headings.into_iter().map(|it| plain(&it.into())).collect();
        Table { headings, rows: Vec::new() }
    }

    /// Adds a row. Each cell becomes one line, so that its text cannot imitate another row.
    pub fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.rows.push(cells.into_iter().map(|it| plain(&it)).collect());
    }

    /// Whether there are no rows.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }
}

/// Prints a table. The headings are printed even if there are no rows.
pub fn table(table: &Table) {
    let mut rendered = comfy_table::Table::new();
    rendered.load_style(comfy_table::presets::NOTHING);
    rendered.set_header(&table.headings);
    for row in &table.rows {
        rendered.add_row(row);
    }
    for text in rendered.to_string().lines() {
        line(format_args!("{}", text.trim_end()));
    }
}

/// Prints a value as indented JSON. If the node is cut off from its quorum, `with_cut_off_column`
/// adds a field that says since when.
pub fn json<T: serde::Serialize>(value: &T) {
    // Streamed, because the report of an import may list a million rows.
    let mut out = io::BufWriter::new(Escaping::new(io::stdout().lock()));
    let write_result = match crate::cut_off::with_cut_off_column(value) {
        Some(with_cut_off) => serde_json::to_writer_pretty(&mut out, &with_cut_off),
        None => serde_json::to_writer_pretty(&mut out, value),
    };
    assert!(
        write_result.as_ref().err().is_none_or(|it| it.is_io()),
        "command results are always serializable"
    );
    let write_result = write_result.map_err(io::Error::from).and_then(|()| writeln!(out));
    check_write(write_result.and_then(|()| out.flush()));
}

/// Prints the result of a command: `value` with `--json`, otherwise `text`.
pub fn result<T: serde::Serialize>(as_json: bool, value: &T, text: fmt::Arguments<'_>) {
    if as_json { json(value) } else { line(text) }
}

/// Prints a value as one line of JSON, for streams.
pub fn json_line<T: serde::Serialize>(value: &T) {
    let text = crate::cut_off::with_cut_off_column(value)
        .map_or_else(|| serde_json::to_string(value), |it| Ok(it.to_string()));
    line(format_args!("{}", text.expect("command results are always serializable")));
}

/// Replaces control characters and bidirectional formatting characters with spaces, so that the
/// text stays on one line.
pub fn plain(text: &str) -> String {
    text.replace(is_control, " ")
}

/// Shortens a tag or a hash to a prefix that is long enough to distinguish it in a listing.
pub fn short(hash: &str) -> &str {
    hash.get(..16).unwrap_or(hash)
}

/// Formats a duration in its largest unit, rounded down: `3 d`, `5 h`, `12 min`, `8 s`.
pub fn duration(span_ms: u64) -> String {
    let seconds = span_ms / 1000;
    let units = [(86_400, "d"), (3600, "h"), (60, "min")];
    let unit = units.into_iter().find(|(unit_seconds, _)| seconds >= *unit_seconds);
    let (unit_seconds, name) = unit.unwrap_or((1, "s"));
    format!("{} {name}", seconds / unit_seconds)
}

/// Formats Unix time in milliseconds as `YYYY-MM-DD HH:MM:SS` in UTC.
pub fn time(time_ms: u64) -> String {
    let date = precinto_protocol::aeo::Date::of_ms(time_ms);
    let seconds = time_ms / 1000 % 86_400;
    format!("{date} {:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

/// Formats a count and a noun, such as `2 changes`. The plural is formed by adding "s".
pub fn count_with_noun(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Formats the time at which an authorization's status began. Returns `-` for an authorization that
/// is not yet valid. `since_ms` is then the time at which the grant was recorded, and a reader
/// would mistake it for the first day of validity.
pub fn status_since(standing: &str, since_ms: u64) -> String {
    if standing == precinto_protocol::aeo::Standing::NotYetValid.name() {
        "-".into()
    } else {
        time(since_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_since_is_a_dash_for_a_not_yet_valid_authorization() {
        let shown = ["not-yet-valid", "valid"].map(|it| status_since(it, 0));
        assert_eq!(shown, ["-", "1970-01-01 00:00:00"]);
    }

    #[test]
    fn a_cell_of_a_table_is_one_line_without_controls() {
        let mut table = Table::new(["a\u{202e}"]);
        table.row(["S1\u{1b}[4A\n status\u{9b}".into()]);
        assert_eq!([&table.headings[0], &table.rows[0][0]], ["a ", "S1 [4A  status "]);
    }

    #[test]
    fn only_a_count_of_one_is_singular() {
        assert_eq!(
            [0, 1, 2].map(|it| count_with_noun(it, "change")),
            ["0 changes", "1 change", "2 changes"]
        );
    }

    #[test]
    fn spans_have_one_unit() {
        let spans = [999, 59_999, 60_000, 7_199_999, 86_400_000 * 40].map(duration);
        assert_eq!(spans, ["0 s", "59 s", "1 min", "1 h", "40 d"]);
    }
}
