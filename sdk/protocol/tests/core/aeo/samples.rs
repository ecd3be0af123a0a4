//! An operator of Uruguay, an arrangement and decisions of Brazil. Days count from 1970-01-01.

use precinto_protocol::{
    aeo::{
        Action, AeoStatus, AeoType, AsOf, Authorization, Date, Mra, MraTerms, Person, ReasonClass,
        SupplyChainRole, Terms, Transition,
        mra::Acceptance,
        standing::Recorded,
        withholding::{RecordedWithholding, Withholding},
    },
    governance::FormerMember,
    hash::Hash,
    identity::KeyId,
    records::RecordId,
    registry::Member,
};

pub(super) const OPERATOR: Hash = Hash([5; 32]);
/// A tag that sorts before [`OPERATOR`].
pub(super) const LOWER: Hash = Hash([1; 32]);
/// A tag that sorts after [`OPERATOR`].
pub(super) const HIGHER: Hash = Hash([9; 32]);

const OFFICER: Person = Person { key_id: KeyId(Hash([7; 32])), pseudonym: None };

/// Returns the first millisecond of a day.
pub(crate) const fn day(number: u64) -> u64 {
    number * 86_400_000
}

pub(super) fn at(time_ms: u64) -> AsOf {
    AsOf { effective_ms: time_ms, recorded_ms: time_ms }
}

pub(crate) fn removed(member: &str, removed_ms: u64) -> FormerMember {
    let member =
        Member { id: member.into(), name: member.into(), country: "XX".into(), root_key: [9; 32] };
    FormerMember { member, removed_ms }
}

/// An exporter's AEOS authorization for the days 10 to 49, recorded on day 5.
pub(super) fn authorization() -> Authorization {
    Authorization {
        operator: OPERATOR,
        member: "uy".into(),
        number: "UY-1".into(),
        valid_from: Date(10),
        terms: Terms {
            types: vec![AeoType::S],
            roles: vec![SupplyChainRole::Exporter],
            valid_until: Some(Date(49)),
            consent: true,
            identifier: None,
            record: None,
        },
        status: AeoStatus::Valid,
        effective_ms: day(10),
        recorded_ms: day(5),
        terms_ms: day(10),
    }
}

/// An arrangement for the days 4 to 89, which its parties accepted on the days 1, 2 and 3.
pub(super) fn arrangement() -> Mra {
    let accepted =
        |(member, on): (&str, u64)| Acceptance { member: member.into(), accepted_ms: day(on) };
    Mra {
        id: "south".into(),
        terms: MraTerms {
            parties: ["br", "cl", "uy"].map(Into::into).into(),
            types: vec![AeoType::S],
            roles: vec![SupplyChainRole::Importer, SupplyChainRole::Exporter],
            needs_consent: true,
            valid_from: Date(4),
            valid_until: Some(Date(89)),
            activations: Vec::new(),
            text: None,
        },
        proposed_by: "uy".into(),
        acceptances: [("uy", 1), ("br", 2), ("cl", 3)].map(accepted).into(),
        departures: Vec::new(),
    }
}

/// Brazil's decision to withhold, recorded when it takes effect.
pub(super) fn withheld(operator: Hash, time_ms: u64) -> RecordedWithholding {
    let decision = Withholding {
        operator,
        party: "br".into(),
        is_withheld: true,
        effective_ms: time_ms,
        class: ReasonClass::Security,
        reference: "RES-7".into(),
        result: Some(RecordId([7; 16])),
        by: OFFICER,
    };
    RecordedWithholding { recorded_ms: time_ms, decision, is_implied: false }
}

/// Brazil's decision to lift, recorded when it takes effect.
pub(super) fn lifted(operator: Hash, time_ms: u64) -> RecordedWithholding {
    let mut entry = withheld(operator, time_ms);
    entry.decision.is_withheld = false;
    entry
}

/// The change that a transition makes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Change {
    Status(AeoStatus),
    Consent(bool),
    LastDay(u32),
    /// The first and the last day.
    Validity(u32, u32),
}

/// The grant of [`authorization`], followed by changes with their recorded and effective times.
pub(super) fn history(changes: &[(u64, u64, Change)]) -> Vec<Recorded> {
    let recorded = |action, effective_ms, authorization: &Authorization| Recorded {
        recorded_ms: authorization.recorded_ms,
        transition: Transition {
            action,
            effective_ms,
            class: None,
            reference: String::new(),
            proposed_by: None,
            by: OFFICER,
            authorization: authorization.clone(),
        },
    };
    let mut current = authorization();
    let mut history = vec![recorded(Action::Certify, day(10), &current)];
    for &(recorded_ms, effective_ms, change) in changes {
        current.recorded_ms = recorded_ms;
        match change {
            Change::Status(status) => current.status = status,
            Change::Consent(consent) => current.terms.consent = consent,
            Change::LastDay(last) => current.terms.valid_until = Some(Date(last)),
            Change::Validity(first, last) => {
                current.valid_from = Date(first);
                current.terms.valid_until = Some(Date(last));
            }
        }
        let action = match change {
            Change::Status(AeoStatus::Valid) => Action::Reinstate,
            Change::Status(AeoStatus::Suspended) => Action::Suspend,
            Change::Status(AeoStatus::Revoked) => Action::Revoke,
            Change::Status(AeoStatus::Withdrawn) => Action::Withdraw,
            Change::Status(AeoStatus::Annulled) => Action::Annul,
            _ => Action::Amend,
        };
        match action {
            Action::Amend => current.terms_ms = effective_ms,
            _ => current.effective_ms = effective_ms,
        }
        history.push(recorded(action, effective_ms, &current));
    }
    history
}
