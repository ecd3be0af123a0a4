//! The OpenID Connect exchanges with the identity provider, and the cache of its metadata and keys.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use base64ct::{Base64UrlUnpadded, Encoding};
use openidconnect::{
    AccessToken, AuthType, AuthorizationCode, ClaimsVerificationError, ClientId, ClientSecret,
    EndpointMaybeSet, EndpointNotSet, EndpointSet, IssuerUrl, JwsSigningAlgorithm,
    OAuth2TokenResponse, PkceCodeChallenge, RedirectUrl, RequestTokenError, Scope,
    core::{
        CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreErrorResponseType,
        CoreIdToken, CoreIdTokenVerifier, CoreJwsSigningAlgorithm, CoreProviderMetadata,
        CoreRequestTokenError,
    },
    http::{Request, header},
};
use serde_json::{Map, Value};
use tokio::sync::Mutex;

use super::{
    Failure,
    attempt::Attempt,
    http::{Http, HttpError, causes, check_url},
};
use crate::outbound::Outbound;

/// How long metadata and keys are cached.
const CACHED: Duration = Duration::from_secs(10 * 60);

/// Shortest interval between fetches after a failure, or because of an unknown key.
const RETRY: Duration = Duration::from_secs(5);

/// Longest subject identifier that OpenID Connect allows, in bytes.
const MAX_SUBJECT_BYTES: usize = 255;

type Client = CoreClient<
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointMaybeSet,
    EndpointMaybeSet,
>;

type Discovered = Result<Arc<CoreProviderMetadata>, Failure>;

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
    last: Option<(Discovered, Instant)>,
    /// When an unknown key last caused a fetch.
    forced: Option<Instant>,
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
        let (http, cache) = (Http(outbound), Arc::default());
        Provider { issuer, client_id, secret, redirect, http, cache }
    }

    pub(super) async fn authorization_url(
        &self,
        attempt: &Attempt,
        scopes: &[String],
    ) -> Result<String, Failure> {
        let metadata = self.metadata(false).await?;
        let client = self.client(&metadata);
        let (state, nonce) = (attempt.state.clone(), attempt.nonce.clone());
        let (url, _, _) = client
            .authorize_url(CoreAuthenticationFlow::AuthorizationCode, move || state, move || nonce)
            .add_scopes(scopes.iter().filter(|it| *it != "openid").cloned().map(Scope::new))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&attempt.verifier()))
            .url();
        Ok(url.into())
    }

    /// Redeems an authorization code and verifies the ID token.
    pub(super) async fn redeem(&self, code: &str, attempt: &Attempt) -> Result<Grant, Failure> {
        let mut metadata = self.metadata(false).await?;
        let client = self.client(&metadata);
        let request = client
            .exchange_code(AuthorizationCode::new(code.to_owned()))
            .map_err(|_| Failure::Unavailable("the provider has no token endpoint".into()))?
            .set_pkce_verifier(attempt.verifier());
        let tokens = request.request_async(&self.http).await.map_err(token_failure)?;
        let token = tokens.extra_fields().id_token();
        let token =
            token.ok_or_else(|| Failure::Unavailable("the provider sent no ID token".into()))?;
        let mut subject = self.verify(&metadata, token, attempt);
        if matches!(subject, Err(ClaimsVerificationError::SignatureVerification(_))) {
            // The provider may have rotated its keys.
            metadata = self.metadata(true).await?;
            subject = self.verify(&metadata, token, attempt);
        }
        let refused = |cause: String| Failure::Refused(format!("the ID token is invalid: {cause}"));
        let subject = subject.map_err(|error| refused(causes(&error)))?;
        let claims = payload(token).ok_or_else(|| refused("malformed payload".into()))?;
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

    /// Checks signature, issuer, audience, expiry and nonce, and returns the subject.
    fn verify(
        &self,
        metadata: &CoreProviderMetadata,
        token: &CoreIdToken,
        attempt: &Attempt,
    ) -> Result<String, ClaimsVerificationError> {
        let algorithms = metadata.id_token_signing_alg_values_supported().iter();
        let asymmetric = algorithms
            .filter(|it| !it.uses_shared_secret() && **it != CoreJwsSigningAlgorithm::None);
        let (client_id, keys) = (self.client_id.clone(), metadata.jwks().clone());
        let verifier = CoreIdTokenVerifier::new_public_client(client_id, self.issuer.clone(), keys)
            .set_allowed_algs(asymmetric.cloned());
        let claims = token.claims(&verifier, &attempt.nonce)?;
        if claims.authorized_party().is_some_and(|party| *party != self.client_id) {
            let reason = "the authorized party is another client";
            return Err(ClaimsVerificationError::InvalidAudience(reason.into()));
        }
        let subject = claims.subject().as_str();
        if !(1..=MAX_SUBJECT_BYTES).contains(&subject.len()) {
            let reason = format!("must have 1 to {MAX_SUBJECT_BYTES} bytes");
            return Err(ClaimsVerificationError::InvalidSubject(reason));
        }
        Ok(subject.to_owned())
    }

    fn client(&self, metadata: &CoreProviderMetadata) -> Client {
        let post_only = metadata.token_endpoint_auth_methods_supported().is_some_and(|methods| {
            methods.contains(&CoreClientAuthMethod::ClientSecretPost)
                && !methods.contains(&CoreClientAuthMethod::ClientSecretBasic)
        });
        let (client_id, secret) = (self.client_id.clone(), self.secret.clone());
        Client::from_provider_metadata(metadata.clone(), client_id, secret)
            .set_auth_type(if post_only { AuthType::RequestBody } else { AuthType::BasicAuth })
            .set_redirect_uri(self.redirect.clone())
    }

    /// Returns the provider's metadata and keys. Concurrent callers share one fetch.
    async fn metadata(&self, key_is_unknown: bool) -> Discovered {
        let mut cache = self.cache.clone().lock_owned().await;
        if key_is_unknown && cache.forced.is_none_or(|at| at.elapsed() >= RETRY) {
            *cache = Cache { last: None, forced: Some(Instant::now()) };
        }
        if let Some((found, expires)) = &cache.last
            && Instant::now() < *expires
        {
            return found.clone();
        }
        let (issuer, http) = (self.issuer.clone(), self.http.clone());
        // The task fills the cache even if the client disconnects, which could otherwise cause a fetch per request.
        let fetch = tokio::spawn(async move {
            let found = discover(issuer, http).await.map_err(|cause| {
                tracing::warn!(cause = cause.as_str(), "OpenID Connect discovery failed");
                Failure::Unavailable(format!("discovery: {cause}"))
            });
            let lifetime = if found.is_ok() { CACHED } else { RETRY };
            cache.last = Some((found.clone(), Instant::now() + lifetime));
            found
        });
        fetch.await.map_err(|error| Failure::Unavailable(format!("discovery: {error}")))?
    }
}

async fn discover(issuer: IssuerUrl, http: Http) -> Result<Arc<CoreProviderMetadata>, String> {
    let metadata = CoreProviderMetadata::discover_async(issuer, &http).await;
    let metadata = metadata.map_err(|error| causes(&error))?;
    check_url(metadata.authorization_endpoint().url())?;
    check_url(metadata.token_endpoint().ok_or("the provider has no token endpoint")?.url())?;
    Ok(Arc::new(metadata))
}

/// Describes a failed token request without quoting the response, which can contain the code or tokens.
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

/// Returns all claims of a token, including those that the library has no field for.
fn payload(token: &CoreIdToken) -> Option<Map<String, Value>> {
    let text = token.to_string();
    let bytes = Base64UrlUnpadded::decode_vec(text.split('.').nth(1)?).ok()?;
    serde_json::from_slice(&bytes).ok()
}
