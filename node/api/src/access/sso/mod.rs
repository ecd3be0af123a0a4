//! Single sign-on with OpenID Connect: the authorization code flow with PKCE.
//!
//! The node stores nothing about a login in progress (see `attempt.rs`). It does not contact the
//! identity provider until somebody logs in (see `provider.rs`). A finished login yields a
//! [`Person`], for whom [`precinto_member::accounts`] creates a session.

mod attempt;
mod http;
mod id_token;
mod person;
mod provider;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use attempt::Attempt;
use hmac::{Hmac, KeyInit, Mac};
use openidconnect::{ClientId, ClientSecret, IssuerUrl, RedirectUrl};
use parking_lot::Mutex;
use precinto_member::{
    FileKey,
    accounts::{Person, random_bytes},
    clock::now_ms,
};
use precinto_protocol::identity::Role;
use provider::Provider;
use sha2::Sha256;
use tokio::sync::{Semaphore, SemaphorePermit};
use zeroize::Zeroizing;

use crate::http::{limits::MAX_SSO_LOGINS, outbound::Outbound};

/// Path of the explorer's page to which the provider redirects the browser.
pub(crate) const CALLBACK_PATH: &str = "/sso/callback";

/// The table `[sso]` of a node's configuration.
#[derive(Debug, Clone)]
pub struct SsoSettings {
    /// The provider's issuer identifier, exactly as its tokens state it.
    pub issuer: String,
    /// The node's client id at the provider.
    pub client_id: String,
    /// File with the client secret; `None` for a public client.
    pub client_secret_file: Option<PathBuf>,
    /// Text of the login button.
    pub name: String,
    /// Scopes to request in addition to `openid`.
    pub scopes: Vec<String>,
    /// Claim from which a new account takes its name.
    pub name_claim: String,
    /// Claim that lists a person's groups.
    pub groups_claim: String,
    /// Roles by group.
    pub roles: BTreeMap<String, BTreeSet<Role>>,
    /// Whether the provider must authenticate the person again at every login.
    pub reauthenticate: bool,
    /// URL at which browsers reach the node, without a trailing slash.
    pub public_url: String,
}

/// Authorization error codes that indicate a problem with the node or the provider, rather than
/// with the person who logs in.
const OUTAGE_ERROR_CODES: [&str; 7] = [
    "invalid_client",
    "invalid_request",
    "invalid_scope",
    "server_error",
    "temporarily_unavailable",
    "unauthorized_client",
    "unsupported_response_type",
];

/// A setting of single sign-on is invalid.
#[derive(Debug, thiserror::Error)]
#[error("{setting}: {reason}")]
pub struct SsoError {
    setting: &'static str,
    reason: String,
}

/// The reason why a login failed. The texts contain no token, code or secret.
#[derive(Debug, Clone)]
pub(crate) enum Failure {
    /// The provider is unreachable or misconfigured.
    Unavailable(String),
    /// The state, the code or the ID token is not valid.
    Refused(String),
}

/// A node's single sign-on client. Clones share the same state.
#[derive(Clone)]
pub struct Sso(Arc<Shared>);

struct Shared {
    settings: SsoSettings,
    provider: Provider,
    pseudonym_key: Zeroizing<[u8; 32]>,
    /// The key from which the secrets of a login attempt are derived. It is generated when the node
    /// starts, so a restart invalidates the logins in progress.
    attempt_key: Zeroizing<[u8; 32]>,
    login_permits: Semaphore,
    /// The last failure of the provider, unless a login has succeeded since.
    outage: Mutex<Option<String>>,
}

impl Sso {
    /// Validates the settings and reads the client secret. Does not contact the provider.
    ///
    /// # Errors
    /// If a setting is invalid. Only the first invalid setting is reported.
    pub fn new(
        settings: SsoSettings,
        pseudonym_key: [u8; 32],
        file_key: Option<&FileKey>,
        outbound: Outbound,
    ) -> Result<Sso, SsoError> {
        let invalid = |setting: &'static str, reason: String| SsoError { setting, reason };
        let issuer = IssuerUrl::new(settings.issuer.clone())
            .map_err(|error| invalid("sso.issuer", error.to_string()))?;
        http::check_url(issuer.url()).map_err(|reason| invalid("sso.issuer", reason))?;
        let redirect = RedirectUrl::new(format!("{}{CALLBACK_PATH}", settings.public_url))
            .map_err(|error| invalid("public_url", error.to_string()))?;
        http::check_url(redirect.url()).map_err(|reason| invalid("public_url", reason))?;
        if settings.client_id.is_empty() {
            return Err(invalid("sso.client_id", "must not be empty".into()));
        }
        if settings.roles.values().all(BTreeSet::is_empty) {
            return Err(invalid("sso.roles", "must map at least one group to a role".into()));
        }
        if settings.roles.values().any(|roles| roles.contains(&Role::Node)) {
            return Err(invalid("sso.roles", "the role `node` is reserved for nodes".into()));
        }
        let secret = settings
            .client_secret_file
            .as_deref()
            .map(|file| read_secret(file, file_key))
            .transpose();
        let secret = secret.map_err(|reason| invalid("sso.client_secret_file", reason))?;
        let client_id = ClientId::new(settings.client_id.clone());
        Ok(Sso(Arc::new(Shared {
            provider: Provider::new(issuer, client_id, secret, redirect, outbound),
            settings,
            pseudonym_key: Zeroizing::new(pseudonym_key),
            attempt_key: Zeroizing::new(random_bytes()),
            login_permits: Semaphore::new(MAX_SSO_LOGINS),
            outage: Mutex::default(),
        })))
    }

    pub(crate) fn settings(&self) -> &SsoSettings {
        &self.0.settings
    }

    /// Returns a permit to contact the provider; `None` if too many requests are already waiting
    /// for the provider.
    pub(crate) fn try_acquire_permit(&self) -> Option<SemaphorePermit<'_>> {
        self.0.login_permits.try_acquire().ok()
    }

    /// Starts a login. Returns the authorization URL and the value of the browser's cookie.
    pub(crate) async fn start(&self) -> Result<(String, String), Failure> {
        let (attempt, cookie) = Attempt::new(&self.0.attempt_key, now_ms());
        let url = self.0.provider.authorization_url(&attempt, &self.0.settings).await;
        Ok((url.inspect_err(|failure| self.record_failure(failure))?, cookie))
    }

    /// Describes the provider's last failure, unless a login has succeeded since.
    pub(crate) fn problem(&self) -> Option<String> {
        let issuer = &self.0.settings.issuer;
        self.0.outage.lock().as_ref().map(|cause| format!("logins through {issuer} fail: {cause}"))
    }

    /// Converts an error code in the provider's redirect (RFC 6749, section 4.1.2.1) into a
    /// [`Failure`].
    pub(crate) fn handle_redirect_error(
        &self,
        cookie: Option<&str>,
        state: &str,
        error: &str,
    ) -> Failure {
        if let Err(reason) = Attempt::resume(&self.0.attempt_key, cookie, state, now_ms()) {
            return Failure::Refused(reason.into());
        }
        if !OUTAGE_ERROR_CODES.contains(&error) {
            return Failure::Refused("the provider refused the person".into());
        }
        let failure =
            Failure::Unavailable(format!("a browser reports that the provider returned {error}"));
        self.record_failure(&failure);
        failure
    }

    /// Records an outage if the provider is unavailable or has sent an invalid ID token. Other
    /// refusals concern only one login, and are ignored.
    fn record_failure(&self, failure: &Failure) {
        match failure {
            Failure::Refused(cause) if !cause.starts_with(provider::INVALID_TOKEN_PREFIX) => {}
            Failure::Refused(cause) | Failure::Unavailable(cause) => {
                *self.0.outage.lock() = Some(cause.clone())
            }
        }
    }

    /// Finishes a login with the parameters of the provider's redirect.
    pub(crate) async fn finish(
        &self,
        cookie: Option<&str>,
        code: &str,
        state: &str,
        issuer: Option<&str>,
    ) -> Result<Person, Failure> {
        let person = self.identify(cookie, code, state, issuer).await;
        person
            .inspect(|_| *self.0.outage.lock() = None)
            .inspect_err(|failure| self.record_failure(failure))
    }

    async fn identify(
        &self,
        cookie: Option<&str>,
        code: &str,
        state: &str,
        issuer: Option<&str>,
    ) -> Result<Person, Failure> {
        let Shared { settings, provider, .. } = &*self.0;
        let attempt = Attempt::resume(&self.0.attempt_key, cookie, state, now_ms())
            .map_err(|reason| Failure::Refused(reason.into()))?;
        if issuer.is_some_and(|issuer| issuer != settings.issuer) {
            return Err(Failure::Refused("the redirect names another issuer".into()));
        }
        let mut grant = provider.redeem(code, &attempt).await?;
        if settings.reauthenticate {
            let time = person::claim(&grant.claims, "auth_time");
            attempt.check_fresh(time).map_err(|reason| Failure::Refused(reason.into()))?;
        }
        let SsoSettings { name_claim, groups_claim, .. } = settings;
        let [lacks_name, lacks_groups] =
            [name_claim, groups_claim].map(|name| person::claim(&grant.claims, name).is_none());
        if lacks_name || lacks_groups {
            match provider.add_user_info(&mut grant).await {
                Err(Failure::Unavailable(cause)) => {
                    let missing = if lacks_groups { groups_claim } else { name_claim };
                    let cause = format!("the ID token lacks the claim {missing:?}; {cause}");
                    // Fail the login if the groups must come from the UserInfo endpoint. Continuing
                    // without them would remove the person's roles. The exception is a "group
                    // overage": the provider has stated that there are too many groups to send.
                    if lacks_groups && !person::has_group_overage(&grant.claims, groups_claim) {
                        return Err(Failure::Unavailable(cause));
                    }
                    tracing::warn!(cause, "single sign-on continues without UserInfo");
                }
                other => other?,
            }
        }
        person::from_claims(settings, &self.0.pseudonym_key, grant.subject, &grant.claims)
    }
}

fn read_secret(file: &Path, key: Option<&FileKey>) -> Result<ClientSecret, String> {
    let unreadable = |error: std::io::Error| format!("cannot read {}: {error}", file.display());
    let text = Zeroizing::new(fs::read_to_string(file).map_err(unreadable)?);
    if FileKey::is_exposed(fs::metadata(file).map_err(unreadable)?.permissions().mode(), &text) {
        return Err(format!("other users can access {0}; run `chmod 600 {0}`", file.display()));
    }
    let text = FileKey::decrypt_if_encrypted(key, &text)
        .map_err(|error| format!("{}: {error}", file.display()))?;
    if text.trim().is_empty() {
        return Err(format!("{} is empty", file.display()));
    }
    Ok(ClientSecret::new(text.trim().to_owned()))
}

/// Returns HMAC-SHA-256 of the parts, each preceded by its length as 8 big-endian bytes.
fn keyed_hash(key: &[u8; 32], parts: &[&str]) -> [u8; 32] {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    for part in parts {
        mac.update(&(part.len() as u64).to_be_bytes());
        mac.update(part.as_bytes());
    }
    mac.finalize().into_bytes().into()
}
