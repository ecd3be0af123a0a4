//! Training data, scoring, and the status of registered models.

pub(crate) mod evaluation;
pub(crate) mod health;
pub(crate) mod models;
pub(crate) mod reasons;
pub(crate) mod results;
pub(crate) mod scoring;
pub(crate) mod training;
