//! Asynchronous handling of raft-rs' `Ready`: which messages are sent immediately, and which wait
//! for the disk.
//!
//! The order follows the contract of raft-rs (its crate documentation, steps 1 to 7), in TiKV's
//! asynchronous form. A leader's messages are sent immediately if its term is on disk. Entries
//! become readable through the log before `advance_append_async`. A follower's messages wait until
//! the write of their `Ready` is persisted. If that `Ready` has nothing to write, they wait for the
//! previous write.

use raft::{
    Ready,
    eraftpb::{Message, MessageType},
};

use crate::{
    log::{HardState, LogEntry, LogStore, SnapshotMark, WriteTask},
    mutated::mutated,
    replica::Replica,
    wire,
};

/// A write task that is not yet persisted.
pub(crate) struct PendingWrite {
    /// The number of the write task.
    task: u64,
    /// The number of the last `Ready` that this write completes. That is the `Ready` that caused
    /// the write, or a later one that had nothing to write.
    last_ready: u64,
    /// Whether this is the first write of its term.
    begins_term: bool,
    /// The messages to send once the write is persisted.
    messages: Vec<Message>,
}

impl<L: LogStore> Replica<L> {
    pub(crate) fn handle_ready(&mut self) {
        let mut ready = self.raw_node.ready();
        let mut messages = ready.take_persisted_messages();
        if self.term_is_on_disk() {
            self.send(ready.take_messages());
        } else {
            messages.extend(ready.take_messages());
        }
        for state in ready.take_read_states() {
            self.reads.confirm(&state.request_ctx, state.index);
        }
        let committed = ready.take_committed_entries();
        let number = ready.number();
        if ready.must_sync() {
            let begins_term = self.raw_node.raft.term != self.written_hard_state.term;
            self.write(&mut ready);
            if mutated("promise-before-write") {
                self.send(messages.clone());
            }
            self.pending_writes.push_back(PendingWrite {
                task: number,
                last_ready: number,
                begins_term,
                messages,
            });
            self.raw_node.advance_append_async(ready);
            if mutated("count-unwritten-log") {
                self.raw_node.on_persist_ready(number);
            }
            self.deliver(committed);
            return;
        }
        assert!(
            ready.entries().is_empty() && ready.snapshot().is_empty(),
            "a Ready that needs no sync must not contain entries or a snapshot"
        );
        match self.pending_writes.back_mut() {
            Some(last) => {
                last.last_ready = number;
                last.messages.extend(messages);
                self.raw_node.advance_append_async(ready);
                self.deliver(committed);
            }
            None => {
                self.send(messages);
                let mut light_ready = self.raw_node.advance_append(ready);
                assert!(
                    light_ready.commit_index().is_none() && light_ready.messages().is_empty(),
                    "a Ready without a write must not commit entries or produce further messages"
                );
                self.deliver(committed);
                self.deliver(light_ready.take_committed_entries());
            }
        }
    }

    /// Returns whether the current term is persisted, and so would survive a crash.
    ///
    /// A node can become the leader before its term is persisted only if it is the group's sole
    /// voter, because it then needs no other votes. After a crash, it would lead in the same term
    /// again, and could sign a different block for the same index. It therefore proposes no block
    /// and sends no message until its term is persisted.
    pub(crate) fn term_is_on_disk(&self) -> bool {
        self.raw_node.raft.term == self.written_hard_state.term
            && self.pending_writes.iter().all(|write| !write.begins_term)
    }

    /// Appends the entries of a `Ready` to the log, and requests the write that makes them durable.
    fn write(&mut self, ready: &mut Ready) {
        let number = ready.number();
        let metadata = ready.snapshot().get_metadata();
        let snapshot = (!ready.snapshot().is_empty())
            .then_some(SnapshotMark { index: metadata.index, term: metadata.term });
        if let Some(mark) = snapshot {
            assert!(
                self.pending_writes.is_empty(),
                "all earlier writes must be persisted before a snapshot is installed"
            );
            self.raw_node.mut_store().reset(mark);
        }
        let entries = ready.take_entries();
        let log_entries = entries.iter().map(|entry| LogEntry {
            index: entry.index,
            term: entry.term,
            payload: entry.data.clone(),
        });
        let log_entries = log_entries.collect();
        let truncate_from = self.raw_node.mut_store().append(number, entries);
        // The commit index is written with the entries. If the log on disk holds two membership
        // changes, the node must know after a crash that the first one is committed. Otherwise the
        // node would campaign with an outdated membership.
        let state = self.raw_node.raft.hard_state();
        let state = HardState { term: state.term, vote: state.vote, commit: state.commit };
        let hard_state = (state != self.written_hard_state).then_some(state);
        self.written_hard_state = state;
        let task = WriteTask { number, snapshot, truncate_from, entries: log_entries, hard_state };
        self.output.writes.push(task);
    }

    pub(crate) fn on_persisted(&mut self, number: u64) {
        let mut last_ready = None;
        let mut messages = Vec::new();
        while let Some(write) = self.pending_writes.pop_front_if(|write| write.task <= number) {
            last_ready = Some(write.last_ready);
            messages.extend(write.messages);
        }
        let last_ready = last_ready.expect("only a pending write can be reported as persisted");
        self.raw_node.mut_store().on_persisted(number);
        self.raw_node.on_persist_ready(last_ready);
        self.finish_install();
        self.send(messages);
    }

    pub(crate) fn send(&mut self, mut messages: Vec<Message>) {
        messages.retain(|message| !self.check_repeated_probe(message));
        for message in &mut messages {
            match message.msg_type() {
                MessageType::MsgSnapshot => {
                    let snapshot_index = message.get_snapshot().get_metadata().index;
                    self.snapshots.record_offer(message.to, snapshot_index, self.ticks);
                }
                MessageType::MsgHeartbeat => self.mark_heartbeat(message),
                // raft-rs does not use `reject` in this message. Here it reports a full disk.
                MessageType::MsgHeartbeatResponse => message.reject = !self.accepts_entries(),
                _ => {}
            }
        }
        self.output.messages.extend(messages.iter().map(|m| (m.to, wire::encode(m))));
    }
}
