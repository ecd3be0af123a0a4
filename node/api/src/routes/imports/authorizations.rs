//! Previews of lists of authorizations: each row is compared with the ledger.

use std::io::Cursor;

use precinto_decoder::Output;
use precinto_import::{
    Mapping, RowError,
    aeo::{self, Ledger, List, Recorded, Row, Verdict, disagreement},
};
use precinto_protocol::{
    aeo::{
        Date, StandingAuthorization,
        query::{FindAnswer, FindQuery, NumberQuery},
    },
    hash::Hash,
};
use tokio::task::yield_now;

use super::{
    answers::{ImportColumnAnswer, ImportPreviewAnswer, ImportRowAnswer, Rows, raw},
    decoding::{Message, send_errors},
    names::Names,
    survey::Survey,
};
use crate::{
    error::ApiError,
    model::ConsistencyParam,
    port::NodePort,
    routes::{
        aeo::{read_row, versions::History},
        common::calls::ask,
    },
    state::AppState,
};

/// Compares the valid rows with the ledger, and adds the results to `rows`.
pub(super) async fn compare_all(
    state: &AppState,
    good: Vec<Row>,
    rows: &mut Rows,
) -> Result<(), ApiError> {
    let names = match good.iter().any(|row| row.name.is_some()) {
        true => Some(Names::read(state).await?),
        false => None,
    };
    // After one linearizable read, this node's state is at least as new as the request.
    let mut consistency = ConsistencyParam::Linearizable;
    for row in &good {
        let mut compared = compare(&*state.node, row, consistency).await?;
        consistency = ConsistencyParam::Local;
        if let Some(names) = names.as_ref().filter(|_| compared.errors.is_empty()) {
            names.add(row, &mut compared).await?;
        }
        rows.push(compared)?;
        // Queries run on this thread, which also serves other requests.
        yield_now().await;
    }
    Ok(())
}

/// Sends the rows of a list, and returns the preview without rows.
pub(super) fn read(
    file: &[u8],
    mapping: &Mapping,
    accept_irregular_rfc: bool,
    output: &mut Output,
) -> Result<ImportPreviewAnswer, ApiError> {
    let survey = Survey::read(file, mapping, aeo::field)?;
    let list = match List::read(Cursor::new(file), mapping, accept_irregular_rfc) {
        Ok(list) => list,
        Err(error) => return survey.refused(error, mapping, aeo::fields(), aeo::field),
    };
    let mut answer = survey.answer(&list.head);
    answer.total_rows = (list.rows.len() + list.bad()) as u64;
    answer.set_fields(aeo::fields(), list.columns);
    answer.unread = list.unread;
    let unknown = list.unknown.into_iter();
    answer.unknown =
        unknown.map(|it| ImportColumnAnswer { heading: it.heading, samples: it.samples }).collect();
    answer.notices = list.notices.into_iter().map(Into::into).collect();
    send_errors(&list.errors, output);
    list.rows.into_iter().for_each(|row| output.message(&Message::Authorization(row)));
    Ok(answer)
}

async fn compare(
    node: &dyn NodePort,
    row: &Row,
    consistency: ConsistencyParam,
) -> Result<ImportRowAnswer, ApiError> {
    let tag = row.identifier.as_ref().map(|(scheme, it)| node.lookup_tag(*scheme, it));
    let (ledger, today) = recorded(node, &row.number, tag.or(row.operator), consistency).await?;
    let recorded = ledger.get(&row.number);
    let understood = row.understood().into_iter().map(|(name, it)| (name.to_owned(), it));
    let mut answer = ImportRowAnswer {
        lines: vec![row.place.line],
        position: row.place.position,
        verdict: Some("conflict"),
        understood: Some(understood.collect()),
        ..ImportRowAnswer::default()
    };
    if let Some(error) = disagreement(row, recorded.map(|it| it.standing), today) {
        answer.refuse(error);
        return Ok(answer);
    }
    let verdict = match Verdict::of(row, tag, &ledger) {
        Verdict::New => "new",
        Verdict::Amend(changes) => {
            let changes =
                changes.iter().map(|it| format!("{}: {:?} to {:?}", it.field, it.from, it.to));
            answer.change = Some(changes.collect::<Vec<_>>().join("; "));
            "amend"
        }
        Verdict::Unchanged => {
            answer.verdict = Some("unchanged");
            return Ok(answer);
        }
        Verdict::Conflict { reason, hint } => {
            answer.refuse(RowError::of_row(row.place, reason, hint));
            return Ok(answer);
        }
    };
    let request = row.request(recorded);
    answer.request = Some(raw(&request));
    // The batch route also checks the channel's parameters, such as the length of a TIN.
    match read_row(node, request).await {
        Ok(_) => answer.verdict = Some(verdict),
        Err(error) => {
            let problem = error.problem();
            answer.refuse(RowError::of_row(row.place, problem.detail, "correct the row"));
        }
    }
    Ok(answer)
}

/// Returns a ledger with the member's authorization of this number, or else those of the operator, and the ledger's day.
async fn recorded(
    node: &dyn NodePort,
    number: &str,
    operator: Option<Hash>,
    consistency: ConsistencyParam,
) -> Result<(Ledger, Date), ApiError> {
    let query = NumberQuery { member: node.member(), number: number.into(), as_of: None };
    let (present, at): (Option<StandingAuthorization>, _) =
        ask(node, "number", &query, consistency).await?;
    let mut ledger = Ledger::new();
    if let Some(present) = present {
        let mut recorded = Recorded::from(&present);
        let history = History::read(node, recorded.operator, &query.member, number).await?;
        let read = history.all.iter().filter(|it| it.recorded_ms <= at.time_ms);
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
    Ok((ledger, Date::of_ms(at.time_ms)))
}
