//! Authorizations of a member's AEOs.

use precinto_protocol::aeo::Date;
use serde::Serialize;

use super::to_json_line;
use crate::{sample::Sample, world::Operator};

/// A row of an import file for `precinto aeo import`.
#[derive(Serialize)]
struct Row<'a> {
    scheme: &'static str,
    identifier: &'a str,
    number: &'a str,
    types: &'static str,
    roles: &'static str,
    valid_from: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_until: Option<String>,
    consent: &'static str,
    publish: &'static str,
}

/// Authorization types, which are equally frequent.
const TYPES: [&str; 3] = ["AEOC+AEOS", "AEOC", "AEOS"];

/// Returns the import row for the authorization of one of the member's operators. The authorization
/// starts before the sample's period, and is still valid after it.
pub(crate) fn authorization(
    sample: &Sample,
    index: u64,
    (operator, number): (&Operator, &str),
) -> String {
    let mut rng = sample.rng("authorization", index);
    let from = Date(sample.options.from.0.saturating_sub(rng.between(30, 1_500) as u32));
    let until = Date(sample.options.until.0 + rng.between(100, 1_500) as u32);
    let yes_or_no = |yes| if yes { "yes" } else { "no" };
    to_json_line(&Row {
        scheme: sample.country.register_scheme().name(),
        identifier: &operator.identifier,
        number,
        types: TYPES[index as usize % TYPES.len()],
        roles: if operator.is_broker { "broker" } else { "importer+exporter" },
        valid_from: from.to_string(),
        valid_until: rng.chance_per_mille(700).then(|| until.to_string()),
        consent: yes_or_no(rng.chance_per_mille(900)),
        publish: yes_or_no(rng.chance_per_mille(800)),
    })
}
