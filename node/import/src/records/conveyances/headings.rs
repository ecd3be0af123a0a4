//! Recognizes the everyday headings of conveyance lists, in English, Spanish, Portuguese and
//! French. docs/reference/IMPORTS.md lists the main headings.
//!
//! A heading is a sequence of known terms in any order, so `Trailer plate no.` and `N.º de placa
//! del remolque` are one heading. A heading with any other word is unknown. The terms here are
//! *folded*: in lower case, without accents, spaces or punctuation.

use precinto_tabular::fold;

use self::Term::{
    Country, Document, Filler, Firm, Imo, Issuer, Kind, Name, Number, Plate, Registration, Seal,
    Trailer, Truck, Vessel,
};
use crate::records::declarations::ROLES;

/// Length of the longest folded heading that is examined, in bytes.
const MAX_HEADING_BYTES: usize = 48;

/// Maximum number of columns that [`entries`] assigns, which is more than the lists can hold.
const MAX_COLUMNS: usize = 128;

/// The meaning of a part of a heading. The terms of a heading are sorted in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Term {
    Truck,
    Trailer,
    Plate,
    /// A word for a plate that also has other meanings.
    Registration,
    Vessel,
    Imo,
    Seal,
    /// A transport document with its kind, if the term states one.
    Document(Option<&'static str>),
    /// A firm with its role.
    Firm(&'static str),
    Name,
    Country,
    Issuer,
    Kind,
    Number,
    Filler,
}

const TERMS: [(Term, &str); 25] = [
    (
        Truck,
        "truck lorry vehicle tractor camion vehiculo veiculo caminhao cavalo vehicule tracteur",
    ),
    (
        Trailer,
        "trailer semitrailer remolque semirremolque semiremolque acoplado reboque semirreboque \
        carreta remorque semiremorque",
    ),
    (Plate, "plate licenseplate licenceplate placa chapa plaque"),
    (Registration, "matricula patente dominio immatriculation registration"),
    (Vessel, "vessel ship buque nave motonave barco navio embarcacion embarcacao navire"),
    (Imo, "imo omi"),
    (Seal, "seal precinto marchamo sello lacre scelle"),
    (Document(Some("bill-of-lading")), "bl mbl masterbl billoflading connaissement"),
    (Document(Some("sea-waybill")), "seawaybill swb"),
    (Document(Some("air-waybill")), "awb mawb airwaybill guiaaerea conhecimentoaereo lta"),
    (Document(Some("house-waybill")), "hawb hbl housebl houseawb housewaybill guiahija"),
    (Document(Some("road-consignment-note")), "crt cmr"),
    (Document(Some("road-manifest")), "micdta mic"),
    (
        Document(None),
        "waybill transportdocument documentodetransporte documentdetransport cartadeporte \
        lettredevoiture conocimientodeembarque conhecimentodeembarque conhecimentodetransporte",
    ),
    (Firm("consignor"), "consignor shipper remitente remetente embarcador expediteur"),
    (Firm("consignee"), "consignee consignatario destinatario destinataire"),
    (Firm("manufacturer"), "manufacturer fabricante fabricant"),
    (Firm("forwarder"), "forwarder freightforwarder agentedecarga transitario transitaire"),
    (Name, "name nombre nome nom razonsocial razaosocial raisonsociale"),
    (Country, "country pais pays nationality nacionalidad nacionalidade nationalite"),
    (Issuer, "issuer emisor emissor emetteur"),
    (Kind, "kind type tipo"),
    (Number, "number numero num nro no nr n id"),
    (Filler, "of de del la do da du des d l"),
    // The ending of a plural.
    (Filler, "s es"),
];

/// The meaning of a heading.
#[derive(Clone, Copy, Debug)]
pub(in crate::records) struct Heading {
    list: &'static str,
    /// The field of the list's entry; empty for a seal number.
    field: &'static str,
    /// The term and the digit that the columns of one entry have in common, as `Trailer 2 plate`
    /// and `Trailer 2 country` do.
    subject: (Term, Option<char>),
    /// Whether the heading has other meanings too, so that the column's values must confirm it.
    pub is_ambiguous: bool,
}

/// A column that supplies a field of an entry.
pub(in crate::records) struct EntryColumn {
    /// Position of the column, from 0.
    pub index: usize,
    /// The full name of the field, such as `vehicles/1/plate`.
    pub field: String,
    pub is_ambiguous: bool,
}

/// The columns of one entry of a list.
pub(in crate::records) struct Entry {
    /// The path of the entry, such as `vehicles/1`.
    pub path: String,
    pub columns: Vec<EntryColumn>,
    /// The field and the value that the headings imply, such as the role `exporter`.
    pub implied: Option<(&'static str, &'static str)>,
}

/// Splits a folded text into terms, or returns `None` if a part of it is unknown.
fn terms(text: &str) -> Option<Vec<Term>> {
    let roles = ROLES.map(|(role, words)| (Firm(role), words));
    // For each position in the text, the first sequence of terms that ends there.
    let mut prefixes: Vec<Option<Vec<Term>>> = vec![None; text.len() + 1];
    prefixes[0] = Some(Vec::new());
    for start in 0..text.len() {
        let Some(prefix) = prefixes[start].take() else { continue };
        for (term, words) in TERMS.iter().chain(&roles) {
            for word in words.split(' ').filter(|it| text[start..].starts_with(it)) {
                prefixes[start + word.len()]
                    .get_or_insert_with(|| [&prefix[..], &[*term]].concat());
            }
        }
    }
    prefixes.pop().flatten()
}

/// Returns the kind of document or the role of a firm that a text such as `B/L` or `Shipper` names.
pub(in crate::records) fn implied_code(text: &str) -> Option<&'static str> {
    match Heading::read(text)?.subject {
        (Document(kind), None) => kind,
        (Firm(role), None) => Some(role),
        _ => None,
    }
}

impl Heading {
    /// Returns the meaning of a heading, if it concerns a conveyance list.
    pub(in crate::records) fn read(heading: &str) -> Option<Heading> {
        let mut text = Some(fold(heading)).filter(|it| it.len() <= MAX_HEADING_BYTES)?;
        let digit = text.find(|it: char| it.is_ascii_digit()).map(|at| text.remove(at));
        // Alone, this word more often means the registration of a declaration or a firm.
        let lacks_subject = text.starts_with("registration");
        let mut terms = terms(&text)?;
        let has_number = terms.contains(&Number);
        terms.retain(|it| !matches!(it, Number | Filler));
        terms.sort_unstable();
        terms.dedup();
        let (subject, list, field, is_ambiguous) = match terms[..] {
            [Registration] if lacks_subject => return None,
            [it @ (Truck | Trailer), .., Country] | [it @ (Plate | Registration), .., Country]
                if terms.iter().all(|it| *it <= Registration || *it == Country) =>
            {
                (if it == Trailer { Trailer } else { Truck }, "vehicles", "country", false)
            }
            [it @ (Truck | Trailer)] => (it, "vehicles", "plate", true),
            [Registration] => (Truck, "vehicles", "plate", true),
            [.., Plate | Registration] => {
                let subject = if terms[0] == Trailer { Trailer } else { Truck };
                (subject, "vehicles", "plate", false)
            }
            [Vessel] if has_number => (Vessel, "vessels", "imo", true),
            [Vessel] => (Vessel, "vessels", "name", true),
            [Vessel, Name] => (Vessel, "vessels", "name", false),
            [Vessel, Imo] => (Vessel, "vessels", "imo", false),
            [Imo] => (Vessel, "vessels", "imo", true),
            [Seal] => (Seal, "seal_numbers", "", !has_number),
            [it @ Document(_)] => (it, "transport_documents", "number", !has_number),
            [it @ Document(_), Issuer] => (it, "transport_documents", "issuer", false),
            [it @ Document(None), Kind] => (it, "transport_documents", "kind", false),
            [it @ Firm(_)] if !has_number => (it, "named_operators", "name", true),
            [it @ Firm(_), Name] => (it, "named_operators", "name", false),
            [it @ Firm(_), Country] => (it, "named_operators", "country", false),
            _ => return None,
        };
        Some(Heading { list, field, subject: (subject, digit), is_ambiguous })
    }

    /// Returns the field in the list's first entry, such as `vehicles/0/plate`.
    pub(in crate::records) fn first_field(&self) -> String {
        self.field_in(&format!("{}/0", self.list))
    }

    fn field_in(&self, entry: &str) -> String {
        format!("{entry}/{}", self.field).trim_end_matches('/').into()
    }

    fn is_key(&self) -> bool {
        super::key_field_of(&self.first_field()).is_none()
    }

    /// Returns the role of the firm that the heading concerns.
    pub(in crate::records) fn role(&self) -> Option<&'static str> {
        if let Firm(role) = self.subject.0 { Some(role) } else { None }
    }

    /// Reads a heading such as `Vessel` as the IMO number instead of the name.
    pub(in crate::records) fn with_imo(self) -> Option<Heading> {
        (self.list == "vessels" && self.is_ambiguous).then_some(Heading { field: "imo", ..self })
    }
}

/// Groups columns into entries, and numbers the entries after those that `used_fields` has. A
/// column is left out if it describes an entry that no column identifies, such as a country without
/// a plate.
pub(in crate::records) fn entries(
    columns: &[(usize, Heading)],
    used_fields: &[&str],
) -> Vec<Entry> {
    let mut groups: Vec<Vec<(usize, Heading)>> = Vec::new();
    let (keys, details): (Vec<_>, Vec<_>) = columns.iter().copied().partition(|it| it.1.is_key());
    for column @ (_, heading) in keys.into_iter().chain(details).take(MAX_COLUMNS) {
        let has_room = |group: &&mut Vec<(usize, Heading)>| {
            group.iter().all(|(_, it)| it.subject == heading.subject && it.field != heading.field)
        };
        match groups.iter_mut().find(has_room) {
            Some(group) => group.push(column),
            None if heading.is_key() => groups.push(vec![column]),
            None => {}
        }
    }
    let mut entries: Vec<Entry> = Vec::new();
    for group in groups {
        let Heading { list, subject, .. } = group[0].1;
        let is_free = |path: &String| {
            let is_inside = |field: &&str| format!("{field}/").starts_with(&format!("{path}/"));
            entries.iter().all(|it| it.path != *path) && !used_fields.iter().any(is_inside)
        };
        let path = (0..).map(|number| format!("{list}/{number}")).find(is_free).unwrap_or_default();
        let column = |(index, heading): (usize, Heading)| EntryColumn {
            index,
            field: heading.field_in(&path),
            is_ambiguous: heading.is_ambiguous,
        };
        let implied = match subject.0 {
            Document(kind) => kind.map(|it| ("kind", it)),
            Firm(role) => Some(("role", role)),
            _ => None,
        };
        entries.push(Entry { columns: group.into_iter().map(column).collect(), path, implied });
    }
    entries
}
