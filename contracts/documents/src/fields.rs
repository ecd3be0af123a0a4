//! Field validation. Partners read these values for years, so nothing is stored unchecked.

use precinto_contract::{Result, bad_argument, check_validity};
use precinto_protocol::documents::{DocumentKind, Issue};

/// Validates the common fields of a new document, and the fields that depend on its kind.
pub(crate) fn check_issue(issue: &Issue) -> Result<()> {
    check_validity("", issue.valid_from, issue.valid_until)?;
    let is_carnet = issue.kind == DocumentKind::AtaCarnet;
    if is_carnet && issue.valid_until.is_none() {
        return Err(bad_argument("valid_until", "required for an ATA carnet"));
    }
    if !is_carnet && !issue.items.is_empty() {
        return Err(bad_argument("items", "allowed only for an ATA carnet"));
    }
    let is_transferable = matches!(issue.kind, DocumentKind::BillOfLading | DocumentKind::Other);
    if !is_transferable && issue.holder.is_some() {
        return Err(bad_argument("holder", "allowed only for the kinds bill-of-lading and other"));
    }
    Ok(())
}
