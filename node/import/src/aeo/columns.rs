//! The fields of a list, and the columns that hold them.

use precinto_records::nearest;
use precinto_tabular::{Cell, Format, Head, fold};

use super::status::{self, Listed};
use crate::{Binding, Error, Mapping, RowError};

/// Columns that every list has, in the order of an export.
pub const COLUMNS: [&str; 9] = [
    "scheme",
    "identifier",
    "number",
    "types",
    "roles",
    "valid_from",
    "valid_until",
    "consent",
    "publish",
];

/// The optional column with the lookup tag, for operators whose identifier is not known.
pub const OPERATOR: &str = "operator";

/// Columns that an export has after [`OPERATOR`]: the status, and the time since which it applies.
pub const STATUS_COLUMNS: [&str; 2] = ["status", "status_since"];

/// Number of [`COLUMNS`] and [`OPERATOR`].
pub const WIDTH: usize = COLUMNS.len() + 1;

/// Every field with its other headings in English, Spanish, Portuguese and French, folded. "Número" is absent
/// because it often counts the rows.
const FIELDS: [(&str, &str); 15] = [
    ("scheme", "identifierscheme esquema tipodeidentificador typedidentifiant"),
    ("identifier", "identificador identifiant"),
    (
        "number",
        "authorizationnumber authorisationnumber authorizationno authorisationno certificatenumber certificateno \
         numerodeautorizacion numerodecertificado numerodaautorizacao numerodocertificado numerodautorisation \
         numerodecertificat",
    ),
    ("types", "type tipo tipos"),
    ("roles", "role rol papel papeis"),
    (
        "valid_from",
        "validodesde validadesde vigentedesde validoapartirde validaapartirde valabledu valableapartirdu",
    ),
    (
        "valid_until",
        "validto validthrough expirydate expirationdate validohasta validahasta vigentehasta fechadevencimiento \
         validoate validaate datadevencimento valablejusquau datedexpiration",
    ),
    ("consent", "consentimiento consentimento consentement"),
    ("publish", "publicar publier"),
    ("check_digit", "dv digitoverificador digitodeverificacion digitodecontrol chiffredecontrole"),
    (
        "name",
        "company companyname legalname razonsocial razaosocial raisonsociale empresa entreprise nombre nome nom",
    ),
    ("city", "ciudad cidade ville"),
    ("country", "pais pays"),
    ("status", ""),
    (OPERATOR, ""),
];

/// Returns the fields of a list, and whether each is required.
pub fn fields() -> Vec<(String, bool)> {
    FIELDS.iter().map(|(name, _)| ((*name).to_owned(), COLUMNS.contains(name))).collect()
}

/// Returns the field that a heading names. The entries of a JSON array are the fields `types/0`, `types/1` and so on.
pub fn field(heading: &str) -> Option<String> {
    if let Some(("types" | "roles", index)) = heading.split_once('/')
        && index.parse::<u16>().is_ok()
    {
        return Some(heading.to_owned());
    }
    let folded = fold(heading);
    let is_it = |(name, others): &&(&str, &str)| {
        fold(name) == folded || others.split_whitespace().any(|it| it == folded)
    };
    FIELDS.iter().find(is_it).map(|(name, _)| (*name).to_owned())
}

/// Like [`field`], but also finds the two columns that must never be overlooked by a word of their heading.
fn likely_field(heading: &str) -> Option<String> {
    field(heading).or_else(|| {
        let folded = fold(heading);
        let is_check_digit = status::words(heading).any(|word| word == "dv")
            || ["checkdigit", "verificador", "digverif"].iter().any(|it| folded.contains(it))
            || folded == "digito";
        if is_check_digit {
            return Some("check_digit".into());
        }
        (status::is_heading(heading) && !is_status_since(heading)).then(|| "status".into())
    })
}

fn is_status_since(heading: &str) -> bool {
    fold(heading) == fold(STATUS_COLUMNS[1])
}

/// Returns a hint for a word that is none of the known names.
pub(super) fn suggestion(word: &str, known: &[&str]) -> String {
    let near: Vec<String> = nearest(word, known).iter().map(|it| format!("{it:?}")).collect();
    if near.is_empty() {
        return format!("expected one of: {}", known.join(", "));
    }
    format!("did you mean {}?", near.join(" or "))
}

/// The columns of a file, bound to the fields of a list.
pub(super) struct Columns {
    pub(super) binding: Binding,
    /// Headings of the columns that are not read.
    pub(super) unread: Vec<String>,
    /// Whether the rows are JSON objects, which may leave fields out.
    pub(super) is_json: bool,
}

impl Columns {
    /// Binds the columns, and reports all missing ones in one error.
    pub(super) fn bind(head: &Head, mapping: &Mapping) -> Result<Columns, Error> {
        let is_ignored = |heading: &str| mapping.ignore.iter().any(|it| fold(it) == fold(heading));
        let headings = head.headings.iter().filter(|it| !is_ignored(it));
        let named: Vec<(&String, String)> =
            headings.filter_map(|it| Some((it, likely_field(it)?))).collect();
        // A field's own name wins over its synonyms. Of several synonyms of an optional field, the first wins.
        let chosen = |heading: &str| {
            let name = likely_field(heading)?;
            let mut rivals = named.iter().filter(|(_, it)| *it == name).map(|(it, _)| it.as_str());
            let is_chosen = match rivals.clone().find(|it| fold(it) == fold(&name)) {
                Some(own) => fold(own) == fold(heading),
                None if COLUMNS.contains(&name.as_str()) || name == "check_digit" => true,
                None => rivals.next().is_none_or(|first| first == heading),
            };
            (is_chosen || fold(heading) == fold(&name)).then_some(name)
        };
        let mut binding = mapping.bind(head, chosen)?;
        binding.unread.retain(|(_, heading)| !is_status_since(heading));
        let is_unread = |(at, heading): &(usize, &String)| {
            let is_other = is_ignored(heading) || binding.unread.iter().any(|(it, _)| it == at);
            is_other && !heading.is_empty()
        };
        let unread = head.headings.iter().enumerate().filter(is_unread);
        let unread = unread.map(|(_, heading)| heading.clone()).collect();
        let is_json = matches!(head.format, Format::Json | Format::JsonLines);
        let columns = Columns { binding, unread, is_json };
        columns.check().map_err(|error| error.at(head.line))?;
        Ok(columns)
    }

    fn check(&self) -> Result<(), Error> {
        let optional = ["scheme", "identifier", "valid_until"];
        let is_missing = |name: &&str| {
            let may_be_absent = self.is_json && optional.contains(name);
            !may_be_absent && self.places(name).next().is_none()
        };
        let missing: Vec<&str> = COLUMNS.into_iter().filter(is_missing).collect();
        let others = self.binding.unread.iter().map(|(_, heading)| heading.as_str());
        if !missing.is_empty() {
            let mut problems = vec![format!("missing columns: {}", missing.join(", "))];
            let misspelt = others.filter(|it| !it.is_empty() && !nearest(it, &missing).is_empty());
            problems.extend(
                misspelt
                    .map(|it| format!("column {it:?} is unknown: {}", suggestion(it, &missing))),
            );
            let hint = "add or rename the columns, or assign columns and constants to the fields with --mapping";
            return Err(Error::new("bad-columns", problems.join("; "), hint));
        }
        let mut marks = others.filter(|it| status::is_heading(it) || status::is_mark(it));
        match marks.next() {
            Some(heading) if !self.is_json => Err(status_error(heading, "looks like a status")),
            _ => Ok(()),
        }
    }

    /// Returns the positions of a field among the bound cells; a JSON array has several.
    pub(super) fn places(&self, name: &str) -> impl Iterator<Item = usize> {
        let is_it = move |bound: &str| {
            bound.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let fields = self.binding.fields.iter().enumerate();
        fields.filter(move |(_, it)| is_it(&it.name)).map(|(at, _)| at)
    }

    /// Checks the cells of a row that no field reads. Returns the unknown fields of a JSON object: a misspelt
    /// `valid_until` would otherwise grant an authorization without an end.
    ///
    /// # Errors
    /// If such a cell of a table holds a status that the import would lose.
    pub(super) fn check_unread(&self, line: u64, cells: &[Cell]) -> Result<Vec<RowError>, Error> {
        let mut errors = Vec::new();
        for (at, heading) in &self.binding.unread {
            let Some(cell) = cells.get(*at).filter(|it| !it.is_empty()) else { continue };
            if self.is_json {
                let known = suggestion(heading, &FIELDS.map(|(name, _)| name));
                let hint = format!("correct the name, or use --ignore-column {heading:?}; {known}");
                let error = RowError::of_row(line, "is an unknown field", hint);
                errors.push(RowError { field: heading.clone(), ..error });
            } else if Listed::read(cell.text()).is_some_and(|it| it != Listed::Valid) {
                let problem = format!("has the status {:?}", cell.text());
                return Err(status_error(heading, &problem).at(line));
            }
        }
        Ok(errors)
    }
}

fn status_error(heading: &str, problem: &str) -> Error {
    let hint = format!(
        "write all statuses in one column named status, or use --ignore-column {heading:?}"
    );
    Error::new("bad-columns", format!("the column {heading:?} {problem}"), hint)
}
