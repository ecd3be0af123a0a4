//! The rules of the house that a compiler does not check.

mod build;
mod cargo;
mod dependencies;
mod determinism;
mod links;
mod manual;
mod operation;
mod rust_api;
mod scripts;
mod setup;
mod shape;
mod sources;
mod stages;
