//! The decisions that all nodes of a member share: accounts, watch lists, confirmed spellings,
//! lookouts, handled notices, import mappings, webhooks, the grounds of withholdings, and the
//! learned links between operators.
//!
//! # Mental model
//! A member's other nodes are its *siblings*. Each node has a whole copy of the [`MemberStore`],
//! and accepts writes even while it is alone, so that an admin can always revoke a token. The store
//! consists of *sections*, each a map from keys to JSON values. Of two writes to one key, the later
//! one wins. Keys are therefore small: one token, one password, one watched operator. The module
//! that uses a section defines its keys. A person's decision is [written again](Rewrites) even if
//! it changes nothing at its node. Accounts add a rule that needs no clock: of two changes that did
//! not see each other, the one with less access wins.
//!
//! [`Siblings`] builds and applies the updates that keep the copies equal, and the server carries
//! them. Each node also publishes a [`Profile`], from which its siblings take its safeguards.
//!
//! # Invariants
//! * Nodes that have exchanged all their updates hold the same values, in whatever order the
//!   updates arrived.
//! * A change takes effect, and is confirmed to a sibling, only once it is on disk.
//! * A deletion removes the key and the value from the disk. Only a hash of the key remains.
//! * Each channel has its own store. Only the store of `main` has accounts.

mod absence;
mod files;
mod migration;
mod profile;
pub(crate) mod requests;
mod section;
mod siblings;
#[cfg(test)]
mod tests;
mod update;

pub use files::{MemberStore, StoreError};
pub use profile::{Profile, Safeguards};
pub use requests::KeyedRequest;
pub use section::Rewrites;
pub(crate) use section::{Values, apply_difference, decode, with_prefix};
pub use siblings::Siblings;
