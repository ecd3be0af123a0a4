//! Tests of one node's decisions, with a real vault and a ledger in memory.

mod agreements;
mod erasure;
mod expiry;
mod expiry_property;
mod replaced;
mod scan;
mod states;
mod wipes;
mod world;
