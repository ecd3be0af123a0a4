//! `precinto contract check`: compares a proposal's modules with a local build.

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
    build_dir: &Path,
    json: bool,
) -> anyhow::Result<()> {
    let comparisons = modules
        .iter()
        .map(|module| compare(module, build_dir))
        .collect::<anyhow::Result<Vec<_>>>()?;
    let matches = comparisons.iter().all(|it| it.differences.is_empty());
    if json {
        output::json(&json!({ "proposal": proposal, "matches": matches, "modules": comparisons }));
    } else {
        for ModuleComparison { contract, code_hash, differences, .. } in &comparisons {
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
    for (side, side_methods, other_methods) in
        [("manifest", &methods, &proposed.methods), ("proposal", &proposed.methods, &methods)]
    {
        let extra = side_methods.iter().filter(|method| !other_methods.contains(method));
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
