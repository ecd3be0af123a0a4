//! A single sign-on login in progress. Its secrets are derived from the browser's cookie, so the
//! node stores nothing.

use std::time::Duration;

use openidconnect::{CsrfToken, Nonce, PkceCodeVerifier};
use precinto_member::accounts::{random_bytes, token_digest};
use serde_json::Value;

use super::keyed_hash;
use crate::http::limits::SSO_LOGIN_TIMEOUT;

/// Tolerance for clock skew: the provider's authentication time may precede the start of the login
/// by this much.
pub(super) const MAX_AUTHENTICATION_AGE: Duration = Duration::from_secs(60);

pub(super) struct Attempt {
    pub(super) state: CsrfToken,
    pub(super) nonce: Nonce,
    /// The PKCE code verifier.
    verifier: String,
    began_ms: u64,
}

impl Attempt {
    /// Returns a new attempt and its cookie value, `<Unix time in milliseconds>.<random>`.
    pub(super) fn new(key: &[u8; 32], now_ms: u64) -> (Attempt, String) {
        let cookie = format!("{now_ms}.{}", hex::encode(random_bytes::<32>()));
        (Attempt::derive(key, &cookie), cookie)
    }

    /// Rebuilds the attempt from its cookie. Fails if `state` does not match or the attempt has
    /// expired.
    pub(super) fn resume(
        key: &[u8; 32],
        cookie: Option<&str>,
        state: &str,
        now_ms: u64,
    ) -> Result<Attempt, &'static str> {
        let cookie = cookie.ok_or(
            "the login cookie is missing: the login expired, or began in another browser or at \
             another address than public_url",
        )?;
        let attempt = Attempt::derive(key, cookie);
        // Compare digests, so that timing reveals nothing about the expected state. A match also
        // proves that the timestamp in the cookie is unchanged.
        if token_digest(state) != token_digest(attempt.state.secret()) {
            return Err(
                "the state does not match this browser's latest login, or the node has restarted",
            );
        }
        if u128::from(now_ms.abs_diff(attempt.began_ms)) > SSO_LOGIN_TIMEOUT.as_millis() {
            return Err("the login took too long and has expired");
        }
        Ok(attempt)
    }

    /// Checks that the provider authenticated the person again for this login. The authorization
    /// URL requests that, but a user can edit the URL.
    pub(super) fn check_fresh(&self, auth_time: Option<&Value>) -> Result<(), &'static str> {
        let time =
            auth_time.and_then(|claim| claim.as_f64().or_else(|| claim.as_str()?.parse().ok()));
        let time =
            time.ok_or("sso.reauthenticate needs the claim \"auth_time\" in the ID token")?;
        let earliest = Duration::from_millis(self.began_ms).saturating_sub(MAX_AUTHENTICATION_AGE);
        match time >= earliest.as_secs_f64() {
            true => Ok(()),
            false => {
                Err("the provider reused an earlier session instead of authenticating you again")
            }
        }
    }

    pub(super) fn verifier(&self) -> PkceCodeVerifier {
        PkceCodeVerifier::new(self.verifier.clone())
    }

    fn derive(key: &[u8; 32], cookie: &str) -> Attempt {
        let secret = |purpose: &str| hex::encode(keyed_hash(key, &[purpose, cookie]));
        Attempt {
            state: CsrfToken::new(secret("state")),
            nonce: Nonce::new(secret("nonce")),
            verifier: secret("verifier"),
            began_ms: cookie.split_once('.').and_then(|(time, _)| time.parse().ok()).unwrap_or(0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_attempt_expires_and_its_time_cannot_be_changed() {
        let (attempt, cookie) = Attempt::new(&[1; 32], 1_000);
        let resumes = |cookie: &str, now_ms: u64| {
            Attempt::resume(&[1; 32], Some(cookie), attempt.state.secret(), now_ms).is_ok()
        };
        assert!(resumes(&cookie, 601_000));
        assert!(!resumes(&cookie, 601_001));
        assert!(!resumes(&cookie.replace("1000.", "2000."), 601_001));
    }
}
