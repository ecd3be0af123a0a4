//! The partners' results that an officer has handled for the whole unit. Their notices are hidden
//! from every account until the owner corrects the result. Screening and the feed ignore this.

use std::collections::BTreeMap;

use precinto_register::NOTIFICATION_PERIOD_MS;

use crate::store::{MemberStore, StoreError, with_prefix};

/// The section of the member store. Each key is `<member>/<id>/<stamp>`, and its value is the name
/// of an account. The dismissal stamp is part of the key, so that a sibling's dismissal of an older
/// version cannot overwrite the dismissal of a newer one.
const SECTION: &str = "handled";

/// The last dismissal of a result for the whole unit.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Handling {
    /// The [dismissal stamp](precinto_register::Notice::dismissal_stamp).
    pub stamp: u64,
    /// The account that handled the result.
    pub account: String,
}

/// The handled results of one channel.
pub struct HandledResults {
    store: MemberStore,
}

fn split_key(key: &str) -> Option<(&str, u64)> {
    let (result, stamp) = key.rsplit_once('/')?;
    Some((result, stamp.parse().ok()?))
}

impl HandledResults {
    pub(crate) fn new(store: MemberStore) -> HandledResults {
        HandledResults { store }
    }

    /// Returns the last handling of each result, by the result's
    /// [`finding_key`](super::results::finding_key).
    pub fn read(&self) -> BTreeMap<String, Handling> {
        let entries = with_prefix::<String>(&self.store.read(SECTION), "").into_iter();
        let mut handlings = Vec::from_iter(entries.filter_map(|(key, account)| {
            let (result, stamp) = split_key(&key)?;
            Some((result.to_owned(), Handling { stamp, account }))
        }));
        // Of several entries with one key, the map retains the last.
        handlings.sort();
        handlings.into_iter().collect()
    }

    /// Stores that `account` has handled the results, each up to a dismissal stamp. Also forgets
    /// the results that are too old to be listed at the ledger's time `now_ms`.
    pub fn add(
        &self,
        account: &str,
        stamps: &[(String, u64)],
        now_ms: u64,
    ) -> Result<(), StoreError> {
        self.store.change(SECTION, |values| {
            for (result, stamp) in stamps {
                values.entry(format!("{result}/{stamp}")).or_insert_with(|| account.into());
            }
            values.retain(|key, _| {
                split_key(key).is_none_or(|(_, stamp)| stamp + NOTIFICATION_PERIOD_MS >= now_ms)
            });
            Ok(())
        })
    }
}
