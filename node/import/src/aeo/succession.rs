//! Handles rows whose authorization number is already on the ledger, but with a different operator
//! identifier.
//!
//! An authorization never changes its operator. After a merger, the issuer declares the new
//! identifier as an alias. After a typing error, the issuer annuls the authorization, and grants a
//! *successor* with the number `NUMBER-R1`. Import files can still list `NUMBER`: the import
//! applies such a row to the successor.

use std::borrow::Cow;

use precinto_protocol::{
    aeo::{Standing, normalize_number},
    hash::Hash,
};

use super::{Facts, Row, StatedStatus};

/// Returns the number of an authorization's successor: `T-1-R1` for `T-1`, and then `T-1-R2`.
/// Returns `None` if that number is too long.
pub(super) fn successor(number: &str) -> Option<String> {
    let base_and_count = number.rsplit_once("-R").and_then(|(base, text)| {
        let count = text.parse::<u8>().ok().filter(|it| it.to_string() == text)?;
        Some((base, u16::from(count)))
    });
    let (base, count) = base_and_count.unwrap_or((number, 0));
    normalize_number(&format!("{base}-R{}", count + 1))
}

/// Whether an authorization is in force, or will be. No successor takes the place of such an
/// authorization.
pub(super) fn is_in_force(standing: Standing) -> bool {
    matches!(standing, Standing::Valid | Standing::NotYetValid)
}

fn has_ended(standing: Standing) -> bool {
    matches!(standing, Standing::Revoked | Standing::Withdrawn | Standing::Annulled)
}

impl Facts {
    /// Returns the row with its authorization number replaced by [`Facts::number`], which may be a
    /// successor's number.
    pub fn with_resolved_number<'a>(&self, row: &'a Row) -> Cow<'a, Row> {
        if row.number == self.number {
            return Cow::Borrowed(row);
        }
        Cow::Owned(Row { number: self.number.clone(), ..row.clone() })
    }

    /// Returns the lookup tag of the row's operator. It can differ from `self.operator`, the tag
    /// that the ledger has for the row's authorization number.
    pub fn row_operator_tag(&self, row: &Row) -> Option<Hash> {
        self.tag.or(row.operator)
    }

    /// Whether the row's identifier is an alias of the authorization's operator.
    pub fn is_merged(&self) -> bool {
        self.operator.is_some_and(|it| self.aliased_operators.contains(&it))
    }

    fn is_same_operator(&self, row: &Row) -> bool {
        self.is_merged() || self.operator == self.row_operator_tag(row)
    }

    /// If the row's authorization number is not on the ledger, looks for a nearly equal number of
    /// the same operator. A spreadsheet may have altered the number.
    pub fn similar_number(&self, row: &Row) -> Option<&String> {
        let is_unknown = !self.ledger.contains_key(&self.number);
        self.ledger.similar_number(self.row_operator_tag(row).filter(|_| is_unknown)?, &self.number)
    }

    /// Returns the successor's number if the row might apply to a successor.
    /// [`Facts::applies_to_successor`] makes the final decision.
    pub fn successor(&self, row: &Row) -> Option<String> {
        let standing = self.ledger.get(&self.number)?.standing;
        let row_says_ended = row.status.as_ref().is_some_and(|it| it.listed == StatedStatus::Ended);
        let applies_to_original =
            self.is_same_operator(row) && (row_says_ended || !has_ended(standing));
        if applies_to_original || is_in_force(standing) { None } else { successor(&self.number) }
    }

    /// Whether the row applies to `successor` instead of this authorization. The successor need not
    /// exist yet; the import then grants it.
    pub fn applies_to_successor(&self, row: &Row, successor: &Facts) -> bool {
        match successor.operator {
            Some(operator) => Some(operator) != self.operator,
            None => self.was_mistyped && !self.is_same_operator(row),
        }
    }

    /// Returns the reason and the hint for a row whose number belongs to another operator.
    pub(super) fn explain_operator_mismatch(&self, row: &Row) -> (String, String) {
        let describe_tag = |tag: Option<Hash>| {
            let tag = tag.map(|it| it.to_hex()).unwrap_or_default();
            format!("the identifier with the lookup tag {tag}")
        };
        let describe_identifier = |(scheme, value): &(_, String)| format!("{scheme} {value}");
        let old = self
            .identifier
            .as_ref()
            .map_or_else(|| describe_tag(self.operator), describe_identifier);
        let new =
            row.identifier.as_ref().map_or_else(|| describe_tag(row.operator), describe_identifier);
        let number = &self.number;
        let reason = format!("{number} is recorded for {old}, but the row has {new}");
        let successor_number = successor(number);
        let standing = self.ledger.get(number).map(|it| it.standing);
        let merger_hint = "if it is the same firm, declare the row's identifier as an alias";
        let renumber_hint =
            "grant an authorization with a new number, and write that number in the file";
        if let Some(ended) = standing.filter(|it| has_ended(*it)) {
            let grant_hint = successor_number
                .map_or(renumber_hint.into(), |it| format!("grant the successor {it}"));
            let hint =
                format!("{merger_hint}; if the row's firm is to be authorized, {grant_hint}");
            return (format!("{reason}; {number} is {ended}"), hint);
        }
        let grant_hint = successor_number
            .map_or(renumber_hint.into(), |it| format!("import the file again, which grants {it}"));
        (
            format!("{reason}; the recorded identifier stays eligible whenever {number} is valid"),
            format!(
                "{merger_hint}; if the recorded identifier was mistyped, annul {number} as a correction, and after the \
                 approval {grant_hint}; otherwise correct the file"
            ),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::successor;

    #[test]
    fn a_successor_increments_the_suffix_and_never_truncates_the_number() {
        for (number, expected) in [
            ("T-1", Some("T-1-R1")),
            ("T-1-R9", Some("T-1-R10")),
            ("T-R01", Some("T-R01-R1")),
            ("UY-RUT", Some("UY-RUT-R1")),
            ("A234567890123456789012", None),
        ] {
            assert_eq!(successor(number).as_deref(), expected);
        }
    }
}
