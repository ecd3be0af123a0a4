//! A webhook's settings, secrets and progress.

use precinto_ports::Cursor;
use precinto_protocol::identity::NodeId;
use serde::{Deserialize, Serialize};

use super::signature;

/// A webhook. This type also reads the file in which releases up to 0.5 stored their webhooks.
#[serde_with::skip_serializing_none]
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Webhook {
    /// 16 hexadecimal characters.
    pub id: String,
    /// The URL to which deliveries are posted.
    pub url: String,
    /// The topics to deliver; all if empty. A topic that ends with a dot matches as a prefix.
    pub topics: Vec<String>,
    /// Whether the webhook receives the arrivals of partners' records, instead of the ledger's
    /// events.
    #[serde(default)]
    pub received: bool,
    /// Present if the webhook receives the feed. `topics` then lists the item types.
    #[serde(default)]
    pub feed: Option<FeedOptions>,
    /// The secret that signs deliveries. The API shows it only once, when it is generated.
    pub secret: String,
    /// The secret from before the last rotation. Deliveries are signed with both secrets until this
    /// one expires.
    #[serde(default)]
    pub previous: Option<PreviousSecret>,
    /// Time of creation, Unix time in milliseconds.
    pub created_ms: u64,
    /// The first event that is not delivered yet.
    #[serde(with = "cursor_text")]
    pub cursor: Cursor,
    /// The last event of the delivery in progress. Stored only if the delivery has several events.
    #[serde(default, with = "cursor_text::optional")]
    pub sending_until: Option<Cursor>,
    /// Time at which the receiver returned 410 Gone, which disables the webhook; Unix time in
    /// milliseconds.
    #[serde(default)]
    pub gone_ms: Option<u64>,
    /// The node at which the webhook was created.
    #[serde(default)]
    pub creator: NodeId,
    /// The node that normally delivers: the creator, or a node that was restored from the creator's
    /// backup.
    #[serde(skip)]
    pub owner: NodeId,
    /// The pass to which `cursor` belongs.
    #[serde(skip)]
    pub pass: Pass,
    /// The first position after a cut, if the receiver must be told about that cut next.
    #[serde(skip)]
    pub unreported_cut: Option<Cursor>,
}

/// One pass of a webhook over the ledger's events. A recovery starts a new pass, and so does the
/// acknowledgement of its problem. A position in a later pass is newer, whatever its height.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Pass {
    /// The epoch in which the pass began.
    pub epoch: u32,
    /// Whether an acknowledgement began the pass.
    pub is_repetition: bool,
    /// The first position after a cut, if the receiver may have got discarded events. It may then
    /// ignore the events of this pass.
    pub doubtful_from: Option<Cursor>,
}

/// The parameters of the feed for a webhook.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FeedOptions {
    /// Name of a purpose. Records that may be used for it get the field `use` in the feed.
    pub purpose: Option<String>,
    /// The concerns by which findings are selected; empty for the feed's default. Release 0.6
    /// cannot read a webhook with this field, and therefore never delivers a narrower selection.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub concerns: Vec<String>,
}

/// A secret that a rotation has replaced.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PreviousSecret {
    pub(super) secret: String,
    /// Expiry time of the secret, as Unix time in milliseconds.
    pub(super) until_ms: u64,
}

impl Webhook {
    /// Whether the webhook delivers the ledger's events, whose positions are equal at all nodes.
    pub fn has_ledger_events(&self) -> bool {
        !self.received && self.feed.is_none()
    }

    /// Names the webhook in a message. Shows only the URL's origin: every account can read the
    /// problems, and the rest of the URL might contain a secret.
    pub fn title(&self) -> String {
        // A stored URL is normalized and has no credentials, so its third slash begins the path.
        let origin = Vec::from_iter(self.url.split('/').take(3)).join("/");
        format!("webhook {} to {origin}", self.id)
    }

    /// Returns the value by which the progress of two nodes is compared.
    pub fn progress(&self) -> (u32, bool, Cursor) {
        (self.pass.epoch, self.pass.is_repetition, self.cursor)
    }

    /// Starts a new pass, at the latest at `from`.
    pub(super) fn rewind(&mut self, from: Cursor, pass: Pass) {
        self.cursor = self.cursor.min(from);
        self.sending_until = None;
        self.pass = pass;
        self.unreported_cut = Some(self.unreported_cut.map_or(from, |it| it.min(from)));
    }

    /// Whether the secrets are well-formed. This requests the secrets at time 0, so that the
    /// previous secret is checked even if it has expired.
    pub(super) fn has_valid_secrets(&self) -> bool {
        self.secrets(0).all(|secret| signature::is_secret(secret))
    }

    /// Returns the signing secrets that are valid at `at_ms`, newest first.
    pub fn secrets(&self, at_ms: u64) -> impl Iterator<Item = &String> {
        let previous = self.previous.as_ref().filter(|it| at_ms < it.until_ms);
        std::iter::once(&self.secret).chain(previous.map(|it| &it.secret))
    }
}

pub(super) mod cursor_text {
    use precinto_ports::Cursor;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(in crate::webhooks) fn serialize<S: Serializer>(
        cursor: &Cursor,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(cursor)
    }

    pub(in crate::webhooks) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Cursor, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }

    pub(in crate::webhooks) mod optional {
        use super::{Cursor, Deserializer, Serializer};

        pub(in crate::webhooks) fn serialize<S: Serializer>(
            cursor: &Option<Cursor>,
            serializer: S,
        ) -> Result<S::Ok, S::Error> {
            serde::Serialize::serialize(&cursor.map(|it| it.to_string()), serializer)
        }

        pub(in crate::webhooks) fn deserialize<'de, D: Deserializer<'de>>(
            deserializer: D,
        ) -> Result<Option<Cursor>, D::Error> {
            super::deserialize(deserializer).map(Some)
        }
    }
}
