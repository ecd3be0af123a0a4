//! Verifies the proof for a list of operators that was checked with `precinto aeo check`.

use precinto_client::{Client, types::Identifier};
use precinto_protocol::{
    aeo::{
        self, AeoType, AsOf, PublicIdentifier, SupplyChainRole,
        verdict::{self, Inquiry},
    },
    proof::{
        ProofBundle, ProofError, Proven,
        list::{ListPart, ListProof, ListRow, MAX_LIST_BYTES, ProvenRow, Tie},
    },
    records::details,
    state::StateKey,
};
use precinto_wire::checks::Coverage;
use serde::Serialize;

use super::{
    Verify, VerifyContext,
    benefit::BenefitArgs,
    current,
    description::{Conclusion, Description, Entry},
    newest::{Query, QueryKind, VerifiedPart, operator_state_key},
    question::{authorization_title, cut_off_clause, describe_status},
    refusal_failure, report,
    signers::{self, chain_failure, chain_or_lookup_key_failure},
    trust::{self, TrustFile},
};
use crate::{
    commands::aeo::check::{describe_coverage, truncate_cell},
    exit::Failure,
    output,
};

/// The verified result of a list proof.
#[derive(Serialize)]
struct ShownList<'a> {
    kind: &'static str,
    party: &'a str,
    #[serde(rename = "type")]
    aeo_type: Option<&'static str>,
    role: Option<&'static str>,
    /// Whether the identifiers were checked against their tags with the lookup key.
    lookup_key: bool,
    rows: Vec<ShownRow<'a>>,
}

#[derive(Serialize)]
struct ShownRow<'a> {
    /// The entry as the officer wrote it.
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
    /// The authorization's status.
    standing: Option<&'static str>,
    /// The kind of evidence that links the entry to the authorization.
    tie: Option<&'static str>,
    identifiers: Vec<Identifier>,
    /// The types and roles for which the row is eligible.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    covers: Vec<Coverage>,
    /// For an eligible row, the operator's other authorizations that are suspended or revoked.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    suspended_or_revoked: Vec<String>,
}

impl Verify {
    /// Verifies the proof of `precinto aeo check`.
    pub(super) fn verify_list(
        &self,
        file: &[u8],
        ctx: &VerifyContext<'_>,
    ) -> anyhow::Result<Description> {
        let has_query_options = self.operator.is_some()
            || self.document.is_some()
            || self.benefit != BenefitArgs::default();
        if has_query_options || self.effective.is_some() || self.known.is_some() {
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
            error => refusal_failure(&error),
        })?;
        let verifier = &ctx.verifier;
        let trusted = ctx.trust_file;
        // The lookup key, if one is available.
        let key = ctx.key()?;
        let contract = trust::contract_id(&trusted.contracts, aeo::CONTRACT)?;
        let details_contract = trusted.contracts.get(details::CONTRACT).copied();
        let highest_epoch = std::cell::Cell::new(0);
        let verify_part = |bundle: &_| {
            let proven = verifier.bundle(bundle)?;
            highest_epoch.update(|epoch| proven.checkpoint.epoch.max(epoch));
            Ok(proven)
        };
        let results = list
            .results(verify_part, contract, details_contract, key)
            .map_err(chain_or_lookup_key_failure)?;
        // A list proof has parts, each with its own signed block. The earliest of these blocks
        // determines the time of the whole proof.
        let bundle = &list.parts[results.earliest].bundle;
        let proven = &results.proven;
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
        let conclusion = shown.conclusion(results.as_of, bundle.head.block.time_ms);
        let mut description = signers::describe_proven(conclusion, verifier, bundle, proven);
        description.json =
            serde_json::to_value(report(verifier, (bundle, proven), results.as_of, &[shown]))?;
        if highest_epoch.get() > proven.checkpoint.epoch {
            description.json["epoch"] = highest_epoch.get().into();
            description.conclusion.notes.push(signers::recovery_note(highest_epoch.get()));
        }
        description.not_proven_text = "that the list is complete; that an entry has no other reading; later changes; that the data \
                     recorded by members is true";
        // `is_due` means that a row is proven and eligible.
        description.passes_check = results.rows.iter().all(ProvenRow::is_due);
        let mut inquiry = Inquiry::new(list.party, list.as_of);
        inquiry.aeo_type = list.aeo_type;
        inquiry.role = list.role;
        if let ([result], Some(part)) =
            (&results.rows[..], list.parts.iter().find(|it| !it.rows.is_empty()))
        {
            description.not_proven_text = "that the entry has no other reading; later changes; \
                that the data recorded by members is true";
            // The question's times are not signed, so state the present answer if it differs.
            let time_ms = part.bundle.head.block.time_ms;
            let as_of = AsOf { effective_ms: time_ms, recorded_ms: time_ms };
            let row = &part.rows[0];
            let present =
                reevaluate(&inquiry, row, as_of, (part.bundle.clone(), proven.clone()), ctx);
            let changed = present.ok().filter(|it| *it != ShownRow::new(row, result).answer());
            if changed.is_some() || result.tie.is_none() {
                description.conclusion.cast_doubt();
            }
            let note = changed.map(|it| format!("At the time of the proof, the answer is: {it}"));
            description.conclusion.notes.splice(0..0, note);
        }
        let part = |ListPart { rows, bundle, .. }| {
            let queries = rows.into_iter().map(|row| row_query(&inquiry, row, contract)).collect();
            VerifiedPart { bundle, proven: proven.clone(), queries }
        };
        description.parts = list.parts.into_iter().map(part).collect();
        Ok(description)
    }
}

fn row_query(inquiry: &Inquiry, row: ListRow, contract: u32) -> Query {
    let operator_prefixes = row.subjects.iter().flat_map(|it| {
        [aeo::HISTORY, aeo::ALIAS].map(|kind| operator_state_key(contract, kind, it.tag))
    });
    let prefixes = operator_prefixes
        .chain([StateKey::new(contract).component(aeo::MRA).ok()])
        .flatten()
        .collect();
    Query { kind: QueryKind::Row(inquiry.clone(), row), as_of: inquiry.as_of, prefixes }
}

/// Computes the answer for one row again, from listings that are already verified.
pub(super) fn reevaluate(
    inquiry: &Inquiry,
    row: &ListRow,
    as_of: AsOf,
    (bundle, proven): (ProofBundle, Proven),
    ctx: &VerifyContext<'_>,
) -> anyhow::Result<String> {
    let mut list = ListProof::new(inquiry.clone());
    list.as_of = as_of;
    list.push(vec![row.clone()], bundle);
    let contract = trust::contract_id(&ctx.trust_file.contracts, aeo::CONTRACT)?;
    let results = list.results(|_| Ok(proven.clone()), contract, None, None)?;
    Ok(ShownRow::new(row, &results.rows[0]).answer())
}

/// Verifies a list proof against the node's own trust file. Returns the proven rows, so that the
/// caller can compare them with the node's response.
pub(crate) async fn verify_with_node_trust_file(
    client: &Client,
    list: &ListProof,
) -> anyhow::Result<Vec<ProvenRow>> {
    // One signature is enough here. The file's recipient later chooses how many members to require.
    let trusted = TrustFile { members: Some(1), ..current::fetch(client).await? };
    let contract = trust::contract_id(&trusted.contracts, aeo::CONTRACT)?;
    Ok(list.verify(&trust::parse(&trusted)?, contract, None).map_err(chain_failure)?.rows)
}

impl<'a> ShownRow<'a> {
    fn new(row: &'a ListRow, result: &'a ProvenRow) -> ShownRow<'a> {
        let authorization =
            result.verdict.as_ref().map(|(verdict, _)| &verdict.authorization.authorization);
        let identifier = |PublicIdentifier { scheme, value }| Identifier { scheme, value };
        let coverage = |it: &verdict::Coverage| Coverage {
            member: it.member.clone(),
            number: it.number.clone(),
            types: it.types.iter().map(ToString::to_string).collect(),
            roles: it.roles.iter().map(ToString::to_string).collect(),
        };
        ShownRow {
            entry: &row.entry,
            matched: &row.matched,
            proven: result.is_proven(),
            eligible: result.is_proven().then(|| result.is_due()),
            reason: result.reason,
            issuer: authorization.map(|it| it.member.as_str()),
            number: authorization.map(|it| it.number.as_str()),
            name: result.name.as_deref(),
            standing: result.verdict.as_ref().map(|(_, status)| *status),
            tie: result.tie.map(Tie::name),
            identifiers: result.identifiers.iter().cloned().map(identifier).collect(),
            covers: result.covers.iter().map(coverage).collect(),
            suspended_or_revoked: result.suspended_or_revoked.iter().map(describe_status).collect(),
        }
    }

    fn answer(&self) -> String {
        match self.eligible {
            Some(true) => "ELIGIBLE".into(),
            Some(false) => format!("NOT ELIGIBLE: {}", self.reason),
            None => format!("NOT PROVEN: {}", self.reason),
        }
    }

    /// Returns the answer for people, in which a yes says what it covers.
    fn qualified_answer(&self) -> Option<String> {
        let but = self.suspended_or_revoked.iter().map(|it| format!(", BUT {it}"));
        let covers = Some(describe_coverage(&self.covers)).filter(|it| !it.is_empty())?;
        Some(output::plain(&format!("ELIGIBLE: {covers}{}", String::from_iter(but))))
    }

    /// Returns the notes of a proof that has only this row.
    fn notes(&self) -> Vec<String> {
        let status = self.standing.map(|it| format!("Status at the issuer: {it}."));
        let entry = format!("Entry in the file (not signed): {:?}.", truncate_cell(self.entry));
        let link = match self.tie {
            Some(tie) => Some(format!("Link to the entry: {tie}.")),
            None => self.proven.then(|| {
                "The officer's claim, not proven: that the answer is about this entry.".to_owned()
            }),
        };
        status.into_iter().chain([entry]).chain(link).collect()
    }

    fn entry(&self) -> Entry {
        let name = self.name.map(truncate_cell);
        let authorization = self
            .issuer
            .zip(self.number)
            .map(|(issuer, number)| authorization_title(issuer, number, name.as_deref()));
        let identifiers =
            self.identifiers.iter().map(|it| truncate_cell(&format!("{} {}", it.scheme, it.value)));
        Entry {
            entry: truncate_cell(self.entry),
            subject: Vec::from_iter(authorization.into_iter().chain(identifiers)).join(", "),
            answer: self.answer(),
            qualified_answer: self.qualified_answer(),
            yes: self.eligible,
            link: self.tie.or(self.number.map(|_| "officer's claim")).unwrap_or("-"),
            overtaken: None,
        }
    }
}

impl ShownList<'_> {
    fn conclusion(&self, as_of: AsOf, proof_time_ms: u64) -> Conclusion {
        let aeo_type = self.aeo_type.unwrap_or("any");
        let role = self.role.unwrap_or("any");
        let effective_time = output::time(as_of.effective_ms);
        let cut_off = cut_off_clause(as_of, proof_time_ms);
        let party = output::plain(self.party);
        Conclusion {
            kind: "list",
            subject: format!("list of {} entries", self.rows.len()),
            question: format!(
                "Eligibility at {party} (type: {aeo_type}; role: {role}) on {effective_time} UTC{cut_off}"
            ),
            answer: self.totals(),
            yes: self.rows.first().filter(|_| self.rows.len() == 1).and_then(|it| it.eligible),
            notes: match &self.rows[..] {
                [row] => row.notes(),
                _ => self.notes().collect(),
            },
            entries: self.rows.iter().map(ShownRow::entry).collect(),
            ..Conclusion::default()
        }
    }

    fn count(&self, predicate: impl Fn(&ShownRow<'_>) -> bool) -> usize {
        self.rows.iter().filter(|it| predicate(it)).count()
    }

    fn totals(&self) -> String {
        let [eligible, ineligible, unproven] =
            [Some(true), Some(false), None].map(|it| self.count(|row| row.eligible == it));
        format!(
            "Of {} rows: {eligible} eligible, {ineligible} not eligible, {unproven} not proven",
            self.rows.len()
        )
    }

    /// Returns up to two notes. One explains why the totals differ from those that
    /// `precinto aeo check` showed to the officer. The other counts the rows whose link to an
    /// authorization is only the officer's claim.
    fn notes(&self) -> impl Iterator<Item = String> {
        let no_authorization_count = self.count(|it| it.proven && it.number.is_none());
        let unidentified_count = self.count(|it| it.reason == "not-identified");
        let totals = (no_authorization_count + unidentified_count > 0).then(|| {
            format!(
                "The officer's result counts {} rows as \"not identified\": {no_authorization_count} here are not eligible because their \
                 identifier has no authorization, and {unidentified_count} are not proven because they name no operator.",
                no_authorization_count + unidentified_count
            )
        });
        let unlinked_count = self.count(|it| it.number.is_some() && it.tie.is_none());
        let claim = (unlinked_count > 0).then(|| {
            format!(
                "The officer's claim in {unlinked_count} rows, not proven: that the entry means the holder of that authorization. \
                 Compare the entry with the holder's name."
            )
        });
        totals.into_iter().chain(claim)
    }
}
