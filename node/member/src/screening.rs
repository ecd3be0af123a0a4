//! Screens consignments: compares their firms and identifiers with the recent serious findings, the
//! member's lookouts and its withholdings. Scoring, the eligibility of declarations, list checks
//! and a firm's page all use [`Member::screen`].
//!
//! Screening changes no score and no eligibility. It stores no link between operators, and writes
//! nothing to the ledger. Only [`Member::check_declarations`] can do either.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use precinto_ports::{NodeError, limits::INDEX_WAIT};
use precinto_protocol::aeo::{self, SupplyChainRole, verdict::Inquiry};
use precinto_records::{Declaration, MatchKey};
use precinto_register::{CheckedEntry, Finding, FindingMatch, Shipment, Suspects, is_service_role};
use precinto_wire::{
    findings::FindingGaps,
    lookouts::{Lookout, MatchedLookout},
};
use serde_json::Value;

use crate::{
    Member,
    accounts::Login,
    check::{Checked, FirmChecker},
    notices::linker::LinkSnapshot,
    withholdings::extender::NameRequirement,
};

/// Maximum length of each list of findings for one declaration.
const MAX_LISTED_FINDINGS: usize = 5;

/// Everything that is known against one consignment.
pub struct Matches {
    /// The firms and identifiers that were compared.
    pub suspects: Suspects,
    /// The recent serious findings, the most relevant first.
    pub findings: Vec<FindingMatch>,
    /// The lookouts, the newest first.
    pub lookouts: Vec<MatchedLookout>,
}

/// The outcome of [`Member::screen`].
#[derive(Default)]
pub struct Screened<T> {
    /// One result for each item.
    pub results: Vec<T>,
    /// The members whose findings the results may lack.
    pub gaps: FindingGaps,
    /// The height of the register that resolved the firms.
    pub height: u64,
}

/// The screening of a declaration.
#[derive(Default)]
pub struct ScreenedDeclaration {
    /// The first findings that flag the declaration.
    pub findings: Vec<FindingMatch>,
    /// The number of all such findings.
    pub total_findings: usize,
    /// The first findings that match without flagging.
    pub related: Vec<FindingMatch>,
    /// The number of all such findings.
    pub total_related: usize,
    /// The lookouts.
    pub lookouts: Vec<MatchedLookout>,
    /// The roles of the traders whose benefits the member withholds.
    pub withheld_roles: BTreeSet<String>,
}

impl ScreenedDeclaration {
    fn new(Matches { suspects, findings, lookouts }: Matches) -> ScreenedDeclaration {
        let (findings, related): (Vec<_>, Vec<_>) =
            findings.into_iter().partition(FindingMatch::flags);
        let first = |all: &[FindingMatch]| all.iter().take(MAX_LISTED_FINDINGS).cloned().collect();
        ScreenedDeclaration {
            findings: first(&findings),
            total_findings: findings.len(),
            related: first(&related),
            total_related: related.len(),
            lookouts,
            withheld_roles: suspects.withheld_roles,
        }
    }

    /// Whether an officer should look at the declaration, whatever its score.
    pub fn is_flagged(&self) -> bool {
        self.total_findings > 0 || !self.lookouts.is_empty() || !self.withheld_roles.is_empty()
    }

    /// Returns the findings that a response lists.
    pub fn listed_findings(&self) -> impl Iterator<Item = Arc<Finding>> {
        self.findings.iter().chain(&self.related).map(|it| it.finding.clone())
    }
}

impl Screened<ScreenedDeclaration> {
    /// Adds the withholdings that [`Member::check_declarations`] found for the same declarations.
    /// That check also knows the extensions that the ledger has yet to record.
    pub fn add_withholdings(&mut self, checked: &[Option<CheckedDeclaration>]) {
        let is_withheld_trader = |operator: &&CheckedOperator| {
            !is_service_role(&operator.role)
                && operator.checked.as_ref().is_some_and(|(_, it)| it.reason() == "withheld")
        };
        for (screened, checked) in self.results.iter_mut().zip(checked) {
            let withheld = checked.iter().flat_map(|it| &it.operators).filter(is_withheld_trader);
            screened.withheld_roles.extend(withheld.map(|it| it.role.clone()));
        }
    }
}

/// The screening of an entry of a list.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ScreenedEntry {
    /// The number of findings; `None` if the entry identifies nothing that a finding can name.
    pub finding_count: Option<usize>,
    /// The roles in which the findings name the firm.
    pub roles: BTreeSet<String>,
    /// The container, plate, vessel, seal or transport document that the entry names.
    pub key: Option<MatchKey>,
    /// The lookouts.
    pub lookouts: Vec<Lookout>,
}

/// The eligibility of a declaration's operators.
pub struct CheckedDeclaration {
    /// The time of acceptance.
    pub effective_ms: u64,
    /// The operators, in the order of the declaration.
    pub operators: Vec<CheckedOperator>,
}

impl CheckedDeclaration {
    /// Returns the results of the operators that were checked.
    pub fn entries(&self) -> impl Iterator<Item = &CheckedEntry> {
        self.operators.iter().filter_map(|it| Some(&it.checked.as_ref()?.1))
    }
}

/// The eligibility of one operator of a declaration.
pub struct CheckedOperator {
    /// The operator's role in the declaration.
    pub role: String,
    /// `None` if the role or the identifier's scheme cannot be checked.
    pub checked: Option<(SupplyChainRole, CheckedEntry)>,
}

impl Member {
    /// Screens the consignment that `suspects_of` returns for each item, and passes its matches to
    /// `summarize`. Before the caller shows a finding, it must report the read to the owner.
    ///
    /// # Errors
    /// A retryable error if the findings or the names are still loading after `max_wait`.
    pub async fn screen<I, T>(
        &self,
        max_wait: Duration,
        items: impl IntoIterator<Item = I>,
        suspects_of: impl Fn(I, &LinkSnapshot<'_>) -> Suspects,
        mut summarize: impl FnMut(Matches) -> T,
    ) -> Result<Screened<T>, NodeError> {
        let mut kinds = BTreeSet::new();
        let screen_all = |snapshot: &LinkSnapshot<'_>| {
            snapshot.lookouts.check_readable()?;
            let screen = |item| {
                let suspects = suspects_of(item, snapshot);
                let findings = snapshot.links.matching(&suspects, snapshot.now.effective_ms);
                if !(suspects.is_guess && suspects.may_be_firm) {
                    kinds.extend(suspects.keys.iter().map(|it| it.kind));
                }
                kinds.extend(findings.iter().flat_map(|it| &it.kinds));
                let lookouts = snapshot.lookouts.matching(&suspects);
                summarize(Matches { suspects, findings, lookouts })
            };
            let results = items.into_iter().map(screen).collect();
            let height = snapshot.checker.register.state().height;
            Ok::<_, NodeError>((results, snapshot.findings.incomplete_owners(), height))
        };
        let (results, incomplete_owners, height) =
            self.findings.with_links_for_screening(max_wait, screen_all).await??;
        let gaps =
            self.findings.omitted_owners(true, incomplete_owners, Vec::from_iter(kinds)).await?;
        Ok(Screened { results, gaps, height })
    }

    /// Screens declarations by whatever is readable in them: see [`Member::screen`].
    pub async fn screen_declarations(
        &self,
        max_wait: Duration,
        declarations: &[Declaration],
    ) -> Result<Screened<ScreenedDeclaration>, NodeError> {
        let shipments = Vec::from_iter(declarations.iter().map(|it| Shipment::read(&it.document)));
        let suspects_of = |shipment, index: &LinkSnapshot<'_>| {
            Suspects::of_shipment(shipment, index.checker, index.party, index.now)
        };
        self.screen(max_wait, shipments, suspects_of, ScreenedDeclaration::new).await
    }

    /// Screens the entries of a list, whose texts are `texts`. Each counted finding is reported to
    /// its owner as read. The caller must have a role that may read control results.
    pub async fn screen_entries(
        &self,
        caller: &Login,
        texts: &[String],
        entries: &[CheckedEntry],
    ) -> Result<Screened<ScreenedEntry>, NodeError> {
        let suspects_of = |position: usize, index: &LinkSnapshot<'_>| {
            Suspects::of_entry(&texts[position], &entries[position], index.checker, index.party)
        };
        let mut counted = BTreeMap::new();
        let summarize = |Matches { suspects, findings, lookouts }| {
            let is_matched = |key: &&MatchKey| {
                let mut watched = lookouts.iter().map(|it| &it.lookout);
                findings.iter().any(|it| it.has(key))
                    || watched.any(|it| it.scheme == key.kind.name() && it.identifier == *key.value)
            };
            let stated_key = suspects.keys.first().filter(|_| !suspects.is_guess);
            let key = suspects.keys.iter().find(is_matched).or(stated_key).cloned();
            let is_identified = key.is_some() || !suspects.firms.is_empty();
            counted.extend(findings.iter().map(|it| (it.finding.key.clone(), it.finding.clone())));
            ScreenedEntry {
                finding_count: is_identified.then_some(findings.len()),
                roles: findings.iter().flat_map(FindingMatch::found_roles).collect(),
                key,
                lookouts: lookouts.into_iter().map(|it| it.lookout).collect(),
            }
        };
        let screened = self.screen(INDEX_WAIT, 0..entries.len(), suspects_of, summarize).await?;
        let roles = caller.roles.iter().copied().collect();
        self.findings.report_reads(roles, counted.into_values().collect()).await?;
        Ok(screened)
    }

    /// Checks the eligibility of each declaration's operators at the time of its acceptance. The
    /// result is `None` for a declaration whose errors prevent the check.
    pub async fn check_declarations(
        &self,
        caller: &Login,
        declarations: &[Declaration],
    ) -> Result<Checked<Option<CheckedDeclaration>>, NodeError> {
        let party = self.node.member();
        let check = |firms: &mut FirmChecker<'_>, it: &_| check_declaration(firms, it, &party);
        self.check(caller, NameRequirement::Required, None, declarations, check).await
    }
}

/// Checks whether the operators of a declaration are eligible at the border of `party`.
fn check_declaration(
    firms: &mut FirmChecker<'_>,
    declaration: &Declaration,
    party: &str,
) -> Option<CheckedDeclaration> {
    let effective_ms = declaration.eligibility_time_ms()?;
    let recorded_ms = firms.as_of.known_ms;
    let mut inquiry = Inquiry::new(party.into(), aeo::AsOf { effective_ms, recorded_ms });
    let operator = |operator: &Value| {
        let text = |field: &str| operator[field].as_str().unwrap_or_default();
        inquiry.role = match text("role") {
            "declarant" => Some(SupplyChainRole::Broker),
            "courier" => Some(SupplyChainRole::ParcelOperator),
            other => other.parse().ok(),
        };
        let role_and_scheme = inquiry.role.zip(text("scheme").parse().ok());
        let checked = role_and_scheme.map(|(role, scheme)| {
            (role, firms.check(text("value").into(), Some(scheme), &inquiry))
        });
        CheckedOperator { role: text("role").into(), checked }
    };
    let operators = declaration.document["operators"].as_array().into_iter().flatten();
    Some(CheckedDeclaration { effective_ms, operators: operators.map(operator).collect() })
}
