//! The parties of a manifest, such as the shipper and the consignee, and the columns that describe
//! each.

use precinto_protocol::aeo::SupplyChainRole;
use precinto_tabular::{Error, Remedy};

use super::{
    Sheet,
    headings::{party, role},
};
use crate::{aeo, problem::shortened};

/// The party for columns whose headings name none, when a named party has its own columns of the
/// same kind.
const UNNAMED: &str = "operator";

/// A number with up to this many digits can be a valid identifier both with and without its check
/// digit.
const MAX_UNCLEAR_DIGITS: usize = 10;

/// A party of the consignments.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Party {
    /// Position of the party's first column. Naming that column chooses the party.
    pub column: usize,
    /// The role that the party's headings name.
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
        let parts: Vec<_> = (0..owners.len()).map(|at| self.part_of(at)).collect();
        let known = (0..owners.len()).filter(|at| parts[*at].is_some());
        let (named, unnamed): (Vec<usize>, Vec<usize>) =
            known.partition(|at| owners[*at].is_some());
        let before = |at: usize| named.iter().copied().rfind(|it| *it < at);
        let is_between = |at: &usize| {
            let after = named.iter().find(|it| *it > at);
            before(*at).zip(after).is_some_and(|it| owners[it.0] != owners[*it.1])
        };
        if unnamed.iter().any(is_between) {
            // The columns are in groups, each of which begins with its party.
            for at in 0..owners.len() {
                owners[at] = owners[at].or_else(|| owners[before(at)?]);
            }
        } else if let Some(only) = named.first().map(|at| owners[*at])
            && named.iter().all(|at| owners[*at] == only)
        {
            let is_repeated = |at: &usize| {
                parts[*at] == Some("name") && named.iter().any(|it| parts[*it] == parts[*at])
            };
            let owner = if unnamed.iter().any(is_repeated) { Some(UNNAMED) } else { only };
            unnamed.iter().for_each(|at| owners[*at] = owner);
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
        let having = |role| Vec::from_iter(parties.iter().filter(|it| it.role == Some(role)));
        match role.map(having).as_deref() {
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
        let unique_role = |it: &Party| Some(it.role.filter(|it| having(*it).len() == 1)?.name());
        let remedy = match parties.iter().map(unique_role).collect::<Option<Vec<_>>>() {
            Some(roles) if role.is_none() => Remedy::new("role", &roles),
            _ => Remedy::new("column", &Vec::from_iter(parties.iter().map(heading))),
        };
        let message = format!("the file describes several parties: {names}");
        Err(Error::new("bad-columns", message, "choose the party to check").with(remedy))
    }

    /// Finds the check digit column for the identifiers in `column`. That column either follows
    /// `column`, before any other identifier or party, or has a heading that names the same party.
    pub(super) fn check_digits(&self, column: usize) -> Option<usize> {
        let headings = &self.head.headings;
        let owners = self.owners();
        let is_digit =
            |at: &usize| aeo::likely_field(&headings[*at]).as_deref() == Some("check_digit");
        let is_own = |at: &usize| owners[*at].is_none() || owners[*at] == owners[column];
        let is_other_identifier =
            |at: &usize| *at != column && self.part_of(*at) == Some("identifier");
        let following = column + 1..headings.len();
        let next = following.take_while(|at| is_own(at) && !is_other_identifier(at)).find(is_digit);
        let own = || (0..headings.len()).filter(|at| owners[*at].is_some() && is_own(at));
        let named = || own().find(|at| is_digit(at) && party(&headings[*at]).is_some());
        next.or_else(|| named().filter(|_| !own().any(|at| is_other_identifier(&at))))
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
