//! Sorted pages of authorizations, with their total.

use std::{borrow::Cow, cmp::Ordering, collections::BTreeSet};

use precinto_protocol::{
    aeo::{AeoType, AsOf, Date, MraTerms, StandingAuthorization, SupplyChainRole},
    hash::Hash,
    proof::Removals,
};

use crate::{NameIndex, Register, names::sort_prefix, register::Entry};

/// The conditions that listed authorizations must meet. `None` matches everything.
#[derive(Clone, Debug, Default)]
pub struct Filter<'a> {
    /// The issuer.
    pub member: Option<&'a str>,
    /// The name of the status, which may be `issuer-left`.
    pub standing: Option<&'a str>,
    /// A type of the authorization.
    pub aeo_type: Option<AeoType>,
    /// A role of the authorization.
    pub role: Option<SupplyChainRole>,
    /// An arrangement that recognizes the authorization's kind.
    pub mra: Option<&'a MraTerms>,
    /// The inclusive range in which the last day of validity must fall.
    pub last_day_range: Option<(Date, Date)>,
    /// The operators' lookup tags.
    pub operators: Option<&'a BTreeSet<Hash>>,
}

/// The column by which a list is sorted. Ties are sorted by issuer and number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SortKey {
    /// The legal name, without regard to case and accents. Authorizations without a name come last
    /// in both directions.
    Name,
    /// The authorization number.
    Number,
    /// The issuer.
    Member,
    /// The name of the status.
    Standing,
    /// The time at which the status began.
    Since,
    /// The last day of validity. An authorization without an end sorts after all dates.
    ValidUntil,
}

/// The order of a list, and the position in it.
#[derive(Clone, Copy, Debug)]
pub struct Order<'a> {
    /// The column.
    pub key: SortKey,
    /// Whether the greatest value comes first.
    pub descending: bool,
    /// The issuer and the number of the previous page's last row.
    pub after: Option<(&'a str, &'a str)>,
}

/// A page of a list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Page {
    /// The rows.
    pub authorizations: Vec<StandingAuthorization>,
    /// Number of rows in all pages.
    pub total: usize,
    /// Whether another page follows.
    pub has_more: bool,
}

/// An authorization with the value by which it is sorted.
#[derive(Clone, Copy)]
struct Row<'a> {
    /// Whether the list is sorted by name and this row has none. Such rows come last.
    is_unnamed: bool,
    /// The sort value. A time column uses only the number, and a text column only the text.
    value: (u64, &'a str),
    entry: &'a Entry,
}

impl Filter<'_> {
    fn admits(&self, standing: &StandingAuthorization, status: &str) -> bool {
        let authorization = &standing.authorization;
        self.member.is_none_or(|member| member == authorization.member)
            && self.standing.is_none_or(|wanted| wanted == status)
            && self.aeo_type.is_none_or(|wanted| authorization.terms.types.contains(&wanted))
            && self.role.is_none_or(|wanted| authorization.terms.roles.contains(&wanted))
            && self.mra.is_none_or(|terms| terms.covers(authorization))
            && self.last_day_range.is_none_or(|(from, to)| {
                authorization.terms.valid_until.is_some_and(|day| from <= day && day <= to)
            })
            && self.operators.is_none_or(|wanted| wanted.contains(&authorization.operator))
    }
}

impl Order<'_> {
    fn row<'a>(
        &self,
        (entry, standing): (&'a Entry, &StandingAuthorization),
        (status, since_ms): (&'static str, u64),
        names: Option<&'a NameIndex>,
    ) -> Row<'a> {
        let (member, number) = entry.key();
        let last_day = standing.authorization.terms.valid_until;
        let value = match self.key {
            SortKey::Name => names.and_then(|it| it.sort_key(member, number)).map(|name| (0, name)),
            SortKey::Number => Some((0, number)),
            SortKey::Member => Some((0, member)),
            SortKey::Standing => Some((0, status)),
            SortKey::Since => Some((since_ms, "")),
            SortKey::ValidUntil => Some((last_day.map_or(u64::MAX, Date::end_ms), "")),
        };
        Row { is_unnamed: value.is_none(), value: value.unwrap_or_default(), entry }
    }

    fn apply_direction(&self, ascending: Ordering) -> Ordering {
        if self.descending { ascending.reverse() } else { ascending }
    }

    fn compare(&self, a: &Row<'_>, b: &Row<'_>) -> Ordering {
        let ascending = a.value.cmp(&b.value).then_with(|| a.entry.key().cmp(&b.entry.key()));
        a.is_unnamed.cmp(&b.is_unnamed).then(self.apply_direction(ascending))
    }

    /// Compares a name with a row, using only the name's first 16 bytes (its [`sort_prefix`]).
    /// `Equal` means that the prefix is not enough to decide.
    fn compare_prefix(&self, prefix: u128, row: &Row<'_>) -> Ordering {
        match row.is_unnamed {
            true => Ordering::Less,
            false => self.apply_direction(prefix.cmp(&sort_prefix(row.value.1))),
        }
    }
}

impl Register {
    /// Returns a page of up to `limit` authorizations; `None` if `order.after` names an unknown
    /// authorization.
    pub fn page(
        &self,
        (filter, order, limit): (&Filter<'_>, Order<'_>, usize),
        (as_of, removals): (AsOf, &Removals),
        names: Option<&NameIndex>,
    ) -> Option<Page> {
        let after = match order.after {
            Some((member, number)) => {
                let entry = &self.entries[self.position(member, number)?];
                let standing = entry.authorization_at(as_of)?;
                Some(order.row((entry, &standing), removals.authorization(&standing, as_of), names))
            }
            None => None,
        };
        let sorting_names = names.filter(|_| order.key == SortKey::Name);
        // `rows` collects the candidates for the page. `upper_bound` is a row that is known to sort
        // after the page.
        let mut rows = Vec::new();
        let mut upper_bound = None::<Row<'_>>;
        let mut total = 0;
        for entry in &self.entries {
            let Some(standing) = entry.authorization_at(as_of) else { continue };
            let (status, since_ms) = removals.authorization(&standing, as_of);
            if !filter.admits(&standing, status) {
                continue;
            }
            total += 1;
            // First rule out rows by the cached start of their name, because looking up every full
            // name is slow.
            if let Some(prefix) = sorting_names.and_then(|it| it.cached_sort_prefix(entry.name_key))
                && (after.is_some_and(|cursor| order.compare_prefix(prefix, &cursor).is_lt())
                    || upper_bound
                        .is_some_and(|bound| order.compare_prefix(prefix, &bound).is_gt()))
            {
                continue;
            }
            let row = order.row((entry, &standing), (status, since_ms), names);
            if after.is_none_or(|cursor| order.compare(&row, &cursor).is_gt())
                && upper_bound.is_none_or(|bound| order.compare(&row, &bound).is_lt())
            {
                rows.push(row);
            }
            // To save memory, keep only the first `limit` rows. The next becomes `upper_bound`.
            if rows.len() > 2 * limit {
                upper_bound =
                    Some(*rows.select_nth_unstable_by(limit, |a, b| order.compare(a, b)).1);
                rows.truncate(limit);
            }
        }
        rows.sort_unstable_by(|a, b| order.compare(a, b));
        let page_rows = rows.iter().take(limit).filter_map(|it| it.entry.authorization_at(as_of));
        Some(Page {
            authorizations: page_rows.map(Cow::into_owned).collect(),
            total,
            has_more: upper_bound.is_some() || rows.len() > limit,
        })
    }
}
