//! The aliases in a proof. An alias declares that an identifier refers to an operator who is
//! certified under another identifier.

use precinto_protocol::{
    aeo::{Alias, AsOf, Period},
    cbor,
    proof::{Record, RecordValue},
};
use serde::Serialize;

use super::shown::Names;
use crate::output;

/// The alias declarations for one identifier.
#[derive(Debug, Serialize)]
pub(super) struct ShownAliases {
    /// The identifier's lookup tag.
    pub(super) tag: String,
    /// Every declaration, including retired ones, grouped by member and operator.
    declarations: Vec<ShownDeclaration>,
}

#[derive(Debug, Serialize)]
struct ShownDeclaration {
    member: String,
    /// Lookup tag of the operator to which the alias refers.
    operator: String,
    mode: String,
    from_ms: u64,
    /// The time at which the declaration was retired; absent if it was still in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    until_ms: Option<u64>,
}

/// Decodes the alias declarations for the identifier with the lookup tag `tag`. `records` are
/// entries of the ledger's state, not private records. Returns `None` if any of them is not a
/// declaration.
pub(super) fn interpret(tag: String, records: &[Record], as_of: AsOf) -> Option<ShownAliases> {
    let mut declarations = Vec::new();
    for record in records {
        let RecordValue::Plain(value) = &record.value else { return None };
        let Alias { operator, member, periods, .. } = cbor::decode(value).ok()?;
        let recorded_periods =
            periods.into_iter().filter(|period| period.from_ms <= as_of.recorded_ms);
        declarations.extend(recorded_periods.map(|Period { from_ms, until_ms, mode }| {
            ShownDeclaration {
                member: member.clone(),
                operator: operator.to_hex(),
                mode: mode.to_string(),
                from_ms,
                until_ms: until_ms.filter(|until| *until <= as_of.recorded_ms),
            }
        }));
    }
    Some(ShownAliases { tag, declarations })
}

/// Prints the declarations as text.
pub(super) fn print(aliases: &ShownAliases, names: &Names) {
    let name = names.name_for_tag(&aliases.tag);
    output::line(format_args!("Members that declared {name} an alias of another operator:"));
    if aliases.declarations.is_empty() {
        output::line(format_args!("  none"));
    }
    for ShownDeclaration { member, operator, mode, from_ms, until_ms } in &aliases.declarations {
        let operator = names.name_for_tag(operator);
        let from = output::time(*from_ms);
        let until = until_ms.map(|until| format!(" to {} UTC", output::time(until)));
        let until = until.unwrap_or_default();
        output::line(format_args!("  {member} ({mode}): {operator}, from {from} UTC{until}"));
    }
}
