//! Results of the benchmarks: the form in which they are kept, and the tables made of them.
//!
//! # Mental model
//! `precinto-load` measures and writes [`results`] as JSON, one file per run; criterion keeps those of
//! the single steps in its own directory ([`steps`]). [`tables`] makes Markdown of them, and
//! [`document`] puts each table between its markers in docs/assurance/BENCHMARKS.md, so that no figure there is
//! typed by hand. [`targets`] holds the absolute targets, and [`compare`] those that are ratios.
//!
//! # Invariants
//! * A figure that was not measured is shown as missing, never as the one of an earlier run.
//! * What misses its target is marked.
#![forbid(unsafe_code)]

pub mod analytics;
pub mod compare;
pub mod document;
pub mod etcd;
pub mod explorer;
pub mod import;
pub mod library;
pub mod links;
pub mod members;
pub mod overload;
pub mod results;
pub mod steps;
pub mod tables;
pub mod targets;
