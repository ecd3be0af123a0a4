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

/// The times a query asks about. What will be recorded is not known, so that pages of one `as_of`
/// fit together for ever.
fn resolved(host: &dyn Host, as_of: Option<AsOf>) -> AsOf {
    let now_ms = host.context().time_ms;
    match as_of {
        None => AsOf { effective_ms: now_ms, recorded_ms: now_ms },
        Some(asked) => AsOf { recorded_ms: asked.recorded_ms.min(now_ms), ..asked },
    }
}
