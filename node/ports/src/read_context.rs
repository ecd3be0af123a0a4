//! `ReadContext`: the facts about a caller that go into the access report for a record's owner.

use precinto_protocol::{agreements::Purpose, identity::Role};

/// The reader's roles and stated purpose. The node decides which of these facts go into the access
/// report.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReadContext {
    /// The caller's roles, sorted.
    pub roles: Vec<Role>,
    /// The purpose stated in the request.
    pub purpose: Option<Purpose>,
    /// Whether the request is for training data.
    pub is_training: bool,
    /// Whether the node shows the record as an alert, or counts it against a firm.
    pub is_alert: bool,
}
