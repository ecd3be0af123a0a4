//! Writes a sample as files.

use std::{
    fs::{self, File},
    io::{self, BufWriter, Write},
    path::Path,
};

use serde::Serialize;

use crate::{Options, PlantedPattern, RepeatOffender, Sample, SampleError, Scan};

/// Summary of a sample's files. It is stored next to them as `manifest.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Manifest {
    /// Seed of the sample.
    pub seed: u64,
    /// Id of the member for which the records were generated.
    pub member: String,
    /// The first day of the period (`YYYY-MM-DD`).
    pub from: String,
    /// The day after the last day of the period.
    pub until: String,
    /// Names of the sample's *shapes*: the traits of real data that it imitates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shapes: Vec<&'static str>,
    /// Number of AEOs in `operators.jsonl`, which has the format of `precinto aeo import`.
    pub operators: u64,
    /// Number of documents in `declarations.jsonl`.
    pub declarations: u64,
    /// Number of irregular declarations, which `truth.jsonl` lists. Use that file to evaluate a
    /// model, never to train it.
    pub irregular: u64,
    /// Number of documents in `control-results.jsonl`.
    pub control_results: u64,
    /// Number of documents in `corrections.jsonl`. They are new versions of some control results,
    /// and must be filed after the original versions.
    pub corrections: u64,
    /// Number of documents in `reference-data.jsonl`. Their files are in `images`, named by their
    /// digests.
    pub images: u64,
    /// Patterns that the generator put into the control results on purpose, for a model to find.
    pub planted: Vec<PlantedPattern>,
    /// Planted operators whose consignments are irregular more often, whatever the goods.
    pub repeat_offenders: Vec<RepeatOffender>,
}

/// Generates a sample and writes it to a directory, which is created if necessary. The output
/// consists of the files described in [`Manifest`], the `images` directory, and `manifest.json`.
/// The same options produce the same bytes.
///
/// # Errors
/// Any error of [`Sample::new`]. Also fails if the directory is not empty, or cannot be written to.
pub fn write(options: Options, folder: &Path) -> Result<Manifest, SampleError> {
    write_sample(&Sample::new(options)?, folder)
}

/// Like [`write()`], but takes a prepared sample. If the sample has exchange rates, also writes
/// them to `exchange-rates.csv`.
///
/// # Errors
/// If the directory is not empty, or cannot be written to.
pub fn write_sample(sample: &Sample, folder: &Path) -> Result<Manifest, SampleError> {
    write_with_scans(sample, sample.scans(), folder)
}

/// Like [`write()`], but takes the scans from [`Sample::demo_scans`]. Also writes the control
/// results of those scans to `confirmations.jsonl`.
///
/// # Errors
/// If the directory is not empty, or cannot be written to.
pub fn write_demo(sample: &Sample, folder: &Path) -> Result<Manifest, SampleError> {
    let mut confirmations = Vec::new();
    let scans = sample.demo_scans().inspect(|it| confirmations.extend(it.confirmation.clone()));
    let manifest = write_with_scans(sample, scans, folder)?;
    write_json_lines(folder, "confirmations", confirmations.into_iter().map(Ok))
        .map_err(|error| SampleError::Files { folder: folder.into(), error })?;
    Ok(manifest)
}

fn write_with_scans(
    sample: &Sample,
    scans: impl Iterator<Item = Scan>,
    folder: &Path,
) -> Result<Manifest, SampleError> {
    let file_error = |error| SampleError::Files { folder: folder.into(), error };
    fs::create_dir_all(folder).map_err(file_error)?;
    if fs::read_dir(folder).map_err(file_error)?.next().is_some() {
        return Err(SampleError::NotEmpty(folder.into()));
    }
    write_files(sample, scans, folder).map_err(file_error)
}

fn write_files(
    sample: &Sample,
    scans: impl Iterator<Item = Scan>,
    folder: &Path,
) -> io::Result<Manifest> {
    let images = folder.join("images");
    fs::create_dir(&images)?;
    let scans = scans.map(|scan| {
        for (sha256, file) in [(scan.sha256, scan.image)].into_iter().chain(scan.other_views) {
            fs::write(images.join(sha256).with_extension("png"), file)?;
        }
        Ok(scan.record)
    });
    if let Some(rates) = sample.exchange_rates() {
        fs::write(folder.join("exchange-rates.csv"), rates)?;
    }
    let options = &sample.options;
    let manifest = Manifest {
        seed: options.seed,
        member: options.member.clone(),
        from: options.from.to_string(),
        until: options.until.to_string(),
        shapes: sample.shapes.iter().map(|it| it.name()).collect(),
        operators: write_json_lines(folder, "operators", sample.authorizations().map(Ok))?,
        declarations: write_json_lines(folder, "declarations", sample.declarations().map(Ok))?,
        irregular: write_json_lines(folder, "truth", sample.truth().map(Ok))?,
        control_results: write_json_lines(
            folder,
            "control-results",
            sample.control_results().map(Ok),
        )?,
        corrections: write_json_lines(folder, "corrections", sample.corrections().map(Ok))?,
        images: write_json_lines(folder, "reference-data", scans)?,
        planted: sample.planted_patterns(),
        repeat_offenders: sample.repeat_offenders(),
    };
    let text = serde_json::to_string_pretty(&manifest)? + "\n";
    fs::write(folder.join("manifest.json"), text)?;
    Ok(manifest)
}

/// Writes documents, one on each line, and counts them.
fn write_json_lines(
    folder: &Path,
    name: &str,
    mut documents: impl Iterator<Item = io::Result<String>>,
) -> io::Result<u64> {
    let mut file = BufWriter::new(File::create(folder.join(name).with_extension("jsonl"))?);
    let count = documents.try_fold(0, |count, document| {
        writeln!(file, "{}", document?)?;
        io::Result::Ok(count + 1)
    })?;
    file.flush()?;
    Ok(count)
}
