//! Signatures of deliveries. They follow Standard Webhooks, so that receivers can use existing
//! libraries: the header `webhook-signature` is `v1,` followed by the base64 of HMAC-SHA256(secret,
//! `id.timestamp.body`).

use base64ct::{Base64, Encoding};
use hmac::{Hmac, KeyInit, Mac};
use precinto_protocol::hash::tagged;
use sha2::Sha256;

use crate::{accounts::random_bytes, store::KeyedRequest};

/// The prefix of a secret's text encoding.
const SECRET_PREFIX: &str = "whsec_";

/// A new secret of 256 bits in its text form.
pub fn new_secret() -> String {
    encode_secret(&random_bytes())
}

/// Returns the secret that follows `replaced`, which is empty for a new webhook. A request with an
/// idempotency key gives the same secret at every node, even if both nodes execute it.
pub fn next_secret(replaced: &str, request: Option<KeyedRequest>) -> String {
    let Some(KeyedRequest { key, content }) = request else { return new_secret() };
    encode_secret(&tagged("precinto/webhook-secret", &[&key.0, &content.0, replaced.as_bytes()]).0)
}

fn encode_secret(key: &[u8; 32]) -> String {
    format!("{SECRET_PREFIX}{}", Base64::encode_string(key))
}

/// Whether a text is a well-formed secret of at least 24 bytes.
pub(super) fn is_secret(text: &str) -> bool {
    decode_secret(text).is_some_and(|key| key.len() >= 24)
}

fn decode_secret(secret: &str) -> Option<Vec<u8>> {
    Base64::decode_vec(secret.strip_prefix(SECRET_PREFIX)?).ok()
}

/// Returns one signature for the header `webhook-signature`.
pub fn sign(secret: &str, id: &str, timestamp_s: u64, body: &[u8]) -> String {
    let key = decode_secret(secret).expect("secrets are validated when the webhooks file is read");
    let mut mac = Hmac::<Sha256>::new_from_slice(&key).expect("HMAC takes a key of any length");
    mac.update(format!("{id}.{timestamp_s}.").as_bytes());
    mac.update(body);
    format!("v1,{}", Base64::encode_string(&mac.finalize().into_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signature_matches_the_published_test_vector() {
        // The test vector of the specification's reference libraries.
        let signature = sign(
            "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
            "msg_p5jXN8AQM9LWM0D4loKWxJek",
            1_614_265_330,
            br#"{"test": 2432232314}"#,
        );
        assert_eq!(signature, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn new_secrets_are_well_formed_and_distinct() {
        assert!(is_secret(&new_secret()));
        assert_ne!(new_secret(), new_secret());
        for bad in ["", "whsec_", "whsec_AAAA", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "whsec_é"] {
            assert!(!is_secret(bad), "{bad}");
        }
    }
}
