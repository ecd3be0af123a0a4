//! Finds a person or a firm in the member's own decisions: in watch lists, and in the grounds of
//! withholdings.

use std::collections::BTreeSet;

use precinto_member::{
    check::RegisterReader,
    withholdings::{
        extender::NameRequirement,
        grounds::{self, GroundsLocation},
    },
};
use precinto_protocol::{aeo::AsOf, hash::Hash};
use precinto_register::{Firm, Mention};
use precinto_wire::mentions::{MentioningGrounds, MentioningWatchList};
use serde_json::json;

use crate::{
    access::auth::Caller, error::ApiError, routes::register::watch::read_firms, state::AppState,
};

/// Returns each watch list that has one of the `firms` or their branches, or a matching identifier.
pub(super) async fn in_watch_lists(
    state: &AppState,
    caller: &Caller,
    firms: &[Firm],
    query: &Mention,
) -> Result<Vec<MentioningWatchList>, ApiError> {
    let party = state.node.member();
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Required).await?;
    let (reader, tags) =
        reader.for_each(firms, |checker, firm| checker.tags_with_branches(firm, &party)).await?;
    drop(reader);
    let tags = BTreeSet::from_iter(tags.iter().flatten().map(Hash::to_hex));
    let mut lists = Vec::new();
    for account in state.member.watch_lists.accounts() {
        let watch = state.member.watch_lists.read(&account);
        let mut operators = &watch.operators & &tags;
        let mut identifiers = Vec::new();
        for firm in read_firms(state, watch.firms).await? {
            let Some(identifier) = firm.identifier else { continue };
            let (scheme, value) = identifier.split_once(' ').unwrap_or_default();
            let is_mentioned =
                !query.matching_pointers(&json!({ "scheme": scheme, "value": value })).is_empty();
            if is_mentioned || operators.contains(&firm.operator) {
                operators.insert(firm.operator);
                identifiers.push(identifier);
            }
        }
        if !operators.is_empty() {
            lists.push(MentioningWatchList {
                account,
                operators: operators.into_iter().collect(),
                identifiers,
            });
        }
    }
    Ok(lists)
}

/// Returns the member's withholding decisions whose reference matches, on whichever firm they are.
pub(super) async fn in_grounds(
    state: &AppState,
    caller: &Caller,
    query: &Mention,
) -> Result<Vec<MentioningGrounds>, ApiError> {
    let party = state.node.member();
    let removals = state.member.extender.recorded_removals().await?;
    let mut entries = Vec::from_iter(removals.withholdings().logs().flatten());
    entries.retain(|entry| {
        let (location, reference) = grounds::locate(&entry.decision);
        entry.decision.party == party
            && location != GroundsLocation::Unavailable
            && !query.matching_pointers(&json!({ "reference": reference })).is_empty()
    });
    let reader = RegisterReader::new(&state.member, caller, NameRequirement::Unneeded).await?;
    let time_ms = reader.register.state().time_ms;
    let now = AsOf { effective_ms: time_ms, recorded_ms: time_ms };
    let mut mentions = Vec::new();
    for entry in entries {
        let (location, reference) = grounds::locate(&entry.decision);
        let held = reader.register.operator_authorizations_at(&entry.decision.operator, now);
        let authorization =
            held.into_iter().map(|it| it.authorization).find(|it| it.member != party);
        let (issuer, number) = authorization.map(|it| (it.member, it.number)).unzip();
        mentions.push(MentioningGrounds {
            operator: entry.decision.operator.to_hex(),
            issuer,
            number,
            reference: reference.into(),
            recorded_ms: entry.recorded_ms,
            erasable: location == GroundsLocation::Private,
        });
    }
    Ok(mentions)
}
