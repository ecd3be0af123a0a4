//! Pages of the control results that may be used for training.

use precinto_ports::{NodeError, ResultsPage, ResultsQuery, TrainingResult};
use precinto_protocol::{agreements::Purpose, records::Version};
use precinto_records::{Facts, RecordType};

use crate::node::services::{
    cursor::RecordKey,
    exchange::{AgreementView, Basis, Exchange},
};

/// Maximum number of records that one page examines, usable or not.
const MAX_EXAMINED: usize = 20_000;

/// A page ends once its documents exceed this many bytes.
const MAX_PAGE_BYTES: usize = 8 * 1024 * 1024;

/// Returns the [`Basis`] that permits training on the newest version of a control result, or `None`
/// if training is not permitted now.
pub(super) fn training_basis<'a>(
    exchange: &Exchange,
    agreement_view: &'a AgreementView,
    version: &Version<Facts>,
) -> Result<Option<Basis<'a>>, NodeError> {
    exchange.rate_basis(agreement_view, version, Some(Purpose::RiskModels))
}

pub(super) fn page(exchange: &Exchange, query: &ResultsQuery) -> Result<ResultsPage, NodeError> {
    let agreement_view = AgreementView::newest(&exchange.ledger, &exchange.member)?;
    let after: Option<RecordKey> = query.after.as_deref().map(str::parse).transpose()?;
    let mut page = ResultsPage { results: Vec::new(), next: None };
    let mut examined_count = 0;
    let mut bytes = 0;
    let member = query.member.as_deref();
    agreement_view.ledger.each_record_after(
        RecordType::ControlResult,
        member,
        after.as_ref(),
        |version| {
            let key = RecordKey::of(&version);
            if matches!(&version.facts, Facts::Control(it) if query.months.contains(&it.month))
                && let Some(result) =
                    training_result(exchange, &agreement_view, version, query.omits_documents)?
            {
                bytes += result.document.as_ref().map_or(0, String::len);
                page.results.push(result);
            }
            examined_count += 1;
            if page.results.len() == query.limit
                || examined_count == MAX_EXAMINED
                || bytes > MAX_PAGE_BYTES
            {
                page.next = Some(key.to_string());
            }
            Ok(page.next.is_none())
        },
    )?;
    Ok(page)
}

fn training_result(
    exchange: &Exchange,
    agreement_view: &AgreementView,
    version: Version<Facts>,
    omit_document: bool,
) -> Result<Option<TrainingResult>, NodeError> {
    let Some(basis) = training_basis(exchange, agreement_view, &version)? else { return Ok(None) };
    let Some(mut entry) = exchange.copy_of(&version)? else { return Ok(None) };
    let document = if omit_document {
        None
    } else {
        basis.restrict(&mut entry)?;
        Some(entry.text)
    };
    let agreement = basis.agreement();
    let findings_only = basis.findings_only();
    Ok(Some(TrainingResult { version, agreement, findings_only, document }))
}
