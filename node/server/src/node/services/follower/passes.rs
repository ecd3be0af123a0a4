//! The passes that a follower still has to make. A *pass* reconsiders all records of a [`Scope`].

use std::collections::BTreeMap;

use precinto_protocol::identity::MemberId;
use precinto_records::RecordType;

use crate::node::services::cursor::RecordKey;

/// The readers that must wait for a pass. The most urgent kind comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Urgency {
    /// The value may contain records that the member may no longer use. Every reader waits.
    Required,
    /// The pass only adds records or fields, or removes records that have just expired at a cutoff.
    /// A reader that needs a complete value waits.
    Additive,
    /// The daily pass, which schedules the coming rechecks. No reader waits.
    Routine,
}

/// The records of one type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Scope {
    pub(super) record_type: RecordType,
    /// The owner of the records; `None` for all members.
    pub(super) owner: Option<MemberId>,
}

/// The position of a pass.
#[derive(Clone, Default)]
pub(super) struct Position {
    /// The last record that the pass has seen.
    pub(super) after: Option<RecordKey>,
    seen_count: u64,
}

#[derive(Default)]
pub(super) struct Passes {
    positions: BTreeMap<(Urgency, Scope), Position>,
    /// Number of records in the finished passes, since the last time when no reader had to wait.
    finished_count: u64,
}

impl Passes {
    /// Starts a pass, or starts it again from its beginning.
    pub(super) fn start(&mut self, urgency: Urgency, scope: Scope) {
        self.positions.insert((urgency, scope), Position::default());
    }

    /// Starts passes over all records of `types`, in place of all but the more urgent passes.
    pub(super) fn start_all(&mut self, urgency: Urgency, types: &[RecordType]) {
        self.positions.retain(|(other, _), _| *other < urgency);
        for &record_type in types {
            self.start(urgency, Scope { record_type, owner: None });
        }
    }

    /// Returns the most urgent pass, unless it is less urgent than `lowest`.
    pub(super) fn next(&self, lowest: Urgency) -> Option<(&(Urgency, Scope), &Position)> {
        self.positions.first_key_value().filter(|((urgency, _), _)| *urgency <= lowest)
    }

    pub(super) fn has_routine_pass(&self) -> bool {
        self.positions.keys().any(|(urgency, _)| *urgency == Urgency::Routine)
    }

    /// Advances the most urgent pass by `count` records. Without `after`, the pass is finished.
    pub(super) fn advance(&mut self, count: usize, after: Option<RecordKey>) {
        let Some(mut pass) = self.positions.first_entry() else { return };
        let seen_count = pass.get().seen_count + count as u64;
        if after.is_some() {
            pass.insert(Position { after, seen_count });
            return;
        }
        pass.remove();
        let is_awaited = self.next(Urgency::Additive).is_some();
        self.finished_count = if is_awaited { self.finished_count + seen_count } else { 0 };
    }

    /// Returns the number of seen records and of all records in the passes for which readers wait;
    /// `None` if there is no such pass.
    pub(super) fn progress<E>(
        &self,
        size: impl Fn(&Scope) -> Result<u64, E>,
    ) -> Result<Option<(u64, u64)>, E> {
        let mut progress = None;
        for ((_, scope), position) in self.positions.iter().filter(|it| it.0.0 < Urgency::Routine) {
            let (seen, total) = progress.get_or_insert((self.finished_count, self.finished_count));
            *seen += position.seen_count;
            *total += size(scope)?;
        }
        Ok(progress)
    }
}
