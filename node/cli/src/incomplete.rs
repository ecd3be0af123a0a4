//! Collects the data that might be missing from a command's result. The command's final warning and
//! its exported tables name that data.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use crate::output;

/// The members whose records might be missing from this command's responses. The node lists these
/// members in the response header `Precinto-Incomplete`.
static OWNERS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Descriptions of other data that the result might lack. The function `warn` ignores them, because
/// the command prints its own warning.
static OMISSIONS: Mutex<Vec<String>> = Mutex::new(Vec::new());

pub(crate) fn record_header(header: &str) {
    OWNERS.lock().extend(header.split(',').map(|owner| owner.trim().to_owned()));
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
    (!omissions.is_empty()).then(|| format!("may lack {}", omissions.join("; ")))
}

/// Warns if any response may have lacked records.
pub(crate) fn warn() {
    if let Some(records) = missing_records() {
        output::notice(format_args!(
            "warning: The result may lack {records} that another node of your member holds. Try \
             again later, or use that node. [records-missing]"
        ));
    }
}
