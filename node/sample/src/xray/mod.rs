//! Synthetic X-ray images, with annotations that match them exactly.

mod canvas;
mod cargo;
mod demo;
mod png;

use precinto_protocol::hash::sha256;

pub(crate) use self::{
    canvas::{Area, HEIGHT, WIDTH},
    cargo::Mark,
    demo::{Feature, Plan, Review, plan},
};
use crate::{
    consignment::Consignment,
    control::Control,
    document::{self, Conveyances, ScanInput},
    rng::Rng,
    sample::Sample,
    world::countries::AIR,
};

/// An image and its reference data record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scan {
    /// The record: a JSON document without line breaks.
    pub record: String,
    /// SHA-256 of the file in hexadecimal, as the record states it.
    pub sha256: String,
    /// The file, a PNG.
    pub image: Vec<u8>,
    /// Digest and file of each view after the first. Only demo scans have any.
    pub other_views: Vec<(String, Vec<u8>)>,
    /// The control result that confirmed the threat. Only demo scans have one.
    pub confirmation: Option<String>,
}

/// One image of a scan.
pub(crate) struct View {
    /// The viewing direction: `side` or `top`.
    pub(crate) name: &'static str,
    pub(crate) bit_depth: u8,
    pub(crate) sha256: String,
    pub(crate) file: Vec<u8>,
    /// The labelled areas of the image.
    pub(crate) marks: Vec<Mark>,
}

impl View {
    fn new(
        name: &'static str,
        bit_depth: u8,
        (canvas, marks): (canvas::Canvas, Vec<Mark>),
        rng: &mut Rng,
    ) -> View {
        let pixels = if bit_depth == 16 { canvas.pixels_16(rng) } else { canvas.pixels(rng) };
        let file = png::encode_greyscale(WIDTH, HEIGHT, bit_depth, &pixels);
        View { name, bit_depth, sha256: sha256(&[&file]).to_hex(), file, marks }
    }
}

/// Generates a scan. A `plan` sets the content of a demo scan. Without a plan, half of the images
/// show hidden goods. That is far more than at a real border, because the images are training data.
pub(crate) fn scan(sample: &Sample, number: u64, plan: Option<Plan>) -> Scan {
    let mut rng = sample.rng("scan", number);
    let consignment = Consignment::draw(&sample.world, sample.country, false, &mut rng);
    let random_object = rng.chance_per_mille(500).then(|| *rng.pick(cargo::OBJECTS));
    let object = plan.map_or(random_object, |it| it.object);
    // In the demo, a scan with a hidden object is followed by an inspection that confirms it.
    let inspected_consignment = plan.and(object).map(|object| Consignment {
        irregularity: Some(object.irregularity),
        suspected_irregularity: object.irregularity,
        ..draw_smuggling_consignment(sample, number)
    });
    let consignment = inspected_consignment.clone().unwrap_or(consignment);
    let class = consignment.goods.class;
    let feature = plan.and_then(|it| it.feature);
    let bit_depth = if feature == Some(Feature::SixteenBits) { 16 } else { 8 };
    let side_drawing = cargo::draw(class, object, &mut rng);
    let mut views = vec![View::new("side", bit_depth, side_drawing, &mut rng)];
    if feature == Some(Feature::TwoViews) {
        let top_drawing = cargo::draw_from_above(class, &views[0].marks, &mut rng);
        views.push(View::new("top", bit_depth, top_drawing, &mut rng));
    }
    let irregularity = object.map(|it| it.irregularity);
    let captured_at = sample.calendar.draw_event_time(number, sample.options.images, &mut rng);
    let control = inspected_consignment
        .map(|consignment| Control::after_scan(sample, number, captured_at, consignment));
    let conveyances =
        control.as_ref().map(|it| Conveyances::of_scan(sample, it)).unwrap_or_default();
    let confirmation = control.map(|it| document::control_result(sample, &it));
    let input = ScanInput {
        number,
        captured_at,
        views: &views,
        consignment,
        irregularity,
        plan,
        conveyances,
    };
    let record = document::reference_data(sample, &input, &mut rng);
    let View { sha256, file: image, .. } = views.remove(0);
    let other_views = views.into_iter().map(|it| (it.sha256, it.file)).collect();
    Scan { record, sha256, image, other_views, confirmation }
}

/// Generates a container consignment that really has hidden goods, so that the scan's finding
/// agrees with the patterns that risk models learn.
fn draw_smuggling_consignment(sample: &Sample, number: u64) -> Consignment<'_> {
    let mut rng = sample.rng("smuggling", number);
    loop {
        let consignment = Consignment::draw(&sample.world, sample.country, false, &mut rng);
        if consignment.office.transport_mode() != AIR
            && consignment.irregularity.is_some_and(|it| it.hidden_goods().is_some())
        {
            return consignment;
        }
    }
}
