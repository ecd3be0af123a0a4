//! The ledger as an import sees it: the member's authorizations, lookup tags, and what is written.

use precinto_client::{
    Client, ClientError, Consistency, Problem,
    types::{
        Asked, BatchMode, ItemAnswer, ListFilter, StandingAuthorization, Terms, WrittenIdentifier,
    },
};
use precinto_import::aeo::{Ledger, ListedTerms, Recorded, Row};
use precinto_protocol::{aeo::Date, hash::Hash};

use crate::WAIT;

/// Authorizations of one page: the most that the interface gives.
const PAGE: u32 = 100;

/// Identifiers of one request for lookup tags: the most that the interface takes.
const TAGS: usize = 1000;

/// A row to write.
pub struct Write<'a> {
    /// The row.
    pub row: &'a Row,
    /// What it amends; it is granted if there is nothing.
    pub amends: Option<&'a Recorded>,
}

/// Returns the node's member and the node's current day (UTC).
///
/// # Errors
/// If the node does not respond.
pub async fn member_and_today(client: &Client) -> Result<(String, Date), ClientError> {
    let node = client.status().await?;
    let today = Date::of_ms(node.as_of.time_ms.saturating_add(node.as_of.age_ms));
    Ok((node.member, today))
}

/// All authorizations of a member, not older than the question.
///
/// # Errors
/// If the node cannot be asked, or answers what this program does not know.
pub async fn read(client: &Client, member: &str) -> Result<Ledger, ClientError> {
    let mut ledger = read_at(client, member, None).await?;
    for (number, last) in read_at(client, member, Some(Date::LAST)).await?.iter() {
        if let Some(present) = ledger.get_mut(number) {
            present.expect(last);
        }
    }
    Ok(ledger)
}

/// How they stand by what is recorded now: today, or on another day.
async fn read_at(client: &Client, member: &str, day: Option<Date>) -> Result<Ledger, ClientError> {
    let mut ledger = Ledger::new();
    let effective = day.map(|day| day.to_string());
    let asked = Asked { effective, consistency: Consistency::Linearizable, ..Asked::default() };
    let filter = ListFilter { member: Some(member.to_owned()), asked, ..ListFilter::default() };
    let mut cursor: Option<String> = None;
    loop {
        let page = client.aeo_list(&filter, cursor.as_deref(), Some(PAGE)).await?;
        for standing in &page.authorizations {
            let number = &standing.authorization.number;
            let recorded = to_recorded(standing).ok_or_else(|| unknown_value(number))?;
            ledger.insert(number.clone(), recorded);
        }
        match page.next {
            Some(next) => cursor = Some(next),
            None => return Ok(ledger),
        }
    }
}

/// Returns the error for a response about an authorization that this release cannot interpret.
pub(crate) fn unknown_value(number: &str) -> ClientError {
    let reason = format!(
        "authorization {number} has a value that this release does not know; upgrade precinto"
    );
    ClientError::Unexpected { status: 200, reason }
}

/// Converts an authorization of a response; `None` if it has a value that this release does not know.
pub(crate) fn to_recorded(standing: &StandingAuthorization) -> Option<Recorded> {
    let authorization = &standing.authorization;
    let terms = &authorization.terms;
    Some(Recorded {
        operator: authorization.operator.parse().ok()?,
        valid_from: Date::parse(&authorization.valid_from)?,
        terms: to_listed(terms)?,
        later: None,
        versions: Vec::new(),
        record: terms.record.clone(),
        standing: standing.standing.parse().ok()?,
    })
}

fn to_listed(terms: &Terms) -> Option<ListedTerms> {
    Some(ListedTerms {
        types: terms.types.iter().map(|it| it.parse().ok()).collect::<Option<_>>()?,
        roles: terms.roles.iter().map(|it| it.parse().ok()).collect::<Option<_>>()?,
        valid_until: match &terms.valid_until {
            Some(date) => Some(Date::parse(date)?),
            None => None,
        },
        consent: terms.consent,
        publish: terms.identifier.is_some(),
    })
}

/// Returns the terms of each version of an authorization.
///
/// # Errors
/// If the node cannot be asked.
pub async fn versions(
    client: &Client,
    member: &str,
    number: &str,
) -> Result<Vec<ListedTerms>, ClientError> {
    let answer = client.aeo_versions(member, number, None, Consistency::Local).await?;
    // Terms with a value that this release does not know cannot equal a row.
    Ok(answer.versions.iter().filter_map(|it| to_listed(&it.terms)).collect())
}

/// The lookup tag of each row's identifier; none for rows without one.
///
/// # Errors
/// If the node cannot be asked.
pub async fn tags(client: &Client, rows: &[Row]) -> Result<Vec<Option<Hash>>, ClientError> {
    let mut tags = Vec::with_capacity(rows.len());
    for rows in rows.chunks(TAGS) {
        let identifiers: Vec<WrittenIdentifier> = rows
            .iter()
            .filter_map(|row| row.identifier.as_ref())
            .map(|(scheme, identifier)| WrittenIdentifier {
                scheme: scheme.to_string(),
                identifier: identifier.clone(),
            })
            .collect();
        let answers =
            if identifiers.is_empty() { Vec::new() } else { client.aeo_tags(&identifiers).await? };
        let mut answers = answers.into_iter();
        tags.extend(rows.iter().map(|row| row.identifier.as_ref().and_then(|_| answers.next())));
    }
    Ok(tags)
}

/// Writes rows and waits for them: for each whether it is done (or not yet known to be), or why not.
///
/// # Errors
/// If the request as a whole was refused.
pub async fn write(
    client: &Client,
    writes: &[Write<'_>],
) -> Result<Vec<Result<bool, Box<Problem>>>, ClientError> {
    let rows: Vec<_> = writes.iter().map(|it| it.row.request(it.amends)).collect();
    let answer = client.aeo_batch_of(&rows, BatchMode::SkipBad, Some(WAIT)).await?;
    let results = answer.results.into_iter().map(|result| match result {
        Some(item) => ItemAnswer::into_result(item).map(|done| done.height.is_some()),
        None => Ok(false),
    });
    Ok(results.collect())
}
