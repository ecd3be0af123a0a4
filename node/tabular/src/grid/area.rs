//! Rectangles of cells, and their names in a spreadsheet.

use std::{fmt, ops::RangeInclusive};

/// A rectangle of cells. Rows and columns are counted from 0, and the bounds are inclusive.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Area {
    pub(crate) top: u32,
    pub(crate) left: u32,
    pub(crate) bottom: u32,
    pub(crate) right: u32,
}

impl Area {
    pub(crate) fn cell(row: u32, column: u32) -> Area {
        Area { top: row, left: column, bottom: row, right: column }
    }

    /// Reads a name such as `B7` or `B7:C9`.
    pub(crate) fn parse(name: &str) -> Option<Area> {
        let parse_cell_name = |name: &str| {
            let (letters, digits) = name.split_at(name.find(|it: char| it.is_ascii_digit())?);
            // The letters are a number in base 26, with A = 1. `to_digit(36)` gives 10 for A.
            let column = letters.trim_matches('$').chars().try_fold(0_u32, |sum, letter| {
                sum.checked_mul(26)?.checked_add(letter.to_digit(36)? - 9)
            })?;
            Some((digits.parse::<u32>().ok()?.checked_sub(1)?, column.checked_sub(1)?))
        };
        let Some((first, last)) = name.split_once(':') else {
            return parse_cell_name(name).map(|(row, column)| Area::cell(row, column));
        };
        let (top, left) = parse_cell_name(first)?;
        let (bottom, right) = parse_cell_name(last)?;
        Some(Area { top, left, bottom, right })
    }

    pub(crate) fn columns(&self) -> RangeInclusive<usize> {
        self.left as usize..=self.right as usize
    }
}

impl fmt::Display for Area {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fn letters(column: u32) -> String {
            let mut name = (column / 26).checked_sub(1).map(letters).unwrap_or_default();
            name.push(char::from(b'A' + (column % 26) as u8));
            name
        }
        write!(f, "{}{}", letters(self.left), u64::from(self.top) + 1)?;
        if *self != Area::cell(self.top, self.left) {
            write!(f, ":{}{}", letters(self.right), u64::from(self.bottom) + 1)?;
        }
        Ok(())
    }
}
