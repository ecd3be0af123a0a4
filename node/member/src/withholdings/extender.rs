//! Extends the member's withholdings to linked operators ([`precinto_register::Extensions`]), and
//! records these extensions on the ledger in a background task. All handlers get their [`Removals`]
//! from this module.
//!
//! A withholding is a member's decision to stop an operator's benefits. An extension applies that
//! decision to a linked operator too. [`Removals`] combines the withholdings with the members that
//! were removed from the channel. An extension affects results as soon as the node knows that two
//! operators are linked. If the extension is missing from the ledger, a request first tries to
//! record it, so that the result can be proven. Recording is impossible while the node is cut off,
//! or if the channel's `aeo` contract is too old.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use precinto_ports::{
    IndexGuard, NodeError, NodePort, OfficerCall, SearchPort, Wait, codes, limits::INDEX_WAIT,
};
use precinto_protocol::{
    aeo::{
        CONTRACT, Scheme,
        withholding::{EXTENDING_REVISION, ExtendWithholding},
    },
    cbor,
    proof::Removals,
};
use precinto_register::{
    Checker, ExtendedWithholdings, Extensions, LinkedTags, NameIndex, Register,
};
use tokio::{
    sync::Mutex,
    time::{Instant, sleep, timeout},
};

use crate::{
    aeo_contract::contract_revision,
    store::MemberStore,
    withholdings::{
        grounds::Grounds,
        learned_links::{self, LearnedLinks},
    },
};

/// Interval at which the task looks for missing extensions.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Maximum time that a request waits for extensions to be recorded.
const RECORDING_TIMEOUT: Duration = Duration::from_secs(2);

/// Pause before an `extend` call is repeated, so that rejected calls cannot fill the ledger.
const RETRY_PAUSE: Duration = Duration::from_secs(5);

/// Time that a request for a listing waits for the name index, before it responds without names.
const NAMES_WAIT: Duration = Duration::from_secs(5);

/// Maximum number of calls that one attempt submits.
const MAX_CALLS: usize = 100;

/// Whether a request needs operators' names, which are indexed from private records.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum NameRequirement {
    /// The result depends on the names, so the request fails while the node is indexing them.
    Required,
    /// The response has no names while the node is indexing them.
    Preferred,
    /// The response never has names.
    Unneeded,
}

/// The register at one state of the ledger, with the removals that apply to it. The indexes cannot
/// be updated until the snapshot is dropped.
pub struct Snapshot {
    /// The name index. It can be present even if the caller may not read names, because the node
    /// also needs it to compute the extensions. Each route must check that permission itself.
    pub names: Option<IndexGuard<NameIndex>>,
    /// The register.
    pub register: IndexGuard<Register>,
    /// The former members and the withholdings, with their extensions.
    pub removals: Removals,
    /// The withholdings after extension, and the extensions that the ledger still lacks.
    pub(crate) extended: Arc<ExtendedWithholdings>,
    /// The learned links. The extensions follow at least these.
    pub(crate) links: LearnedLinks,
}

/// Computes and records the extensions of withholdings in one channel.
pub struct Extender {
    node: Arc<dyn NodePort>,
    search: Arc<dyn SearchPort>,
    grounds: Arc<Grounds>,
    store: MemberStore,
    /// Whether the member has ever withheld benefits. If not, there is nothing to extend.
    has_withheld: AtomicBool,
    cache: Arc<Mutex<Cache>>,
    /// The calls submitted within the last [`RETRY_PAUSE`], with their times. The lock is held
    /// while extensions are being recorded.
    recent_calls: Mutex<Vec<SubmittedCall>>,
}

#[derive(Default)]
struct Cache {
    /// The known links between operators, and the extensions that follow from them.
    extensions: Extensions,
    /// The stored links that `extensions` has been given.
    links: LearnedLinks,
}

/// An `extend` call that this node has submitted.
struct SubmittedCall {
    args: ExtendWithholding,
    submitted_at: Instant,
}

impl Extender {
    /// Starts the task, which ends when the node stops.
    pub(crate) fn start(
        node: Arc<dyn NodePort>,
        search: Arc<dyn SearchPort>,
        grounds: Arc<Grounds>,
        store: MemberStore,
    ) -> Arc<Extender> {
        let heights = node.watch_height();
        let extender = Arc::new(Extender {
            node,
            search,
            grounds,
            store,
            has_withheld: AtomicBool::new(false),
            cache: Arc::default(),
            recent_calls: Mutex::default(),
        });
        let weak = Arc::downgrade(&extender);
        tokio::spawn(async move {
            loop {
                sleep(POLL_INTERVAL).await;
                // `has_changed` returns an error once the node has stopped.
                let Some(extender) = weak.upgrade().filter(|_| heights.has_changed().is_ok())
                else {
                    return;
                };
                if let Err(error) = extender.record_missing().await
                    && !error.is_temporary()
                {
                    let detail = error.message;
                    tracing::warn!(detail, "failed to extend the withholdings");
                    sleep(RETRY_PAUSE).await;
                }
            }
        });
        extender
    }

    /// Returns the removed members and the withholdings, including this member's grounds and
    /// extensions.
    ///
    /// Read the authorizations first and call this method afterwards, so that the removals are at
    /// least as recent as the authorizations. The caller must not hold a lock on the register or
    /// the name index.
    pub async fn removals(&self) -> Result<Removals, NodeError> {
        let recorded = self.recorded_removals().await?;
        match self.has_withheld.load(Ordering::Relaxed) {
            true => Ok(self.snapshot(NameRequirement::Unneeded).await?.removals),
            false => Ok(recorded),
        }
    }

    /// Returns the removed members and the withholdings on the ledger, without unrecorded
    /// extensions. Unlike [`Extender::removals`], this method never waits for an index.
    pub async fn recorded_removals(&self) -> Result<Removals, NodeError> {
        let member = self.node.member();
        let former_members = self.node.former_members().await?;
        let withholdings = self.grounds.fill_placeholders(self.node.withholdings().await?, &member);
        if !self.has_withheld.load(Ordering::Relaxed)
            && withholdings.logs().any(|log| log[0].decision.party == member)
        {
            self.has_withheld.store(true, Ordering::Relaxed);
        }
        Ok(Removals::new(former_members).with_withholdings(withholdings))
    }

    /// Returns the register with its removals, after a short attempt to record the missing
    /// extensions.
    pub async fn snapshot(&self, name_requirement: NameRequirement) -> Result<Snapshot, NodeError> {
        let snapshot = self.read_snapshot(name_requirement).await?;
        if !self.can_record(&snapshot.extended).await? {
            return Ok(snapshot);
        }
        drop(snapshot);
        self.try_record_extensions().await;
        self.read_snapshot(name_requirement).await
    }

    /// Tries for a short time to record the missing extensions. After a failure, the background
    /// task retries and logs the error.
    pub async fn try_record_extensions(&self) {
        timeout(RECORDING_TIMEOUT, self.record_missing()).await.ok();
    }

    /// Stores links that a query has revealed, and that the query's snapshot lacked. Returns
    /// whether they might change the query's result.
    pub(crate) async fn learn_links(&self, links: Vec<LinkedTags>) -> Result<bool, NodeError> {
        if links.is_empty() {
            return Ok(false);
        }
        learned_links::store(&self.store, links).await?;
        Ok(self.has_withheld.load(Ordering::Relaxed))
    }

    async fn read_snapshot(
        &self,
        name_requirement: NameRequirement,
    ) -> Result<Snapshot, NodeError> {
        loop {
            let has_withheld = self.has_withheld.load(Ordering::Relaxed);
            let names = self
                .names(if has_withheld { NameRequirement::Required } else { name_requirement })
                .await?;
            let register = self.search.register().await?;
            let removals = self.recorded_removals().await?;
            let links = LearnedLinks::read(&self.store);
            let snapshot = Snapshot { names, register, removals, extended: Arc::default(), links };
            if has_withheld {
                return self.extend(snapshot).await;
            }
            // `recorded_removals` updates `has_withheld`. If the flag is still false, the snapshot
            // is complete. Otherwise the member's first withholding has just appeared. Extending it
            // needs the name index, which must be locked before the register, so the loop starts
            // again.
            if !self.has_withheld.load(Ordering::Relaxed) {
                return Ok(snapshot);
            }
        }
    }

    async fn names(
        &self,
        name_requirement: NameRequirement,
    ) -> Result<Option<IndexGuard<NameIndex>>, NodeError> {
        match name_requirement {
            NameRequirement::Required => match self.search.names(INDEX_WAIT).await {
                // The name index is unavailable after a restart without a quorum. Continue without
                // it, so that lookups by identifier or authorization number still work.
                Err(error)
                    if error.code == codes::NOT_CAUGHT_UP && self.node.cut_off().is_some() =>
                {
                    Ok(None)
                }
                names => Ok(Some(names?)),
            },
            NameRequirement::Preferred => Ok(self.search.names(NAMES_WAIT).await.ok()),
            NameRequirement::Unneeded => Ok(None),
        }
    }

    /// Extends the snapshot's recorded withholdings to the linked operators.
    async fn extend(&self, snapshot: Snapshot) -> Result<Snapshot, NodeError> {
        let mut cache = self.cache.clone().lock_owned().await;
        let links = LearnedLinks::read(&self.store);
        for link in links.since(&cache.links) {
            cache.extensions.learn(&link);
        }
        cache.links = links;
        let Snapshot { register, removals, .. } = &snapshot;
        if let Some(cached) = cache.extensions.cached_if_current(
            register,
            snapshot.name_index(),
            removals.withholdings(),
        ) {
            return Ok(snapshot.with_extensions(cached));
        }
        let node = self.node.clone();
        let update_extensions = move || {
            let checker = Checker {
                register: &snapshot.register,
                names: snapshot.name_index(),
                removals: &snapshot.removals,
                members: &[],
                countries: &[],
                tag: &|scheme: Scheme, identifier: &str| node.lookup_tag(scheme, identifier),
                country: precinto_import::country,
            };
            let extended = cache.extensions.recompute(&checker, &node.member());
            snapshot.with_extensions(extended)
        };
        let result = tokio::task::spawn_blocking(update_extensions).await;
        result.map_err(|error| NodeError::new(codes::INTERNAL, error.to_string()))
    }

    async fn can_record(&self, extended: &ExtendedWithholdings) -> Result<bool, NodeError> {
        Ok(!extended.missing.is_empty()
            && self.node.cut_off().is_none()
            && contract_revision(&*self.node).await? >= EXTENDING_REVISION)
    }

    /// Submits the missing extensions, and waits for their outcomes. The contract refuses an
    /// extension that another node has recorded first.
    async fn record_missing(&self) -> Result<(), NodeError> {
        let mut recent_calls = self.recent_calls.lock().await;
        // The result is not needed, but the call updates `has_withheld`.
        self.recorded_removals().await?;
        if !self.has_withheld.load(Ordering::Relaxed) {
            return Ok(());
        }
        let extended = self.read_snapshot(NameRequirement::Unneeded).await?.extended;
        if !self.can_record(&extended).await? {
            return Ok(());
        }
        let call = |args| OfficerCall {
            contract: CONTRACT.into(),
            method: "extend".into(),
            args: cbor::encode(args),
        };
        recent_calls.retain(|recent| recent.submitted_at.elapsed() < RETRY_PAUSE);
        let unsubmitted = extended
            .missing
            .iter()
            .filter(|args| recent_calls.iter().all(|recent| recent.args != **args));
        let unsubmitted = Vec::from_iter(unsubmitted.take(MAX_CALLS));
        if unsubmitted.is_empty() {
            return Ok(());
        }
        recent_calls.extend(
            unsubmitted
                .iter()
                .map(|args| SubmittedCall { args: (*args).clone(), submitted_at: Instant::now() }),
        );
        let ids = self.node.call_as_node(unsubmitted.into_iter().map(call).collect()).await;
        let ids = ids.into_iter().collect::<Result<_, _>>()?;
        self.node.wait(ids, Wait { attested: false, timeout: RETRY_PAUSE }).await?;
        Ok(())
    }
}

impl Snapshot {
    fn name_index(&self) -> Option<&NameIndex> {
        self.names.as_ref().map(|guard| &***guard)
    }

    fn with_extensions(self, extended: Arc<ExtendedWithholdings>) -> Snapshot {
        let removals = self.removals.with_withholdings(extended.withholdings.clone());
        Snapshot { removals, extended, ..self }
    }
}
