//! Defines the features (the columns of the feature table), and the groups for which rates of
//! findings are computed.

use crate::{
    Consignment, WINDOW_FEATURE_VERSION,
    consignment::{Key, Line, Operators, key},
    fields::Field,
    references::Code,
};

/// A way to group results, such as by importer. Each group has its own rate of findings.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Group {
    Importer,
    Exporter,
    Declarant,
    Hs6,
    Hs4,
    Hs2,
    Origin,
    Departure,
    Office,
    Transport,
    Hs6Origin,
    ExporterHs6,
    ImporterHs4,
    Direction,
}

/// Number of kinds of groups.
pub(crate) const GROUP_COUNT: usize = Group::Direction as usize + 1;

/// A line's key for each [`Group`]; `None` if the line lacks a field of the group.
pub(crate) type Keys = [Option<Key>; GROUP_COUNT];

/// Returns the groups of a line whose HS code is `code`. Each `direction` has groups of its own.
pub(crate) fn group_keys(
    (consignment, Operators { importer, exporter, declarant }): (&Consignment, Operators),
    line: &Line,
    code: Option<Code>,
    direction: Option<Key>,
) -> Keys {
    let [hs6, hs4, hs2] = [6, 4, 2].map(|digits| {
        let (hs, edition) = code?;
        Some(key((hs.prefix(digits)?, edition.filter(|_| digits == 6))))
    });
    let origin = line.origin.map(key);
    let single_field = |value: Option<Key>| Some((value?, 0));
    // The field values of each group, in the order of the variants of `Group`.
    let values = [
        single_field(importer),
        single_field(exporter),
        single_field(declarant),
        single_field(hs6),
        single_field(hs4),
        single_field(hs2),
        single_field(origin),
        single_field(consignment.departure),
        single_field(consignment.office),
        single_field(consignment.transport),
        hs6.zip(origin),
        exporter.zip(hs6),
        importer.zip(hs4),
        // `Group::Direction` needs no value, because every key includes the direction.
        Some((0, 0)),
    ];
    std::array::from_fn(|group| Some(key((group, direction, values[group]?))))
}

impl Group {
    /// Returns the optional fields that the group needs.
    pub(crate) fn fields(self) -> &'static [Field] {
        match self {
            Group::Importer => &[Field::Importer],
            Group::Exporter => &[Field::Exporter],
            Group::Declarant => &[Field::Declarant],
            Group::Hs6 | Group::Hs4 | Group::Hs2 => &[Field::Hs],
            Group::Origin => &[Field::Origin],
            Group::Departure => &[Field::Departure],
            Group::Office => &[Field::Office],
            Group::Transport | Group::Direction => &[],
            Group::Hs6Origin => &[Field::Hs, Field::Origin],
            Group::ExporterHs6 => &[Field::Exporter, Field::Hs],
            Group::ImporterHs4 => &[Field::Importer, Field::Hs],
        }
    }

    /// Returns the wider group whose rate is used if a line lacks a field of this group. Omitting
    /// the origin or the last HS digits therefore does not hide risky goods.
    pub(crate) fn wider(self) -> Option<Group> {
        match self {
            Group::Hs6Origin => Some(Group::Hs6),
            Group::Hs6 => Some(Group::Hs4),
            Group::Hs4 => Some(Group::Hs2),
            Group::ExporterHs6 => Some(Group::Exporter),
            Group::ImporterHs4 => Some(Group::Importer),
            _ => None,
        }
    }
}

/// The results from which a rate is computed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Scope {
    All,
    /// Only the results of the consignment's own member.
    Own,
    /// All results, with weights that decay exponentially with age.
    Recent,
}

/// The quantity that a feature measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Rate(Group, Scope),
    Mass,
    Value,
    ValuePerKg,
    MassVsMedian,
    ValueVsMedian,
}

/// A column of the feature table.
#[derive(Clone, Copy, Debug)]
pub struct Feature {
    /// Stable name.
    pub name: &'static str,
    /// The feature's subject in plain words.
    pub subject: &'static str,
    pub(crate) kind: Kind,
}

impl Feature {
    /// Returns the features of a version, which are a prefix of [`FEATURES`]; `None` for an unknown
    /// version.
    pub fn for_version(version: u64) -> Option<&'static [Feature]> {
        match version {
            1 => Some(&FEATURES[..20]),
            2..=WINDOW_FEATURE_VERSION => Some(&FEATURES),
            _ => None,
        }
    }

    /// Returns the optional fields that the feature needs.
    pub(crate) fn fields(&self) -> &'static [Field] {
        match self.kind {
            Kind::Rate(group, _) => group.fields(),
            Kind::Mass => &[Field::NetMass],
            Kind::Value => &[Field::Value],
            Kind::ValuePerKg => &[Field::NetMass, Field::Value],
            Kind::MassVsMedian => &[Field::Hs, Field::NetMass],
            Kind::ValueVsMedian => &[Field::Hs, Field::NetMass, Field::Value],
        }
    }
}

const fn amount(name: &'static str, subject: &'static str, kind: Kind) -> Feature {
    Feature { name, subject, kind }
}

const fn rate(name: &'static str, group: Group, scope: Scope) -> Feature {
    let subject = match group {
        Group::Importer => "importer",
        Group::Exporter => "exporter",
        Group::Declarant => "declarant",
        Group::Hs6 => "HS subheading",
        Group::Hs4 => "HS heading",
        Group::Hs2 => "HS chapter",
        Group::Origin => "country of origin",
        Group::Departure => "country of departure",
        Group::Office => "customs office",
        Group::Transport => "mode of transport",
        Group::Hs6Origin => "HS subheading and origin",
        Group::ExporterHs6 => "exporter and HS subheading",
        Group::ImporterHs4 => "importer and HS heading",
        Group::Direction => "direction",
    };
    Feature { name, subject, kind: Kind::Rate(group, scope) }
}

/// All features, in column order.
pub const FEATURES: [Feature; 26] = [
    rate("rate_importer", Group::Importer, Scope::All),
    rate("rate_exporter", Group::Exporter, Scope::All),
    rate("rate_declarant", Group::Declarant, Scope::All),
    rate("rate_hs6", Group::Hs6, Scope::All),
    rate("rate_hs4", Group::Hs4, Scope::All),
    rate("rate_hs2", Group::Hs2, Scope::All),
    rate("rate_origin", Group::Origin, Scope::All),
    rate("rate_departure", Group::Departure, Scope::All),
    rate("rate_office", Group::Office, Scope::All),
    rate("rate_transport", Group::Transport, Scope::All),
    rate("rate_hs6_origin", Group::Hs6Origin, Scope::All),
    rate("rate_exporter_hs6", Group::ExporterHs6, Scope::All),
    rate("rate_importer_hs4", Group::ImporterHs4, Scope::All),
    rate("rate_own_hs6_origin", Group::Hs6Origin, Scope::Own),
    rate("rate_own_exporter_hs6", Group::ExporterHs6, Scope::Own),
    amount("log_mass", "net mass", Kind::Mass),
    amount("log_value", "customs value", Kind::Value),
    amount("log_value_per_kg", "value per kilogram", Kind::ValuePerKg),
    amount("mass_vs_median", "net mass", Kind::MassVsMedian),
    amount("value_per_kg_vs_median", "value per kilogram", Kind::ValueVsMedian),
    rate("rate_direction", Group::Direction, Scope::All),
    rate("recent_importer", Group::Importer, Scope::Recent),
    rate("recent_exporter", Group::Exporter, Scope::Recent),
    rate("recent_hs6", Group::Hs6, Scope::Recent),
    rate("recent_hs6_origin", Group::Hs6Origin, Scope::Recent),
    rate("recent_exporter_hs6", Group::ExporterHs6, Scope::Recent),
];

/// Index of the feature `rate_hs6_origin`, which is also a baseline of the evaluation.
pub(crate) const HS_ORIGIN_COLUMN: usize = 10;

/// Index of the feature `log_value`.
pub(crate) const VALUE_COLUMN: usize = 16;

/// Index of the feature `mass_vs_median`.
pub(crate) const MASS_VS_MEDIAN_COLUMN: usize = 18;

/// Index of the feature `value_per_kg_vs_median`.
pub(crate) const VALUE_VS_MEDIAN_COLUMN: usize = 19;

/// The feature values of one line; NaN marks a missing value. The type is `f32`, as in XGBoost:
/// with `f64`, some rows would take a different branch in an imported model.
pub type Features = [f32; FEATURES.len()];

/// The counts from which a rate was computed. They are reported in the reasons for a score.
#[derive(Default)]
pub(crate) struct RateCounts {
    pub(crate) controls: u64,
    pub(crate) findings: u64,
    /// Number of administrations that reported the findings.
    pub(crate) members: u64,
    /// Findings by type of irregularity.
    pub(crate) irregularities: std::collections::BTreeMap<std::sync::Arc<str>, i64>,
}
