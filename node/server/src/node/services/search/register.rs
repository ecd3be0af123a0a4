//! Keeps the register of authorizations up to date with the ledger. The register is loaded at the
//! first request.

use std::sync::Arc;

use precinto_core::EventRecord;
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{
        self, ALIAS, AUTHORIZATION, Authorization, HISTORY, MRA, Transition, standing::Recorded,
    },
    cbor,
    state::{RecordLogEntry, StateKey},
};
use precinto_register::Register;
use precinto_storage::{LedgerView, Position};
use tokio::sync::{OwnedRwLockReadGuard, RwLock};

use crate::node::{
    owner,
    port::internal,
    services::{exchange::Exchange, ledger_state::LedgerState},
};

/// Name of the register in progress reports.
pub(super) const REGISTER: &str = "register";

/// Maximum number of entries or events in one step, so that a node can stop while it loads a large
/// register.
const STEP_SIZE: usize = 1000;

/// The first components of the state keys to load, in loading order.
const KEY_PREFIXES: [&[u8]; 3] = [AUTHORIZATION, ALIAS, MRA];

/// The register of one channel, shared between requests.
#[derive(Default)]
pub(super) struct LiveRegister(Arc<RwLock<Follower>>);

/// The register, and the position up to which it includes the ledger's events. The name is
/// unrelated to Raft followers.
#[derive(Default)]
pub(super) struct Follower {
    register: Register,
    /// The next event to apply to the register; `None` before the first request.
    next_event: Option<Position>,
    /// The point at which loading continues; `None` unless the register is loading.
    loading: Option<LoadCursor>,
    /// Number of state keys loaded so far.
    loaded_key_count: u64,
}

/// A position in the scan of the ledger's state.
#[derive(Clone, Default)]
struct LoadCursor {
    /// Index into [`KEY_PREFIXES`].
    prefix_index: usize,
    /// The last state key that was read under that prefix.
    last_key: Option<Vec<u8>>,
}

impl LiveRegister {
    /// Whether the register has been requested since the node started.
    pub(super) async fn is_in_use(&self) -> bool {
        self.0.read().await.next_event.is_some()
    }

    /// Returns the register once it has every block that the ledger had when this was called.
    pub(super) async fn current(
        &self,
        exchange: &Arc<Exchange>,
    ) -> Result<OwnedRwLockReadGuard<Follower, Register>, NodeError> {
        let ledger = &exchange.ledger;
        let head = ledger.view().head().map_err(|error| internal(&error.into()))?;
        let end = Position { height: head.map_or(0, |it| it.block.height) + 1, index: 0 };
        let mut follower = self.0.clone().read_owned().await;
        let present_ms = |it: &Follower| exchange.link.query_time_ms(it.register.state().time_ms);
        while !follower.has_reached(end)
            || follower.register.needs_status_refresh(present_ms(&follower))
        {
            drop(follower);
            let mut write_guard = self.0.clone().write_owned().await;
            // Read under the lock, so that no step sees an older state than the step before it.
            let state = LedgerState::newest(ledger)?;
            let exchange = exchange.clone();
            let (result, write_guard) = owner::blocking(move || {
                let step = write_guard.step(&state);
                if write_guard.has_reached(end) {
                    let present_ms =
                        exchange.link.query_time_ms(write_guard.register.state().time_ms);
                    write_guard.register.refresh_statuses(present_ms);
                }
                (step.and_then(|()| write_guard.report_progress(&exchange, &state)), write_guard)
            })
            .await;
            result.map_err(|error| internal(&error))?;
            follower = write_guard.downgrade();
        }
        Ok(OwnedRwLockReadGuard::map(follower, |it| &it.register))
    }
}

impl Follower {
    /// Whether the register is loaded, is at a block boundary, and includes all blocks before
    /// `end`.
    fn has_reached(&self, end: Position) -> bool {
        let next_block_start = Position { height: self.register.state().height + 1, index: 0 };
        self.loading.is_none()
            && self.next_event == Some(next_block_start)
            && next_block_start >= end
    }

    fn report_progress(&self, exchange: &Exchange, state: &LedgerState) -> anyhow::Result<()> {
        let mut progress = None;
        if let (Some(_), Some(contract)) = (&self.loading, state.contract_id(aeo::CONTRACT)?) {
            let count = |prefix| {
                StateKey::new(contract).component(prefix).map(|it| exchange.count_keys(&it))
            };
            progress = Some((
                self.loaded_key_count,
                KEY_PREFIXES.into_iter().map(count).sum::<Result<_, _>>()?,
            ));
        }
        exchange.loading.set(REGISTER, progress);
        Ok(())
    }

    /// Loads one page of the state. After loading has finished, applies one batch of events.
    fn step(&mut self, state: &LedgerState) -> anyhow::Result<()> {
        let view = state.view();
        let (height, time_ms) =
            view.head()?.map_or((0, 0), |it| (it.block.height, it.block.time_ms));
        let end = Position { height: height + 1, index: 0 };
        // Reload the register if an installed snapshot has left a gap in the events. A missing
        // block summary shows such a gap. Check the block before `next`, because `next` might be in
        // the snapshot's own block, which has a summary although its events are missing.
        let next = match self.next_event {
            Some(next) if next >= end || view.summary(next.height - 1)?.is_some() => next,
            _ => {
                *self = Follower {
                    next_event: Some(end),
                    loading: Some(LoadCursor::default()),
                    ..Follower::default()
                };
                end
            }
        };
        let Some(contract) = state.contract_id(aeo::CONTRACT)? else {
            self.next_event = Some(end);
            self.loading = None;
            self.register.advance(height, time_ms);
            return Ok(());
        };
        if let Some(position) = self.loading.clone() {
            return self.load_page(view, contract, position);
        }
        let events = view.events(next, STEP_SIZE)?;
        for stored in &events {
            let event = cbor::decode::<EventRecord>(&stored.bytes)?.event;
            if event.contract != aeo::CONTRACT {
                continue;
            }
            if event.topic.starts_with("aeo.alias-") {
                self.register.set_alias(cbor::decode(&event.payload)?);
            } else if event.topic.starts_with("aeo.mra-") {
                self.register.set_mra(cbor::decode(&event.payload)?);
            } else if let Ok(Transition { authorization, .. }) = cbor::decode(&event.payload) {
                self.load_history(view, contract, &authorization)?;
            }
        }
        // After a full batch, more events may follow. A shorter batch has reached the end.
        self.next_event = Some(match events.get(STEP_SIZE - 1) {
            Some(last) => Position { index: last.position.index + 1, ..last.position },
            None => {
                self.register.advance(height, time_ms);
                end
            }
        });
        Ok(())
    }

    /// Reads a page of the state. Entries that change during loading are read again from the
    /// events.
    fn load_page(
        &mut self,
        view: &LedgerView,
        contract: u32,
        LoadCursor { prefix_index, last_key }: LoadCursor,
    ) -> anyhow::Result<()> {
        let prefix = StateKey::new(contract).component(KEY_PREFIXES[prefix_index])?;
        let page = view.state_scan(prefix.as_bytes(), last_key.as_deref(), STEP_SIZE)?;
        for (_, value) in &page {
            match KEY_PREFIXES[prefix_index] {
                ALIAS => self.register.set_alias(cbor::decode(value)?),
                MRA => self.register.set_mra(cbor::decode(value)?),
                _ => self.load_history(view, contract, &cbor::decode(value)?)?,
            }
        }
        self.loaded_key_count += page.len() as u64;
        self.loading = match page.into_iter().nth(STEP_SIZE - 1) {
            Some((last, _)) => Some(LoadCursor { prefix_index, last_key: Some(last) }),
            None => (prefix_index + 1 < KEY_PREFIXES.len())
                .then_some(LoadCursor { prefix_index: prefix_index + 1, last_key: None }),
        };
        Ok(())
    }

    fn load_history(
        &mut self,
        view: &LedgerView,
        contract: u32,
        authorization: &Authorization,
    ) -> anyhow::Result<()> {
        let components = [
            HISTORY,
            authorization.operator.as_bytes(),
            authorization.member.as_bytes(),
            authorization.number.as_bytes(),
        ];
        let key =
            components.iter().try_fold(StateKey::new(contract), |key, it| key.component(it))?;
        let mut history = Vec::new();
        while let Some(bytes) = view.record_log_entry(key.as_bytes(), history.len() as u64)? {
            let entry: RecordLogEntry = cbor::decode(&bytes)?;
            history.push(Recorded {
                recorded_ms: entry.time_ms,
                transition: cbor::decode(&entry.payload)?,
            });
        }
        self.register.set_history(history);
        Ok(())
    }
}
