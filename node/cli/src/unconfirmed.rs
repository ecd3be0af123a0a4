//! Warns of a change that other nodes of the member have not stored yet.

use parking_lot::Mutex;
use precinto_client::on_unconfirmed_nodes;

use crate::output;

/// The kind of change that a command has made, which selects the wording of the warning.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    TokenRevoked,
    AccountDisabled,
    /// A decision to withhold or to restore an operator's benefits. The other nodes get the
    /// decision from the ledger, so only its grounds (reasons) can be missing there. The
    /// target node can in turn lack the links between operators that they have learned.
    Grounds,
    /// A change of an unshared account, which belongs to the target node alone. No other node will
    /// ever receive the change.
    Unshared,
    Other,
}

static CHANGE: Mutex<Change> = Mutex::new(Change::Other);

/// The latest value of the response header `Precinto-Unconfirmed-Nodes`, which lists the nodes
/// that have not stored the change.
static LAST_HEADER: Mutex<Option<String>> = Mutex::new(None);

/// Selects the wording of the running command's warning.
pub(crate) fn set_change(change: Change) {
    *CHANGE.lock() = change;
}

/// Runs a command, and then warns of each node that lacks the command's change. A command that
/// fails gets the warning too, because its earlier requests may have succeeded.
pub(crate) async fn run_and_warn<F: Future>(command: F) -> F::Output {
    let result =
        on_unconfirmed_nodes(|header| *LAST_HEADER.lock() = Some(header.to_owned()), command).await;
    let header = LAST_HEADER.lock().take();
    let change = *CHANGE.lock();
    for warning in header.iter().flat_map(|header| warnings(header, change)) {
        output::notice(format_args!("warning: {warning}"));
    }
    result
}

/// Returns one warning for each node in a header such as `4, 7;outdated`.
fn warnings(header: &str, change: Change) -> Vec<String> {
    let describe = |item: &str| {
        let mut parts = item.split(';').map(str::trim);
        let node = parts.next()?;
        let (consequence, remedy_if_outdated) = match change {
            Change::TokenRevoked => {
                ("the token still works", "revoke it there too, or upgrade that node")
            }
            // Do not suggest an upgrade: the outdated node would keep its own, still enabled,
            // version of the account.
            Change::AccountDisabled => ("the account still works", "disable it there too"),
            Change::Grounds => ("the grounds of the decision are missing", "upgrade that node"),
            Change::Other => ("the change does not apply", "upgrade that node"),
            Change::Unshared => return None,
        };
        Some(match parts.any(|part| part == "outdated") {
            true => format!(
                "{consequence} at node {node}, which runs release 0.5 or earlier: {remedy_if_outdated}"
            ),
            false if change == Change::Grounds => format!(
                "{consequence} at node {node}, until that node reaches this one. Until then, a withholding does not \
                 extend to the branches that were checked only there"
            ),
            false => format!("{consequence} at node {node}, until that node reaches this one"),
        })
    };
    header.split(',').filter_map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_revocation_names_each_node_at_which_the_token_still_works() {
        assert_eq!(
            warnings("4, 7;outdated", Change::TokenRevoked),
            [
                "the token still works at node 4, until that node reaches this one",
                "the token still works at node 7, which runs release 0.5 or earlier: revoke it there too, or upgrade that node",
            ]
        );
    }

    #[test]
    fn a_withholding_warns_of_the_links_that_only_an_absent_node_knows() {
        assert!(warnings("4", Change::Grounds)[0].ends_with("checked only there"));
    }

    #[test]
    fn a_change_of_an_unshared_account_is_not_promised_to_arrive() {
        assert!(warnings("4", Change::Unshared).is_empty());
    }
}
