//! `record find --export --output`: writes complete records as a table that `record import` can
//! read.

use std::{
    fs::File,
    io::{BufRead, BufReader, BufWriter, Seek, Write},
    path::PathBuf,
};

use anyhow::{Context, ensure};
use precinto_client::types::KeptRecord;
use precinto_import::records::{Export, ExportedRow};
use precinto_records::RecordType;

use crate::{
    exit::Failure,
    output::{
        self,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

const SPOOL_ERROR: &str = "cannot write to the temporary directory";

pub(super) struct RecordTable {
    file: PathBuf,
    destination: Destination,
    out: Box<dyn Write + Send>,
    export: Export,
    /// An anonymous temporary file that buffers the rows until all columns are known.
    spool: BufWriter<File>,
    record_count: usize,
    omitted_count: usize,
}

impl RecordTable {
    pub(super) fn create(file: PathBuf, record_type: RecordType) -> anyhow::Result<RecordTable> {
        let is_csv = file.extension().is_some_and(|it| it.eq_ignore_ascii_case("csv"));
        let message = format!("{} does not end in .xlsx or .csv", file.display());
        ensure!(
            is_csv || is_xlsx(&file),
            Failure::usage("bad-file", message, "for JSON Lines, omit --output")
        );
        let (destination, out) = Destination::open(Some(&file), !is_csv)?;
        let spool = BufWriter::new(tempfile::tempfile().context(SPOOL_ERROR)?);
        let export = Export::new(record_type);
        Ok(RecordTable { file, destination, out, export, spool, record_count: 0, omitted_count: 0 })
    }

    pub(super) fn add(&mut self, record: &KeptRecord) -> anyhow::Result<()> {
        let Some(document) = record.record.as_ref().filter(|_| record.withdrawn.is_none()) else {
            self.omitted_count += 1;
            return Ok(());
        };
        for row in self.export.rows(serde_json::from_str(document.get())?) {
            writeln!(self.spool, "{}", serde_json::to_string(&row)?).context(SPOOL_ERROR)?;
        }
        self.record_count += 1;
        Ok(())
    }

    /// Writes the table, and returns the number of its records.
    pub(super) fn finish(mut self, json: bool) -> anyhow::Result<usize> {
        self.spool.rewind().context(SPOOL_ERROR)?;
        let columns = self.export.columns();
        let mut table = TableWriter::new(self.out, is_xlsx(&self.file), columns.iter().copied())?;
        for line in BufReader::new(self.spool.get_ref()).lines() {
            let row: ExportedRow = serde_json::from_str(&line?)?;
            table.row(columns.iter().map(|(name, _)| row.get(*name).map_or("", String::as_str)))?;
        }
        table.finish()?;
        self.destination.publish()?;
        let file = self.file.display().to_string();
        let record_count = self.record_count;
        let omitted_count = self.omitted_count;
        if omitted_count > 0 {
            output::notice(format_args!(
                "Left out {omitted_count} records that are withdrawn or have no document at this node"
            ));
        }
        if json {
            output::json(
                &serde_json::json!({ "file": file, "records": record_count, "omitted": omitted_count }),
            );
        }
        Ok(record_count)
    }
}
