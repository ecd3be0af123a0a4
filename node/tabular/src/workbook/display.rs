//! Display formats in Excel's notation, such as `0%` and `"OEA-"0000`.
//!
//! Only the parts that change a value's meaning are applied: text, zeros and scale. A formatting
//! library would also round and group the digits, and would not report the scale.

use std::cmp::Ordering;

use calamine::ExcelDateTimeType;

use crate::{Cell, FormattedNumber, table::trim};

/// Longest format, in bytes. Excel allows 255 characters.
pub(super) const MAX_CODE_BYTES: usize = 1024;
/// Largest power of ten by which a format scales a number.
const MAX_SCALE: i16 = 30;

/// Returns the code of a built-in format, simplified to the parts that affect a value's meaning.
pub(super) fn built_in_format_code(id: u32) -> &'static str {
    match id {
        2 | 4 => "0.00",
        9 | 67 => "0%",
        10 | 68 => "0.00%",
        14..=22 | 27..=36 | 45 | 47 | 50..=58 => "d",
        46 => "[h]",
        _ => "",
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Token {
    Literal(char),
    /// A digit that is always shown.
    Zero,
    /// A digit that is shown if the number has it.
    Digit,
    Point,
    /// The text of a text cell.
    Text,
}

impl Token {
    fn is_digit(&self) -> bool {
        matches!(self, Token::Zero | Token::Digit)
    }
}

/// One of the semicolon-separated parts of a format. Each section applies to one class of values:
/// positive, negative, zero, text, or numbers that meet a condition.
#[derive(Default)]
struct Section {
    tokens: Vec<Token>,
    /// A comparison such as `<=`, and its operand.
    condition: Option<(String, f64)>,
    /// The power of ten by which the format multiplies the stored number, such as 2 for a
    /// percentage.
    scale: i16,
    /// Whether the number is shown as a fraction or in scientific notation. Such sections are
    /// ignored, because they do not change the number's meaning.
    is_fraction_or_scientific: bool,
    time: Option<ExcelDateTimeType>,
}

/// A parsed display format.
pub(super) struct DisplayFormat {
    number_sections: Vec<Section>,
    /// The section for text cells, which contains `@`.
    text: Option<Section>,
}

impl DisplayFormat {
    pub(super) fn parse(code: &str) -> DisplayFormat {
        let mut number_sections = Vec::new();
        let mut section = Section::default();
        let mut chars = code.chars();
        while let Some(character) = chars.next() {
            let rest = chars.as_str();
            let tokens = &mut section.tokens;
            match character.to_ascii_lowercase() {
                ';' => number_sections.push(std::mem::take(&mut section)),
                '"' => {
                    tokens.extend(chars.by_ref().take_while(|it| *it != '"').map(Token::Literal))
                }
                '\\' => tokens.extend(chars.next().map(Token::Literal)),
                // `_x` adds a space as wide as `x`, and `*x` fills the cell with `x`. Neither
                // affects the value.
                '_' | '*' => _ = chars.next(),
                '[' => section
                    .parse_bracket(&chars.by_ref().take_while(|it| *it != ']').collect::<String>()),
                '0' => tokens.push(Token::Zero),
                '#' | '?' => tokens.push(Token::Digit),
                '@' => tokens.push(Token::Text),
                '.' if !tokens.contains(&Token::Point) => tokens.push(Token::Point),
                // A comma between digits only groups them. A comma after the last digit shows the
                // number in thousands.
                ',' if tokens
                    .last()
                    .is_some_and(|token| token.is_digit() || *token == Token::Point) =>
                {
                    if !rest.trim_start_matches(',').starts_with(['0', '#', '?']) {
                        section.scale -= 3;
                    }
                }
                '%' => {
                    section.scale += 2;
                    tokens.push(Token::Literal('%'));
                }
                // The keyword `General` shows the plain number.
                'g' if rest.get(..6).is_some_and(|it| it.eq_ignore_ascii_case("eneral")) => {
                    chars.nth(5);
                    tokens.push(Token::Zero);
                }
                'e' if rest.starts_with(['+', '-']) => section.is_fraction_or_scientific = true,
                '/' if tokens.last() == Some(&Token::Digit) => {
                    section.is_fraction_or_scientific = true
                }
                'd' | 'm' | 'y' | 'h' | 's' => {
                    section.time.get_or_insert(ExcelDateTimeType::DateTime);
                }
                _ => tokens.push(Token::Literal(character)),
            }
        }
        number_sections.push(section);
        let text = number_sections.pop_if(|it| it.tokens.contains(&Token::Text));
        number_sections.truncate(3);
        DisplayFormat { number_sections, text }
    }

    /// Returns the kind of time value that the format shows (date or duration), or `None` for other
    /// formats.
    pub(super) fn time_kind(&self) -> Option<ExcelDateTimeType> {
        self.number_sections.first()?.time
    }

    pub(super) fn apply(&self, cell: Cell) -> Cell {
        let shown = match (&cell, &self.text) {
            (Cell::Number(value), _) if !self.number_sections.is_empty() => {
                self.apply_to_number(value)
            }
            (Cell::Text(text) | Cell::Number(text), Some(section)) if section.tokens.len() > 1 => {
                let mut shown = String::new();
                let mut text = Some(text.as_str());
                for token in &section.tokens {
                    match token {
                        Token::Literal(character) => shown.push(*character),
                        Token::Point => shown.push('.'),
                        Token::Text => shown.extend(text.take()),
                        Token::Zero | Token::Digit => {}
                    }
                }
                Some(Cell::from_text(&shown)).filter(|it| it.text() != cell.text())
            }
            _ => None,
        };
        shown.unwrap_or(cell)
    }

    /// Applies the format to a number. Returns `None` if the plain number should be used instead.
    fn apply_to_number(&self, value: &str) -> Option<Cell> {
        let number = value.parse::<f64>().ok()?;
        let section_count = self.number_sections.len();
        let (index, section) =
            self.number_sections.iter().enumerate().find(|(index, candidate)| match &candidate
                .condition
            {
                Some((operator, operand)) => operator.contains(match number.total_cmp(operand) {
                    Ordering::Less => '<',
                    Ordering::Equal => '=',
                    Ordering::Greater => '>',
                }),
                None if index + 1 == section_count => true,
                None if *index == 0 => number > 0.0 || (number == 0.0 && section_count == 2),
                None => number < 0.0,
            })?;
        if section.is_fraction_or_scientific || section.time.is_some() {
            return None;
        }
        let Section { tokens, scale, .. } = section;
        let point = tokens.iter().position(|it| *it == Token::Point).unwrap_or(tokens.len());
        let padded = tokens[..point].iter().filter(|it| **it == Token::Zero).count() > 1;
        let has_text = tokens
            .iter()
            .any(|token| matches!(token, Token::Literal(character) if !character.is_whitespace()));
        // Do not add decimals to a whole number, which may be an identifier in a column formatted
        // as `0.00`.
        if !padded && !has_text && *scale == 0 && !value.contains('.') {
            return None;
        }
        // Do not format the number 0 here, because an accounting format would show it as a dash.
        if number == 0.0 && tokens.contains(&Token::Digit) && !tokens.contains(&Token::Zero) {
            return None;
        }
        let scale = (*scale).clamp(-MAX_SCALE, MAX_SCALE);
        let mut shown = FormattedNumber { text: String::new(), value: value.into(), scale, padded };
        let text = format_digits(tokens.split_at(point), shown.scaled().trim_start_matches('-'));
        let needs_sign = number < 0.0 && (index == 0 || !text.contains(['-', '(']));
        shown.text = [if needs_sign { "-" } else { "" }, trim(&text)].concat();
        // Keep the plain number if the format hides it or leaves it unchanged.
        let adds_meaning = text.contains(char::is_alphanumeric) && (padded || shown.text != value);
        adds_meaning.then(|| Cell::Formatted(Box::new(shown)))
    }
}

impl Section {
    /// Parses the content of square brackets: a currency, a condition or a unit of duration.
    /// Colours and locales are ignored.
    fn parse_bracket(&mut self, content: &str) {
        let operand = content.trim_start_matches(['<', '=', '>']);
        if let Some(currency) = content.strip_prefix('$') {
            self.tokens.extend(currency.chars().take_while(|it| *it != '-').map(Token::Literal));
        } else if let Ok(number) = operand.trim().parse() {
            self.condition = Some((content[..content.len() - operand.len()].into(), number));
        } else if content.chars().all(|it| "hmsHMS".contains(it)) {
            self.time = Some(ExcelDateTimeType::TimeDelta);
        }
    }
}

/// Formats a number without dropping any digit. `before` has the tokens before the decimal point,
/// and `after` has the rest.
fn format_digits((before, after): (&[Token], &[Token]), number: &str) -> String {
    let (integer_part, fraction) = number.split_once('.').unwrap_or((number, ""));
    let count = |tokens: &[Token]| tokens.iter().filter(|it| it.is_digit()).count();
    let mut integer_part = integer_part;
    let mut fraction = fraction.chars();
    let mut text = String::new();
    let mut placeholders_left = count(before);
    for token in before {
        if let Token::Literal(character) = token {
            text.push(*character);
        } else if token.is_digit() {
            placeholders_left -= 1;
            let digits;
            (digits, integer_part) =
                integer_part.split_at(integer_part.len().saturating_sub(placeholders_left));
            text += if digits.is_empty() && *token == Token::Zero { "0" } else { digits };
            if placeholders_left == 0 && after.is_empty() && !fraction.as_str().is_empty() {
                text.extend([".", fraction.as_str()]);
            }
        }
    }
    placeholders_left = count(after);
    for token in after {
        match token {
            Token::Literal(character) => text.push(*character),
            Token::Point if fraction.as_str().is_empty() && !after.contains(&Token::Zero) => {
                text += integer_part
            }
            Token::Point => text.extend([integer_part, "."]),
            Token::Zero | Token::Digit => {
                placeholders_left -= 1;
                text.extend(fraction.next().or((*token == Token::Zero).then_some('0')));
            }
            Token::Text => {}
        }
        if placeholders_left == 0 {
            text.extend(fraction.by_ref());
        }
    }
    text
}
