//! Finds codes that have lost a leading zero, by comparing them with the rest of their column.

/// The number of the last heading in each of the HS chapters 01 to 09. For example, chapter 01 ends
/// with heading 01.06.
const LAST_HEADINGS: [u8; 9] = [6, 10, 9, 10, 11, 4, 14, 14, 10];

/// Codes with this many digits or more are not examined.
const MAX_DIGITS: usize = 40;

/// A histogram of the lengths of a column's all-digit codes.
#[derive(Debug)]
pub(crate) struct Lengths {
    /// Whether the column holds commodity codes: HS codes, possibly with further national digits.
    is_commodity: bool,
    /// Number of codes of each length. Commodity codes that may have lost a zero are left out.
    counts: [u32; MAX_DIGITS + 1],
    has_leading_zeros: bool,
}

fn is_code(text: &str) -> bool {
    (1..MAX_DIGITS).contains(&text.len()) && text.bytes().all(|it| it.is_ascii_digit())
}

/// Whether the code would start with an HS heading if a zero were prepended.
fn is_hs_code_if_zero_prepended(code: &str) -> bool {
    let [chapter @ b'1'..=b'9', tens, units, ..] = *code.as_bytes() else { return false };
    (1..=LAST_HEADINGS[usize::from(chapter - b'1')])
        .contains(&((tens - b'0') * 10 + (units - b'0')))
}

impl Lengths {
    pub(crate) fn new(is_commodity: bool) -> Lengths {
        Lengths { is_commodity, counts: [0; MAX_DIGITS + 1], has_leading_zeros: false }
    }

    pub(crate) fn add(&mut self, code: &str) {
        if is_code(code) && !(self.is_commodity && is_hs_code_if_zero_prepended(code)) {
            self.counts[code.len()] += 1;
            self.has_leading_zeros |= code.starts_with('0');
        }
    }

    /// Whether a code of the column may have lost a zero.
    pub(crate) fn may_have_lost_zero(&self, code: &str) -> bool {
        if !is_code(code) {
            return false;
        }
        let same_length_count = self.counts[code.len()];
        let longer_count = self.counts[code.len() + 1];
        match self.is_commodity {
            // An odd length alone does not show a lost zero: Japan's complete codes have nine
            // digits, and Argentina's have eleven.
            true => {
                is_hs_code_if_zero_prepended(code)
                    && same_length_count == 0
                    && (longer_count > 0 || code.len() % 2 == 1)
            }
            false => !self.has_leading_zeros && longer_count >= same_length_count.max(1),
        }
    }
}
