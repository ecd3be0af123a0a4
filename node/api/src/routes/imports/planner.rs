//! Fetches the inputs of [`Plan::of`] and the contract's result, for previews and for the rows that a client has read.

use std::collections::BTreeSet;

use precinto_import::aeo::{Facts, Plan, PlanOptions, Refusal, Row};
use precinto_protocol::{
    aeo::{
        StandingAuthorization,
        query::{FindAnswer, FindQuery, NumberQuery, PendingPage, PendingQuery},
        schedule::RENEWING_REVISION,
    },
    identity::Role,
    statement::OnBehalf,
};
use tokio::task::yield_now;

use super::{
    answers::{ImportRowAnswer, Rows, raw},
    names::Names,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::limits::MAX_PAGE,
    model::ConsistencyParam,
    ports::port::NodePort,
    routes::{
        aeo::{guarding::revision, read_row, versions::History},
        common::calls::ask,
        transactions::miscounted,
    },
    state::AppState,
};

/// Rows whose requests are simulated together. A simulation holds one of the places that endorsements need.
const CHUNK: usize = 64;

/// Times that a row is planned if a colleague changes its authorization between the plan and the simulation.
const ATTEMPTS: usize = 4;

type Planned = Result<Plan, Refusal>;

struct Planner<'a> {
    node: &'a dyn NodePort,
    officer: OnBehalf,
    options: PlanOptions,
    /// See [`Facts::renews`].
    renews: bool,
    /// Numbers of the authorizations with a proposal that can still be approved.
    proposed: BTreeSet<String>,
}

/// Plans the valid rows of a list, and adds the results to `rows` in the same order.
pub(super) async fn plan_all(
    state: &AppState,
    caller: &Caller,
    listed: &[Row],
    options: PlanOptions,
    rows: &mut Rows,
) -> Result<(), ApiError> {
    let Some(first) = listed.first() else { return Ok(()) };
    let node = &*state.node;
    let officer = caller.simulating(Role::Officer, &node.channel());
    let mut planner = Planner { node, officer, options, renews: false, proposed: BTreeSet::new() };
    // After one linearizable read, this node's state is at least as new as the request.
    planner.facts(first, ConsistencyParam::Linearizable).await?;
    planner.renews = revision(node).await? >= RENEWING_REVISION;
    planner.read_proposals().await?;
    let names = match listed.iter().any(|row| row.name.is_some()) {
        true => Some(Names::read(state, caller, options.no_amend).await?),
        false => None,
    };
    for chunk in listed.chunks(CHUNK) {
        let (mut answers, mut named) = (Vec::with_capacity(chunk.len()), Vec::new());
        for (row, planned) in chunk.iter().zip(planner.plan(chunk).await?) {
            named.push(planned.as_ref().is_ok_and(Plan::has_authorization));
            answers.push(answer(row, planned));
        }
        if let Some(names) = &names {
            let all = chunk.iter().zip(&mut answers).zip(named);
            names.add(all.filter(|it| it.1).map(|it| it.0).collect()).await?;
        }
        answers.into_iter().try_for_each(|it| rows.push(it))?;
    }
    Ok(())
}

fn answer(row: &Row, planned: Planned) -> ImportRowAnswer {
    let understood = row.understood().into_iter().map(|(name, it)| (name.to_owned(), it));
    let mut answer = ImportRowAnswer {
        lines: vec![row.place.line],
        position: row.place.position,
        understood: Some(understood.collect()),
        ..ImportRowAnswer::default()
    };
    match planned {
        Ok(Plan { verdict, changes, amendment, partner, request, status, standing }) => {
            (answer.amendment, answer.partner) = (amendment.and_then(|it| it.name()), partner);
            changes.into_iter().for_each(|it| answer.add_difference(it));
            (answer.verdict, answer.standing) = (Some(verdict), Some(standing.name()));
            (answer.request, answer.status_change) =
                (request.as_ref().map(raw), status.map(Into::into));
        }
        Err(refusal) => answer.conflict(refusal),
    }
    answer
}

impl Planner<'_> {
    async fn plan(&mut self, rows: &[Row]) -> Result<Vec<Planned>, ApiError> {
        let mut plans = Vec::with_capacity(rows.len());
        for row in rows {
            plans.push(self.decide(row).await?);
            // Queries run on this thread, which also serves other requests.
            yield_now().await;
        }
        let rejections = self.simulate(&plans).await?;
        if rejections.iter().any(Option::is_some) {
            self.read_proposals().await?;
        }
        for ((row, planned), mut rejection) in rows.iter().zip(&mut plans).zip(rejections) {
            for attempt in 1..=ATTEMPTS {
                let Some(error) = rejection else { break };
                let facts = self.facts(row, ConsistencyParam::Local).await?;
                let again = Plan::of(row, &facts, self.options);
                if again == *planned || attempt == ATTEMPTS {
                    let problem = error.explain_older_contract().problem();
                    let refusal =
                        Refusal::rejected(row, problem.code, problem.detail, problem.hint);
                    let has_terms = again.is_ok_and(|it| it.request.is_some());
                    *planned = Err(if has_terms {
                        refusal.with_suspension(row, &facts, self.options)
                    } else {
                        refusal
                    });
                    break;
                }
                *planned = again;
                rejection = self.simulate(std::slice::from_ref(planned)).await?.pop().flatten();
            }
        }
        Ok(plans)
    }

    async fn decide(&self, row: &Row) -> Result<Planned, ApiError> {
        Ok(Plan::of(row, &self.facts(row, ConsistencyParam::Local).await?, self.options))
    }

    /// Returns, for each plan, the error with which the batch route or the contract would refuse its first request.
    async fn simulate(&self, plans: &[Planned]) -> Result<Vec<Option<ApiError>>, ApiError> {
        let (mut calls, mut results) = (Vec::new(), Vec::with_capacity(plans.len()));
        for planned in plans {
            results.push(match planned.as_ref().ok().and_then(Plan::first_request) {
                Some(request) => {
                    Some(read_row(self.node, request.clone()).await.map(|it| calls.push(it)))
                }
                None => None,
            });
        }
        let mut simulated = self.node.simulate_as(self.officer, calls).await.into_iter();
        let rejection = |result: Option<Result<(), ApiError>>| {
            let result = result
                .map(|it| it.and_then(|()| Ok(simulated.next().ok_or_else(miscounted)??)));
            match result.and_then(Result::err) {
                // Such an error says nothing about the row.
                Some(error) if error.is_of_node() => Err(error),
                rejection => Ok(rejection),
            }
        };
        results.into_iter().map(rejection).collect()
    }

    async fn read_proposals(&mut self) -> Result<(), ApiError> {
        self.proposed.clear();
        let mut query =
            PendingQuery { member: self.node.member(), after: Vec::new(), limit: MAX_PAGE };
        while self.options.statuses.is_some() {
            let (page, at): (PendingPage, _) =
                ask(self.node, "pending", &query, ConsistencyParam::Local).await?;
            let open = page.items.into_iter().filter(|it| at.time_ms <= it.expires_ms);
            self.proposed.extend(open.map(|it| it.number));
            if page.next.is_empty() {
                break;
            }
            query.after = page.next;
        }
        Ok(())
    }

    async fn facts(&self, row: &Row, consistency: ConsistencyParam) -> Result<Facts, ApiError> {
        let (node, number) = (self.node, &row.number);
        let tag = row.identifier.as_ref().map(|(scheme, it)| node.lookup_tag(*scheme, it));
        let query = NumberQuery { member: node.member(), number: number.clone(), as_of: None };
        let (present, at): (Option<StandingAuthorization>, _) =
            ask(node, "number", &query, consistency).await?;
        let mut facts = Facts::new(tag, at.time_ms, self.renews);
        if let Some(present) = present {
            let history =
                History::read(node, present.authorization.operator, &query.member, number).await?;
            facts.add_history(&history.all, at.time_ms, self.proposed.contains(number));
        } else if let Some(tag) = tag.or(row.operator) {
            let find = FindQuery { tag, viewer: None, as_of: None };
            let (found, _): (FindAnswer, _) =
                ask(node, "find", &find, ConsistencyParam::Local).await?;
            facts.add_others(
                &query.member,
                row,
                found.operators.iter().flat_map(|it| &it.authorizations),
            );
        }
        Ok(facts)
    }
}
