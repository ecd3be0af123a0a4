//! The vehicles, vessels, seal numbers, transport documents and named firms of a consignment.
//!
//! They have their own random stream, so they change no other value of a sample.

use serde::Serialize;

use crate::{
    control::Control,
    declaration::Declaration,
    irregularity::Severity,
    rng::Rng,
    sample::Sample,
    world::{
        countries::{AIR, ROAD},
        identifier::generate,
    },
};

/// Number of trucks in each country. It is small, so that a seized truck crosses a border again.
const TRUCKS: u64 = 400;

/// Number of trucks that one carrier owns.
const TRUCKS_PER_CARRIER: u64 = 4;

/// Number of vessels, each of which has its own name.
const VESSELS: u64 = (NOUNS.len() * COLOURS.len()) as u64;

/// The words of the synthetic names.
#[rustfmt::skip]
const NOUNS: [&str; 16] = [
    "Albatros", "Petrel", "Cormorán", "Chajá", "Benteveo", "Quetzal", "Hornero", "Tero", "Zorzal",
    "Jilguero", "Chingolo", "Biguá", "Carancho", "Churrinche", "Picaflor", "Macá",
];
#[rustfmt::skip]
const COLOURS: [&str; 16] = [
    "Ocre", "Añil", "Bermejo", "Cárdeno", "Malva", "Siena", "Sepia", "Granate", "Lila", "Magenta",
    "Cobalto", "Púrpura", "Caoba", "Marfil", "Turquí", "Azafrán",
];

/// The lists of one document. A list without entries is absent, because the schemas require that.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize)]
pub(crate) struct Conveyances {
    /// A truck and its trailer.
    vehicles: Option<[Vehicle; 2]>,
    vessels: Option<[Vessel; 1]>,
    seal_numbers: Option<[String; 1]>,
    transport_documents: Option<[TransportDocument; 1]>,
    named_operators: Option<[NamedOperator; 1]>,
}

#[derive(Serialize)]
struct Vehicle {
    plate: String,
    country: &'static str,
}

#[derive(Serialize)]
struct Vessel {
    imo: String,
    name: String,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct TransportDocument {
    kind: &'static str,
    number: String,
    issuer: Option<String>,
}

#[derive(Serialize)]
struct NamedOperator {
    role: &'static str,
    name: String,
    country: &'static str,
}

impl Conveyances {
    pub(super) fn of_declaration(sample: &Sample, declaration: &Declaration<'_>) -> Conveyances {
        if !sample.has_conveyances {
            return Conveyances::default();
        }
        let consignment = &declaration.consignment;
        let mut rng = sample.rng("conveyances", declaration.number);
        let from = consignment.from;
        match consignment.office.transport_mode() {
            // Goods from overseas cross a land border on a truck of the member's country.
            ROAD if from.offices.is_empty() => by_road(sample, sample.country.code, &mut rng),
            ROAD => by_road(sample, from.code, &mut rng),
            AIR => by_air(from.code, &mut rng),
            _ => by_sea(sample, from.code, &mut rng),
        }
    }

    /// Returns the declaration's lists if the control has a serious finding. Officers seldom enter
    /// them for other results.
    pub(super) fn of_control(sample: &Sample, control: &Control<'_>) -> Conveyances {
        match control.detected_irregularity {
            Some(found) if found.severity == Severity::Serious => {
                Conveyances::of_declaration(sample, &control.declaration)
            }
            _ => Conveyances::default(),
        }
    }

    /// Returns the lists for the scan that led to a control. A scan names no firm.
    pub(crate) fn of_scan(sample: &Sample, control: &Control<'_>) -> Conveyances {
        Conveyances { named_operators: None, ..Conveyances::of_control(sample, control) }
    }
}

/// Generates a number from a template of [`generate`]. A node refuses a number whose digits are all
/// zero.
fn number(rng: &mut Rng, template: &str) -> String {
    generate(rng, template, |it| it.contains(|digit| ('1'..='9').contains(&digit)))
}

/// Returns one of [`VESSELS`] names.
fn name(index: u64) -> String {
    let index = index as usize;
    format!("{} {}", NOUNS[index % NOUNS.len()], COLOURS[index / NOUNS.len() % COLOURS.len()])
}

fn forwarder(country: &'static str, rng: &mut Rng) -> Option<[NamedOperator; 1]> {
    let name = format!("{} Forwarding", name(rng.below(VESSELS)));
    Some([NamedOperator { role: "forwarder", name, country }])
}

fn by_road(sample: &Sample, country: &'static str, rng: &mut Rng) -> Conveyances {
    let truck = rng.below(TRUCKS);
    // All members see the same trucks.
    let mut plates = Rng::for_item(sample.options.seed, &format!("truck/{country}"), truck);
    let carrier = format!("Transportes {}", name(truck / TRUCKS_PER_CARRIER));
    let note = TransportDocument {
        kind: "road-consignment-note",
        number: number(rng, &format!("{country}#########")),
        issuer: Some(carrier.clone()),
    };
    Conveyances {
        vehicles: Some(
            ["QZ@ ####", "QR@ ####"].map(|it| Vehicle { plate: number(&mut plates, it), country }),
        ),
        transport_documents: Some([note]),
        named_operators: Some([NamedOperator { role: "carrier", name: carrier, country }]),
        ..Conveyances::default()
    }
}

fn by_sea(sample: &Sample, country: &'static str, rng: &mut Rng) -> Conveyances {
    let vessel = rng.below(VESSELS);
    // The index is part of the number, so that no two vessels have the same one.
    let serial =
        400_000 + 1_000 * Rng::for_item(sample.options.seed, "vessel", vessel).below(100) + vessel;
    let digits = (0..6).map(|position| serial / 10_u64.pow(position) % 10);
    let check_digit = digits.zip(2..).map(|(digit, weight)| digit * weight).sum::<u64>() % 10;
    let bill = TransportDocument {
        kind: "bill-of-lading",
        number: number(rng, "QZSL#########"),
        issuer: Some(format!("Naviera {}", NOUNS[vessel as usize % NOUNS.len()])),
    };
    Conveyances {
        vessels: Some([Vessel { imo: format!("{serial}{check_digit}"), name: name(vessel) }]),
        seal_numbers: Some([number(rng, "QZ#########")]),
        transport_documents: Some([bill]),
        named_operators: forwarder(country, rng),
        ..Conveyances::default()
    }
}

fn by_air(country: &'static str, rng: &mut Rng) -> Conveyances {
    let serial = rng.between(1_000_000, 9_999_999);
    let number = format!("000-{serial}{}", serial % 7);
    Conveyances {
        transport_documents: Some([TransportDocument {
            kind: "air-waybill",
            number,
            issuer: None,
        }]),
        named_operators: forwarder(country, rng),
        ..Conveyances::default()
    }
}
