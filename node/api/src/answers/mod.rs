//! The JSON that several routes, the feed and webhooks share. These modules have no route.

pub(crate) mod aeo;
pub(crate) mod details;
pub(crate) mod events;
pub(crate) mod records;
pub(crate) mod results;
pub(crate) mod rows;
pub(crate) mod screening;
pub(crate) mod withholdings;
