//! Handling of responses from a node that is cut off from its quorum.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use parking_lot::Mutex;
use precinto_client::{CutOff, on_cut_off, on_incomplete, on_may_lack};
use serde::Serialize;
use serde_json::Value;

use crate::{
    exit::{ConditionNotMet, Failure},
    incomplete, output,
};

/// The column or field that is added to an export while the node is cut off.
pub(crate) const COLUMN: &str = precinto_import::CUT_OFF_COLUMN;

/// The most recent cut-off status that the node reported during this command.
static LAST_STATUS: Mutex<Option<CutOff>> = Mutex::new(None);

/// Whether the user specified `--max-age`, which the node then enforces.
static HAS_MAX_AGE: AtomicBool = AtomicBool::new(false);

/// Whether the command's output says that the node is cut off.
static IS_WARNING_PRINTED: AtomicBool = AtomicBool::new(false);

fn last_status() -> Option<CutOff> {
    *LAST_STATUS.lock()
}

/// Awaits client calls, and records whether their responses report that the node is cut off or
/// lacks data. Calls in a spawned task are not tracked, so the task must call this function
/// itself.
pub(crate) fn track_status<F: Future>(calls: F) -> impl Future<Output = F::Output> {
    let calls =
        on_may_lack(incomplete::record_kinds, on_incomplete(incomplete::record_header, calls));
    on_cut_off(|it| *LAST_STATUS.lock() = Some(it), calls)
}

/// Runs a command, and warns after its output if the node was cut off.
pub(crate) async fn run_and_warn(
    has_max_age: bool,
    command: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    HAS_MAX_AGE.store(has_max_age, Ordering::Relaxed);
    let result = track_status(command).await;
    // `ConditionNotMet` counts as a result: the command ran, and the answer to its check is no.
    let has_result = result.as_ref().err().is_none_or(|it| it.is::<ConditionNotMet>());
    if let Some(notice) =
        notice().filter(|_| has_result && !IS_WARNING_PRINTED.load(Ordering::Relaxed))
    {
        output::notice(format_args!("warning: {notice}, so the result may lack later changes"));
    }
    result
}

/// Prints a final warning line in the text output, if the node is cut off.
pub(crate) fn print_warning() {
    if let Some(notice) = notice() {
        output::line(format_args!("NOT CONFIRMED: {notice}, so this may lack later changes"));
        IS_WARNING_PRINTED.store(true, Ordering::Relaxed);
    }
}

/// Returns a message that says when the node was cut off, or `None` if the node is connected.
pub(crate) fn notice() -> Option<String> {
    last_status().map(|status| {
        format!("the node is cut off from the network since {} UTC", output::time(status.since_ms))
    })
}

/// Returns the value of [`COLUMN`], if the node is cut off.
pub(crate) fn column_value() -> Option<String> {
    last_status().map(|it| rfc_3339(it.since_ms))
}

/// Adds [`COLUMN`] to a JSON object, or to each object of an array. Returns `None` if the node is
/// not cut off.
pub(crate) fn with_cut_off_column(result: &impl Serialize) -> Option<Value> {
    let since = column_value()?;
    let mut value = serde_json::to_value(result).expect("our own types serialize");
    let items = match &mut value {
        Value::Array(items) => &mut items[..],
        single => std::slice::from_mut(single),
    };
    for fields in items.iter_mut().filter_map(Value::as_object_mut) {
        fields.insert(COLUMN.into(), since.clone().into());
    }
    Some(value)
}

fn rfc_3339(time_ms: u64) -> String {
    format!("{}Z", output::time(time_ms).replace(' ', "T"))
}

/// Returns the result of a command that has the option `--check`. A stale response fails the check,
/// unless `--max-age` accepts it. A response is stale once the outage has lasted for the node's
/// `cut_off.max_age_seconds`.
pub(crate) fn check_outcome(has_check_option: bool, is_condition_met: bool) -> anyhow::Result<()> {
    match notice() {
        _ if !has_check_option => Ok(()),
        _ if !is_condition_met => Err(ConditionNotMet.into()),
        Some(notice)
            if last_status().is_some_and(|it| it.stale) && !HAS_MAX_AGE.load(Ordering::Relaxed) =>
        {
            let hint = "use another node, or accept the age of this result with --max-age, such as --max-age 12h";
            Err(Failure::retry("cut-off", format!("the result is not confirmed: {notice}"), hint)
                .into())
        }
        _ => Ok(()),
    }
}

/// Parses a number of seconds, or a number with the unit `s`, `m`, `h` or `d`.
pub(crate) fn parse_max_age(text: &str) -> Result<Duration, &'static str> {
    let units = [("s", 1), ("m", 60), ("h", 3600), ("d", 86_400), ("", 1)];
    let seconds = units.into_iter().find_map(|(unit, unit_seconds)| {
        text.strip_suffix(unit)?.parse::<u64>().ok()?.checked_mul(unit_seconds)
    });
    seconds
        .map(Duration::from_secs)
        .ok_or("expected a whole number with the unit s, m, h or d, such as 12h")
}
