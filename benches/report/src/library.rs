//! Time and memory of building X-ray training sets, with their targets.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::targets::thousands;

/// The results of `sdk/python/tests/measure_library.py`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TrainingSets {
    /// Each kind of build, with its runs on a tenth of the images and on all.
    pub builds: Vec<(String, [BuildRun; 2])>,
}

/// One run of `python -m precinto.library build`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct BuildRun {
    /// Number of images in the set.
    pub images: usize,
    /// Duration of the command.
    pub seconds: f64,
    /// Peak resident memory of the command.
    pub peak_bytes: u64,
}

impl TrainingSets {
    /// Returns the figures beside their targets, as a Markdown table.
    pub fn table(&self) -> String {
        let mut table = String::from(
            "| run | images | s | MB | time against a tenth of the images | target: under 500 MB, at most 12 times |\n\
             | --- | --- | --- | --- | --- | --- |\n",
        );
        for (what, [tenth, all]) in &self.builds {
            let growth = all.seconds / tenth.seconds;
            let megabytes = all.peak_bytes as f64 / 1e6;
            let verdict =
                if growth <= 12.0 && megabytes < 500.0 { "reached" } else { "**not reached**" };
            let images = thousands(all.images as f64);
            let seconds = all.seconds;
            writeln!(table, "| {what} | {images} | {seconds:.1} | {megabytes:.0} | {growth:.1} times | {verdict} |")
                .expect("writing to a string succeeds");
        }
        table
    }
}
