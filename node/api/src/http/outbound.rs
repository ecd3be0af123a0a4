//! The HTTP client for requests that the node sends on its own initiative.

use std::{
    fmt::Display,
    net::IpAddr,
    path::{Path, PathBuf},
};

use reqwest::{Certificate, Client, ClientBuilder, Method, RequestBuilder, Url, redirect};
use tower::{BoxError, util::MapErrLayer};

use crate::http::limits::OUTBOUND_TIMEOUT;

/// The outbound HTTP client cannot be created.
#[derive(Debug, thiserror::Error)]
pub enum OutboundError {
    /// The file of additional CA certificates is unusable.
    #[error("failed to load the CA file {}: {cause}", .path.display())]
    CaFile {
        /// Path of the file.
        path: PathBuf,
        /// Description of the problem.
        cause: String,
    },
    /// TLS cannot be set up.
    #[error("failed to create the outbound HTTP client")]
    Client(#[from] reqwest::Error),
}

/// HTTP client for webhooks, witnesses and the identity provider. Requests have a timeout and do
/// not follow redirects. The proxy set in the environment is used for every host except this
/// machine.
#[derive(Clone)]
pub struct Outbound {
    loopback_client: Client,
    remote_client: Client,
}

impl Outbound {
    /// Creates a client that trusts the system's CA certificates. If the system has none, only
    /// `https` requests fail.
    ///
    /// # Errors
    /// If TLS cannot be set up.
    pub fn new() -> reqwest::Result<Outbound> {
        // If the system has no CA certificates, reqwest refuses to build a client. Retry with an
        // explicitly empty list of certificates.
        Self::build(|builder| builder.connector_layer(MapErrLayer::new(explain_unknown_ca)))
            .or_else(|_| {
                Self::build(|builder| {
                    builder
                        .tls_certs_only(Vec::new())
                        .connector_layer(MapErrLayer::new(explain_no_ca))
                })
            })
    }

    /// Creates a client that trusts the CA certificates of a PEM file in addition to the system's.
    ///
    /// # Errors
    /// If the file is unreadable, or has no certificate or an invalid one.
    pub fn with_ca_file(ca_file: Option<&Path>) -> Result<Outbound, OutboundError> {
        let Some(path) = ca_file else { return Ok(Self::new()?) };
        let ca_file_error = |cause: &dyn Display| OutboundError::CaFile {
            path: path.to_owned(),
            cause: cause.to_string(),
        };
        let pem = std::fs::read(path).map_err(|error| ca_file_error(&error))?;
        let roots = Certificate::from_pem_bundle(&pem)
            .map_err(|_| ca_file_error(&"the PEM data is incomplete or damaged"))?;
        if roots.is_empty() {
            return Err(ca_file_error(&"it contains no PEM certificate"));
        }
        Self::build(|builder| {
            builder
                .tls_certs_merge(roots.clone())
                .connector_layer(MapErrLayer::new(explain_unknown_ca))
        })
        .map_err(|_| ca_file_error(&"it contains an invalid certificate"))
    }

    fn build(
        configure_trust: impl Fn(ClientBuilder) -> ClientBuilder,
    ) -> reqwest::Result<Outbound> {
        // Ignore the error. It means only that a crypto provider is already installed, and all
        // callers install the same one.
        let _ = super::tls::crypto_provider().install_default();
        let builder = || {
            configure_trust(Client::builder())
                .redirect(redirect::Policy::none())
                .timeout(OUTBOUND_TIMEOUT)
                .user_agent(concat!("precinto/", env!("CARGO_PKG_VERSION")))
        };
        Ok(Outbound {
            loopback_client: builder().no_proxy().build()?,
            remote_client: builder().build()?,
        })
    }

    /// Starts a request.
    pub fn request(&self, method: Method, url: &str) -> RequestBuilder {
        let is_local = url.parse().is_ok_and(|url: Url| {
            let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
            host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
        });
        if is_local { &self.loopback_client } else { &self.remote_client }.request(method, url)
    }

    /// Starts a POST request.
    pub fn post(&self, url: &str) -> RequestBuilder {
        self.request(Method::POST, url)
    }
}

fn explain_unknown_ca(error: BoxError) -> BoxError {
    explain(error, "its issuer is an unknown CA; set ca_file under [outbound] in node.toml")
}

fn explain_no_ca(error: BoxError) -> BoxError {
    explain(
        error,
        "this system has no CA certificates; install the package ca-certificates, \
         or set ca_file under [outbound] in node.toml",
    )
}

/// Replaces rustls's `UnknownIssuer` and `UnsupportedSignatureAlgorithm` with a cause that a node
/// operator can act on.
fn explain(error: BoxError, unknown_issuer_cause: &str) -> BoxError {
    if error.to_string().contains("UnsupportedSignatureAlgorithm") {
        return format!("the server's TLS certificate {}", crate::http::tls::UNSUPPORTED_SIGNATURE)
            .into();
    }
    if error.to_string().ends_with("UnknownIssuer") {
        return format!("failed to verify the server's TLS certificate: {unknown_issuer_cause}")
            .into();
    }
    error
}
