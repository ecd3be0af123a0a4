//! `Member`: everything that decides on a member's behalf in one channel.

use std::sync::Arc;

use precinto_records::RecordType;

use crate::{
    access::accounts::Login,
    extender::Extender,
    feed::findings::FindingLinker,
    grounds::Grounds,
    mappings::Mappings,
    member::Siblings,
    ports::{port::NodePort, records::RecordsPort, search::SearchPort},
    spellings::Spellings,
    watching::WatchLists,
};

/// A member's decisions in one channel, and the ports that they need.
pub(crate) struct Member {
    /// The node.
    pub(crate) node: Arc<dyn NodePort>,
    /// The indexes.
    pub(crate) search: Arc<dyn SearchPort>,
    /// The private records.
    pub(crate) records: Arc<dyn RecordsPort>,
    /// The private reasons for this member's decisions to withhold benefits.
    pub(crate) grounds: Arc<Grounds>,
    /// Extends each withholding of benefits to the other operators of the same firm.
    pub(crate) extender: Arc<Extender>,
    /// Links findings to operators.
    pub(crate) findings: FindingLinker,
    /// The accounts' watched operators and dismissed notices.
    pub(crate) watch_lists: WatchLists,
    /// Officers' decisions on which operator a similar or ambiguous company name means.
    pub(crate) spellings: Spellings,
    /// The saved import mappings.
    pub(crate) mappings: Mappings,
}

impl Member {
    /// Opens the decisions in the store of `siblings`, and starts the task that records extensions.
    pub(crate) fn start(
        node: Arc<dyn NodePort>,
        search: Arc<dyn SearchPort>,
        records: Arc<dyn RecordsPort>,
        siblings: &Siblings,
    ) -> Member {
        let store = &siblings.store;
        let grounds = Arc::new(Grounds::new(store.clone()));
        let extender =
            Extender::start(node.clone(), search.clone(), grounds.clone(), store.clone());
        let findings =
            FindingLinker::new(node.clone(), search.clone(), records.clone(), extender.clone());
        Member {
            node,
            search,
            records,
            grounds,
            extender,
            findings,
            watch_lists: WatchLists::new(store.clone()),
            spellings: Spellings::new(siblings.clone()),
            mappings: Mappings::new(siblings.clone()),
        }
    }

    /// Whether the caller may read records of a type, and the node can serve them.
    pub(crate) async fn can_serve(&self, caller: &Login, record_type: RecordType) -> bool {
        caller.may_read(record_type) && self.search.is_ready().await
    }
}
