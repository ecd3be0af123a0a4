//! The parties of a manifest, such as the shipper and the consignee, and the columns that describe
//! each.

use precinto_protocol::aeo::SupplyChainRole;
use precinto_tabular::{Error, Remedy};

use super::{
    Sheet,
    headings::{party, role},
};
use crate::{aeo, problem::shortened};

/// A stand-in party for columns whose headings mention no party. It is used when a file has, for
/// example, both `Name` and `Shipper name`.
const UNNAMED: &str = "operator";

/// A number with up to this many digits can be a valid identifier both with and without its check
/// digit.
const MAX_UNCLEAR_DIGITS: usize = 10;

/// A party of the consignments.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Party {
    /// Position of the party's first column. A user selects the party by specifying this column.
    pub column: usize,
    /// The party's role, according to its headings.
    pub role: Option<SupplyChainRole>,
    pub(super) word: &'static str,
}

impl Sheet {
    /// Returns the parties that have a column for an identifier, an authorization number or a name.
    pub fn parties(&self) -> Vec<Party> {
        let mut parties: Vec<Party> = Vec::new();
        for (column, owner) in self.owners().into_iter().enumerate() {
            if let Some(word) = owner.filter(|it| parties.iter().all(|known| known.word != *it))
                && self.part_of(column).is_some_and(|it| it != "country")
            {
                parties.push(Party { column, role: role(word), word });
            }
        }
        parties
    }

    /// Returns the party that each column describes, where the headings show it.
    pub(super) fn owners(&self) -> Vec<Option<&'static str>> {
        let mut owners: Vec<_> = self.head.headings.iter().map(|it| party(it)).collect();
        let parts: Vec<_> = (0..owners.len()).map(|index| self.part_of(index)).collect();
        let known = (0..owners.len()).filter(|index| parts[*index].is_some());
        let (named, unnamed): (Vec<usize>, Vec<usize>) =
            known.partition(|index| owners[*index].is_some());
        let previous_named = |index: usize| named.iter().copied().rfind(|it| *it < index);
        let is_between = |index: &usize| {
            let after = named.iter().find(|it| *it > index);
            previous_named(*index).zip(after).is_some_and(|it| owners[it.0] != owners[*it.1])
        };
        if unnamed.iter().any(is_between) {
            // The columns are grouped by party. Assign each unlabelled column to the nearest party
            // on its left.
            for index in 0..owners.len() {
                owners[index] = owners[index].or_else(|| owners[previous_named(index)?]);
            }
        } else if let Some(only_party) = named.first().map(|index| owners[*index])
            && named.iter().all(|index| owners[*index] == only_party)
        {
            let is_repeated = |index: &usize| {
                parts[*index] == Some("name") && named.iter().any(|it| parts[*it] == parts[*index])
            };
            let owner = if unnamed.iter().any(is_repeated) { Some(UNNAMED) } else { only_party };
            unnamed.iter().for_each(|index| owners[*index] = owner);
        }
        owners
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
        let describe = |it: &Party| {
            let role = it.role.map(|role| format!(" ({role})")).unwrap_or_default();
            format!("{:?}{role}", shortened(heading(it)))
        };
        let names = Vec::from_iter(parties.iter().map(describe)).join(", ");
        let unique_role =
            |it: &Party| Some(it.role.filter(|it| parties_with_role(*it).len() == 1)?.name());
        let remedy = match parties.iter().map(unique_role).collect::<Option<Vec<_>>>() {
            Some(roles) if role.is_none() => Remedy::new("role", &roles),
            _ => Remedy::new("column", &Vec::from_iter(parties.iter().map(heading))),
        };
        let message = format!("the file describes several parties: {names}");
        Err(Error::new("bad-columns", message, "choose the party to check").with(remedy))
    }

    /// Finds the check digit column for the identifiers in `column`. Searches to the right first,
    /// up to the next identifier or party. Otherwise, looks for a check digit heading that mentions
    /// the same party.
    pub(super) fn check_digits(&self, column: usize) -> Option<usize> {
        let headings = &self.head.headings;
        let owners = self.owners();
        let is_check_digit_column =
            |index: &usize| aeo::likely_field(&headings[*index]).as_deref() == Some("check_digit");
        let may_be_same_party =
            |index: &usize| owners[*index].is_none() || owners[*index] == owners[column];
        let is_other_identifier =
            |index: &usize| *index != column && self.part_of(*index) == Some("identifier");
        let following = column + 1..headings.len();
        let next = following
            .take_while(|index| may_be_same_party(index) && !is_other_identifier(index))
            .find(is_check_digit_column);
        let party_columns = || {
            (0..headings.len()).filter(|index| owners[*index].is_some() && may_be_same_party(index))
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
/// If the digit is missing, a short number gets a trailing hyphen to mark it as incomplete. It
/// could otherwise match another operator's complete identifier.
pub(super) fn with_check_digit(text: &str, digit: &str) -> String {
    let digit = if digit.chars().all(char::is_alphanumeric) { digit } else { "" };
    let has_digit = text.rsplit_once('-').is_some_and(|it| matches!(it.1.trim().len(), 1 | 2));
    let is_number = text.starts_with(|it: char| it.is_ascii_digit())
        && text.bytes().all(|it| it.is_ascii_digit() || b"., ".contains(&it));
    let is_unclear =
        is_number && text.bytes().filter(u8::is_ascii_digit).count() <= MAX_UNCLEAR_DIGITS;
    if has_digit || !text.contains(char::is_numeric) || (digit.is_empty() && !is_unclear) {
        return text.to_owned();
    }
    format!("{}-{digit}", text.trim_end_matches('-'))
}
