//! Documents that are shown at a border: who issued them, whether they are still valid, and whose they are.

pub(crate) mod commands;
pub(crate) mod list;
mod logs;
pub(crate) mod queries;
