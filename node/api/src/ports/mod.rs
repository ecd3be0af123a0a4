//! The ports: traits through which handlers use the node, and the types that cross them. The server
//! implements them.

pub(crate) mod analytics;
pub(crate) mod exchange;
pub(crate) mod feed;
pub(crate) mod governance;
pub mod keyed;
pub(crate) mod library;
pub mod limits;
pub(crate) mod loading;
pub(crate) mod port;
pub(crate) mod proof;
pub(crate) mod read_context;
pub(crate) mod records;
pub(crate) mod search;
pub(crate) mod submission;
pub(crate) mod tlog;
