//! Previews of lists of authorizations: each row is compared with the ledger.

use std::{collections::BTreeSet, io::Cursor};

use precinto_decoder::Output;
use precinto_import::{
    Mapping, RowError,
    aeo::{
        self, Ledger, List, Recorded, Row, StatusChange, Statuses, Timeline, Verdict, disagreement,
        wco,
    },
};
use precinto_protocol::{
    aeo::{
        Date, ReasonClass, StandingAuthorization,
        query::{FindAnswer, FindQuery, NumberQuery, PendingPage, PendingQuery},
    },
    hash::Hash,
};
use precinto_tabular::Format;
use tokio::task::yield_now;

use super::{
    answers::{ImportColumnAnswer, ImportPreviewAnswer, ImportRowAnswer, Rows, raw},
    decoding::{Message, send_errors},
    names::Names,
    survey::Survey,
};
use crate::{
    error::ApiError,
    http::limits::MAX_PAGE,
    model::ConsistencyParam,
    ports::port::NodePort,
    routes::{
        aeo::{read_row, versions::History},
        common::calls::ask,
    },
    state::AppState,
};

/// Compares the valid rows with the ledger, and adds the results to `rows`. With a `reason`, the list's statuses apply.
pub(super) async fn compare_all(
    state: &AppState,
    good: Vec<Row>,
    reason: Option<ReasonClass>,
    rows: &mut Rows,
) -> Result<(), ApiError> {
    let names = match good.iter().any(|row| row.name.is_some()) {
        true => Some(Names::read(state).await?),
        false => None,
    };
    let proposed = match reason {
        Some(_) => proposed(&*state.node).await?,
        None => BTreeSet::new(),
    };
    // After one linearizable read, this node's state is at least as new as the request.
    let mut consistency = ConsistencyParam::Linearizable;
    for row in &good {
        let has_proposal = proposed.contains(&row.number);
        let (mut compared, is_skipped) =
            compare(&*state.node, row, reason, has_proposal, consistency).await?;
        consistency = ConsistencyParam::Local;
        if let Some(names) = names.as_ref().filter(|_| compared.errors.is_empty() && !is_skipped) {
            names.add(row, &mut compared).await?;
        }
        rows.push(compared)?;
        // Queries run on this thread, which also serves other requests.
        yield_now().await;
    }
    Ok(())
}

/// Returns the numbers of the member's authorizations with a proposal that can still be approved.
async fn proposed(node: &dyn NodePort) -> Result<BTreeSet<String>, ApiError> {
    let mut query = PendingQuery { member: node.member(), after: Vec::new(), limit: MAX_PAGE };
    let mut numbers = BTreeSet::new();
    loop {
        let (page, at): (PendingPage, _) =
            ask(node, "pending", &query, ConsistencyParam::Linearizable).await?;
        let open = page.items.into_iter().filter(|it| at.time_ms <= it.expires_ms);
        numbers.extend(open.map(|it| it.number));
        if page.next.is_empty() {
            return Ok(numbers);
        }
        query.after = page.next;
    }
}

/// Sends the rows of a list, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    accept_irregular_rfc: bool,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let survey = match wco::Message::read(Cursor::new(file), mapping)? {
        Some(message) => {
            let mut survey = Survey::new(message.head);
            message.rows.iter().try_for_each(|row| survey.add(row))?;
            survey
        }
        None => Survey::read(file, mapping, aeo::field)?,
    };
    let mut fields = aeo::fields();
    if survey.head.format == Format::Xml {
        let unstated = fields.iter_mut().filter(|it| it.0 == "consent" || it.0 == "publish");
        unstated.for_each(|(_, is_required)| *is_required = false);
    }
    let list = match List::read(Cursor::new(file), mapping, accept_irregular_rfc) {
        Ok(list) => list,
        Err(error) => return survey.refused(error, mapping, fields, aeo::likely_field),
    };
    let mut answer = survey.answer(&list.head);
    answer.total_rows = (list.rows.len() + list.bad()) as u64;
    answer.set_fields(fields, list.columns);
    answer.unread = list.unread;
    let unknown = list.unknown.into_iter();
    answer.unknown =
        unknown.map(|it| ImportColumnAnswer { heading: it.heading, samples: it.samples }).collect();
    answer.notices = list.notices.into_iter().map(Into::into).collect();
    send_errors(&list.errors, output);
    list.rows.into_iter().for_each(|row| output.message(&Message::Authorization(row)));
    Ok(answer)
}

/// Returns the preview of a row, and whether the import leaves the whole row out.
async fn compare(
    node: &dyn NodePort,
    row: &Row,
    reason: Option<ReasonClass>,
    has_proposal: bool,
    consistency: ConsistencyParam,
) -> Result<(ImportRowAnswer, bool), ApiError> {
    let tag = row.identifier.as_ref().map(|(scheme, it)| node.lookup_tag(*scheme, it));
    let (ledger, timeline, today) =
        recorded(node, &row.number, tag.or(row.operator), has_proposal, consistency).await?;
    let recorded = ledger.get(&row.number);
    let understood = row.understood().into_iter().map(|(name, it)| (name.to_owned(), it));
    let mut answer = ImportRowAnswer {
        lines: vec![row.place.line],
        position: row.place.position,
        verdict: Some("conflict"),
        understood: Some(understood.collect()),
        ..ImportRowAnswer::default()
    };
    let refused = |mut answer: ImportRowAnswer, error: RowError| {
        answer.refuse(error);
        (answer, false)
    };
    if reason.is_none()
        && let Some(error) = disagreement(row, recorded.map(|it| it.standing), today)
    {
        return Ok(refused(answer, error));
    }
    let verdict = match Verdict::of(row, tag, &ledger) {
        Verdict::New => "new",
        Verdict::Amend(changes) => {
            changes.into_iter().for_each(|it| answer.add_difference(it));
            "amend"
        }
        Verdict::Unchanged => "unchanged",
        Verdict::Conflict { cause, reason, hint } => {
            answer.conflict(cause, RowError::of_row(row.place, reason, hint).coded("conflict"));
            return Ok((answer, false));
        }
    };
    let mut change = None;
    if let Some(reason) = reason {
        let (statuses, known) = (Statuses { reason, today }, recorded.zip(timeline.as_ref()));
        match statuses.decide(row, known, verdict == "amend") {
            Ok(decided) => change = decided,
            Err(error) => return Ok(refused(answer, error)),
        }
    }
    let is_skipped = change.as_ref().is_some_and(StatusChange::skips_row);
    answer.status_change = change.map(Into::into);
    if is_skipped || verdict == "unchanged" {
        answer.verdict = Some(if answer.status_change.is_some() { "status" } else { verdict });
        return Ok((answer, is_skipped));
    }
    let request = row.request(recorded);
    answer.request = Some(raw(&request));
    // The batch route also checks the channel's parameters, such as the length of a TIN.
    if let Err(error) = read_row(node, request).await {
        let error = RowError::of_row(row.place, error.problem().detail, "correct the row");
        return Ok(refused(answer, error));
    }
    answer.verdict = Some(verdict);
    Ok((answer, false))
}

/// Returns a ledger with the member's authorization of this number, or else those of the operator; the timeline of that
/// authorization; and the ledger's day.
async fn recorded(
    node: &dyn NodePort,
    number: &str,
    operator: Option<Hash>,
    has_proposal: bool,
    consistency: ConsistencyParam,
) -> Result<(Ledger, Option<Timeline>, Date), ApiError> {
    let query = NumberQuery { member: node.member(), number: number.into(), as_of: None };
    let (present, at): (Option<StandingAuthorization>, _) =
        ask(node, "number", &query, consistency).await?;
    let (mut ledger, mut timeline) = (Ledger::new(), None);
    if let Some(present) = present {
        let mut recorded = Recorded::from(&present);
        let history = History::read(node, recorded.operator, &query.member, number).await?;
        let read = history.all.iter().filter(|it| it.recorded_ms <= at.time_ms);
        let versions = read.clone().map(|it| (it.transition.action, it.transition.effective_ms));
        timeline = Some(Timeline::new(versions, at.time_ms, has_proposal));
        recorded.versions = read.map(|it| (&it.transition.authorization.terms).into()).collect();
        recorded.later = recorded.versions.last().filter(|it| **it != recorded.terms).cloned();
        ledger.insert(query.number, recorded);
    } else if let Some(tag) = operator {
        let find = FindQuery { tag, viewer: None, as_of: None };
        let (found, _): (FindAnswer, _) = ask(node, "find", &find, ConsistencyParam::Local).await?;
        let all = found.operators.iter().flat_map(|it| &it.authorizations);
        let others = all.filter(|it| {
            it.authorization.member == query.member && it.authorization.number != number
        });
        ledger = others.map(|it| (it.authorization.number.clone(), it.into())).collect();
    }
    Ok((ledger, timeline, Date::of_ms(at.time_ms)))
}
