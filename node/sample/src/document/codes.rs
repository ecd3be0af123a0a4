//! Maps generated values to the codes that records use.

use crate::{
    control::{Check, Control, Reason},
    irregularity::{Field, Severity},
};

impl Reason {
    /// Returns the code in the list of selection reasons.
    pub(super) fn code(self) -> &'static str {
        match self {
            Reason::RiskRule => "risk-rule",
            Reason::Model => "model",
            Reason::Officer => "officer",
            Reason::Intelligence => "intelligence",
            Reason::Request => "request",
            Reason::Campaign => "campaign",
            Reason::Random => "random",
        }
    }
}

impl Check {
    /// Returns the `kind` field of the control result.
    pub(super) fn kind(self) -> &'static str {
        match self {
            Check::Audit => "post-clearance",
            Check::Dismissal => "dismissal",
            Check::Goods | Check::Images | Check::Documents => "control",
        }
    }

    /// Returns the codes in the list of control types: 10 is a documentary control, 30 a
    /// non-intrusive inspection, 42 an intrusive one, and 44 a check of the nature of the goods.
    pub(super) fn control_types(self) -> &'static [&'static str] {
        match self {
            Check::Goods => &["10", "42", "44"],
            Check::Images => &["10", "30"],
            Check::Documents | Check::Audit => &["10"],
            Check::Dismissal => &[],
        }
    }

    /// Returns the `method` and `confidence` with which a control result describes its author.
    pub(super) fn method_and_confidence(self) -> (&'static str, &'static str) {
        match self {
            Check::Goods => ("goods", "high"),
            Check::Images => ("images", "medium"),
            Check::Audit => ("audit", "high"),
            Check::Documents | Check::Dismissal => ("documents", "medium"),
        }
    }
}

impl Control<'_> {
    /// Returns the code in the list of control results. Only a physical inspection confirms that
    /// the goods are as declared (A1).
    pub(super) fn result(&self) -> &'static str {
        match self.detected_irregularity.map(|it| it.severity) {
            Some(Severity::Minor) => "A4",
            Some(Severity::Major) => "A5",
            Some(Severity::Serious) => "B1",
            None if self.check == Check::Goods => "A1",
            None => "A2",
        }
    }

    /// Returns the actions that customs took after the control, such as releasing the goods.
    pub(super) fn measures(&self) -> &'static [&'static str] {
        match (self.detected_irregularity.map(|it| it.severity), self.is_settled) {
            (None, _) => &["released"],
            (Some(Severity::Minor), _) => &["corrected", "released"],
            (Some(Severity::Major), false) => &["detained"],
            (Some(Severity::Major), true) => &["corrected", "fined"],
            (Some(Severity::Serious), false) => &["seized"],
            (Some(Severity::Serious), true) => &["seized", "prosecuted"],
        }
    }
}

impl Severity {
    pub(super) fn name(self) -> &'static str {
        match self {
            Severity::Minor => "minor",
            Severity::Major => "major",
            Severity::Serious => "serious",
        }
    }
}

impl Field {
    pub(super) fn name(self) -> &'static str {
        match self {
            Field::Description => "description",
            Field::Documents => "documents",
            Field::Hs => "hs",
            Field::NetMass => "net_mass",
            Field::Origin => "origin",
            Field::Value => "value",
        }
    }
}
