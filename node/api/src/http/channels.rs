//! Routing by channel: `main` at the root, and others under `/channels/<name>`. All share accounts
//! and audit trail.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

use axum::{Router, extract::Request};
use parking_lot::RwLock;
use precinto_protocol::hash::Hash;
use tokio::sync::watch;
use tower::ServiceExt;

use crate::{codes, error::ApiError, state::Shared};

/// A node's additional channels by name. Each has its genesis hash, or the reason why the channel
/// cannot be served.
pub type ChannelStates = BTreeMap<String, Result<Hash, String>>;

/// Lets the APIs of a node's channels read each other, without keeping a closed channel alive.
/// `main` is the first.
#[derive(Clone, Default)]
pub struct Siblings(Arc<RwLock<Vec<Weak<Shared>>>>);

impl Siblings {
    pub(crate) fn add(&self, channel: &Arc<Shared>) {
        let mut all = self.0.write();
        all.retain(|it| it.strong_count() > 0);
        all.push(Arc::downgrade(channel));
    }

    pub(crate) fn main(&self) -> Option<Arc<Shared>> {
        self.0.read().first()?.upgrade()
    }

    fn find(&self, genesis: &Hash) -> Option<Arc<Shared>> {
        let all = self.0.read();
        all.iter().rev().filter_map(Weak::upgrade).find(|it| it.node.channel() == *genesis)
    }
}

impl Shared {
    /// Returns the node's additional channels by name; `None` for one that does not run.
    pub(crate) fn additional_channels(&self) -> Vec<(String, Option<Arc<Shared>>)> {
        let channels = self.channels.borrow().clone().into_iter();
        channels.map(|(name, it)| (name, it.ok().and_then(|it| self.siblings.find(&it)))).collect()
    }
}

/// The HTTP APIs of a node's channels.
pub struct Channels {
    main: Router,
    routers: RwLock<Routers>,
    /// Publishes the list of channels to their APIs. The APIs must not hold strong references to
    /// each other, because a node stops only once all are dropped.
    announcer: watch::Sender<ChannelStates>,
}

/// The routers that are currently served.
struct Routers {
    additional: BTreeMap<String, Router>,
    /// The routers of `additional` and `main`, combined.
    all: Router,
}

impl Channels {
    /// Serves only `main` at first. Channels that are added later are announced to all APIs through
    /// `announcer`.
    pub fn new(main: Router, announcer: watch::Sender<ChannelStates>) -> Arc<Channels> {
        let routers = RwLock::new(Routers { additional: BTreeMap::new(), all: main.clone() });
        Arc::new(Channels { main, routers, announcer })
    }

    /// Starts serving an additional channel, or reporting that it failed to open.
    pub fn add(&self, name: &str, opened: Result<(Hash, Router), String>) {
        let (status, router) = match opened {
            Ok((genesis, router)) => (Ok(genesis), router),
            Err(reason) => (Err(reason), closed(name)),
        };
        self.change(|additional| drop(additional.insert(name.to_owned(), router)));
        self.announcer.send_modify(|all| drop(all.insert(name.to_owned(), status)));
    }

    /// Stops serving an additional channel. Requests in progress finish normally.
    pub fn remove(&self, name: &str) {
        self.change(|additional| drop(additional.remove(name)));
        self.announcer.send_modify(|all| drop(all.remove(name)));
    }

    fn change(&self, change: impl FnOnce(&mut BTreeMap<String, Router>)) {
        let mut routers = self.routers.write();
        change(&mut routers.additional);
        let nest = |all: Router, (name, router): (&String, &Router)| {
            all.nest_service(&format!("/channels/{name}"), router.clone())
        };
        routers.all = routers.additional.iter().fold(self.main.clone(), nest);
    }

    /// Returns a router for all channels, including those that are added later.
    pub fn router(self: &Arc<Self>) -> Router {
        let channels = self.clone();
        Router::new().fallback(move |request: Request| {
            let routers = channels.routers.read();
            routers.all.clone().oneshot(request)
        })
    }
}

/// Returns the router of a channel that failed to start. It omits the reason, which is internal to
/// the member.
fn closed(name: &str) -> Router {
    let detail = format!("channel {name} failed to start");
    Router::new().fallback(move || async move { ApiError::new(codes::CHANNEL_CLOSED, detail) })
}
