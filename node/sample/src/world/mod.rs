//! The data that all samples of one seed share: countries, goods, operators and containers. Different members therefore
//! see the same exporters.

pub(crate) mod countries;
pub(crate) mod goods;
pub(crate) mod identifier;

use std::collections::BTreeSet;

use precinto_protocol::records::ConsignmentScheme;

use self::{
    countries::{COUNTRIES, Country},
    identifier::invent,
};
use crate::dice::Dice;

/// Operators of a country that trade with others; the last ones are brokers, who declare what others trade.
const OPERATORS: u64 = 400;
const BROKERS: u64 = 16;

/// So few that containers come back, to the same member and to others.
const CONTAINERS: u64 = 5_000;

/// Of an operator with this and each following multiple as number, an authorization as AEO is known.
const AEO_EVERY: u64 = 8;

/// An importer or exporter.
#[derive(Debug)]
pub(crate) struct Operator {
    /// In the register of its country.
    pub(crate) identifier: String,
    /// Number of its authorization, if it is an AEO.
    pub(crate) aeo: Option<String>,
    pub(crate) is_broker: bool,
}

/// Operators and containers.
#[derive(Debug)]
pub(crate) struct World {
    operators: Vec<Vec<Operator>>,
    containers: Vec<String>,
}

impl World {
    /// The world of a seed.
    pub(crate) fn new(seed: u64) -> World {
        let container = |number| {
            let fits = |it: &str| ConsignmentScheme::Container.normalize(it).is_ok();
            let mut dice = Dice::of(seed, "container", number);
            invent(&mut dice, "QZ@U######?", fits)
        };
        World {
            operators: COUNTRIES.iter().map(|country| operators(seed, country)).collect(),
            containers: (0..CONTAINERS).map(container).collect(),
        }
    }

    /// All operators of a country. Those with small numbers are large.
    pub(crate) fn operators(&self, country: &Country) -> &[Operator] {
        let place = COUNTRIES.iter().position(|it| it.code == country.code);
        &self.operators[place.expect("a country of the table")]
    }

    /// The operator with this number.
    pub(crate) fn operator(&self, country: &Country, number: u64) -> &Operator {
        &self.operators(country)[number as usize]
    }

    /// Any operator of a country, large ones more often.
    pub(crate) fn any_operator(&self, country: &Country, dice: &mut Dice) -> &Operator {
        let traders = OPERATORS - BROKERS;
        let number = dice.below(traders).min(dice.below(traders));
        self.operator(country, number)
    }

    /// Any broker of a country.
    pub(crate) fn any_broker(&self, country: &Country, dice: &mut Dice) -> &Operator {
        self.operator(country, OPERATORS - 1 - dice.below(BROKERS))
    }

    pub(crate) fn any_container(&self, dice: &mut Dice) -> &str {
        dice.pick::<String>(&self.containers)
    }
}

/// No two of a country have the same identifier.
fn operators(seed: u64, country: &Country) -> Vec<Operator> {
    let (scheme, form) = country.register;
    let mut known = BTreeSet::new();
    let operator = |number| {
        let mut dice = Dice::of(seed, country.code, number);
        let fits = |it: &str| scheme.normalize(it).is_ok() && !known.contains(it);
        let identifier = invent(&mut dice, form, fits);
        known.insert(identifier.clone());
        let authorized = number % AEO_EVERY == AEO_EVERY - 1;
        Operator {
            identifier,
            aeo: authorized.then(|| format!("{}-OEA-{:04}", country.code, number / AEO_EVERY + 1)),
            is_broker: number >= OPERATORS - BROKERS,
        }
    };
    (0..OPERATORS).map(operator).collect()
}
