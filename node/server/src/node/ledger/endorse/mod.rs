//! Endorsement: the signatures of other members that a method's policy requires.
//!
//! # Mental model
//! ```text
//! officer, client --> Collector --asks--> Endorser (of each node that is asked)
//!                        |                   checks as admission does, simulates the call,
//!                        |                   applies its member's rules, signs
//!                        +--> the exact set of endorsements --> submission
//! ```
//! The policy determines whether endorsements are needed, and how many. The collector asks one node
//! per member, and another node of that member only if there is no reply. A refusal counts for the
//! whole member. An endorsement states that the call succeeded against the endorser's state and
//! broke none of its member's rules. It promises nothing about the block that will execute the
//! call, and expires with the statement.
//!
//! A transaction with a surplus endorsement is invalid, so the collector attaches only those that
//! the policy requires.

mod collection;
mod collector;
mod endorser;
mod rules;
mod simulator;

pub(in crate::node) use collector::{CollectError, Collector, CollectorParts};
pub(in crate::node) use endorser::Endorser;
pub use rules::Rules;
pub(in crate::node) use simulator::Simulator;
