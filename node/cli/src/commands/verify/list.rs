//! Verifying the proof of a checked list.

use anyhow::Context;
use precinto_client::{Client, types::Identifier};
use precinto_protocol::{
    aeo::{self, AeoType, PublicIdentifier, SupplyChainRole},
    proof::{
        ChainError, ProofError,
        list::{ListProof, ListRow, MAX_LIST_BYTES, ProvenRow, Tie, WRONG_TAG},
    },
};
use precinto_server::keyfile;
use serde::Serialize;

use super::{
    Verify,
    benefit::BenefitArgs,
    current, print, refused, report,
    signers::{self, Replaced, refused_by_chain},
    trust::{self, TrustFile},
};
use crate::{
    commands::aeo::check::clipped,
    exit::{Failure, Negative},
    output::{self, Table},
    target::TargetArgs,
};

/// What a list proof proves.
#[derive(Serialize)]
struct ShownList<'a> {
    kind: &'static str,
    party: &'a str,
    #[serde(rename = "type")]
    aeo_type: Option<&'static str>,
    role: Option<&'static str>,
    /// Whether the lookup key confirmed the identifiers.
    lookup_key: bool,
    rows: Vec<ShownRow<'a>>,
}

#[derive(Serialize)]
struct ShownRow<'a> {
    entry: &'a str,
    #[serde(rename = "match")]
    matched: &'a str,
    proven: bool,
    /// Absent unless the row is proven.
    eligible: Option<bool>,
    reason: &'static str,
    issuer: Option<&'a str>,
    number: Option<&'a str>,
    standing: Option<&'static str>,
    tie: Option<&'static str>,
    identifiers: Vec<Identifier>,
}

impl Verify {
    /// Verifies the proof of `precinto aeo check`.
    pub(super) fn list(
        &self,
        file: &[u8],
        (trusted, target): (&TrustFile, &TargetArgs),
        json: bool,
    ) -> anyhow::Result<()> {
        let about_more = self.operator.is_some()
            || self.document.is_some()
            || self.benefit != BenefitArgs::default();
        if about_more || self.effective.is_some() || self.known.is_some() {
            let message = "the file is the proof of a checked list, which states its own question";
            let hint = "leave out --operator, --document, --effective, --known, --mra, --party, --issuer, --role and --type";
            return Err(Failure::failed("no-proof", message, hint).into());
        }
        let list = ListProof::decode(file).map_err(|error| match error {
            ProofError::TooLarge => {
                let message =
                    format!("PROVES NOTHING: the file is larger than {MAX_LIST_BYTES} bytes");
                Failure::failed("proof-refused", message, "request proofs of shorter lists")
            }
            error => refused(&error),
        })?;
        let (verifier, contract) =
            (trust::parse(trusted)?, trust::contract_id(&trusted.contracts, aeo::CONTRACT)?);
        let key_file =
            self.lookup_key.clone().or_else(|| self.own_key(target, verifier.trust.channel));
        let key = key_file
            .as_deref()
            .map(keyfile::read)
            .transpose()
            .context("cannot read the channel's lookup key")?;
        let results = list.verify(&verifier, contract, key.as_deref()).map_err(|error| match error {
            ChainError::Proof(error) if error == WRONG_TAG => {
                let hint = "the file is forged, unless the lookup key belongs to another channel: see --lookup-key";
                Failure::failed("proof-refused", format!("PROVES NOTHING: {error}"), hint)
            }
            error => refused_by_chain(error),
        })?;
        let (bundle, proven) = (&list.parts[results.earliest].bundle, &results.proven);
        let replaced = Replaced::of(&verifier, &proven.signers);
        signers::warn_of_departures(&verifier, bundle, &proven.signers);
        let shown = ShownList {
            kind: "list",
            party: &list.party,
            aeo_type: list.aeo_type.map(AeoType::name),
            role: list.role.map(SupplyChainRole::name),
            lookup_key: key.is_some(),
            rows: list
                .rows()
                .zip(&results.rows)
                .map(|(row, result)| ShownRow::new(row, result))
                .collect(),
        };
        if json {
            output::json(&report(bundle, proven, replaced, results.as_of, None, &[shown]));
        } else {
            print(bundle, proven, replaced, results.as_of);
            shown.print();
        }
        if let Some(file) = &self.remember {
            trust::remember(trusted, &proven.pin(), file)?;
        }
        if self.check && !results.rows.iter().all(ProvenRow::is_due) {
            Err(Negative.into())
        } else {
            Ok(())
        }
    }
}

/// Returns the results of a list under the node's own trust file, to compare them with the node's response.
pub(crate) async fn rows_at_node(
    client: &Client,
    list: &ListProof,
) -> anyhow::Result<Vec<ProvenRow>> {
    // How many members must have signed is the later verifier's choice.
    let trusted = TrustFile { members: Some(1), ..current::fetch(client).await? };
    let contract = trust::contract_id(&trusted.contracts, aeo::CONTRACT)?;
    Ok(list.verify(&trust::parse(&trusted)?, contract, None).map_err(refused_by_chain)?.rows)
}

impl<'a> ShownRow<'a> {
    fn new(row: &'a ListRow, result: &'a ProvenRow) -> ShownRow<'a> {
        let deciding = result.verdict.as_ref().map(|it| &it.0.authorization.authorization);
        let identifier = |PublicIdentifier { scheme, value }| Identifier { scheme, value };
        ShownRow {
            entry: &row.entry,
            matched: &row.matched,
            proven: result.is_proven(),
            eligible: result.is_proven().then(|| result.is_due()),
            reason: result.reason,
            issuer: deciding.map(|it| it.member.as_str()),
            number: deciding.map(|it| it.number.as_str()),
            standing: result.verdict.as_ref().map(|it| it.1),
            tie: result.tie.map(Tie::name),
            identifiers: result.identifiers.iter().cloned().map(identifier).collect(),
        }
    }
}

impl ShownList<'_> {
    fn print(&self) {
        let (aeo_type, role) = (self.aeo_type.unwrap_or("any"), self.role.unwrap_or("any"));
        output::line(format_args!(
            "Eligibility at {:?}; type: {aeo_type}; role: {role}",
            self.party
        ));
        // The texts that nobody signed come last, so that they cannot shift or imitate the proven columns.
        let mut table = Table::new([
            "ROW",
            "ELIGIBLE",
            "REASON",
            "ISSUED BY",
            "AUTHORIZATION NO.",
            "STATUS",
            "TIE",
            "IDENTIFIER",
            "ENTRY (NOT SIGNED)",
        ]);
        for (at, row) in (1_usize..).zip(&self.rows) {
            let eligible = row.eligible.map_or("not proven", |it| if it { "yes" } else { "no" });
            let tie = row.tie.or(row.number.map(|_| "NOT PROVEN"));
            let proven =
                [Some(eligible), Some(row.reason), row.issuer, row.number, row.standing, tie];
            let [eligible, reason, issuer, number, standing, tie] =
                proven.map(|it| it.unwrap_or("-").to_owned());
            let identifiers: Vec<_> =
                row.identifiers.iter().map(|it| format!("{} {}", it.scheme, it.value)).collect();
            let identifiers = clipped(&identifiers.join(", "));
            table.row([
                at.to_string(),
                eligible,
                reason,
                issuer,
                number,
                standing,
                tie,
                identifiers,
                clipped(row.entry),
            ]);
        }
        output::table(&table);
        let count =
            |eligible: Option<bool>| self.rows.iter().filter(|it| it.eligible == eligible).count();
        let [eligible, refused, unproven] = [Some(true), Some(false), None].map(count);
        output::line(format_args!(
            "Of {} rows: {eligible} eligible, {refused} not eligible, {unproven} not proven",
            self.rows.len()
        ));
        let untied = self.rows.iter().filter(|it| it.number.is_some() && it.tie.is_none()).count();
        if untied > 0 {
            let remedy = if self.lookup_key {
                ""
            } else {
                " The channel's lookup key (--lookup-key) can tie identifiers."
            };
            output::line(format_args!(
                "Not proven for {untied} rows: that the entry names the authorization. No member signs names or privately \
                 listed identifiers.{remedy}"
            ));
        }
        output::line(format_args!(
            "Not proven: that the list is complete; that an entry has no other reading; later changes; that the data \
             recorded by members is true."
        ));
    }
}
