//! Synthetic data: the command `precinto sample`, and the demo data of `network run --samples`
//! ([`load()`]).

mod agreements;
mod documents;
mod load;
pub mod logins;
mod model;
mod notices;
mod operators;
mod records;
mod story;
mod tables;

use std::{
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use clap::{Args, builder::PossibleValuesParser};
use precinto_protocol::aeo::Date;
use precinto_sample::{Options, Sample, SampleError, Shape, write_sample};

pub use self::{load::load, story::has_example};
use super::aeo::import;
use crate::{exit::Failure, input::parse_date, output};

/// The sample's file of operators, for `precinto aeo import`.
const OPERATORS_FILE: &str = "operators.jsonl";

/// The value of `--shape` that selects every [`Shape`]: a pattern of real data that a sample can
/// imitate.
const ALL_SHAPES: &str = "all";

/// Generate synthetic operators, declarations, control results and X-ray images for an
/// administration. The same options always produce the same files. The data describes no real
/// operator, container or person
#[derive(Debug, Args)]
pub struct SampleArgs {
    /// Output directory for the JSON Lines files and the images; must be new or empty
    folder: PathBuf,
    /// Administration whose border the sample data simulates
    #[arg(long, default_value = "uy-dna")]
    member: String,
    /// Random seed; a different seed generates different data
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Number of control results; each belongs to one of the declarations
    #[arg(long, default_value_t = 1000)]
    control_results: u64,
    /// Number of declarations; default: ten for each control result
    #[arg(long)]
    declarations: Option<u64>,
    /// Number of X-ray images, each with its record
    #[arg(long, default_value_t = 20)]
    images: u64,
    /// First day, YYYY-MM-DD; default: one year before the last day
    #[arg(long, value_parser = parse_date)]
    from: Option<Date>,
    /// Day after the last day; default: today
    #[arg(long, value_parser = parse_date)]
    until: Option<Date>,
    /// Imitate a pattern that occurs in real data; may be repeated. Specify the same shapes for all
    /// members, because each shape decides how it affects a member: unequal-hit-rates affects each
    /// member differently, and details-with-findings affects only Uruguay
    #[arg(long = "shape", value_name = "NAME", value_parser = shape_names())]
    shapes: Vec<String>,
}

fn shape_names() -> PossibleValuesParser {
    PossibleValuesParser::new(Shape::ALL.map(Shape::name).into_iter().chain([ALL_SHAPES]))
}

fn today() -> Date {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    Date::of_ms(now.map_or(0, |now| now.as_millis() as u64))
}

impl SampleArgs {
    /// Writes the files.
    pub fn run(self, json: bool) -> anyhow::Result<()> {
        let until = self.until.unwrap_or_else(today);
        let options = Options {
            seed: self.seed,
            member: self.member,
            from: self.from.unwrap_or(Date(until.0.saturating_sub(365))),
            until,
            declarations: self.declarations.unwrap_or(self.control_results.saturating_mul(10)),
            control_results: self.control_results,
            images: self.images,
        };
        let is_chosen =
            |shape: &Shape| self.shapes.iter().any(|it| it == shape.name() || it == ALL_SHAPES);
        let shapes: Vec<Shape> = Shape::ALL.into_iter().filter(is_chosen).collect();
        let sample =
            Sample::new(options).map_err(sample_failure)?.with_shapes(&shapes).with_conveyances();
        let manifest = write_sample(&sample, &self.folder).map_err(sample_failure)?;
        if json {
            output::json(&manifest);
            return Ok(());
        }
        let folder = self.folder.display();
        output::line(format_args!(
            "{folder}: {} operators, {} declarations, {} control results, {} images; manifest.json describes what \
             a model should find\n\
             To load the data, run: precinto aeo import {folder}/operators.jsonl\n\
             \x20                      precinto record file control-result {folder}/control-results.jsonl",
            manifest.operators, manifest.declarations, manifest.control_results, manifest.images
        ));
        Ok(())
    }
}

/// Returns the directory of a member's sample in a local network.
pub fn member_sample_dir(network: &Path, member: &str) -> PathBuf {
    network.join("samples").join(member)
}

/// Returns two strings for the first operator in a member's sample: its scheme with its identifier,
/// and its authorization number.
pub fn first_operator(network: &Path, member: &str) -> Option<(String, String)> {
    import::first_operator_and_number(&member_sample_dir(network, member).join(OPERATORS_FILE))
}

fn sample_failure(error: SampleError) -> Failure {
    Failure::failed(error.code(), error.to_string(), "see `precinto sample --help`")
}

#[cfg(test)]
mod tests {
    use precinto_import::{Mapping, aeo::List};
    use precinto_sample::write;

    use super::*;

    #[test]
    fn the_sample_operator_file_has_no_invalid_rows() {
        let folder = tempfile::tempdir().unwrap();
        let from = Date(20_000);
        let until = Date(20_365);
        let seed = 1;
        let member = "cl-sna".into();
        let options =
            Options { seed, member, from, until, declarations: 0, control_results: 0, images: 0 };
        let operators = write(options, folder.path()).unwrap().operators;
        let file = crate::reading::open(&folder.path().join(OPERATORS_FILE)).unwrap();
        let list = List::read(file, &Mapping::default(), false).unwrap();
        assert_eq!((list.rows.len() as u64, list.invalid_row_count()), (operators, 0));
    }
}
