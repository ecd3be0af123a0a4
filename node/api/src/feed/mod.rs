//! The feed: the present state of everything that changed, with which a national system keeps a
//! copy.
//!
//! Three journals in memory order the last change of each key: `precinto_register::Rows` for
//! authorizations, the server's `services::records::changes` for own and received records (read
//! with `RecordsPort::changes`), and [`findings`] for partners' findings. A cursor is a position in
//! each journal. `reading` fills a page after a cursor, and `items` defines its JSON.
//! `GET /v1/feed` (`routes::feed`) and webhooks (`webhooks::pages`) deliver the pages. Nothing is
//! stored, so a restart resets all cursors.

pub(crate) mod findings;
mod items;
mod reading;

use std::collections::BTreeSet;

use precinto_protocol::{agreements::Purpose, hash::Hash, identity::Role};
use precinto_records::{NOTARIZED, RecordType};

pub(crate) use self::{items::FeedPage, reading::StateFeed};

const AUTHORIZATION: &str = "authorization";
const FINDING: &str = "finding";

/// The items that a consumer wants.
#[derive(Clone, Debug)]
pub(crate) struct Selection {
    authorizations: bool,
    pub(crate) findings: bool,
    pub(crate) records: Vec<RecordType>,
    purpose: Option<Purpose>,
    /// The operators whose findings are wanted besides those of own AEOs.
    pub(crate) watched: BTreeSet<Hash>,
    /// The roles under which findings are reported as reads.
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
        roles: Vec<Role>,
    ) -> Result<Selection, String> {
        let known = [&[AUTHORIZATION, FINDING][..], &NOTARIZED.map(RecordType::name)].concat();
        if let Some(name) = types.iter().map(AsRef::as_ref).find(|it| !known.contains(it)) {
            return Err(format!("{name:?} is not one of {}", known.join(", ")));
        }
        let has = |name: &str| types.is_empty() || types.iter().any(|it| it.as_ref() == name);
        Ok(Selection {
            authorizations: has(AUTHORIZATION),
            findings: has(FINDING),
            records: NOTARIZED.into_iter().filter(|it| has(it.name())).collect(),
            purpose,
            watched: BTreeSet::new(),
            roles,
        })
    }
}
