//! Benchmark results: their file format, and the tables generated from them.
//!
//! # Mental model
//! `precinto-load` writes [`results`] as one JSON file per run. Criterion stores the results of the
//! microbenchmarks in its own directory ([`steps`]). [`tables`] renders both as Markdown, and
//! [`document`] inserts each table between its markers in docs/assurance/BENCHMARKS.md, so no
//! result there is typed by hand. Only a run's own report also shows the [`targets`].
//!
//! # Invariants
//! * A value that was not measured is shown as missing, and is never taken from an earlier run.
//! * All results on a page come from one build and one machine ([`directory`]).
//! * The report marks each result that misses its target.
//! * A value appears in only one table, and the number of lines does not depend on the results.
#![forbid(unsafe_code)]

pub mod analytics;
pub mod directory;
pub mod document;
pub mod endorsement;
pub mod etcd;
pub mod explorer;
pub mod feed;
mod growth;
pub mod import;
pub mod lag;
pub mod library;
pub mod links;
pub mod members;
pub mod overload;
mod points;
pub mod results;
pub mod rounds;
pub mod scale;
pub mod screening;
pub mod steps;
pub mod tables;
pub mod targets;
