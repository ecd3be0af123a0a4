//! Describes lost transactions for the officers who must repeat them.

use std::collections::BTreeSet;

use precinto_core::cuts::{Loss, LostTransaction};
use precinto_protocol::{
    aeo::{
        Action, Alias, Authorization, Date, Mra, PendingAction, Transition,
        withholding::Withholding,
    },
    agreements::{Agreement, erasure::erased_record},
    cbor,
    documents::DocumentChange,
    outcome::{Event, Outcome},
    records::WithdrawalReason,
};
use precinto_records::{NOTARIZED_TYPES, contract, decode_version};

/// The events, besides all withdrawals, whose loss gives a benefit or an access back.
const URGENT_TOPICS: [&str; 16] = [
    "aeo.alias-retired",
    "aeo.annulled",
    "aeo.mra-left",
    "aeo.proposed",
    "aeo.revoked",
    "aeo.suspended",
    "aeo.withheld",
    "agreements.copies-erased",
    "agreements.erasure-ordered",
    "agreements.hold-changed",
    "agreements.left",
    "agreements.suspended",
    "documents.replaced",
    "documents.revoked",
    "governance.identity",
    "models.retired",
];

/// The sections of the list, in their order.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Section {
    Urgent,
    Other,
    Declared,
    Rejected,
}

const HEADINGS: [(Section, &str); 4] = [
    (
        Section::Urgent,
        "Repeat these first: suspensions, revocations, withholdings, withdrawn consents, erasures, \
         ended agreements and changes of keys, each with the other changes of its subject",
    ),
    (Section::Other, "Other transactions"),
    (Section::Declared, "The nodes' declarations of erasure, which no officer repeats"),
    (Section::Rejected, "Rejected transactions, which had no effect"),
];

/// Returns a transaction's section. All changes of an urgent subject stay together and in order: a
/// suspension cannot be repeated before its certification, and a later change may undo it.
fn section(transaction: &LostTransaction, urgent_subjects: &BTreeSet<String>) -> Section {
    let has_urgent_subject =
        |it: &Event| subject(it).is_some_and(|it| urgent_subjects.contains(&it));
    let is_declaration =
        |it: &Event| it.contract == "agreements" && it.topic.ends_with("destroyed");
    match transaction.record.as_ref().map(|it| &it.outcome) {
        Some(Outcome::Rejected { .. }) => Section::Rejected,
        _ if transaction.events.iter().any(is_urgent) => Section::Urgent,
        _ if transaction.events.iter().any(is_declaration) => Section::Declared,
        _ if transaction.events.iter().any(has_urgent_subject) => Section::Urgent,
        _ => Section::Other,
    }
}

fn subject(event: &Event) -> Option<String> {
    subject_and_reason(event).map(|(subject, _)| subject)
}

fn is_urgent(event: &Event) -> bool {
    if event.topic == "aeo.amended" {
        let transition = cbor::decode::<Transition>(&event.payload);
        return transition.is_ok_and(|it| !it.authorization.terms.consent);
    }
    event.topic.ends_with(".withdrawn") || URGENT_TOPICS.contains(&&*event.topic)
}

/// Returns the summary and the whole list. The summary names no operator and no record, because
/// every account can read it.
pub(super) fn describe(epoch: u64, loss: &Loss) -> (String, String) {
    let events = loss.transactions.iter().flat_map(|it| &it.events);
    let urgent_subjects =
        BTreeSet::from_iter(events.filter(|it| is_urgent(it)).filter_map(subject));
    let sections = Vec::from_iter(loss.transactions.iter().map(|it| section(it, &urgent_subjects)));
    let of_section = |wanted| {
        loss.transactions.iter().zip(&sections).filter(move |it| *it.1 == wanted).map(|it| it.0)
    };
    let mut summary = format!(
        "the recovery that started epoch {epoch} discarded transactions that this node held: {} in \
         all, and {} urgent",
        loss.transactions.len(),
        of_section(Section::Urgent).count()
    );
    if loss.unknown_blocks > 0 {
        summary += &format!(". The content of {} blocks is unknown", loss.unknown_blocks);
    }
    let mut text = format!(
        "T{}.\nEach member repeats its own transactions, section by section. All times are UTC.\n\
         An amendment shows the resulting terms. A line after a scheduled change may be its cancellation: repeat it as it stands.\n\
         The column OPERATOR of `precinto aeo list` has the start of each firm's tag.\n\
         Take unpublished identifiers, private records and the grounds of withholdings from your own files.\n",
        &summary[1..]
    );
    for (wanted, heading) in HEADINGS {
        let lines = Vec::from_iter(of_section(wanted).map(line));
        if !lines.is_empty() {
            text += &format!("\n{heading}:\n{}", lines.concat());
        }
    }
    (summary, text)
}

fn line(transaction: &LostTransaction) -> String {
    let LostTransaction { id, contract, method, record, events } = transaction;
    let origin = record.as_ref().map(|it| format!("{} {}", time(it.time_ms), it.member));
    let origin = origin.unwrap_or("never executed".into());
    let effects = match events.is_empty() {
        true => format!("a call of {contract}.{method}"),
        false => Vec::from_iter(events.iter().map(effect)).join("; "),
    };
    let line = format!("  {origin}: {effects} [transaction {id}]");
    line.replace(char::is_control, "\u{fffd}") + "\n"
}

fn time(time_ms: u64) -> String {
    let seconds = time_ms / 1000 % 86_400;
    let day = Date::of_ms(time_ms);
    format!("{day}T{:02}:{:02}:{:02}Z", seconds / 3600, seconds / 60 % 60, seconds % 60)
}

/// Describes an event by its subject, its change and its reason.
fn effect(event: &Event) -> String {
    let change = event.topic.split_once('.').map_or("", |it| it.1).replace('-', " ");
    match subject_and_reason(event) {
        Some((subject, None)) => format!("{subject}: {change}"),
        Some((subject, Some(reason))) => format!("{subject}: {change} ({reason})"),
        None => format!("{}: {change}", event.contract),
    }
}

fn subject_and_reason(event: &Event) -> Option<(String, Option<String>)> {
    let payload = &event.payload;
    let with_reference = |class: String, reference: &str| match reference {
        "" => class,
        reference => format!("{class}, reference {reference}"),
    };
    let is_record = |it: &_| contract(*it) == Some(&event.contract);
    if let Some(record_type) = NOTARIZED_TYPES.into_iter().find(is_record) {
        let version = decode_version(record_type, payload).ok()?;
        let reason = version.withdrawn.map(|reason| match reason {
            WithdrawalReason::Rights => format!("{reason}, so it was erased"),
            reason => reason.to_string(),
        });
        return Some((format!("{} {}", record_type.name(), version.id), reason));
    }
    if let Ok(Some((record, _))) = erased_record(&event.topic, payload) {
        let subject = format!("{} {} of {}", record.record_type.name(), record.id, record.owner);
        return Some((subject, None));
    }
    Some(match (&*event.contract, &*event.topic) {
        (_, "aeo.withheld" | "aeo.lifted") => {
            let decision: Withholding = cbor::decode(payload).ok()?;
            // The class and the reference on the ledger are placeholders for the private grounds.
            let kind =
                if decision.is_automatic() { "automatic, for a linked operator, " } else { "" };
            let reason = format!("{kind}effective {}", time(decision.effective_ms));
            (format!("benefits of the operator with the tag {}", decision.operator), Some(reason))
        }
        (_, "aeo.proposed" | "aeo.declined") => {
            let pending: PendingAction = cbor::decode(payload).ok()?;
            let mut parts = vec![pending.action.to_string()];
            parts.push(with_reference(pending.class.to_string(), &pending.reference));
            parts.extend(pending.effective_ms.map(|it| format!("effective {}", time(it))));
            (format!("authorization {}", pending.number), Some(parts.join(", ")))
        }
        (_, "aeo.alias-declared" | "aeo.alias-retired") => {
            let alias: Alias = cbor::decode(payload).ok()?;
            (format!("operator with the tag {}", alias.operator), None)
        }
        (_, "aeo.mra-proposed" | "aeo.mra-accepted" | "aeo.mra-left") => {
            (format!("arrangement {}", cbor::decode::<Mra>(payload).ok()?.id), None)
        }
        ("aeo", _) => {
            let transition: Transition = cbor::decode(payload).ok()?;
            let Transition { action, effective_ms, class, reference, authorization, .. } =
                transition;
            let mut parts =
                Vec::from_iter(class.map(|it| with_reference(it.to_string(), &reference)));
            if matches!(action, Action::Certify | Action::Amend) {
                parts.push(terms(&authorization));
            }
            // A certification takes effect on its first day.
            if action != Action::Certify {
                parts.push(format!("effective {}", time(effective_ms)));
            }
            (format!("authorization {}", authorization.number), Some(parts.join(", ")))
        }
        ("agreements", _) => {
            (format!("agreement {}", cbor::decode::<Agreement>(payload).ok()?.id), None)
        }
        ("documents", _) => {
            let document = cbor::decode::<DocumentChange>(payload).ok()?.document;
            let subject = format!("{} with the digest {}", document.kind, document.digest);
            (subject, document.reason.map(|it| it.to_string()))
        }
        _ => return None,
    })
}

/// Describes the terms that an officer must enter again.
fn terms(Authorization { valid_from, terms, .. }: &Authorization) -> String {
    let identifier = terms.identifier.iter().map(|it| format!("{} {}", it.scheme, it.value));
    let types = terms.types.iter().map(ToString::to_string);
    let roles = terms.roles.iter().map(ToString::to_string);
    let mut parts = Vec::from_iter(identifier.chain(types).chain(roles));
    parts.push(format!("from {valid_from}"));
    parts.extend(terms.valid_until.map(|it| format!("until {it}")));
    parts.push(if terms.consent { "with consent" } else { "without consent" }.into());
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        aeo::{AeoStatus, AeoType, Person, ReasonClass, SupplyChainRole, Terms},
        hash::Hash,
        identity::KeyId,
        transaction::TransactionId,
    };

    use super::*;

    fn transaction(topic: Option<&str>) -> LostTransaction {
        let event = |topic: &str| Event {
            contract: "seals".into(),
            topic: topic.into(),
            payload: Vec::new(),
        };
        LostTransaction {
            id: TransactionId(Hash::ZERO),
            contract: "seals".into(),
            method: "fit".into(),
            record: None,
            events: topic.map(event).into_iter().collect(),
        }
    }

    #[test]
    fn urgent_transactions_come_first_and_unknown_ones_are_still_listed() {
        let transactions = [None, Some("seals.broken\u{1b}"), Some("seals.withdrawn")];
        let loss = Loss { transactions: transactions.map(transaction).into(), unknown_blocks: 0 };
        let (summary, text) = describe(1, &loss);
        assert!(summary.ends_with("3 in all, and 1 urgent"), "{summary}");
        let effects = text.lines().filter_map(|it| it.split_once("executed: ")?.1.split_once(" ["));
        assert_eq!(
            Vec::from_iter(effects.map(|it| it.0)),
            ["seals: withdrawn", "a call of seals.fit", "seals: broken\u{fffd}"]
        );
    }

    #[test]
    fn a_withholding_does_not_show_its_placeholders_as_grounds() {
        let decision = Withholding {
            operator: Hash::ZERO,
            party: "br-rfb".into(),
            is_withheld: true,
            effective_ms: 0,
            class: ReasonClass::Examination,
            reference: "not-published/c4e7eb117367a1fe".into(),
            result: None,
            by: Person { key_id: KeyId(Hash::ZERO), pseudonym: None },
        };
        let payload = cbor::encode(&decision);
        let effect =
            effect(&Event { contract: "aeo".into(), topic: "aeo.withheld".into(), payload });
        assert!(effect.ends_with(": withheld (effective 1970-01-01T00:00:00Z)"), "{effect}");
    }

    #[test]
    fn an_amendment_shows_its_terms_and_is_urgent_without_consent() {
        let amendment = |consent| {
            let terms = Terms {
                types: vec![AeoType::ALL[0]],
                roles: vec![SupplyChainRole::ALL[0]],
                valid_until: None,
                consent,
                identifier: None,
                record: None,
            };
            let authorization = Authorization {
                operator: Hash::ZERO,
                member: "uy-dna".into(),
                number: "UY-4".into(),
                valid_from: Date::of_ms(0),
                terms,
                status: AeoStatus::Valid,
                effective_ms: 0,
                recorded_ms: 0,
                terms_ms: 0,
            };
            let transition = Transition {
                action: Action::Amend,
                effective_ms: 90_000_000,
                class: None,
                reference: String::new(),
                proposed_by: None,
                by: Person { key_id: KeyId(Hash::ZERO), pseudonym: None },
                authorization,
            };
            let payload = cbor::encode(&transition);
            Event { contract: "aeo".into(), topic: "aeo.amended".into(), payload }
        };
        assert_eq!([true, false].map(|it| is_urgent(&amendment(it))), [false, true]);
        let lost =
            |consent| LostTransaction { events: vec![amendment(consent)], ..transaction(None) };
        let loss = Loss { transactions: vec![lost(true), lost(false)], unknown_blocks: 0 };
        assert!(describe(1, &loss).0.ends_with("2 urgent"), "a subject's changes stay together");
        let effect = effect(&amendment(false));
        assert!(effect.starts_with("authorization UY-4: amended (AEO"), "{effect}");
        assert!(
            effect.ends_with("from 1970-01-01, without consent, effective 1970-01-02T01:00:00Z)"),
            "{effect}"
        );
    }
}
