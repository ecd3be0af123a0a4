//! `precinto contract check`: whether a proposal installs the modules that were built here.

use std::path::Path;

use anyhow::{Context, ensure};
use precinto_admin::setup::installation;
use precinto_client::types::ProposalModule;
use serde::Serialize;
use serde_json::json;

use crate::{exit::ProblemsFound, output};

/// The comparison of one module.
#[derive(Serialize)]
struct ModuleComparison<'a> {
    contract: &'a str,
    /// The hash in the proposal.
    code_hash: String,
    built_hash: String,
    differences: Vec<String>,
}

pub(super) fn run(
    proposal: u64,
    modules: &[ProposalModule],
    built: &Path,
    json: bool,
) -> anyhow::Result<()> {
    let checked =
        modules.iter().map(|module| compare(module, built)).collect::<anyhow::Result<Vec<_>>>()?;
    let matches = checked.iter().all(|it| it.differences.is_empty());
    if json {
        output::json(&json!({ "proposal": proposal, "matches": matches, "modules": checked }));
    } else {
        for ModuleComparison { contract, code_hash, differences, .. } in &checked {
            if differences.is_empty() {
                output::line(format_args!(
                    "{contract}: the build matches proposal {proposal} ({code_hash})"
                ));
            }
            for difference in differences {
                output::line(format_args!("{contract}: {difference}"));
            }
        }
    }
    if matches { Ok(()) } else { Err(ProblemsFound.into()) }
}

fn compare<'a>(
    proposed: &'a ProposalModule,
    directory: &Path,
) -> anyhow::Result<ModuleComparison<'a>> {
    let contract = proposed.contract.as_str();
    ensure!(!contract.contains('/'), "the proposal has the invalid contract name {contract:?}");
    let (built, _) = installation::read(&directory.join(format!("{contract}.wasm")), &[])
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
    for (side, these, others) in
        [("manifest", &methods, &proposed.methods), ("proposal", &proposed.methods, &methods)]
    {
        let extra = these.iter().filter(|method| !others.contains(method));
        differences
            .extend(extra.map(|method| format!("only the {side} has the method {method:?}")));
    }
    Ok(ModuleComparison {
        contract,
        code_hash: proposed.code_hash.to_hex(),
        built_hash,
        differences,
    })
}
