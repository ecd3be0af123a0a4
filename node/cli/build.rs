//! Recompiles this crate when the explorer's pages change or appear.

use std::path::Path;

fn main() {
    // Cargo reruns the script on every build if a watched path is missing, so watch the nearest one that exists.
    let candidates = ["../../explorer/dist", "../../explorer"];
    let watched = candidates.into_iter().find(|it| Path::new(it).exists()).unwrap_or("build.rs");
    println!("cargo::rerun-if-changed={watched}");
}
