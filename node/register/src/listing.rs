//! Sorted pages of authorizations, with their total.

use std::{borrow::Cow, cmp::Ordering, collections::BTreeSet};

use precinto_protocol::{
    aeo::{AeoType, AsOf, Date, MraTerms, StandingAuthorization, SupplyChainRole},
    hash::Hash,
    proof::Removals,
};

use crate::{NameIndex, Register};

/// The conditions of a list; an absent one holds for all.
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
    /// The earliest and the latest last day of validity.
    pub ends: Option<(Date, Date)>,
    /// The operators' lookup tags.
    pub operators: Option<&'a BTreeSet<Hash>>,
}

/// The column by which a list is sorted. Ties are sorted by issuer and number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SortKey {
    /// The legal name, without regard to case and accents. Authorizations without a name come last in both directions.
    Name,
    /// The authorization number.
    Number,
    /// The issuer.
    Member,
    /// The name of the status.
    Standing,
    /// The start of the status.
    Since,
    /// The last day of validity; an authorization without one has the latest.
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
    pub more: bool,
}

/// An authorization with the value by which it is sorted.
struct Row<'a> {
    is_unnamed: bool,
    value: (u64, &'a str),
    standing: Cow<'a, StandingAuthorization>,
}

impl Filter<'_> {
    fn admits(&self, standing: &StandingAuthorization, status: &str) -> bool {
        let it = &standing.authorization;
        self.member.is_none_or(|member| member == it.member)
            && self.standing.is_none_or(|wanted| wanted == status)
            && self.aeo_type.is_none_or(|wanted| it.terms.types.contains(&wanted))
            && self.role.is_none_or(|wanted| it.terms.roles.contains(&wanted))
            && self.mra.is_none_or(|terms| terms.covers(it))
            && self.ends.is_none_or(|(from, to)| {
                it.terms.valid_until.is_some_and(|day| from <= day && day <= to)
            })
            && self.operators.is_none_or(|wanted| wanted.contains(&it.operator))
    }
}

impl Register {
    /// Returns a page of up to `limit` authorizations; `None` if `order.after` names none.
    pub fn page(
        &self,
        (filter, order, limit): (&Filter<'_>, Order<'_>, usize),
        (as_of, removals): (AsOf, &Removals),
        names: Option<&NameIndex>,
    ) -> Option<Page> {
        let (mut rows, mut after, mut total) = (Vec::new(), None, 0);
        for entry in &self.entries {
            let Some(standing) = entry.at(as_of) else { continue };
            let (member, number) =
                (&*entry.present.authorization.member, &*entry.present.authorization.number);
            let (status, since_ms) = removals.authorization(&standing, as_of);
            let (is_admitted, is_cursor) =
                (filter.admits(&standing, status), order.after == Some((member, number)));
            if !is_admitted && !is_cursor {
                continue;
            }
            let value = match order.key {
                SortKey::Name => {
                    names.and_then(|it| it.sort_key(member, number)).map(|name| (0, name))
                }
                SortKey::Number => Some((0, number)),
                SortKey::Member => Some((0, member)),
                SortKey::Standing => Some((0, status)),
                SortKey::Since => Some((since_ms, "")),
                SortKey::ValidUntil => Some((
                    standing.authorization.terms.valid_until.map_or(u64::MAX, Date::end_ms),
                    "",
                )),
            };
            let row =
                Row { is_unnamed: value.is_none(), value: value.unwrap_or_default(), standing };
            total += usize::from(is_admitted);
            if is_cursor { after = Some(row) } else { rows.push(row) }
        }
        let compare = |a: &Row<'_>, b: &Row<'_>| {
            let (one, other) = (&a.standing.authorization, &b.standing.authorization);
            let ascending = a
                .value
                .cmp(&b.value)
                .then_with(|| (&one.member, &one.number).cmp(&(&other.member, &other.number)));
            a.is_unnamed.cmp(&b.is_unnamed).then(if order.descending {
                ascending.reverse()
            } else {
                ascending
            })
        };
        if order.after.is_some() {
            let after = after?;
            rows.retain(|it| compare(it, &after) == Ordering::Greater);
        }
        let more = rows.len() > limit;
        if more {
            rows.select_nth_unstable_by(limit, compare);
            rows.truncate(limit);
        }
        rows.sort_unstable_by(compare);
        Some(Page {
            authorizations: rows.into_iter().map(|it| it.standing.into_owned()).collect(),
            total,
            more,
        })
    }
}
