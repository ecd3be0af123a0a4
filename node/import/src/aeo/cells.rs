//! The checks that turn the cells of a row into a [`Row`].

use std::{collections::BTreeSet, sync::Arc};

use precinto_protocol::{
    aeo::{
        AeoType, Date, MAX_NUMBER_BYTES, Scheme, SupplyChainRole, identifier::IdentifierError,
        normalize_number, parse_types,
    },
    hash::Hash,
    proof::ISSUER_LEFT,
};
use precinto_records::{first_invisible, parse_time};
use precinto_tabular::{Cell, Misread, Remedy, fold};

use super::{
    columns::{Columns, OPERATOR, OWN_STATUS_COLUMNS, STATUS_COLUMNS, suggestion},
    details::{Address, normalize_text},
    labels,
    remarks::{name_contains_status, number_contains_status},
    row::{ListedTerms, Omissions, Row},
    status::{Since, StatedStatus, Status},
};
use crate::{Place, RowError, placeholder::is_placeholder, steps::is_bare_number};

/// Hint for a value that a spreadsheet converted.
const FORMAT_AS_TEXT_HINT: &str =
    "a spreadsheet changed the value: format the column as text and enter the value again";

/// Error code for a value that a spreadsheet converted.
const CHANGED_BY_SPREADSHEET: &str = "changed-by-spreadsheet";

/// Hint for an irregular RFC: a Mexican tax id whose check digit is wrong.
pub(super) const IRREGULAR_RFC_HINT: &str =
    "check the RFC, and accept it if it was issued like this";

/// Maximum number of digits that a spreadsheet stores without rounding.
const MAX_EXACT_DIGITS: usize = 15;

/// Checks the rows of one file.
pub(super) struct Checker {
    pub(super) columns: Columns,
    accept_irregular_rfc: bool,
    // These three sets hold the interned values that rows share.
    terms: BTreeSet<Arc<ListedTerms>>,
    statuses: BTreeSet<Arc<Status>>,
    addresses: BTreeSet<Arc<Address>>,
    /// Line numbers of the valid rows that have a name but an incomplete address.
    pub(super) incomplete_address_lines: Vec<u64>,
}

impl Checker {
    pub(super) fn new(columns: Columns, accept_irregular_rfc: bool) -> Checker {
        Checker {
            columns,
            accept_irregular_rfc,
            terms: BTreeSet::new(),
            statuses: BTreeSet::new(),
            addresses: BTreeSet::new(),
            incomplete_address_lines: Vec::new(),
        }
    }

    /// Checks every field of a row, and returns the row or all its errors.
    pub(super) fn check(&mut self, place: Place, cells: &[Cell]) -> Result<Row, Vec<RowError>> {
        let mut fields = Fields { checker: self, place, cells, errors: Vec::new() };
        let operator = fields.operator();
        let identifier = fields.identifier(operator.is_some());
        let number = fields.number();
        let types = fields.types();
        let roles = fields.roles();
        let valid_from = fields.date("valid_from");
        let valid_until = fields.valid_until(valid_from);
        let omissions = Omissions {
            consent: fields.heading("consent").is_none(),
            publish: fields.heading("publish").is_none(),
            // An XML message truncates long names, so the end of the name may be missing.
            end_of_name: fields.checker.columns.is_xml_message,
        };
        let consent = if omissions.consent { Some(false) } else { fields.boolean("consent") };
        let publish = if omissions.publish { Some(false) } else { fields.boolean("publish") };
        let status = fields.status();
        let since = fields.since();
        if status.is_none() {
            fields.check_no_status("number", number_contains_status);
            fields.check_no_status("name", name_contains_status);
        }
        let name = fields.normalized_text("name");
        let city = fields.normalized_text("city");
        let country = fields.normalized_text("country").map(|it| it.to_ascii_uppercase());
        if !fields.errors.is_empty() {
            return Err(fields.errors);
        }
        let is_country_code =
            |text: &str| text.len() == 2 && text.bytes().all(|it| it.is_ascii_uppercase());
        let address = match (city, country) {
            _ if name.is_none() => None,
            (None, None) => None,
            (Some(city), Some(country)) if is_country_code(&country) && !is_placeholder(&city) => {
                Some(Address { city, country })
            }
            _ => {
                self.incomplete_address_lines.push(place.line);
                None
            }
        };
        let is_irregular = |(scheme, it): &(Scheme, String)| scheme.normalize(it).is_err();
        let build_row = || {
            let consent = consent?;
            let publish = publish?;
            let valid_until = valid_until?;
            let terms = ListedTerms { types: types?, roles: roles?, valid_until, consent, publish };
            Some(Row {
                place,
                accepts_irregular_rfc: self.accept_irregular_rfc
                    && identifier.as_ref().is_some_and(is_irregular),
                identifier,
                operator,
                number: number?,
                valid_from: valid_from?,
                terms: intern(&mut self.terms, terms),
                status: status.map(|it| intern(&mut self.statuses, it)),
                since,
                decision: None,
                omissions,
                name,
                address: address.map(|it| intern(&mut self.addresses, it)),
            })
        };
        Ok(build_row().expect("the row has no errors, so every required field was read"))
    }
}

/// Interns a value, so that all rows share one copy.
fn intern<T: Ord>(pool: &mut BTreeSet<Arc<T>>, value: T) -> Arc<T> {
    if let Some(existing) = pool.get(&value) {
        return Arc::clone(existing);
    }
    let value = Arc::new(value);
    pool.insert(Arc::clone(&value));
    value
}

/// The fields of a row that is being checked.
struct Fields<'a> {
    checker: &'a Checker,
    place: Place,
    cells: &'a [Cell],
    errors: Vec<RowError>,
}

impl<'a> Fields<'a> {
    /// Returns the field's first non-empty cell.
    fn get(&self, field: &str) -> Option<&'a Cell> {
        let cells = self.cells;
        self.checker
            .columns
            .cell_indexes(field)
            .map(|index| &cells[index])
            .find(|it| !it.is_empty())
    }

    fn heading(&self, field: &str) -> Option<&'a str> {
        let columns: &'a Columns = &self.checker.columns;
        columns
            .cell_indexes(field)
            .next()
            .map(|index| columns.binding.fields[index].column.as_str())
    }

    /// Records an error about a field's value, and returns `None`.
    fn reject<T>(
        &mut self,
        field: &str,
        code: &'static str,
        reason: &str,
        hint: &str,
    ) -> Option<T> {
        let value = self.get(field).map_or("", Cell::text);
        self.reject_value(field, value, Misread::new(reason, hint).with_code(code))
    }

    fn reject_value<T>(&mut self, field: &str, value: &str, misread: Misread) -> Option<T> {
        // Label the error with the field's name. Use the file's heading instead if it does not
        // begin with that name, or if the field is the status.
        let prefers_heading =
            |heading: &&str| field == "status" || !fold(heading).starts_with(&fold(field));
        let column = self.heading(field).filter(prefers_heading).unwrap_or(field);
        self.errors.push(RowError::for_cell(self.place, column, value, misread));
        None
    }

    fn required(&mut self, field: &str, hint: &str) -> Option<&'a Cell> {
        self.get(field).or_else(|| self.reject(field, "missing", "is empty", hint))
    }

    /// Reads a text field and normalizes its whitespace. Rejects invisible characters.
    fn normalized_text(&mut self, field: &str) -> Option<String> {
        let text = normalize_text(self.get(field)?.text());
        let Some(character) = first_invisible(&text) else { return Some(text) };
        let reason = format!("contains the invisible character {character:?}");
        self.reject(field, "invisible", &reason, "retype the value")
    }

    /// Returns the text of a code, unless a spreadsheet turned the code into a date or a rounded
    /// number.
    fn code(&mut self, field: &str, hint: &str) -> Option<&'a str> {
        match self.required(field, hint)? {
            Cell::Text(text) => Some(text.as_str()),
            Cell::Formatted(shown) if is_digits(&shown.value) && shown.scale == 0 => {
                Some(&shown.text)
            }
            Cell::Number(text) if is_digits(text) && text.len() <= MAX_EXACT_DIGITS => {
                Some(text.as_str())
            }
            _ => self.reject(
                field,
                CHANGED_BY_SPREADSHEET,
                "is not stored as text",
                FORMAT_AS_TEXT_HINT,
            ),
        }
    }

    /// Returns the names of the fields that hold the row's status and status date. If the issuer
    /// has left the network, an export has these values in `OWN_STATUS_COLUMNS`.
    fn status_fields(&self) -> [&'static str; 2] {
        if self.get(OWN_STATUS_COLUMNS[0]).is_some() { OWN_STATUS_COLUMNS } else { STATUS_COLUMNS }
    }

    fn status(&mut self) -> Option<Status> {
        let [field, _] = self.status_fields();
        let column = self.heading(field)?;
        let text = self.get(field).map_or("", Cell::text);
        if text.is_empty() && self.checker.columns.is_json {
            return None;
        }
        let Some(listed) = StatedStatus::read(text) else {
            let hint = "write valid, suspended, expired or revoked, or ignore the column if it is not a status";
            let misread = Misread::new("is not a known status", hint).with_code("unknown-value");
            return self.reject_value(
                field,
                text,
                misread.with_remedy(Remedy::new("ignore", &[column])),
            );
        };
        let main_status = self.get("status").map(Cell::text).filter(|it| *it != text);
        if main_status.is_some_and(|it| it != ISSUER_LEFT && StatedStatus::read(it) != Some(listed))
        {
            let hint = "write the same status in status and own_status";
            return self.reject("status", "contradiction", "differs from own_status", hint);
        }
        Some(Status { column: column.into(), text: text.into(), listed })
    }

    /// Reads the date of the status. An unreadable date does not make the row invalid.
    fn since(&self) -> Since {
        let Some(cell) = self.get(self.status_fields()[1]) else { return Since::Unstated };
        let spelling = &self.checker.columns.binding.spelling;
        let time = cell.text().contains(':').then(|| spelling.time(cell).ok()).flatten();
        let exact_time =
            time.and_then(|it| parse_time(&it.to_ascii_uppercase())).map(Since::Second);
        let day = || Date::parse(&spelling.date(cell).ok()?).map(Since::Day);
        exact_time.or_else(day).unwrap_or(Since::Unreadable)
    }

    /// Records an error if the field's value seems to include a status. Applies to rows that state
    /// no status.
    fn check_no_status(&mut self, field: &str, contains_status: fn(&str) -> bool) {
        if self.get(field).is_some_and(|it| contains_status(it.text())) {
            let hint = "move the status into a column named status; if the value is correct, write valid there";
            self.reject::<()>(field, "status-in-value", "may include a status", hint);
        }
    }

    fn operator(&mut self) -> Option<Hash> {
        let tag = self.get(OPERATOR)?.text().to_ascii_lowercase().parse::<Hash>().ok();
        let hint =
            "leave it empty, or write 64 hex digits; a company name belongs in the column name";
        tag.or_else(|| self.reject(OPERATOR, "wrong-form", "is not a valid lookup tag", hint))
    }

    /// Reads the identifier.
    ///
    /// An *irregular RFC* is a Mexican tax id whose check digit is wrong. An export contains the
    /// irregular RFCs that a user accepted earlier. So they are accepted here in every row that
    /// might come from an export: a row of an XML message, or a row with a lookup tag. The
    /// comparison with the ledger later refuses a new grant for such an RFC, unless the user
    /// accepts the RFC.
    fn identifier(&mut self, has_tag: bool) -> Option<(Scheme, String)> {
        if self.get("scheme").or(self.get("identifier")).is_none() && self.get(OPERATOR).is_some() {
            return None;
        }
        let scheme = self.required("scheme", "write the identifier's scheme, such as uy-rut");
        let scheme =
            scheme.and_then(|it| self.enum_variant("scheme", it.text(), Scheme::ALL, Scheme::name));
        let written = self.code("identifier", "write the operator's identifier")?;
        let scheme = scheme?;
        let is_number = self.get("identifier").is_some_and(is_bare_number);
        if is_number && scheme == Scheme::Aeo {
            // Reject a numeric cell, which may have lost leading zeros. This scheme has no fixed
            // length or check digit that would reveal the loss.
            return self.reject(
                "identifier",
                CHANGED_BY_SPREADSHEET,
                "is a number, which has no leading zeros",
                FORMAT_AS_TEXT_HINT,
            );
        }
        let full_identifier = self.with_check_digit(scheme, written)?;
        let may_be_export = has_tag || self.checker.columns.is_xml_message;
        let normalized = match self.checker.accept_irregular_rfc || may_be_export {
            true => scheme.normalize_lenient(&full_identifier),
            false => scheme.normalize(&full_identifier),
        };
        let (code, error) = match normalized {
            Ok(identifier) => return Some((scheme, identifier)),
            Err(error @ IdentifierError::CheckDigit { .. }) => ("check-digit", error.to_string()),
            Err(error) => ("bad-identifier", error.to_string()),
        };
        let is_irregular = scheme.normalize_lenient(&full_identifier).is_ok();
        let hint = if is_irregular {
            IRREGULAR_RFC_HINT
        } else if is_number || written.contains("E+") || written.contains("e+") {
            FORMAT_AS_TEXT_HINT
        } else {
            "correct the identifier; the import never guesses one"
        };
        let reason = error.strip_prefix(&format!("{full_identifier:?} ")).unwrap_or(&error);
        let remedy = is_irregular.then(|| Remedy::without_choices("accept_irregular_rfc"));
        self.reject_value(
            "identifier",
            &full_identifier,
            Misread { remedy, ..Misread::new(reason, hint).with_code(code) },
        )
    }

    /// Returns the identifier. If the file has a separate check digit column, appends that digit
    /// unless the identifier already includes it.
    fn with_check_digit(&mut self, scheme: Scheme, written: &str) -> Option<String> {
        const FIELD: &str = "check_digit";
        if self.heading(FIELD).is_none() {
            return Some(written.into());
        }
        let is_dash = |it: char| matches!(it, '-' | '\u{2010}'..='\u{2015}' | '\u{2212}');
        let suffix = written.rsplit_once(is_dash).map(|(_, it)| it.trim());
        let Some(digit) = self.get(FIELD).map(|it| without_zero_decimals(it.text())) else {
            // Require the check digit in these schemes: without it, the number could be mistaken
            // for another taxpayer's complete number.
            let schemes = [Scheme::ClRut, Scheme::CoNit, Scheme::GtNit, Scheme::PyRuc];
            if schemes.contains(&scheme) && suffix.is_none() {
                return self.reject(
                    FIELD,
                    "missing",
                    "is empty",
                    "write the identifier's check digit",
                );
            }
            return Some(written.into());
        };
        let width: usize = if scheme == Scheme::BrCnpj { 2 } else { 1 };
        if digit.len() > width || !digit.bytes().all(|it| it.is_ascii_alphanumeric()) {
            let hint =
                "write the check digit alone, or ignore the column if it holds something else";
            let misread = Misread::new("is not a check digit", hint).with_code("wrong-form");
            return self.reject_value(
                FIELD,
                digit,
                misread.with_remedy(Remedy::new("ignore", &[self.heading(FIELD)?])),
            );
        }
        let digit = format!("{digit:0>width$}");
        match suffix.filter(|it| it.len() == width) {
            Some(included_digit) if included_digit.eq_ignore_ascii_case(&digit) => {
                Some(written.into())
            }
            Some(_) => {
                let hint = "correct the identifier or the check digit";
                self.reject(
                    FIELD,
                    "check-digit",
                    "differs from the check digit in the identifier",
                    hint,
                )
            }
            None => {
                let full_identifier = format!("{}-{digit}", without_zero_decimals(written));
                // The identifier already includes its check digit if it ends with that digit, and
                // if appending the digit again would make it too long.
                let is_complete = written.to_uppercase().ends_with(&digit.to_uppercase())
                    && matches!(
                        scheme.normalize(&full_identifier),
                        Err(IdentifierError::Shape { .. })
                    );
                Some(if is_complete { written.into() } else { full_identifier })
            }
        }
    }

    fn number(&mut self) -> Option<String> {
        let written = self.code("number", "write the authorization number")?;
        normalize_number(written).or_else(|| {
            let hint = format!(
                "write 1 to {MAX_NUMBER_BYTES} letters and digits, with hyphens, spaces or slashes between them"
            );
            self.reject("number", "wrong-form", "is not a valid authorization number", &hint)
        })
    }

    /// Finds the enum variant whose name matches `written`. Records an error if none does.
    fn enum_variant<T: Copy>(
        &mut self,
        field: &str,
        written: &str,
        variants: &[T],
        name: fn(T) -> &'static str,
    ) -> Option<T> {
        let exact = variants.iter().find(|it| name(**it) == written);
        let variant = exact.or_else(|| {
            let folded = fold(written);
            variants.iter().find(|it| name(**it).chars().filter(|it| *it != '-').eq(folded.chars()))
        });
        variant.copied().or_else(|| {
            let names: Vec<&str> = variants.iter().map(|it| name(*it)).collect();
            self.reject_value(field, written, unknown_value(&suggestion(written, &names)))
        })
    }

    /// Reads a field that holds several names, such as `AEOC+AEOS`. Converts each name with `read`,
    /// and returns the values sorted and without duplicates.
    fn parse_set<T: Ord>(
        &mut self,
        field: &str,
        mut read: impl FnMut(&mut Self, &str) -> Option<Vec<T>>,
    ) -> Option<Vec<T>> {
        let cells = self.cells;
        let checker = self.checker;
        let texts = checker.columns.cell_indexes(field).map(|index| cells[index].text());
        let names = texts.flat_map(|it| it.split(['+', ',', ';', '/', '|', '\n'])).map(str::trim);
        let mut set = Vec::new();
        for name in names.filter(|it| !it.is_empty()) {
            set.extend(read(self, name)?);
        }
        if set.is_empty() {
            return self.reject(
                field,
                "missing",
                "is empty",
                "write one or more names, separated by +",
            );
        }
        set.sort_unstable();
        set.dedup();
        Some(set)
    }

    fn types(&mut self) -> Option<Vec<AeoType>> {
        self.parse_set("types", |fields, name| {
            let types = parse_types(&fold(name).to_uppercase()).map(<[AeoType]>::to_vec);
            types.or_else(|| {
                fields.reject_value("types", name, unknown_value("write AEOC, AEOS or AEOF"))
            })
        })
    }

    fn roles(&mut self) -> Option<Vec<SupplyChainRole>> {
        self.parse_set("roles", |fields, name| {
            let name = labels::role(name).unwrap_or(name);
            let role =
                fields.enum_variant("roles", name, SupplyChainRole::ALL, SupplyChainRole::name);
            role.map(|it| vec![it])
        })
    }

    fn date(&mut self, field: &str) -> Option<Date> {
        let cell = self.required(field, "write a date as YYYY-MM-DD")?;
        match self.checker.columns.binding.spelling.date(cell) {
            Ok(day) => Date::parse(&day).or_else(|| {
                let hint = format!("write a date from {} to {}", Date(0), Date::LAST);
                self.reject(field, "out-of-range", "is out of range", &hint)
            }),
            Err(misread) => self.reject_value(field, cell.text(), misread),
        }
    }

    /// Returns `Some(None)` if the authorization has no last day.
    fn valid_until(&mut self, valid_from: Option<Date>) -> Option<Option<Date>> {
        if self.get("valid_until").is_none() {
            return Some(None);
        }
        let until = self.date("valid_until")?;
        if valid_from.is_some_and(|from| until < from) {
            let hint = "the last day of validity must not be before the first day";
            return self.reject("valid_until", "too-early", "is before valid_from", hint);
        }
        Some(Some(until))
    }

    fn boolean(&mut self, field: &str) -> Option<bool> {
        let cell = self.required(field, "write yes or no")?;
        match self.checker.columns.binding.spelling.boolean(cell) {
            Ok(value) => Some(value),
            Err(misread) => self.reject_value(field, cell.text(), misread),
        }
    }
}

fn unknown_value(hint: &str) -> Misread {
    Misread::new("is unknown", hint).with_code("unknown-value")
}

fn is_digits(text: &str) -> bool {
    text.bytes().all(|it| it.is_ascii_digit())
}

/// Removes the `.0` or `,00` that a spreadsheet appends to a whole number. `805.000` stays
/// unchanged, because its point separates thousands.
fn without_zero_decimals(text: &str) -> &str {
    match text.split_once(['.', ',']) {
        Some((whole, "0" | "00")) if is_digits(whole) => whole,
        _ => text,
    }
}
