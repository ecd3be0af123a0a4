//! Declarations, and the ground truth about their irregularities.

use serde::Serialize;

use super::{
    Conveyances, DeclaredFields, HS_EDITION, Identifier, Money, Participant, Route, identifiers,
    participants, place, route, to_json_line,
};
use crate::{
    consignment::Consignment,
    declaration::{Declaration, Item},
    sample::Sample,
};

/// VAT rate, as a percentage of the value plus the duty.
const VAT_PERCENT: u64 = 20;

#[derive(Serialize)]
struct DeclarationDocument {
    reference: String,
    accepted: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<&'static str>,
    direction: &'static str,
    procedure: &'static str,
    payment: &'static str,
    identifiers: Vec<Identifier>,
    operators: Vec<Participant>,
    #[serde(flatten)]
    conveyances: Conveyances,
    transport_mode: &'static str,
    route: Route,
    hs_edition: &'static str,
    lines: Vec<Line>,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Line {
    line: u32,
    hs: &'static str,
    description: &'static str,
    origin: Option<&'static str>,
    gross_mass: String,
    net_mass: Option<String>,
    price: Option<Money>,
    value: Option<Money>,
    preference: &'static str,
    duty_rate: String,
    taxes: Option<Money>,
}

/// Returns the JSON text of a declaration, which follows `schemas/declaration`.
pub(crate) fn declaration(sample: &Sample, declaration: &Declaration<'_>) -> String {
    let consignment = &declaration.consignment;
    let (procedure, payment) = match consignment.direction {
        "import" if consignment.importer.aeo_number.is_some() => ("release", "deferred"),
        "import" => ("release", "at-once"),
        "export" => ("export", "none"),
        _ => ("transit", "guarantee"),
    };
    to_json_line(&DeclarationDocument {
        reference: reference(sample, declaration),
        accepted: sample.calendar.format_time(declaration.accepted_at),
        place: place(sample, declaration),
        direction: consignment.direction,
        procedure,
        payment,
        identifiers: identifiers(sample, declaration),
        operators: participants(sample, declaration),
        conveyances: Conveyances::of_declaration(sample, declaration),
        transport_mode: consignment.office.transport_mode(),
        route: route(sample, declaration),
        hs_edition: HS_EDITION,
        lines: (1..)
            .zip(&declaration.items)
            .map(|(number, item)| line(sample, declaration, number, item))
            .collect(),
    })
}

fn reference(sample: &Sample, declaration: &Declaration<'_>) -> String {
    sample.reference("DE", declaration.number)
}

fn line(sample: &Sample, declaration: &Declaration<'_>, number: u32, item: &Item) -> Line {
    let consignment = &declaration.consignment;
    let Consignment { from, to, .. } = consignment;
    let Item { goods, kilograms, cents } = item;
    let (preference, duty_percent) = match from.has_free_trade_with(to) {
        true => ("free-trade", 0),
        false => ("general", goods.class.duty_percent()),
    };
    let duty = cents * duty_percent / 100;
    let taxes = match consignment.direction {
        "import" => duty + (cents + duty) * VAT_PERCENT / 100,
        _ => 0,
    };
    let DeclaredFields { hs, origin, net_mass, value } =
        DeclaredFields::for_item(sample, declaration, item);
    // A line that omits its customs value omits its other amounts too.
    let money = |cents| value.is_some().then(|| Money::from_usd_cents(sample, cents));
    Line {
        line: number,
        hs,
        description: goods.description,
        origin,
        gross_mass: (kilograms * 11 / 10).to_string(),
        net_mass,
        // The price is 93 % of the customs value. The rest is freight and insurance.
        price: money(cents * 93 / 100),
        preference,
        duty_rate: duty_percent.to_string(),
        taxes: money(taxes),
        value,
    }
}

#[derive(Serialize)]
struct Truth {
    reference: String,
    irregularity: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<u32>,
}

/// Returns the ground truth of an irregular declaration as JSON, or `None` for a regular one.
pub(crate) fn truth(sample: &Sample, declaration: &Declaration<'_>) -> Option<String> {
    let irregularity = declaration.consignment.irregularity?.code;
    Some(to_json_line(&Truth {
        reference: reference(sample, declaration),
        irregularity,
        line: declaration.irregular_line(),
    }))
}
