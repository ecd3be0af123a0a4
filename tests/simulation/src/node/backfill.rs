//! The history thread: one step of the backfill at a time, with blocks from peers.

use precinto_checkers::history::Heights;
use precinto_core::{
    BlockRead,
    backfill::{self, Backfill, PeerHistories},
    read_block_range,
};
use precinto_protocol::{block::ExecutedBlock, identity::NodeId};

use super::Process;
use crate::{
    environment::{Environment, Step},
    event::{Body, Event, Timer},
    parameters::{MS, SECOND},
};

/// Pause after a step that could do nothing.
const PAUSE: u64 = 200 * MS;

/// Time that a peer has to reply.
const REPLY_WITHIN: u64 = SECOND;

/// Size of a reply: less than in a node, so that a short history takes several requests.
const REPLY_BYTES: usize = 16 * 1024;

/// The backfill of one process.
pub(super) struct BackfillState {
    steps: Backfill,
    /// The last report of each peer, until a request to that peer times out.
    pub holders: PeerHistories,
    /// The number and the peer of the open request.
    request: Option<(u64, NodeId)>,
    /// Whether a step or a reply is due.
    running: bool,
}

impl BackfillState {
    pub(super) fn new(steps: Backfill) -> BackfillState {
        BackfillState { steps, holders: PeerHistories::new(), request: None, running: false }
    }
}

impl Process {
    /// Starts the backfill, unless it is running.
    pub(super) fn start_backfill(&mut self, env: &mut Environment) {
        if !std::mem::replace(&mut self.backfill.running, true) {
            self.set_timer(MS, Timer::Backfill, env);
        }
    }

    /// Takes one step. No peer is Byzantine, so only a disk fault excuses an error.
    pub(super) fn step_backfill(&mut self, env: &mut Environment) -> Step {
        let node = self.host.node;
        let ledger = self.ledger.get();
        let before = ledger.view().base_height()?;
        let pause = match self.backfill.steps.step(&ledger, &self.backfill.holders, &|| true)? {
            backfill::Step::Complete => {
                self.backfill.running = false;
                return Ok(());
            }
            backfill::Step::Fetch { peer, from } => {
                let request = self.number();
                self.backfill.request = Some((request, peer));
                env.send(node, peer, Body::RequestBlocks { request, from });
                self.set_timer(REPLY_WITHIN, Timer::RequestTimeout(request), env);
                return Ok(());
            }
            backfill::Step::FetchModule(_) => {
                if !self.fetch_module(env) {
                    self.backfill.steps.receive(Vec::new());
                }
                PAUSE
            }
            backfill::Step::Waiting(reason) => {
                env.trace.remark(env.now, || format!("n{node}: the backfill waits: {reason}"));
                PAUSE
            }
            backfill::Step::Progressed => {
                let base = ledger.view().base_height()?;
                let replayed = self.backfill.steps.replayed_height().to_be_bytes();
                env.trace.event(env.now, node, "backfills below", base, &replayed);
                if base == 0 {
                    env.count("histories backfilled");
                }
                // Steps that change the live ledger are rare and the riskiest, so interrupt them
                // more often.
                if env.random.chance(if base < before { 100 } else { 4 }) {
                    env.after(0, Event::InterruptBackfill(node));
                }
                if env.is_healed { 100 } else { env.random.around(env.parameters.execute) }
            }
        };
        self.set_timer(pause, Timer::Backfill, env);
        Ok(())
    }

    pub(super) fn serve_blocks(
        &self,
        (to, request): (NodeId, u64),
        from: u64,
        env: &mut Environment,
    ) -> Step {
        env.send(self.host.node, to, Body::Blocks(request, self.blocks(from, REPLY_BYTES)?));
        Ok(())
    }

    /// Handles the reply to a request for blocks. `blocks` is `None` after a timeout.
    pub(super) fn on_blocks(
        &mut self,
        request: u64,
        blocks: Option<Vec<ExecutedBlock>>,
        env: &mut Environment,
    ) {
        let Some((_, peer)) = self.backfill.request.take_if(|it| it.0 == request) else { return };
        if blocks.is_none() {
            self.backfill.holders.remove(&peer);
        }
        self.backfill.steps.receive(blocks.unwrap_or_default());
        self.set_timer(0, Timer::Backfill, env);
    }

    /// Returns the blocks that a peer or an auditor gets from the height `from` on.
    pub(crate) fn blocks(&self, from: u64, max_bytes: usize) -> Step<Vec<ExecutedBlock>> {
        Ok(match read_block_range(&self.view(), from, max_bytes)? {
            BlockRead::Available(range) => range.blocks,
            BlockRead::BeforeSnapshot { .. } => Vec::new(),
        })
    }

    /// Returns the heights of the blocks in the ledger.
    pub(crate) fn heights(&self) -> Step<Heights> {
        Ok(self.view().base_height()? + 1..=self.height())
    }

    /// Whether the backfill has not reported a complete history yet.
    pub(crate) fn is_backfilling(&self) -> bool {
        self.backfill.running
    }

    /// Whether `precinto status` would show this node as a holder of the whole history.
    pub(crate) fn holds_history(&self) -> bool {
        let is_registered = self.nodes.iter().any(|it| it.id == self.host.node);
        is_registered && self.view().history_start_height().is_ok_and(|from| from == 0)
    }
}
