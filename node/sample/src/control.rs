//! Simulates controls: selects declarations, inspects the goods, and detects some of the
//! irregularities.

use crate::{
    consignment::Consignment,
    declaration::Declaration,
    irregularity::{Field, Irregularity, Severity},
    rng::Rng,
    sample::{Options, Sample},
    shape::Targeting,
};

/// A control, as an officer enters it.
#[derive(Debug, Clone)]
pub(crate) struct Control<'w> {
    /// Index of the control, starting at 0.
    pub(crate) number: u64,
    /// The end of the control, as Unix time in seconds.
    pub(crate) ended_at: u64,
    /// The time at which the officer entered the result, as Unix time in seconds.
    pub(crate) entered_at: u64,
    pub(crate) declaration: Declaration<'w>,
    pub(crate) reason: Reason,
    pub(crate) check: Check,
    /// The irregularity that the control detected, if any.
    pub(crate) detected_irregularity: Option<&'static Irregularity>,
    /// Whether the outcome is final: the laboratory, the prosecutor and the trader have responded.
    pub(crate) is_settled: bool,
    /// RNG for the remaining details, so that they are the same in all versions of the result.
    pub(crate) details_rng: Rng,
}

/// The reason for selecting a declaration.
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

/// The kind of check that a control performs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Check {
    Goods,
    Images,
    Documents,
    /// An audit of documents and accounts, after customs has released the goods.
    Audit,
    /// An officer dismissed the suspicion.
    Dismissal,
}

/// Selection reasons, each with its percentage of all controls.
const REASONS: [(Reason, u64); 7] = [
    (Reason::RiskRule, 45),
    (Reason::Model, 22),
    (Reason::Officer, 10),
    (Reason::Intelligence, 2),
    (Reason::Request, 2),
    (Reason::Campaign, 4),
    (Reason::Random, 15),
];

/// Kinds of check, each with its percentage of all controls.
const CHECKS: [(Check, u64); 5] = [
    (Check::Goods, 62),
    (Check::Images, 12),
    (Check::Documents, 20),
    (Check::Audit, 3),
    (Check::Dismissal, 3),
];

/// Number of candidate declarations from which a targeted control selects the most suspicious.
const CANDIDATES: u64 = 3;

/// A control that acts on a tip-off searches at most this many declarations for an irregular one.
const MAX_TIP_DECLARATIONS: usize = 10;

impl<'w> Control<'w> {
    /// Generates the control with this number.
    pub(crate) fn draw(sample: &'w Sample, number: u64) -> Control<'w> {
        let mut rng = sample.rng("control", number);
        let (reason, _) = *rng.pick_weighted(&REASONS, |(_, weight)| *weight);
        let declaration = select_declaration(sample, number, reason, &mut rng);
        let check = match rng.pick_weighted(&CHECKS, |(_, weight)| *weight).0 {
            // Without a suspicion, there is nothing to dismiss, so the officer checks the
            // documents.
            Check::Dismissal if !reason.implies_suspicion() => Check::Documents,
            check => sample.effective_check(&declaration, check),
        };
        let ended_at = match check {
            Check::Audit => {
                sample.calendar.draw_time_weeks_after(declaration.accepted_at, &mut rng)
            }
            _ => sample.calendar.draw_control_time(declaration.accepted_at, &mut rng),
        };
        let entered_at = sample.calendar.draw_entry_time(ended_at, &mut rng);
        let is_replaced = reason == Reason::Model && sample.is_during_operation(entered_at);
        Control {
            number,
            ended_at,
            entered_at,
            detected_irregularity: declaration
                .consignment
                .irregularity
                .filter(|it| check.detects(it)),
            declaration,
            reason: if is_replaced { Reason::RiskRule } else { reason },
            check,
            is_settled: false,
            details_rng: rng,
        }
    }

    /// Returns the inspection that follows a scan. The control and its declaration get indexes
    /// beyond those of the sample's ordinary controls and declarations.
    pub(crate) fn after_scan(
        sample: &Sample,
        scan_index: u64,
        captured_at: u64,
        consignment: Consignment<'w>,
    ) -> Control<'w> {
        let Options { declarations, control_results, .. } = sample.options;
        let mut rng = sample.rng("confirmation", scan_index);
        let ended_at = sample.calendar.draw_control_time(captured_at, &mut rng);
        Control {
            number: control_results + scan_index,
            ended_at,
            entered_at: sample.calendar.draw_entry_time(ended_at, &mut rng),
            detected_irregularity: consignment.irregularity,
            declaration: Declaration::for_consignment(
                sample,
                declarations + scan_index,
                captured_at,
                consignment,
            ),
            reason: Reason::Officer,
            check: Check::Goods,
            is_settled: false,
            details_rng: rng,
        }
    }

    /// Returns a corrected version of this control, which is entered weeks later. Only 40 % of the
    /// findings that are not minor get a correction. A fifth of the corrections withdraw the
    /// finding, and the others confirm it.
    pub(crate) fn into_correction(mut self, sample: &Sample) -> Option<Control<'w>> {
        let mut rng = sample.rng("correction", self.number);
        self.detected_irregularity
            .filter(|finding| finding.severity != Severity::Minor && rng.chance_per_mille(400))?;
        if rng.chance_per_mille(200) {
            self.detected_irregularity = None;
        }
        self.entered_at = sample.calendar.draw_time_weeks_after(self.entered_at, &mut rng);
        self.is_settled = true;
        Some(self)
    }
}

impl Reason {
    /// Returns whether the reason implies a specific suspicion.
    pub(crate) fn implies_suspicion(self) -> bool {
        !matches!(self, Reason::Random | Reason::Campaign)
    }
}

impl Check {
    /// Returns whether this kind of check detects the irregularity.
    pub(crate) fn detects(self, irregularity: &Irregularity) -> bool {
        match self {
            Check::Goods => true,
            Check::Images => irregularity.hidden_goods().is_some(),
            Check::Documents | Check::Audit => irregularity.misdeclared_field().is_some(),
            Check::Dismissal => false,
        }
    }

    /// Returns the declared fields that this kind of check verifies.
    pub(crate) fn verified_fields(self) -> &'static [Field] {
        match self {
            Check::Goods => &[Field::Description, Field::Hs, Field::NetMass],
            Check::Images => &[Field::Description],
            Check::Documents => &[Field::Documents, Field::Value],
            Check::Audit => &[Field::Documents, Field::Origin, Field::Value],
            Check::Dismissal => &[],
        }
    }
}

/// Selects the declaration for a control. The declarations are split evenly into one range per
/// control, so no two controls select the same one. A random control takes any declaration in its
/// range.
fn select_declaration<'w>(
    sample: &'w Sample,
    number: u64,
    reason: Reason,
    rng: &mut Rng,
) -> Declaration<'w> {
    let Options { declarations, control_results, .. } = sample.options;
    let range_start = |control: u64| {
        (u128::from(control) * u128::from(declarations) / u128::from(control_results)) as u64
    };
    let range_last = range_start(number + 1) - 1;
    let mut draw = || Declaration::draw(sample, rng.between(range_start(number), range_last));
    let targeting =
        if reason.implies_suspicion() { sample.targeting(number) } else { Targeting::Blind };
    let candidate_count = if targeting == Targeting::Blind { 1 } else { CANDIDATES };
    let more_suspicious = |most_suspicious: Declaration<'w>, next: Declaration<'w>| {
        if next.consignment.risk_score > most_suspicious.consignment.risk_score {
            next
        } else {
            most_suspicious
        }
    };
    let first_candidate = draw();
    let most_suspicious =
        (1..candidate_count).map(|_| draw()).fold(first_candidate, more_suspicious);
    // A tip-off reveals the first irregular declaration near the start of the range, if any.
    let tip_search_limit = if targeting == Targeting::Tip { MAX_TIP_DECLARATIONS } else { 0 };
    let tip_indexes = (range_start(number)..=range_last).take(tip_search_limit);
    let mut tip_candidates = tip_indexes.map(|index| Declaration::draw(sample, index));
    tip_candidates.find(|it| it.consignment.irregularity.is_some()).unwrap_or(most_suspicious)
}
