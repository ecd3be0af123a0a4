//! Serializes the reference data record that describes an X-ray scan.

use serde::Serialize;

use super::{
    Conveyances, HS_EDITION, Identifier, Quantity, annotations::Annotations, to_json_line,
};
use crate::{
    consignment::Consignment,
    irregularity::{HiddenGoods, Irregularity},
    rng::Rng,
    sample::Sample,
    xray::{HEIGHT, Plan, View, WIDTH},
};

/// The inputs for the reference data record of one scan.
pub(crate) struct ScanInput<'a> {
    /// Index of the scan, starting at 0.
    pub(crate) number: u64,
    /// Unix time in seconds.
    pub(crate) captured_at: u64,
    pub(crate) views: &'a [View],
    pub(crate) consignment: Consignment<'a>,
    pub(crate) irregularity: Option<&'static Irregularity>,
    /// Present for the scans of the demo network.
    pub(crate) plan: Option<Plan>,
    pub(crate) conveyances: Conveyances,
}

#[derive(Serialize)]
struct ReferenceData<'a> {
    reference: String,
    nature: &'static str,
    captured: String,
    entered: String,
    images: Vec<Image<'a>>,
    device: Device,
    identifiers: [Identifier; 1],
    #[serde(flatten)]
    conveyances: &'a Conveyances,
    hs_edition: &'static str,
    goods: Contents,
    taxonomy: Taxonomy,
    #[serde(flatten)]
    annotations: Annotations,
    anonymization: Anonymization<'a>,
    licence: Licence,
    author: &'a str,
}

#[derive(Serialize)]
struct Image<'a> {
    sha256: &'a str,
    bytes: usize,
    format: &'static str,
    width: u32,
    height: u32,
    bit_depth: u32,
    view: &'static str,
    /// Energies of the beam, in kiloelectronvolts.
    energies: [u32; 1],
    /// Millimetres of cargo per pixel.
    resolution: &'static str,
}

#[derive(Serialize)]
struct Device {
    maker: &'static str,
    model: &'static str,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Contents {
    declared: [Goods; 1],
    found: Option<[Goods; 1]>,
    weight: String,
    irregularities: Vec<&'static str>,
    concealment: Option<&'static str>,
    /// The way in which the content is known, such as `opened` or `arranged` (placed for the scan).
    confirmed: &'static str,
}

#[derive(Serialize)]
struct Goods {
    description: &'static str,
    hs: &'static str,
    quantity: Quantity,
}

#[derive(Serialize)]
struct Taxonomy {
    table: &'static str,
    version: &'static str,
}

#[derive(Serialize)]
struct Anonymization<'a> {
    images: &'static str,
    metadata: &'static str,
    by: &'a str,
}

#[derive(Serialize)]
struct Licence {
    r#use: &'static str,
    text: &'static str,
}

/// Returns the JSON text of a reference data record.
pub(crate) fn reference_data(sample: &Sample, input: &ScanInput<'_>, rng: &mut Rng) -> String {
    let ScanInput { number, views, consignment, irregularity, plan, .. } = input;
    let captured = input.captured_at;
    let entered = sample.calendar.draw_entry_time(captured, rng);
    let author = sample.draw_officer(rng);
    // A quarter of the scans still wait for a review.
    let review = if rng.chance_per_mille(250) { "proposed" } else { "accepted" };
    let goods = contents(consignment, *irregularity, rng);
    let annotations = match plan {
        Some(plan) => Annotations::from_plan(sample, *plan, views, &author, entered, rng),
        None => Annotations::by_single_author(views, &author, review),
    };
    to_json_line(&ReferenceData {
        reference: sample.reference("XR", *number),
        nature: "synthetic",
        captured: sample.calendar.format_time(captured),
        entered: sample.calendar.format_time(entered),
        images: views.iter().map(image).collect(),
        device: Device { maker: "Precinto", model: plan.map_or("sample", |it| it.scanner) },
        identifiers: [Identifier { scheme: "container", value: consignment.container.into() }],
        conveyances: &input.conveyances,
        hs_edition: HS_EDITION,
        goods,
        taxonomy: Taxonomy { table: "cargo-labels", version: "2026-1" },
        annotations,
        anonymization: Anonymization { images: "none-there", metadata: "none-there", by: &author },
        licence: Licence { r#use: "open", text: "CC0-1.0" },
        author: &author,
    })
}

fn contents(
    consignment: &Consignment<'_>,
    irregularity: Option<&Irregularity>,
    rng: &mut Rng,
) -> Contents {
    let hidden = irregularity.and_then(Irregularity::hidden_goods);
    let to_found_goods = |hidden_goods: &HiddenGoods| {
        let (min, max) = hidden_goods.kilogram_range;
        let kilograms = rng.between(min, max);
        [Goods {
            description: hidden_goods.description,
            hs: hidden_goods.hs,
            quantity: Quantity::kilograms(kilograms),
        }]
    };
    let Consignment { goods, kilograms, .. } = consignment;
    let quantity = Quantity::kilograms(*kilograms);
    Contents {
        declared: [Goods { description: goods.description, hs: goods.hs, quantity }],
        found: hidden.map(to_found_goods),
        weight: (kilograms * 11 / 10).to_string(),
        irregularities: irregularity.iter().map(|it| it.code).collect(),
        concealment: hidden.map(|it| it.concealment),
        confirmed: "arranged",
    }
}

fn image(view: &View) -> Image<'_> {
    Image {
        sha256: &view.sha256,
        bytes: view.file.len(),
        format: "png",
        width: WIDTH,
        height: HEIGHT,
        bit_depth: view.bit_depth.into(),
        view: view.name,
        energies: [6_000],
        resolution: "20",
    }
}
