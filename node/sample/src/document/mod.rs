//! Writes what was drawn as records: `schemas/records` says what the fields mean.
//!
//! The order of fields here is the order in the text, which no library's settings change.

mod annotations;
mod authorization;
mod codes;
mod control_result;
mod declaration;
mod reference_data;

use precinto_protocol::aeo::Scheme;
use serde::Serialize;

pub(crate) use self::{
    authorization::authorization,
    control_result::control_result,
    declaration::{declaration, truth},
    reference_data::{Picture, reference_data},
};
use crate::{
    declaration::Declaration,
    sample::Sample,
    world::{
        Operator,
        countries::{AIR, Country},
    },
};

/// The edition of the Harmonized System of all codes here.
pub(crate) const HS_EDITION: &str = "2022";

/// Identifier of a consignment or an operator.
#[derive(Serialize)]
pub(crate) struct Identifier {
    pub(crate) scheme: &'static str,
    pub(crate) value: String,
}

/// Somebody who takes part in a consignment.
#[derive(Serialize)]
struct Participant {
    role: &'static str,
    #[serde(flatten)]
    identifier: Identifier,
}

#[derive(Serialize)]
struct Route {
    departure: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    via: Option<[&'static str; 1]>,
    destination: &'static str,
}

#[derive(Serialize)]
struct Money {
    amount: String,
    currency: &'static str,
}

impl Money {
    fn dollars(cents: u64) -> Money {
        Money { amount: hundredths(cents), currency: "USD" }
    }
}

/// By the first one, a declaration and what a control found are known to belong together. Goods that fly are in no
/// container.
fn identifiers(sample: &Sample, declaration: &Declaration<'_>) -> Vec<Identifier> {
    let Declaration { number, consignment, .. } = declaration;
    let value = format!("{}{}{number:08}", consignment.from.code, sample.country.code);
    let container = (consignment.office.1 != AIR)
        .then(|| Identifier { scheme: "container", value: consignment.container.into() });
    std::iter::once(Identifier { scheme: "ucr", value }).chain(container).collect()
}

/// The exporter comes first.
fn participants(sample: &Sample, declaration: &Declaration<'_>) -> Vec<Participant> {
    let consignment = &declaration.consignment;
    let participants = [
        ("exporter", consignment.from, consignment.exporter),
        ("importer", consignment.to, consignment.importer),
        ("declarant", sample.country, consignment.declarant),
    ];
    participants.into_iter().flat_map(participant).collect()
}

/// An AEO is named twice: in the register of its country, and with the number of its authorization.
fn participant(
    (role, country, operator): (&'static str, &Country, &Operator),
) -> impl Iterator<Item = Participant> {
    let registered = (country.register.0.name(), operator.identifier.clone());
    let authorized = operator.aeo.clone().map(|number| (Scheme::Aeo.name(), number));
    let identifiers = std::iter::once(registered).chain(authorized);
    identifiers
        .map(move |(scheme, value)| Participant { role, identifier: Identifier { scheme, value } })
}

fn route(declaration: &Declaration<'_>) -> Route {
    let consignment = &declaration.consignment;
    let via = consignment.via.map(|it| [it]);
    Route { departure: consignment.from.code, via, destination: consignment.to.code }
}

/// A quantity in kilograms.
#[derive(Serialize)]
pub(crate) struct Quantity {
    amount: String,
    unit: &'static str,
}

impl Quantity {
    pub(crate) fn kilograms(kilograms: u64) -> Quantity {
        Quantity { amount: kilograms.to_string(), unit: "KGM" }
    }
}

/// Hundredths as a decimal number.
pub(crate) fn hundredths(number: u64) -> String {
    format!("{}.{:02}", number / 100, number % 100)
}

/// The text of a record, without line breaks.
pub(crate) fn text(record: &impl Serialize) -> String {
    serde_json::to_string(record).expect("texts, integers and lists are JSON")
}
