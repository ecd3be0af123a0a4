//! Converts an XML message in the format of the World Customs Organization (WCO) into import rows.

use std::{
    collections::{BTreeSet, HashMap},
    io::{Read, Seek},
    mem::take,
};

use precinto_protocol::aeo::{Scheme, SupplyChainRole, normalize_number};
use precinto_tabular::{Cell, Element, Error, Format, Head, Misread, Row, xml_elements};

use super::{ANY_ROLE, REGISTERED, REVOKED, ROLES, SUSPENDED, TYPES, VALID, country_of_scheme};
use crate::{
    Mapping, Notice, Place, RowError,
    aeo::{DETAIL_COLUMNS, field},
    problem::{Examples, misread, shortened},
};

/// The columns of the rows. The status is last, so that its column is easy to drop if the message
/// has no statuses.
const HEADINGS: [&str; 11] = [
    "scheme",
    "identifier",
    "number",
    "roles",
    "types",
    "valid_from",
    "valid_until",
    "name",
    "city",
    "country",
    "status",
];
const ROLES_COLUMN: usize = 3;
const TYPES_COLUMN: usize = 4;
const STATUS_COLUMN: usize = 10;

/// The accepted message function codes (list 1225): addition, change, replacement and original. A
/// message with another function might not describe current authorizations.
const FUNCTIONS: [&str; 4] = ["2", "4", "5", "9"];

/// The function codes for addition and change. Such a message lists only some of the
/// authorizations.
const PARTIAL_FUNCTIONS: [&str; 2] = ["2", "4"];

/// The known child elements of the header. The next three constants list those of a party, an
/// address and a document.
const HEADER_ELEMENTS: [&str; 4] =
    ["FunctionalReferenceID", "TypeCode", "PackageTypeCode", "MasterDataRecipient"];
const PARTY_ELEMENTS: [&str; 6] =
    ["Name", "ID", "RoleCode", "IdentificationIssuingCountryCode", "Address", "AdditionalDocument"];
const ADDRESS_ELEMENTS: [&str; 3] = ["TypeCode", "CityName", "CountryCode"];
const DOCUMENT_ELEMENTS: [&str; 5] =
    ["EffectiveDateTime", "ExpirationDateTime", "ID", "StatusCode", "TypeCode"];

/// Maximum number of ignored element names to remember for the notice.
const MAX_IGNORED: usize = 100;

/// Memory limit for all rows together, in bytes. The rows stay in memory until the whole message is
/// read.
const MAX_BYTES: usize = 512 << 20;

/// Approximate memory overhead of a row or an error, in bytes, without its text.
const OVERHEAD_BYTES: usize = 512;

/// A message as a table, with one row for each authorization.
#[derive(Debug)]
pub struct Message {
    /// The format and the headings.
    pub head: Head,
    /// The valid rows: all their codes are known, and the `MasterDataParty` elements of each row
    /// are consistent.
    pub rows: Vec<Row>,
    /// The sender's id in upper case, if the message has one.
    pub sender: Option<String>,
    /// Whether the message has only additions or changes.
    pub is_partial: bool,
    /// The errors of the invalid rows.
    pub(in crate::aeo) errors: Vec<RowError>,
    pub(in crate::aeo) notices: Vec<Notice>,
    /// The user's mapping, without the code translations that were already applied to the rows.
    pub(in crate::aeo) mapping: Mapping,
}

/// A row under construction. A message repeats an authorization in one `MasterDataParty` element
/// per role, and the row merges those elements.
struct PendingRow {
    line: u64,
    cells: Vec<Cell>,
    errors: Vec<CellError>,
}

/// An invalid value in a row.
#[derive(Debug)]
struct CellError {
    /// Index in [`HEADINGS`].
    column: usize,
    value: String,
    misread: Misread,
}

/// Builds a [`Message`] from the children of the XML root.
struct MessageParser<'a> {
    mapping: &'a Mapping,
    function: Option<String>,
    sender: String,
    pending_rows: Vec<PendingRow>,
    /// Index of each pending row, by its scheme, identifier and number.
    row_indexes: HashMap<[String; 3], usize>,
    ignored: BTreeSet<String>,
    used_bytes: usize,
}

impl Message {
    /// Reads a message. Returns `None` if the file is not XML.
    ///
    /// # Errors
    /// If the file is another XML document, is malformed or too large, or does not state
    /// authorizations.
    pub fn read(input: impl Read + Seek, mapping: &Mapping) -> Result<Option<Message>, Error> {
        let mut parser = MessageParser {
            mapping,
            function: None,
            sender: String::new(),
            pending_rows: Vec::new(),
            row_indexes: HashMap::new(),
            ignored: BTreeSet::new(),
            used_bytes: 0,
        };
        let Some(encoding) = xml_elements(input, &mapping.options()?, "AIP", |it| parser.add(&it))?
        else {
            return Ok(None);
        };
        if parser.function.is_none() {
            return Err(bad_message("the message has no FunctionCode", "write 9 for an original"));
        }
        Ok(Some(parser.finish(encoding)))
    }
}

impl MessageParser<'_> {
    /// Processes a child of the root element.
    fn add(&mut self, element: &Element) -> Result<(), Error> {
        match element.name.as_str() {
            "FunctionCode" if FUNCTIONS.contains(&element.text.as_str()) => {
                self.function = Some(element.text.clone())
            }
            "FunctionCode" => {
                let message = format!(
                    "the message has the function {:?}, so it may not state what applies",
                    shortened(&element.text)
                );
                let hint =
                    "import only the functions 2, 4, 5 and 9; a status ends an authorization";
                return Err(bad_message(message, hint).at_line(element.line));
            }
            "MasterDataSender" => self.sender = child_text(element, "ID")?.to_ascii_uppercase(),
            "MasterDataParty" => self.add_party(element)?,
            name if HEADER_ELEMENTS.contains(&name) => {}
            name => self.ignore("AIP", name),
        }
        Ok(())
    }

    fn ignore(&mut self, parent: &str, name: &str) {
        if self.ignored.len() < MAX_IGNORED {
            self.ignored.insert(format!("{parent}/{}", shortened(name)));
        }
    }

    fn ignore_unknown_children(&mut self, parent: &Element, known_names: &[&str]) {
        for child in parent.children.iter().filter(|it| !known_names.contains(&it.name.as_str())) {
            self.ignore(&parent.name, &child.name);
        }
    }

    fn add_party(&mut self, party: &Element) -> Result<(), Error> {
        self.ignore_unknown_children(party, &PARTY_ELEMENTS);
        let (scheme, identifier) = self.identifier(party)?;
        let empty_element = Element { line: party.line, ..Element::default() };
        let mut registered_address = None;
        for address in party.children.iter().filter(|it| it.name == "Address") {
            if registered_address.is_none()
                && ["", REGISTERED].contains(&child_text(address, "TypeCode")?)
            {
                self.ignore_unknown_children(address, &ADDRESS_ELEMENTS);
                registered_address = Some(address);
            } else {
                self.ignore(&party.name, "Address other than the registered one");
            }
        }
        let address = registered_address.unwrap_or(&empty_element);
        let details = [
            child_text(party, "Name")?,
            child_text(address, "CityName")?,
            child_text(address, "CountryCode")?,
        ];
        let role = child(party, "RoleCode")?.unwrap_or(&empty_element);
        let role_by_name = role.attribute("name").filter(|_| role.text == ANY_ROLE);
        let role_by_name = role_by_name.and_then(|it| it.parse::<SupplyChainRole>().ok());
        let role_by_code = ROLES.iter().find(|it| it.0 == role.text).map(|it| it.1);
        let mut documents: Vec<&Element> =
            party.children.iter().filter(|it| it.name == "AdditionalDocument").collect();
        if documents.is_empty() {
            // Add an empty document, so that the party is reported as an invalid row instead of
            // being dropped.
            documents.push(&empty_element);
        }
        for document in documents {
            self.check_document(document)?;
            let mut errors = Vec::new();
            let mut translate_code = |column_index: usize, code: &str, standard: Option<&str>| {
                self.translate(HEADINGS[column_index], code, standard).unwrap_or_else(|misread| {
                    errors.push(CellError {
                        column: column_index,
                        value: code.to_owned(),
                        misread,
                    });
                    Cell::Empty
                })
            };
            let roles = match role_by_name {
                Some(role) => cell(role.name()),
                None => translate_code(
                    ROLES_COLUMN,
                    &role.text,
                    role_by_code.map(SupplyChainRole::name),
                ),
            };
            let code = child_text(document, "TypeCode")?;
            let types = translate_code(
                TYPES_COLUMN,
                code,
                TYPES.iter().find(|it| it.0 == code).map(|it| it.1),
            );
            let code = child_text(document, "StatusCode")?;
            let statuses = [(VALID, "valid"), (SUSPENDED, "suspended"), (REVOKED, "revoked")];
            let status = translate_code(
                STATUS_COLUMN,
                code,
                statuses.iter().find(|it| it.0 == code).map(|it| it.1),
            );
            let number = child_text(document, "ID")?;
            let mut cells = vec![
                cell(scheme.map_or("", Scheme::name)),
                cell(&identifier),
                cell(number),
                roles,
                types,
            ];
            cells.extend([
                date(document, "EffectiveDateTime")?,
                date(document, "ExpirationDateTime")?,
            ]);
            cells.extend(details.map(cell));
            cells.push(status);
            let normalized = scheme.and_then(|it| it.normalize_lenient(&identifier).ok());
            let key = normalize_number(number).map(|number| {
                [
                    cells[0].text().to_owned(),
                    normalized.unwrap_or_else(|| identifier.clone()),
                    number,
                ]
            });
            self.add_pending_row(key, PendingRow { line: document.line, cells, errors })?;
        }
        Ok(())
    }

    /// Refuses an unknown element that may be a misspelt end date or status, which the import would
    /// lose.
    fn check_document(&mut self, document: &Element) -> Result<(), Error> {
        self.ignore_unknown_children(document, &DOCUMENT_ELEMENTS);
        let is_unknown = |element: &&Element| {
            !DOCUMENT_ELEMENTS.contains(&element.name.as_str())
                && element.name != "CategoryCode"
                && !self.mapping.ignore.contains(&element.name)
        };
        let Some(unknown) = document.children.iter().find(is_unknown) else { return Ok(()) };
        for critical_name in ["ExpirationDateTime", "StatusCode"] {
            if child(document, critical_name)?.is_none() {
                let name = shortened(&unknown.name);
                let message = format!(
                    "the authorization has no {critical_name}, but the unknown element {name:?}"
                );
                let hint = "correct the element's name, or ignore the element";
                return Err(bad_message(message, hint)
                    .with_remedy(crate::Remedy::new("ignore", &[&unknown.name]))
                    .at_line(unknown.line));
            }
        }
        Ok(())
    }

    /// Returns a party's identifier scheme, if it can be determined, and the identifier in that
    /// scheme's format.
    fn identifier(&self, party: &Element) -> Result<(Option<Scheme>, String), Error> {
        let Some(id) = child(party, "ID")?.filter(|it| !it.text.is_empty()) else {
            return Ok((None, String::new()));
        };
        let written = id.text.as_str();
        let strip_country = |country: &str| {
            let (prefix, rest) = written.split_at_checked(2)?;
            prefix.eq_ignore_ascii_case(country).then(|| rest.trim_start_matches([' ', '-']))
        };
        let mut country =
            child_text(party, "IdentificationIssuingCountryCode")?.to_ascii_uppercase();
        if country.is_empty() && strip_country(&self.sender).is_some() {
            country.clone_from(&self.sender);
        }
        let declared_scheme =
            id.attribute("schemeID").and_then(|it| it.to_ascii_lowercase().parse::<Scheme>().ok());
        let national_scheme = Scheme::ALL
            .iter()
            .copied()
            .find(|it| country_of_scheme(*it).as_ref() == Some(&country));
        Ok(match declared_scheme.or(national_scheme) {
            Some(scheme) => {
                // Strip a country prefix only if the identifier is invalid with it. A valid RFC or
                // CNPJ can begin with the same two letters.
                let unprefixed = country_of_scheme(scheme).and_then(|it| strip_country(&it));
                let unprefixed = unprefixed.filter(|_| scheme.normalize_lenient(written).is_err());
                (Some(scheme), unprefixed.unwrap_or(written).to_owned())
            }
            None if country.is_empty() => (None, written.to_owned()),
            None if strip_country(&country).is_some() => (Some(Scheme::Tin), written.to_owned()),
            None => (Some(Scheme::Tin), format!("{country}{written}")),
        })
    }

    /// Returns the value for a code: the mapping's translation, or else its `standard` meaning.
    fn translate(&self, name: &str, code: &str, standard: Option<&str>) -> Result<Cell, Misread> {
        let mut rules = self.mapping.fields.iter();
        let rule =
            rules.find(|(key, _)| field(key).as_deref() == Some(name)).map(|(_, source)| &source.0);
        let mapped = |key: &str| rule.and_then(|it| it.codes.get(key)).map(String::as_str);
        let has_constant_value = rule.is_some_and(|it| it.value.is_some());
        // In the mapping's `codes`, the key `*` matches every non-empty code that has neither its
        // own key nor a standard meaning. The translation `*` stands for the standard meaning, or
        // for the code itself if it has none.
        match mapped(code).or(standard).or(mapped("*").filter(|_| !code.is_empty())) {
            Some("*") => Ok(cell(standard.unwrap_or(code))),
            Some(value) => Ok(cell(value)),
            None if code.is_empty() || has_constant_value => Ok(cell(code)),
            None => {
                let reason =
                    if code == ANY_ROLE { "stands for any role" } else { "is not a known code" };
                let hint =
                    format!("translate the code with `codes` for the field {name} in a mapping");
                Err(misread(reason, hint).with_code("unknown-value"))
            }
        }
    }

    /// Adds an authorization. `key` is its scheme, identifier and number. If a pending row has the
    /// same key, this party's role is added to that row. The party's other values must equal the
    /// row's, but it need not repeat the name and the address.
    fn add_pending_row(
        &mut self,
        key: Option<[String; 3]>,
        pending: PendingRow,
    ) -> Result<(), Error> {
        let PendingRow { line, cells, mut errors } = pending;
        self.used_bytes +=
            errors.iter().map(|error| OVERHEAD_BYTES + error.value.len()).sum::<usize>();
        match key.as_ref().and_then(|it| self.row_indexes.get(it)) {
            Some(&index) => {
                let existing_row = &mut self.pending_rows[index];
                for (column_index, new_cell) in cells.into_iter().enumerate().skip(ROLES_COLUMN) {
                    let existing = &mut existing_row.cells[column_index];
                    let is_detail = DETAIL_COLUMNS.contains(&HEADINGS[column_index]);
                    if *existing == new_cell
                        || (new_cell.is_empty() && (is_detail || column_index == ROLES_COLUMN))
                    {
                        continue;
                    }
                    if column_index == ROLES_COLUMN {
                        if existing.text().split('+').all(|it| it != new_cell.text()) {
                            *existing = cell(
                                [existing.text(), new_cell.text()]
                                    .join("+")
                                    .trim_start_matches('+'),
                            );
                        }
                    } else if is_detail && existing.is_empty() {
                        self.used_bytes += new_cell.text().len();
                        *existing = new_cell;
                    } else if existing_row.errors.is_empty() && errors.is_empty() {
                        let reason = format!(
                            "differs in the party on line {line}, which has the same authorization"
                        );
                        let hint = "give all parties of an authorization the same values, except for the role";
                        errors.push(CellError {
                            column: column_index,
                            value: existing.text().to_owned(),
                            misread: misread(reason, hint).with_code("contradiction"),
                        });
                    }
                }
                existing_row.errors.append(&mut errors);
            }
            None => {
                self.used_bytes +=
                    OVERHEAD_BYTES + cells.iter().map(|it| it.text().len()).sum::<usize>();
                self.row_indexes.extend(key.map(|it| (it, self.pending_rows.len())));
                self.pending_rows.push(PendingRow { line, cells, errors });
            }
        }
        if self.used_bytes > MAX_BYTES {
            let message = format!("the authorizations take more than {} MiB", MAX_BYTES >> 20);
            return Err(Error::new("too-large", message, "split the message").at_line(line));
        }
        Ok(())
    }

    fn finish(self, encoding: &'static str) -> Message {
        let MessageParser { mapping, pending_rows, ignored, sender, function, .. } = self;
        let has_status = pending_rows.iter().any(|row| {
            !row.cells[STATUS_COLUMN].is_empty()
                || row.errors.iter().any(|error| error.column == STATUS_COLUMN)
        });
        let headings = &HEADINGS[..STATUS_COLUMN + usize::from(has_status)];
        let head = Head {
            format: Format::Xml,
            encoding: Some(encoding),
            line: pending_rows.first().map_or(1, |it| it.line),
            headings: headings.iter().map(|it| (*it).to_owned()).collect(),
            shares_lines: pending_rows.windows(2).any(|it| it[0].line == it[1].line),
            ..Head::default()
        };
        let mut rows = Vec::new();
        let mut errors = Vec::new();
        for (position, PendingRow { line, mut cells, errors: cell_errors }) in
            (1_u32..).zip(pending_rows)
        {
            let place = Place { line, position: head.shares_lines.then_some(position) };
            if cell_errors.is_empty() {
                cells.truncate(headings.len());
                rows.push(Row { line, position: position.into(), cells, ..Row::default() });
            }
            for CellError { column, value, misread } in cell_errors {
                errors.push(RowError::for_cell(place, HEADINGS[column], &value, misread));
            }
        }
        let mut mapping = mapping.clone();
        mapping.fields.retain(|key, source| {
            let rule = &mut source.0;
            let name = field(key);
            let is_coded = matches!(name.as_deref(), Some("roles" | "types" | "status"));
            let had_codes = is_coded && !take(&mut rule.codes).is_empty();
            !had_codes || rule.column.is_some() || rule.value.is_some()
        });
        let mut elements = Examples::default();
        let mut unstated = Examples::default();
        ignored.iter().for_each(|it| elements.add(it));
        for name in ["consent", "publish"] {
            if mapping.fields.keys().all(|key| field(key).as_deref() != Some(name)) {
                unstated.add(name);
            }
        }
        let notice_text = "a new authorization gets \"no\" and a known one keeps its value, unless a mapping sets a constant, for";
        let notices = [
            elements.notice("ignored-elements", "ignored elements"),
            unstated.notice("unstated-fields", notice_text),
        ];
        let is_partial = function.is_some_and(|it| PARTIAL_FUNCTIONS.contains(&&*it));
        let sender = Some(shortened(&sender)).filter(|it| !it.is_empty());
        Message {
            head,
            rows,
            sender,
            is_partial,
            errors,
            notices: notices.into_iter().flatten().collect(),
            mapping,
        }
    }
}

fn bad_message(message: impl Into<String>, hint: impl Into<String>) -> Error {
    Error::new("bad-message", message, hint)
}

/// Returns the only child with this name.
fn child<'a>(parent: &'a Element, name: &str) -> Result<Option<&'a Element>, Error> {
    let mut matches = parent.children.iter().filter(|it| it.name == name);
    match (matches.next(), matches.next()) {
        (_, Some(second)) => {
            let message = format!("{} has more than one {name}", parent.name);
            let hint = "write one; a further role needs a further MasterDataParty";
            Err(bad_message(message, hint).at_line(second.line))
        }
        (first, None) => Ok(first),
    }
}

/// Returns the text of an element that must have no children.
fn leaf_text(element: &Element) -> Result<&str, Error> {
    if element.children.is_empty() {
        return Ok(&element.text);
    }
    let message = format!("{} has elements in place of one value", shortened(&element.name));
    Err(bad_message(message, "write the value as the element's text").at_line(element.line))
}

/// Returns the text of a child, or an empty text.
fn child_text<'a>(parent: &'a Element, name: &str) -> Result<&'a str, Error> {
    child(parent, name)?.map_or(Ok(""), leaf_text)
}

fn cell(text: &str) -> Cell {
    if text.is_empty() { Cell::Empty } else { Cell::Text(text.to_owned()) }
}

/// Reads a date element. An unreadable value is returned as text, because an empty cell would mean
/// "no end date".
fn date(document: &Element, name: &str) -> Result<Cell, Error> {
    let Some(outer) = child(document, name)? else { return Ok(Cell::Empty) };
    let value = match &outer.children[..] {
        [inner] if outer.text.is_empty() => inner,
        _ => outer,
    };
    let text = leaf_text(value)?;
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let day = || format!("{}-{}-{}", &text[..4], &text[4..6], &text[6..8]);
    // Format 102 is YYYYMMDD. Format 304 is YYYYMMDDhhmmss, followed by a time zone.
    Ok(match value.attribute("formatCode") {
        Some("102") if digits == 8 && text.len() == 8 => Cell::Time(day()),
        // Ignore the time zone and use the day as written, as for other file formats.
        Some("304") if digits >= 14 => {
            Cell::Time(format!("{}T{}:{}:{}", day(), &text[8..10], &text[10..12], &text[12..14]))
        }
        Some(code) if !text.is_empty() => cell(&format!("{text} (format {code})")),
        _ => cell(text),
    })
}
