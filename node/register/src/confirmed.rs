//! An officer's confirmation that a similar or ambiguous name refers to a particular operator.
//!
//! Erasing a record does not erase confirmations. They therefore store the entered name and the
//! legal name only as hashes, keyed with the lookup key.

use precinto_protocol::{
    aeo::{Scheme, verdict::Inquiry},
    hash::Hash,
};

use crate::{CheckedEntry, Checker, Match, NameQuery, Part, entry::Country};

/// A name that an officer can resolve. It resembles an operator's name or matches several
/// operators, and nothing else in its entry contradicts it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ConfirmableName {
    /// The keyed hash of the name and the country. Letter case and punctuation do not change it.
    pub spelling: Hash,
    country: Option<&'static str>,
}

impl Checker<'_> {
    pub(crate) fn confirmable_name(&self, text: &str, country: Country) -> Option<ConfirmableName> {
        let country = match country {
            Country::Absent => None,
            Country::Unrecognized => return None,
            Country::Code(code) => Some(code),
        };
        let normalized = text.to_lowercase().replace(['.', '\''], "");
        let words = normalized.split(|it: char| it.is_whitespace() || it.is_ascii_punctuation());
        let words = Vec::from_iter(words.filter(|it| !it.is_empty())).join(" ");
        let spelling =
            self.keyed_hash(&format!("spelling\n{}\n{words}", country.unwrap_or_default()));
        Some(ConfirmableName { spelling, country })
    }

    /// Returns the keyed hash of the current legal name in an authorization's record, if the node
    /// has that name. A confirmation of `spelling` stays valid while this hash is unchanged.
    pub fn name_hash(&self, spelling: Hash, member: &str, number: &str) -> Option<Hash> {
        let name = &self.names?.details(member, number)?.name;
        Some(self.keyed_hash(&format!("name\n{spelling}\n{name}")))
    }

    /// Resolves an undecided name to the holder of the authorization `number` that `member` issued.
    /// Returns `None` if that holder is not among the entry's candidates, or is outside the entry's
    /// country. Also returns `None` if another authorization of the holder decides the verdict, and
    /// has a different legal name than the authorization `number`.
    pub fn apply_confirmation(
        &self,
        unresolved: &CheckedEntry,
        member: &str,
        number: &str,
        inquiry: &Inquiry,
    ) -> Option<CheckedEntry> {
        let country = unresolved.confirmable_name?.country;
        let details = self.names?.details(member, number)?;
        let hit = self
            .hits_for_records((Match::Name, Part::Name), [details].into_iter(), inquiry)
            .pop()?;
        let operators = hit.operators();
        if !unresolved
            .other_authorizations
            .iter()
            .any(|it| operators.contains(&it.authorization.operator))
            || country.is_some_and(|it| !self.is_in_country(&hit, it))
        {
            return None;
        }
        let evidence = Vec::from_iter(country.map(|_| Part::Country));
        let checked =
            self.decide(vec![hit], evidence, Some(&NameQuery::new(&details.name)), inquiry);
        checked
            .verdict
            .is_some()
            .then_some(CheckedEntry { confirmable_name: unresolved.confirmable_name, ..checked })
    }

    /// Hashes a text with the lookup key. The text must contain a line break. No identifier has
    /// one, so the hash cannot equal an operator's tag.
    fn keyed_hash(&self, text: &str) -> Hash {
        (self.tag)(Scheme::Aeo, text)
    }
}
