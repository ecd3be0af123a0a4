//! Validation of list filters. A filter that cannot match is an error: an empty list would imply
//! that nothing exists.

use std::ops::RangeInclusive;

use precinto_ports::NodePort;
use precinto_protocol::{identity::MemberId, records::Month};
use precinto_records::nearest;

use crate::error::{ApiError, Cause};

/// Maximum number of known values that an error lists in full.
const MAX_LISTED: usize = 20;

/// Returns the ids of the present and the former members.
pub(super) async fn all_member_ids(node: &dyn NodePort) -> Result<Vec<MemberId>, ApiError> {
    let former = node.former_members().await?.into_iter().map(|it| it.member);
    Ok(node.members().await?.into_iter().chain(former).map(|it| it.id).collect())
}

/// Refuses a parameter whose value is not the id of a current or former member.
pub(super) async fn check_member(
    node: &dyn NodePort,
    parameter_name: &str,
    member: Option<&str>,
) -> Result<(), ApiError> {
    let Some(member) = member else { return Ok(()) };
    check_known(parameter_name, member, "a member of this channel", &all_member_ids(node).await?)
}

/// Refuses a proposed agreement or arrangement if one of its parties is not a present member. Such
/// a party could never accept the proposal.
pub(super) async fn check_parties(
    node: &dyn NodePort,
    parties: &[MemberId],
) -> Result<(), ApiError> {
    let members: Vec<_> = node.members().await?.into_iter().map(|it| it.id).collect();
    let Some(party) = parties.iter().find(|it| !members.contains(it)) else { return Ok(()) };
    Err(ApiError::field(
        "parties",
        unknown_value_message(party, "a member of this channel", &members),
    )
    .with_cause(Cause::UnknownValue))
}

/// Refuses a `contract` parameter that is not the name of an installed contract.
pub(super) async fn check_contract(
    node: &dyn NodePort,
    contract: Option<&str>,
) -> Result<(), ApiError> {
    let Some(contract) = contract else { return Ok(()) };
    let names: Vec<_> = node.contracts().await?.into_iter().map(|it| it.name).collect();
    check_known("contract", contract, "a contract of this channel", &names)
}

/// Refuses a parameter whose value is not in `known`. `expected` describes a valid value, such as
/// "a member of this channel".
pub(super) fn check_known(
    parameter_name: &str,
    value: &str,
    expected: &str,
    known: &[impl AsRef<str>],
) -> Result<(), ApiError> {
    match known.iter().any(|it| it.as_ref() == value) {
        true => Ok(()),
        false => {
            Err(ApiError::parameter(parameter_name, unknown_value_message(value, expected, known))
                .with_cause(Cause::UnknownValue))
        }
    }
}

/// Formats the message for an unknown value. It suggests all known values, or the most similar ones
/// if there are many.
pub(super) fn unknown_value_message(
    value: &str,
    expected: &str,
    known: &[impl AsRef<str>],
) -> String {
    let value: String = value.chars().take(100).collect();
    let known: Vec<&str> = known.iter().map(AsRef::as_ref).collect();
    let suggestions = if known.len() <= MAX_LISTED { known } else { nearest(&value, &known) };
    match suggestions.is_empty() {
        true => format!("{value:?} is not {expected}"),
        false => format!("{value:?} is not {expected}; try {}", suggestions.join(", ")),
    }
}

/// Refuses an inclusive range of times that ends before it starts. Each bound is a pair of the
/// parameter's name and its value.
pub(super) fn check_range(from: (&str, u64), until: (&str, u64)) -> Result<(), ApiError> {
    let (from_name, from_time) = from;
    let (until_name, until_time) = until;
    if until_time < from_time {
        return Err(ApiError::parameter(until_name, format!("must not be before `{from_name}`"))
            .with_cause(Cause::EndsBeforeStart));
    }
    Ok(())
}

/// Refuses a `text` parameter that has only punctuation.
pub(super) fn check_words(text: &str) -> Result<(), ApiError> {
    if !text.trim().is_empty() && !text.contains(char::is_alphanumeric) {
        return Err(ApiError::parameter("text", "expected at least one letter or digit"));
    }
    Ok(())
}

/// Parses the parameters `from` and `until` as months. An absent one sets no limit.
pub(crate) fn month_range(
    from: Option<&str>,
    until: Option<&str>,
) -> Result<RangeInclusive<Month>, ApiError> {
    let parse =
        |name, text: &str| text.parse::<Month>().map_err(|error| ApiError::parameter(name, error));
    let first = from.map_or(Ok(Month(0)), |it| parse("from", it))?;
    let last = until.map_or(Ok(Month(u32::MAX)), |it| parse("until", it))?;
    check_range(("from", first.0.into()), ("until", last.0.into()))?;
    Ok(first..=last)
}
