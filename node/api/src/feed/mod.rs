//! The feed, which lets a national system keep a copy of the node's data. It delivers the current
//! state of every item that changed.
//!
//! Three in-memory journals list the items' keys, ordered by each item's last change:
//!
//! * `precinto_register::Rows` for authorizations.
//! * The server's `services::records::changes` for records (see `RecordsPort::changes`).
//! * `precinto_register::FindingLinks` for partners' findings.
//!
//! A cursor holds one position for each journal. `reading.rs` builds the page that starts at a
//! cursor, and `items.rs` defines its JSON. `GET /v1/feed` (`routes::feed`) and webhooks
//! (`webhooks::pages`) deliver the pages. Nothing is stored, so a restart resets all cursors.
//!
//! A consumer can switch to this node from another node of the member. The consumer might then hold
//! records that this node lacks, and must not delete them. The feed therefore holds back the two
//! items that cause deletions: `gone` for each such record, and the marker `synced`, which ends the
//! full list. The feed of findings does the same while this node has missed a sibling's decisions,
//! because watch lists and lookouts select the findings. `waiting.rs` reports the wait.

mod items;
mod reading;
mod waiting;

use precinto_member::notices::selection::ConcernFilter;
use precinto_protocol::{agreements::Purpose, identity::Role};
use precinto_records::{NOTARIZED_TYPES, RecordType};

pub(crate) use self::{items::FeedPage, reading::StateFeed};

const AUTHORIZATION: &str = "authorization";
const FINDING: &str = "finding";

/// The items that a consumer wants.
#[derive(Clone, Debug)]
pub(crate) struct Selection {
    includes_authorizations: bool,
    pub(crate) includes_findings: bool,
    pub(crate) record_types: Vec<RecordType>,
    purpose: Option<Purpose>,
    /// The concerns by which findings are selected.
    concerns: ConcernFilter,
    /// The account whose watch list selects findings.
    pub(crate) account: Option<String>,
    /// The consumer's roles, which appear in the access reports for the findings that it reads.
    roles: Vec<Role>,
}

impl Selection {
    /// Creates a selection from the names of item types. An empty list selects all types.
    ///
    /// # Errors
    /// A message that names the first unknown type.
    pub(crate) fn new(
        types: &[impl AsRef<str>],
        purpose: Option<Purpose>,
        concerns: ConcernFilter,
        roles: Vec<Role>,
    ) -> Result<Selection, String> {
        let known_types =
            [&[AUTHORIZATION, FINDING][..], &NOTARIZED_TYPES.map(RecordType::name)].concat();
        if let Some(name) = types.iter().map(AsRef::as_ref).find(|it| !known_types.contains(it)) {
            return Err(format!("{name:?} is not one of {}", known_types.join(", ")));
        }
        let is_selected =
            |name: &str| types.is_empty() || types.iter().any(|it| it.as_ref() == name);
        Ok(Selection {
            includes_authorizations: is_selected(AUTHORIZATION),
            includes_findings: is_selected(FINDING),
            record_types: NOTARIZED_TYPES.into_iter().filter(|it| is_selected(it.name())).collect(),
            purpose,
            concerns,
            account: None,
            roles,
        })
    }
}
