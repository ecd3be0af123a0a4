//! `precinto model table`: writes the feature table, for training with other software. The table's
//! *lineage* (`table.json`) records the data from which it was built.

use std::{
    fs::{self, DirBuilder, File},
    io::{BufRead, BufReader},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use clap::Args;
use precinto_analytics::{
    Currency, FEATURES, Feature, Features, Row,
    card::{Data, Warning},
};
use precinto_client::{Client, types::ResultsQuery};
use precinto_protocol::{cbor, hash::sha256, proof::trace::Manifest};
use precinto_server::keyfile;
use serde::{Deserialize, Serialize};

use super::{
    data::{self, Query, TRAINING_RESULTS},
    window::{WindowOption, months_from},
    write_file,
};
use crate::{
    commands::record::digest,
    coverage::describe_missing,
    exit::Failure,
    input,
    output::{
        self,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

const TABLE_FILE: &str = "features.csv";
const WEIGHTS_FILE: &str = "weights.csv";
const LINEAGE_FILE: &str = "table.json";
const MANIFEST_FILE: &str = "manifest.cbor";

/// The columns before the features.
const KEY_COLUMNS: [&str; 6] = ["member", "record", "line", "day", "holdout", "label"];

/// Maximum size of the lineage or the manifest, which allows about 30 million records.
const MAX_BYTES: usize = 2 * 1024 * 1024 * 1024;

/// The content of `table.json`.
#[derive(Serialize, Deserialize)]
pub(super) struct Lineage {
    pub(super) feature_version: u64,
    /// The months of the table's window; `None` if the table has all results.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) window: Option<u16>,
    /// The first month of that window when the table was written, `YYYY-MM`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) first_month: Option<String>,
    features: Vec<String>,
    rows: u64,
    /// SHA-256 of `features.csv`.
    pub(super) sha256: String,
    /// SHA-256 of `weights.csv`; a table of feature version 1 has no weights.
    #[serde(skip_serializing_if = "Option::is_none")]
    weights_sha256: Option<String>,
    /// The currency of the features that are monetary amounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) currency: Option<Currency>,
    /// Warnings about missing exchange rates and HS correlation tables.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<Warning>,
    manifest_root: String,
    /// Start of the test period. If a row's control result became known at or after this time, the
    /// row has the value 1 in the column `holdout`.
    pub(super) test_from_ms: Option<u64>,
    pub(super) data: Data,
    /// A description of the records that were missing when the table was written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) incomplete: Option<String>,
}

/// Formats feature values as CSV cells. A missing value is empty.
pub(crate) fn cells(features: &Features) -> impl Iterator<Item = String> {
    features.iter().map(|it| if it.is_nan() { String::new() } else { it.to_string() })
}

/// Options of `model table`.
#[derive(Debug, Args)]
pub struct WriteTable {
    /// New directory for features.csv, weights.csv, table.json and manifest.cbor
    directory: PathBuf,
    #[command(flatten)]
    window: WindowOption,
    /// Continue even if some partners' results have not arrived yet
    #[arg(long)]
    incomplete: bool,
    /// Also write the rows as features.xlsx, for a spreadsheet
    #[arg(long)]
    xlsx: bool,
}

pub(super) async fn write(client: &Client, options: WriteTable, json: bool) -> anyhow::Result<()> {
    let directory = &options.directory;
    let name = directory.display();
    let is_empty =
        fs::read_dir(directory).map_or(!directory.exists(), |mut it| it.next().is_none());
    ensure!(
        is_empty,
        Failure::failed("not-empty", format!("{name} is not empty"), "specify a new directory")
    );
    let coverage = TRAINING_RESULTS.wait(client, options.incomplete).await?;
    let today = data::today()?;
    let window = options.window.get(&coverage);
    let months = months_from(window.first_month(today));
    let query = Query::new(ResultsQuery { export: true, ..ResultsQuery::default() }, months);
    let mut inputs = data::read(client, query, Some(&coverage), json).await?;
    data::backdate(&mut inputs);
    let training_set = data::training_set(client, (window, inputs), &[], usize::MAX).await?;
    let used_agreements = coverage.sources.iter().map(|it| (it.member.as_str(), &it.agreement));
    data::check_agreements(client, used_agreements).await?;

    let created = DirBuilder::new().recursive(true).mode(0o700).create(directory);
    created.with_context(|| format!("cannot create {name}"))?;
    let table = directory.join(TABLE_FILE);
    let rows = training_set.rows();
    if options.xlsx {
        // Write the spreadsheet first, so that the directory stays empty if the table is too large
        // for a sheet.
        write_rows(&rows, &table.with_extension("xlsx"))?;
    }
    write_rows(&rows, &table).with_context(|| format!("cannot write {}", table.display()))?;
    let weights = rows.iter().map(|it| format!("{}\n", it.weight as f32));
    let weights = ["weight\n".to_owned()].into_iter().chain(weights).collect::<String>();
    write_file(&directory.join(WEIGHTS_FILE), weights.as_bytes())?;
    let row_count = rows.len() as u64;
    let manifest = Manifest { seed: keyfile::random(), records: training_set.records() };
    write_file(&directory.join(MANIFEST_FILE), &cbor::encode(&manifest))?;
    let lineage = Lineage {
        feature_version: window.feature_version(),
        window: window.months(),
        first_month: window.months().map(|_| window.first_month(today).to_string()),
        features: FEATURES.map(|it| it.name.to_owned()).into(),
        rows: row_count,
        sha256: digest(&mut File::open(&table)?)?.0.to_hex(),
        weights_sha256: Some(sha256(&[weights.as_bytes()]).to_hex()),
        currency: training_set.currency(),
        warnings: training_set.warnings(),
        manifest_root: manifest.root().context("the node returned a record twice")?.to_hex(),
        test_from_ms: training_set.test_from_ms(),
        data: training_set.data_summary(),
        incomplete: describe_missing(&coverage),
    };
    // Write this file last, so that an incomplete directory is never accepted as a table.
    write_file(&directory.join(LINEAGE_FILE), &serde_json::to_vec_pretty(&lineage)?)?;
    if json {
        output::json(&lineage);
    } else {
        output::line(format_args!(
            "{name}: {row_count} rows of {} control results{}\n\
             The table is not encrypted, and erasing a record does not remove its rows. \
             Delete the table after the import.",
            manifest.records.len(),
            window
                .months()
                .map_or_else(String::new, |it| format!(", from a window of {it} months"))
        ));
    }
    Ok(())
}

fn write_rows(rows: &[Row<'_>], path: &Path) -> anyhow::Result<()> {
    let (destination, out) = Destination::open(Some(path), is_xlsx(path))?;
    let headings = KEY_COLUMNS.into_iter().chain(FEATURES.map(|it| it.name));
    let is_numeric = |heading: &str| !matches!(heading, "member" | "record" | "day");
    let columns = headings.map(|heading| (heading, is_numeric(heading)));
    let mut table = TableWriter::new(out, is_xlsx(path), columns)?;
    for row in rows {
        let keys = [
            row.record.owner.clone(),
            row.record.id.to_string(),
            row.line.map(|it| it.to_string()).unwrap_or_default(),
            row.day.to_string(),
            u8::from(row.is_holdout).to_string(),
            u8::from(row.label).to_string(),
        ];
        table.row(keys.into_iter().chain(cells(row.features)))?;
    }
    table.finish()?;
    destination.publish()
}

/// Returns the features of each row of a table that [`read`] has checked.
pub(super) fn features(
    directory: &Path,
) -> anyhow::Result<impl Iterator<Item = anyhow::Result<Features>>> {
    let parse = |line: std::io::Result<String>| {
        let mut features = [f32::NAN; FEATURES.len()];
        for (value, cell) in features.iter_mut().zip(line?.split(',').skip(KEY_COLUMNS.len())) {
            if !cell.is_empty() {
                *value = cell.parse()?;
            }
        }
        Ok(features)
    };
    Ok(BufReader::new(File::open(directory.join(TABLE_FILE))?).lines().skip(1).map(parse))
}

/// Reads a table's lineage and manifest. Checks that the manifest and `features.csv` match the
/// digests in the lineage.
pub(super) fn read(directory: &Path) -> anyhow::Result<(Lineage, Manifest)> {
    let invalid = |file: &str, problem: &dyn std::fmt::Display| {
        let message = format!("{}: {problem}", directory.join(file).display());
        Failure::failed(
            "invalid-table",
            message,
            "write the table again with `precinto model table`",
        )
    };
    let lineage =
        serde_json::from_slice(&input::read_all(&directory.join(LINEAGE_FILE), MAX_BYTES)?);
    let lineage: Lineage = lineage.map_err(|error| invalid(LINEAGE_FILE, &error))?;
    let unknown_version = "the table uses an unknown feature version";
    ensure!(
        Feature::for_version(lineage.feature_version).is_some(),
        invalid(LINEAGE_FILE, &unknown_version)
    );
    let digest_mismatch = format!("the file does not match its digest in {LINEAGE_FILE}");
    let manifest = cbor::decode(&input::read_all(&directory.join(MANIFEST_FILE), MAX_BYTES)?);
    let manifest: Manifest = manifest.map_err(|error| invalid(MANIFEST_FILE, &error))?;
    let root = manifest.root().map(|it| it.to_hex());
    ensure!(
        root.as_ref() == Some(&lineage.manifest_root),
        invalid(MANIFEST_FILE, &digest_mismatch)
    );
    let mut table =
        File::open(directory.join(TABLE_FILE)).map_err(|error| invalid(TABLE_FILE, &error))?;
    ensure!(
        digest(&mut table)?.0.to_hex() == lineage.sha256,
        invalid(TABLE_FILE, &digest_mismatch)
    );
    Ok((lineage, manifest))
}
