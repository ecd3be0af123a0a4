//! The requests with an idempotency key that have changed a section. The key `request/<digest>` is
//! written together with the change, so every node that has the change recognizes a repetition.

use precinto_ports::limits::KEY_RETENTION;
use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Values, decode, with_prefix};
use crate::clock::now_ms;

pub(crate) const PREFIX: &str = "request/";

/// A request with an idempotency key. Both digests are the same at all of the member's nodes.
#[derive(Clone, Copy)]
pub struct KeyedRequest {
    /// Digest of the account and the key.
    pub key: Hash,
    /// Digest of the key and the request's content.
    pub content: Hash,
}

/// The account has used the key for another request.
pub(crate) struct KeyReused;

#[derive(Serialize, Deserialize)]
struct StoredRequest {
    content: String,
    time_ms: u64,
}

impl KeyedRequest {
    /// Records the request, and forgets the expired ones. Returns the time of the first attempt if
    /// this request is a repetition.
    pub(crate) fn record(&self, values: &mut Values) -> Result<Option<u64>, KeyReused> {
        let time_ms = now_ms();
        for (key, stored) in with_prefix::<StoredRequest>(values, PREFIX) {
            if u128::from(time_ms.saturating_sub(stored.time_ms)) > KEY_RETENTION.as_millis() {
                values.remove(&format!("{PREFIX}{key}"));
            }
        }
        let key = format!("{PREFIX}{}", self.key.to_hex());
        let content = self.content.to_hex();
        match decode::<StoredRequest>(values, &key) {
            Some(first) if first.content == content => Ok(Some(first.time_ms)),
            Some(_) => Err(KeyReused),
            None => {
                values.insert(key, json!(StoredRequest { content, time_ms }));
                Ok(None)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_belongs_to_its_first_request_for_a_day() {
        let request =
            |key, content| KeyedRequest { key: Hash([key; 32]), content: Hash([content; 32]) };
        for (age_hours, is_remembered) in [(23, true), (25, false)] {
            let mut values = Values::new();
            assert_eq!(request(1, 1).record(&mut values).ok(), Some(None));
            let time_ms = now_ms() - age_hours * 3_600_000;
            values.values_mut().for_each(|stored| stored["time_ms"] = time_ms.into());
            assert_eq!(request(1, 2).record(&mut values.clone()).is_err(), is_remembered);
            assert_eq!(request(2, 1).record(&mut values).ok(), Some(None));
            assert_eq!(
                request(1, 1).record(&mut values).ok(),
                Some(is_remembered.then_some(time_ms))
            );
        }
    }
}
