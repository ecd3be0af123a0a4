//! The member's webhooks: their settings, their secrets and their progress. The API delivers them.

mod restored;
pub mod signature;
mod store;
#[cfg(test)]
mod tests;
mod webhook;

pub use restored::RestoredWebhooks;
pub use store::{ChangeError, Store, hold_private_webhooks, transfer_webhooks};
pub(crate) use store::{SECTION, convert_old_file, describe_changes};
pub use webhook::{FeedOptions, Pass, Webhook};
