//! A new proof verifies from the genesis alone, and shows what its node's state holds at that
//! moment.

use precinto_protocol::{
    identity::NodeId,
    proof::{ProofBundle, RecordValue, Trust},
};

use crate::{Verdict, Violation, ensure};

/// The name in this checker's violations.
pub const CHECKER: &str = "proofs";

/// Checks a node's proof of plain records. `current` has the keys and values that the node would
/// return without a proof.
///
/// # Errors
/// The proof does not verify, or lists other records.
pub fn expect_current(
    node: NodeId,
    genesis: &Trust,
    file: &[u8],
    current: &[(Vec<u8>, Vec<u8>)],
) -> Verdict {
    let invalid = |error| Violation::new(CHECKER, format!("the proof of node {node}: {error}"));
    let bundle = ProofBundle::decode(file).map_err(invalid)?;
    bundle.verify(genesis).map_err(invalid)?;
    let records = bundle.listings().flat_map(|it| it.records());
    let proven = records.map(|it| (it.key.as_bytes(), it.value.clone()));
    let current = current.iter().map(|it| (&it.0[..], RecordValue::Plain(it.1.clone().into())));
    ensure(proven.eq(current), CHECKER, || {
        let height = bundle.head.block.height;
        format!("node {node} proves records of height {height} that differ from its state")
    })
}
