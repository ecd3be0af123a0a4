//! What the node sends to others by itself.

use std::net::IpAddr;

use reqwest::{Client, RequestBuilder, Url, redirect};

use crate::limits::OUTBOUND_TIMEOUT;

/// HTTP client for webhooks and witnesses. It follows no redirect, has a deadline, and uses the environment's proxy for
/// every host but this machine.
#[derive(Clone)]
pub struct Outbound {
    local: Client,
    remote: Client,
}

impl Outbound {
    /// Creates the client.
    ///
    /// # Errors
    /// If TLS cannot be set up.
    pub fn new() -> reqwest::Result<Outbound> {
        // Whoever was first chose the same.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let builder = || {
            Client::builder()
                .redirect(redirect::Policy::none())
                .timeout(OUTBOUND_TIMEOUT)
                .user_agent(concat!("precinto/", env!("CARGO_PKG_VERSION")))
        };
        Ok(Outbound { local: builder().no_proxy().build()?, remote: builder().build()? })
    }

    /// Starts a POST request.
    pub fn post(&self, url: &str) -> RequestBuilder {
        let is_local = url.parse().is_ok_and(|url: Url| {
            let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
            host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
        });
        if is_local { &self.local } else { &self.remote }.post(url)
    }
}
