//! Output of the claims of a verified bundle, as text and as JSON. A claim is a transaction or a
//! *listing*, which proves all entries of the ledger's state under one key prefix.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::{
        self, AsOf,
        proven::read_history,
        schedule::{Phase, phases},
        withholding::{concerns_withholding, read_log},
    },
    cbor, documents,
    outcome::Outcome,
    proof::{
        Claim, Listing, ProofBundle, RecordValue, Removals, TransactionClaim, details::Details,
    },
    statement::Statement,
    tables,
};
use precinto_wire::{notation, withholdings::WithholdingAnswer};
use serde::Serialize;

use super::{
    aliases::{self, ShownAliases},
    benefit::{self, ShownArrangement},
    call::CallSubject,
    contract_state::{ShownState, proven_contracts, registry_entry},
    documents::{ShownDocument, ShownMovements},
    exported::ShownRecord,
    listed::ShownFile,
    question,
    record::{self, ShownFields, ShownVersion},
    subject::Subject,
    tables::ShownTable,
};
use crate::{
    commands::aeo::withholding,
    members,
    output::{self, Table, plain as printable, short},
};

/// A proven claim, prepared for output.
#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub(super) enum ShownClaim {
    /// The outcome of a transaction.
    Transaction(ShownTransaction),
    /// All authorizations of an operator, or one of them.
    Authorizations(ShownAuthorizations),
    /// An arrangement.
    Arrangement(Box<ShownArrangement>),
    /// The absence of an arrangement with the requested id.
    NoArrangement(Box<ShownArrangement>),
    /// Declarations that an identifier is an alias of other operators.
    Aliases(ShownAliases),
    /// Versions of notarized records.
    Versions { versions: Vec<ShownVersion> },
    /// Disclosed fields of a private record.
    Fields(ShownFields),
    /// A whole record, compared with its notarized version.
    Record(ShownRecord),
    /// The file specified with `--document`, if a record lists it.
    File(ShownFile),
    /// A trade document, such as a certificate or a bill of lading.
    Document(ShownDocument),
    /// The movements under an ATA carnet.
    Movements(ShownMovements),
    /// A reference table.
    Table(ShownTable),
    /// Keys and values of a contract whose name the bundle proves.
    ContractState(ShownState),
    /// A member that was removed from the network.
    FormerMember { member: String, removed_ms: u64 },
    /// An issuer or a party whose membership the proof neither confirms nor denies.
    UnprovenMember { member: String },
    /// State entries that this binary cannot interpret: their key prefix in hex, and their number.
    Records { prefix: String, records: usize },
}

/// A proven transaction.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
pub(super) struct ShownTransaction {
    pub(super) id: String,
    pub(super) contract: String,
    pub(super) method: String,
    pub(super) member: String,
    pub(super) about: Option<CallSubject>,
    roles: Vec<String>,
    status: &'static str,
    /// The error code, if the transaction was rejected.
    pub(super) code: Option<String>,
    /// The arguments in the JSON notation, if the transaction was committed.
    arguments: Option<serde_json::Value>,
    height: u64,
    time_ms: u64,
}

/// Proven authorizations.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
pub(super) struct ShownAuthorizations {
    /// The operator's lookup tag.
    pub(super) operator: String,
    /// The issuer, if the proof covers only that member's authorizations.
    by: Option<String>,
    /// The authorization's number, if the proof covers only one authorization.
    number: Option<String>,
    /// Number of proven authorizations, including those recorded after the requested time.
    recorded: usize,
    /// The authorizations at the requested time, without those that were recorded later.
    pub(super) authorizations: Vec<ShownAuthorization>,
    /// All parties' decisions to withhold or restore the operator's benefits, including those
    /// recorded after the requested time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) withholdings: Vec<WithholdingAnswer>,
}

#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
pub(super) struct ShownAuthorization {
    pub(super) member: String,
    pub(super) number: String,
    /// The holder's legal name in the issuer's record, if the proof discloses it.
    name: Option<String>,
    /// The scheme and the identifier, if the authorization publishes them.
    pub(super) identifier: Option<String>,
    types: Vec<String>,
    roles: Vec<String>,
    consent: bool,
    pub(super) standing: String,
    since_ms: u64,
    issuer_left_ms: Option<u64>,
    changes: Vec<ShownChange>,
}

#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
struct ShownChange {
    action: String,
    #[serde(skip)]
    phase: Phase,
    recorded_ms: u64,
    effective_ms: u64,
    reason: Option<String>,
    #[serde(skip)]
    valid_from: String,
    /// The last day of validity that the change recorded.
    valid_until: Option<String>,
    /// The reference that the issuer assigned to its decision.
    #[serde(skip_serializing_if = "String::is_empty")]
    reference: String,
    transaction: String,
}

impl ShownAuthorization {
    /// Returns the number and the issuer, with the holder's name or identifier.
    pub(super) fn title(&self) -> String {
        let holder = self.name.as_ref().or(self.identifier.as_ref());
        question::authorization_title(&self.member, &self.number, holder.map(String::as_str))
    }
}

/// Maps the lookup tag of each operator in a proof to a name for display.
pub(super) struct Names(BTreeMap<String, String>);

impl Names {
    /// Builds the names. The operator that the user asked about is shown by its identifier. Any
    /// other operator is shown as the holder of its first authorization.
    pub(super) fn new(shown: &[ShownClaim], subject: Option<&Subject>) -> Names {
        let holders = shown.iter().filter_map(|claim| match claim {
            ShownClaim::Authorizations(proven) => Some((
                proven.operator.clone(),
                format!("the holder of {}", proven.authorizations.first()?.title()),
            )),
            _ => None,
        });
        let subject_name = subject.and_then(|user_subject| match user_subject {
            Subject::Operator { tag, name, .. } => Some((tag.clone(), name.clone())),
            Subject::Document { .. } => None,
        });
        Names(holders.chain(subject_name).collect())
    }

    pub(super) fn name_for_tag(&self, tag: &str) -> String {
        self.0.get(tag).cloned().unwrap_or_else(|| format!("operator {}", short(tag)))
    }
}

impl ShownClaim {
    /// Interprets every claim of a bundle at the times `as_of`. `contracts` maps contract names to
    /// ids.
    pub(super) fn interpret_all(
        bundle: &ProofBundle,
        contracts: &BTreeMap<String, u32>,
        removals: &Removals,
        as_of: AsOf,
    ) -> Vec<ShownClaim> {
        let interpret_listing = |listing: &Listing| {
            let id = listing.prefix.contract();
            let name = contracts.iter().find(|(_, it)| **it == id)?.0;
            match name.as_str() {
                aeo::CONTRACT => interpret_aeo(listing, removals, as_of),
                documents::CONTRACT => {
                    super::documents::interpret(bundle, listing, removals, as_of)
                }
                tables::CONTRACT => super::tables::interpret(listing, as_of).map(ShownClaim::Table),
                name => Some(ShownClaim::Versions { versions: record::versions(listing, name)? }),
            }
        };
        let proven_contracts = proven_contracts(bundle);
        let show_state = |listing: &Listing| match proven_contracts.get(&listing.prefix.contract())
        {
            Some(contract) => ShownClaim::ContractState(ShownState::new(listing, contract)),
            None => uninterpreted_records(listing),
        };
        // Some claims hold only a contract's entry in the registry, and serve to prove the
        // contract's name. Such a claim is not shown separately, because `ContractState` includes
        // that entry.
        let names_contract = |claim: &Claim| {
            let Claim::Listing(listing) = claim else { return false };
            registry_entry(listing).is_some_and(|it| proven_contracts.contains_key(&it.id))
        };
        let belongs_to_movements = |claim: &Claim| {
            let Claim::Listing(listing) = claim else { return false };
            contracts.get(documents::CONTRACT) == Some(&listing.prefix.contract())
                && super::documents::belongs_to_movements(bundle, listing)
        };
        let interpret_claim = |claim: &Claim| match claim {
            Claim::Transaction(claim) => {
                ShownClaim::Transaction(interpret_transaction(claim, bundle))
            }
            Claim::Listing(listing) => {
                interpret_listing(listing).unwrap_or_else(|| show_state(listing))
            }
        };
        let fields = record::disclosed_fields(bundle).map(ShownClaim::Fields);
        // Put the claims about removed members last. Scripts read the other claims by their
        // position in the JSON output.
        let is_removal = |claim: &Claim| matches!(claim, Claim::Listing(listing) if Removals::read_listing(listing).is_some());
        let former_members = removals.former().iter().map(|removal| ShownClaim::FormerMember {
            member: removal.member.id.clone(),
            removed_ms: removal.removed_ms,
        });
        let unproven_members =
            bundle.named_members().into_iter().filter(|it| removals.is_unproven(it));
        let members = former_members
            .chain(unproven_members.map(|member| ShownClaim::UnprovenMember { member }));
        bundle
            .claims
            .iter()
            .filter(|it| !is_removal(it) && !names_contract(it) && !belongs_to_movements(it))
            .map(interpret_claim)
            .chain(fields)
            .chain(members)
            .collect()
    }

    /// Gives each authorization the disclosed name of its holder.
    pub(super) fn add_names(&mut self, details: &Details) {
        let ShownClaim::Authorizations(claim) = self else { return };
        for authorization in &mut claim.authorizations {
            authorization.name = details
                .holder(&authorization.member, &authorization.number)
                .and_then(|it| it.name.clone());
        }
    }

    /// Whether another effective time could give another result.
    pub(super) fn depends_on_time(&self) -> bool {
        matches!(
            self,
            ShownClaim::Authorizations(_) | ShownClaim::Document(_) | ShownClaim::Table(_)
        )
    }

    /// Whether the claim has a status that `--check` can test.
    pub(super) fn has_status(&self) -> bool {
        matches!(
            self,
            ShownClaim::Authorizations(_)
                | ShownClaim::Document(_)
                | ShownClaim::Record(_)
                | ShownClaim::File(_)
        )
    }

    /// Whether the claim has a valid authorization or document, or a current record or file.
    pub(super) fn in_force(&self) -> bool {
        let valid = aeo::Standing::Valid.to_string();
        match self {
            ShownClaim::Authorizations(claim) => {
                claim.authorizations.iter().any(|it| it.standing == valid)
            }
            ShownClaim::Document(document) => document.in_force(),
            ShownClaim::Record(record) => record.current,
            ShownClaim::File(file) => file.passes_check(),
            _ => false,
        }
    }
}

fn interpret_transaction(claim: &TransactionClaim, bundle: &ProofBundle) -> ShownTransaction {
    let statement = Statement::decode(&claim.statement).expect("a verified statement decodes");
    let (status, code) = match &claim.outcome.outcome {
        Outcome::Committed => ("committed", None),
        Outcome::Rejected { code } => ("rejected", Some(code.clone())),
    };
    ShownTransaction {
        id: claim.outcome.transaction.to_string(),
        contract: statement.call().contract.clone(),
        method: statement.call().method.clone(),
        member: claim.outcome.member.clone(),
        about: CallSubject::from_call(statement.call()),
        roles: claim.outcome.roles.iter().map(ToString::to_string).collect(),
        status,
        arguments: code.is_none().then(|| notation::to_json(&statement.call().args)),
        code,
        height: claim.outcome.height,
        time_ms: claim.block(&bundle.head).time_ms,
    }
}

fn uninterpreted_records(listing: &Listing) -> ShownClaim {
    let prefix = hex::encode(listing.prefix.as_bytes());
    ShownClaim::Records { prefix, records: listing.records().len() }
}

/// Interprets a listing of the contract `aeo`. Returns `None` for an unknown kind of entry.
fn interpret_aeo(listing: &Listing, removals: &Removals, as_of: AsOf) -> Option<ShownClaim> {
    let parts: Vec<Vec<u8>> = listing.prefix.components().collect();
    let text =
        |index: usize| parts.get(index).map(|part| String::from_utf8_lossy(part).into_owned());
    // Refuse a prefix with more than `max_parts` components. Such a prefix matches only some
    // entries of that kind, or none, so an empty listing would look like a proof of absence.
    let is_prefix_of_kind =
        |kind: &[u8], max_parts: usize| (2..=max_parts).contains(&parts.len()) && parts[0] == kind;
    if is_prefix_of_kind(aeo::HISTORY, 4) {
        let records =
            Vec::from_iter(listing.records().iter().filter(|it| !concerns_withholding(it)));
        let histories =
            records.iter().map(|record| interpret_history(&record.value, removals, as_of));
        let decisions = listing.records().iter().filter_map(read_log).flatten();
        return Some(ShownClaim::Authorizations(ShownAuthorizations {
            operator: hex::encode(&parts[1]),
            by: text(2),
            number: text(3),
            recorded: records.len(),
            withholdings: decisions.map(|it| precinto_api::withholding_answer(&it)).collect(),
            authorizations: histories.collect::<Option<Vec<_>>>()?.into_iter().flatten().collect(),
        }));
    }
    if is_prefix_of_kind(aeo::ALIAS, 2) {
        let shown = aliases::interpret(hex::encode(&parts[1]), listing.records(), as_of);
        return shown.map(ShownClaim::Aliases);
    }
    if is_prefix_of_kind(aeo::MRA, 2) {
        let mra = match listing.records().first() {
            Some(record) => Some(decode_plain_value(&record.value)?),
            None => None,
        };
        return Some(benefit::interpret(text(1)?, mra, as_of));
    }
    None
}

fn decode_plain_value<T>(value: &RecordValue) -> Option<T>
where
    T: for<'b> minicbor::Decode<'b, ()> + minicbor::Encode<()>,
{
    match value {
        RecordValue::Plain(value) => cbor::decode(value).ok(),
        RecordValue::Log(_) => None,
    }
}

/// Derives an authorization's status at `as_of` from its history. Returns `None` if `value` is not
/// a history, and `Some(None)` if the authorization was not yet recorded at that time.
fn interpret_history(
    value: &RecordValue,
    removals: &Removals,
    as_of: AsOf,
) -> Option<Option<ShownAuthorization>> {
    let RecordValue::Log(entries) = value else { return None };
    let transitions = read_history(value)?;
    let Some(state) = aeo::standing(&transitions, as_of) else { return Some(None) };
    let (standing, since_ms) = removals.authorization(&state, as_of);
    let authorization = state.authorization;
    let changes = entries.iter().zip(&transitions).zip(phases(&transitions, as_of.recorded_ms));
    let changes = changes.map(|((entry, recorded), phase)| ShownChange {
        action: recorded.transition.action.to_string(),
        phase,
        recorded_ms: recorded.recorded_ms,
        effective_ms: recorded.transition.effective_ms,
        reason: recorded.transition.class.map(|it| it.to_string()),
        valid_from: recorded.transition.authorization.valid_from.to_string(),
        valid_until: recorded.transition.authorization.terms.valid_until.map(|it| it.to_string()),
        reference: recorded.transition.reference.clone(),
        transaction: entry.transaction.to_hex(),
    });
    Some(Some(ShownAuthorization {
        changes: changes.collect(),
        name: None,
        identifier: authorization.terms.identifier.map(|it| format!("{} {}", it.scheme, it.value)),
        issuer_left_ms: removals.removed_ms(&authorization.member, as_of.recorded_ms),
        member: authorization.member,
        number: authorization.number,
        types: authorization.terms.types.iter().map(ToString::to_string).collect(),
        roles: authorization.terms.roles.iter().map(ToString::to_string).collect(),
        consent: authorization.terms.consent,
        standing: standing.to_string(),
        since_ms,
    }))
}

/// Prints a claim as text.
pub(super) fn print(shown: &ShownClaim, names: &Names) {
    match shown {
        ShownClaim::Transaction(transaction) => {
            let status = match &transaction.code {
                Some(code) => format!("refused [{code}]"),
                None => "committed".to_owned(),
            };
            output::line(format_args!(
                "{}.{} by {} ({}) was {status} at height {}, {} UTC: transaction {}",
                transaction.contract,
                transaction.method,
                transaction.member,
                transaction.roles.join("+"),
                transaction.height,
                output::time(transaction.time_ms),
                transaction.id
            ));
            transaction.about.iter().for_each(|it| output::line(format_args!("  About: {it}")));
            if let Some(arguments) = &transaction.arguments {
                output::line(format_args!("  Arguments: {}", notation::to_line(arguments)));
            }
        }
        ShownClaim::ContractState(state) => state.print(),
        ShownClaim::Authorizations(claim) => {
            print_authorizations(claim, &names.name_for_tag(&claim.operator))
        }
        ShownClaim::Document(document) => super::documents::print(document),
        ShownClaim::Movements(movements) => movements.print(),
        ShownClaim::Table(table) => super::tables::print(table),
        ShownClaim::Arrangement(it) | ShownClaim::NoArrangement(it) => it.print(names),
        ShownClaim::Aliases(it) => aliases::print(it, names),
        ShownClaim::Versions { versions } => record::print_versions(versions),
        ShownClaim::Record(record) => record.print(),
        ShownClaim::Fields(fields) => record::print_fields(fields),
        ShownClaim::File(file) => {
            output::line(format_args!("{}, with SHA-256 {}", file.describe_position(), file.sha256))
        }
        ShownClaim::FormerMember { member, removed_ms } => {
            output::line(format_args!("{}", members::describe_departure(member, *removed_ms)));
        }
        ShownClaim::UnprovenMember { member } => output::line(format_args!(
            "Not proven: that {member} is a member. It is not among the signers, and the proof omits whether it left."
        )),
        ShownClaim::Records { prefix, records } => {
            output::line(format_args!("{records} records under the state key {prefix}"));
        }
    }
}

fn print_authorizations(claim: &ShownAuthorizations, operator: &str) {
    if claim.authorizations.is_empty() {
        let absence = format!("no {}", describe_coverage(claim));
        if claim.recorded > 0 {
            let count = claim.recorded;
            return output::line(format_args!(
                "{operator} had {absence} at that time; {count} recorded later"
            ));
        }
        return output::line(format_args!("{operator} has {absence}"));
    }
    let issuer_clause = claim
        .by
        .as_ref()
        .map(|member| format!(", only those issued by {member}"))
        .unwrap_or_default();
    output::line(format_args!("Authorizations of {operator}{issuer_clause}:"));
    let headings = ["ISSUED BY", "AUTHORIZATION NO.", "TYPES", "ROLES", "STATUS", "SINCE (UTC)"];
    let mut table = Table::new(headings);
    for authorization in &claim.authorizations {
        table.row([
            authorization.member.clone(),
            authorization.number.clone(),
            authorization.types.join("+"),
            authorization.roles.join("+"),
            authorization.standing.clone(),
            output::status_since(&authorization.standing, authorization.since_ms),
        ]);
    }
    output::table(&table);
    for authorization in &claim.authorizations {
        output::line(format_args!("History of {}:", authorization.title()));
        let mut table = Table::new([
            "CHANGE",
            "EFFECTIVE (UTC)",
            "RECORDED (UTC)",
            "FIRST DAY",
            "LAST DAY",
            "REASON",
            "REFERENCE",
        ]);
        for ShownChange {
            action,
            phase,
            recorded_ms,
            effective_ms,
            valid_from,
            valid_until,
            reason,
            reference,
            ..
        } in &authorization.changes
        {
            let [effective, recorded] = [*effective_ms, *recorded_ms].map(output::time);
            let change = match phase {
                Phase::Scheduled => format!("{action} (scheduled)"),
                Phase::Replaced => format!("{action} (cancelled or replaced)"),
                Phase::Cancellation => "cancel scheduled change".into(),
                _ => action.clone(),
            };
            table.row([
                change,
                effective,
                recorded,
                valid_from.clone(),
                valid_until.clone().unwrap_or_default(),
                reason.clone().unwrap_or_default(),
                printable(reference),
            ]);
        }
        output::table(&table);
    }
    for entry in &claim.withholdings {
        let decision = withholding::describe_with(entry, "grounds not published");
        let recorded = output::time(entry.recorded_ms);
        output::line(format_args!("At its own border, {decision}; recorded {recorded} UTC"));
    }
}

/// Describes the authorizations that a listing covers, such as `authorization by uy-dna`. A listing
/// might cover only some of an operator's authorizations, and proves absence only for those.
fn describe_coverage(ShownAuthorizations { by, number, .. }: &ShownAuthorizations) -> String {
    let number = number.as_ref().map(|number| format!(" {number}")).unwrap_or_default();
    format!("authorization{number} by {}", by.as_deref().unwrap_or("any member"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_coverage_text_names_the_queried_issuer_and_number() {
        let describe_coverage = |by: Option<&str>, number: Option<&str>| {
            let [by, number] = [by, number].map(|it| it.map(str::to_owned));
            let operator = String::new();
            let authorizations = Vec::new();
            describe_coverage(&ShownAuthorizations {
                operator,
                by,
                number,
                recorded: 0,
                authorizations,
                withholdings: vec![],
            })
        };
        assert_eq!(describe_coverage(None, None), "authorization by any member");
        assert_eq!(describe_coverage(Some("uy-dna"), None), "authorization by uy-dna");
        assert_eq!(describe_coverage(Some("uy-dna"), Some("UY-1")), "authorization UY-1 by uy-dna");
    }
}
