//! The contract's read-only queries.

mod find;
mod list;
mod pages;

pub(crate) use find::{benefit, find};
pub(crate) use list::{list, number};
pub use pages::MAX_MRA_PAGE;
pub(crate) use pages::{aliases, history, mra, mras, pending};

use precinto_contract::Host;
use precinto_protocol::aeo::AsOf;

/// Returns the effective time and the recorded time of a query. Both default to now.
///
/// The recorded time is capped at ledger time. A client passes the returned value when it requests
/// the next page. With a recorded time in the future, that page could include changes that were
/// recorded after the first page was read.
fn resolve_as_of(host: &dyn Host, as_of: Option<AsOf>) -> AsOf {
    let now_ms = host.context().time_ms;
    match as_of {
        None => AsOf { effective_ms: now_ms, recorded_ms: now_ms },
        Some(requested) => AsOf { recorded_ms: requested.recorded_ms.min(now_ms), ..requested },
    }
}
