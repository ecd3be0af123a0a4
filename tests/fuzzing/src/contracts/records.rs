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
use crate::take::Take;

/// The first byte chooses the contract.
pub(crate) fn records(bytes: &[u8]) {
    let Some((first, rest)) = bytes.split_first() else { return };
    match first % 2 {
        0 => compare::<ControlResults>(
            "control-results",
            rest,
            |_| {},
            |take, _| step(take, control),
        ),
        _ => compare::<ReferenceData>(
            "reference-data",
            rest,
            |_| {},
            |take, _| step(take, reference),
        ),
    }
}

fn step<F: Encode<()>>(take: &mut Take<'_>, facts: impl Fn(&mut Take<'_>) -> F) -> Step {
    let id = id(take);
    let (method, args) = match take.below(8) {
        0..2 => ("notarize", cbor::encode(&stated(take, id, facts))),
        2..5 => {
            let supersedes = take.below(5) as u32;
            let version = stated(take, id, facts);
            ("correct", cbor::encode(&Correct { supersedes, version }))
        }
        5 => {
            let reason = take.one(WithdrawalReason::ALL);
            ("withdraw", cbor::encode(&Withdraw { id, reason, approved_by: None }))
        }
        6 if take.below(2) == 0 => {
            let member = take.one(&MEMBERS).into();
            let commitment = Hash([take.below(8) as u8; 32]);
            ("agree", cbor::encode(&Agree { member, id, commitment }))
        }
        _ => return asking(take, id),
    };
    Step { method, args, query: false }
}

fn stated<F>(take: &mut Take<'_>, id: RecordId, facts: impl Fn(&mut Take<'_>) -> F) -> Notarize<F> {
    let mut tags = take.list(9, tag);
    // Usually sort and deduplicate the list, as the contract requires.
    if take.below(8) != 7 {
        tags.sort();
        tags.dedup();
    }
    let commitment = Hash([take.below(8) as u8; 32]);
    Notarize { id, commitment, schema: Hash::ZERO, tags, facts: facts(take), approved_by: None }
}

fn asking(take: &mut Take<'_>, id: RecordId) -> Step {
    let member: String = take.one(&MEMBERS).into();
    let limit = take.one(&[1, 2, 100, 0, u32::MAX]);
    let (method, args) = match take.below(4) {
        0 => ("record", cbor::encode(&RecordQuery { member, id })),
        1 => {
            let from = take.below(4) as u64;
            ("history", cbor::encode(&HistoryQuery { member, id, from }))
        }
        2 => {
            let tag = tag(take);
            let member = take.option(|_| member);
            let after = take.bytes(40);
            ("tagged", cbor::encode(&TaggedQuery { tag, member, after, limit }))
        }
        _ => {
            let member = take.option(|_| member);
            ("list", cbor::encode(&ListQuery { member, after: take.bytes(40), limit }))
        }
    };
    Step { method, args, query: true }
}

fn id(take: &mut Take<'_>) -> RecordId {
    RecordId([take.below(2) as u8; 16])
}

fn tag(take: &mut Take<'_>) -> Hash {
    Hash([take.below(12) as u8; 32])
}

fn categories(take: &mut Take<'_>) -> Vec<Category> {
    take.list(2, |take| take.one(Category::ALL))
}

fn control(take: &mut Take<'_>) -> ControlFacts {
    ControlFacts {
        month: Month(take.one(&[2025 * 12, Month::FIRST.0, 2026 * 12 + 1, 0, u32::MAX])),
        finding: take.one(Finding::ALL),
        chapter: take.one(&[0, 24, 97, 77, 98]),
        categories: categories(take),
    }
}

fn reference(take: &mut Take<'_>) -> ReferenceFacts {
    ReferenceFacts {
        modality: take.one(Modality::ALL),
        nature: take.one(Nature::ALL),
        images: take.one(&[1, 300, 0]),
        categories: categories(take),
        annotation: take.one(Annotation::ALL),
        licence: take.one(Licence::ALL),
    }
}
