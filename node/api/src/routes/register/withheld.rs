//! The list of withholdings, with the authorizations that each concerns.

use std::collections::BTreeMap;

use axum::{Json, extract::State};
use precinto_protocol::{
    aeo::{
        AsOf, Standing, StandingAuthorization, verdict::Inquiry, withholding::RecordedWithholding,
    },
    hash::Hash,
    proof::Removals,
};
use precinto_register::Checker;
use precinto_wire::withholdings::{WithholdingAnswer, WithholdingRow, WithholdingsAnswer};
use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;

use super::{Reader, Unnamed, rows::Rows};
use crate::{
    access::{auth::Caller, reading::Reading},
    error::ApiError,
    grounds::{self, Place},
    http::{
        extract::ApiQuery,
        limits::{DEFAULT_PAGE, MAX_BATCH},
    },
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
    /// Only this member's decisions on other identifiers of the firm that has this lookup tag.
    same_firm: Option<String>,
    /// `true`: also the withholdings that were lifted.
    #[serde(default)]
    lifted: bool,
    /// Pagination cursor: `next` from the previous page. Repeat the other parameters.
    after: Option<String>,
    /// Maximum page size: up to 1000, default 50.
    limit: Option<u32>,
}

/// A party's decisions on an operator, with the authorizations that a [`WithholdingRow`] shows.
pub(super) struct Case {
    log: Vec<RecordedWithholding>,
    authorizations: Vec<StandingAuthorization>,
    uncovered: Vec<StandingAuthorization>,
}

impl Case {
    /// Looks up the authorizations of a log, for the node of the member `own`.
    pub(super) fn of(
        log: &[RecordedWithholding],
        checker: &Checker<'_>,
        own: &str,
        now: AsOf,
    ) -> Case {
        let (register, last) = (checker.register, &log[log.len() - 1].decision);
        let mut authorizations = register.of_operator(&last.operator, now);
        authorizations.retain(|it| it.authorization.member != last.party);
        authorizations.sort_by_key(|it| it.standing != Standing::Valid);
        let mut uncovered = Vec::new();
        if last.is_withheld && last.party == own {
            let inquiry = Inquiry::new(own.into(), now);
            let is_due = |it: &StandingAuthorization| {
                let verdict =
                    inquiry.verdict(std::slice::from_ref(it), register.mras(), checker.removals);
                verdict.is_some_and(|it| it.is_due())
            };
            let others = checker.related(last.operator, own).into_iter();
            uncovered.extend(others.flat_map(|it| register.of_operator(&it, now)).filter(is_due));
        }
        Case { log: log.to_vec(), authorizations, uncovered }
    }

    pub(super) fn shown(&self) -> impl Iterator<Item = &StandingAuthorization> {
        self.authorizations.iter().chain(&self.uncovered)
    }

    pub(super) fn row(&self, rows: &Rows) -> WithholdingRow {
        let (earlier, last) = self.log.split_at(self.log.len() - 1);
        WithholdingRow {
            last: answer(&last[0]),
            earlier: earlier.iter().map(answer).collect(),
            authorizations: self.authorizations.iter().map(|it| rows.withheld(it)).collect(),
            uncovered: self.uncovered.iter().map(|it| rows.withheld(it)).collect(),
        }
    }
}

/// The operators on which a party has decided, by the other operators of the same firm.
#[derive(Default)]
pub(crate) struct Relatives(BTreeMap<Hash, Vec<Hash>>);

impl Relatives {
    pub(super) fn of(party: &str, checker: &Checker<'_>) -> Relatives {
        let mut all = Relatives::default();
        let decided = checker.removals.withholdings().logs().map(|log| &log[0].decision);
        for operator in decided.filter(|it| it.party == party).map(|it| it.operator) {
            for relative in checker.related(operator, party) {
                all.0.entry(relative).or_default().push(operator);
            }
        }
        all
    }

    pub(super) fn decided(&self, relative: &Hash) -> &[Hash] {
        self.0.get(relative).map_or(&[], Vec::as_slice)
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
    }
}

/// Returns the withholding in force at `party` for the holder of an authorization, or for the question's `other` tags.
pub(in crate::routes) fn in_force(
    removals: &Removals,
    of: &StandingAuthorization,
    other: impl IntoIterator<Item = Hash>,
    party: &str,
    as_of: AsOf,
) -> Option<WithholdingAnswer> {
    let governing =
        removals.withholdings().governing(of.authorization.operator, other, party, as_of);
    governing.filter(|it| it.decision.is_withheld && of.authorization.member != party).map(answer)
}

/// Returns the withholdings in force for the holder of an authorization, by all parties except its issuer.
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
    let reader = Reader::new(&state, &caller, Unnamed::Continue).await?;
    let (own, now) = (state.node.member(), reader.as_of(None).times());
    let mut logs = Vec::from_iter(reader.removals.withholdings().logs());
    logs.sort_by_key(|log| log[0].recorded_ms);
    let start = match &params.after {
        None => 0,
        Some(after) => {
            let bad =
                || ApiError::parameter("after", "must be the `next` value of the previous page");
            logs.iter().position(|log| key(&log[0]) == *after).ok_or_else(bad)? + 1
        }
    };
    let of_firm = same_firm.map(|tag| reader.relatives().decided(&tag).to_vec());
    let matches = |log: &&&[RecordedWithholding]| {
        let last = &log[log.len() - 1].decision;
        (last.is_withheld || params.lifted)
            && params.party.as_ref().is_none_or(|it| *it == last.party)
            && operator.is_none_or(|it| it == last.operator)
            && of_firm.as_ref().is_none_or(|it| last.party == own && it.contains(&last.operator))
    };
    let (total, rest) =
        (logs.iter().filter(matches).count(), Vec::from_iter(logs[start..].iter().filter(matches)));
    let next = (rest.len() > limit).then(|| key(&rest[limit - 1][0]));
    let cases: Vec<_> = reader.with_checker(|checker| {
        rest.iter().take(limit).map(|log| Case::of(log, checker, &own, now)).collect()
    });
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
