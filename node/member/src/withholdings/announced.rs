//! The extensions that were made together with their withholding. The supervisor sees them with
//! that decision, so they raise no notice.
//!
//! The ledger cannot tell them from later extensions, because it does not record when a node
//! learned of a link.

use precinto_ports::NodeError;
use precinto_protocol::hash::Hash;
use precinto_register::Extension;

use crate::{
    Member,
    store::{MemberStore, decode},
    withholdings::extender::NameRequirement,
};

/// The section of the member store. Each key is `<source>/<operator>`, and its value is the time at
/// which the ledger recorded the decision. Each entry corresponds to an entry on the ledger.
const SECTION: &str = "announced";

/// The announced extensions of one channel.
pub struct AnnouncedExtensions {
    store: MemberStore,
}

fn key(operator: Hash, extension: &Extension) -> String {
    format!("{}/{}", extension.source.to_hex(), operator.to_hex())
}

impl AnnouncedExtensions {
    pub(crate) fn new(store: MemberStore) -> AnnouncedExtensions {
        AnnouncedExtensions { store }
    }

    /// Whether an extension to `operator` was made together with its withholding.
    pub fn contains(&self, operator: Hash, extension: &Extension) -> bool {
        let decided_ms: Option<u64> = decode(&self.store.read(SECTION), &key(operator, extension));
        decided_ms >= Some(extension.decided_ms)
    }
}

/// Notes the operators that the withholding of `source` reaches now. Call this directly after that
/// decision is committed.
pub async fn announce_extensions(member: &Member, source: Hash) -> Result<(), NodeError> {
    let extended = member.extender.snapshot(NameRequirement::Unneeded).await?.extended;
    let all = extended.overview.all();
    let new = Vec::from_iter(all.filter(|(_, it)| it.source == source && it.until_ms.is_none()));
    member.announced.store.change(SECTION, |values| {
        values.extend(new.iter().map(|(operator, it)| (key(*operator, it), it.decided_ms.into())));
        Ok(())
    })
}
