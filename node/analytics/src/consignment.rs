//! The fields that a declaration and a control result have in common.

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

use minicbor::{Decode, Encode};
use precinto_protocol::aeo::{DAY_MS, Date, Scheme};
use precinto_records::{firm, parse_time};
use serde_json::Value;

use crate::{
    fields::{Field, Fields},
    references::{Hs, Money, References},
    version::Version,
};

/// Hash of the values by which results are grouped, such as an exporter and an HS code. Keys exist
/// only in memory.
pub(crate) type Key = u64;

/// A consignment as it was declared. A field is `None` if it is absent or withheld.
#[derive(Clone, Debug, Encode, Decode)]
pub struct Consignment {
    /// Start of the consignment's day in its own time zone, Unix time in milliseconds.
    #[n(0)]
    pub(crate) day_ms: u64,
    /// The same day as a date.
    #[n(1)]
    pub(crate) day: Date,
    #[n(2)]
    pub(crate) direction: Option<Key>,
    /// Year of the HS edition.
    #[n(3)]
    pub(crate) edition: Option<u16>,
    #[n(4)]
    importer: Option<Operator>,
    #[n(5)]
    exporter: Option<Operator>,
    #[n(6)]
    declarant: Option<Operator>,
    #[n(7)]
    pub(crate) departure: Option<Key>,
    #[n(8)]
    pub(crate) office: Option<Key>,
    #[n(9)]
    pub(crate) transport: Option<Key>,
    /// The lines of goods; never empty.
    #[n(10)]
    pub(crate) lines: Vec<Line>,
}

/// An operator in one role.
#[derive(Clone, Debug, Encode, Decode)]
struct Operator {
    /// The canonical identifier of the firm. Aliases can change, so they are resolved only when the
    /// operator is counted.
    #[cbor(n(0), with = "crate::assignment::text")]
    firm: Arc<str>,
    #[n(1)]
    scheme: Scheme,
    /// The key of the normalized identifier in the document; `None` if it equals the canonical
    /// identifier.
    #[n(2)]
    original_key: Option<Key>,
}

/// The keys by which a consignment's operators are grouped.
#[derive(Clone, Copy)]
pub(crate) struct Operators {
    pub(crate) importer: Option<Key>,
    pub(crate) exporter: Option<Key>,
    pub(crate) declarant: Option<Key>,
}

/// A line of a consignment.
#[derive(Clone, Debug, Encode, Decode)]
pub(crate) struct Line {
    #[n(0)]
    pub(crate) number: Option<u16>,
    #[n(1)]
    pub(crate) hs: Option<Hs>,
    #[cbor(n(2), with = "minicbor::bytes")]
    pub(crate) origin: Option<[u8; 2]>,
    /// Natural logarithm of the net mass in kilograms.
    #[n(3)]
    pub(crate) log_mass: Option<f32>,
    /// The customs value, unless it is zero.
    #[n(4)]
    pub(crate) value: Option<Money>,
    /// The correct HS code, if a control found that the declared code was wrong.
    #[n(5)]
    pub(crate) found_hs: Option<Hs>,
}

impl Consignment {
    /// Reads a scorable declaration that was submitted to `member`.
    pub fn of_declaration(declaration: &Value, member: &str) -> Consignment {
        Consignment::read(declaration, member, declaration["accepted"].as_str(), 0)
    }

    /// Reads a declaration or a control result whose RFC 3339 timestamp is `time`. If `time` is
    /// `None`, the consignment's day is taken to start 24 hours before `fallback_ms`. A document
    /// without lines gets one empty line.
    pub(crate) fn read(
        document: &Value,
        member: &str,
        time: Option<&str>,
        fallback_ms: u64,
    ) -> Consignment {
        // Qualify an office code with the member, because each administration has its own codes.
        // Place codes are global.
        let office = document["office"].as_str().map(|office| (member, office));
        let office = office.or(document["place"].as_str().map(|place| ("", place)));
        let mut lines: Vec<Line> = entries(&document["lines"]).map(Line::read).collect();
        if lines.is_empty() {
            lines.push(Line::read(&Value::Null));
        }
        Consignment {
            // Without a timestamp, the time zone is unknown. Go back 24 hours, which is at or
            // before local midnight in every zone.
            day_ms: time.and_then(start_of_day).unwrap_or(fallback_ms.saturating_sub(DAY_MS)),
            day: time.and_then(|it| Date::parse(it.get(..10)?)).unwrap_or(Date::of_ms(fallback_ms)),
            direction: document["direction"].as_str().map(key),
            edition: document["hs_edition"].as_str().and_then(|it| it.parse().ok()),
            importer: read_operator(document, "importer"),
            exporter: read_operator(document, "exporter")
                .or_else(|| read_operator(document, "seller")),
            declarant: read_operator(document, "declarant"),
            departure: document["route"]["departure"].as_str().map(key),
            office: office.map(key),
            transport: document["transport_mode"].as_str().map(key),
            lines,
        }
    }

    /// Returns the direction as a declaration names it.
    pub(crate) fn direction_name(&self) -> Option<&'static str> {
        ["import", "export", "transit"].into_iter().find(|it| self.direction == Some(key(it)))
    }

    /// Returns the local day of the declaration or of the control.
    pub fn day(&self) -> Date {
        self.day
    }

    /// Returns the canonical identifiers of the operators. The function passed to
    /// [`References::with_aliases`] is called with these identifiers.
    pub fn firms(&self) -> impl Iterator<Item = (Scheme, Arc<str>)> + use<> {
        let operators = [&self.importer, &self.exporter, &self.declarant].map(Clone::clone);
        operators.into_iter().flatten().map(|it| (it.scheme, it.firm))
    }

    /// Whether both consignments have an importer, and the two importers are different firms.
    pub(crate) fn has_other_importer(&self, other: &Consignment) -> bool {
        let importers = self.importer.as_ref().zip(other.importer.as_ref());
        importers.is_some_and(|(a, b)| (a.scheme, &a.firm) != (b.scheme, &b.firm))
    }

    /// Returns the keys of the operators under a feature version.
    pub(crate) fn operators(&self, version: Version, references: &References) -> Operators {
        match version.links_firms() {
            true => self.operator_keys(|it| references.firm_key(it.scheme, &it.firm)),
            false => self.operators_as_written(),
        }
    }

    /// Returns the keys of the operators' identifiers as written, without linking the identifiers
    /// of one firm.
    pub(crate) fn operators_as_written(&self) -> Operators {
        self.operator_keys(|operator| {
            operator.original_key.unwrap_or_else(|| key((operator.scheme.name(), &*operator.firm)))
        })
    }

    fn operator_keys(&self, key: impl Fn(&Operator) -> Key) -> Operators {
        Operators {
            importer: self.importer.as_ref().map(&key),
            exporter: self.exporter.as_ref().map(&key),
            declarant: self.declarant.as_ref().map(&key),
        }
    }

    /// Returns the completeness of a line's field, from 0 (absent) to 3 (complete). Only an HS code
    /// can be partial.
    pub(crate) fn completeness(&self, line: &Line, field: Field) -> u8 {
        let is_stated = match field {
            Field::Hs => return line.hs.map_or(0, |hs| hs.digits() / 2),
            Field::Importer => self.importer.is_some(),
            Field::Exporter => self.exporter.is_some(),
            Field::Declarant => self.declarant.is_some(),
            Field::Departure => self.departure.is_some(),
            Field::Office => self.office.is_some(),
            Field::Origin => line.origin.is_some(),
            Field::NetMass => line.log_mass.is_some(),
            Field::Value => line.value.is_some(),
        };
        3 * u8::from(is_stated)
    }

    /// Returns the highest [`completeness`](Self::completeness) of a field among the lines.
    pub(crate) fn best_completeness(&self, field: Field) -> u8 {
        self.lines.iter().map(|line| self.completeness(line, field)).max().unwrap_or(0)
    }

    /// Returns a copy of the consignment with `fields` removed.
    pub(crate) fn without(&self, fields: Fields) -> Consignment {
        let is_kept = |field| !fields.has(field);
        let line = |line: &Line| Line {
            hs: line.hs.filter(|_| is_kept(Field::Hs)),
            origin: line.origin.filter(|_| is_kept(Field::Origin)),
            log_mass: line.log_mass.filter(|_| is_kept(Field::NetMass)),
            value: line.value.filter(|_| is_kept(Field::Value)),
            ..*line
        };
        Consignment {
            importer: self.importer.clone().filter(|_| is_kept(Field::Importer)),
            exporter: self.exporter.clone().filter(|_| is_kept(Field::Exporter)),
            declarant: self.declarant.clone().filter(|_| is_kept(Field::Declarant)),
            departure: self.departure.filter(|_| is_kept(Field::Departure)),
            office: self.office.filter(|_| is_kept(Field::Office)),
            lines: self.lines.iter().map(line).collect(),
            ..*self
        }
    }
}

impl Line {
    fn read(line: &Value) -> Line {
        let mass = line["net_mass"].as_str().and_then(|it| it.parse::<f64>().ok());
        let hs = |code: &Value| code.as_str().and_then(Hs::parse);
        Line {
            number: line["line"].as_u64().and_then(|it| it.try_into().ok()),
            hs: hs(&line["hs"]),
            origin: line["origin"].as_str().and_then(|it| it.as_bytes().try_into().ok()),
            log_mass: mass.filter(|it| *it > 0.0 && it.is_finite()).map(|it| it.ln() as f32),
            value: Money::read(&line["value"]).filter(|it| it.amount > 0.0),
            found_hs: hs(&line["checked"]["hs"]["found"]),
        }
    }

    /// Returns the logarithm of the value per kilogram: `value` divided by this line's mass.
    pub(crate) fn log_per_kg(&self, value: Money) -> Option<f32> {
        Some(value.log_amount() - self.log_mass?)
    }
}

/// Returns the entries of a list; none if the value is absent or withheld.
pub(crate) fn entries(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten().filter(|entry| !entry.is_null())
}

/// Returns the midnight before an RFC 3339 time, in that time's own zone.
fn start_of_day(time: &str) -> Option<u64> {
    parse_time(&format!("{}T00:00:00{}", time.get(..10)?, time.get(19..)?))
}

pub(crate) fn key(values: impl Hash) -> Key {
    let mut hasher = DefaultHasher::new();
    values.hash(&mut hasher);
    hasher.finish()
}

/// Returns the first operator with `role`. The identifier is normalized, so that it matches across
/// members that use the same company register.
fn read_operator(document: &Value, role: &str) -> Option<Operator> {
    let operator = entries(&document["operators"]).find(|it| it["role"] == role)?;
    let scheme: Scheme = operator["scheme"].as_str()?.parse().ok()?;
    let identifier = scheme.normalize_stored(operator["value"].as_str()?).ok()?;
    let (canonical_scheme, firm) = firm::canonical(scheme, &identifier);
    let firm: Arc<str> = firm.into();
    let is_canonical = (canonical_scheme, &*firm) == (scheme, &*identifier);
    let original_key = (!is_canonical).then(|| key((scheme.name(), &identifier)));
    Some(Operator { firm, scheme: canonical_scheme, original_key })
}
