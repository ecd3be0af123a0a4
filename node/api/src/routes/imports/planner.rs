//! Plans the import of authorizations: fetches the inputs of [`Plan::for_row`], and simulates the
//! resulting calls. It serves both previews and rows that a client has parsed itself.

use std::collections::BTreeSet;

use precinto_import::aeo::{Facts, Plan, PlanOptions, Refusal, Row};
use precinto_member::aeo_contract::contract_revision;
use precinto_ports::NodePort;
use precinto_protocol::{
    aeo::{
        Authorization, Scheme, StandingAuthorization,
        query::{FindAnswer, FindQuery, NumberQuery, PendingPage, PendingQuery},
        schedule::RENEWING_REVISION,
    },
    identity::Role,
    statement::OnBehalf,
};
use tokio::task::yield_now;

use super::{
    answers::{ImportRecordedAnswer, ImportRowAnswer, Rows, to_raw_json},
    names::Names,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::limits::MAX_PAGE,
    idempotency::waiting::missing_result_error,
    model::ConsistencyParam,
    routes::{
        aeo::{read_row, versions::History},
        common::calls::query_aeo,
    },
    state::AppState,
};

/// Number of rows whose requests are simulated together. The number is small, because a simulation
/// occupies one of the slots that endorsements also need.
const ROWS_PER_SIMULATION: usize = 64;

/// Maximum attempts to plan a row, if its authorization keeps changing between the plan and the
/// simulation.
const MAX_ATTEMPTS: usize = 4;

/// Maximum number of successor authorizations that the planner follows for one row. A successor
/// takes the place of an authorization that is no longer in force, under a derived number: `T-1` is
/// followed by `T-1-R1`, and then by `T-1-R2`.
const MAX_SUCCESSORS: usize = 16;

type PlanResult = Result<Plan, Refusal>;

struct Planner<'a> {
    state: &'a AppState,
    caller: &'a Caller,
    node: &'a dyn NodePort,
    officer: OnBehalf,
    options: PlanOptions,
    /// Whether the active `aeo` contract supports renewals. See [`Facts::supports_renewals`].
    supports_renewals: bool,
    /// The authorization numbers with an unexpired proposal that awaits four-eyes approval.
    proposed_numbers: BTreeSet<String>,
}

/// Plans the valid rows of a list, and adds the results to `rows` in the same order.
pub(super) async fn plan_all(
    state: &AppState,
    caller: &Caller,
    import_rows: &[Row],
    options: PlanOptions,
    rows: &mut Rows,
) -> Result<(), ApiError> {
    let Some(first) = import_rows.first() else { return Ok(()) };
    let node = &*state.node;
    let officer = caller.simulation_identity(Role::Officer, &node.channel());
    let mut planner = Planner {
        state,
        caller,
        node,
        officer,
        options,
        supports_renewals: false,
        proposed_numbers: BTreeSet::new(),
    };
    // Make one linearizable read and discard the result. This node's state is then at least as new
    // as the request, so the remaining reads can be local.
    planner.facts(first, ConsistencyParam::Linearizable).await?;
    planner.supports_renewals = contract_revision(node).await? >= RENEWING_REVISION;
    planner.reload_proposals().await?;
    let names = match import_rows.iter().any(|row| row.name.is_some()) {
        true => Some(Names::read(state, caller, options.no_amend).await?),
        false => None,
    };
    for chunk in import_rows.chunks(ROWS_PER_SIMULATION) {
        let mut answers = Vec::with_capacity(chunk.len());
        let mut has_authorization = Vec::new();
        let (facts, plans) = planner.plan(chunk).await?;
        for ((row, facts), plan_result) in chunk.iter().zip(&facts).zip(plans) {
            has_authorization.push(plan_result.as_ref().is_ok_and(Plan::has_authorization));
            answers.push(row_answer(row, facts, plan_result));
        }
        if let Some(names) = &names {
            let authorized_rows = chunk
                .iter()
                .zip(&facts)
                .zip(&mut answers)
                .zip(has_authorization)
                .filter(|(_, has_authorization)| *has_authorization);
            names
                .add_to_rows(
                    authorized_rows
                        .map(|(((row, facts), answer), _)| (row, facts, answer))
                        .collect(),
                )
                .await?;
        }
        answers.into_iter().try_for_each(|it| rows.push(it))?;
    }
    Ok(())
}

fn row_answer(row: &Row, facts: &Facts, plan_result: PlanResult) -> ImportRowAnswer {
    let understood = row.parsed_values().into_iter().map(|(name, value)| (name.to_owned(), value));
    let mut answer = ImportRowAnswer {
        lines: vec![row.place.line],
        position: row.place.position,
        understood: Some(understood.collect()),
        ..ImportRowAnswer::default()
    };
    match plan_result {
        Ok(Plan {
            verdict,
            changes,
            amendment,
            unchanged_periods,
            partner,
            request,
            status,
            standing,
        }) => {
            answer.kept = unchanged_periods.into_iter().map(Into::into).collect();
            answer.amendment = amendment.and_then(|it| it.name());
            answer.partner = partner;
            changes.into_iter().for_each(|it| answer.add_difference(it));
            answer.verdict = Some(verdict);
            answer.standing = Some(standing.name());
            answer.request = request.as_ref().map(to_raw_json);
            answer.status_change = status.map(Into::into);
        }
        Err(refusal) => {
            let conflicting =
                facts.ledger.get(&facts.number).filter(|_| refusal.cause == Some("number-taken"));
            answer.recorded = conflicting.zip(facts.timeline.as_ref()).map(|(entry, timeline)| {
                ImportRecordedAnswer {
                    number: facts.number.clone(),
                    operator: entry.operator.to_hex(),
                    identifier: facts
                        .identifier
                        .as_ref()
                        .map(|(scheme, value)| format!("{scheme} {value}")),
                    version: timeline.moments.len(),
                    standing: entry.standing.name(),
                }
            });
            answer.mark_conflict(refusal);
        }
    }
    answer
}

impl Planner<'_> {
    async fn plan(&mut self, rows: &[Row]) -> Result<(Vec<Facts>, Vec<PlanResult>), ApiError> {
        let mut all_facts = Vec::with_capacity(rows.len());
        let mut plans = Vec::with_capacity(rows.len());
        for row in rows {
            let facts = self.facts(row, ConsistencyParam::Local).await?;
            plans.push(Plan::for_row(row, &facts, self.options));
            all_facts.push(facts);
            // Yield after each row: the queries run on this thread, which also serves other
            // requests.
            yield_now().await;
        }
        let rejections = self.simulate(&plans).await?;
        if rejections.iter().any(Option::is_some) {
            self.reload_proposals().await?;
        }
        // A request might be rejected just because the authorization changed after the row was
        // planned. So plan each rejected row again, and refuse the row if the plan stays the same
        // or no attempts remain.
        let simulated_rows = rows.iter().zip(&mut all_facts).zip(&mut plans).zip(rejections);
        for (((row, facts), plan_result), mut rejection) in simulated_rows {
            for attempt in 1..=MAX_ATTEMPTS {
                let Some(error) = rejection else { break };
                *facts = self.facts(row, ConsistencyParam::Local).await?;
                let new_plan = Plan::for_row(row, facts, self.options);
                if new_plan == *plan_result || attempt == MAX_ATTEMPTS {
                    let problem = error.explain_older_contract().problem();
                    let refusal =
                        Refusal::rejected(row, problem.code, problem.detail, problem.hint);
                    let changes_terms = new_plan.is_ok_and(|it| it.request.is_some());
                    *plan_result = Err(if changes_terms {
                        refusal.with_suspension(row, facts, self.options)
                    } else {
                        refusal
                    });
                    break;
                }
                *plan_result = new_plan;
                rejection = self.simulate(std::slice::from_ref(plan_result)).await?.pop().flatten();
            }
        }
        Ok((all_facts, plans))
    }

    /// Simulates the first request of each plan. Returns one entry per plan: the error, if the
    /// batch route or the contract would refuse that request.
    async fn simulate(&self, plans: &[PlanResult]) -> Result<Vec<Option<ApiError>>, ApiError> {
        let mut calls = Vec::new();
        // For each plan: `None` without a request, `Err` for an invalid request, and `Ok` if its
        // call was added to `calls`.
        let mut results = Vec::with_capacity(plans.len());
        for plan_result in plans {
            results.push(match plan_result.as_ref().ok().and_then(Plan::first_request) {
                Some(request) => {
                    Some(read_row(self.node, request.clone()).await.map(|it| calls.push(it.call)))
                }
                None => None,
            });
        }
        let mut simulation_results = self.node.simulate_as(self.officer, calls).await.into_iter();
        let rejection = |result: Option<Result<(), ApiError>>| {
            let result = result.map(|parsed| {
                parsed.and_then(|()| {
                    Ok(simulation_results.next().ok_or_else(missing_result_error)??)
                })
            });
            match result.and_then(Result::err) {
                // An error of the node says nothing about the row, so it fails the whole request.
                Some(error) if error.is_caused_by_node() => Err(error),
                rejection => Ok(rejection),
            }
        };
        results.into_iter().map(rejection).collect()
    }

    async fn reload_proposals(&mut self) -> Result<(), ApiError> {
        self.proposed_numbers.clear();
        let mut query =
            PendingQuery { member: self.node.member(), after: Vec::new(), limit: MAX_PAGE };
        // The condition never changes: it skips the loop unless the import applies statuses. The
        // `break` ends the loop at the last page.
        while self.options.status_reason.is_some() {
            let (page, as_of): (PendingPage, _) =
                query_aeo(self.node, "pending", &query, ConsistencyParam::Local).await?;
            let unexpired = page.items.into_iter().filter(|it| as_of.time_ms <= it.expires_ms);
            self.proposed_numbers.extend(unexpired.map(|it| it.number));
            if page.next.is_empty() {
                break;
            }
            query.after = page.next;
        }
        Ok(())
    }

    /// Reads the ledger state ([`Facts`]) of the authorization to which a row applies.
    async fn facts(&self, row: &Row, consistency: ConsistencyParam) -> Result<Facts, ApiError> {
        let mut facts = self.facts_by_number(row, row.number.clone(), consistency).await?;
        for _ in 0..MAX_SUCCESSORS {
            let Some(number) = facts.successor(row) else { break };
            let successor = self.facts_by_number(row, number, ConsistencyParam::Local).await?;
            if !facts.applies_to_successor(row, &successor) {
                break;
            }
            facts = successor;
        }
        Ok(facts)
    }

    async fn facts_by_number(
        &self,
        row: &Row,
        number: String,
        consistency: ConsistencyParam,
    ) -> Result<Facts, ApiError> {
        let node = self.node;
        let tag = row.identifier.as_ref().map(|(scheme, value)| node.lookup_tag(*scheme, value));
        let query = NumberQuery { member: node.member(), number, as_of: None };
        let (current, as_of): (Option<StandingAuthorization>, _) =
            query_aeo(node, "number", &query, consistency).await?;
        let mut current = current.map(|it| it.authorization);
        let mut facts = Facts::new(query.number, tag, as_of.time_ms, self.supports_renewals);
        facts.operator = current.as_ref().map(|it| it.operator);
        if let Some(tag) = facts.row_operator_tag(row).filter(|it| Some(*it) != facts.operator) {
            let find = FindQuery { tag, viewer: None, as_of: None };
            let (find_result, _): (FindAnswer, _) =
                query_aeo(node, "find", &find, ConsistencyParam::Local).await?;
            facts.add_operators(&query.member, row, &find_result.operators);
            // The row's number is unknown, or the ledger has it under another operator. A
            // spreadsheet might have altered the number, for example by dropping zeros. So look for
            // a similar number among the authorizations of the row's operator.
            if let Some(similar_number) = facts.similar_number(row).filter(|_| !facts.is_merged()) {
                let authorizations =
                    find_result.operators.into_iter().flat_map(|it| it.authorizations);
                current = authorizations
                    .map(|it| it.authorization)
                    .find(|it| it.member == query.member && it.number == *similar_number);
                facts.operator = None;
            } else if let Some(current) = &current {
                facts.identifier = self.identifier(current).await;
            }
        }
        if let Some(Authorization { operator, number, .. }) = current {
            let history = History::read(node, operator, &query.member, &number).await?;
            facts.add_history(
                row,
                &history.entries,
                as_of.time_ms,
                self.proposed_numbers.contains(&number),
            );
        }
        Ok(facts)
    }

    /// Returns the identifier of the operator that holds an authorization. The identifier comes
    /// from the ledger if it is published there, or else from the `aeo` record if the caller may
    /// read that record.
    async fn identifier(&self, authorization: &Authorization) -> Option<(Scheme, String)> {
        let published_identifier = &authorization.terms.identifier;
        let keys = vec![precinto_member::names::issuer_and_number(authorization)];
        let names = precinto_member::names::Names::read(
            &self.state.member,
            self.caller,
            published_identifier.is_none(),
            keys,
        )
        .await;
        let names = names.report_reads_or_clear(&self.state.member, self.caller).await;
        let private_identifiers = names
            .get(&authorization.member, &authorization.number)
            .into_iter()
            .flat_map(|it| &it.identifiers);
        published_identifier.iter().chain(private_identifiers).find_map(|identifier| {
            let scheme: Scheme = identifier.scheme.parse().ok()?;
            (self.node.lookup_tag(scheme, &identifier.value) == authorization.operator)
                .then(|| (scheme, identifier.value.clone()))
        })
    }
}
