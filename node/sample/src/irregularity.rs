//! The types of irregularity that a consignment can have.

use crate::{rng::Rng, world::goods::Class};

/// A type of irregularity, with the details that a control result states about it.
#[derive(Debug, PartialEq)]
pub(crate) struct Irregularity {
    /// Code in the list of irregularity types.
    pub(crate) code: &'static str,
    pub(crate) severity: Severity,
    /// Frequency relative to the other irregularities.
    weight: u64,
    /// Classes of goods with which the irregularity occurs.
    classes: &'static [Class],
    pub(crate) trace: Trace,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Severity {
    Minor,
    Major,
    Serious,
}

/// The evidence by which a control can detect an irregularity.
#[derive(Debug, PartialEq)]
pub(crate) enum Trace {
    /// A wrong field of the declaration. A check of documents is enough to find it.
    Declared(Field),
    /// Hidden goods. A check of documents does not find them.
    Hidden(HiddenGoods),
}

/// Fields of a declared line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Field {
    Description,
    Documents,
    Hs,
    NetMass,
    Origin,
    Value,
}

/// Goods that are not declared.
#[derive(Debug, PartialEq)]
pub(crate) struct HiddenGoods {
    pub(crate) description: &'static str,
    pub(crate) hs: &'static str,
    /// Minimum and maximum mass, in kilograms.
    pub(crate) kilogram_range: (u64, u64),
    /// Code of the concealment method.
    pub(crate) concealment: &'static str,
    /// For a drug: the code of its type, the code of its form, and its packaging.
    pub(crate) drug: Option<(&'static str, &'static str, &'static str)>,
}

use Class::{Consumer, Food, Fresh, Industrial};
use Severity::{Major, Minor, Serious};

const ALL_CLASSES: &[Class] = &[Fresh, Food, Consumer, Industrial];

const fn misdeclaration(
    code: &'static str,
    severity: Severity,
    weight: u64,
    classes: &'static [Class],
    field: Field,
) -> Irregularity {
    Irregularity { code, severity, weight, classes, trace: Trace::Declared(field) }
}

const fn smuggling(
    code: &'static str,
    weight: u64,
    classes: &'static [Class],
    hidden: HiddenGoods,
) -> Irregularity {
    Irregularity { code, severity: Serious, weight, classes, trace: Trace::Hidden(hidden) }
}

pub(crate) const UNDERVALUATION: &Irregularity =
    &misdeclaration("undervaluation", Major, 20, ALL_CLASSES, Field::Value);
pub(crate) const WRONG_ORIGIN: &Irregularity =
    &misdeclaration("wrong-origin", Major, 8, ALL_CLASSES, Field::Origin);
pub(crate) const MISSING_CERTIFICATE: &Irregularity =
    &misdeclaration("missing-certificate", Major, 8, &[Fresh, Food], Field::Documents);
pub(crate) const COCAINE_IN_REEFER: &Irregularity = &smuggling(
    "drugs",
    3,
    &[Fresh],
    HiddenGoods {
        description: "Bricks behind the evaporator",
        hs: "293972",
        kilogram_range: (15, 90),
        concealment: "reefer-unit",
        drug: Some(("cocaine", "powder", "1 kg bricks in vacuum foil")),
    },
);
pub(crate) const COCAINE_AMONG_CARTONS: &Irregularity = &smuggling(
    "drugs",
    3,
    ALL_CLASSES,
    HiddenGoods {
        description: "Bricks in a carton among the others",
        hs: "293972",
        kilogram_range: (100, 800),
        concealment: "mixed-cargo",
        drug: Some(("cocaine", "powder", "1 kg bricks with an embossed star")),
    },
);
pub(crate) const CIGARETTES: &Irregularity = &smuggling(
    "tobacco",
    6,
    ALL_CLASSES,
    HiddenGoods {
        description: "Cigarettes without tax stamps",
        hs: "240220",
        kilogram_range: (200, 6_000),
        concealment: "mixed-cargo",
        drug: None,
    },
);
pub(crate) const FIREARMS: &Irregularity = &smuggling(
    "firearms",
    1,
    &[Consumer, Industrial],
    HiddenGoods {
        description: "Pistols in parts",
        hs: "930200",
        kilogram_range: (2, 40),
        concealment: "in-goods",
        drug: None,
    },
);
pub(crate) const COUNTERFEITS: &Irregularity = &smuggling(
    "counterfeit",
    12,
    &[Consumer],
    HiddenGoods {
        description: "Sports shoes with a forged trademark",
        hs: "640411",
        kilogram_range: (300, 4_000),
        concealment: "mixed-cargo",
        drug: None,
    },
);
const SMARTPHONES: &Irregularity = &smuggling(
    "undeclared-goods",
    5,
    &[Consumer, Industrial],
    HiddenGoods {
        description: "Smartphones in unmarked cartons",
        hs: "851713",
        kilogram_range: (20, 400),
        concealment: "mixed-cargo",
        drug: None,
    },
);
const CANNABIS: &Irregularity = &smuggling(
    "drugs",
    2,
    &[Food, Consumer, Industrial],
    HiddenGoods {
        description: "Pressed blocks in the pallets",
        hs: "121190",
        kilogram_range: (50, 900),
        concealment: "in-packaging",
        drug: Some(("cannabis-herb", "plants", "Blocks of 5 kg in brown tape")),
    },
);

/// All irregularities.
pub(crate) const IRREGULARITIES: &[&Irregularity] = &[
    UNDERVALUATION,
    WRONG_ORIGIN,
    MISSING_CERTIFICATE,
    COCAINE_IN_REEFER,
    COCAINE_AMONG_CARTONS,
    CIGARETTES,
    FIREARMS,
    COUNTERFEITS,
    SMARTPHONES,
    CANNABIS,
    &misdeclaration("wrong-hs", Minor, 16, ALL_CLASSES, Field::Hs),
    &misdeclaration("wrong-weight", Minor, 12, ALL_CLASSES, Field::NetMass),
    &misdeclaration("wrong-condition", Minor, 4, &[Consumer, Industrial], Field::Description),
];

impl Irregularity {
    /// Draws, by weight, an irregularity that occurs with this class of goods.
    pub(crate) fn draw(class: Class, rng: &mut Rng) -> &'static Irregularity {
        let weight = |candidate: &&Irregularity| {
            if candidate.classes.contains(&class) { candidate.weight } else { 0 }
        };
        rng.pick_weighted::<&Irregularity>(IRREGULARITIES, weight)
    }

    /// Returns the misdeclared field, if any.
    pub(crate) fn misdeclared_field(&self) -> Option<Field> {
        match self.trace {
            Trace::Declared(field) => Some(field),
            Trace::Hidden(_) => None,
        }
    }

    /// Returns the undeclared goods, if any.
    pub(crate) fn hidden_goods(&self) -> Option<&HiddenGoods> {
        match &self.trace {
            Trace::Hidden(hidden) => Some(hidden),
            Trace::Declared(_) => None,
        }
    }
}
