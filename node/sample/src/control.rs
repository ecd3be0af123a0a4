//! Simulates controls: selects declarations, inspects the goods, and detects some of the irregularities.

use crate::{
    consignment::Consignment,
    declaration::Declaration,
    dice::Dice,
    irregularity::{Field, Irregularity, Severity},
    sample::{Options, Sample},
    shape::Targeting,
};

/// What an officer enters.
#[derive(Debug, Clone)]
pub(crate) struct Control<'w> {
    /// From 0.
    pub(crate) number: u64,
    /// Seconds since 1970.
    pub(crate) ended: u64,
    pub(crate) entered: u64,
    pub(crate) declaration: Declaration<'w>,
    pub(crate) reason: Reason,
    pub(crate) look: Look,
    /// What was found.
    pub(crate) found: Option<&'static Irregularity>,
    /// Whether laboratory, prosecutor and trader have had their say.
    pub(crate) settled: bool,
    /// For all that has yet to be drawn, alike in all versions.
    pub(crate) details: Dice,
}

/// Why a declaration was selected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reason {
    RiskRule,
    Model,
    Officer,
    Intelligence,
    Request,
    Campaign,
    Random,
}

/// What was looked at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Look {
    Goods,
    Images,
    Documents,
    /// Papers and books, after release.
    Audit,
    /// An officer dismissed the suspicion.
    Nothing,
}

/// Reasons, and how many of a hundred controls have them.
const REASONS: [(Reason, u64); 7] = [
    (Reason::RiskRule, 45),
    (Reason::Model, 22),
    (Reason::Officer, 10),
    (Reason::Intelligence, 2),
    (Reason::Request, 2),
    (Reason::Campaign, 4),
    (Reason::Random, 15),
];

/// What is looked at, likewise.
const LOOKS: [(Look, u64); 5] = [
    (Look::Goods, 62),
    (Look::Images, 12),
    (Look::Documents, 20),
    (Look::Audit, 3),
    (Look::Nothing, 3),
];

/// Of so many declarations, the one that looks worst is selected.
const CANDIDATES: u64 = 3;

/// Declarations that a tip covers, at most.
const TIPPED: usize = 10;

impl<'w> Control<'w> {
    /// The control with this number.
    pub(crate) fn draw(sample: &'w Sample, number: u64) -> Control<'w> {
        let mut dice = sample.dice("control", number);
        let (reason, _) = *dice.weigh(&REASONS, |(_, weight)| *weight);
        let declaration = select(sample, number, reason, &mut dice);
        let look = match dice.weigh(&LOOKS, |(_, weight)| *weight).0 {
            // Nothing was suspected that could be dismissed.
            Look::Nothing if !reason.suspects() => Look::Documents,
            look => sample.look(&declaration, look),
        };
        let ended = match look {
            Look::Audit => sample.calendar.weeks_after(declaration.accepted, &mut dice),
            _ => sample.calendar.controlled(declaration.accepted, &mut dice),
        };
        Control {
            number,
            ended,
            entered: sample.calendar.entered(ended, &mut dice),
            found: declaration.consignment.irregularity.filter(|it| look.finds(it)),
            declaration,
            reason,
            look,
            settled: false,
            details: dice,
        }
    }

    /// Returns the inspection that follows a scan. Its number and its declaration come after the sample's others.
    pub(crate) fn after_scan(
        sample: &Sample,
        scan: u64,
        captured: u64,
        consignment: Consignment<'w>,
    ) -> Control<'w> {
        let Options { declarations, control_results, .. } = sample.options;
        let mut dice = sample.dice("confirmation", scan);
        let ended = sample.calendar.controlled(captured, &mut dice);
        Control {
            number: control_results + scan,
            ended,
            entered: sample.calendar.entered(ended, &mut dice),
            found: consignment.irregularity,
            declaration: Declaration::of(sample, declarations + scan, captured, consignment),
            reason: Reason::Officer,
            look: Look::Goods,
            settled: false,
            details: dice,
        }
    }

    /// What is entered later, once more is known: of some serious findings, that they did not hold.
    pub(crate) fn corrected(mut self, sample: &Sample) -> Option<Control<'w>> {
        let mut dice = sample.dice("correction", self.number);
        self.found.filter(|it| it.severity != Severity::Minor && dice.chance(400))?;
        if dice.chance(200) {
            self.found = None;
        }
        self.entered = sample.calendar.weeks_after(self.entered, &mut dice);
        self.settled = true;
        Some(self)
    }
}

impl Reason {
    /// Whether something certain is suspected.
    pub(crate) fn suspects(self) -> bool {
        !matches!(self, Reason::Random | Reason::Campaign)
    }
}

impl Look {
    /// Whether it would find this.
    pub(crate) fn finds(self, irregularity: &Irregularity) -> bool {
        match self {
            Look::Goods => true,
            Look::Images => irregularity.hidden().is_some(),
            Look::Documents | Look::Audit => irregularity.field().is_some(),
            Look::Nothing => false,
        }
    }

    /// Fields of the declaration that it confirms, unless one is wrong.
    pub(crate) fn fields(self) -> &'static [Field] {
        match self {
            Look::Goods => &[Field::Description, Field::Hs, Field::NetMass],
            Look::Images => &[Field::Description],
            Look::Documents => &[Field::Documents, Field::Value],
            Look::Audit => &[Field::Documents, Field::Origin, Field::Value],
            Look::Nothing => &[],
        }
    }
}

/// Each control has as many declarations to select from, and no other control sees these. A random one takes any of
/// them.
fn select<'w>(sample: &'w Sample, number: u64, reason: Reason, dice: &mut Dice) -> Declaration<'w> {
    let Options { declarations, control_results, .. } = sample.options;
    let first = |control: u64| {
        (u128::from(control) * u128::from(declarations) / u128::from(control_results)) as u64
    };
    let last = first(number + 1) - 1;
    let mut draw = || Declaration::draw(sample, dice.between(first(number), last));
    let targeting = if reason.suspects() { sample.targeting(number) } else { Targeting::Blind };
    let candidates = if targeting == Targeting::Blind { 1 } else { CANDIDATES };
    let worse = |worst: Declaration<'w>, next: Declaration<'w>| {
        if next.consignment.suspicion > worst.consignment.suspicion { next } else { worst }
    };
    let taken = draw();
    let worst = (1..candidates).map(|_| draw()).fold(taken, worse);
    let tipped = (first(number)..=last).take(if targeting == Targeting::Tip { TIPPED } else { 0 });
    let mut tipped = tipped.map(|number| Declaration::draw(sample, number));
    tipped.find(|it| it.consignment.irregularity.is_some()).unwrap_or(worst)
}
