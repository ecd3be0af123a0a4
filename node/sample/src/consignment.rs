//! Generates regular and irregular consignments.

use crate::{
    irregularity::{Field, Irregularity},
    offender,
    pattern::{self, ORDINARY_RATE},
    rng::Rng,
    world::{
        Operator, World,
        countries::{AIR, COUNTRIES, Country, Office},
        goods::Goods,
    },
};

/// A consignment at the border, with its ground truth.
#[derive(Debug, Clone)]
pub(crate) struct Consignment<'w> {
    pub(crate) direction: &'static str,
    pub(crate) from: &'static Country,
    pub(crate) via: Option<&'static str>,
    pub(crate) to: &'static Country,
    pub(crate) office: &'static Office,
    pub(crate) exporter: &'w Operator,
    pub(crate) importer: &'w Operator,
    /// The broker who declares the consignment to the member's administration.
    pub(crate) declarant: &'w Operator,
    pub(crate) container: &'w str,
    pub(crate) goods: &'static Goods,
    pub(crate) kilograms: u64,
    /// Declared value in cents of a US dollar.
    pub(crate) cents: u64,
    /// The actual irregularity, whether or not a control detects it.
    pub(crate) irregularity: Option<&'static Irregularity>,
    /// The irregularity that the risk system suspects.
    pub(crate) suspected: &'static Irregularity,
    /// The risk system's score for the consignment, in thousandths.
    pub(crate) suspicion: u64,
}

impl<'w> Consignment<'w> {
    /// Generates a consignment at the border of `member`. Some patterns occur only in the second
    /// half of the sample's period, which `is_second_half` indicates.
    pub(crate) fn draw(
        world: &'w World,
        member: &'static Country,
        is_second_half: bool,
        rng: &mut Rng,
    ) -> Consignment<'w> {
        let pattern = pattern::drawn(rng.below(1_000), member, is_second_half);
        let from = pattern.and_then(|it| Country::of(it.from)).unwrap_or_else(|| {
            let is_export = rng.chance(300);
            if is_export { member } else { draw_other_country(&[member], rng) }
        });
        let leaves_country = from.code == member.code || pattern.is_none() && rng.chance(70);
        let to = if leaves_country { draw_other_country(&[member, from], rng) } else { member };
        let goods = Goods::of(pattern.map_or_else(|| *rng.pick(from.exports), |it| it.hs));
        let exporter = match pattern.and_then(|it| it.exporter) {
            Some(number) => world.operator(from, number),
            None => world.any_operator(from, rng),
        };
        let importer = world.any_operator(to, rng);
        let declarant = world.any_broker(member, rng);
        let involves_aeo = exporter.aeo.is_some() || importer.aeo.is_some();
        let ordinary_rate = if involves_aeo { ORDINARY_RATE / 3 } else { ORDINARY_RATE };
        let rate = offender::rate(world, member, importer, declarant).unwrap_or(ordinary_rate);
        let is_irregular = rng.chance(pattern.map_or(rate, |it| it.rate));
        let pattern_irregularity = pattern.map(|it| it.irregularity);
        let mut draw_irregularity =
            || pattern_irregularity.unwrap_or_else(|| Irregularity::any(goods.class, rng));
        let potential_irregularity = draw_irregularity();
        let guessed_irregularity = draw_irregularity();
        let irregularity = is_irregular.then_some(potential_irregularity);
        let price_percent = match (pattern, irregularity.and_then(Irregularity::field)) {
            (None, Some(Field::Value)) => 65,
            (None, _) => 100,
            (Some(pattern), _) => pattern.price,
        };
        let kilograms = goods.kilograms * rng.between(40, 120) / 100;
        // Raise the risk score of an irregular consignment: officers notice signs that the declared
        // fields do not show.
        let visible_signs_score = if is_irregular { 80 } else { 0 };
        Consignment {
            direction: direction(member, from, to),
            from,
            via: pattern.and_then(|it| it.via).or_else(|| draw_transit_country(from, to, rng)),
            to,
            office: draw_office(member, goods, rng),
            exporter,
            importer,
            declarant,
            container: world.any_container(rng),
            goods,
            kilograms,
            cents: kilograms * goods.cents * price_percent * rng.between(70, 130) / 10_000,
            irregularity,
            suspected: if is_irregular && rng.chance(600) {
                potential_irregularity
            } else {
                guessed_irregularity
            },
            suspicion: pattern.map_or(0, |it| it.suspicion) + visible_signs_score + rng.below(250),
        }
    }
}

/// Draws a country that is not in `excluded`, weighted by trade.
fn draw_other_country(excluded: &[&Country], rng: &mut Rng) -> &'static Country {
    let is_allowed =
        |candidate: &Country| excluded.iter().all(|country| country.code != candidate.code);
    rng.pick_weighted(
        COUNTRIES,
        |candidate| if is_allowed(candidate) { candidate.weight } else { 0 },
    )
}

fn direction(member: &Country, from: &Country, to: &Country) -> &'static str {
    match member.code {
        code if code == to.code => "import",
        code if code == from.code => "export",
        _ => "transit",
    }
}

/// Draws the country of transit, if any. Some consignments are transshipped in Panama, more often
/// if they cross an ocean.
fn draw_transit_country(from: &Country, to: &Country, rng: &mut Rng) -> Option<&'static str> {
    // Only Latin American countries have offices in the table. All others count as overseas.
    let crosses_ocean = from.offices.is_empty() != to.offices.is_empty();
    rng.chance(if crosses_ocean { 300 } else { 60 }).then_some("PA")
}

fn draw_office(member: &'static Country, goods: &Goods, rng: &mut Rng) -> &'static Office {
    rng.pick_weighted(member.offices, |Office(_, mode)| {
        u64::from(*mode != AIR || goods.is_air_freight())
    })
}
