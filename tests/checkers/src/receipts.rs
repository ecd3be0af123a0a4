//! Every active node issues a receipt for a committed transaction of any age, and the receipts
//! verify from the genesis alone.

use std::collections::BTreeSet;

use precinto_protocol::{
    identity::NodeId,
    proof::{Trust, Verifier},
    receipt::SealedStatement,
    transaction::TransactionId,
};

use crate::{Verdict, Violation, ensure};

/// The name in this checker's violations.
pub const CHECKER: &str = "receipts";

/// Checks the file with the receipts of the `active` nodes for the transaction `id`.
///
/// # Errors
/// The file does not verify, has another statement, or lacks a valid receipt from one of the nodes.
pub fn expect_valid(
    id: TransactionId,
    genesis: &Trust,
    file: &[u8],
    active: &BTreeSet<NodeId>,
) -> Verdict {
    let invalid = |error: String| Violation::new(CHECKER, format!("{error}, for {id}"));
    let file = SealedStatement::decode(file).map_err(|it| invalid(it.to_string()))?;
    let attested = Verifier::new(genesis.clone()).receipts(&file);
    let attested = attested.map_err(|it| invalid(it.to_string()))?;
    let signed: BTreeSet<NodeId> = attested.signed.iter().map(|(it, _)| it.node).collect();
    ensure(signed == *active, CHECKER, || {
        format!("of the nodes {active:?}, only {signed:?} have a receipt that counts for {id}")
    })?;
    let found = file.transparent.statement.id();
    ensure(found == id, CHECKER, || format!("the receipts for {id} are about {found}"))
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        checkpoint::Checkpoint,
        hash::Hash,
        keys::SigningKey,
        log::leaf_hash,
        receipt::{Evidence, Receipt, TransparentStatement},
        registry::{Signer, SignerSet},
        statement::{Call, Statement},
    };

    use super::*;

    #[test]
    fn a_missing_receipt_an_unsealed_signer_or_another_statement_is_found() {
        let key = |node: NodeId| SigningKey::from_seed(&[node as u8; 32]);
        let signer =
            |node| Signer { node, member: format!("m{node}"), key: key(node).public().to_bytes() };
        let signers =
            SignerSet { version: 1, attest_members: None, signers: [1, 2, 3].map(signer).into() };
        let genesis = Trust { channel: Hash::ZERO, signers, members: None, pin: None };
        let call = Call {
            channel: Hash::ZERO,
            contract: "probe".into(),
            contract_version: 1,
            method: "set".into(),
            args: vec![0x80],
            nonce: [0; 16],
            expires_ms: 1,
            on_behalf: None,
        };
        let statement = Statement::sign(call, &key(9));
        let id = statement.id();
        let root = leaf_hash(&statement.encode());
        let checkpoint = Checkpoint { genesis: Hash::ZERO, epoch: 0, size: 1, root };
        let check = |id, issuers: &[NodeId], active: [NodeId; 3]| {
            let evidence = || Evidence::Inclusion { index: 0, path: Vec::new() };
            let sign = |node: &NodeId| Receipt::sign(&checkpoint, evidence(), &key(*node));
            let receipts = issuers.iter().map(sign).collect();
            let file = TransparentStatement { statement: statement.clone(), receipts };
            expect_valid(id, &genesis, &file.encode(), &active.into())
        };
        assert_eq!(check(id, &[1, 2, 3], [1, 2, 3]), Ok(()));
        assert!(check(id, &[1, 2], [1, 2, 3]).is_err());
        assert!(check(id, &[1, 2, 4], [1, 2, 4]).is_err());
        assert!(check(id, &[4, 5, 6], [4, 5, 6]).is_err());
        assert!(check(TransactionId(Hash::ZERO), &[1, 2, 3], [1, 2, 3]).is_err());
    }
}
