//! Lookup tags: the keyed hashes under which the ledger lists operators' identifiers.

use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize};

use crate::{
    client::Client,
    error::ClientError,
    types::{WrittenIdentifier, text::as_text},
};

#[derive(Serialize)]
struct RequestBody<'a> {
    identifiers: &'a [WrittenIdentifier],
}

#[derive(Deserialize)]
struct TagsResponse {
    tags: Vec<Tag>,
}

#[derive(Deserialize)]
struct Tag(#[serde(with = "as_text")] Hash);

#[derive(Deserialize)]
struct FirmsResponse {
    linked: Vec<LinkedIdentifier>,
}

/// An identifier that an alias links to a firm. `index` is the position of the identifier in the
/// request.
#[derive(Deserialize)]
struct LinkedIdentifier {
    index: usize,
    firm: Tag,
}

impl Client {
    /// Groups 1 to 1000 identifiers by firm, and returns one key for each identifier. Identifiers
    /// get the same key if they are linked by aliases. The key is `None` if the identifier is not
    /// part of any alias declaration.
    ///
    /// # Errors
    /// An invalid identifier, and the retryable `index-incomplete`.
    pub async fn aeo_firms(
        &self,
        identifiers: &[WrittenIdentifier],
    ) -> Result<Vec<Option<Hash>>, ClientError> {
        let parsed: FirmsResponse =
            self.post(&["v1", "aeo", "firms"], &RequestBody { identifiers }).await?;
        let mut firms = vec![None; identifiers.len()];
        for LinkedIdentifier { index, firm: Tag(firm) } in parsed.linked {
            let reason = || format!("the request has no identifier at position {index}");
            let slot = firms.get_mut(index);
            *slot.ok_or_else(|| ClientError::Unexpected { status: 200, reason: reason() })? =
                Some(firm);
        }
        Ok(firms)
    }

    /// Returns the lookup tags of 1 to 1000 identifiers, in order. The ledger lists operators under
    /// these keyed hashes instead of their identifiers.
    ///
    /// # Errors
    /// If an identifier is invalid; see [`ClientError`].
    pub async fn aeo_tags(
        &self,
        identifiers: &[WrittenIdentifier],
    ) -> Result<Vec<Hash>, ClientError> {
        let parsed: TagsResponse =
            self.post(&["v1", "aeo", "tags"], &RequestBody { identifiers }).await?;
        if parsed.tags.len() != identifiers.len() {
            let reason = "the number of tags differs from the number of identifiers".into();
            return Err(ClientError::Unexpected { status: 200, reason });
        }
        Ok(parsed.tags.into_iter().map(|Tag(hash)| hash).collect())
    }
}
