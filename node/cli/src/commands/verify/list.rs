//! Verifying the proof of a checked list.

use precinto_client::{Client, types::Identifier};
use precinto_protocol::{
    aeo::{self, AeoType, PublicIdentifier, SupplyChainRole},
    proof::{
        ProofError,
        list::{ListProof, ListRow, MAX_LIST_BYTES, ProvenRow, Tie},
    },
    records::details,
};
use serde::Serialize;

use super::{
    Form, Verify, Verifying,
    benefit::BenefitArgs,
    current,
    finding::{Fact, Finding},
    print, refused, report,
    signers::{self, Replaced, refused_by_chain, refused_with_key},
    trust::{self, TrustFile},
};
use crate::{
    commands::aeo::check::clipped,
    exit::{Failure, Negative},
    output::{self, Table},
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
    /// The holder's legal name in the issuer's record.
    name: Option<&'a str>,
    standing: Option<&'static str>,
    tie: Option<&'static str>,
    identifiers: Vec<Identifier>,
}

impl Verify {
    /// Verifies the proof of `precinto aeo check`.
    pub(super) fn list(&self, file: &[u8], with: &Verifying<'_>) -> anyhow::Result<Finding> {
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
        let (verifier, trusted, key) = (&with.verifier, with.trusted, with.key()?);
        let contract = trust::contract_id(&trusted.contracts, aeo::CONTRACT)?;
        let details = trusted.contracts.get(details::CONTRACT).copied();
        let results =
            list.verify_with_details(verifier, contract, details, key).map_err(refused_with_key)?;
        let (bundle, proven) = (&list.parts[results.earliest].bundle, &results.proven);
        let replaced = Replaced::of(verifier, &proven.signers);
        let mut finding = signers::finding(verifier, bundle, proven);
        with.warn(&finding);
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
        match with.form {
            Form::Json => {
                output::json(&report(bundle, proven, replaced, results.as_of, None, &[shown]))
            }
            Form::Text => {
                output::line(format_args!("{}", shown.totals()));
                print(bundle, proven, replaced, results.as_of);
                shown.print();
            }
            Form::Row => {
                let effective_ms = results.as_of.effective_ms;
                (finding.kind, finding.subject) =
                    ("list", format!("list of {} entries", shown.rows.len()));
                finding.question =
                    format!("{}; on {} UTC", shown.question(), output::time(effective_ms));
                finding.answer = shown.totals();
                finding
                    .notes
                    .extend(shown.notes().chain(replaced.map(|it| it.words(&proven.signers))));
                finding.facts.extend(results.rows.iter().filter_map(|row| {
                    let stood = &row.verdict.as_ref()?.0.authorization;
                    let (issuer, number) =
                        (stood.authorization.member.clone(), stood.authorization.number.clone());
                    Some(Fact::Status {
                        issuer,
                        number,
                        effective_ms,
                        status: stood.standing.name(),
                    })
                }));
            }
        }
        if let Some(file) = &self.remember {
            trust::remember(trusted, &proven.pin(), file)?;
        }
        if self.check && !results.rows.iter().all(ProvenRow::is_due) {
            Err(Negative.into())
        } else {
            Ok(finding)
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
            name: result.name.as_deref(),
            standing: result.verdict.as_ref().map(|it| it.1),
            tie: result.tie.map(Tie::name),
            identifiers: result.identifiers.iter().cloned().map(identifier).collect(),
        }
    }
}

impl ShownList<'_> {
    fn question(&self) -> String {
        let (aeo_type, role) = (self.aeo_type.unwrap_or("any"), self.role.unwrap_or("any"));
        format!("Eligibility at {:?}; type: {aeo_type}; role: {role}", self.party)
    }

    fn count(&self, counts: impl Fn(&ShownRow<'_>) -> bool) -> usize {
        self.rows.iter().filter(|it| counts(it)).count()
    }

    fn totals(&self) -> String {
        let [eligible, refused, unproven] =
            [Some(true), Some(false), None].map(|it| self.count(|row| row.eligible == it));
        format!(
            "Of {} rows: {eligible} eligible, {refused} not eligible, {unproven} not proven",
            self.rows.len()
        )
    }

    /// Returns the line that reconciles the totals with the officer's, and the line about the officer's claims.
    fn notes(&self) -> impl Iterator<Item = String> {
        let absent = self.count(|it| it.proven && it.number.is_none());
        let open = self.count(|it| it.reason == "not-identified");
        let totals = (absent + open > 0).then(|| {
            format!(
                "The officer's result counts {} rows as \"not identified\": {absent} here are not eligible because their \
                 identifier has no authorization, and {open} are not proven because they name no operator.",
                absent + open
            )
        });
        let untied = self.count(|it| it.number.is_some() && it.tie.is_none());
        let claim = (untied > 0).then(|| {
            format!(
                "The officer's claim in {untied} rows, not proven: that the entry means the holder of that authorization. \
                 Compare the entry with the holder's name."
            )
        });
        totals.into_iter().chain(claim)
    }

    fn print(&self) {
        output::line(format_args!("Question in the file (not signed): {}", self.question()));
        // The texts that nobody signed come last, so that they cannot shift or imitate the proven columns.
        let mut table = Table::new([
            "ROW",
            "ELIGIBLE",
            "REASON",
            "ISSUED BY",
            "AUTHORIZATION NO.",
            "STATUS",
            "LINK TO ENTRY",
            "HOLDER",
            "IDENTIFIER",
            "ENTRY (NOT SIGNED)",
        ]);
        for (at, row) in (1_usize..).zip(&self.rows) {
            let eligible = row.eligible.map_or("not proven", |it| if it { "yes" } else { "no" });
            let tie = row.tie.or(row.number.map(|_| "officer's claim"));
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
                clipped(row.name.unwrap_or_default()),
                identifiers,
                clipped(row.entry),
            ]);
        }
        output::table(&table);
        self.notes().for_each(|it| output::line(format_args!("{it}")));
        output::line(format_args!(
            "Not proven: that the list is complete; that an entry has no other reading; later changes; that the data \
             recorded by members is true."
        ));
    }
}
