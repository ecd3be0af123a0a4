//! `Member`: everything that decides on a member's behalf in one channel.

use std::sync::Arc;

use precinto_ports::{NodeError, NodePort, RecordsPort, SearchPort};
use precinto_records::RecordType;

use crate::{
    accounts::Login,
    lookouts::Lookouts,
    mappings::Mappings,
    notices::{handled::HandledResults, linker::FindingLinker, watching::WatchLists},
    retention::Expirer,
    spellings::Spellings,
    store::Siblings,
    withholdings::{announced::AnnouncedExtensions, extender::Extender, grounds::Grounds},
};

/// A member's decisions in one channel, and the ports that they need.
pub struct Member {
    /// The node.
    pub node: Arc<dyn NodePort>,
    /// The indexes.
    pub search: Arc<dyn SearchPort>,
    /// The private records.
    pub records: Arc<dyn RecordsPort>,
    /// The private reasons for this member's decisions to withhold benefits.
    pub grounds: Arc<Grounds>,
    /// Extends each withholding of benefits to the other operators of the same firm.
    pub extender: Arc<Extender>,
    /// The extensions that were made together with their withholding.
    pub announced: AnnouncedExtensions,
    /// Applies the retention periods of the member's own records.
    pub expirer: Arc<Expirer>,
    /// Links findings to operators.
    pub findings: FindingLinker,
    /// The firms and containers that officers want stopped.
    pub lookouts: Arc<Lookouts>,
    /// The results that officers have handled for the whole unit.
    pub handled: HandledResults,
    /// The accounts' watched operators and dismissed notices.
    pub watch_lists: WatchLists,
    /// Officers' decisions on which operator a similar or ambiguous company name means.
    pub spellings: Spellings,
    /// The saved import mappings.
    pub mappings: Mappings,
}

impl Member {
    /// Opens the decisions in the store of `siblings`, and starts the tasks that record extensions
    /// and cutoffs.
    pub fn start(
        node: Arc<dyn NodePort>,
        search: Arc<dyn SearchPort>,
        records: Arc<dyn RecordsPort>,
        siblings: &Siblings,
    ) -> Member {
        let store = &siblings.store;
        let grounds = Arc::new(Grounds::new(store.clone()));
        let extender =
            Extender::start(node.clone(), search.clone(), grounds.clone(), store.clone());
        let lookouts = Arc::new(Lookouts::new(store.clone(), node.clone(), records.clone()));
        let findings = FindingLinker::new(
            node.clone(),
            search.clone(),
            records.clone(),
            extender.clone(),
            lookouts.clone(),
        );
        let expirer =
            Expirer::start(node.clone(), records.clone(), grounds.clone(), siblings.clone());
        Member {
            expirer,
            node,
            search,
            records,
            grounds,
            extender,
            findings,
            lookouts,
            announced: AnnouncedExtensions::new(store.clone()),
            handled: HandledResults::new(store.clone()),
            watch_lists: WatchLists::new(store.clone()),
            spellings: Spellings::new(siblings.clone()),
            mappings: Mappings::new(siblings.clone()),
        }
    }

    /// Returns the ISO 3166-1 code of the member's country.
    pub async fn country(&self) -> Result<String, NodeError> {
        let own = self.node.members().await?.into_iter().find(|it| it.id == self.node.member());
        Ok(own.map(|it| it.country).unwrap_or_default())
    }

    /// Whether the caller may read records of a type, and the node can serve them.
    pub async fn can_serve(&self, caller: &Login, record_type: RecordType) -> bool {
        caller.may_read(record_type) && self.search.is_ready().await
    }
}
