//! Routing by channel: `main` is served at the root, and other channels under `/channels/<name>`.
//! All channels share the accounts and the audit trail.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
};

use axum::{Router, extract::Request};
use parking_lot::RwLock;
use precinto_ports::codes;
use precinto_protocol::{hash::Hash, identity::NodeId};
use tokio::sync::watch;
use tower::ServiceExt;

use crate::{error::ApiError, state::Shared};

/// A node's additional channels by name. Each has its genesis hash, or the reason why the channel
/// cannot be served. A channel that is still opening has `None`.
pub type ChannelStates = BTreeMap<String, Option<Result<Hash, String>>>;

/// The API state of every channel of the node, so that one channel's handlers can read another's.
/// The references are weak, so they do not keep a closed channel alive. The first entry is `main`.
#[derive(Clone, Default)]
pub struct ChannelRegistry(Arc<RwLock<Vec<Weak<Shared>>>>);

impl ChannelRegistry {
    pub(crate) fn add(&self, channel: &Arc<Shared>) {
        let mut all = self.0.write();
        all.retain(|it| it.strong_count() > 0);
        all.push(Arc::downgrade(channel));
    }

    pub(crate) fn main(&self) -> Option<Arc<Shared>> {
        self.0.read().first()?.upgrade()
    }

    /// Returns the siblings that the channel `main` has not reached since the node started.
    pub fn unreached_siblings(&self) -> Vec<NodeId> {
        self.main().map(|main| main.siblings.unreached()).unwrap_or_default()
    }

    fn find(&self, genesis: &Hash) -> Option<Arc<Shared>> {
        let all = self.0.read();
        all.iter().rev().filter_map(Weak::upgrade).find(|state| state.node.channel() == *genesis)
    }
}

impl Shared {
    /// Returns the name and API state of each additional channel. The state is `None` if the
    /// channel is not running.
    pub(crate) fn additional_channels(&self) -> Vec<(String, Option<Arc<Shared>>)> {
        let channels = self.channels.borrow().clone().into_iter();
        channels
            .map(|(name, status)| {
                (name, status.and_then(|opened| self.channel_registry.find(&opened.ok()?)))
            })
            .collect()
    }

    /// Returns the name of this channel, unless it is `main`.
    pub(crate) fn additional_name(&self) -> Option<String> {
        let genesis = Some(Ok(self.node.channel()));
        self.channels.borrow().iter().find(|it| *it.1 == genesis).map(|it| it.0.clone())
    }
}

/// The HTTP APIs of a node's channels.
pub struct Channels {
    main: Router,
    routers: RwLock<Routers>,
    /// Publishes the list of channels to their APIs. The APIs must not hold strong references to
    /// each other, because a node stops only after all its APIs have been dropped.
    states_sender: watch::Sender<ChannelStates>,
}

/// The routers that are currently served.
struct Routers {
    additional: BTreeMap<String, Router>,
    /// The routers of `additional` and `main`, combined.
    all: Router,
}

impl Channels {
    /// Serves only `main` at first. Channels that are added later are published to all APIs through
    /// `states_sender`.
    pub fn new(main: Router, states_sender: watch::Sender<ChannelStates>) -> Arc<Channels> {
        let routers = RwLock::new(Routers { additional: BTreeMap::new(), all: main.clone() });
        Arc::new(Channels { main, routers, states_sender })
    }

    /// Lists an additional channel as opening. Its requests get a retryable error until
    /// [`Channels::add`] is called.
    pub fn announce(&self, name: &str) {
        let detail = format!("channel {name} is still opening");
        let refuse = move || async move { ApiError::new(codes::NOT_CAUGHT_UP, detail).retryable() };
        self.publish(name, None, Router::new().fallback(refuse));
    }

    /// Starts serving an additional channel. If `opened` is an error, requests for the channel get
    /// `channel-closed`.
    pub fn add(&self, name: &str, opened: Result<(Hash, Router), String>) {
        let (status, router) = match opened {
            Ok((genesis, router)) => (Ok(genesis), router),
            Err(reason) => (Err(reason), closed_channel_router(name)),
        };
        self.publish(name, Some(status), router);
    }

    fn publish(&self, name: &str, status: Option<Result<Hash, String>>, router: Router) {
        self.update_routers(|additional| drop(additional.insert(name.to_owned(), router)));
        self.states_sender.send_modify(|all| drop(all.insert(name.to_owned(), status)));
    }

    /// Stops serving an additional channel. Requests in progress finish normally.
    pub fn remove(&self, name: &str) {
        self.update_routers(|additional| drop(additional.remove(name)));
        self.states_sender.send_modify(|all| drop(all.remove(name)));
    }

    fn update_routers(&self, change: impl FnOnce(&mut BTreeMap<String, Router>)) {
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

/// Returns the router for a channel that failed to start. Its error response omits the cause of
/// the failure, because that cause is internal to the member.
fn closed_channel_router(name: &str) -> Router {
    let detail = format!("channel {name} failed to start");
    Router::new().fallback(move || async move { ApiError::new(codes::CHANNEL_CLOSED, detail) })
}
