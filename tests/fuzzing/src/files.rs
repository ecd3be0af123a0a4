//! Files that users supply: tables, workbooks, mappings, models and backups.

use std::{
    fs,
    io::{Cursor, Write},
};

use minicbor::bytes::ByteVec;
use precinto_admin::setup::backup;
use precinto_analytics::{FEATURES, MAX_DEPTH, Model, classifier::AnyCard};
use precinto_import::{Error, Mapping, aeo, records, tables};
use precinto_protocol::{
    cbor,
    commitment::RecordType,
    hash::{sha256, tagged},
    tables::TableKind,
};
use precinto_tabular::{MAX_COLUMNS, Options};
use zip::{CompressionMethod, ZipWriter, write::SimpleFileOptions};

/// Separates the parts of an input: a form feed.
const BREAK: u8 = 0x0c;

/// Returns the named files of an input. A target packs them itself, because a mutation would break
/// an archive's checksums.
fn parts(bytes: &[u8]) -> impl Iterator<Item = (&str, &[u8])> {
    bytes.split(|it| *it == BREAK).filter_map(|part| {
        let end = part.iter().position(|it| *it == b'\n')?;
        Some((str::from_utf8(&part[..end]).ok()?, &part[end + 1..]))
    })
}

/// Checks that rows come in order and fit the headings.
fn rows(file: &[u8]) {
    let _ = precinto_tabular::read::<_, Error>(
        Cursor::new(file),
        &Options::default(),
        |heading| heading == "code",
        |head| Ok((head.headings.len(), head.line)),
        |(width, line), row| {
            assert!(row.cells.len() == *width && *width <= MAX_COLUMNS && row.line >= *line);
            assert!(
                row.struck_columns
                    .iter()
                    .chain(&row.copied_columns)
                    .all(|at| !row.cells[*at].is_empty())
            );
            *line = row.line;
            Ok(())
        },
    );
}

/// Reads a file of any format. A node loads every code of a table that may be published.
pub(crate) fn table(file: &[u8]) {
    rows(file);
    let _ = precinto_tabular::json_documents(file);
    let choices = tables::Choices::default();
    let _ = tables::prepare(file, (TableKind::Correlation, "correlation", "1"), &choices);
    for name in ["hs", "places", "currencies", "threats"] {
        let list = tables::List::of(TableKind::Labels, name).expect("the table checks records");
        let prepared = tables::prepare(file, (TableKind::Labels, name, "2022"), &choices);
        let good = prepared.ok().filter(|it| it.table.refusal().is_none());
        let layout = good.as_ref().and_then(|it| it.layout.as_ref());
        let loaded =
            tables::load(file, list, "2022", layout).map(|it| it.codes).unwrap_or_default();
        assert!(loaded.iter().all(|it| !it.contains(' ')), "a node separates codes by spaces");
        assert!(good.is_none_or(|it| loaded.is_superset(&it.table.codes)));
    }
}

/// Reads the XLSX or ODS workbook that has these parts, or the XLS workbook that has these records.
pub(crate) fn workbook(bytes: &[u8]) {
    if bytes.starts_with(b"\x09\x08") {
        let written = cfb::CompoundFile::create(Cursor::new(Vec::new())).and_then(|mut file| {
            file.create_stream("Workbook")?.write_all(bytes)?;
            Ok(file.into_inner())
        });
        return rows(written.expect("writing to memory cannot fail").get_ref());
    }
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let stored = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    for (name, content) in parts(bytes) {
        if zip.start_file(name, stored).is_err() {
            return;
        }
        zip.write_all(content).expect("writing to memory cannot fail");
    }
    rows(zip.finish().expect("writing to memory cannot fail").get_ref());
}

/// Applies a mapping, in TOML or JSON, to the table that follows it. Rows must survive the
/// serialization that the decoder process uses.
pub(crate) fn mapping(bytes: &[u8]) {
    let Some(end) = bytes.iter().position(|it| *it == BREAK) else { return };
    let text = String::from_utf8_lossy(&bytes[..end]);
    let file = &bytes[end + 1..];
    let Ok(mapping) = toml::from_str::<Mapping>(&text).or_else(|_| serde_json::from_str(&text))
    else {
        return;
    };
    for row in aeo::List::read(Cursor::new(file), &mapping, true).into_iter().flat_map(|it| it.rows)
    {
        let sent = serde_json::to_vec(&row).expect("a row can be encoded");
        assert_eq!(serde_json::from_slice(&sent).ok(), Some(row));
    }
    let mut seen = 0;
    let summary =
        records::read::<Error>(Cursor::new(file), RecordType::ControlResult, &mapping, |record| {
            seen += record.map_or_else(|it| it.lines, |it| it.lines).len() as u64;
            Ok(())
        });
    assert!(summary.ok().is_none_or(|it| it.rows == seen), "a row was dropped");
}

/// An accepted model gives a probability and finite reasons.
pub(crate) fn model(bytes: &[u8]) {
    let _ = AnyCard::read(&String::from_utf8_lossy(bytes));
    let Ok(model) = Model::read(bytes) else { return };
    let model = model.overall();
    assert!(model.depth() <= MAX_DEPTH);
    for value in [f32::NAN, -1.0, 0.3, 20.0] {
        let features = [value; FEATURES.len()];
        assert!((0.0..=1.0).contains(&model.predict(&features)));
        assert!(model.contributions(&features).iter().all(|it| it.is_finite()));
    }
}

/// Checks the input as a backup, and as the content of a backup of each format. A check leaves no
/// file behind.
pub(crate) fn backup(bytes: &[u8]) {
    let first =
        cbor::encode(&(tagged("precinto/node-backup", &[bytes]), ByteVec::from(bytes.to_vec())));
    let directory = tempfile::tempdir().expect("a temporary directory");
    let file = directory.path().join("backup");
    for content in [bytes, &first, &archive(bytes)] {
        fs::write(&file, content).expect("the directory is ours");
        if let Ok((description, checks)) = backup::check(&file, None, &[], directory.path()) {
            assert_eq!(description.channels.len(), checks.len());
        }
        assert_eq!(fs::read_dir(&directory).expect("the directory is ours").count(), 1);
    }
}

fn archive(bytes: &[u8]) -> Vec<u8> {
    let line =
        |(name, content): (&str, &[u8])| format!("{}  {name}\n", sha256(&[content]).to_hex());
    let manifest: String = parts(bytes).map(line).collect();
    let mut tar = tar::Builder::new(Vec::new());
    for (name, content) in parts(bytes).chain([("SHA256SUMS", manifest.as_bytes())]) {
        let mut header = tar::Header::new_gnu();
        // `set_path` would refuse the names that the reader must refuse.
        header.as_old_mut().name.iter_mut().zip(name.bytes()).for_each(|(to, byte)| *to = byte);
        header.set_size(content.len() as u64);
        header.set_cksum();
        tar.append(&header, content).expect("writing to memory cannot fail");
    }
    tar.into_inner().expect("writing to memory cannot fail")
}
