//! The declarations at a member's border.

use crate::{
    consignment::Consignment,
    rng::Rng,
    sample::Sample,
    world::{countries::AIR, goods::Goods},
};

/// Declarations per thousand that get 2 to 4 lines.
const MULTI_LINE_PER_MILLE: u64 = 200;

/// A consignment as it is declared to the administration.
#[derive(Debug, Clone)]
pub(crate) struct Declaration<'w> {
    /// Index of the declaration, starting at 0.
    pub(crate) number: u64,
    /// The time at which customs accepted the declaration, as Unix time in seconds.
    pub(crate) accepted_at: u64,
    pub(crate) consignment: Consignment<'w>,
    /// The declared lines, numbered from 1.
    pub(crate) items: Vec<Item>,
    /// Number of the line that holds the goods of `consignment`. No other line has an irregularity.
    main_line: u32,
}

/// One declared line.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Item {
    pub(crate) goods: &'static Goods,
    pub(crate) kilograms: u64,
    /// Declared value in cents of a US dollar.
    pub(crate) cents: u64,
}

impl<'w> Declaration<'w> {
    /// Generates the declaration with this number. It is the same whether or not a control selects
    /// it.
    pub(crate) fn draw(sample: &'w Sample, number: u64) -> Declaration<'w> {
        let mut rng = sample.rng("declaration", number);
        let accepted_at =
            sample.calendar.draw_event_time(number, sample.options.declarations, &mut rng);
        let is_second_half = sample.calendar.is_in_second_half(accepted_at);
        let consignment =
            Consignment::draw(&sample.world, sample.country, is_second_half, &mut rng);
        Declaration::for_consignment(sample, number, accepted_at, consignment)
    }

    /// Returns the declaration of a given consignment.
    pub(crate) fn for_consignment(
        sample: &Sample,
        number: u64,
        accepted_at: u64,
        consignment: Consignment<'w>,
    ) -> Declaration<'w> {
        let (items, main_line) = draw_items(&consignment, &mut sample.rng("lines", number));
        Declaration { number, accepted_at, consignment, items, main_line }
    }

    /// Returns the number of the misdeclared line. Hidden goods belong to no line.
    pub(crate) fn irregular_line(&self) -> Option<u32> {
        self.consignment.irregularity?.misdeclared_field().map(|_| self.main_line)
    }

    /// Returns the line that holds the goods of the consignment.
    pub(crate) fn main_item(&self) -> &Item {
        &self.items[self.main_line as usize - 1]
    }
}

/// Draws the lines of a consignment, and returns them with the number of the main line.
///
/// Additional lines hold other exports of the country of departure that suit the mode of transport;
/// there are fewer lines if the country has too few such exports. Neither the position nor the mass
/// of a line reveals the main line.
fn draw_items(consignment: &Consignment<'_>, rng: &mut Rng) -> (Vec<Item>, u32) {
    let Consignment { goods, kilograms, cents, from, office, .. } = *consignment;
    let extra_line_count =
        if rng.chance_per_mille(MULTI_LINE_PER_MILLE) { rng.between(1, 3) } else { 0 };
    let exports = from.exports.iter().map(|hs| Goods::by_hs_code(hs));
    let mut other_goods: Vec<_> = exports
        .filter(|export| {
            *export != goods && (office.transport_mode() != AIR || export.is_air_freight())
        })
        .collect();
    let line_count = 1 + extra_line_count.min(other_goods.len() as u64);
    let draw_extra_line = |_| {
        let goods = other_goods.swap_remove(rng.below(other_goods.len() as u64) as usize);
        let kilograms = goods.kilograms * rng.between(40, 120) / 100;
        Item {
            goods,
            kilograms,
            cents: kilograms * goods.cents_per_kilogram * rng.between(70, 130) / 100,
        }
    };
    let mut items: Vec<Item> = (1..line_count).map(draw_extra_line).collect();
    let position = rng.below(line_count) as usize;
    items.insert(position, Item { goods, kilograms, cents });
    // Scale each line down, so that all lines together are the size of one consignment.
    for item in &mut items {
        item.kilograms /= line_count;
        item.cents /= line_count;
    }
    (items, position as u32 + 1)
}
