//! What officers do to one authorization.

use clap::{ArgAction, Args};
use precinto_client::{
    Client, Consistency,
    types::{
        AmendRequest, Asked, CertifyRequest, ChangeRequest, DecideRequest, Detailed, PendingAction,
        Terms, TransactionAnswer,
    },
};
use precinto_protocol::{
    aeo::{Date, ReasonClass, SupplyChainRole},
    transaction::TransactionId,
};

use super::{
    args::{Authorization, Existing, Kinds, TYPE_NAMES, names},
    report,
    show::name,
};
use crate::{
    WAIT,
    exit::Failure,
    named::Named,
    network::print_as_of,
    output::{self, Table},
};

/// `aeo certify`.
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
    /// Write the identifier to the ledger in plaintext; use this if your law makes the identifier public
    #[arg(long)]
    publish: bool,
    /// Commitment of the private record: 64 hexadecimal characters
    #[arg(long, value_name = "HASH")]
    record: Option<String>,
    /// Accept a Mexican RFC whose check digit does not fit; compare the RFC with the tax register first
    #[arg(long)]
    accept_irregular_rfc: bool,
}

impl Certify {
    /// Grants it.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let Authorization { operator, number } = self.authorization;
        let request = CertifyRequest {
            scheme: operator.scheme.to_string(),
            identifier: operator.identifier,
            number,
            types: names(&self.kinds.types),
            roles: names(&self.kinds.roles),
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
        report(&client.aeo_certify(&request, Some(WAIT)).await?, json)
    }
}

/// `aeo amend`.
#[derive(Debug, Args)]
#[group(id = "change", required = true, multiple = true, args = ["types", "roles", "until", "no_until", "consent", "publish", "record"])]
pub struct Amend {
    #[command(flatten)]
    authorization: Existing,
    /// Authorization types, separated by +; AEOF means both
    #[arg(long, value_delimiter = '+', ignore_case = true, value_parser = TYPE_NAMES)]
    types: Vec<String>,
    /// Roles in the supply chain, separated by +
    #[arg(long, value_delimiter = '+', value_parser = Named(SupplyChainRole::ALL, SupplyChainRole::name))]
    roles: Vec<SupplyChainRole>,
    /// Last day (UTC) of validity, YYYY-MM-DD
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    /// Remove the end date
    #[arg(long, conflicts_with = "until")]
    no_until: bool,
    /// Whether the holder consents to benefits abroad
    #[arg(long, action = ArgAction::Set, value_name = "BOOL")]
    consent: Option<bool>,
    /// Whether the identifier is on the ledger in plaintext
    #[arg(long, action = ArgAction::Set, value_name = "BOOL")]
    publish: Option<bool>,
    /// Commitment of the private record: 64 hexadecimal characters
    #[arg(long, value_name = "HASH")]
    record: Option<String>,
    /// Effective time of the change: a date (start of that day in UTC) or a time such as 2026-11-22T10:00:00Z; default: now
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
}

impl Amend {
    /// Amends it: the terms as they stand when it takes effect, with what was named changed.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let (_, _, number) = &self.authorization.parts()?;
        let member = client.status().await?.member;
        let at = |effective| Asked {
            effective,
            consistency: Consistency::Linearizable,
            ..Asked::default()
        };
        let last = client.aeo_number(&member, number, at(Some(Date::LAST.to_string()))).await?;
        let (now_ms, last) = (last.as_of.state.time_ms, last.authorization);
        // What is not valid yet is amended from its first day on, unless another time is named.
        let first = Date::parse(&last.authorization.valid_from);
        let first = first.filter(|day| day.start_ms() > now_ms).map(|day| day.to_string());
        let begins = self.effective.clone().or(first);
        let then = client.aeo_number(&member, number, at(begins)).await?.authorization;
        let last = (last.authorization.terms, last.terms_since_ms);
        let request = self.request(then.authorization.terms, last)?;
        report(&client.aeo_amend(&request, Some(WAIT)).await?, json)
    }

    /// What to send, by the terms as they stand then, and the last that are recorded, with their beginning.
    ///
    /// From its beginning on an amendment counts in the place of all that were recorded before it, also of those
    /// that begin later: a renewal would be lost without a word.
    fn request(
        &self,
        then: Terms,
        (last, begins_ms): (Terms, u64),
    ) -> Result<AmendRequest, Failure> {
        let request = self.amended(then)?;
        if request == self.amended(last)? {
            return Ok(request);
        }
        let begins = output::time(begins_ms);
        let message =
            format!("this change would overwrite the amendment that takes effect at {begins} UTC");
        let hint = format!(
            "also specify the terms that the later amendment changed (see `precinto aeo history`), or amend from \
             that time onward with --effective {begins_ms}"
        );
        Err(Failure::failed("later-amendment", message, hint))
    }

    /// These terms, with what was named changed.
    fn amended(&self, terms: Terms) -> Result<AmendRequest, Failure> {
        let (scheme, identifier, number) = self.authorization.parts()?;
        let named = |named: Vec<String>, present| if named.is_empty() { present } else { named };
        Ok(AmendRequest {
            scheme,
            identifier,
            number,
            types: named(names(&self.types), terms.types),
            roles: named(names(&self.roles), terms.roles),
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
    authorization: Existing,
    /// Reason for the change
    #[arg(long, value_parser = Named(ReasonClass::ALL, ReasonClass::name))]
    reason: ReasonClass,
    /// Your own reference for the decision; must not contain personal data
    #[arg(long, default_value = "", hide_default_value = true)]
    reference: String,
    /// Effective time of the change: a date (start of that day in UTC) or a time such as 2026-11-22T10:00:00Z; default: now
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
}

/// Which change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// Suspend.
    Suspend,
    /// Reinstate.
    Reinstate,
    /// Withdraw.
    Withdraw,
    /// Propose to revoke.
    Revoke,
    /// Propose to annul.
    Annul,
}

impl Change {
    /// Changes it, or proposes to.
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
        let wait = Some(WAIT);
        let done = match kind {
            Kind::Suspend => client.aeo_suspend(&request, wait).await?,
            Kind::Reinstate => client.aeo_reinstate(&request, wait).await?,
            Kind::Withdraw => client.aeo_withdraw(&request, wait).await?,
            Kind::Revoke => client.aeo_revoke(&request, wait).await?,
            Kind::Annul => client.aeo_annul(&request, wait).await?,
        };
        report(&done, json)?;
        if matches!(kind, Kind::Revoke | Kind::Annul) && !json {
            explain_proposal(&request, &done);
        }
        Ok(())
    }
}

fn explain_proposal(request: &ChangeRequest, proposal: &TransactionAnswer) {
    output::line(format_args!(
        "This is a proposal. Another person in your administration must approve it with:\n  precinto \
         --account supervisor aeo approve {} --proposal {}",
        request.number, proposal.id
    ));
}

/// A decision about a proposal.
#[derive(Debug, Args)]
pub struct Decide {
    /// Authorization number
    number: String,
    /// Id of the transaction that made the proposal; ensures that you decide on the proposal that you reviewed
    #[arg(long, value_name = "TRANSACTION")]
    proposal: TransactionId,
}

impl Decide {
    /// Approves, or declines.
    pub async fn run(self, client: &Client, approve: bool, json: bool) -> anyhow::Result<()> {
        let request = DecideRequest { number: self.number, proposal: self.proposal };
        let done = if approve {
            client.aeo_approve(&request, Some(WAIT)).await?
        } else {
            client.aeo_decline(&request, Some(WAIT)).await?
        };
        report(&done, json)
    }
}

/// Shows what waits for another person of the member.
pub async fn pending(client: &Client, json: bool) -> anyhow::Result<()> {
    let (mut all, mut cursor): (Vec<Detailed<PendingAction>>, Option<String>) = (Vec::new(), None);
    let as_of = loop {
        let page = client.aeo_pending_with_names(cursor.as_deref(), None).await?;
        all.extend(page.pending);
        match page.next {
            Some(next) => cursor = Some(next),
            None => break page.as_of,
        }
    };
    if json {
        output::json(&serde_json::json!({ "pending": all, "as_of": as_of }));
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
    for Detailed { public: action, details } in all {
        let until = output::time(action.expires_ms);
        table.row([
            action.number,
            name(details.as_ref()),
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

#[cfg(test)]
mod tests {
    use super::{super::args::SchemeOrNumber, *};

    fn terms(valid_until: &str) -> Terms {
        Terms {
            types: vec!["AEOS".into()],
            roles: vec!["exporter".into()],
            valid_until: Some(valid_until.into()),
            consent: true,
            identifier: None,
            record: None,
        }
    }

    #[test]
    fn an_amendment_does_not_undo_a_renewal_that_is_still_to_begin() {
        let first = SchemeOrNumber::Number("UY-1".into());
        let mut amend = Amend {
            authorization: Existing { first, identifier: None, number: None },
            types: vec![],
            roles: vec![],
            until: None,
            no_until: false,
            consent: Some(false),
            publish: None,
            record: None,
            effective: None,
        };
        let request = |amend: &Amend| amend.request(terms("2026-12-31"), (terms("2029-12-31"), 0));
        assert!(request(&amend).is_err());
        // Who names what the renewal changed knows of it.
        amend.until = Some("2029-12-31".into());
        assert!(!request(&amend).unwrap().consent);
    }
}
