//! The parts of a declaration or a control result by which the two are compared.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{Scheme, identifier::IdentifierError},
    records::ConsignmentScheme,
};
use precinto_records::{MatchKey, MatchKind, conveyance_keys};
use serde_json::Value;

/// Number of characters in a container's number, without its check digit.
const CONTAINER_BODY_CHARS: usize = 10;

/// Whether a firm in this role handles the goods of many unrelated traders. A finding about one of
/// those consignments says little about the next, so a match in such a role raises no flag.
pub fn is_service_role(role: &str) -> bool {
    ["carrier", "courier", "declarant", "forwarder"].contains(&role)
}

/// Reads an identifier of a consignment; `None` if it cannot identify one.
///
/// A container's check digit may be wrong or absent, because the other characters determine the
/// container. A UCR needs a digit, because traders fill that field with words such as `NONE`.
pub(super) fn consignment_key(scheme: ConsignmentScheme, text: &str) -> Option<MatchKey> {
    let identifier = match (scheme, scheme.normalize(text)) {
        (_, Ok(identifier)) => identifier,
        (ConsignmentScheme::Container, Err(error)) => correct_container(text, &error)?,
        _ => return None,
    };
    let has_digit = identifier.bytes().any(|it| it.is_ascii_digit());
    has_digit.then(|| MatchKey::new(MatchKind::Consignment(scheme), &identifier))
}

/// Like [`consignment_key`], but also finds the containers in a text that has several, or that has
/// other characters around a container's number.
pub(super) fn consignment_keys(scheme: ConsignmentScheme, text: &str) -> Vec<MatchKey> {
    let whole = consignment_key(scheme, text);
    if whole.is_some() || scheme != ConsignmentScheme::Container {
        return Vec::from_iter(whole);
    }
    let chars = Vec::from_iter(text.chars().filter(char::is_ascii_alphanumeric));
    let bodies = chars
        .windows(CONTAINER_BODY_CHARS)
        .filter(|it| it[3].is_ascii_alphabetic() && it[4].is_ascii_digit());
    bodies.filter_map(|it| consignment_key(scheme, &String::from_iter(it))).collect()
}

/// Replaces a container number's wrong check digit, or adds the missing one.
fn correct_container(text: &str, error: &IdentifierError) -> Option<String> {
    let body = match error {
        IdentifierError::CheckDigit { .. } => &text[..text.rfind(char::is_numeric)?],
        IdentifierError::Shape { .. } => text,
    };
    if body.len() < CONTAINER_BODY_CHARS {
        return None;
    }
    (0..=9).find_map(|digit| ConsignmentScheme::Container.normalize(&format!("{body}{digit}")).ok())
}

/// The firms, identifiers and goods of a declaration or a control result.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Shipment {
    /// Each operator's role and normalized identifier.
    pub(super) operators: Vec<(String, Scheme, String)>,
    /// The identifiers of the consignment, its conveyances and its named firms.
    pub(super) keys: Vec<MatchKey>,
    /// The first six digits of the HS code of each line.
    pub(super) subheadings: BTreeSet<String>,
}

pub(super) fn array_items<'a>(
    document: &'a Value,
    list: &str,
) -> impl Iterator<Item = &'a Value> + use<'a> {
    document[list].as_array().into_iter().flatten()
}

impl Shipment {
    /// Reads a document, in which any field may be withheld or invalid.
    pub fn read(document: &Value) -> Shipment {
        let operator = |entry: &Value| {
            let scheme: Scheme = entry["scheme"].as_str()?.parse().ok()?;
            let identifier = scheme.normalize_stored(entry["value"].as_str()?).ok()?;
            Some((entry["role"].as_str().unwrap_or_default().into(), scheme, identifier))
        };
        let consignment = |entry: &Value| {
            let scheme = entry["scheme"].as_str()?.parse().ok()?;
            Some(consignment_keys(scheme, entry["value"].as_str()?))
        };
        let subheading = |it: &Value| Some(it["hs"].as_str()?.get(..6)?.into());
        Shipment {
            operators: array_items(document, "operators").filter_map(operator).collect(),
            keys: array_items(document, "identifiers")
                .filter_map(consignment)
                .flatten()
                .chain(conveyance_keys(document))
                .collect(),
            subheadings: array_items(document, "lines").filter_map(subheading).collect(),
        }
    }

    /// Whether this shipment has all identifiers of `other`, and all its firms in the same roles.
    pub fn includes(&self, other: &Shipment) -> bool {
        other.operators.iter().all(|it| self.operators.contains(it))
            && other.keys.iter().all(|it| self.keys.contains(it))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_declared_value_can_hold_several_containers() {
        for text in ["CSQU3054383 MSKU9070323", "1x csqu 305438-4; MSKU907032 (40HC)"] {
            let keys = consignment_keys(ConsignmentScheme::Container, text);
            let numbers = Vec::from_iter(keys.iter().map(|it| &*it.value));
            assert_eq!(numbers, ["CSQU3054383", "MSKU9070323"]);
        }
    }

    #[test]
    fn only_a_container_is_read_despite_its_check_digit() {
        use ConsignmentScheme::{Container, Parcel, Ucr};
        for (scheme, text, identifier) in [
            (Container, "CSQU3054383", Some("CSQU3054383")),
            (Container, "csqu 305438-4 ", Some("CSQU3054383")),
            (Container, "CSQU 305438", Some("CSQU3054383")),
            (Container, "CSQU30543", None),
            (Container, "AKE12345XX", None),
            (Parcel, "RR473124829GB", Some("RR473124829GB")),
            (Parcel, "RR473124820GB", None),
            (Ucr, "6uy-1", Some("6UY1")),
            (Ucr, "N/A", None),
        ] {
            let key = consignment_key(scheme, text);
            assert_eq!(key.as_ref().map(|it| &*it.value), identifier, "{text}");
        }
    }
}
