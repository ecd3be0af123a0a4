//! Authorizations of the demo data, with their histories.
//!
//! The demo does nothing to the operators in `operators.jsonl` except suspend and reinstate them,
//! so that importing that file again changes nothing. Additional operators demonstrate expiry,
//! amendment, withdrawal, revocation and annulment.

use anyhow::{Context, bail, ensure};
use precinto_client::types::{
    AliasRequest, AmendRequest, BatchMode, BatchRow, CertifyRequest, ChangeRequest, DecideRequest,
    ItemAnswer, WrittenIdentifier,
};
use precinto_protocol::commitment::RecordType;
use precinto_sample::Company;

use self::Step::{Amend, Annul, Reinstate, Revoke, Suspend, Withdraw};
use super::{OPERATORS_FILE, load::Member, records};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::{aeo::import, tx},
};

/// One change to an authorization. The string in `Suspend` and `Revoke` is the class of the reason.
#[derive(Clone, Copy)]
enum Step {
    Suspend(&'static str),
    Reinstate,
    Withdraw,
    Revoke(&'static str),
    Annul,
    /// Adds the role `warehouse-keeper`, and removes the end date.
    Amend,
}

/// Number of rows of `operators.jsonl`.
const IMPORTED_COUNT: usize = 50;

/// The terms of an additional authorization.
struct Grant {
    /// First day of validity, relative to today.
    start_day_offset: i32,
    /// Last day of validity, relative to today.
    end_day_offset: Option<i32>,
    /// Whether the identifier is published.
    publish: bool,
}

/// Additional authorizations. This file numbers the authorizations by their position, from 1: the
/// imported ones are 1 to 50, and these follow from 51.
const ADDITIONAL_GRANTS: [Grant; 11] = [
    Grant { start_day_offset: -730, end_day_offset: Some(-200), publish: true },
    Grant { start_day_offset: -775, end_day_offset: Some(-45), publish: true },
    Grant { start_day_offset: -724, end_day_offset: Some(6), publish: true },
    Grant { start_day_offset: -711, end_day_offset: Some(19), publish: true },
    Grant { start_day_offset: -703, end_day_offset: Some(27), publish: false },
    Grant { start_day_offset: -690, end_day_offset: None, publish: true },
    Grant { start_day_offset: -610, end_day_offset: None, publish: true },
    Grant { start_day_offset: -280, end_day_offset: None, publish: true },
    Grant { start_day_offset: 14, end_day_offset: Some(1_109), publish: true },
    Grant { start_day_offset: -720, end_day_offset: Some(10), publish: true },
    Grant { start_day_offset: -540, end_day_offset: None, publish: true },
];

/// Pairs an authorization's position (see [`ADDITIONAL_GRANTS`]) with its changes. Each change has
/// an effective day, relative to today; the contract allows backdating by at most 366 days.
/// Authorizations 1 to 5 must stay unchanged, because the tour uses them. There are ten histories,
/// because the page Today shows ten or more changes of one issuer as a single notice.
const HISTORIES: [(usize, &[(i32, Step)]); 10] = [
    (7, &[(-21, Suspend("examination"))]),
    (12, &[(-330, Suspend("solvency")), (-270, Reinstate)]),
    (18, &[(-75, Suspend("restructuring"))]),
    (23, &[(-180, Suspend("holder-request")), (-150, Reinstate)]),
    (54, &[(-350, Suspend("holder-request")), (-340, Reinstate)]),
    (56, &[(-300, Suspend("criminal-procedure")), (-240, Revoke("infringement"))]),
    (57, &[(-135, Withdraw)]),
    (58, &[(0, Annul)]),
    (
        60,
        &[
            (-360, Suspend("examination")),
            (-315, Reinstate),
            (-210, Amend),
            (-120, Suspend("security")),
            (-90, Reinstate),
        ],
    ),
    (PENDING_NUMBER, &[(-40, Suspend("infringement"))]),
];

/// The position of an authorization that is left suspended. At the members in
/// [`MEMBERS_WITH_PENDING_REVOCATION`], its revocation also awaits approval.
const PENDING_NUMBER: usize = 61;
const MEMBERS_WITH_PENDING_REVOCATION: [&str; 2] = ["uy-dna", "br-rfb"];

/// The position of the authorization that [`suspend_now`] suspends.
const NEWLY_SUSPENDED_NUMBER: usize = 31;

/// Positions of the authorizations whose holder's D-U-N-S number is declared as an alias.
const ALIASED_NUMBERS: [usize; 2] = [53, 60];

/// Loads a member's authorizations. If `with_details` is set, also loads their `aeo` records.
pub(super) async fn load(member: &Member, with_details: bool) -> anyhow::Result<()> {
    let import_file = member.folder.join(OPERATORS_FILE);
    let options = import::Options::default();
    let imported = import::import(&member.target, &import_file, &options, false).await?.done;
    ensure!(
        imported == IMPORTED_COUNT,
        "imported {imported} of {IMPORTED_COUNT} rows of {}",
        import_file.display()
    );
    let companies = member.sample.companies(ADDITIONAL_GRANTS.len());
    let company = |number: usize| &companies[number - 1];
    let grants = companies[IMPORTED_COUNT..].iter().zip(ADDITIONAL_GRANTS);
    submit(
        member,
        grants.map(|(company, terms)| certification_row(member, company, terms)).collect(),
    )
    .await?;
    if with_details {
        let details = companies.iter().map(|it| it.record.as_str());
        records::file_records(&member.staff.officer, RecordType::Aeo, details).await?;
    }
    // The rows of a batch must not depend on each other, so each batch takes at most one step from
    // each history.
    let rounds = HISTORIES.iter().map(|(_, steps)| steps.len()).max().unwrap_or(0);
    for round in 0..rounds {
        let rows = HISTORIES.iter().filter_map(|(number, steps)| {
            let (day_offset, step) = *steps.get(round)?;
            Some(step_row(member, company(*number), day_offset, step))
        });
        submit(member, rows.collect()).await?;
    }
    for number in ALIASED_NUMBERS {
        declare_alias(member, company(number)).await?;
    }
    let officer = &member.staff.officer;
    let request = change_request(member, company(PENDING_NUMBER), 0, "infringement");
    let request = ChangeRequest { effective: None, ..request };
    if MEMBERS_WITH_PENDING_REVOCATION.contains(&member.id.as_str()) {
        tx::check_committed(&officer.aeo_revoke(&request, Some(TRANSACTION_TIMEOUT)).await?)?;
    }
    // This authorization is already suspended. Suspend it again on purpose, so that the demo's
    // ledger contains a rejected transaction.
    match officer.aeo_suspend(&request, Some(TRANSACTION_TIMEOUT)).await {
        Err(error) if error.code() == Some("already-suspended") => Ok(()),
        Err(error) => Err(error.into()),
        Ok(response) => {
            bail!("transaction {} is {}; expected a rejection", response.id, response.status)
        }
    }
}

/// Suspends an authorization with immediate effect.
pub(super) async fn suspend_now(member: &Member) -> anyhow::Result<()> {
    let company = &member.sample.companies(0)[NEWLY_SUSPENDED_NUMBER - 1];
    let request =
        ChangeRequest { effective: None, ..change_request(member, company, 0, "security") };
    submit(member, vec![BatchRow::Suspend(request)]).await
}

/// Submits rows as the officer, and approves revocations and annulments as the supervisor.
async fn submit(member: &Member, rows: Vec<BatchRow>) -> anyhow::Result<()> {
    let response = member
        .staff
        .officer
        .aeo_batch(&rows, BatchMode::SkipBad, Some(TRANSACTION_TIMEOUT))
        .await?;
    for (row, result) in rows.into_iter().zip(response.results) {
        let transaction = match result.context("the node did not submit a row")? {
            ItemAnswer::Transaction(transaction) => transaction,
            ItemAnswer::Refused { error } => bail!("the node refused {row:?}: {error}"),
        };
        tx::check_committed(&transaction)?;
        if let BatchRow::Revoke(change) | BatchRow::Annul(change) = row {
            let decision = DecideRequest { number: change.number, proposal: transaction.id };
            tx::check_committed(
                &member.staff.supervisor.aeo_approve(&decision, Some(TRANSACTION_TIMEOUT)).await?,
            )?;
        }
    }
    Ok(())
}

fn certification_row(
    member: &Member,
    company: &Company,
    Grant { start_day_offset, end_day_offset, publish }: Grant,
) -> BatchRow {
    BatchRow::Certify(CertifyRequest {
        scheme: company.scheme.into(),
        identifier: company.identifier.clone(),
        number: company.number.clone(),
        types: vec!["AEOC".into(), "AEOS".into()],
        roles: vec!["importer".into(), "exporter".into()],
        valid_from: member.date_from_today(start_day_offset),
        valid_until: end_day_offset.map(|it| member.date_from_today(it)),
        consent: true,
        publish,
        record: None,
    })
}

fn step_row(member: &Member, company: &Company, day_offset: i32, step: Step) -> BatchRow {
    let change = |reason_class| change_request(member, company, day_offset, reason_class);
    match step {
        Suspend(reason_class) => BatchRow::Suspend(change(reason_class)),
        Reinstate => BatchRow::Reinstate(change("criteria")),
        Withdraw => BatchRow::Withdraw(change("holder-request")),
        Revoke(reason_class) => BatchRow::Revoke(change(reason_class)),
        Annul => BatchRow::Annul(ChangeRequest { effective: None, ..change("false-information") }),
        Amend => BatchRow::Amend(AmendRequest {
            scheme: company.scheme.into(),
            identifier: company.identifier.clone(),
            number: company.number.clone(),
            types: vec!["AEOC".into(), "AEOS".into()],
            roles: vec!["importer".into(), "exporter".into(), "warehouse-keeper".into()],
            valid_until: None,
            consent: true,
            publish: true,
            record: None,
            effective: Some(member.date_from_today(day_offset)),
        }),
    }
}

fn change_request(
    member: &Member,
    company: &Company,
    day_offset: i32,
    reason_class: &str,
) -> ChangeRequest {
    let effective = member.date_from_today(day_offset);
    ChangeRequest {
        scheme: company.scheme.into(),
        identifier: company.identifier.clone(),
        number: company.number.clone(),
        class: reason_class.into(),
        reference: format!("RES-{}/{}", 400 + day_offset, &effective[..4]),
        effective: Some(effective),
    }
}

async fn declare_alias(member: &Member, company: &Company) -> anyhow::Result<()> {
    let written_identifier = |scheme: &str, identifier: &str| WrittenIdentifier {
        scheme: scheme.into(),
        identifier: identifier.into(),
    };
    let request = AliasRequest {
        alias: written_identifier(
            "duns",
            company.duns.as_ref().expect("additional companies have a D-U-N-S number"),
        ),
        operator: written_identifier(company.scheme, &company.identifier),
        mode: "common".into(),
        publish: true,
    };
    tx::check_committed(
        &member.staff.officer.aeo_declare_alias(&request, Some(TRANSACTION_TIMEOUT)).await?,
    )
}
