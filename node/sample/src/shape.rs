//! Shapes: distortions that real data has and plain samples lack. The crate's overview states their
//! magnitudes.
//!
//! Each shape has its own random number generator, so no shape changes a consignment or its ground
//! truth.

use crate::{
    control::Check, declaration::Declaration, document::format_hundredths, sample::Sample,
    world::goods::GOODS,
};

/// A way in which real declarations and control results differ from plain samples; see
/// [`Sample::with_shapes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shape {
    /// Members choose the declarations to control by different methods, so their hit rates differ
    /// severalfold for the same goods.
    UnequalHitRates,
    /// Each member states amounts in its own currency.
    NationalCurrencies,
    /// For a third of the goods, most controls check only the documents.
    DocumentaryChecks,
    /// Some declarations and their results lack optional fields.
    AbsentFields,
    /// All results are entered after the period ends, as if they were imported in bulk.
    LateEntry,
    /// Uruguay's control results include goods lines only if there is a finding.
    DetailsWithFindings,
}

impl Shape {
    /// All shapes.
    pub const ALL: [Shape; 6] = [
        Shape::UnequalHitRates,
        Shape::NationalCurrencies,
        Shape::DocumentaryChecks,
        Shape::AbsentFields,
        Shape::LateEntry,
        Shape::DetailsWithFindings,
    ];

    /// Returns the name in `precinto sample --shape` and in the manifest.
    pub fn name(self) -> &'static str {
        match self {
            Shape::UnequalHitRates => "unequal-hit-rates",
            Shape::NationalCurrencies => "national-currencies",
            Shape::DocumentaryChecks => "documentary-checks",
            Shape::AbsentFields => "absent-fields",
            Shape::LateEntry => "late-entry",
            Shape::DetailsWithFindings => "details-with-findings",
        }
    }
}

/// At a member that receives tip-offs, this many of 1,000 targeted controls are based on a tip-off.
const TIPS_PER_MILLE: u64 = 333;

/// For the goods that [`Shape::DocumentaryChecks`] affects, this many of 1,000 inspections and
/// scans are replaced by a document check.
const DOCUMENTARY_PER_MILLE: u64 = 800;

/// Each optional field is missing from this many of 1,000 declarations.
const ABSENT_PER_MILLE: u64 = 50;

/// A currency's ISO 4217 code and its exchange rate: the price of one US dollar, multiplied by 100.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Currency(pub(crate) &'static str, pub(crate) u64);

const DOLLAR: Currency = Currency("USD", 100);

/// The currencies of all members. Ecuador uses the dollar; every other code begins with its
/// country's code.
const CURRENCIES: [Currency; 12] = [
    Currency("ARS", 120_000),
    Currency("BOB", 690),
    Currency("BRL", 560),
    Currency("CLP", 95_000),
    Currency("COP", 410_000),
    Currency("CRC", 50_500),
    Currency("GTQ", 770),
    Currency("MXN", 1_930),
    Currency("PEN", 360),
    Currency("PYG", 760_000),
    DOLLAR,
    Currency("UYU", 4_100),
];

/// The method by which a member selects the declaration for a targeted control.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Targeting {
    /// No better than chance.
    Blind,
    /// By how suspicious the member's risk system finds the declaration.
    Suspicion,
    /// By a tip-off about an irregularity that the declared fields do not reveal.
    Tip,
}

/// An optional field of a declaration and of its control result.
#[derive(Debug, Clone, Copy)]
pub(crate) enum OptionalField {
    Importer,
    Exporter,
    Declarant,
    Departure,
    Place,
    /// The fifth and sixth digits of the HS code.
    Subheading,
    Origin,
    NetMass,
    Value,
}

impl Sample {
    pub(crate) fn has_shape(&self, shape: Shape) -> bool {
        self.shapes.contains(&shape)
    }

    /// Returns the table of exchange rates as CSV, if the sample has [`Shape::NationalCurrencies`].
    /// The table is the same for all members.
    pub fn exchange_rates(&self) -> Option<String> {
        let row = |Currency(code, rate)| format!("{code},{}\n", format_hundredths(rate));
        let table = || format!("currency,per USD\n{}", CURRENCIES.map(row).concat());
        self.has_shape(Shape::NationalCurrencies).then(table)
    }

    /// Returns the currency of the member's amounts.
    pub(crate) fn currency(&self) -> Currency {
        let national =
            CURRENCIES.into_iter().find(|Currency(code, _)| code.starts_with(self.country.code));
        national.filter(|_| self.has_shape(Shape::NationalCurrencies)).unwrap_or(DOLLAR)
    }

    /// Returns how the targeted control with this number is selected.
    pub(crate) fn targeting(&self, control: u64) -> Targeting {
        match self.country.code {
            _ if !self.has_shape(Shape::UnequalHitRates) => Targeting::Suspicion,
            "BO" | "CL" | "GT" | "PY" | "UY" => Targeting::Blind,
            "BR" | "CO" | "MX" if self.rng("tip", control).chance_per_mille(TIPS_PER_MILLE) => {
                Targeting::Tip
            }
            _ => Targeting::Suspicion,
        }
    }

    /// Returns the kind of check for a declaration. `plain` is the check that it would get without
    /// shapes.
    pub(crate) fn effective_check(&self, declaration: &Declaration<'_>, plain: Check) -> Check {
        let mut affected_goods = GOODS.iter().skip((self.options.seed % 3) as usize).step_by(3);
        let is_replaced = self.has_shape(Shape::DocumentaryChecks)
            && matches!(plain, Check::Goods | Check::Images)
            && affected_goods.any(|it| it == declaration.consignment.goods)
            && self.rng("documentary", declaration.number).chance_per_mille(DOCUMENTARY_PER_MILLE);
        if is_replaced { Check::Documents } else { plain }
    }

    /// Returns whether a declaration states an optional field, on all its lines and in its control
    /// result.
    pub(crate) fn includes_field(
        &self,
        declaration: &Declaration<'_>,
        field: OptionalField,
    ) -> bool {
        let rng = || self.rng("absent", (declaration.number << 4) | field as u64);
        !(self.has_shape(Shape::AbsentFields) && rng().chance_per_mille(ABSENT_PER_MILLE))
    }

    /// Returns a result's time of entry. `plain` is the time that it would have without shapes.
    /// Both are Unix times in seconds.
    pub(crate) fn effective_entry_time(&self, plain: u64) -> u64 {
        if self.has_shape(Shape::LateEntry) { self.options.until.start_ms() / 1_000 } else { plain }
    }

    /// Returns whether this member includes goods lines even in control results that have no
    /// finding.
    pub(crate) fn includes_lines_without_finding(&self) -> bool {
        !(self.has_shape(Shape::DetailsWithFindings) && self.country.code == "UY")
    }
}
