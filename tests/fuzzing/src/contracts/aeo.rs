//! The contract `aeo`: a few operators, numbers, members and arrangements, and everything that can
//! be done to them.

use ::aeo::Aeo;
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::{
        AcceptMra, AeoType, AliasMode, Amend, AsOf, BenefitQuery, Certify, ChangeStatus, DAY_MS,
        Date, Decide, DeclareAlias, LeaveMra, MraTerms, PairActivation, ProposeMra,
        PublicIdentifier, ReasonClass, RetireAlias, Standing, SupplyChainRole, Terms,
        query::{
            AliasesQuery, FindQuery, HistoryQuery, ListFilter, ListQuery, MraQuery, MrasQuery,
            NumberQuery, PendingQuery,
        },
    },
    cbor,
    hash::{Hash, tagged},
    transaction::TransactionId,
};

use super::{MEMBERS, Step, compare};
use crate::choices::Choices;

pub(crate) fn aeo(bytes: &[u8]) {
    compare::<Aeo>("aeo", bytes, |_| {}, step);
}

fn step(choices: &mut Choices<'_>, ledger: &MockLedger) -> Step {
    let now_ms = ledger.time_ms;
    // Half of all steps create data for later queries.
    match choices.below(4) {
        0 => granting(choices, now_ms),
        1 => changing(choices, now_ms, ledger.height()),
        2 => arranging(choices, now_ms),
        _ => asking(choices, now_ms),
    }
}

fn call(method: &'static str, args: &impl minicbor::Encode<()>) -> Step {
    Step { method, args: cbor::encode(args), query: false }
}

fn query(method: &'static str, args: &impl minicbor::Encode<()>) -> Step {
    Step { method, args: cbor::encode(args), query: true }
}

fn granting(choices: &mut Choices<'_>, now_ms: u64) -> Step {
    let operator = operator(choices);
    let number = number(choices);
    match choices.below(3) {
        0 | 1 => {
            let valid_from = date(choices, now_ms);
            call(
                "certify",
                &Certify { operator, number, valid_from, terms: terms(choices, now_ms) },
            )
        }
        _ => {
            let effective_ms = effective(choices, now_ms);
            let terms = terms(choices, now_ms);
            call("amend", &Amend { operator, number, effective_ms, terms })
        }
    }
}

fn changing(choices: &mut Choices<'_>, now_ms: u64, height: u64) -> Step {
    let number = number(choices);
    if choices.below(4) == 3 {
        // A proposal's id is its transaction's id, which the mock derives from the height.
        let height = height.saturating_sub(choices.below(4) as u64);
        let id = tagged("precinto/test-transaction", &[&height.to_be_bytes()]);
        let decision = Decide { number, proposal: TransactionId(id) };
        return call(choices.one(&["approve", "decline"]), &decision);
    }
    let methods = ["suspend", "reinstate", "withdraw", "revoke", "annul"];
    call(
        choices.one(&methods),
        &ChangeStatus {
            operator: operator(choices),
            number,
            effective_ms: effective(choices, now_ms),
            class: choices.one(ReasonClass::ALL),
            reference: choices.one(&["", "RG-12/2026", "\u{e9}\n"]).repeat(1 + choices.below(20)),
        },
    )
}

fn arranging(choices: &mut Choices<'_>, now_ms: u64) -> Step {
    let id: String = choices.one(&["sur", "norte", "", "Not An Id"]).into();
    match choices.below(6) {
        0 => call(
            "declare-alias",
            &DeclareAlias {
                alias: operator(choices),
                operator: operator(choices),
                mode: choices.one(AliasMode::ALL),
                identifier: choices.option(identifier),
            },
        ),
        1 => call(
            "retire-alias",
            &RetireAlias { alias: operator(choices), operator: operator(choices) },
        ),
        2 | 3 => call("propose-mra", &ProposeMra { id, terms: mra_terms(choices, now_ms) }),
        4 => call("accept-mra", &AcceptMra { id }),
        _ => {
            let effective_ms = effective(choices, now_ms).unwrap_or_default();
            call("leave-mra", &LeaveMra { id, effective_ms })
        }
    }
}

fn asking(choices: &mut Choices<'_>, now_ms: u64) -> Step {
    let as_of = choices.option(|choices| AsOf {
        effective_ms: effective(choices, now_ms).unwrap_or(now_ms),
        recorded_ms: effective(choices, now_ms).unwrap_or(now_ms),
    });
    let limit = choices.one(&[1, 2, 100, 0, u32::MAX]);
    match choices.below(9) {
        0 => query(
            "find",
            &FindQuery { tag: operator(choices), viewer: choices.option(member), as_of },
        ),
        1 => query(
            "number",
            &NumberQuery { member: member(choices), number: number(choices), as_of },
        ),
        2 => query(
            "history",
            &HistoryQuery {
                operator: operator(choices),
                member: member(choices),
                number: number(choices),
                from: choices.below(4) as u64,
            },
        ),
        3 => query(
            "list",
            &ListQuery { filter: filter(choices, now_ms), as_of, after: choices.bytes(40), limit },
        ),
        4 => query("aliases", &AliasesQuery { operator: operator(choices) }),
        5 => query(
            "pending",
            &PendingQuery { member: member(choices), after: choices.bytes(40), limit },
        ),
        6 => query("mra", &MraQuery { id: "sur".into() }),
        7 => query("mras", &MrasQuery { after: choices.one(&["", "n", "sur"]).into(), limit }),
        _ => query(
            "benefit",
            &BenefitQuery {
                mra: choices.one(&["sur", "norte"]).into(),
                member: member(choices),
                partner: member(choices),
                tag: operator(choices),
                aeo_type: choices.one(AeoType::ALL),
                role: choices.one(SupplyChainRole::ALL),
                as_of,
            },
        ),
    }
}

fn operator(choices: &mut Choices<'_>) -> Hash {
    Hash([choices.below(3) as u8; 32])
}

fn number(choices: &mut Choices<'_>) -> String {
    choices.one(&["1", "2", "UY-AEO-7", "", "a number that is too long"]).into()
}

fn member(choices: &mut Choices<'_>) -> String {
    choices.one(&MEMBERS).into()
}

fn identifier(choices: &mut Choices<'_>) -> PublicIdentifier {
    let scheme = choices.one(&["uy-rut", "br-cnpj", "lei", "no-scheme"]).into();
    let value = choices.one(&["214033020011", "11222333000181", "", "12"]).into();
    PublicIdentifier { scheme, value }
}

fn date(choices: &mut Choices<'_>, now_ms: u64) -> Date {
    match choices.below(5) {
        0 => Date::of_ms(now_ms),
        1 => Date::of_ms(now_ms + 400 * DAY_MS),
        2 => Date::of_ms(now_ms - 400 * DAY_MS),
        3 => Date::LAST,
        _ => Date(choices.any()),
    }
}

/// Returns no time, or a time at or around ledger time.
fn effective(choices: &mut Choices<'_>, now_ms: u64) -> Option<u64> {
    match choices.below(6) {
        0 => None,
        1 => Some(now_ms),
        2 => Some(now_ms - 1_000),
        3 => Some(now_ms - 30 * DAY_MS),
        4 => Some(now_ms + 5_000),
        _ => Some(choices.any()),
    }
}

fn terms(choices: &mut Choices<'_>, now_ms: u64) -> Terms {
    Terms {
        types: choices.list(2, |choices| choices.one(AeoType::ALL)),
        roles: choices.list(2, |choices| choices.one(SupplyChainRole::ALL)),
        valid_until: choices.option(|choices| date(choices, now_ms)),
        consent: choices.any(),
        identifier: choices.option(identifier),
        record: choices.option(|_| Hash([9; 32])),
    }
}

fn mra_terms(choices: &mut Choices<'_>, now_ms: u64) -> MraTerms {
    let mut parties = choices.list(3, member);
    // Usually sort and deduplicate the list, as the contract requires.
    if choices.below(4) != 3 {
        parties.sort();
        parties.dedup();
    }
    MraTerms {
        parties,
        types: choices.list(2, |choices| choices.one(AeoType::ALL)),
        roles: choices.list(2, |choices| choices.one(SupplyChainRole::ALL)),
        needs_consent: choices.any(),
        valid_from: date(choices, now_ms),
        valid_until: choices.option(|choices| date(choices, now_ms)),
        activations: choices.list(2, |choices| PairActivation {
            a: member(choices),
            b: member(choices),
            from: date(choices, now_ms),
        }),
        text: choices.option(|_| Hash([8; 32])),
    }
}

fn filter(choices: &mut Choices<'_>, now_ms: u64) -> ListFilter {
    ListFilter {
        member: choices.option(member),
        standing: choices.option(|choices| choices.one(Standing::ALL)),
        aeo_type: choices.option(|choices| choices.one(AeoType::ALL)),
        role: choices.option(|choices| choices.one(SupplyChainRole::ALL)),
        mra: choices.option(|choices| choices.one(&["sur", "norte"]).into()),
        ends_by: choices.option(|choices| date(choices, now_ms)),
    }
}
