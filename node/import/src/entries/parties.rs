//! The parties of a cargo manifest, such as the shipper and the consignee, and the columns that
//! describe each. A column's *part* is the kind of value that it holds: identifier, number, name or
//! country.

use precinto_protocol::aeo::SupplyChainRole;
use precinto_tabular::{Error, Remedy};

use super::{
    Sheet,
    headings::{party, role},
};
use crate::{aeo, problem::shortened};

/// A stand-in party for columns whose headings mention no party. For example, a file with both
/// `Name` and `Shipper name` describes two parties: this one, and the shipper.
const UNNAMED_PARTY: &str = "operator";

/// A number with up to this many digits can be a valid identifier both with and without its check
/// digit.
const MAX_AMBIGUOUS_DIGITS: usize = 10;

/// A party of the consignments.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Party {
    /// Position of the party's first column. A user selects the party by specifying this column.
    pub column: usize,
    /// The party's role, according to its headings.
    pub role: Option<SupplyChainRole>,
    /// The word for the party in its headings, such as `shipper`.
    pub(super) word: &'static str,
}

impl Sheet {
    /// Returns the parties that have a column for an identifier, an authorization number or a name.
    pub fn parties(&self) -> Vec<Party> {
        let mut parties: Vec<Party> = Vec::new();
        for (column, party_word) in self.party_by_column().into_iter().enumerate() {
            if let Some(word) =
                party_word.filter(|it| parties.iter().all(|party| party.word != *it))
                && self.part_of(column).is_some_and(|it| it != "country")
            {
                parties.push(Party { column, role: role(word), word });
            }
        }
        parties
    }

    /// Returns the party that each column describes, where the headings show it.
    pub(super) fn party_by_column(&self) -> Vec<Option<&'static str>> {
        let mut column_parties: Vec<_> = self.head.headings.iter().map(|it| party(it)).collect();
        let parts: Vec<_> = (0..column_parties.len()).map(|index| self.part_of(index)).collect();
        let recognized = (0..column_parties.len()).filter(|index| parts[*index].is_some());
        let (with_party, without_party): (Vec<usize>, Vec<usize>) =
            recognized.partition(|index| column_parties[*index].is_some());
        let previous_with_party = |index: usize| with_party.iter().copied().rfind(|it| *it < index);
        let is_between_parties = |index: &usize| {
            let after = with_party.iter().find(|it| *it > index);
            previous_with_party(*index)
                .zip(after)
                .is_some_and(|(left, right)| column_parties[left] != column_parties[*right])
        };
        if without_party.iter().any(is_between_parties) {
            // The columns are grouped by party. If a column's heading mentions no party, assign the
            // column to the nearest party on its left.
            for index in 0..column_parties.len() {
                column_parties[index] =
                    column_parties[index].or_else(|| column_parties[previous_with_party(index)?]);
            }
        } else if let Some(only_party) = with_party.first().map(|index| column_parties[*index])
            && with_party.iter().all(|index| column_parties[*index] == only_party)
        {
            let is_second_name_column = |index: &usize| {
                parts[*index] == Some("name")
                    && with_party.iter().any(|it| parts[*it] == parts[*index])
            };
            let party_word = if without_party.iter().any(is_second_name_column) {
                Some(UNNAMED_PARTY)
            } else {
                only_party
            };
            without_party.iter().for_each(|index| column_parties[*index] = party_word);
        }
        column_parties
    }

    /// Returns the party that has `role`; `None` if the file has fewer than two parties.
    ///
    /// # Errors
    /// `bad-columns`, with the parties, unless exactly one party has the role.
    pub(super) fn choose_party(
        &self,
        role: Option<SupplyChainRole>,
    ) -> Result<Option<Party>, Error> {
        let parties = self.parties();
        let parties_with_role =
            |role| Vec::from_iter(parties.iter().filter(|it| it.role == Some(role)));
        match role.map(parties_with_role).as_deref() {
            _ if parties.len() < 2 => return Ok(None),
            Some([only]) => return Ok(Some(**only)),
            _ => {}
        }
        let heading = |it: &Party| &self.head.headings[it.column];
        let describe = |party: &Party| {
            let role = party.role.map(|role| format!(" ({role})")).unwrap_or_default();
            format!("{:?}{role}", shortened(heading(party)))
        };
        let names = Vec::from_iter(parties.iter().map(describe)).join(", ");
        let unique_role =
            |party: &Party| Some(party.role.filter(|it| parties_with_role(*it).len() == 1)?.name());
        let remedy = match parties.iter().map(unique_role).collect::<Option<Vec<_>>>() {
            Some(roles) if role.is_none() => Remedy::new("role", &roles),
            _ => Remedy::new("column", &Vec::from_iter(parties.iter().map(heading))),
        };
        let message = format!("the file describes several parties: {names}");
        Err(Error::new("bad-columns", message, "choose the party to check").with_remedy(remedy))
    }

    /// Finds the check digit column for the identifiers in `column`. Searches to the right first,
    /// up to the next identifier or party. Otherwise, looks for a check digit heading that mentions
    /// the same party.
    pub(super) fn check_digit_column(&self, column: usize) -> Option<usize> {
        let headings = &self.head.headings;
        let column_parties = self.party_by_column();
        let is_check_digit_column =
            |index: &usize| aeo::likely_field(&headings[*index]).as_deref() == Some("check_digit");
        let may_be_same_party = |index: &usize| {
            column_parties[*index].is_none() || column_parties[*index] == column_parties[column]
        };
        let is_other_identifier =
            |index: &usize| *index != column && self.part_of(*index) == Some("identifier");
        let following = column + 1..headings.len();
        let next = following
            .take_while(|index| may_be_same_party(index) && !is_other_identifier(index))
            .find(is_check_digit_column);
        let party_columns = || {
            (0..headings.len())
                .filter(|index| column_parties[*index].is_some() && may_be_same_party(index))
        };
        let find_by_heading = || {
            party_columns()
                .find(|index| is_check_digit_column(index) && party(&headings[*index]).is_some())
        };
        next.or_else(|| {
            find_by_heading().filter(|_| !party_columns().any(|index| is_other_identifier(&index)))
        })
    }
}

/// Joins an identifier and its check digit.
///
/// If `digit` is empty, a short number still gets the hyphen (`123456789-`), which marks the number
/// as incomplete. Without the hyphen, the number could match another operator's complete
/// identifier.
pub(super) fn with_check_digit(text: &str, digit: &str) -> String {
    let digit = if digit.chars().all(char::is_alphanumeric) { digit } else { "" };
    let already_has_check_digit =
        text.rsplit_once('-').is_some_and(|it| matches!(it.1.trim().len(), 1 | 2));
    let is_number = text.starts_with(|it: char| it.is_ascii_digit())
        && text.bytes().all(|it| it.is_ascii_digit() || b"., ".contains(&it));
    let is_ambiguous =
        is_number && text.bytes().filter(u8::is_ascii_digit).count() <= MAX_AMBIGUOUS_DIGITS;
    if already_has_check_digit
        || !text.contains(char::is_numeric)
        || (digit.is_empty() && !is_ambiguous)
    {
        return text.to_owned();
    }
    format!("{}-{digit}", text.trim_end_matches('-'))
}
