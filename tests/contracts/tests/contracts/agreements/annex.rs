//! The annex of an agreement.

use agreements::{MAX_CLAUSE_BYTES, MAX_CLAUSES};
use precinto_protocol::agreements::annex::{
    Annex, AnnexPage, Clause, ProposeWithAnnex, SignWithAnnex,
};

use super::*;

native_and_wasm!(
    in crate::agreements;
    initials_and_signatures_must_quote_the_annex,
    an_annex_is_checked_and_never_replaced,
);

fn annex(id: &str) -> Annex {
    Annex { id: id.into(), clauses: vec![Clause::schema("control-result/3".into())] }
}

fn code_of<T>(result: Result<T, Failure>) -> String {
    result.map_or_else(|failure| failure.code, |_| "ok".into())
}

fn propose_with(ledger: &mut MockLedger, Annex { id, clauses }: Annex, terms: Terms) -> String {
    let proposal = Propose { id, parties: vec!["br-rfb".into(), "uy-dna".into()], terms };
    let args = ProposeWithAnnex { proposal, clauses };
    code_of(ledger.call(&[signer("uy-dna", &[Role::Supervisor])], "propose", &args))
}

fn sign_quoting(ledger: &mut MockLedger, id: &str, annex: Hash) -> String {
    let args = SignWithAnnex { change: Change { id: id.into() }, annex };
    code_of(ledger.call(&[signer("br-rfb", &[Role::Supervisor])], "sign", &args))
}

fn annexes(ledger: &mut MockLedger) -> Vec<Annex> {
    let page = ledger.query(Annex::QUERY, &ListQuery { after: vec![], limit: 10 }).unwrap();
    minicbor::decode::<AnnexPage>(&page).unwrap().items
}

fn initials_and_signatures_must_quote_the_annex(mut ledger: MockLedger) {
    assert_eq!(propose_with(&mut ledger, annex("pool"), terms()), "ok");
    assert_eq!(change(&mut ledger, "br-rfb", "sign"), code::ANNEX_NOT_QUOTED);
    assert_eq!(sign_quoting(&mut ledger, "pool", annex("other").digest()), code::ANNEX_NOT_QUOTED);
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), Some(Obstacle::NotSigned));
    assert_eq!(sign_quoting(&mut ledger, "pool", annex("pool").digest()), "ok");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), None);
    assert_eq!(change(&mut ledger, "br-rfb", "suspend"), "ok", "an older node can suspend");

    let four_eyes = Terms { two_persons: Some(true), ..terms() };
    assert_eq!(propose_with(&mut ledger, annex("four"), four_eyes), "ok");
    let plain = Change { id: "four".into() };
    let initials = ledger.call(&[signer("br-rfb", &[Role::Supervisor])], "sign", &plain);
    assert_eq!(code_of(initials), code::ANNEX_NOT_QUOTED);

    propose_as(&mut ledger, "plain", &["br-rfb", "uy-dna"], terms()).unwrap();
    assert_eq!(sign_quoting(&mut ledger, "plain", annex("plain").digest()), code::ANNEX_NOT_QUOTED);
}

fn an_annex_is_checked_and_never_replaced(mut ledger: MockLedger) {
    let clauses = |count, bytes| {
        Vec::from_iter((0..count).map(|it: usize| Clause::schema(format!("{it:0bytes$}"))))
    };
    for clauses in [
        Vec::new(),
        clauses(MAX_CLAUSES + 1, 2),
        clauses(1, MAX_CLAUSE_BYTES + 1),
        [clauses(1, 2), clauses(1, 2)].concat(),
        vec![Clause::schema("a b".into())],
        vec![Clause { kind: String::new(), value: "a".into() }],
    ] {
        let annex = Annex { clauses, ..annex("pool") };
        assert_eq!(propose_with(&mut ledger, annex, terms()), "bad-arguments");
    }
    let largest = Annex { clauses: clauses(MAX_CLAUSES, MAX_CLAUSE_BYTES), ..annex("pool") };
    assert_eq!(propose_with(&mut ledger, largest.clone(), terms()), "ok");
    assert_eq!(propose_with(&mut ledger, annex("pool"), terms()), code::AGREEMENT_EXISTS);
    assert_eq!(annexes(&mut ledger), [largest]);
}
