//! The `aeo` commands that grant or change one authorization.

use clap::{ArgAction, Args};
use precinto_client::{
    Client, Consistency,
    types::{
        AmendRequest, Asked, BatchRow, CertifyRequest, ChangeGuard, ChangeRequest, DecideRequest,
        Detailed, Terms, TransactionAnswer,
    },
};
use precinto_protocol::{
    aeo::{Date, ReasonClass, SupplyChainRole, schedule::Term},
    transaction::TransactionId,
};

use super::{
    args::{Authorization, ExistingAuthorization, Kinds, TYPE_NAMES, to_names},
    report,
    scheduled::write_and_report,
    show::name_or_dash,
};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::network::print_as_of,
    exit::Failure,
    named::EnumParser,
    output::{
        self, Table,
        received::{Receive, Received},
    },
};

/// The arguments of `aeo certify`.
#[derive(Debug, Args)]
pub struct Certify {
    #[command(flatten)]
    authorization: Authorization,
    #[command(flatten)]
    kinds: Kinds,
    /// First day (UTC) of validity, YYYY-MM-DD
    #[arg(long, value_name = "DATE")]
    from: String,
    /// Last day (UTC) of validity, YYYY-MM-DD; default: no end date
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    /// Record that the holder consents to benefits abroad
    #[arg(long)]
    consent: bool,
    /// Write the identifier to the ledger in plaintext; use this if your law makes the identifier
    /// public
    #[arg(long)]
    publish: bool,
    /// Commitment of the private record: 64 hexadecimal characters
    #[arg(long, value_name = "HASH")]
    record: Option<String>,
    /// Accept a Mexican RFC whose check digit does not fit; compare the RFC with the tax register
    /// first
    #[arg(long)]
    accept_irregular_rfc: bool,
}

impl Certify {
    /// Grants the authorization.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let Authorization { operator, number } = self.authorization;
        let request = CertifyRequest {
            scheme: operator.scheme.to_string(),
            identifier: operator.identifier,
            number,
            types: to_names(&self.kinds.types),
            roles: to_names(&self.kinds.roles),
            valid_from: self.from,
            valid_until: self.until,
            consent: self.consent,
            publish: self.publish,
            record: self.record,
        };
        let client = if self.accept_irregular_rfc {
            &client.clone().accepting_irregular_rfc()
        } else {
            client
        };
        report(&client.aeo_certify(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await?, json)
    }
}

/// The arguments of `aeo amend`.
#[derive(Debug, Args)]
#[group(id = "change", required = true, multiple = true, args = ["types", "roles", "until", "no_until", "consent", "publish", "record", "renew_from", "correct_from"])]
pub struct Amend {
    #[command(flatten)]
    authorization: ExistingAuthorization,
    /// Authorization types, separated by +; AEOF means both
    #[arg(long, value_delimiter = '+', ignore_case = true, value_parser = TYPE_NAMES)]
    types: Vec<String>,
    /// Roles in the supply chain, separated by +
    #[arg(long, value_delimiter = '+', value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    roles: Vec<SupplyChainRole>,
    /// Last day (UTC) of validity, YYYY-MM-DD. An expired authorization is extended from its old
    /// last day. The status of days more than 366 days ago does not change
    #[arg(long, value_name = "DATE", group = "last_day")]
    until: Option<String>,
    /// Remove the end date
    #[arg(long, group = "last_day")]
    no_until: bool,
    /// Renew the authorization: first day (UTC) of a new period, which needs --until or --no-until.
    /// Earlier days keep their status
    #[arg(long, value_name = "DATE", requires = "last_day", conflicts_with_all = ["correct_from", "effective"])]
    renew_from: Option<String>,
    /// Correct a mistyped first day (UTC). This changes the status of the days between the wrong
    /// date and the right date
    #[arg(long, value_name = "DATE", conflicts_with = "effective")]
    correct_from: Option<String>,
    /// Whether the holder consents to benefits abroad; can be withdrawn in every status
    #[arg(long, action = ArgAction::Set, value_name = "BOOL")]
    consent: Option<bool>,
    /// Whether the identifier is on the ledger in plaintext
    #[arg(long, action = ArgAction::Set, value_name = "BOOL")]
    publish: Option<bool>,
    /// Commitment of the private record: 64 hexadecimal characters
    #[arg(long, value_name = "HASH")]
    record: Option<String>,
    /// Effective time of the change: a date (start of that day in UTC) or a time such as
    /// 2026-11-22T10:00:00Z; default: now
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
    /// Fail unless the authorization still has this version; `aeo history` prints the versions
    #[arg(long, value_name = "VERSION")]
    follows: Option<u32>,
}

/// Maximum number of attempts at an amendment that conflicts with concurrent changes.
const AMEND_ATTEMPTS: u32 = 8;

impl Amend {
    /// Amends the authorization. A term that is not set by an option keeps the value that it has at
    /// the effective time.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (_, _, number) = &self.authorization.parts()?;
        write_and_report(client, number, self.write(client, number), json).await.map(drop)
    }

    /// Reads the terms, applies the options and writes the result. The write succeeds only if the
    /// version is still the expected one, so it never undoes a concurrent change.
    async fn write(
        &self,
        client: &Client,
        number: &str,
    ) -> anyhow::Result<Received<TransactionAnswer>> {
        let member = client.status().await?.member;
        // `ChangeGuard` is not a lock. It holds the conditions and options that are sent with the
        // change.
        let mut guard = ChangeGuard::default();
        guard.overwrite = self.specified_terms();
        guard.renew_from = self.renew_from.clone();
        guard.correct_from = self.correct_from.clone();
        let mut attempts_left = if self.follows.is_some() { 1 } else { AMEND_ATTEMPTS };
        loop {
            let history =
                client.aeo_versions(&member, number, None, Consistency::Linearizable).await?;
            // `follows` is the version that the authorization must still have when the write
            // executes.
            guard.follows = self.follows.or(Some(history.version));
            // By default, an authorization that is not yet valid is amended from its first day.
            let first_effective_ms =
                history.versions.iter().map(|it| it.effective_ms).min().unwrap_or(0);
            let effective = match &self.effective {
                // In `--effective`, a date means the start of that day. Convert it here, because
                // the query below would read a date as the end of the day.
                Some(text) => {
                    Date::parse(text).map_or_else(|| text.clone(), |day| day.start_ms().to_string())
                }
                // A renewal or a corrected first day applies to the last period of validity, which
                // may not have begun yet. Read the terms at the latest possible date, to get those
                // of that period.
                None if self.renew_from.is_some() || self.correct_from.is_some() => {
                    Date::LAST.start_ms().to_string()
                }
                None => first_effective_ms.max(history.as_of.time_ms).to_string(),
            };
            let query_options = Asked { effective: Some(effective), ..Asked::default() };
            let existing = client.aeo_number(&member, number, query_options).await?.authorization;
            let change = BatchRow::Amend(self.amend_request(existing.authorization.terms)?);
            attempts_left -= 1;
            match client.aeo_change(&change, &guard, Some(TRANSACTION_TIMEOUT)).keep_json().await {
                Err(error) if attempts_left > 0 && error.code() == Some("not-newest") => {}
                outcome => return Ok(outcome?),
            }
        }
    }

    /// Returns the names of the terms that the options specify. If an amendment with a later
    /// effective time already exists, the new values overwrite these terms there too.
    fn specified_terms(&self) -> Vec<String> {
        let terms = [
            (Term::Types, !self.types.is_empty()),
            (Term::Roles, !self.roles.is_empty()),
            (Term::ValidUntil, self.until.is_some() || self.no_until),
            (Term::Consent, self.consent.is_some()),
            (Term::Publish, self.publish.is_some()),
            (Term::Record, self.record.is_some()),
        ];
        terms
            .iter()
            .filter(|(_, is_specified)| *is_specified)
            .map(|(term, _)| term.to_string())
            .collect()
    }

    /// Builds the request from the existing `terms` and the options that override them.
    fn amend_request(&self, terms: Terms) -> Result<AmendRequest, Failure> {
        let (scheme, identifier, number) = self.authorization.parts()?;
        let specified_or = |specified: Vec<String>, existing| {
            if specified.is_empty() { existing } else { specified }
        };
        Ok(AmendRequest {
            scheme,
            identifier,
            number,
            types: specified_or(to_names(&self.types), terms.types),
            roles: specified_or(to_names(&self.roles), terms.roles),
            valid_until: self.until.clone().or(terms.valid_until).filter(|_| !self.no_until),
            consent: self.consent.unwrap_or(terms.consent),
            publish: self.publish.unwrap_or(terms.identifier.is_some()),
            record: self.record.clone().or(terms.record),
            effective: self.effective.clone(),
        })
    }
}

/// A change of an authorization's status.
#[derive(Debug, Args)]
pub struct Change {
    #[command(flatten)]
    authorization: ExistingAuthorization,
    /// Reason for the change
    #[arg(long, value_parser = EnumParser(ReasonClass::ALL, ReasonClass::name))]
    reason: ReasonClass,
    /// Your own reference for the decision; must not contain personal data
    #[arg(long, default_value = "", hide_default_value = true)]
    reference: String,
    /// Effective time of the change: a date (start of that day in UTC) or a time such as
    /// 2026-11-22T10:00:00Z; default: now
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
    /// Fail unless the authorization still has this version; `aeo history` prints the versions
    #[arg(long, value_name = "VERSION")]
    follows: Option<u32>,
}

/// The kind of status change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// Suspends the authorization.
    Suspend,
    /// Ends a suspension.
    Reinstate,
    /// Ends the authorization at its holder's request.
    Withdraw,
    /// Proposes a revocation.
    Revoke,
    /// Proposes an annulment.
    Annul,
}

impl Change {
    /// Changes the status. A revocation or an annulment is only proposed.
    pub async fn run(self, client: &Client, kind: Kind, json: bool) -> anyhow::Result<()> {
        let (scheme, identifier, number) = self.authorization.parts()?;
        let request = ChangeRequest {
            scheme,
            identifier,
            number,
            class: self.reason.to_string(),
            reference: self.reference,
            effective: self.effective,
        };
        let change = match kind {
            Kind::Suspend => BatchRow::Suspend,
            Kind::Reinstate => BatchRow::Reinstate,
            Kind::Withdraw => BatchRow::Withdraw,
            Kind::Revoke => BatchRow::Revoke,
            Kind::Annul => BatchRow::Annul,
        }(request.clone());
        let mut guard = ChangeGuard::default();
        guard.follows = self.follows;
        let write = async {
            Ok(client.aeo_change(&change, &guard, Some(TRANSACTION_TIMEOUT)).keep_json().await?)
        };
        let outcome = write_and_report(client, &request.number, write, json).await?;
        if matches!(kind, Kind::Revoke | Kind::Annul) && !json {
            explain_proposal(&request, &outcome);
        }
        Ok(())
    }
}

fn explain_proposal(request: &ChangeRequest, proposal: &TransactionAnswer) {
    let precinto = output::program();
    output::line(format_args!(
        "This is a proposal. Another person in your administration must approve it with:\n  {precinto} \
         --account supervisor aeo approve {} --proposal {}",
        request.number, proposal.id
    ));
}

/// A decision about a proposal.
#[derive(Debug, Args)]
pub struct Decide {
    /// Authorization number
    number: String,
    /// Id of the transaction that made the proposal; ensures that you decide on the proposal that
    /// you reviewed
    #[arg(long, value_name = "TRANSACTION")]
    proposal: TransactionId,
}

impl Decide {
    /// Approves or declines the proposal.
    pub async fn run(self, client: &Client, approve: bool, json: bool) -> anyhow::Result<()> {
        let request = DecideRequest { number: self.number, proposal: self.proposal };
        let outcome = if approve {
            client.aeo_approve(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await?
        } else {
            client.aeo_decline(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await?
        };
        report(&outcome, json)
    }
}

/// Lists the member's proposals that await four-eyes approval.
pub async fn list_pending(client: &Client, json: bool) -> anyhow::Result<()> {
    let mut proposals = Received::empty_list();
    let mut cursor = None::<String>;
    let as_of = loop {
        let page = client.aeo_pending_with_names(cursor.as_deref(), None).keep_json().await?;
        let page = proposals.append_page(page, "pending", |it| &mut it.pending);
        match page.next {
            Some(next) => cursor = Some(next),
            None => break page.as_of,
        }
    };
    if json {
        output::json(&serde_json::json!({ "pending": proposals, "as_of": as_of }));
        return Ok(());
    }
    let headings = [
        "AUTHORIZATION NO.",
        "NAME",
        "ACTION",
        "REASON",
        "PROPOSED (UTC)",
        "EXPIRES (UTC)",
        "PROPOSAL",
    ];
    let mut table = Table::new(headings);
    for Detailed { public: action, details } in proposals.value {
        let until = output::time(action.expires_ms);
        table.row([
            action.number,
            name_or_dash(details.as_ref()),
            action.action,
            action.class,
            output::time(action.proposed_ms),
            if action.expired { format!("{until} (expired)") } else { until },
            action.proposal.to_string(),
        ]);
    }
    output::table(&table);
    print_as_of(&as_of);
    Ok(())
}
