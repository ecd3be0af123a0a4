//! Matches the columns of an AEO import file to the fields of an authorization.

use std::collections::BTreeSet;

use precinto_protocol::proof::ISSUER_LEFT;
use precinto_records::nearest;
use precinto_tabular::{Cell, Format, Head, Remedy, Row, fold};

use super::{
    labels, status,
    unread::{UnreadColumn, status_error, suggests_not_valid},
    vocabulary::words,
};
use crate::{Binding, Error, Mapping, RowError, sheets, steps::Class};

/// The required columns of an import file, in the order that an export writes them.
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

/// The last columns of an export: the operator's name and address.
pub const DETAIL_COLUMNS: [&str; 3] = ["name", "city", "country"];

/// Extra columns in an export of a former member's authorizations. In such an export, `status`
/// shows only `issuer-left`. These columns hold the authorization's underlying status, and the time
/// when that status began.
pub const OWN_STATUS_COLUMNS: [&str; 2] = ["own_status", "own_status_since"];

/// An extra column in an export of another member's authorizations. It shows when the exporting
/// member began to withhold the holder's benefits. An import does not read it.
pub const WITHHELD_COLUMN: &str = "withheld_since";

/// The number of [`COLUMNS`], plus one for [`OPERATOR`].
pub const WIDTH: usize = COLUMNS.len() + 1;

/// Each field with its alternative headings in English, Spanish, Portuguese and French, normalized
/// by `fold`. "Número" is left out, because such a column often holds row numbers.
const FIELDS: [(&str, &str); 19] = [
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
    ("status_since", "statusdate fechadeestado fechadelestado datadasituacao datedustatut"),
    (OPERATOR, ""),
    (OWN_STATUS_COLUMNS[0], ""),
    (OWN_STATUS_COLUMNS[1], ""),
    (WITHHELD_COLUMN, ""),
];

/// A rule for vague headings, such as "name". Such a heading is not accepted for `field` if another
/// column suggests a different meaning.
pub(super) struct AmbiguousHeadings {
    field: &'static str,
    /// The vague headings of `field`, separated by spaces.
    vague_headings: &'static str,
    /// Space-separated substrings. The match is in doubt if the normalized heading of an unread
    /// column contains one of them.
    competing_words: &'static str,
}

/// If the file also has a column for a surname or a company name, "name" probably means a person's
/// name.
const AMBIGUOUS_NAME: AmbiguousHeadings = AmbiguousHeadings {
    field: "name",
    vague_headings: "name nombre nome nom",
    competing_words: "surname lastname firstname familyname apellido sobrenome prenom cognome vorname denomina razonsocial \
             razaosocial raisonsociale ragionesociale legalname businessname operatorname nombredelaempresa \
             nomedaempresa nomeempresarial nomdelentreprise",
};

/// A column "number" that holds 1, 2, 3 and so on may be a row counter, if another column mentions
/// a certificate or an authorization.
pub(super) const AMBIGUOUS_NUMBER: AmbiguousHeadings = AmbiguousHeadings {
    field: "number",
    vague_headings: "number",
    competing_words: "cert authori autori licen aeo oea",
};

/// Returns the fields that a person may assign to columns, and whether each is required.
pub fn fields() -> Vec<(String, bool)> {
    let offered =
        FIELDS.iter().filter(|it| !OWN_STATUS_COLUMNS.contains(&it.0) && it.0 != WITHHELD_COLUMN);
    offered.map(|(name, _)| ((*name).to_owned(), COLUMNS.contains(name))).collect()
}

/// Returns the field that matches a heading. The entries of a JSON array are the fields `types/0`,
/// `types/1` and so on.
pub fn field(heading: &str) -> Option<String> {
    if let Some(("types" | "roles", index)) = heading.split_once('/')
        && index.parse::<u16>().is_ok()
    {
        return Some(heading.to_owned());
    }
    let folded = fold(heading);
    let is_match = |(name, aliases): &&(&str, &str)| {
        fold(name) == folded || aliases.split_whitespace().any(|it| it == folded)
    };
    FIELDS
        .iter()
        .find(is_match)
        .map(|it| it.0)
        .or_else(|| labels::column(heading))
        .map(str::to_owned)
}

/// Like [`field`], but also recognizes the check digit and the status from a single word of the
/// heading. These two columns must never be overlooked.
pub fn likely_field(heading: &str) -> Option<String> {
    field(heading).or_else(|| {
        let folded = fold(heading);
        let is_check_digit = words(heading).any(|word| word == "dv")
            || ["checkdigit", "verificador", "digverif"].iter().any(|it| folded.contains(it))
            || folded == "digito";
        if is_check_digit {
            return Some("check_digit".into());
        }
        status::is_heading(heading).then(|| "status".into())
    })
}

/// Returns a hint for an unknown word. It suggests the closest of `known_names`, or lists them all.
pub(super) fn suggestion(word: &str, known_names: &[&str]) -> String {
    let closest: Vec<String> =
        nearest(word, known_names).iter().map(|it| format!("{it:?}")).collect();
    if closest.is_empty() {
        return format!("expected one of: {}", known_names.join(", "));
    }
    format!("did you mean {}?", closest.join(" or "))
}

/// The columns of a file, bound to the fields of an authorization.
pub(super) struct Columns {
    pub(super) binding: Binding,
    /// Headings of the columns that are not read.
    pub(super) unread_headings: Vec<String>,
    /// Whether the rows are JSON objects, which may leave fields out.
    pub(super) is_json: bool,
    /// Whether the rows come from an XML message, which has no `consent` or `publish` field.
    pub(super) is_xml_message: bool,
    /// The unread columns to scan for statuses. Columns that the user chose to ignore are excluded.
    pub(super) scanned_columns: Vec<UnreadColumn>,
}

impl AsMut<Binding> for Columns {
    fn as_mut(&mut self) -> &mut Binding {
        &mut self.binding
    }
}

fn class(field: &str) -> Class {
    match field {
        "identifier" => Class::Identifier,
        "number" => Class::Key,
        "name" => Class::Name,
        "valid_from" | "valid_until" => Class::Date,
        "city" | "country" | "status_since" | "own_status_since" => Class::Unchecked,
        _ => Class::Choice,
    }
}

impl Columns {
    /// Binds the columns, and reports all missing ones in one error.
    pub(super) fn bind(head: &Head, mapping: &Mapping) -> Result<Columns, Error> {
        sheets::check(head, mapping.sheet.is_some(), suggests_not_valid)?;
        let headings = head
            .headings
            .iter()
            .enumerate()
            .filter(|(index, _)| !mapping.ignores(&head.headings, *index));
        // Collect the fields that have a standard heading. A heading that is one of the explorer's
        // labels (see `labels`) matches only a field that has no standard heading.
        let standard_fields =
            headings.clone().filter(|(_, heading)| labels::column(heading).is_none());
        let standard_fields: BTreeSet<String> =
            standard_fields.filter_map(|(_, heading)| field(heading)).collect();
        let find_field =
            |heading: &str| match labels::column(heading).or_else(|| labels::date(head, heading)) {
                Some(name) => (!standard_fields.contains(name)).then(|| name.to_owned()),
                None => likely_field(heading),
            };
        let has_name_column = headings
            .map(|(_, heading)| heading)
            .chain(mapping.fields.keys())
            .any(|it| field(it).as_deref() == Some("name"));
        // Without a name column, skip city and country unless they are mapped explicitly: an
        // address is stored only together with a name.
        let is_read = |heading: &str, field: &str| {
            has_name_column
                || !matches!(field, "city" | "country")
                || mapping.fields.contains_key(heading)
        };
        let binding =
            mapping.bind(head, |it| find_field(it).filter(|field| is_read(it, field)), class)?;
        let is_unread = |(index, heading): &(usize, &String)| {
            let is_skipped = mapping.ignores(&head.headings, *index)
                || binding.unread.iter().any(|(it, _)| it == index);
            is_skipped && !heading.is_empty()
        };
        let unread = head.headings.iter().enumerate().filter(is_unread);
        let unread_headings = unread.map(|(_, heading)| heading.clone()).collect();
        let is_json = matches!(head.format, Format::Json | Format::JsonLines);
        let scanned_columns =
            binding.unread.iter().map(|(index, _)| UnreadColumn::new(head, *index)).collect();
        let is_xml_message = head.format == Format::Xml;
        let columns =
            Columns { binding, unread_headings, is_json, is_xml_message, scanned_columns };
        columns.check().map_err(|error| error.at_line(head.line))?;

        Ok(columns)
    }

    fn check(&self) -> Result<(), Error> {
        let optional_in_json = ["scheme", "identifier", "valid_until"];
        let is_missing = |name: &&str| {
            let may_be_absent = (self.is_json && optional_in_json.contains(name))
                || (self.is_xml_message && ["consent", "publish"].contains(name));
            !may_be_absent && self.cell_indexes(name).next().is_none()
        };
        let missing: Vec<&str> = COLUMNS.into_iter().filter(is_missing).collect();
        let unread_headings = self.binding.unread.iter().map(|(_, heading)| heading.as_str());
        if !missing.is_empty() {
            let mut problems = vec![format!("missing columns: {}", missing.join(", "))];
            let misspelt =
                unread_headings.filter(|it| !it.is_empty() && !nearest(it, &missing).is_empty());
            problems.extend(
                misspelt
                    .map(|it| format!("column {it:?} is unknown: {}", suggestion(it, &missing))),
            );
            let hint = "add or rename the columns, or assign columns and constants to the fields in a mapping";
            return Err(Error::new("bad-columns", problems.join("; "), hint)
                .with_remedy(Remedy::new("fields", &missing)));
        }
        self.check_ambiguous(&AMBIGUOUS_NAME)?;
        let mut status_headings =
            unread_headings.filter(|it| status::is_heading(it) || status::is_flag_heading(it));
        match status_headings.next() {
            Some(heading) if !self.is_json => Err(status_error(heading, "looks like a status")),
            _ => Ok(()),
        }
    }

    /// Returns the positions of a field among the bound cells; a JSON array has several.
    pub(super) fn cell_indexes(&self, name: &str) -> impl Iterator<Item = usize> {
        let is_match = move |bound_name: &str| {
            bound_name
                .strip_prefix(name)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let fields = self.binding.fields.iter().enumerate();
        fields.filter(move |(_, it)| is_match(&it.name)).map(|(index, _)| index)
    }

    /// Fails if a field was matched by a vague heading, and an unread column casts doubt on that
    /// match.
    pub(super) fn check_ambiguous(
        &self,
        AmbiguousHeadings { field, vague_headings, competing_words }: &AmbiguousHeadings,
    ) -> Result<(), Error> {
        let bound =
            self.binding.fields.iter().find(|it| it.name == *field && it.is_matched_by_heading());
        let column = bound
            .map(|it| &it.column)
            .filter(|it| vague_headings.split(' ').any(|word| word == fold(it)));
        let competing_heading = self.binding.unread.iter().find(|(_, heading)| {
            competing_words.split(' ').any(|part| fold(heading).contains(part))
        });
        let Some((column, (_, competing_heading))) = column.zip(competing_heading) else {
            return Ok(());
        };
        let message = format!(
            "beside {competing_heading:?}, the column {column:?} may not be the field {field}"
        );
        let hint = "choose the field's column in a mapping, or ignore the other column";
        Err(Error::new("bad-columns", message, hint)
            .with_remedy(Remedy::new("ignore", &[competing_heading])))
    }

    /// Refuses the unknown fields of a JSON object: a misspelt `valid_until` would otherwise grant
    /// an authorization without an end.
    pub(super) fn check_keys(&self, row: &Row) -> Result<(), Vec<RowError>> {
        let is_unknown = |(index, heading): &&(usize, String)| {
            self.is_json
                && !row.cells[*index].is_empty()
                && !matches!(field(heading).as_deref(), Some("city" | "country"))
        };
        let error = |(_, heading): &(usize, String)| {
            let name_hint = suggestion(heading, &FIELDS.map(|(name, _)| name));
            let hint = format!("correct the name ({name_hint}), or ignore the field");
            let error = RowError::for_row(self.binding.place(row), "is an unknown field", hint)
                .coded("unknown-field")
                .with(Remedy::new("ignore", &[heading]));
            RowError { field: heading.clone(), ..error }
        };
        let errors: Vec<_> = self.binding.unread.iter().filter(is_unknown).map(error).collect();
        if errors.is_empty() { Ok(()) } else { Err(errors) }
    }

    /// Refuses a row that has the status `issuer-left` but no `own_status`. Such a row is an export
    /// of a former member's authorization, and does not show whether the authorization is
    /// suspended. The check looks for `issuer-left` in the file's original cells, so that a mapping
    /// cannot hide it by ignoring or translating the column.
    pub(super) fn check_former_member_row(
        &self,
        row: &Row,
        cells: &[Cell],
    ) -> Result<(), Vec<RowError>> {
        let [own_status, _] = OWN_STATUS_COLUMNS;
        if row.cells.iter().all(|it| it.text() != ISSUER_LEFT)
            || self.cell_indexes(own_status).any(|index| !cells[index].is_empty())
        {
            return Ok(());
        }
        let hint = "export the list again with precinto 0.4 or later, which adds the column own_status, and keep that column";
        let reason = "does not say whether the authorization is suspended";
        let error = RowError::for_row(self.binding.place(row), reason, hint).coded("no-own-status");
        Err(vec![RowError { field: "status".into(), value: ISSUER_LEFT.into(), ..error }])
    }

    /// Examines the unread cells of a row that would be a valid authorization.
    ///
    /// # Errors
    /// If such a cell might hold a status that the import would lose.
    pub(super) fn check_unread(&mut self, row: &Row) -> Result<(), Error> {
        let check = |column: &mut UnreadColumn| {
            column.check(&row.cells[column.index], &self.binding.spelling)
        };
        self.scanned_columns.iter_mut().try_for_each(check).map_err(|error| error.at_line(row.line))
    }
}
