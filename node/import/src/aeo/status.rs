//! Statuses in an import file. A row whose status disagrees with the ledger is invalid, unless the
//! user chooses to apply the file's statuses.

use std::collections::BTreeSet;

use precinto_protocol::aeo::{Date, Standing, normalize_number};
use precinto_tabular::Remedy;
use serde::{Deserialize, Serialize};

use super::{
    row::Row,
    vocabulary::{self, words},
};
use crate::{RowError, problem::shortened};

/// The status that a row states.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum StatedStatus {
    /// Granted, and neither suspended nor ended; its dates say whether it is in force.
    Valid,
    /// Suspended.
    Suspended,
    /// Past its last day.
    Expired,
    /// Revoked, withdrawn or annulled. Administrations use these words differently.
    Ended,
}

/// A status cell and its meaning.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Status {
    /// Heading of the status column.
    pub column: String,
    /// Text of the cell.
    pub text: String,
    /// The status that the text means.
    pub listed: StatedStatus,
}

/// The time since which a row's status applies. Only a change of status needs it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Since {
    /// The file gives no time.
    Unstated,
    /// At some time of this day.
    Day(Date),
    /// Within the second that begins at this Unix time in milliseconds.
    Second(u64),
    /// The cell is neither a date nor a time with a zone.
    Unreadable,
}

impl Since {
    /// Returns the first and the last millisecond at which the status may have begun.
    pub(super) fn span_ms(self) -> Option<(u64, u64)> {
        match self {
            Since::Day(day) => Some((day.start_ms(), day.end_ms() - 1)),
            Since::Second(time_ms) => Some((time_ms, time_ms + 999)),
            Since::Unstated | Since::Unreadable => None,
        }
    }
}

/// The user's decision on a row that lists a suspended authorization as valid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Decision {
    /// The row ends the suspension, although the row has no date.
    Reinstate,
    /// The suspension continues, and the rest of the row is imported.
    KeepSuspended,
}

impl Decision {
    /// Applies this decision to the rows whose authorization numbers are in `numbers`.
    ///
    /// # Errors
    /// If a number matches no row, or its row already has the opposite decision.
    pub fn apply_to_rows(self, rows: &mut [Row], numbers: &[String]) -> Result<(), String> {
        let normalize = |it: &String| normalize_number(it).unwrap_or_else(|| shortened(it));
        let mut unmatched: BTreeSet<String> = numbers.iter().map(normalize).collect();
        for row in rows.iter_mut().filter(|it| unmatched.remove(&it.number)) {
            if row.decision.replace(self).is_some_and(|it| it != self) {
                return Err(format!("{} cannot be both reinstated and kept suspended", row.number));
            }
        }
        unmatched.first().map_or(Ok(()), |it| Err(format!("no valid row has the number {it:?}")))
    }
}

/// Words in the heading of a status column, in English, Spanish, Portuguese and French.
const STATUS_HEADING_WORDS: &str =
    "status standing state estado estatus situacion situacao statut etat situation";

/// Word prefixes that identify the heading of a status flag or a status date, such as `Suspended`
/// or `Revoked on`.
const FLAG_PREFIXES: &str = "suspen revo annul anul cancel withdr cassa inactiv inativ inactif";

/// Like [`FLAG_PREFIXES`], but matched as whole words, such as `Activo`.
const FLAG_WORDS: &str = "active activo activa ativo ativa actif vigente baja retirado retire";

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it == word)
}

/// Whether this is the heading of a status column, such as `Status` or `Situação do certificado`.
pub(super) fn is_heading(heading: &str) -> bool {
    words(heading).any(|word| is_in(STATUS_HEADING_WORDS, &word) || word.contains("status"))
}

/// Whether this is the heading of a status flag or a status date, such as `Suspended` or
/// `Revoked on`.
pub(super) fn is_flag_heading(heading: &str) -> bool {
    let is_status_word = |word: String| {
        FLAG_PREFIXES.split(' ').any(|it| word.starts_with(it)) || is_in(FLAG_WORDS, &word)
    };
    words(heading).any(is_status_word)
}

impl StatedStatus {
    /// Returns the English name of the status.
    pub fn name(self) -> &'static str {
        match self {
            StatedStatus::Valid => "valid",
            StatedStatus::Suspended => "suspended",
            StatedStatus::Expired => "expired",
            StatedStatus::Ended => "ended",
        }
    }

    /// Reads a status.
    pub fn read(text: &str) -> Option<StatedStatus> {
        vocabulary::status(text)
    }
}

/// Returns an error if the row's status disagrees with `standing`, the status on the ledger. If
/// `standing` is `None`, compares the row with the status that a new grant would have.
pub fn status_mismatch_error(
    row: &Row,
    standing: Option<Standing>,
    today: Date,
) -> Option<RowError> {
    use Standing::{Annulled, Expired, NotYetValid, Revoked, Suspended, Valid, Withdrawn};
    let listed = row.status.as_ref()?.listed;
    let has_expired = row.terms.valid_until.is_some_and(|last| last < today);
    let hint = match (listed, standing) {
        (StatedStatus::Valid, None | Some(Valid | NotYetValid | Expired))
        | (StatedStatus::Suspended, Some(Suspended))
        | (StatedStatus::Ended, Some(Revoked | Withdrawn | Annulled))
        | (StatedStatus::Expired, Some(Expired)) => return None,
        (StatedStatus::Expired, None | Some(Valid | Suspended)) if has_expired => return None,
        (_, Some(Revoked | Withdrawn | Annulled)) => {
            "correct the status, or grant an authorization with a new number"
        }
        (StatedStatus::Expired, _) => "write the last day of validity in valid_until",
        (StatedStatus::Valid, _) => {
            "correct the status, or have the import reinstate it by applying statuses"
        }
        (StatedStatus::Suspended, None) => {
            "remove the row, or have the import grant and suspend it by applying statuses"
        }
        (StatedStatus::Suspended, _) => "suspend it, or have the import do so by applying statuses",
        (StatedStatus::Ended, None) => {
            "remove the row, or have the import skip it by applying statuses"
        }
        (StatedStatus::Ended, _) => {
            "end it, or have the import suspend it and propose its revocation by applying statuses"
        }
    };
    let reason = match standing {
        Some(standing) => format!("disagrees with the ledger, where {} is {standing}", row.number),
        None => format!("cannot be imported: {} would become valid", row.number),
    };
    let can_apply_status = listed != StatedStatus::Expired
        && !matches!(standing, Some(Revoked | Withdrawn | Annulled));
    let remedy = can_apply_status.then(|| Remedy::without_choices("statuses"));
    Some(RowError { remedy, ..status_error(row, "status-differs", reason, hint) })
}

/// Builds an error that points to the row's status cell.
pub(super) fn status_error(
    row: &Row,
    code: &'static str,
    reason: impl Into<String>,
    hint: &str,
) -> RowError {
    let cell = row.status.as_ref().map(|it| (it.column.clone(), shortened(&it.text)));
    let (field, value) = cell.unwrap_or_default();
    RowError { field, value, ..RowError::for_row(row.place, reason, hint).coded(code) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headings_and_statuses_are_recognized_in_four_languages() {
        for heading in [
            "Status",
            "AEOStatus",
            "Estado",
            "Situação do certificado",
            "SITUACIÓN",
            "État",
            "statut",
        ] {
            assert!(is_heading(heading), "{heading}");
        }
        for heading in ["Suspended", "Fecha de revocación", "Ativo", "date_annulation"] {
            assert!(is_flag_heading(heading) && !is_heading(heading), "{heading}");
        }
        for heading in ["Razón social", "Actividad", "Statement", "País"] {
            assert!(!is_flag_heading(heading) && !is_heading(heading), "{heading}");
        }
        let texts = [
            "Vigente",
            "not-yet-valid",
            "SUSPENSO",
            "Révoquée",
            "Vencida",
            "no vigente",
            "",
            "invalid",
        ];
        let expected = [
            StatedStatus::Valid,
            StatedStatus::Valid,
            StatedStatus::Suspended,
            StatedStatus::Ended,
            StatedStatus::Expired,
        ];
        assert_eq!(texts.map(StatedStatus::read)[..5], expected.map(Some));
        assert_eq!(texts.map(StatedStatus::read)[5..], [None; 3]);
    }
}
