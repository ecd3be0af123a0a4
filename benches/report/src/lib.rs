//! Results of the benchmarks: the form in which they are kept, and the tables made of them.
//!
//! # Mental model
//! `precinto-load` measures and writes [`results`] as JSON, one file per run; criterion keeps those of
//! the single steps in its own directory ([`steps`]). [`tables`] makes Markdown of them, and
//! [`document`] puts each table between its markers in docs/assurance/BENCHMARKS.md, so that no figure there is
//! typed by hand. The run's own report shows the [`targets`] too; the manual does not.
//!
//! # Invariants
//! * A figure that was not measured is shown as missing, never as the one of an earlier run.
//! * All figures of a page are of one build and one machine ([`directory`]).
//! * What misses its target is marked in the report.
//! * A figure appears in one table only, and the number of lines does not depend on the results.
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
pub mod steps;
pub mod tables;
pub mod targets;
