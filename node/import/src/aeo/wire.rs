//! The encoding in which a client or a decoder process sends a checked row to the node's planner.

use std::{fmt::Display, str::FromStr, sync::Arc};

use precinto_protocol::aeo::{Date, Scheme, normalize_number};
use serde::{Deserialize, Serialize};

use super::{
    details::Address,
    row::{ListedTerms, Omissions, Row},
    status::{Decision, Since, StatedStatus, Status},
};
use crate::Place;

/// A row of an AEO import file, with normalized values. The schema `PlanRow` in
/// `schemas/openapi.json` describes its fields.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ListedRow {
    line: u64,
    position: Option<u32>,
    scheme: Option<String>,
    identifier: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    accept_irregular_rfc: bool,
    operator: Option<String>,
    number: String,
    types: Vec<String>,
    roles: Vec<String>,
    valid_from: String,
    valid_until: Option<String>,
    consent: Option<bool>,
    publish: Option<bool>,
    status: Option<ListedStatus>,
    decision: Option<Decision>,
    name: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    name_may_be_cut: bool,
    address: Option<Address>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ListedStatus {
    value: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    since_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    since_day: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    since_unreadable: bool,
    column: Option<String>,
    text: Option<String>,
}

impl From<Row> for ListedRow {
    fn from(row: Row) -> ListedRow {
        let (scheme, identifier) =
            row.identifier.map(|(scheme, it)| (scheme.to_string(), it)).unzip();
        let status = |Status { column, text, listed }| ListedStatus {
            value: listed.name().into(),
            since_ms: if let Since::Second(time_ms) = row.since { Some(time_ms) } else { None },
            since_day: if let Since::Day(day) = row.since { Some(day.to_string()) } else { None },
            since_unreadable: row.since == Since::Unreadable,
            column: Some(column),
            text: Some(text),
        };
        ListedRow {
            line: row.place.line,
            position: row.place.position,
            scheme,
            identifier,
            accept_irregular_rfc: row.accepts_irregular_rfc,
            operator: row.operator.map(|it| it.to_hex()),
            number: row.number,
            types: row.terms.types.iter().map(ToString::to_string).collect(),
            roles: row.terms.roles.iter().map(ToString::to_string).collect(),
            valid_from: row.valid_from.to_string(),
            valid_until: row.terms.valid_until.map(|it| it.to_string()),
            consent: (!row.omissions.consent).then_some(row.terms.consent),
            publish: (!row.omissions.publish).then_some(row.terms.publish),
            status: row.status.map(Arc::unwrap_or_clone).map(status),
            decision: row.decision,
            name: row.name,
            name_may_be_cut: row.omissions.end_of_name,
            address: row.address.map(Arc::unwrap_or_clone),
        }
    }
}

impl TryFrom<ListedRow> for Row {
    type Error = String;

    fn try_from(row: ListedRow) -> Result<Row, String> {
        let identifier = match (row.scheme, row.identifier) {
            (Some(scheme), Some(written)) => {
                let scheme: Scheme = parse("scheme", &scheme)?;
                Some((
                    scheme,
                    scheme.normalize_lenient(&written).map_err(|it| format!("identifier: {it}"))?,
                ))
            }
            (None, None) if row.operator.is_some() => None,
            _ => return Err("a row needs `scheme` and `identifier`, or `operator`".into()),
        };
        let date = |field: &str, text: &str| Date::parse(text).ok_or_else(|| invalid(field, text));
        let since = match &row.status {
            Some(ListedStatus { since_unreadable: true, .. }) => Since::Unreadable,
            Some(ListedStatus { since_ms: Some(time_ms), .. }) => {
                Since::Second((*time_ms).min(Date::LAST.start_ms()))
            }
            Some(ListedStatus { since_day: Some(day), .. }) => Since::Day(date("since_day", day)?),
            _ => Since::Unstated,
        };
        let status = |ListedStatus { value, column, text, .. }| {
            let all = [
                StatedStatus::Valid,
                StatedStatus::Suspended,
                StatedStatus::Expired,
                StatedStatus::Ended,
            ];
            let listed = all
                .into_iter()
                .find(|it| it.name() == value)
                .ok_or_else(|| invalid("status", &value))?;
            Ok::<_, String>(Status {
                column: column.unwrap_or("status".into()),
                text: text.unwrap_or(value),
                listed,
            })
        };
        Ok(Row {
            place: Place { line: row.line, position: row.position },
            identifier,
            accepts_irregular_rfc: row.accept_irregular_rfc,
            operator: row.operator.map(|it| parse("operator", &it)).transpose()?,
            number: normalize_number(&row.number).ok_or_else(|| invalid("number", &row.number))?,
            valid_from: date("valid_from", &row.valid_from)?,
            terms: Arc::new(ListedTerms {
                types: parse_set("types", &row.types)?,
                roles: parse_set("roles", &row.roles)?,
                valid_until: row.valid_until.map(|it| date("valid_until", &it)).transpose()?,
                consent: row.consent.unwrap_or(false),
                publish: row.publish.unwrap_or(false),
            }),
            status: row.status.map(status).transpose()?.map(Arc::new),
            since,
            decision: row.decision,
            omissions: Omissions {
                consent: row.consent.is_none(),
                publish: row.publish.is_none(),
                end_of_name: row.name_may_be_cut,
            },
            name: row.name,
            address: row.address.map(Arc::new),
        })
    }
}

fn invalid(field: &str, text: impl Display) -> String {
    format!("{field}: {:?} is invalid", crate::problem::shortened(&text.to_string()))
}

fn parse<T: FromStr>(field: &str, text: &str) -> Result<T, String> {
    text.parse().map_err(|_| invalid(field, text))
}

/// Parses `names` into a sorted list without duplicates. Fails if the list is empty.
fn parse_set<T: FromStr + Ord>(field: &str, names: &[String]) -> Result<Vec<T>, String> {
    let mut set = names.iter().map(|it| parse(field, it)).collect::<Result<Vec<T>, _>>()?;
    set.sort_unstable();
    set.dedup();
    if set.is_empty() { Err(format!("{field}: is empty")) } else { Ok(set) }
}
