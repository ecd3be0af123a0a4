//! Generates regular and irregular consignments.

use crate::{
    irregularity::{Field, Irregularity},
    offender,
    pattern::{self, ORDINARY_IRREGULAR_PER_MILLE, Pattern},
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
    pub(crate) suspected_irregularity: &'static Irregularity,
    /// The risk system's score for the consignment, in thousandths.
    pub(crate) risk_score: u64,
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
        let pattern = pattern::select(rng.below(1_000), member, is_second_half);
        Consignment::draw_for_pattern(world, member, pattern, rng)
    }

    /// Generates a consignment that belongs to `pattern`, or an ordinary one.
    pub(crate) fn draw_for_pattern(
        world: &'w World,
        member: &'static Country,
        pattern: Option<&Pattern>,
        rng: &mut Rng,
    ) -> Consignment<'w> {
        let from = pattern.and_then(|it| Country::by_code(it.from)).unwrap_or_else(|| {
            let is_export = rng.chance_per_mille(300);
            if is_export { member } else { draw_other_country(&[member], rng) }
        });
        let is_export_or_transit =
            from.code == member.code || pattern.is_none() && rng.chance_per_mille(70);
        let to =
            if is_export_or_transit { draw_other_country(&[member, from], rng) } else { member };
        let goods = Goods::by_hs_code(pattern.map_or_else(|| *rng.pick(from.exports), |it| it.hs));
        let exporter = match pattern.and_then(|it| it.exporter_index) {
            Some(number) => world.operator(from, number),
            None => world.draw_trader(from, rng),
        };
        let importer = world.draw_trader(to, rng);
        let declarant = world.draw_broker(member, rng);
        let involves_aeo = exporter.aeo_number.is_some() || importer.aeo_number.is_some();
        let ordinary_rate = if involves_aeo {
            ORDINARY_IRREGULAR_PER_MILLE / 3
        } else {
            ORDINARY_IRREGULAR_PER_MILLE
        };
        let rate = offender::irregularity_rate(world, member, importer, declarant)
            .unwrap_or(ordinary_rate);
        let is_irregular = rng.chance_per_mille(pattern.map_or(rate, |it| it.irregular_per_mille));
        let pattern_irregularity = pattern.map(|it| it.irregularity);
        let mut draw_irregularity =
            || pattern_irregularity.unwrap_or_else(|| Irregularity::draw(goods.class, rng));
        let potential_irregularity = draw_irregularity();
        let guessed_irregularity = draw_irregularity();
        let irregularity = is_irregular.then_some(potential_irregularity);
        let price_percent = match (pattern, irregularity.and_then(Irregularity::misdeclared_field))
        {
            (None, Some(Field::Value)) => 65,
            (None, _) => 100,
            (Some(pattern), _) => pattern.price_percent,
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
            container: world.draw_container(rng),
            goods,
            kilograms,
            cents: kilograms * goods.cents_per_kilogram * price_percent * rng.between(70, 130)
                / 10_000,
            irregularity,
            suspected_irregularity: if is_irregular && rng.chance_per_mille(600) {
                potential_irregularity
            } else {
                guessed_irregularity
            },
            risk_score: pattern.map_or(0, |it| it.added_risk_score)
                + visible_signs_score
                + rng.below(250),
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
    // Only Latin American countries have offices in `COUNTRIES`. All others count as overseas.
    let crosses_ocean = from.offices.is_empty() != to.offices.is_empty();
    rng.chance_per_mille(if crosses_ocean { 300 } else { 60 }).then_some("PA")
}

fn draw_office(member: &'static Country, goods: &Goods, rng: &mut Rng) -> &'static Office {
    rng.pick_weighted(member.offices, |Office(_, mode)| {
        u64::from(*mode != AIR || goods.is_air_freight())
    })
}
