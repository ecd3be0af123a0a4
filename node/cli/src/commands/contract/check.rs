//! `precinto contract check`: compares a proposal's modules with a local build.

use std::path::Path;

use anyhow::{Context, ensure};
use precinto_admin::setup::installation::{self, BuiltContract};
use precinto_client::types::{Proposal, ProposalModule};
use precinto_protocol::registry::ContractEntry;
use precinto_server::manifest::PolicyDifference;
use serde::Serialize;
use serde_json::json;

use crate::{commands::proposal::policies::ResultingPolicies, exit::ProblemsFound, output};

/// The comparison of one module.
#[derive(Serialize)]
struct ModuleComparison<'a> {
    contract: &'a str,
    /// The hash in the proposal.
    code_hash: String,
    built_hash: String,
    differences: Vec<String>,
    /// The policies that will differ from the manifest once the proposal is applied. They are also
    /// listed in `differences`, unless the contract is built in. The manifest of a built-in
    /// contract holds only defaults, which a channel may change.
    policies: Vec<PolicyDifference>,
    #[serde(skip)]
    only_policies_differ: bool,
}

pub(super) fn run(
    Proposal { id: proposal, modules, changes, .. }: &Proposal,
    installed: &[ContractEntry],
    build_dir: &Path,
    json: bool,
) -> anyhow::Result<()> {
    let resulting = ResultingPolicies { installed, changes };
    let comparisons = modules
        .iter()
        .map(|module| compare(module, &resulting, build_dir))
        .collect::<anyhow::Result<Vec<_>>>()?;
    let matches = comparisons.iter().all(|it| it.differences.is_empty());
    if json {
        output::json(&json!({ "proposal": proposal, "matches": matches, "modules": comparisons }));
    } else {
        for comparison in &comparisons {
            let ModuleComparison { contract, code_hash, differences, policies, .. } = comparison;
            if comparison.only_policies_differ {
                output::line(format_args!(
                    "{contract}: only policies differ; the module has the proposed hash"
                ));
            } else if differences.is_empty() {
                output::line(format_args!(
                    "{contract}: the build matches proposal {proposal} ({code_hash})"
                ));
            }
            let accepted = policies.iter().filter(|_| is_built_in(contract));
            for difference in differences.iter().cloned().chain(accepted.map(ToString::to_string)) {
                output::line(format_args!("{contract}: {difference}"));
            }
        }
    }
    if matches { Ok(()) } else { Err(ProblemsFound.into()) }
}

fn is_built_in(contract: &str) -> bool {
    crate::embedded::CONTRACTS.iter().any(|(file, _)| file.strip_suffix(".wasm") == Some(contract))
}

fn compare<'a>(
    proposed: &'a ProposalModule,
    resulting: &ResultingPolicies<'_>,
    directory: &Path,
) -> anyhow::Result<ModuleComparison<'a>> {
    let contract = proposed.contract.as_str();
    ensure!(!contract.contains('/'), "the proposal has the invalid contract name {contract:?}");
    let BuiltContract { installation: built, manifest, .. } =
        installation::read(&directory.join(format!("{contract}.wasm")), &[])
            .with_context(|| format!("cannot compare the contract {contract}"))?;
    let built_hash = built.code_hash.to_hex();
    let mut differences = Vec::new();
    if built.code_hash != proposed.code_hash {
        differences.push(format!(
            "the build has hash {built_hash}, but the proposal has {}; compare the sources and the compiler version",
            proposed.code_hash
        ));
    }
    if built.id != proposed.id {
        differences.push(format!(
            "the manifest has id {}, but the proposal has {}",
            built.id, proposed.id
        ));
    }
    let methods: Vec<String> = built.policies.into_iter().map(|it| it.method).collect();
    for (side, side_methods, other_methods) in
        [("manifest", &methods, &proposed.methods), ("proposal", &proposed.methods, &methods)]
    {
        let extra = side_methods.iter().filter(|method| !other_methods.contains(method));
        differences
            .extend(extra.map(|method| format!("only the {side} has the method {method:?}")));
    }
    let policies = resulting.differences(contract, &manifest);
    let only_policies_differ = differences.is_empty() && !policies.is_empty();
    if !is_built_in(contract) {
        differences.extend(policies.iter().map(ToString::to_string));
    }
    Ok(ModuleComparison {
        contract,
        code_hash: proposed.code_hash.to_hex(),
        built_hash,
        differences,
        policies,
        only_policies_differ,
    })
}
