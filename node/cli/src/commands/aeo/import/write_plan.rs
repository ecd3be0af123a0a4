//! Turns the node's plan for each row into entries of the report and requests to send.

use std::sync::Arc;

use precinto_client::types::{PlannedError, PlannedRow};
use precinto_import::{Remedy, RowError, aeo::Row};

use super::{
    Options,
    apply::{PendingRow, cause_or_code},
    names::NameToFile,
    report::{Amendment, InterpretedRow, PartnerDuplicate, Report, StatusRow, Successor},
};
use crate::remedy::with_flags;

/// The authorizations and the names that an import will write.
pub(super) struct WritePlan<'a> {
    rows: &'a Arc<Vec<Row>>,
    pub options: &'a Options,
    pub pending: Vec<PendingRow>,
    pub names: Vec<NameToFile<'a>>,
}

impl<'a> WritePlan<'a> {
    pub(super) fn new(rows: &'a Arc<Vec<Row>>, options: &'a Options) -> WritePlan<'a> {
        WritePlan { rows, options, pending: Vec::new(), names: Vec::new() }
    }

    /// Adds the node's plan for the row at `index` to `report`. Unless this is a dry run, also
    /// queues the row's requests and its company name for writing.
    pub(super) fn add(&mut self, index: usize, mut planned: PlannedRow, report: &mut Report) {
        let row = &self.rows[index];
        let conflict = planned.errors.first().map(cause_or_code).cloned();
        let is_refused = !planned.errors.is_empty();
        if is_refused {
            self.report_refusal(
                row,
                planned.errors.swap_remove(0),
                planned.status_change.is_some(),
                report,
            );
        }
        let partner = planned.partner.take();
        report.partners.extend(partner.map(|member| PartnerDuplicate {
            place: row.place,
            number: row.number.clone(),
            member,
        }));
        let successor = planned.differences.iter().find(|difference| difference.field == "number");
        report.successors.extend(successor.map(|difference| Successor {
            place: row.place,
            number: row.number.clone(),
            successor: difference.to.clone(),
        }));
        let standing = planned.standing.as_ref().and_then(|it| it.parse().ok());
        let interpreted = InterpretedRow { rows: Arc::clone(self.rows), index, standing };
        match planned.verdict.as_deref() {
            Some("new") => report.new.push(interpreted),
            Some("amend") => {
                let mut changes = planned.differences.clone();
                changes.retain(|it| !["name", "identifier", "number"].contains(&&*it.field));
                report.to_amend.push(Amendment {
                    row: interpreted,
                    changes,
                    amendment: planned.amendment.take(),
                    kept: std::mem::take(&mut planned.kept),
                });
            }
            Some("unchanged") => report.unchanged += 1,
            _ => {}
        }
        let mut status_request = None;
        let mut has_authorization = true;
        if let Some(status_change) = planned.status_change.take() {
            let status_rows = report.statuses.get_or_insert_default();
            status_request = status_change.request.map(|request| (status_rows.len(), request));
            has_authorization = status_change.code != "not-granted";
            status_rows.push(StatusRow {
                place: row.place,
                number: row.number.clone(),
                code: status_change.code,
                detail: status_change.detail,
                undoes: status_change.undoes,
                is_due: status_request.is_some(),
                has_terms: false,
                done: false,
            });
        }
        let request = planned.request.take();
        let should_write = !self.options.dry_run;
        if should_write && (request.is_some() || status_request.is_some()) {
            self.pending.push(PendingRow { index, request, status_request, conflict });
        }
        if row.name.is_some() && has_authorization && !is_refused {
            let name_to_file =
                report.names.get_or_insert_default().add(row, planned, self.options.restore);
            self.names.extend(name_to_file.filter(|_| should_write));
        }
    }

    /// Reports a refused row, either as invalid or as a conflict. A conflict does not stop the
    /// import of the other rows.
    fn report_refusal(
        &self,
        row: &Row,
        error: PlannedError,
        changes_status: bool,
        report: &mut Report,
    ) {
        let PlannedError { field, value, mut reason, mut hint, code, cause, remedy, .. } = error;
        let remedy =
            remedy.map(|it| Box::new(Remedy { option: it.option.into(), values: it.values }));
        let is_rejected_by_ledger = cause.as_deref() == Some("rejected");
        if code == "status-undated" {
            hint += &format!(" with --reinstate={0} or --keep-suspended={0}", row.number);
        } else if cause.as_deref() == Some("number-taken") {
            hint += " (see `precinto aeo alias declare --mode sender` and `precinto aeo annul --reason correction`)";
        }
        if self.options.statuses.is_some() && !is_rejected_by_ledger && code.contains("status") {
            return report.add_conflict(row, format!("{field} {value:?} {reason}"), hint);
        }
        if code == "conflict" || changes_status {
            return report.add_conflict(row, reason, with_flags(&hint, remedy.as_deref()));
        }
        if is_rejected_by_ledger {
            reason = format!("is refused by the ledger: {reason} [{code}]");
        }
        let error = RowError {
            field,
            value,
            code: code.into(),
            remedy,
            ..RowError::for_row(row.place, reason, hint)
        };
        report.refused.extend(is_rejected_by_ledger.then(|| error.clone()));
        report.errors.push(error);
        // `rows` counts only the valid rows.
        report.rows -= 1;
    }
}
