//! Detects a field that has vanished from the arriving declarations.
//!
//! A declaration without a field is still valid, and the model then uses a more general rate. The
//! scores shift without any error, for example after a change in the national system's export.

use crate::{Consignment, Model, card::Warning, fields::Field, trained::join_names};

/// The code of the warning.
pub const VANISHED_FIELDS: &str = "vanished-fields";

/// The warning needs at least this many declarations.
const MIN_DECLARATIONS: f64 = 50.0;

/// A field has vanished if it is at most this fraction as frequent as in the control results.
const MAX_REMAINING_FRACTION: f64 = 0.5;

/// A field that is rarer than this in the control results cannot vanish.
const MIN_USUAL_SHARE: f64 = 0.25;

/// The presence of the optional fields in some declarations.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Presence {
    declarations: f64,
    /// For each field, the number of declarations that state it. A partial HS code counts in part.
    stated: [f64; Field::ALL.len()],
    /// For each field, that number if the declarations were like the member's control results.
    usual: [f64; Field::ALL.len()],
}

impl Presence {
    /// Measures one declaration. `usual` is the share of comparable results that state each field.
    pub(crate) fn of(declaration: &Consignment, usual: [f64; Field::ALL.len()]) -> Presence {
        let stated = Field::ALL.map(|field| f64::from(declaration.best_completeness(field)) / 3.0);
        Presence { declarations: 1.0, stated, usual }
    }

    pub(crate) fn add(&mut self, other: &Presence) {
        self.declarations += other.declarations;
        for index in 0..Field::ALL.len() {
            self.stated[index] += other.stated[index];
            self.usual[index] += other.usual[index];
        }
    }

    pub(crate) fn halve(&mut self) {
        let counts = self.stated.iter_mut().chain(&mut self.usual);
        counts.chain([&mut self.declarations]).for_each(|it| *it /= 2.0);
    }

    /// Returns a warning if a field on which `model` relies has vanished.
    pub(crate) fn warning(&self, model: &Model) -> Option<Warning> {
        let describe = |field: Field| {
            let [stated, usual] =
                [self.stated, self.usual].map(|it| it[field as usize] / self.declarations);
            (usual >= MIN_USUAL_SHARE && stated < MAX_REMAINING_FRACTION * usual).then(|| {
                let name = field.name();
                format!("{name} (in {:.0} %, usually {:.0} %)", 100.0 * stated, 100.0 * usual)
            })
        };
        let fields = join_names(model.relevant_fields.iter().filter_map(describe));
        let message = format!(
            "Most declarations lack a field that the model relies on, and that your control results \
             have: {fields}. The scores have shifted, so a threshold selects another number of \
             declarations. Check the system or the file that supplies the declarations."
        );
        (self.declarations >= MIN_DECLARATIONS && !fields.is_empty())
            .then(|| Warning::new(VANISHED_FIELDS, message))
    }
}
