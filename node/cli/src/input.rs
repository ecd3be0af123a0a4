//! Parsing of dates in arguments, and size-limited reading of input files.

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read},
    path::Path,
};

use anyhow::{Context, ensure};
use precinto_protocol::aeo::Date;

/// Parses a date argument in the format `YYYY-MM-DD`.
///
/// # Errors
/// If the text is not a date, or the date is before 1970. The error names the expected format.
pub fn parse_date(text: &str) -> Result<Date, String> {
    Date::parse(text).ok_or_else(|| "expected a date as YYYY-MM-DD".into())
}

/// Reads the first `max_bytes` bytes of `file`, or of standard input if `file` is `-`.
///
/// # Errors
/// If the input cannot be read.
pub fn read(file: &Path, max_bytes: usize) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = open(file)?.take(max_bytes as u64).read_to_end(&mut bytes);
    read.with_context(|| format!("cannot read {}", file.display()))?;
    Ok(bytes)
}

fn open(file: &Path) -> anyhow::Result<Box<dyn Read>> {
    if file.as_os_str() == "-" {
        return Ok(Box::new(io::stdin()));
    }
    Ok(Box::new(File::open(file).with_context(|| format!("cannot read {}", file.display()))?))
}

/// Reads all of `file`, or of standard input if `file` is `-`.
///
/// # Errors
/// If the input cannot be read, or has more than `max_bytes` bytes.
pub fn read_all(file: &Path, max_bytes: usize) -> anyhow::Result<Vec<u8>> {
    read_with_line_limit(file, max_bytes, max_bytes)
}

/// Reads all of `file`, or of standard input if `file` is `-`. Fails as soon as a line is too long.
///
/// # Errors
/// If the input cannot be read, has more than `max_bytes` bytes, or has a line of more than
/// `max_line_bytes` bytes.
pub fn read_with_line_limit(
    file: &Path,
    max_bytes: usize,
    max_line_bytes: usize,
) -> anyhow::Result<Vec<u8>> {
    let name = file.display();
    let mut source = BufReader::new(open(file)?);
    let size = file.metadata().map_or(0, |it| it.len());
    let mut bytes = Vec::new();
    for line in 1_u64.. {
        let length = source.by_ref().take(max_line_bytes as u64 + 1).read_until(b'\n', &mut bytes);
        let length = length.with_context(|| format!("cannot read {name}"))?;
        ensure!(
            size.max(bytes.len() as u64) <= max_bytes as u64,
            "{name} has more than {max_bytes} bytes"
        );
        ensure!(
            length <= max_line_bytes,
            "line {line} of {name} has more than {max_line_bytes} bytes"
        );
        if length == 0 {
            break;
        }
    }
    Ok(bytes)
}
