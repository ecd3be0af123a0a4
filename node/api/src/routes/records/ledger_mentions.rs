//! Collects the ledger's entries about the firms that match a data subject's request: their
//! authorizations, and the withholdings of their benefits.

use std::collections::BTreeSet;

use precinto_member::{
    check::RegisterReader,
    withholdings::{
        extender::NameRequirement,
        grounds::{self, GroundsLocation},
    },
};
use precinto_protocol::{
    aeo::{AsOf, Authorization, CONTRACT, HISTORY, Transition, withholding::RecordedWithholding},
    cbor,
};
use precinto_register::Firm;
use precinto_wire::mentions::{AnswerPart, LedgerMention};

use super::subject_access::{Scope, format_time};
use crate::{access::auth::Caller, error::ApiError, state::AppState};

/// Named values. Each pair fills the columns `item` and `value` of one row in the table that the
/// data subject receives.
type Facts = Vec<(&'static str, String)>;

/// One entry of the ledger.
struct Entry {
    recorded_ms: u64,
    /// The facts that are stored on the ledger.
    public: Facts,
    /// The facts that only this node keeps.
    private: Facts,
}

/// Returns the ledger's entries about `firms` and their branches.
pub(super) async fn find_for_firms(
    state: &AppState,
    caller: &Caller,
    firms: &[Firm],
    scope: &Scope<'_>,
) -> Result<Vec<LedgerMention>, ApiError> {
    if firms.is_empty() {
        return Ok(Vec::new());
    }
    let party = state.node.member();
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Required).await?;
    let (reader, tags) =
        reader.for_each(firms, |checker, firm| checker.tags_with_branches(firm, &party)).await?;
    let tags = BTreeSet::from_iter(tags.iter().flatten());
    let register = &reader.register;
    let time_ms = register.state().time_ms;
    let now = AsOf { effective_ms: time_ms, recorded_ms: time_ms };
    let register_entries = tags.iter().flat_map(|it| register.operator_authorizations_at(it, now));
    let authorizations = Vec::from_iter(register_entries.map(|it| it.authorization));
    drop(reader);
    let mut mentions = Vec::new();
    for authorization in &authorizations {
        mentions.push(authorization_mention(state, authorization, scope).await?);
    }
    let removals = state.member.extender.removals().await?;
    for log in removals.withholdings().logs() {
        let first_decision = &log[0].decision;
        let is_subject_of_log = |authorization: &&Authorization| {
            authorization.operator == first_decision.operator
                && authorization.member != first_decision.party
        };
        mentions.extend(
            authorizations
                .iter()
                .find(is_subject_of_log)
                .map(|authorization| withholding_mention(log, authorization, scope)),
        );
    }
    Ok(mentions)
}

/// Describes every change of an authorization that the ledger has recorded.
async fn authorization_mention(
    state: &AppState,
    authorization: &Authorization,
    scope: &Scope<'_>,
) -> Result<LedgerMention, ApiError> {
    let key = [
        HISTORY,
        authorization.operator.as_bytes(),
        authorization.member.as_bytes(),
        authorization.number.as_bytes(),
    ];
    let (_, mut log) = state.node.record_log(CONTRACT, key.map(<[u8]>::to_vec).into(), 0).await?;
    // `record_log` returns the newest entry first.
    log.reverse();
    let mut entries = Vec::new();
    for entry in log {
        let change: Transition = cbor::decode(&entry.payload)
            .map_err(|error| ApiError::undecodable("the history of an authorization", error))?;
        entries.push(Entry {
            recorded_ms: entry.time_ms,
            public: change_facts(&change),
            private: Vec::new(),
        });
    }
    Ok(build_mention("authorization", &authorization.member, authorization, entries, scope))
}

fn change_facts(change: &Transition) -> Facts {
    let Authorization { valid_from, terms, .. } = &change.authorization;
    let identifier = terms.identifier.as_ref().map(|it| format!("{} {}", it.scheme, it.value));
    vec![
        ("change", change.action.name().into()),
        ("effective", format_time(change.effective_ms)),
        ("reason", change.class.map(|it| it.to_string()).unwrap_or_default()),
        ("reference", change.reference.clone()),
        ("types", Vec::from_iter(terms.types.iter().map(|it| it.name())).join(", ")),
        ("roles", Vec::from_iter(terms.roles.iter().map(|it| it.name())).join(", ")),
        ("valid from", valid_from.to_string()),
        ("valid until", terms.valid_until.map(|it| it.to_string()).unwrap_or_default()),
        ("consent", terms.consent.to_string()),
        ("published identifier", identifier.unwrap_or_default()),
    ]
}

/// Describes one party's withholding decisions on an operator. The grounds can reveal an
/// investigation, so they are included only if `scope.includes_selection` is set.
fn withholding_mention(
    log: &[RecordedWithholding],
    authorization: &Authorization,
    scope: &Scope<'_>,
) -> LedgerMention {
    let mut entries = Vec::new();
    let mut grounds_locations = Vec::new();
    for RecordedWithholding { recorded_ms, decision, .. } in log {
        let action = if decision.is_withheld { "withhold" } else { "lift" };
        let mut public =
            vec![("decision", action.into()), ("effective", format_time(decision.effective_ms))];
        if decision.is_automatic() {
            public.push(("basis", "the decision on a linked operator".into()));
        }
        let mut private = Vec::new();
        let (grounds_location, reference) = grounds::locate(decision);
        if scope.includes_selection && grounds_location != GroundsLocation::Unavailable {
            let facts = if grounds_location == GroundsLocation::Ledger {
                &mut public
            } else {
                &mut private
            };
            facts.push(("reason", decision.class.to_string()));
            facts.push(("reference", reference.into()));
            facts.extend(decision.result.map(|it| ("control result", it.to_string())));
        }
        entries.push(Entry { recorded_ms: *recorded_ms, public, private });
        grounds_locations.push(grounds_location);
    }
    let mut mention =
        build_mention("withholding", &log[0].decision.party, authorization, entries, scope);
    mention.erasable_grounds = grounds_locations.contains(&GroundsLocation::Private);
    mention.permanent_grounds = grounds_locations.contains(&GroundsLocation::Ledger);
    if !scope.includes_selection
        && grounds_locations.iter().any(|it| *it != GroundsLocation::Unavailable)
    {
        mention.answer.left_out.get_or_insert_with(|| "selection".into());
    }
    mention
}

fn build_mention(
    kind: &'static str,
    member: &str,
    authorization: &Authorization,
    entries: Vec<Entry>,
    scope: &Scope<'_>,
) -> LedgerMention {
    let mut rows = Vec::new();
    for (version, entry) in (1u32..).zip(&entries) {
        for (storage, facts) in [("ledger", &entry.public), ("private", &entry.private)] {
            let leading_cells = [
                kind,
                member,
                &authorization.number,
                &version.to_string(),
                storage,
                &format_time(entry.recorded_ms),
            ];
            let leading_cells = leading_cells.map(str::to_owned);
            let nonempty_facts = facts.iter().filter(|(_, value)| !value.is_empty());
            rows.extend(nonempty_facts.map(|(item, value)| {
                [&leading_cells[..], &[(*item).into(), value.clone()]].concat()
            }));
        }
    }
    let is_included = scope.includes(member);
    LedgerMention {
        kind: kind.into(),
        member: member.into(),
        issuer: authorization.member.clone(),
        number: authorization.number.clone(),
        entries: entries.len(),
        recorded_ms: entries.last().map_or(0, |it| it.recorded_ms),
        erasable_grounds: false,
        permanent_grounds: false,
        answer: AnswerPart {
            rows: if is_included { rows } else { Vec::new() },
            left_out: (!is_included).then(|| "record".into()),
            onward: Vec::new(),
        },
    }
}
