//! The patterns of irregularity that are planted in the data for risk models to find.

use serde::Serialize;

use crate::{
    calendar::Calendar,
    irregularity::{
        CIGARETTES, COCAINE_AMONG_CARTONS, COCAINE_IN_REEFER, COUNTERFEITS, FIREARMS, Irregularity,
        MISSING_CERTIFICATE, UNDERVALUATION, WRONG_ORIGIN,
    },
    world::{World, countries::Country},
};

/// A group of similar consignments, and the irregularity that some of them have.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pattern {
    name: &'static str,
    /// The only country whose administration sees the pattern; `None` if all members see it.
    only_country: Option<&'static str>,
    /// Whether the pattern occurs only in the second half of the period.
    starts_late: bool,
    /// Country of departure.
    pub(crate) from: &'static str,
    /// Country of transit, if it is always the same.
    pub(crate) via: Option<&'static str>,
    pub(crate) hs: &'static str,
    /// Index of the exporter among its country's operators, if the pattern has a fixed exporter.
    pub(crate) exporter_index: Option<u64>,
    /// Declared price as a percentage of the usual price.
    pub(crate) price_percent: u64,
    pub(crate) irregularity: &'static Irregularity,
    /// Consignments per thousand that belong to the pattern.
    share_per_mille: u64,
    /// Out of 1,000 consignments that match the pattern, this many are irregular.
    pub(crate) irregular_per_mille: u64,
    /// Amount that the pattern adds to a consignment's risk score, in thousandths.
    pub(crate) added_risk_score: u64,
}

/// Default values for patterns. Every pattern overrides the empty strings.
const DEFAULTS: Pattern = Pattern {
    name: "",
    only_country: None,
    starts_late: false,
    from: "",
    via: None,
    hs: "",
    exporter_index: None,
    price_percent: 100,
    irregularity: UNDERVALUATION,
    share_per_mille: 8,
    irregular_per_mille: 350,
    added_risk_score: 100,
};

/// All patterns. The crate's overview explains them.
const PATTERNS: &[Pattern] = &[
    Pattern {
        name: "cocaine-with-bananas",
        from: "EC",
        via: Some("PA"),
        hs: "080390",
        exporter_index: Some(3),
        irregularity: COCAINE_IN_REEFER,
        ..DEFAULTS
    },
    Pattern {
        name: "cheap-smartphones",
        from: "CN",
        hs: "851713",
        price_percent: 45,
        irregular_per_mille: 500,
        added_risk_score: 200,
        ..DEFAULTS
    },
    Pattern {
        name: "solar-modules-of-another-origin",
        starts_late: true,
        from: "VN",
        hs: "854143",
        irregularity: WRONG_ORIGIN,
        added_risk_score: 0,
        ..DEFAULTS
    },
    Pattern {
        name: "innocent-coffee",
        from: "CO",
        hs: "090111",
        irregularity: COCAINE_AMONG_CARTONS,
        irregular_per_mille: ORDINARY_IRREGULAR_PER_MILLE,
        added_risk_score: 300,
        ..DEFAULTS
    },
    Pattern {
        name: "forged-shoes",
        only_country: Some("BR"),
        from: "CN",
        hs: "640411",
        exporter_index: Some(5),
        irregularity: COUNTERFEITS,
        ..DEFAULTS
    },
    Pattern {
        name: "pistols-with-car-parts",
        only_country: Some("CL"),
        from: "US",
        hs: "870899",
        exporter_index: Some(9),
        irregularity: FIREARMS,
        ..DEFAULTS
    },
    Pattern {
        name: "wine-without-certificate",
        only_country: Some("PE"),
        from: "ES",
        hs: "220421",
        irregularity: MISSING_CERTIFICATE,
        ..DEFAULTS
    },
    Pattern {
        name: "cigarettes-with-boards",
        only_country: Some("UY"),
        from: "PY",
        hs: "440711",
        exporter_index: Some(2),
        irregularity: CIGARETTES,
        ..DEFAULTS
    },
];

/// Out of 1,000 consignments that match no pattern, this many are irregular.
pub(crate) const ORDINARY_IRREGULAR_PER_MILLE: u64 = 12;

/// Returns the pattern that `ticket`, a random number from 0 to 999, selects for `member`. Most
/// numbers select no pattern. `is_second_half` is true in the second half of the sample's period.
pub(crate) fn select(
    mut ticket: u64,
    member: &Country,
    is_second_half: bool,
) -> Option<&'static Pattern> {
    let pattern = PATTERNS.iter().filter(|pattern| pattern.is_seen_by(member)).find(|pattern| {
        let is_selected = ticket < pattern.share_per_mille;
        ticket = ticket.wrapping_sub(pattern.share_per_mille);
        is_selected
    });
    pattern.filter(|pattern| is_second_half || !pattern.starts_late)
}

/// Returns the patterns with a fixed exporter that only other members see.
pub(crate) fn of_exporters_abroad(member: &Country) -> Vec<Pattern> {
    let is_abroad = |it: &&Pattern| it.exporter_index.is_some() && !it.is_seen_by(member);
    PATTERNS.iter().filter(is_abroad).copied().collect()
}

impl Pattern {
    fn is_seen_by(&self, member: &Country) -> bool {
        self.only_country.is_none_or(|only_country| only_country == member.code)
    }
}

/// A planted pattern, as the manifest of a sample lists it.
#[serde_with::skip_serializing_none]
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PlantedPattern {
    /// Name of the pattern in this crate's overview.
    pub name: &'static str,
    /// Whether other members also see the pattern.
    pub shared: bool,
    /// The first day on which the pattern occurs.
    pub since: String,
    /// Country of departure (ISO 3166-1).
    pub departure: &'static str,
    /// Country of transit, if it is always the same.
    pub via: Option<&'static str>,
    /// Subheading of the Harmonized System of 2022.
    pub hs: &'static str,
    /// Identifier of the exporter, if it is always the same.
    pub exporter: Option<String>,
    /// Declared price as a percentage of the usual price.
    pub price_percent: u64,
    /// Type of irregularity.
    pub irregularity: &'static str,
    /// Out of 1,000 consignments that match the pattern, this many are irregular.
    pub irregular_per_mille: u64,
}

/// Lists the patterns that are planted in a member's sample.
pub(crate) fn planted_patterns(
    world: &World,
    member: &Country,
    calendar: &Calendar,
) -> Vec<PlantedPattern> {
    let patterns = PATTERNS.iter().filter(|pattern| pattern.is_seen_by(member));
    let describe = |pattern: &Pattern| PlantedPattern {
        name: pattern.name,
        shared: pattern.only_country.is_none(),
        since: if pattern.starts_late { calendar.middle() } else { calendar.from }.to_string(),
        departure: pattern.from,
        via: pattern.via,
        hs: pattern.hs,
        exporter: pattern
            .exporter_index
            .map(|number| exporter_identifier(world, pattern.from, number)),
        price_percent: pattern.price_percent,
        irregularity: pattern.irregularity.code,
        irregular_per_mille: pattern.irregular_per_mille,
    };
    patterns.map(describe).collect()
}

fn exporter_identifier(world: &World, country: &str, number: u64) -> String {
    let country =
        Country::by_code(country).expect("every pattern's country is listed in COUNTRIES");
    world.operator(country, number).identifier.clone()
}
