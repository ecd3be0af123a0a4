//! The contracts of notarized records: a few records of a few members, and everything that can be
//! done to them.

use control_results::ControlResults;
use minicbor::Encode;
use precinto_protocol::{
    cbor,
    hash::Hash,
    records::{
        Agree, Annotation, Category, ControlFacts, Correct, Finding, HistoryQuery, Licence,
        ListQuery, Modality, Month, Nature, Notarize, RecordId, RecordQuery, ReferenceFacts,
        TaggedQuery, Withdraw, WithdrawalReason,
    },
};
use reference_data::ReferenceData;

use super::{MEMBERS, Step, compare};
use crate::choices::Choices;

/// The first byte chooses the contract.
pub(crate) fn records(bytes: &[u8]) {
    let Some((first, rest)) = bytes.split_first() else { return };
    match first % 2 {
        0 => compare::<ControlResults>(
            "control-results",
            rest,
            |_| {},
            |choices, _| step(choices, control),
        ),
        _ => compare::<ReferenceData>(
            "reference-data",
            rest,
            |_| {},
            |choices, _| step(choices, reference),
        ),
    }
}

fn step<F: Encode<()>>(choices: &mut Choices<'_>, facts: impl Fn(&mut Choices<'_>) -> F) -> Step {
    let id = id(choices);
    let (method, args) = match choices.below(8) {
        0..2 => ("notarize", cbor::encode(&stated(choices, id, facts))),
        2..5 => {
            let supersedes = choices.below(5) as u32;
            let version = stated(choices, id, facts);
            ("correct", cbor::encode(&Correct { supersedes, version }))
        }
        5 => {
            let reason = choices.one(WithdrawalReason::ALL);
            ("withdraw", cbor::encode(&Withdraw { id, reason, approved_by: None }))
        }
        6 if choices.below(2) == 0 => {
            let member = choices.one(&MEMBERS).into();
            let commitment = Hash([choices.below(8) as u8; 32]);
            ("agree", cbor::encode(&Agree { member, id, commitment }))
        }
        _ => return asking(choices, id),
    };
    Step { method, args, query: false }
}

fn stated<F>(
    choices: &mut Choices<'_>,
    id: RecordId,
    facts: impl Fn(&mut Choices<'_>) -> F,
) -> Notarize<F> {
    let mut tags = choices.list(9, tag);
    // Usually sort and deduplicate the list, as the contract requires.
    if choices.below(8) != 7 {
        tags.sort();
        tags.dedup();
    }
    let commitment = Hash([choices.below(8) as u8; 32]);
    Notarize { id, commitment, schema: Hash::ZERO, tags, facts: facts(choices), approved_by: None }
}

fn asking(choices: &mut Choices<'_>, id: RecordId) -> Step {
    let member: String = choices.one(&MEMBERS).into();
    let limit = choices.one(&[1, 2, 100, 0, u32::MAX]);
    let (method, args) = match choices.below(4) {
        0 => ("record", cbor::encode(&RecordQuery { member, id })),
        1 => {
            let from = choices.below(4) as u64;
            ("history", cbor::encode(&HistoryQuery { member, id, from }))
        }
        2 => {
            let tag = tag(choices);
            let member = choices.option(|_| member);
            let after = choices.bytes(40);
            ("tagged", cbor::encode(&TaggedQuery { tag, member, after, limit }))
        }
        _ => {
            let member = choices.option(|_| member);
            ("list", cbor::encode(&ListQuery { member, after: choices.bytes(40), limit }))
        }
    };
    Step { method, args, query: true }
}

fn id(choices: &mut Choices<'_>) -> RecordId {
    RecordId([choices.below(2) as u8; 16])
}

fn tag(choices: &mut Choices<'_>) -> Hash {
    Hash([choices.below(12) as u8; 32])
}

fn categories(choices: &mut Choices<'_>) -> Vec<Category> {
    choices.list(2, |choices| choices.one(Category::ALL))
}

fn control(choices: &mut Choices<'_>) -> ControlFacts {
    ControlFacts {
        month: Month(choices.one(&[2025 * 12, Month::FIRST.0, 2026 * 12 + 1, 0, u32::MAX])),
        finding: choices.one(Finding::ALL),
        chapter: choices.one(&[0, 24, 97, 77, 98]),
        categories: categories(choices),
    }
}

fn reference(choices: &mut Choices<'_>) -> ReferenceFacts {
    ReferenceFacts {
        modality: choices.one(Modality::ALL),
        nature: choices.one(Nature::ALL),
        images: choices.one(&[1, 300, 0]),
        categories: categories(choices),
        annotation: choices.one(Annotation::ALL),
        licence: choices.one(Licence::ALL),
    }
}
