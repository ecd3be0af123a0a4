//! The rules of the repository that a compiler does not check.

mod build;
mod cargo;
mod comments;
mod declarations;
mod dependencies;
mod determinism;
mod links;
mod locks;
mod manual;
mod operation;
mod rust_api;
mod scripts;
mod setup;
mod shape;
mod sources;
mod stages;
