//! Goods that are traded.

/// Goods of one subheading of the Harmonized System of 2022.
#[derive(Debug, PartialEq)]
pub(crate) struct Goods {
    pub(crate) hs: &'static str,
    /// Description, as a trader would write it.
    pub(crate) description: &'static str,
    pub(crate) class: Class,
    /// Usual price of a kilogram, in cents of a US dollar.
    pub(crate) cents_per_kilogram: u64,
    /// Usual net mass of a consignment.
    pub(crate) kilograms: u64,
}

/// A class of goods. It determines their duty, their possible irregularities and their density in
/// X-ray images.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    Fresh,
    Food,
    Consumer,
    Industrial,
}

impl Class {
    /// Returns the duty rate in percent when no preferential tariff applies.
    pub(crate) fn duty_percent(self) -> u64 {
        match self {
            Fresh => 10,
            Food => 16,
            Consumer => 20,
            Industrial => 8,
        }
    }
}

use Class::{Consumer, Food, Fresh, Industrial};

const fn goods(
    hs: &'static str,
    description: &'static str,
    class: Class,
    cents_per_kilogram: u64,
    kilograms: u64,
) -> Goods {
    Goods { hs, description, class, cents_per_kilogram, kilograms }
}

/// All goods, sorted by HS code.
pub(crate) const GOODS: &[Goods] = &[
    goods("020130", "Boneless beef, chilled", Fresh, 800, 24_000),
    goods("030214", "Atlantic salmon, whole, fresh", Fresh, 900, 18_000),
    goods("030617", "Shrimps, frozen", Food, 700, 22_000),
    goods("040221", "Whole milk powder", Food, 380, 25_000),
    goods("060311", "Roses, fresh cut", Fresh, 600, 1_500),
    goods("080390", "Bananas, fresh, Cavendish", Fresh, 45, 20_000),
    goods("080440", "Avocados, fresh, Hass", Fresh, 220, 21_000),
    goods("080610", "Table grapes, fresh", Fresh, 210, 19_000),
    goods("090111", "Coffee, green, in bags", Food, 420, 19_000),
    goods("100630", "Rice, milled", Food, 60, 25_000),
    goods("120190", "Soya beans", Food, 45, 26_000),
    goods("160414", "Tuna in cans", Food, 480, 20_000),
    goods("170199", "Sugar, white", Food, 50, 25_000),
    goods("180100", "Cocoa beans", Food, 350, 25_000),
    goods("220421", "Wine in bottles", Food, 350, 15_000),
    goods("260300", "Copper concentrate", Industrial, 200, 25_000),
    goods("300490", "Medicines, packed for sale", Industrial, 6_000, 2_000),
    goods("310210", "Urea, in bags", Industrial, 40, 25_000),
    goods("330300", "Perfumes", Consumer, 4_000, 3_000),
    goods("401110", "Car tyres, new", Industrial, 320, 12_000),
    goods("410411", "Bovine leather, wet blue", Industrial, 250, 20_000),
    goods("420222", "Handbags of textile and plastics", Consumer, 1_500, 5_000),
    goods("440711", "Pine boards, sawn", Industrial, 35, 24_000),
    goods("470329", "Eucalyptus pulp, bleached", Industrial, 55, 25_000),
    goods("610910", "Cotton T-shirts", Consumer, 1_500, 7_000),
    goods("630900", "Worn clothing, in bales", Consumer, 110, 20_000),
    goods("640411", "Sports shoes", Consumer, 1_800, 8_000),
    goods("721049", "Galvanized steel sheet, in coils", Industrial, 90, 25_000),
    goods("740311", "Copper cathodes", Industrial, 850, 25_000),
    goods("842952", "Excavator", Industrial, 700, 22_000),
    goods("847130", "Laptop computers", Consumer, 15_000, 2_000),
    goods("850760", "Lithium-ion batteries", Industrial, 1_500, 12_000),
    goods("851713", "Smartphones", Consumer, 40_000, 1_500),
    goods("852872", "Television sets", Consumer, 1_200, 9_000),
    goods("854143", "Solar modules", Industrial, 300, 20_000),
    goods("870323", "Passenger cars", Consumer, 1_100, 6_000),
    goods("870899", "Car parts", Industrial, 900, 8_000),
    goods("901890", "Surgical instruments", Industrial, 9_000, 800),
    goods("940360", "Wooden furniture", Consumer, 300, 9_000),
    goods("950300", "Toys", Consumer, 700, 9_000),
];

impl Goods {
    /// Returns the goods with this subheading, which must be in the table.
    pub(crate) fn by_hs_code(hs: &str) -> &'static Goods {
        let index = GOODS.binary_search_by(|goods| goods.hs.cmp(hs));
        &GOODS[index.expect("GOODS is sorted and has every HS code that this crate looks up")]
    }

    /// Returns whether the goods are light enough for air freight.
    pub(crate) fn is_air_freight(&self) -> bool {
        self.kilograms <= 3_000
    }

    /// Returns other goods of the same class, with which these goods can be confused.
    pub(crate) fn similar_goods(&self) -> &'static Goods {
        let following_goods = GOODS.iter().cycle().skip_while(|it| *it != self).skip(1);
        following_goods
            .into_iter()
            .find(|it| it.class == self.class)
            .expect("a class has several goods")
    }
}
