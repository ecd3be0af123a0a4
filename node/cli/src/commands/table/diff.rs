//! `table diff`: compares the versions of a table that are in force on two days.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, bail};
use clap::Args;
use precinto_client::{Client, ProofOf, types::TableVersion};
use precinto_import::tables::Contents;
use precinto_tabular::fold;
use serde::Serialize;

use super::{parse_table_name, published};
use crate::{output, proof::ProofArgs};

/// Arguments of `table diff`.
#[derive(Debug, Args)]
pub struct Diff {
    /// Owner and name of the table
    #[arg(value_name = "OWNER/NAME", value_parser = parse_table_name)]
    table: (String, String),
    /// Date on which the old version was in force, YYYY-MM-DD
    old: String,
    /// Date on which the new version is in force, YYYY-MM-DD; default: today
    new: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day) or a time; default: now
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    /// Column that identifies a row, or several columns separated by commas; default: the code, or
    /// else the first column with unique values
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    key: Vec<String>,
    #[command(flatten)]
    proof: ProofArgs,
}

/// The cells of one version.
#[derive(Debug)]
struct Rows {
    /// The headings.
    columns: Vec<String>,
    /// The rows, each with one cell per heading.
    rows: Vec<Vec<String>>,
    /// Index of the column that holds the codes, if there is exactly one.
    code_column: Option<usize>,
    /// Indexes of the rows that hold no data, in ascending order: subtitles, notes, and invalid
    /// rows that the publisher accepted.
    non_data_rows: Vec<usize>,
}

impl From<Contents> for Rows {
    fn from(contents: Contents) -> Rows {
        let rows =
            contents.rows(0).map(|row| row.into_iter().map(str::to_owned).collect()).collect();
        let code_column = if let [only] = contents.code_columns[..] { Some(only) } else { None };
        // Cells are compared by heading, so give each column without a heading a name such as `#3`.
        let heading_or_number = |(index, heading): (usize, String)| {
            if heading.is_empty() { format!("#{}", index + 1) } else { heading }
        };
        Rows {
            columns: contents.headings.into_iter().enumerate().map(heading_or_number).collect(),
            rows,
            code_column,
            non_data_rows: contents.remarks,
        }
    }
}

/// The differences between two versions of a table.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
struct Difference {
    /// The columns that identify a row.
    key: Vec<String>,
    /// Columns that the old version did not have.
    added_columns: Vec<String>,
    /// Columns that the new version does not have.
    removed_columns: Vec<String>,
    added: Vec<BTreeMap<String, String>>,
    removed: Vec<BTreeMap<String, String>>,
    changed: Vec<ChangedRow>,
}

/// A row that is in both versions, with different values.
#[derive(Debug, PartialEq, Eq, Serialize)]
struct ChangedRow {
    /// The row's values in the key columns.
    key: Vec<String>,
    /// Old and new value by column.
    fields: BTreeMap<String, [String; 2]>,
}

impl Diff {
    /// Compares the versions that were in force.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (owner, name) = &self.table;
        let recorded_until = self.known.as_deref();
        let started_ms = self.proof.ledger_time_ms(client).await?;
        let (old_version, mut old) =
            read(client, (owner, name), Some(&self.old), recorded_until).await?;
        let (new_version, mut new) =
            read(client, (owner, name), self.new.as_deref(), recorded_until).await?;
        let [dropped_old, dropped_new] = drop_subtitles([&mut old, &mut new], &self.key);
        if dropped_old + dropped_new > 0 {
            output::notice(format_args!(
                "note: rows without a code are not compared: {dropped_old} old, {dropped_new} new"
            ));
        }
        let difference = compare(old, &new, self.key)?;
        if json {
            output::json(
                &serde_json::json!({ "old": old_version, "new": new_version, "difference": difference }),
            );
        } else {
            output::line(format_args!(
                "{owner}/{name}: from {} to {}",
                describe_version(&old_version),
                describe_version(&new_version)
            ));
            print(&difference);
        }
        let times = [self.new.as_deref(), recorded_until];
        self.proof.write_at(client, ProofOf::Table { owner, name }, started_ms, times).await
    }
}

/// Reads the version that is in force on a day.
async fn read(
    client: &Client,
    (owner, name): (&str, &str),
    day: Option<&str>,
    recorded_until: Option<&str>,
) -> anyhow::Result<(TableVersion, Rows)> {
    let (version, file) =
        published::fetch_version_in_force(client, (owner, name), day, recorded_until).await?;
    let contents = Contents::read(&file, name, &version.source);
    let contents = contents.map_err(|error| published::unreadable_failure(&version, error))?;
    Ok((version, contents.into()))
}

fn describe_version(version: &TableVersion) -> String {
    format!("{} (in force from {})", version.label, version.effective)
}

/// If either version has no unique key, removes the rows without a code (such as a tariff's
/// subtitles) from both. Returns the number of rows removed from each version.
fn drop_subtitles(mut versions: [&mut Rows; 2], key: &[String]) -> [usize; 2] {
    let mut lacks_unique_key = false;
    for rows in &mut versions {
        let mut key = key.to_vec();
        match_headings(&mut key, &rows.columns);
        lacks_unique_key |= match key.first() {
            Some(first) => {
                rows.code_column = rows.columns.iter().position(|it| it == first);
                rows.index_by(&key).is_err()
            }
            None => default_key(rows, rows).is_err(),
        };
    }
    if lacks_unique_key { versions.map(Rows::drop_rows_without_code) } else { [0; 2] }
}

/// Compares the rows of two versions.
///
/// # Errors
/// If the key is not unique.
fn compare(mut old: Rows, new: &Rows, mut key: Vec<String>) -> anyhow::Result<Difference> {
    match_headings(&mut old.columns, &new.columns);
    match_headings(&mut key, &new.columns);
    let old = &old;
    let key = if key.is_empty() { default_key(old, new)? } else { key };
    let before = old.index_by(&key)?;
    let after = new.index_by(&key)?;
    let columns_only_in = |one: &Rows, other: &Rows| {
        one.columns.iter().filter(|it| !other.columns.contains(it)).cloned().collect()
    };
    let mut difference = Difference {
        added_columns: columns_only_in(new, old),
        removed_columns: columns_only_in(old, new),
        key,
        ..Difference::default()
    };
    for key in before.keys().chain(after.keys()).collect::<BTreeSet<_>>() {
        match (before.get(key), after.get(key)) {
            (Some(row), None) => difference.removed.push(old.fields(row)),
            (None, Some(row)) => difference.added.push(new.fields(row)),
            (Some(previous), Some(current)) => {
                let previous = old.fields(previous);
                let mut current = new.fields(current);
                let fields = previous.into_iter().filter_map(|(column, previous)| {
                    let current = current.remove(&column)?;
                    (previous != current).then_some((column, [previous, current]))
                });
                let fields: BTreeMap<_, _> = fields.collect();
                if !fields.is_empty() {
                    let key = key.iter().map(|it| (*it).to_owned()).collect();
                    difference.changed.push(ChangedRow { key, fields });
                }
            }
            (None, None) => {}
        }
    }
    Ok(difference)
}

/// Gives each of `names` the spelling that it has in `headings`, if the two differ only in case,
/// accents or spaces. For example, `CODE` becomes `code`.
fn match_headings(names: &mut [String], headings: &[String]) {
    let folded: Vec<String> = headings.iter().map(|heading| fold(heading)).collect();
    for index in 0..names.len() {
        let name = fold(&names[index]);
        let match_index = folded.iter().position(|it| !name.is_empty() && *it == name);
        let heading =
            match_index.map(|match_index| &headings[match_index]).filter(|it| !names.contains(it));
        if let Some(heading) = heading.filter(|_| !headings.contains(&names[index])) {
            names[index].clone_from(heading);
        }
    }
}

/// Returns a column whose values are unique in both versions: the code column if possible, and
/// otherwise the first such column.
fn default_key(old: &Rows, new: &Rows) -> anyhow::Result<Vec<String>> {
    let is_unique = |column: &&String| {
        let key = std::slice::from_ref(*column);
        old.index_by(key).is_ok() && new.index_by(key).is_ok()
    };
    let unique_column = new
        .code_column
        .iter()
        .map(|index| &new.columns[*index])
        .chain(&new.columns)
        .find(is_unique);
    unique_column
        .map(|column| vec![column.clone()])
        .context("no column has unique values: specify the key columns with --key")
}

impl Rows {
    /// Removes the rows listed in `non_data_rows` and the rows with an empty code. Returns how many
    /// were removed.
    fn drop_rows_without_code(&mut self) -> usize {
        let non_data_rows = std::mem::take(&mut self.non_data_rows);
        let mut positions = 0..;
        let should_drop = |row: &mut Vec<String>| {
            positions.next().is_some_and(|index| non_data_rows.binary_search(&index).is_ok())
                || self.code_column.is_some_and(|index| row[index].is_empty())
        };
        self.rows.extract_if(.., should_drop).count()
    }

    /// Indexes the rows by their values in the `key` columns. Identical rows count once.
    fn index_by(&self, key: &[String]) -> anyhow::Result<BTreeMap<Vec<&str>, &[String]>> {
        let column_index = |column: &String| {
            let column_index = self.columns.iter().position(|it| it == column);
            column_index
                .with_context(|| format!("column {column:?} is missing from one or both versions"))
        };
        let key_columns: Vec<usize> =
            key.iter().map(column_index).collect::<anyhow::Result<_>>()?;
        let mut rows = BTreeMap::new();
        for row in &self.rows {
            let fields: Vec<&str> = key_columns.iter().map(|index| row[*index].as_str()).collect();
            if rows.insert(fields.clone(), row.as_slice()).is_some_and(|other| other != row) {
                let key = key.join(",");
                let fields = fields.join(",");
                bail!("more than one row has {key} = {fields}: specify more columns with --key");
            }
        }
        Ok(rows)
    }

    fn fields(&self, row: &[String]) -> BTreeMap<String, String> {
        self.columns.iter().cloned().zip(row.iter().cloned()).collect()
    }
}

fn print(difference: &Difference) {
    let Difference { key, added_columns, removed_columns, added, removed, changed } = difference;
    for (label, columns) in [("added", added_columns), ("removed", removed_columns)] {
        if !columns.is_empty() {
            output::line(format_args!("{label} columns: {}", columns.join(", ")));
        }
    }
    for (sign, rows) in [("-", removed), ("+", added)] {
        for row in rows {
            let first = key.iter().filter_map(|column| row.get(column));
            let rest =
                row.iter().filter(|(column, _)| !key.contains(column)).map(|(_, value)| value);
            let fields: Vec<&str> = first.chain(rest).map(String::as_str).collect();
            output::line(format_args!("{sign} {}", fields.join(" | ")));
        }
    }
    for ChangedRow { key, fields } in changed {
        let fields =
            fields.iter().map(|(column, [old, new])| format!("{column} {old:?} -> {new:?}"));
        let fields: Vec<String> = fields.collect();
        output::line(format_args!("~ {} | {}", key.join(" | "), fields.join(", ")));
    }
    let added = added.len();
    let removed = removed.len();
    let changed = changed.len();
    output::line(format_args!("{added} added, {removed} removed, {changed} changed"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn difference(old: &str, new: &str, key: &[&str]) -> anyhow::Result<Difference> {
        let key: Vec<_> = key.iter().map(|it| (*it).to_owned()).collect();
        let read = |text: &str| Contents::read(text.as_bytes(), "duties", "").map(Rows::from);
        let mut old = read(old)?;
        let mut new = read(new)?;
        drop_subtitles([&mut old, &mut new], &key);
        compare(old, &new, key)
    }

    #[test]
    fn a_new_code_is_detected_in_a_table_with_row_numbers_or_subtitles() {
        for (old, key) in
            [("nr,code\n1,0101\n", &[][..]), ("hts,text\n,Other\n,Other\n0101,Horses\n", &["HTS"])]
        {
            let diff = difference(old, &old.replace("0101", "0102"), key).unwrap();
            assert_eq!((diff.added.len(), diff.removed.len()), (1, 1));
        }
    }

    #[test]
    fn a_version_in_another_format_has_the_same_rows() {
        let old = "Duties of 2026\n\nCODE;Descripción\n0101;Horses\n0102;Cattle\n";
        let new =
            r#"[{"code":"0101","descripcion":"Horses"},{"code":"0102","descripcion":"Cattle"}]"#;
        let same = Difference { key: vec!["code".into()], ..Difference::default() };
        assert_eq!(difference(old, new, &["Code"]).unwrap(), same);
    }

    #[test]
    fn rows_are_matched_by_key_regardless_of_position() {
        let old = "section,code,duty\nI,0101,5\nI,0102,10\nI,0103,0\n";
        let new = "code;section;duty;unit\n0104;I;7;kg\n0102;I;12;kg\n0101;I;5;kg\n";
        let diff = difference(old, new, &[]).unwrap();
        assert_eq!(
            (&diff.key[..], &diff.added_columns[..]),
            (&["code".into()][..], &["unit".into()][..])
        );
        assert_eq!((diff.added.len(), &diff.added[0]["code"][..]), (1, "0104"));
        assert_eq!((diff.removed.len(), &diff.removed[0]["code"][..]), (1, "0103"));
        let duty = BTreeMap::from([("duty".into(), ["10".into(), "12".into()])]);
        assert_eq!(diff.changed, [ChangedRow { key: vec!["0102".into()], fields: duty }]);
    }

    #[test]
    fn identical_rows_count_once() {
        let diff = difference("code,duty\n0101,5\n0101,5\n", "code,duty\n0101,5\n", &[]).unwrap();
        assert_eq!(diff, Difference { key: vec!["code".into()], ..Difference::default() });
    }

    #[test]
    fn a_missing_or_non_unique_key_is_refused() {
        let table = "from,to,rate\nUYU,USD,1\nUYU,EUR,1\nBRL,USD,1\n";
        let refused = |key: &[&str]| difference(table, table, key).unwrap_err().to_string();
        assert!(refused(&["from"]).contains("more than one row has from = UYU"));
        assert!(refused(&["form"]).contains("column \"form\" is missing"));
        assert!(refused(&[]).contains("--key"));
        let same = difference(table, table, &["from", "to"]).unwrap();
        assert!(same.added.is_empty() && same.removed.is_empty() && same.changed.is_empty());
    }
}
