//! HTTP requests to the identity provider: HTTPS only, with bounded responses.

use std::{error::Error, net::IpAddr, pin::Pin, sync::OnceLock};

use openidconnect::{AsyncHttpClient, HttpRequest, HttpResponse, url::Url};
use serde_json::Value;

use crate::http::{limits::MAX_SSO_RESPONSE_BYTES, outbound::Outbound};

/// A request failed before a complete response arrived.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct HttpError(pub(super) String);

impl From<reqwest::Error> for HttpError {
    fn from(error: reqwest::Error) -> HttpError {
        HttpError(error_chain(&error))
    }
}

#[derive(Clone)]
pub(super) struct Http(pub(super) Outbound);

impl Http {
    pub(super) async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (parts, body) = request.into_parts();
        let url =
            Url::parse(&parts.uri.to_string()).map_err(|error| HttpError(error.to_string()))?;
        check_url(&url).map_err(HttpError)?;
        let mut request = self.0.request(parts.method, url.as_str()).headers(parts.headers);
        if !body.is_empty() {
            request = request.body(body);
        }
        let mut provider_response = request.send().await?;
        let mut response = HttpResponse::new(Vec::new());
        *response.status_mut() = provider_response.status();
        *response.headers_mut() = provider_response.headers().clone();
        while let Some(chunk) = provider_response.chunk().await? {
            if response.body().len() + chunk.len() > MAX_SSO_RESPONSE_BYTES {
                let limit = MAX_SSO_RESPONSE_BYTES;
                return Err(HttpError(format!("the response of {url} exceeds {limit} bytes")));
            }
            response.body_mut().extend_from_slice(&chunk);
        }
        Ok(response)
    }
}

/// The JSON fields that a login needs from the discovery document, the key set and the token
/// response.
const NEEDED_FIELDS: [&str; 13] = [
    "issuer",
    "authorization_endpoint",
    "token_endpoint",
    "userinfo_endpoint",
    "jwks_uri",
    "response_types_supported",
    "subject_types_supported",
    "id_token_signing_alg_values_supported",
    "token_endpoint_auth_methods_supported",
    "keys",
    "access_token",
    "token_type",
    "error",
];

/// The HTTP client that `openidconnect` uses for one exchange with the identity provider. It strips
/// all response fields except [`NEEDED_FIELDS`], so that an unexpected type in another field cannot
/// break parsing.
pub(super) struct FilteringClient {
    http: Http,
    /// The unverified ID token of the response.
    pub(super) id_token: OnceLock<String>,
}

impl FilteringClient {
    pub(super) fn new(http: Http) -> FilteringClient {
        FilteringClient { http, id_token: OnceLock::new() }
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let mut response = self.http.send(request).await?;
        if let Ok(Value::Object(mut fields)) = serde_json::from_slice(response.body()) {
            if let Some(Value::String(token)) = fields.remove("id_token") {
                self.id_token.get_or_init(|| token);
            }
            fields.retain(|name, _| NEEDED_FIELDS.contains(&name.as_str()));
            *response.body_mut() = Value::Object(fields).to_string().into_bytes();
        }
        Ok(response)
    }
}

impl<'c> AsyncHttpClient<'c> for FilteringClient {
    type Error = HttpError;
    type Future = Pin<Box<dyn Future<Output = Result<HttpResponse, HttpError>> + Send + 'c>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}

/// Accepts HTTPS, and HTTP on loopback.
pub(super) fn check_url(url: &Url) -> Result<(), String> {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let is_loopback =
        host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    match url.scheme() {
        "https" => Ok(()),
        "http" if is_loopback => Ok(()),
        _ => Err(format!("{url} must use https; http is allowed on loopback only")),
    }
}

/// Returns an error's message followed by those of its sources.
pub(super) fn error_chain(error: &dyn Error) -> String {
    match error.source() {
        Some(source) => format!("{error}: {}", error_chain(source)),
        None => error.to_string(),
    }
}
