//! The view of the ledger that the exchange rules need: control results and agreements.

use precinto_core::StatePort;
use precinto_exchange::Ledger;
use precinto_execution::StateView;
use precinto_protocol::{
    agreements::{AGREEMENT, Agreement, Asked, Grant, Obstacle, RecordRef, ScopeFacts, granted},
    cbor,
    commitment::RecordType,
    records::{ControlFacts, RECORD, Version},
    state::StateKey,
};
use precinto_storage::LedgerView;

use crate::{
    channel::{AGREEMENTS_ID, RESULTS_ID},
    environment::{Step, Stop},
};

/// Limit of a state scan. No run has this many records or agreements.
const SCAN_LIMIT: usize = 1_000;

/// Records and agreements in one state, and at one time.
pub(super) struct ExchangeView {
    state: StatePort,
    now_ms: u64,
    pub agreements: Vec<Agreement>,
}

impl ExchangeView {
    pub(super) fn new(view: LedgerView, now_ms: u64) -> Step<ExchangeView> {
        let state = StatePort(view);
        let all = state.scan(&key(AGREEMENTS_ID, &[AGREEMENT]), None, SCAN_LIMIT)?;
        let agreements = all.iter().map(|(_, bytes)| cbor::decode::<Agreement>(bytes));
        Ok(ExchangeView { agreements: agreements.collect::<Result<_, _>>()?, state, now_ms })
    }

    /// The newest versions of all records of a member.
    pub(super) fn versions(&self, member: &str) -> Step<Vec<Version<ControlFacts>>> {
        let prefix = key(RESULTS_ID, &[RECORD, member.as_bytes()]);
        let all = self.state.scan(&prefix, None, SCAN_LIMIT)?;
        let versions = all.iter().map(|(_, bytes)| cbor::decode::<Version<_>>(bytes));
        Ok(versions.collect::<Result<_, _>>()?)
    }
}

impl Ledger for ExchangeView {
    type Facts = ControlFacts;
    type Error = Stop;

    fn newest_version(&self, record: &RecordRef) -> Step<Option<Version<ControlFacts>>> {
        let key = key(RESULTS_ID, &[RECORD, record.owner.as_bytes(), &record.id.0]);
        let version = self.state.get(&key)?.map(|bytes| cbor::decode::<Version<_>>(&bytes));
        Ok(version.transpose()?)
    }

    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<ControlFacts>,
    ) -> Step<Result<Grant<'_>, Obstacle>> {
        let facts = Some(ScopeFacts { recorded_ms: version.recorded_ms, ..ScopeFacts::default() });
        let asked = Asked { owner: &version.member, receiver, record_type, facts };
        Ok(granted(&self.agreements, &asked, self.now_ms))
    }
}

fn key(contract: u32, components: &[&[u8]]) -> StateKey {
    let mut components = components.iter();
    let key = components.try_fold(StateKey::new(contract), |key, it| key.component(it));
    key.expect("names of members and ids are short")
}
