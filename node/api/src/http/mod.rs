//! The HTTP transport: server, TLS, middleware, limits and extractors.

pub(crate) mod channels;
pub(crate) mod confirmation;
pub(crate) mod cut_off;
pub(crate) mod extract;
pub(crate) mod incomplete;
pub mod limits;
pub(crate) mod metrics;
pub(crate) mod middleware;
pub(crate) mod outbound;
pub(crate) mod pages;
pub(crate) mod request_id;
pub(crate) mod serve;
pub(crate) mod shedding;
pub(crate) mod tls;
pub(crate) mod write_timeout;
