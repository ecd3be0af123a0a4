//! The data that all samples of one seed share: countries, goods, operators and containers.
//! Different members therefore see the same exporters.

pub(crate) mod countries;
pub(crate) mod goods;
pub(crate) mod identifier;

use std::collections::BTreeSet;

use precinto_protocol::records::ConsignmentScheme;

use self::{
    countries::{COUNTRIES, Country},
    identifier::generate,
};
use crate::rng::Rng;

/// Number of operators per country. The last `BROKERS` of them are brokers, who declare goods for
/// the others.
const OPERATORS: u64 = 400;
const BROKERS: u64 = 16;

/// Number of containers. It is small, so that the same container appears repeatedly, also in
/// different members' samples.
const CONTAINERS: u64 = 5_000;

/// One operator in this many is an AEO.
const AEO_EVERY: u64 = 8;

/// An importer, exporter or broker.
#[derive(Debug)]
pub(crate) struct Operator {
    /// Identifier in the register of the operator's country.
    pub(crate) identifier: String,
    /// Number of its authorization, if it is an AEO.
    pub(crate) aeo_number: Option<String>,
    pub(crate) is_broker: bool,
}

/// Operators and containers.
#[derive(Debug)]
pub(crate) struct World {
    /// The operators of each country, in the order of [`COUNTRIES`].
    operators: Vec<Vec<Operator>>,
    containers: Vec<String>,
}

impl World {
    /// Generates the world for a seed.
    pub(crate) fn new(seed: u64) -> World {
        let container = |number| {
            let is_valid = |it: &str| ConsignmentScheme::Container.normalize(it).is_ok();
            let mut rng = Rng::for_item(seed, "container", number);
            // `@` is any letter, `#` any digit, and `?` the check digit.
            generate(&mut rng, "QZ@U######?", is_valid)
        };
        World {
            operators: COUNTRIES.iter().map(|country| operators(seed, country)).collect(),
            containers: (0..CONTAINERS).map(container).collect(),
        }
    }

    /// Returns all operators of a country, the largest traders first.
    pub(crate) fn operators(&self, country: &Country) -> &[Operator] {
        let index = COUNTRIES.iter().position(|it| it.code == country.code);
        &self.operators[index.expect("the country is listed in COUNTRIES")]
    }

    /// Returns the operator at index `number` of [`World::operators`].
    pub(crate) fn operator(&self, country: &Country, number: u64) -> &Operator {
        &self.operators(country)[number as usize]
    }

    /// Draws a trader of a country, large ones more often.
    pub(crate) fn draw_trader(&self, country: &Country, rng: &mut Rng) -> &Operator {
        let traders = OPERATORS - BROKERS;
        // The lower of two draws favours low indexes, which are the large traders.
        let number = rng.below(traders).min(rng.below(traders));
        self.operator(country, number)
    }

    /// Draws a broker of a country.
    pub(crate) fn draw_broker(&self, country: &Country, rng: &mut Rng) -> &Operator {
        self.operator(country, OPERATORS - 1 - rng.below(BROKERS))
    }

    pub(crate) fn draw_container(&self, rng: &mut Rng) -> &str {
        rng.pick::<String>(&self.containers)
    }
}

/// Generates the operators of a country, each with a unique identifier.
fn operators(seed: u64, country: &Country) -> Vec<Operator> {
    let (scheme, template) = country.register;
    let mut used_identifiers = BTreeSet::new();
    let operator = |number| {
        let mut rng = Rng::for_item(seed, country.code, number);
        let is_available = |candidate: &str| {
            scheme.normalize(candidate).is_ok() && !used_identifiers.contains(candidate)
        };
        let identifier = generate(&mut rng, template, is_available);
        used_identifiers.insert(identifier.clone());
        let is_aeo = number % AEO_EVERY == AEO_EVERY - 1;
        Operator {
            identifier,
            aeo_number: is_aeo
                .then(|| format!("{}-OEA-{:04}", country.code, number / AEO_EVERY + 1)),
            is_broker: number >= OPERATORS - BROKERS,
        }
    };
    (0..OPERATORS).map(operator).collect()
}
