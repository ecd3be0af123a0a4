//! Distinguishes a tariff's intermediate groups, such as `0101.2`, from codes that have lost a
//! zero. Both have an odd number of digits.

use precinto_tabular::Cell;

use super::hs;
use crate::{Place, RowError, problem::misread, steps::RESTORE_DECIMALS_HINT};

/// Collects a tariff's codes with an odd number of digits. Such a code is a group if a complete
/// code begins with it.
#[derive(Default)]
pub(super) struct Groups {
    /// The codes with a valid, even number of digits, in row order.
    complete_codes: Vec<String>,
    candidates: Vec<Candidate>,
    /// Four-digit codes that are stored as numbers. If the column also has numbers such as 2715.11,
    /// then 2716 may have been 2716.00.
    four_digit_numbers: Vec<(Place, String)>,
    has_decimals: bool,
}

/// A code with an odd number of digits, which is either a group or a damaged code.
struct Candidate {
    place: Place,
    cell: Cell,
    digits: String,
    /// Index in `complete_codes` of the first complete code after this row.
    next_code_index: usize,
}

impl Groups {
    /// Records the code of a row. Returns true if the code may be a group; [`Groups::errors`]
    /// decides that later.
    pub(super) fn defer_if_possible_group(&mut self, place: Place, cell: &Cell) -> bool {
        let is_decimal = matches!(cell, Cell::Number(it) if it.contains('.'));
        self.has_decimals |= is_decimal;
        if let Ok(digits) = hs::parse_digits(cell.text()) {
            if matches!(cell, Cell::Number(it) if it.len() == 4) {
                self.four_digit_numbers.push((place, digits.clone()));
            }
            self.complete_codes.push(digits);
            return false;
        }
        let padded = hs::parse_digits(&format!("{}0", cell.text())).ok();
        let Some(mut digits) = padded.filter(|it| it.len() >= hs::SUBHEADING_DIGITS && !is_decimal)
        else {
            return false;
        };
        digits.pop();
        self.candidates.push(Candidate {
            place,
            cell: cell.clone(),
            digits,
            next_code_index: self.complete_codes.len(),
        });
        true
    }

    /// Returns an error for each deferred code that is not a group, and for each four-digit number
    /// that may have lost its decimals.
    pub(super) fn errors(self, column: &str) -> impl Iterator<Item = RowError> {
        let Groups { mut complete_codes, mut candidates, mut four_digit_numbers, has_decimals } =
            self;
        // Remove the confirmed groups, so that only errors remain. A candidate is a group if the
        // next complete code begins with its digits.
        candidates.retain(|candidate| {
            !complete_codes
                .get(candidate.next_code_index)
                .is_some_and(|next| next.starts_with(&candidate.digits))
        });
        complete_codes.sort_unstable();
        let has_leading_zeros = complete_codes.first().is_some_and(|it| it.starts_with('0'));
        // A candidate is also a group if a complete code anywhere in the table begins with its
        // digits, unless the candidate might have lost a leading zero. For example, the candidate
        // 70200 matches the code 7020.00, but might be a damaged 0702.00.
        candidates.retain(|Candidate { cell, digits, .. }| {
            let cannot_lack_leading_zero =
                cell.text() != digits || (has_leading_zeros && matches!(cell, Cell::Text(_)));
            let longer = complete_codes.get(complete_codes.partition_point(|it| it < digits));
            !(cannot_lack_leading_zero && longer.is_some_and(|it| it.starts_with(digits)))
        });
        four_digit_numbers.retain(|(_, digits)| {
            let longer = complete_codes.get(complete_codes.partition_point(|it| it <= digits));
            has_decimals && !longer.is_some_and(|it| it.starts_with(digits))
        });
        let truncation_errors = four_digit_numbers.into_iter().map(move |(place, digits)| {
            let error =
                misread("is stored as a number, and may have lost zeros", RESTORE_DECIMALS_HINT)
                    .with_code("changed-by-spreadsheet");
            RowError::for_cell(place, column, &digits, error)
        });
        let odd_length_errors =
            candidates.into_iter().filter_map(move |Candidate { place, cell, .. }| {
                Some(RowError::for_cell(
                    place,
                    column,
                    cell.text(),
                    hs::parse_digits(cell.text()).err()?,
                ))
            });
        odd_length_errors.chain(truncation_errors)
    }
}
