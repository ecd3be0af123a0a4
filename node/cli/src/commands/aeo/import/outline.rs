//! Sorts the node's plans into the report and the requests to send.

use std::sync::Arc;

use precinto_client::types::{PlannedError, PlannedRow};
use precinto_import::{Remedy, RowError, aeo::Row};

use super::{
    Options,
    apply::Due,
    names::Wanted,
    report::{Amendment, Repeated, Report, StatusRow, Understood},
};
use crate::remedy::with_flags;

/// What an import is to write.
pub(super) struct Outline<'a> {
    rows: &'a Arc<Vec<Row>>,
    pub options: &'a Options,
    pub due: Vec<Due>,
    pub names: Vec<Wanted<'a>>,
}

impl<'a> Outline<'a> {
    pub(super) fn new(rows: &'a Arc<Vec<Row>>, options: &'a Options) -> Outline<'a> {
        Outline { rows, options, due: Vec::new(), names: Vec::new() }
    }

    pub(super) fn add(&mut self, at: usize, mut planned: PlannedRow, report: &mut Report) {
        let row = &self.rows[at];
        let conflict = planned.errors.first().and_then(|it| it.cause.clone());
        let is_refused = !planned.errors.is_empty();
        if is_refused {
            self.refuse(
                row,
                planned.errors.swap_remove(0),
                planned.status_change.is_some(),
                report,
            );
        }
        let partner = planned.partner.take();
        report.partners.extend(partner.map(|member| Repeated {
            place: row.place,
            number: row.number.clone(),
            member,
        }));
        let standing = planned.standing.as_ref().and_then(|it| it.parse().ok());
        let understood = Understood { rows: Arc::clone(self.rows), at, standing };
        match planned.verdict.as_deref() {
            Some("new") => report.new.push(understood),
            Some("amend") => {
                let changes =
                    planned.differences.iter().filter(|it| it.field != "name").cloned().collect();
                report.to_amend.push(Amendment {
                    row: understood,
                    changes,
                    amendment: planned.amendment.take(),
                });
            }
            Some("unchanged") => report.unchanged += 1,
            _ => {}
        }
        let (mut status, mut is_granted) = (None, true);
        if let Some(it) = planned.status_change.take() {
            let listed = report.statuses.get_or_insert_default();
            (status, is_granted) =
                (it.request.map(|request| (listed.len(), request)), it.code != "not-granted");
            listed.push(StatusRow {
                place: row.place,
                number: row.number.clone(),
                code: it.code,
                detail: it.detail,
                undoes: it.undoes,
                is_due: status.is_some(),
                has_terms: false,
                done: false,
            });
        }
        let (request, writes) = (planned.request.take(), !self.options.dry_run);
        if writes && (request.is_some() || status.is_some()) {
            self.due.push(Due { at, request, status, conflict });
        }
        if row.name.is_some() && is_granted && !is_refused {
            let wanted =
                report.names.get_or_insert_default().add(row, planned, self.options.restore);
            self.names.extend(wanted.filter(|_| writes));
        }
    }

    /// Reports a row as a conflict, which stops no other row, or as invalid.
    fn refuse(&self, row: &Row, error: PlannedError, suspends: bool, report: &mut Report) {
        let PlannedError { field, value, mut reason, hint, code, cause, remedy, .. } = error;
        let remedy =
            remedy.map(|it| Box::new(Remedy { option: it.option.into(), values: it.values }));
        let is_rejected = cause.as_deref() == Some("rejected");
        if code == "conflict" || suspends {
            return report.note_conflict(row, reason, with_flags(&hint, remedy.as_deref()));
        }
        if self.options.statuses.is_some() && !is_rejected && code.contains("status") {
            return report.note_conflict(row, format!("{field} {value:?} {reason}"), hint);
        }
        if is_rejected {
            reason = format!("is refused by the ledger: {reason} [{code}]");
        }
        let error = RowError {
            field,
            value,
            code: code.into(),
            remedy,
            ..RowError::of_row(row.place, reason, hint)
        };
        report.refused.extend(is_rejected.then(|| error.clone()));
        report.errors.push(error);
        report.rows -= 1;
    }
}
