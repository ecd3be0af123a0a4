//! Training data, scoring, and the status of registered models.

pub(crate) mod models;
pub(crate) mod results;
pub(crate) mod scoring;
