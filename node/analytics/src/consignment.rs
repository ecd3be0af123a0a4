//! The fields that a declaration and a control result have in common.

use std::hash::{DefaultHasher, Hash, Hasher};

use precinto_protocol::aeo::{DAY_MS, Scheme};
use precinto_records::parse_time;
use serde_json::Value;

use crate::features::RATES;

/// Hash of the values by which results are grouped, such as an exporter and an HS code. Keys exist
/// only in memory.
pub(crate) type Key = u64;

/// A consignment as it was declared.
#[derive(Clone, Debug)]
pub struct Consignment {
    /// Start of the consignment's day in its own time zone, Unix time in milliseconds.
    pub(crate) day_ms: u64,
    /// At least one line.
    pub(crate) lines: Vec<Line>,
}

/// A line of a consignment. `None` is a field that is absent or withheld.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    pub(crate) number: Option<u16>,
    pub(crate) origin: Option<[u8; 2]>,
    /// The line's group for each rate, in the order of [`FEATURES`](crate::FEATURES).
    pub(crate) groups: [Option<Key>; RATES],
    pub(crate) log_mass: Option<f32>,
    pub(crate) log_value: Option<f32>,
    /// Groups within which masses, and values per kilogram, are comparable.
    pub(crate) peers: [Option<Key>; 2],
    /// HS subheading, departure, origin and mass: the key of the leak check's lookup.
    pub(crate) tuple: Option<Key>,
}

impl Line {
    /// Logarithms of the mass and of the value per kilogram.
    pub(crate) fn amounts(&self) -> [Option<f32>; 2] {
        [self.log_mass, self.log_value.zip(self.log_mass).map(|(value, mass)| value - mass)]
    }
}

impl Consignment {
    /// Reads a valid declaration at the border of `member`.
    pub fn of_declaration(declaration: &Value, member: &str) -> Consignment {
        let day_ms = declaration["accepted"].as_str().and_then(start_of_day);
        Consignment::read(declaration, member, day_ms.unwrap_or(0))
    }

    /// Reads a declaration or a control result. A document without lines gets one empty line.
    pub(crate) fn read(document: &Value, member: &str, day_ms: u64) -> Consignment {
        let importer = operator(document, "importer");
        let exporter = operator(document, "exporter").or_else(|| operator(document, "seller"));
        let declarant = operator(document, "declarant");
        let departure = document["route"]["departure"].as_str();
        // Each administration numbers its own offices; a place is the same for all.
        let office = document["office"].as_str().map(|office| (member, office));
        let office = office.or(document["place"].as_str().map(|place| ("", place)));
        let transport = document["transport_mode"].as_str();
        let read_line = |line: &Value| {
            let [hs6, hs4, hs2] = [6, 4, 2].map(|digits| line["hs"].as_str()?.get(..digits));
            let origin = line["origin"].as_str();
            let log_mass = logarithm(&line["net_mass"]);
            let (hs_origin, exporter_hs) = (hs6.zip(origin), exporter.zip(hs6));
            Line {
                number: line["line"].as_u64().and_then(|it| it.try_into().ok()),
                origin: origin.and_then(|it| it.as_bytes().try_into().ok()),
                groups: [
                    key("importer", importer),
                    key("exporter", exporter),
                    key("declarant", declarant),
                    key("hs6", hs6),
                    key("hs4", hs4),
                    key("hs2", hs2),
                    key("origin", origin),
                    key("departure", departure),
                    key("office", office),
                    key("transport", transport),
                    key("hs6_origin", hs_origin),
                    key("exporter_hs6", exporter_hs),
                    key("importer_hs4", importer.zip(hs4)),
                    key("own_hs6_origin", hs_origin.zip(Some(member))),
                    key("own_exporter_hs6", exporter_hs.zip(Some(member))),
                ],
                log_mass,
                log_value: logarithm(&line["value"]["amount"]),
                peers: [
                    key("mass", hs6),
                    key("value", hs6.zip(line["value"]["currency"].as_str())),
                ],
                tuple: key(
                    "tuple",
                    hs6.zip(log_mass.map(f32::to_bits)).zip(Some((departure, origin))),
                ),
            }
        };
        let mut lines: Vec<Line> = entries(&document["lines"]).map(read_line).collect();
        if lines.is_empty() {
            lines.push(read_line(&Value::Null));
        }
        Consignment { day_ms, lines }
    }
}

/// Returns the entries of a list; none if the value is absent or withheld.
pub(crate) fn entries(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten().filter(|entry| !entry.is_null())
}

/// Returns the midnight before an RFC 3339 time, in that time's own zone.
pub(crate) fn start_of_day(time: &str) -> Option<u64> {
    parse_time(&format!("{}T00:00:00{}", time.get(..10)?, time.get(19..)?))
}

/// Returns the latest instant that is certainly not after the local midnight before `time_ms`.
pub(crate) fn start_of_unknown_day(time_ms: u64) -> u64 {
    time_ms.saturating_sub(DAY_MS)
}

fn key(name: &str, values: Option<impl Hash>) -> Option<Key> {
    let mut hasher = DefaultHasher::new();
    (name, values?).hash(&mut hasher);
    Some(hasher.finish())
}

/// Returns the first operator of a role. The identifier is normalized, so that results of different
/// members link where the members use the same register.
fn operator(document: &Value, role: &str) -> Option<Key> {
    let operator = entries(&document["operators"]).find(|it| it["role"] == role)?;
    let scheme: Scheme = operator["scheme"].as_str()?.parse().ok()?;
    key(scheme.name(), scheme.normalize_stored(operator["value"].as_str()?).ok())
}

/// Returns the natural logarithm of a decimal text; zero counts as missing.
fn logarithm(decimal: &Value) -> Option<f32> {
    let number: f64 = decimal.as_str()?.parse().ok()?;
    (number > 0.0 && number.is_finite()).then(|| number.ln() as f32)
}
