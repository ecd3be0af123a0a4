//! Reads a built contract for a proposal or a root statement.

use std::{fs, path::Path};

use anyhow::{Context, anyhow};
use precinto_execution::Runtime;
use precinto_ports::codes::MODULE_REFUSED;
use precinto_protocol::{
    governance::{Installation, Objection},
    hash::sha256,
    limits::MAX_MODULE_BYTES,
    registry::ContractEntry,
};
use precinto_server::{
    files,
    manifest::Manifest,
    node::boot::{self, CodeDirectory},
    temporary::Temporary,
};

/// A module and its manifest.
#[derive(Debug)]
pub struct BuiltContract {
    /// The content of the action that installs the module.
    pub installation: Installation,
    /// The module's bytes.
    pub module: Vec<u8>,
    /// The manifest, whose policies may differ from those of `installation`.
    pub manifest: Manifest,
}

/// Reads `NAME.wasm` and the manifest `NAME.toml` beside it. A method that exists in
/// `active_contracts` keeps its current policy, and a new method gets the policy from the manifest.
///
/// # Errors
/// If the module is unreadable or too large, or the manifest is missing or invalid.
pub fn read(module: &Path, active_contracts: &[ContractEntry]) -> anyhow::Result<BuiltContract> {
    let path = module.display();
    let name = module.file_name().and_then(|it| it.to_str()?.strip_suffix(".wasm"));
    let name = name.with_context(|| format!("{path}: expected a module named CONTRACT.wasm"))?;
    let bytes = files::read_at_most(module, MAX_MODULE_BYTES as u64)
        .with_context(|| format!("cannot read {path}"))?;
    let manifest = Manifest::read(name, module.parent().unwrap_or(Path::new("")))
        .map_err(|problems| anyhow!("{}", problems.join("\n")))?;
    let active_contract = active_contracts.iter().find(|it| it.name == name);
    let installation = manifest.installation(name, sha256(&[&bytes]), active_contract);
    Ok(BuiltContract { installation, module: bytes, manifest })
}

/// Checks that the module implements every method in its manifest. The nodes run the same check, so
/// this keeps members from signing a statement that would be refused.
///
/// # Errors
/// If the module lacks a method, or fails admission.
pub fn check_methods(installation: &Installation, module: &[u8]) -> anyhow::Result<()> {
    let scratch = Temporary::directory_in(&std::env::temp_dir())?;
    let code = CodeDirectory(scratch.path().into());
    fs::write(code.file(&installation.code_hash), module)?;
    let (tools, _) =
        boot::create_execution_tools(Runtime::on_demand, Box::new(code), scratch.path())?;
    let admitted = tools.runtime.admit(module);
    admitted.map_err(|error| Objection { code: MODULE_REFUSED, message: error.to_string() })?;
    let missing = tools.runtime.missing_methods(installation)?;
    if missing.is_empty() {
        return Ok(());
    }
    let message = format!("the module lacks methods of its manifest: {}", missing.join(", "));
    Err(Objection { code: MODULE_REFUSED, message }.into())
}

#[cfg(test)]
mod tests {
    use precinto_protocol::registry::MethodPolicy;

    use super::*;

    #[test]
    fn existing_methods_keep_their_policies() {
        let directory = tempfile::tempdir().unwrap();
        let module = directory.path().join("quota.wasm");
        fs::write(&module, b"code").unwrap();
        assert!(read(&module, &[]).unwrap_err().to_string().contains("quota.toml"));

        let method =
            |name: &str| format!("{name} = {{ policy = \"owner.officer\", does = \"x\" }}");
        let manifest = format!("id = 40\n[methods]\n{}\n{}\n", method("old"), method("new"));
        fs::write(module.with_extension("toml"), manifest).unwrap();
        let policy = |method: &str, policy: &str| MethodPolicy {
            method: method.into(),
            policy: policy.into(),
        };
        let active_contract = ContractEntry {
            id: 40,
            name: "quota".into(),
            version: 1,
            code_hash: sha256(&[b"older"]),
            policies: vec![policy("gone", "anyone"), policy("old", "owner.admin")],
        };
        let BuiltContract { installation, module: bytes, .. } =
            read(&module, &[active_contract]).unwrap();
        assert_eq!((installation.id, installation.code_hash), (40, sha256(&[b"code"])));
        assert_eq!(bytes, b"code");
        let expected = [policy("new", "owner.officer"), policy("old", "owner.admin")];
        assert_eq!(installation.policies, expected);
    }
}
