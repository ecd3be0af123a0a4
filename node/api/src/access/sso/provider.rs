//! The OpenID Connect exchanges with the identity provider, and the cache of its metadata and keys.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use openidconnect::{
    AccessToken, AuthType, AuthorizationCode, ClaimsVerificationError, ClientId, ClientSecret,
    EndpointMaybeSet, EndpointNotSet, EndpointSet, IssuerUrl, OAuth2TokenResponse,
    PkceCodeChallenge, RedirectUrl, RequestTokenError, Scope,
    core::{
        CoreAuthPrompt, CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod,
        CoreErrorResponseType, CoreProviderMetadata, CoreRequestTokenError,
    },
    http::{Request, header},
};
use serde_json::{Map, Value};
use tokio::sync::Mutex;

use super::{
    Failure, SsoSettings,
    attempt::{Attempt, MAX_AUTHENTICATION_AGE},
    http::{FilteringClient, Http, HttpError, check_url, error_chain},
    id_token,
};
use crate::http::outbound::Outbound;

/// The message prefix of a refusal that is caused by the provider's response, not by the user.
pub(super) const INVALID_TOKEN_PREFIX: &str = "the ID token is invalid";

/// Time for which metadata and keys are cached.
const CACHE_LIFETIME: Duration = Duration::from_mins(10);

/// Minimum wait before the metadata is fetched again after a failure. It also limits how often an
/// unknown signing key can trigger a fetch.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

type Client = CoreClient<
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointMaybeSet,
    EndpointMaybeSet,
>;

type DiscoveryResult = Result<Arc<CoreProviderMetadata>, Failure>;

pub(super) struct Provider {
    issuer: IssuerUrl,
    client_id: ClientId,
    secret: Option<ClientSecret>,
    redirect: RedirectUrl,
    http: Http,
    cache: Arc<Mutex<Cache>>,
}

#[derive(Default)]
struct Cache {
    /// The result of the last fetch, and when it expires.
    last_fetch: Option<(DiscoveryResult, Instant)>,
    /// The last time that an unknown signing key triggered a fetch.
    last_forced_fetch_at: Option<Instant>,
}

/// The verified result of redeeming a code.
pub(super) struct Grant {
    pub(super) subject: String,
    /// The claims of the ID token, then those of the UserInfo endpoint if it was queried.
    pub(super) claims: Vec<Map<String, Value>>,
    access_token: AccessToken,
    metadata: Arc<CoreProviderMetadata>,
}

impl Provider {
    pub(super) fn new(
        issuer: IssuerUrl,
        client_id: ClientId,
        secret: Option<ClientSecret>,
        redirect: RedirectUrl,
        outbound: Outbound,
    ) -> Provider {
        let http = Http(outbound);
        let cache = Arc::default();
        Provider { issuer, client_id, secret, redirect, http, cache }
    }

    pub(super) async fn authorization_url(
        &self,
        attempt: &Attempt,
        settings: &SsoSettings,
    ) -> Result<String, Failure> {
        let metadata = self.metadata(false).await?;
        let client = self.client(&metadata);
        let state = attempt.state.clone();
        let nonce = attempt.nonce.clone();
        let scopes = settings.scopes.iter().filter(|it| *it != "openid");
        let mut request = client
            .authorize_url(CoreAuthenticationFlow::AuthorizationCode, move || state, move || nonce)
            .add_scopes(scopes.cloned().map(Scope::new))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&attempt.verifier()));
        if settings.reauthenticate {
            // `max_age` obliges the provider to state `auth_time`.
            request = request.add_prompt(CoreAuthPrompt::Login).set_max_age(MAX_AUTHENTICATION_AGE);
        }
        Ok(request.url().0.into())
    }

    /// Redeems an authorization code and verifies the ID token.
    pub(super) async fn redeem(&self, code: &str, attempt: &Attempt) -> Result<Grant, Failure> {
        let mut metadata = self.metadata(false).await?;
        let client = self.client(&metadata);
        let request = client
            .exchange_code(AuthorizationCode::new(code.to_owned()))
            .map_err(|_| Failure::Unavailable("the provider has no token endpoint".into()))?
            .set_pkce_verifier(attempt.verifier());
        let http = FilteringClient::new(self.http.clone());
        let tokens = request.request_async(&http).await.map_err(token_failure)?;
        let token = http.id_token.get();
        let token =
            token.ok_or_else(|| Failure::Unavailable("the provider sent no ID token".into()))?;
        let mut verified = id_token::verify(token, &metadata, &self.client_id, &attempt.nonce);
        if matches!(verified, Err(ClaimsVerificationError::SignatureVerification(_))) {
            // The provider might have rotated its keys.
            metadata = self.metadata(true).await?;
            verified = id_token::verify(token, &metadata, &self.client_id, &attempt.nonce);
        }
        let refused = |cause: String| Failure::Refused(format!("{INVALID_TOKEN_PREFIX}: {cause}"));
        let (subject, claims) = verified.map_err(|error| refused(error_chain(&error)))?;
        let access_token = tokens.access_token().clone();
        Ok(Grant { subject, claims: vec![claims], access_token, metadata })
    }

    /// Adds the claims of the UserInfo endpoint, if the provider has one.
    pub(super) async fn add_user_info(&self, grant: &mut Grant) -> Result<(), Failure> {
        let Some(url) = grant.metadata.userinfo_endpoint() else { return Ok(()) };
        let failed = |cause: String| Failure::Unavailable(format!("UserInfo request: {cause}"));
        let request = Request::get(url.url().as_str())
            .header(header::ACCEPT, "application/json")
            .header(header::AUTHORIZATION, format!("Bearer {}", grant.access_token.secret()))
            .body(Vec::new())
            .map_err(|error| failed(error.to_string()))?;
        let response = self.http.send(request).await.map_err(|error| failed(error.0))?;
        if !response.status().is_success() {
            return Err(failed(format!("status {}", response.status())));
        }
        let claims: Map<String, Value> = serde_json::from_slice(response.body())
            .map_err(|_| failed("the response is not a JSON object".into()))?;
        if claims.get("sub").and_then(Value::as_str) != Some(grant.subject.as_str()) {
            return Err(Failure::Refused("the UserInfo response names another subject".into()));
        }
        grant.claims.push(claims);
        Ok(())
    }

    fn client(&self, metadata: &CoreProviderMetadata) -> Client {
        let needs_secret_in_body =
            metadata.token_endpoint_auth_methods_supported().is_some_and(|methods| {
                methods.contains(&CoreClientAuthMethod::ClientSecretPost)
                    && !methods.contains(&CoreClientAuthMethod::ClientSecretBasic)
            });
        let client_id = self.client_id.clone();
        let secret = self.secret.clone();
        Client::from_provider_metadata(metadata.clone(), client_id, secret)
            .set_auth_type(if needs_secret_in_body {
                AuthType::RequestBody
            } else {
                AuthType::BasicAuth
            })
            .set_redirect_uri(self.redirect.clone())
    }

    /// Returns the provider's metadata and keys. Concurrent callers share one fetch. Set
    /// `key_is_unknown` to bypass the cache after no cached key could verify a token.
    async fn metadata(&self, key_is_unknown: bool) -> DiscoveryResult {
        let mut cache = self.cache.clone().lock_owned().await;
        if key_is_unknown
            && cache.last_forced_fetch_at.is_none_or(|at| at.elapsed() >= RETRY_INTERVAL)
        {
            *cache = Cache { last_fetch: None, last_forced_fetch_at: Some(Instant::now()) };
        }
        if let Some((result, expires_at)) = &cache.last_fetch
            && Instant::now() < *expires_at
        {
            return result.clone();
        }
        let issuer = self.issuer.clone();
        let http = self.http.clone();
        // Fetch in a separate task, so that the cache is filled even if the client disconnects.
        // Otherwise every aborted request could cause another fetch.
        let fetch = tokio::spawn(async move {
            let result = discover(issuer, http).await.map_err(|cause| {
                tracing::warn!(cause = cause.as_str(), "OpenID Connect discovery failed");
                Failure::Unavailable(format!("discovery: {cause}"))
            });
            let lifetime = if result.is_ok() { CACHE_LIFETIME } else { RETRY_INTERVAL };
            cache.last_fetch = Some((result.clone(), Instant::now() + lifetime));
            result
        });
        fetch.await.map_err(|error| Failure::Unavailable(format!("discovery: {error}")))?
    }
}

async fn discover(issuer: IssuerUrl, http: Http) -> Result<Arc<CoreProviderMetadata>, String> {
    let metadata = CoreProviderMetadata::discover_async(issuer, &FilteringClient::new(http)).await;
    let metadata = metadata.map_err(|error| error_chain(&error))?;
    check_url(metadata.authorization_endpoint().url())?;
    check_url(metadata.token_endpoint().ok_or("the provider has no token endpoint")?.url())?;
    Ok(Arc::new(metadata))
}

/// Describes a failed token request without quoting the response, which can contain the code or
/// tokens.
fn token_failure(error: CoreRequestTokenError<HttpError>) -> Failure {
    let cause = match error {
        RequestTokenError::ServerResponse(response) => match response.error() {
            CoreErrorResponseType::InvalidGrant => {
                return Failure::Refused("the provider refused the code (invalid_grant)".into());
            }
            other => format!("the provider returned {other}; check the client id and secret"),
        },
        RequestTokenError::Request(error) => error.0,
        RequestTokenError::Parse(error, _) => format!("malformed response at {}", error.path()),
        RequestTokenError::Other(cause) => cause,
    };
    Failure::Unavailable(format!("token request: {cause}"))
}
