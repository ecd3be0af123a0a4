//! Repeat offenders: operators of a member's country whose consignments are irregular more often,
//! whatever the goods.

use serde::Serialize;

use crate::world::{Operator, World, countries::Country};

/// Indexes of the offending importers among their country's operators. All are medium-sized, and
/// none is an AEO.
const IMPORTER_INDEXES: [u64; 6] = [12, 21, 34, 45, 58, 76];
/// Out of 1,000 consignments of these importers, this many are irregular.
const IMPORTER_IRREGULAR_PER_MILLE: u64 = 150;

/// Index of the offending declarant among its country's operators. It is a broker and not an AEO.
const DECLARANT_INDEX: u64 = 390;
/// Out of 1,000 consignments of this declarant, this many are irregular. The rate is lower because
/// the declarant also serves honest traders.
const DECLARANT_IRREGULAR_PER_MILLE: u64 = 50;

/// A planted repeat offender, as the manifest of a sample lists it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RepeatOffender {
    /// Role in declarations and control results: `importer` or `declarant`.
    pub role: &'static str,
    /// The operator's national identifier in the member's country.
    pub identifier: String,
    /// Out of 1,000 consignments in which the operator has this role, this many are irregular.
    pub irregular_per_mille: u64,
}

/// Returns role, operator and rate of each offender, the highest rate first.
fn offenders<'w>(
    world: &'w World,
    member: &Country,
) -> impl Iterator<Item = (&'static str, &'w Operator, u64)> + use<'w> {
    let importers = IMPORTER_INDEXES
        .map(|number| ("importer", world.operator(member, number), IMPORTER_IRREGULAR_PER_MILLE));
    importers.into_iter().chain([(
        "declarant",
        world.operator(member, DECLARANT_INDEX),
        DECLARANT_IRREGULAR_PER_MILLE,
    )])
}

/// If the importer or the declarant is a repeat offender, returns that offender's irregularity
/// rate, per thousand.
pub(crate) fn irregularity_rate(
    world: &World,
    member: &Country,
    importer: &Operator,
    declarant: &Operator,
) -> Option<u64> {
    // Compare pointers, not identifiers: two countries may issue the same identifier.
    let is_involved =
        |operator| [importer, declarant].into_iter().any(|party| std::ptr::eq(party, operator));
    offenders(world, member).find_map(|(_, operator, rate)| is_involved(operator).then_some(rate))
}

/// Lists the repeat offenders of a member.
pub(crate) fn list(world: &World, member: &Country) -> Vec<RepeatOffender> {
    let entries = offenders(world, member).map(|(role, operator, irregular_per_mille)| {
        RepeatOffender { role, identifier: operator.identifier.clone(), irregular_per_mille }
    });
    entries.collect()
}
