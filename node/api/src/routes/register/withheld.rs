//! The list of withholdings, with the authorizations that each concerns.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use axum::{Json, extract::State};
use precinto_protocol::{
    aeo::{
        AsOf, Standing, StandingAuthorization,
        withholding::{RecordedWithholding, Withholdings},
    },
    hash::Hash,
    proof::Removals,
};
use precinto_register::{Register, without_repetitions};
use precinto_wire::withholdings::{WithholdingAnswer, WithholdingRow, WithholdingsAnswer};
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use super::{Reader, rows::Rows};
use crate::{
    access::{auth::Caller, reading::Reading},
    error::ApiError,
    extender::Naming,
    grounds::{self, Place},
    http::{
        extract::ApiQuery,
        limits::{DEFAULT_PAGE, MAX_BATCH},
    },
    model::AsKnownExt,
    routes::{
        common::fields::{self, Wrong},
        filters::check_member,
    },
    state::AppState,
};

/// The withholdings to list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct WithholdingsParams {
    /// Only the decisions of this member.
    party: Option<String>,
    /// Only the decisions on the operator with this lookup tag.
    operator: Option<String>,
    /// Only this member's decisions on the other operators that a withholding links with this
    /// lookup tag.
    same_firm: Option<String>,
    /// `true`: also the withholdings that were lifted.
    #[serde(default)]
    lifted: bool,
    /// Pagination cursor: `next` from the previous page. Repeat the other parameters.
    after: Option<String>,
    /// Maximum page size: up to 1000, default 50.
    limit: Option<u32>,
}

/// A party's decisions on an operator, oldest first.
pub(super) type Log<'a> = Cow<'a, [RecordedWithholding]>;

/// Returns all logs. An open extension that the ledger lacks is the last entry of its log.
pub(super) fn logs(all: &Withholdings) -> Vec<Log<'_>> {
    let latest = AsOf { effective_ms: u64::MAX, recorded_ms: u64::MAX };
    let mut logs = BTreeMap::new();
    for log in all.logs() {
        logs.insert((log[0].decision.operator, &log[0].decision.party), Cow::Borrowed(log));
    }
    for first in all.implied().map(|it| &it[0].decision) {
        let deciding = all.deciding(&first.operator, &first.party, latest);
        if let Some(open) = deciding.filter(|it| it.is_implied && it.decision.is_withheld) {
            let log = [all.log(&first.operator, &first.party), std::slice::from_ref(open)].concat();
            logs.insert((first.operator, &first.party), Cow::Owned(log));
        }
    }
    logs.into_values().collect()
}

/// Returns an operator, and those whose withholdings have ever reached it.
fn sources(all: &Withholdings, operator: Hash, party: &str) -> BTreeSet<Hash> {
    let entries = all.implied_for(&operator).chain([all.log(&operator, party)]).flatten();
    entries.filter_map(|it| it.decision.source()).chain([operator]).collect()
}

/// A party's decisions on an operator, with the authorizations that a [`WithholdingRow`] shows.
pub(super) struct Case {
    log: Vec<RecordedWithholding>,
    authorizations: Vec<StandingAuthorization>,
    source: Option<StandingAuthorization>,
}

impl Case {
    /// Looks up the authorizations of a log.
    pub(super) fn of(log: &[RecordedWithholding], register: &Register, now: AsOf) -> Case {
        let last = &log[log.len() - 1].decision;
        let of_partners = |operator: Hash| {
            let mut authorizations = register.of_operator(&operator, now);
            authorizations.retain(|it| it.authorization.member != last.party);
            authorizations.sort_by_key(|it| it.standing != Standing::Valid);
            authorizations
        };
        let source = last.source().and_then(|it| of_partners(it).into_iter().next());
        Case { log: log.to_vec(), authorizations: of_partners(last.operator), source }
    }

    pub(super) fn shown(&self) -> impl Iterator<Item = &StandingAuthorization> {
        self.authorizations.iter().chain(&self.source)
    }

    pub(super) fn row(&self, rows: &Rows) -> WithholdingRow {
        let last = &self.log[self.log.len() - 1];
        let mut earlier = Vec::from_iter(without_repetitions(&self.log));
        // The last entry may be a repetition, and then replaces its original.
        if let Some(at) = earlier.iter().rposition(|it| it.decision == last.decision) {
            earlier.remove(at);
        }
        WithholdingRow {
            last: answer(last),
            earlier: earlier.into_iter().map(answer).collect(),
            authorizations: self.authorizations.iter().map(|it| rows.withheld(it)).collect(),
            source: self.source.as_ref().map(|it| rows.withheld(it)),
            uncovered: Vec::new(),
        }
    }
}

/// Returns the JSON of a decision.
pub fn answer(entry: &RecordedWithholding) -> WithholdingAnswer {
    let it = &entry.decision;
    let (place, reference) = grounds::locate(it);
    let grounds = match place {
        Place::Ledger => None,
        Place::Private => Some("private".into()),
        Place::Unavailable => Some("unavailable".into()),
    };
    WithholdingAnswer {
        operator: it.operator.to_hex(),
        party: it.party.clone(),
        action: if it.is_withheld { "withhold" } else { "lift" }.into(),
        effective_ms: it.effective_ms,
        recorded_ms: entry.recorded_ms,
        class: it.class.to_string(),
        reference: reference.into(),
        result: it.result.map(|it| it.to_string()),
        grounds,
        extends: it.source().map(|it| it.to_hex()),
        unrecorded: entry.is_implied,
    }
}

/// Returns the withholding in force at `party` for the holder of an authorization, or for the
/// `asked` tags and the other operators that they `reached`.
pub(in crate::routes) fn in_force(
    removals: &Removals,
    of: &StandingAuthorization,
    asked: &[Hash],
    reached: impl IntoIterator<Item = Hash>,
    party: &str,
    as_of: AsOf,
) -> Option<WithholdingAnswer> {
    let governing =
        removals.withholdings().governing(of.authorization.operator, asked, reached, party, as_of);
    governing.filter(|it| it.decision.is_withheld && of.authorization.member != party).map(answer)
}

/// Returns the withholdings in force for the holder of an authorization, by all parties except its
/// issuer.
pub(in crate::routes) fn by_partners(
    removals: &Removals,
    of: &StandingAuthorization,
    as_of: AsOf,
) -> Vec<WithholdingAnswer> {
    let all = removals.withholdings().in_force(of.authorization.operator, as_of);
    all.filter(|it| it.decision.party != of.authorization.member).map(answer).collect()
}

/// Lists the withholdings of operators' benefits by all members.
///
/// The names in the response are reported to their owners as reads.
#[utoipa::path(
    get, path = "/v1/aeo/withholdings", operation_id = "list_withholdings", tag = "aeo", params(WithholdingsParams),
    responses((status = 200, description = "One page of results", body = WithholdingsAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    reading: Reading,
    ApiQuery(params): ApiQuery<WithholdingsParams>,
) -> Result<Json<WithholdingsAnswer>, ApiError> {
    let limit = params.limit.unwrap_or(DEFAULT_PAGE) as usize;
    if !(1..=MAX_BATCH).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_BATCH}")));
    }
    let operator = params.operator.as_deref().map(|it| fields::hash("operator", it));
    let operator = operator.transpose().map_err(Wrong::parameter)?;
    let same_firm = params.same_firm.as_deref().map(|it| fields::hash("same_firm", it));
    let same_firm = same_firm.transpose().map_err(Wrong::parameter)?;
    check_member(&*state.node, "party", params.party.as_deref()).await?;
    let reader = Reader::new(&state, &caller, Naming::Preferred).await?;
    let own = state.node.member();
    let now = reader.as_of(None).times();
    let all = reader.removals.withholdings();
    let mut logs = logs(all);
    logs.sort_by_key(|log| log[0].recorded_ms);
    let start = match &params.after {
        None => 0,
        Some(after) => {
            let bad =
                || ApiError::parameter("after", "must be the `next` value of the previous page");
            logs.iter().position(|log| key(&log[0]) == *after).ok_or_else(bad)? + 1
        }
    };
    let of_firm = same_firm.map(|tag| sources(all, tag, &own));
    let is_of_firm = |operator: Hash, firm: &BTreeSet<Hash>| {
        Some(operator) != same_firm && !sources(all, operator, &own).is_disjoint(firm)
    };
    let matches = |log: &&Log<'_>| {
        let last = &log[log.len() - 1].decision;
        (last.is_withheld || params.lifted)
            && params.party.as_ref().is_none_or(|it| *it == last.party)
            && operator.is_none_or(|it| it == last.operator)
            && of_firm.as_ref().is_none_or(|it| last.party == own && is_of_firm(last.operator, it))
    };
    let total = logs.iter().filter(matches).count();
    let rest = Vec::from_iter(logs[start..].iter().filter(matches));
    let next = (rest.len() > limit).then(|| key(&rest[limit - 1][0]));
    let cases =
        Vec::from_iter(rest.iter().take(limit).map(|it| Case::of(it, &reader.register, now)));
    let height = reader.register.state().0;
    let (names, removals) = reader.finish(cases.iter().flat_map(Case::shown));
    let asked = json!({ "party": params.party, "operator": params.operator });
    reading.record(names.audited(asked), height, cases.len())?;
    let rows = Rows { names: names.reported(&state, &caller).await, removals, as_of: now };
    let withholdings = cases.iter().map(|it| it.row(&rows)).collect();
    Ok(Json(WithholdingsAnswer { withholdings, total, next }))
}

/// Returns the key of a decision's log: `party/operator`.
pub(super) fn key(entry: &RecordedWithholding) -> String {
    super::notices::key(&entry.decision.party, &entry.decision.operator.to_hex())
}
