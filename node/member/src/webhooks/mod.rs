//! The member's webhooks: their settings, their secrets and their progress. The API delivers them.

pub mod signature;
mod store;
#[cfg(test)]
mod tests;
mod webhook;

pub(crate) use store::{SECTION, convert_old_file, describe_changes};
pub use store::{Store, transfer_webhooks};
pub use webhook::{FeedOptions, Pass, Webhook};
