//! Routes for documents that are presented at a border: their issuer, validity and holder.

pub(crate) mod commands;
pub(crate) mod list;
mod logs;
pub(crate) mod queries;
