//! Declarations, and what is wrong with them.

use serde::Serialize;

use super::{
    HS_EDITION, Identifier, Money, Participant, Route, identifiers, participants, route, text,
};
use crate::{
    consignment::Consignment,
    declaration::{Declaration, Item},
    sample::Sample,
};

/// Percent of the value and the duty.
const VALUE_ADDED_TAX: u64 = 20;

#[derive(Serialize)]
struct Form {
    reference: String,
    accepted: String,
    place: &'static str,
    direction: &'static str,
    procedure: &'static str,
    payment: &'static str,
    identifiers: Vec<Identifier>,
    operators: Vec<Participant>,
    transport_mode: &'static str,
    route: Route,
    hs_edition: &'static str,
    lines: Vec<Line>,
}

#[derive(Serialize)]
struct Line {
    line: u32,
    hs: &'static str,
    description: &'static str,
    origin: &'static str,
    gross_mass: String,
    net_mass: String,
    price: Money,
    value: Money,
    preference: &'static str,
    duty_rate: String,
    taxes: Money,
}

/// The text of a declaration, under `schemas/declaration`.
pub(crate) fn declaration(sample: &Sample, declaration: &Declaration<'_>) -> String {
    let consignment = &declaration.consignment;
    let (procedure, payment) = match consignment.direction {
        "import" if consignment.importer.aeo.is_some() => ("release", "deferred"),
        "import" => ("release", "at-once"),
        "export" => ("export", "none"),
        _ => ("transit", "guarantee"),
    };
    text(&Form {
        reference: reference(sample, declaration),
        accepted: sample.calendar.text(declaration.accepted),
        place: consignment.office.0,
        direction: consignment.direction,
        procedure,
        payment,
        identifiers: identifiers(sample, declaration),
        operators: participants(sample, declaration),
        transport_mode: consignment.office.1,
        route: route(declaration),
        hs_edition: HS_EDITION,
        lines: (1..)
            .zip(&declaration.items)
            .map(|(number, item)| line(consignment, number, item))
            .collect(),
    })
}

fn reference(sample: &Sample, declaration: &Declaration<'_>) -> String {
    sample.reference("DE", declaration.number)
}

fn line(consignment: &Consignment<'_>, number: u32, item: &Item) -> Line {
    let Consignment { from, to, .. } = consignment;
    let Item { goods, kilograms, cents } = item;
    let (preference, percent) = match from.has_free_trade_with(to) {
        true => ("free-trade", 0),
        false => ("general", goods.class.duty()),
    };
    let duty = cents * percent / 100;
    let taxes = match consignment.direction {
        "import" => duty + (cents + duty) * VALUE_ADDED_TAX / 100,
        _ => 0,
    };
    Line {
        line: number,
        hs: goods.hs,
        description: goods.text,
        origin: from.code,
        gross_mass: (kilograms * 11 / 10).to_string(),
        net_mass: kilograms.to_string(),
        // What is left of the value is freight and insurance.
        price: Money::dollars(cents * 93 / 100),
        value: Money::dollars(*cents),
        preference,
        duty_rate: percent.to_string(),
        taxes: Money::dollars(taxes),
    }
}

#[derive(Serialize)]
struct Truth {
    reference: String,
    irregularity: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<u32>,
}

/// What is wrong with a declaration; `None` if nothing is.
pub(crate) fn truth(sample: &Sample, declaration: &Declaration<'_>) -> Option<String> {
    let irregularity = declaration.consignment.irregularity?.code;
    Some(text(&Truth {
        reference: reference(sample, declaration),
        irregularity,
        line: declaration.irregular_line(),
    }))
}
