//! Builds a page of the feed from the journals of authorizations, findings and records.

use std::{
    collections::BTreeSet,
    hash::{BuildHasher, RandomState},
    sync::Arc,
    time::Duration,
};

use minicbor::{Decode, Encode};
use parking_lot::Mutex;
use precinto_member::{
    Member,
    as_of::AsOfExt,
    names::Names,
    store::Siblings,
    withholdings::extender::{NameRequirement, Snapshot},
};
use precinto_ports::{AwaitedQuery, ChangesQuery, codes};
use precinto_protocol::{
    cbor,
    hash::Hash,
    identity::{MemberId, NodeId},
};
use precinto_register::{Absence, Audience, RegisterState, View, fingerprint};
use tokio::time::{Instant, sleep};

use super::{
    FINDING, FeedPage, Selection,
    items::FeedItem,
    waiting::{Doubts, Waits, describe_wait},
};
use crate::{answers::rows::RowBuilder, error::ApiError, http::incomplete::Omission, model::AsOf};

/// Interval at which a waiting request checks for changes. It is also the longest wait for an
/// index, so that a change of status is not delayed while the node scans all records.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A consumer might have seen a newer state at another node. A request waits at most this long for
/// this node to catch up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(2);

/// Longest wait for records from a sibling, if the request specifies no wait. After this time the
/// request fails, because an empty page would mislead the client. With `more` true, the client
/// would repeat the request without a pause. With `more` false, it would treat the list as
/// complete.
const SIBLING_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest wait for the check of the links to the siblings, which takes up to five seconds.
const LINK_CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// The feed of one channel.
pub(crate) struct StateFeed {
    member: Arc<Member>,
    siblings: Siblings,
    authorizations: Mutex<precinto_register::Rows>,
    /// Computes [`FeedCursor::feed_id`]. Its key is random, so a cursor from another node or from
    /// before a restart does not match. The consumer then gets a `reset` marker and all items.
    cursor_hasher: RandomState,
    started: Instant,
    waits: Mutex<Waits>,
    doubts: Mutex<Doubts>,
}

/// A consumer's position: for each journal, the number of the last change that it received.
#[derive(Clone, Copy, Default, Encode, Decode)]
struct FeedCursor {
    /// The sum of two numbers: the hash that identifies the journals and the selection, and the
    /// node's uptime in milliseconds when the consumer got its `reset` marker. The uptime has no
    /// field of its own, because a node of an earlier release refuses a cursor with more fields.
    #[n(0)]
    feed_id: u64,
    /// Whether the consumer has received the `synced` marker, which ends the initial full list.
    #[n(1)]
    is_synced: bool,
    #[n(2)]
    authorizations: u64,
    #[n(3)]
    records: u64,
    #[n(4)]
    findings: u64,
    /// The number of the newest change in the findings journal at the consumer's first read. The
    /// consumer never received a finding that was removed before then, so it needs `gone` items
    /// only for later changes.
    #[n(5)]
    findings_at_first_read: Option<u64>,
    /// The newest state that the consumer has seen at any node.
    #[n(6)]
    newest_seen: Option<LedgerPosition>,
}

/// A state of a channel's ledger.
#[derive(Clone, Copy, Encode, Decode)]
struct LedgerPosition {
    /// The first bytes of the genesis hash.
    #[n(0)]
    channel: u32,
    #[n(1)]
    epoch: u32,
    #[n(2)]
    height: u64,
    /// The time of the last scheduled status change that has taken effect. A node that is cut off
    /// uses its own clock to apply such changes.
    #[n(3)]
    scheduled_change_ms: u64,
}

/// The state of the node from which a request starts.
struct Start {
    /// The siblings whose decisions this node may have missed.
    missed: Vec<NodeId>,
    /// The operators on the consumer's watch list.
    watched: BTreeSet<Hash>,
    selection_hash: u64,
    /// The [`FeedCursor::feed_id`] of a new full list.
    new_feed_id: u64,
    /// The consumer's cursor, if the node can continue from it.
    cursor: Option<FeedCursor>,
}

/// A page that is being filled.
struct PageBuilder<'a> {
    selection: &'a Selection,
    /// The operators on the consumer's watch list.
    watched: BTreeSet<Hash>,
    /// Whether the selection of findings may be outdated, because this node has missed decisions.
    lacks_decisions: bool,
    cursor: FeedCursor,
    items: Vec<FeedItem>,
    /// Number of items that the page can still take. Markers do not count.
    free_slots: usize,
    has_more: bool,
    /// Whether the page lists each removed item as `gone`. A consumer normally deletes such items
    /// at the `synced` marker, but that marker is delayed while this node awaits records or
    /// decisions from a sibling.
    lists_removed: bool,
}

impl PageBuilder<'_> {
    /// Adds an item if it fits, and returns whether it did.
    fn try_add(&mut self, item: impl FnOnce() -> FeedItem) -> bool {
        let fits = self.free_slots > 0;
        self.items.extend(fits.then(item));
        self.free_slots = self.free_slots.saturating_sub(1);
        self.has_more |= !fits;
        fits
    }
}

fn not_caught_up(state: String) -> ApiError {
    let detail = format!("the consumer has seen a newer state: this node {state}");
    ApiError::new(codes::NOT_CAUGHT_UP, detail).retryable()
}

impl StateFeed {
    pub(crate) fn new(member: Arc<Member>, siblings: Siblings) -> StateFeed {
        let authorizations = Mutex::default();
        let cursor_hasher = RandomState::new();
        StateFeed {
            member,
            siblings,
            authorizations,
            cursor_hasher,
            started: Instant::now(),
            waits: Mutex::default(),
            doubts: Mutex::default(),
        }
    }

    /// Describes the data for which consumers have been waiting, if there are any.
    pub(crate) fn problem(&self) -> Option<String> {
        self.waits.lock().problem(Instant::now().into_std())
    }

    /// Returns up to `limit` items after the cursor `after`. If there are none yet, waits for at
    /// most `wait`.
    pub(crate) async fn page(
        &self,
        selection: &Selection,
        after: Option<&str>,
        limit: usize,
        wait: Duration,
    ) -> Result<FeedPage, ApiError> {
        let decode_cursor = |text| cbor::decode::<FeedCursor>(&hex::decode(text).ok()?).ok();
        let invalid_cursor =
            || ApiError::parameter("after", "must be the `next` value of a page of the feed");
        let cursor =
            after.map(|text| decode_cursor(text).ok_or_else(invalid_cursor)).transpose()?;
        // Refuse until the node has caught up. A restored node would otherwise replace a consumer's
        // state with an older one.
        if !self.member.search.is_ready().await {
            let detail = "the node has not caught up with the ledger since its start";
            return Err(ApiError::new(codes::NOT_CAUGHT_UP, detail).retryable());
        }
        let mut newest_seen = self.catch_up_to(cursor.and_then(|it| it.newest_seen)).await?;
        let mut start = self.start(selection, cursor);
        // At the end of a full list, the consumer deletes each finding that the list lacked. It may
        // have received one from a sibling a moment ago, after the link to that sibling broke.
        if start.cursor.is_none() && selection.includes_findings {
            if !self.siblings.await_link_checks(LINK_CHECK_TIMEOUT).await {
                let detail = "the node cannot tell yet whether it has its siblings' decisions";
                return Err(ApiError::new(codes::NOT_CAUGHT_UP, detail).retryable());
            }
            start = self.start(selection, cursor);
        }
        let Start { mut missed, watched, selection_hash, new_feed_id: feed_id, cursor } = start;
        let mut omissions =
            BTreeSet::from_iter((!missed.is_empty()).then_some(Omission::Decisions));
        missed.retain(|_| selection.includes_findings);
        let items = Vec::from_iter(cursor.is_none().then(|| FeedItem::marker("reset")));
        let cursor = cursor.unwrap_or(FeedCursor { feed_id, ..FeedCursor::default() });
        let mut page = PageBuilder {
            selection,
            watched,
            lacks_decisions: !missed.is_empty(),
            cursor,
            items,
            free_slots: limit,
            has_more: false,
            lists_removed: false,
        };
        let reset_at =
            self.started + Duration::from_millis(cursor.feed_id.wrapping_sub(selection_hash));
        let deadline = Instant::now() + wait;
        let heights = self.member.node.watch_height();
        loop {
            // Read `as_of` before the items, so that no item is older than `as_of`.
            let as_of = AsOf::newest(&*self.member.node).await?;
            // Determine the awaited records before reading the journals. In the opposite order, a
            // record that arrives between the two steps would be neither listed nor awaited.
            let listing_began = (!page.cursor.is_synced).then_some(reset_at);
            let awaited = self.awaited_owners(selection, listing_began).await?;
            page.lists_removed = !page.cursor.is_synced
                && (page.lacks_decisions || awaited.as_ref().is_none_or(|it| !it.is_empty()));
            let awaited = awaited.unwrap_or_default();
            let cause = describe_wait(&awaited, &missed);
            if !page.cursor.is_synced {
                // Arriving decisions change `selection_hash`, and must still end the wait.
                let wait_key = self.cursor_hasher.hash_one(fingerprint(selection));
                self.waits.lock().set(wait_key, cause.clone(), Instant::now().into_std());
            }
            // The decisions that have arrived may change the selection, so they end this request.
            let has_new_decisions = page.lacks_decisions && self.siblings.missed().is_empty();
            page.has_more = false;
            self.add_authorizations(&mut page, &mut newest_seen.scheduled_change_ms).await?;
            self.add_findings(&mut page).await?;
            self.add_records(&mut page).await?;
            page.has_more |= page.lists_removed;
            if page.lists_removed && page.items.is_empty() && wait.is_zero() && !has_new_decisions {
                if Instant::now() < deadline + SIBLING_TIMEOUT && heights.has_changed().is_ok() {
                    sleep(POLL_INTERVAL).await;
                    continue;
                }
                if let Some(cause) = cause {
                    let hint = "Keep the cursor and try again. If the error persists, start the \
                                member's other nodes, or retire those that are lost.";
                    return Err(ApiError::new(codes::NOT_CAUGHT_UP, cause)
                        .with_hint(hint)
                        .retryable());
                }
            }
            if !page.has_more && !std::mem::replace(&mut page.cursor.is_synced, true) {
                page.items.push(FeedItem::marker("synced"));
            }
            let time_left = deadline.saturating_duration_since(Instant::now());
            if !page.items.is_empty()
                || has_new_decisions
                || time_left.is_zero()
                || heights.has_changed().is_err()
            {
                omissions.extend((!awaited.is_empty()).then_some(Omission::Records));
                newest_seen.height = self.member.node.status().await?.height;
                page.cursor.newest_seen = Some(newest_seen);
                let next = hex::encode(cbor::encode(&page.cursor));
                let channel = self.member.node.channel().to_hex();
                return Ok(FeedPage {
                    items: page.items,
                    next,
                    more: page.has_more || has_new_decisions,
                    incomplete: awaited.into_iter().collect(),
                    channel,
                    epoch: newest_seen.epoch,
                    as_of,
                    omissions,
                });
            }
            sleep(time_left.min(POLL_INTERVAL)).await;
        }
    }

    fn start(&self, selection: &Selection, cursor: Option<FeedCursor>) -> Start {
        // Read the watch list after the missed siblings. In the opposite order, an outdated list
        // could count as complete.
        let missed = self.siblings.missed();
        let watch = selection.account.as_ref().map(|it| self.member.watch_lists.read(it));
        let watched = watch.map(|it| it.tags()).unwrap_or_default();
        let round =
            selection.includes_findings.then(|| self.doubts.lock().round(missed.is_empty()));
        let selection_hash =
            self.cursor_hasher.hash_one(fingerprint(&(selection, &watched, round)));
        let uptime_ms = self.started.elapsed().as_millis() as u64;
        let new_feed_id = selection_hash.wrapping_add(uptime_ms);
        // Discard a cursor from another node, from before a restart, or for another selection. For
        // a matching cursor, subtracting the hash leaves the uptime at the consumer's reset, which
        // cannot exceed the present uptime. For any other cursor, it leaves a random number.
        let cursor = cursor.filter(|it| it.feed_id.wrapping_sub(selection_hash) <= uptime_ms);
        Start { missed, watched, selection_hash, new_feed_id, cursor }
    }

    /// Returns the owners of the selected records that might still come from another node of the
    /// member; `None` while the node cannot determine them yet.
    async fn awaited_owners(
        &self,
        selection: &Selection,
        listing_began: Option<Instant>,
    ) -> Result<Option<BTreeSet<MemberId>>, ApiError> {
        if selection.record_types.is_empty() && !selection.includes_findings {
            return Ok(Some(BTreeSet::new()));
        }
        let query = AwaitedQuery {
            types: selection.record_types.clone(),
            includes_findings: selection.includes_findings,
            listing_began: listing_began.map(Instant::into_std),
            timeout: POLL_INTERVAL,
        };
        Ok(self.member.search.awaited_owners(query).await?)
    }

    /// Waits until the node has reached the position `newest_seen`, and returns that position.
    /// Returns the node's own position instead if `newest_seen` is absent, or belongs to another
    /// channel or an earlier epoch.
    ///
    /// # Errors
    /// `not-caught-up` if the wait times out. A consumer's copy thus never reverts to an older
    /// state, except after a recovery, which raises the epoch.
    async fn catch_up_to(
        &self,
        newest_seen: Option<LedgerPosition>,
    ) -> Result<LedgerPosition, ApiError> {
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        loop {
            let status = self.member.node.status().await?;
            let channel = u32::from_be_bytes(std::array::from_fn(|at| status.channel.0[at]));
            let node_position = LedgerPosition {
                channel,
                epoch: status.epoch,
                height: status.height,
                scheduled_change_ms: 0,
            };
            let Some(newest_seen) = newest_seen.filter(|position| {
                position.channel == channel && position.epoch >= node_position.epoch
            }) else {
                return Ok(node_position);
            };
            if (node_position.epoch, node_position.height)
                >= (newest_seen.epoch, newest_seen.height)
            {
                return Ok(newest_seen);
            }
            if Instant::now() >= deadline {
                return Err(not_caught_up(format!(
                    "is at height {}, and the cursor at {}",
                    node_position.height, newest_seen.height
                )));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn add_authorizations(
        &self,
        page: &mut PageBuilder<'_>,
        scheduled_change_ms: &mut u64,
    ) -> Result<(), ApiError> {
        if !page.selection.includes_authorizations {
            return Ok(());
        }
        let party = self.member.node.member();
        let Snapshot { register, removals, .. } =
            self.member.extender.snapshot(NameRequirement::Unneeded).await?;
        let RegisterState { height, time_ms } = register.state();
        let now = AsOf::new(&*self.member.node, height, time_ms).current_times();
        let rows = RowBuilder { names: Names::default(), removals, as_of: now };
        let view = View { register: &register, removals: &rows.removals, party: &party, now };
        if now.effective_ms < *scheduled_change_ms {
            return Err(not_caught_up(
                "has not reached the time of a scheduled change that the cursor has".into(),
            ));
        }
        *scheduled_change_ms = view.last_status_change_ms().max(*scheduled_change_ms);
        let mut journal = self.authorizations.lock();
        for (change_number, verdict, transitions) in
            journal.refresh_and_list_after(&view, page.cursor.authorizations)
        {
            let tags = view.tags(&verdict);
            if !page.try_add(|| FeedItem::authorization(&rows, verdict, transitions, &tags)) {
                break;
            }
            page.cursor.authorizations = change_number;
        }
        Ok(())
    }

    async fn add_findings(&self, page: &mut PageBuilder<'_>) -> Result<(), ApiError> {
        if !page.selection.includes_findings || page.has_more {
            return Ok(());
        }
        let country = self.member.country().await?;
        let fill_page = self.member.findings.with_links(POLL_INTERVAL, |linking| {
            let newest_at_first_read =
                *page.cursor.findings_at_first_read.get_or_insert(linking.links.last_sequence());
            let view = linking.view();
            let filter = &page.selection.concerns;
            let mut audience =
                Audience { country, watched: page.watched.clone(), ..Audience::default() };
            let mut sent_findings = Vec::new();
            for (change_number, key, linked) in linking.links.changes_after(page.cursor.findings) {
                let absence = linking.findings.absence(key);
                if absence == Some(Absence::Awaited) {
                    // The finding can arrive at any moment, so this page must not end the full list
                    // with `synced`.
                    page.has_more = true;
                    page.cursor.findings = change_number;
                    continue;
                }
                // The consumer can hold an earlier version of the finding only if this change came
                // after the consumer's first read, and is not the finding's first change.
                let is_first_change = match filter.follows_news() {
                    true => linking.links.has_first_state(key),
                    false => linking.links.is_new(key),
                };
                let consumer_may_have_key =
                    change_number > newest_at_first_read && !is_first_change;
                // The node no longer knows which firms an erased finding concerned, so assume that
                // this consumer received it.
                let may_have_received = consumer_may_have_key || linking.links.is_erased(key);
                audience.notified =
                    may_have_received.then(|| (key.clone(), 0)).into_iter().collect();
                let revision_notice = linking
                    .links
                    .notice(key, &view, &audience)
                    .filter(|notice| !notice.replaced_findings.is_empty());
                // A retraction is sent even after a reset, when the consumer has no key to delete.
                // It is also sent whatever the filter selects, because a screening may have shown
                // the finding.
                let is_retracted = revision_notice.is_some_and(|it| it.is_retraction());
                let selected =
                    linked.and_then(|it| Some((it, filter.select(it, linking, &audience)?)));
                // A decision that this node has missed may still select the finding.
                let is_in_doubt =
                    page.lacks_decisions && selected.is_none() && linking.findings.contains(key);
                if is_in_doubt && (consumer_may_have_key || is_retracted) {
                    self.doubts.lock().record();
                }
                let must_send = selected.is_some()
                    || is_retracted
                    || (consumer_may_have_key && !is_in_doubt)
                    || (page.lists_removed
                        && matches!(absence, Some(Absence::Ended | Absence::Expired)));
                let fits = !must_send
                    || page.try_add(|| {
                        sent_findings.extend(selected.as_ref().map(|(it, _)| it.finding.clone()));
                        sent_findings.extend(revision_notice.and_then(|notice| {
                            notice.replaced_finding().filter(|it| it.has_document).cloned()
                        }));
                        let item = match selected {
                            Some((linked, selected)) => {
                                FeedItem::finding(&linked.finding, selected)
                            }
                            None if absence == Some(Absence::Expired) => {
                                FeedItem::gone(FINDING, key.clone(), "expired")
                            }
                            None => FeedItem::gone(FINDING, key.clone(), "unrelated"),
                        };
                        item.with_revision(revision_notice.as_ref(), &view)
                    });
                if !fits {
                    break;
                }
                page.cursor.findings = change_number;
            }
            sent_findings
        });
        match fill_page.await {
            Ok(sent_findings) if sent_findings.is_empty() => Ok(()),
            Ok(sent_findings) => self
                .member
                .findings
                .report_reads(page.selection.roles.clone(), sent_findings)
                .await
                .map_err(Into::into),
            Err(error) if error.code == codes::INDEX_INCOMPLETE => {
                page.has_more = true;
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn add_records(&self, page: &mut PageBuilder<'_>) -> Result<(), ApiError> {
        if page.selection.record_types.is_empty() || (page.has_more && page.free_slots == 0) {
            return Ok(());
        }
        let query = ChangesQuery {
            after: page.cursor.records,
            types: page.selection.record_types.clone(),
            purpose: page.selection.purpose,
            lists_removed: page.lists_removed,
            limit: page.free_slots,
            timeout: POLL_INTERVAL,
        };
        let batch = self.member.records.changes(query).await?;
        page.cursor.records = batch.next_after;
        page.has_more = page.has_more || !batch.is_current;
        for (record, shown) in batch.changes {
            page.items.push(match shown {
                Ok(shown) => FeedItem::record(&record, shown)?,
                Err(reason) => {
                    FeedItem::gone(record.record_type.name(), (record.owner, record.id), reason)
                }
            });
        }
        Ok(())
    }
}
