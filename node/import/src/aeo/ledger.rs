//! The member's authorizations on the ledger, with a lookup for authorization numbers that a
//! spreadsheet may have altered.

use std::{borrow::Cow, collections::BTreeMap, ops::Deref};

use precinto_protocol::hash::Hash;

use super::RecordedAuthorization;

/// The member's authorizations by number.
#[derive(Default, Debug)]
pub struct Ledger {
    by_number: BTreeMap<String, RecordedAuthorization>,
    /// An index of the authorization numbers that have leading zeros. The key is the operator's
    /// lookup tag and the number without those zeros.
    zero_padded_numbers: BTreeMap<(Hash, String), String>,
}

impl Ledger {
    /// Returns a ledger without authorizations.
    pub fn new() -> Ledger {
        Ledger::default()
    }

    /// Adds an authorization.
    pub fn insert(&mut self, number: String, recorded: RecordedAuthorization) {
        // `without_leading_zeros` returns `Cow::Owned` only if it removed zeros.
        if let Cow::Owned(unpadded) = without_leading_zeros(&number) {
            self.zero_padded_numbers.insert((recorded.operator, unpadded), number.clone());
        }
        self.by_number.insert(number, recorded);
    }

    /// Returns an authorization mutably, so that the caller can add its other versions.
    pub fn get_mut(&mut self, number: &str) -> Option<&mut RecordedAuthorization> {
        self.by_number.get_mut(number)
    }

    /// Finds an authorization of `operator` whose number is nearly `number`. The two numbers can
    /// differ by leading zeros, or by a prefix that a spreadsheet's display format added.
    pub(super) fn similar_number(&self, operator: Hash, number: &str) -> Option<&String> {
        let unpadded = without_leading_zeros(number);
        let unprefixed = unpadded.trim_start_matches(|it: char| !it.is_ascii_digit());
        let mut candidates =
            [&*unpadded, unprefixed].into_iter().filter_map(|it| self.by_number.get_key_value(it));
        let direct_match = candidates
            .find(|(_, recorded)| recorded.operator == operator)
            .map(|(number, _)| number);
        direct_match.or_else(|| self.zero_padded_numbers.get(&(operator, unpadded.to_string())))
    }
}

impl Deref for Ledger {
    type Target = BTreeMap<String, RecordedAuthorization>;

    fn deref(&self) -> &Self::Target {
        &self.by_number
    }
}

impl FromIterator<(String, RecordedAuthorization)> for Ledger {
    fn from_iter<I: IntoIterator<Item = (String, RecordedAuthorization)>>(entries: I) -> Ledger {
        let mut ledger = Ledger::new();
        entries.into_iter().for_each(|(number, recorded)| ledger.insert(number, recorded));
        ledger
    }
}

/// Removes the leading zeros of each run of digits. Returns `Cow::Borrowed` if there are no such
/// zeros.
pub(super) fn without_leading_zeros(number: &str) -> Cow<'_, str> {
    let mut unpadded = String::new();
    let mut rest = number.chars().peekable();
    while let Some(next) = rest.next() {
        let is_leading = next == '0' && !unpadded.ends_with(|it: char| it.is_ascii_digit());
        if !(is_leading && rest.peek().is_some_and(char::is_ascii_digit)) {
            unpadded.push(next);
        }
    }
    if unpadded == number { number.into() } else { unpadded.into() }
}
