//! Collects the data that might be missing from a command's result. The command's final warning and
//! its exported tables name that data.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use crate::output;

/// The members whose records might be missing from this command's responses. The node lists these
/// members in the response header `Precinto-Incomplete`.
static OWNERS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// The kinds of data that this command's responses may lack, from the header `Precinto-May-Lack`.
static KINDS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Descriptions of other data that the result might lack. The function `warn` ignores them, because
/// the command prints its own warning.
static OMISSIONS: Mutex<Vec<String>> = Mutex::new(Vec::new());

pub(crate) fn record_header(header: &str) {
    OWNERS.lock().extend(header.split(',').map(|owner| owner.trim().to_owned()));
}

pub(crate) fn record_kinds(header: &str) {
    KINDS.lock().extend(header.split(',').map(|kind| kind.trim().to_owned()));
}

/// Makes exported tables say that they might lack this data, such as "drafts at node 4".
pub(crate) fn record_omission(data: String) {
    OMISSIONS.lock().push(data);
}

fn missing_records() -> Option<String> {
    let owners = Vec::from_iter(OWNERS.lock().iter().cloned());
    (!owners.is_empty()).then(|| format!("records of {}", owners.join(", ")))
}

/// Returns the value of [`precinto_import::INCOMPLETE_COLUMN`], if the result might lack anything.
pub(crate) fn column_value() -> Option<String> {
    let mut omissions = OMISSIONS.lock().clone();
    omissions.extend(missing_records());
    for (kind, data) in
        [("decisions", "decisions made at another node"), ("reports", "earlier access reports")]
    {
        omissions.extend(KINDS.lock().contains(kind).then(|| data.into()));
    }
    (!omissions.is_empty()).then(|| format!("may lack {}", omissions.join("; ")))
}

/// Warns if any response may have lacked records or decisions. A command that can lack access
/// reports or lines of the audit trail names them itself.
pub(crate) fn warn() {
    if KINDS.lock().contains("decisions") {
        output::notice(format_args!(
            "warning: The result may lack decisions that were made at another node of your member, \
             such as changes of accounts, lookouts and spellings. `precinto status` names that node. \
             [decisions-missing]"
        ));
    }
    if let Some(records) = missing_records() {
        output::notice(format_args!(
            "warning: The result may lack {records} that another node of your member holds. Try \
             again later, or use that node. [records-missing]"
        ));
    }
}
