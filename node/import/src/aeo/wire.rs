//! The form in which a row passes from a decoder process to the node. The protocol's types do not implement serde.

use std::{str::FromStr, sync::Arc};

use precinto_protocol::aeo::Date;
use serde::{Deserialize, Serialize};

use super::{
    details::Address,
    row::{ListedTerms, Omissions, Row},
    status::{Since, Status},
};
use crate::Place;

#[derive(Serialize, Deserialize)]
pub(super) struct Wire {
    place: Place,
    identifier: Option<(String, String)>,
    irregular: bool,
    operator: Option<String>,
    number: String,
    from: u32,
    until: Option<u32>,
    types: Vec<String>,
    roles: Vec<String>,
    consent: bool,
    publish: bool,
    status: Option<Status>,
    since: Since,
    omissions: Omissions,
    name: Option<String>,
    address: Option<Address>,
}

impl From<Row> for Wire {
    fn from(row: Row) -> Wire {
        Wire {
            place: row.place,
            identifier: row.identifier.map(|(scheme, it)| (scheme.to_string(), it)),
            irregular: row.accepts_irregular_rfc,
            operator: row.operator.map(|it| it.to_hex()),
            number: row.number,
            from: row.valid_from.0,
            until: row.terms.valid_until.map(|it| it.0),
            types: row.terms.types.iter().map(ToString::to_string).collect(),
            roles: row.terms.roles.iter().map(ToString::to_string).collect(),
            consent: row.terms.consent,
            publish: row.terms.publish,
            status: row.status.map(Arc::unwrap_or_clone),
            since: row.since,
            omissions: row.omissions,
            name: row.name,
            address: row.address.map(Arc::unwrap_or_clone),
        }
    }
}

impl TryFrom<Wire> for Row {
    type Error = String;

    fn try_from(wire: Wire) -> Result<Row, String> {
        let identifier =
            wire.identifier.map(|(scheme, it)| parse(scheme).map(|scheme| (scheme, it)));
        Ok(Row {
            place: wire.place,
            identifier: identifier.transpose()?,
            accepts_irregular_rfc: wire.irregular,
            operator: wire.operator.map(parse).transpose()?,
            number: wire.number,
            valid_from: Date(wire.from),
            terms: Arc::new(ListedTerms {
                types: wire.types.into_iter().map(parse).collect::<Result<_, _>>()?,
                roles: wire.roles.into_iter().map(parse).collect::<Result<_, _>>()?,
                valid_until: wire.until.map(Date),
                consent: wire.consent,
                publish: wire.publish,
            }),
            status: wire.status.map(Arc::new),
            since: wire.since,
            omissions: wire.omissions,
            name: wire.name,
            address: wire.address.map(Arc::new),
        })
    }
}

fn parse<T: FromStr>(text: String) -> Result<T, String> {
    text.parse().map_err(|_| format!("{text:?} is invalid"))
}
