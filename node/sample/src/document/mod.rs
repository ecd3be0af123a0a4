//! Serializes the generated data as records. `schemas/records` defines the fields.
//!
//! Fields are written in the order in which they appear here, regardless of any library's settings.

mod annotations;
mod authorization;
mod codes;
mod control_result;
mod conveyances;
mod declaration;
mod reference_data;

use precinto_protocol::aeo::Scheme;
use serde::Serialize;

pub(crate) use self::{
    authorization::authorization,
    control_result::control_result,
    conveyances::Conveyances,
    declaration::{declaration, truth},
    reference_data::{ScanInput, reference_data},
};
use crate::{
    declaration::{Declaration, Item},
    sample::Sample,
    shape::{Currency, OptionalField},
    world::{
        Operator,
        countries::{AIR, Country},
    },
};

/// All HS codes in this crate are from this edition of the Harmonized System.
pub(crate) const HS_EDITION: &str = "2022";

/// Identifier of a consignment or an operator.
#[derive(Serialize)]
pub(crate) struct Identifier {
    pub(crate) scheme: &'static str,
    pub(crate) value: String,
}

/// An operator's role in a consignment, with one of its identifiers.
#[derive(Serialize)]
struct Participant {
    role: &'static str,
    #[serde(flatten)]
    identifier: Identifier,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Route {
    departure: Option<&'static str>,
    via: Option<[&'static str; 1]>,
    destination: &'static str,
}

#[derive(Serialize)]
struct Money {
    amount: String,
    currency: &'static str,
}

impl Money {
    /// Converts cents of a US dollar to the currency of the sample.
    fn from_usd_cents(sample: &Sample, cents: u64) -> Money {
        let Currency(currency, rate_in_hundredths) = sample.currency();
        Money { amount: format_hundredths(cents * rate_in_hundredths / 100), currency }
    }
}

/// Returns the identifiers of a consignment. The first is the unique consignment reference (UCR),
/// which links a declaration to its control result. The second is the container number, which air
/// freight does not have.
fn identifiers(sample: &Sample, declaration: &Declaration<'_>) -> Vec<Identifier> {
    let Declaration { number, consignment, .. } = declaration;
    let value = format!("{}{}{number:08}", consignment.from.code, sample.country.code);
    let container = (consignment.office.transport_mode() != AIR)
        .then(|| Identifier { scheme: "container", value: consignment.container.into() });
    std::iter::once(Identifier { scheme: "ucr", value }).chain(container).collect()
}

/// Returns the operators that a declaration states, the exporter first.
fn participants(sample: &Sample, declaration: &Declaration<'_>) -> Vec<Participant> {
    let consignment = &declaration.consignment;
    let participants = [
        (OptionalField::Exporter, ("exporter", consignment.from, consignment.exporter)),
        (OptionalField::Importer, ("importer", consignment.to, consignment.importer)),
        (OptionalField::Declarant, ("declarant", sample.country, consignment.declarant)),
    ];
    let stated =
        participants.into_iter().filter(|(field, _)| sample.includes_field(declaration, *field));
    stated.flat_map(|(_, it)| participant(it)).collect()
}

/// Returns the entries for one operator. An AEO has two: its identifier in the national register,
/// and its authorization number.
fn participant(
    (role, country, operator): (&'static str, &Country, &Operator),
) -> impl Iterator<Item = Participant> {
    let register_identifier = (country.register_scheme().name(), operator.identifier.clone());
    let aeo_identifier = operator.aeo_number.clone().map(|number| (Scheme::Aeo.name(), number));
    let identifiers = std::iter::once(register_identifier).chain(aeo_identifier);
    identifiers
        .map(move |(scheme, value)| Participant { role, identifier: Identifier { scheme, value } })
}

fn route(sample: &Sample, declaration: &Declaration<'_>) -> Route {
    let consignment = &declaration.consignment;
    let via = consignment.via.map(|it| [it]);
    let departure = sample
        .includes_field(declaration, OptionalField::Departure)
        .then_some(consignment.from.code);
    Route { departure, via, destination: consignment.to.code }
}

fn place(sample: &Sample, declaration: &Declaration<'_>) -> Option<&'static str> {
    sample
        .includes_field(declaration, OptionalField::Place)
        .then_some(declaration.consignment.office.locode())
}

/// The fields of a goods line that appear in both the declaration and its control result.
struct DeclaredFields {
    hs: &'static str,
    origin: Option<&'static str>,
    net_mass: Option<String>,
    value: Option<Money>,
}

impl DeclaredFields {
    fn for_item(sample: &Sample, declaration: &Declaration<'_>, item: &Item) -> DeclaredFields {
        let includes = |field| sample.includes_field(declaration, field);
        DeclaredFields {
            hs: if includes(OptionalField::Subheading) {
                item.goods.hs
            } else {
                &item.goods.hs[..4]
            },
            origin: includes(OptionalField::Origin).then_some(declaration.consignment.from.code),
            net_mass: includes(OptionalField::NetMass).then(|| item.kilograms.to_string()),
            value: includes(OptionalField::Value)
                .then(|| Money::from_usd_cents(sample, item.cents)),
        }
    }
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

/// Formats a number of hundredths as a decimal number.
pub(crate) fn format_hundredths(number: u64) -> String {
    format!("{}.{:02}", number / 100, number % 100)
}

/// Serializes a record as JSON without line breaks.
pub(crate) fn to_json_line(record: &impl Serialize) -> String {
    serde_json::to_string(record).expect("strings, integers and lists always serialize to JSON")
}
