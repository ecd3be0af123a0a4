//! The network templates and the contracts that the binary contains.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use precinto_admin::root::{check_absent, write_new};
use precinto_protocol::hash::sha256;
use precinto_server::{manifest::Manifest, temporary::Temporary};
use serde_json::json;

use super::output::{self, Table};

/// Name and content of each module and manifest; `build.rs` writes the list.
pub(crate) static CONTRACTS: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/contracts.rs"));

/// If this file exists in the working directory, it is used instead of the template `dev`.
const LOCAL_CONFIG: &str = "network-configs/dev.toml";

const DEV_TEMPLATE: &str = include_str!("../../../network-configs/dev.toml");

/// A template of a network configuration file.
pub(crate) struct Template {
    pub(crate) name: &'static str,
    description: &'static str,
    text: &'static str,
}

pub(crate) const TEMPLATES: [Template; 4] = [
    Template {
        name: "production",
        description: "Three members on their own hosts; edit it for `network draft`",
        text: include_str!("../../../network-configs/production.toml"),
    },
    Template {
        name: "dev",
        description: "Four members on this machine; explains every field",
        text: DEV_TEMPLATE,
    },
    Template {
        name: "bconnect",
        description: "The topology of bConnect on this machine: five members, six nodes",
        text: include_str!("../../../network-configs/bconnect.toml"),
    },
    Template {
        name: "cadena",
        description: "The topology of CADENA on this machine: eight members, five voters",
        text: include_str!("../../../network-configs/cadena.toml"),
    },
];

/// Prints the template `name`, or the list of templates.
pub(crate) fn print_template(name: Option<&str>, json: bool) -> anyhow::Result<()> {
    if let Some(name) = name {
        let template = TEMPLATES.iter().find(|it| it.name == name);
        let Template { text, .. } =
            template.with_context(|| format!("there is no template {name}"))?;
        let document = json!({ "name": name, "template": text });
        output::result(json, &document, format_args!("{}", text.trim_end()));
    } else if json {
        let list = TEMPLATES.map(|Template { name, description, .. }| json!({ "name": name, "description": description }));
        output::json(&json!({ "templates": list }));
    } else {
        let mut table = Table::new(["TEMPLATE", "DESCRIPTION"]);
        for Template { name, description, .. } in TEMPLATES {
            table.row([name.to_owned(), description.to_owned()]);
        }
        output::table(&table);
    }
    Ok(())
}

/// Writes the modules and their manifests to `dir`, and prints the modules' hashes.
pub(crate) fn export_contracts(dir: &Path, json: bool) -> anyhow::Result<()> {
    ensure!(
        !CONTRACTS.is_empty(),
        "this binary was built without contracts: rebuild it with `make build`"
    );
    let files = CONTRACTS.iter().map(|(name, content)| (dir.join(name), *content));
    let new_files: Vec<_> =
        files.filter(|(file, content)| !fs::read(file).is_ok_and(|it| it == *content)).collect();
    new_files.iter().try_for_each(|(file, _)| check_absent(file))?;
    fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display()))?;
    new_files.iter().try_for_each(|(file, content)| write_new(file, content))?;
    let mut table = Table::new(["MODULE", "SHA-256"]);
    let mut modules = Vec::new();
    for (name, content) in CONTRACTS {
        if let Some(contract) = name.strip_suffix(".wasm") {
            let file = dir.join(name).display().to_string();
            let hash = sha256(&[content]).to_hex();
            modules.push(json!({ "contract": contract, "file": file, "code_hash": hash }));
            table.row([file, hash]);
        }
    }
    if json {
        output::json(&json!({ "modules": modules }));
    } else {
        output::table(&table);
    }
    Ok(())
}

/// The network file and the contracts from which a network is created.
#[derive(Debug, clap::Args)]
pub struct Sources {
    /// Network configuration file; default: network-configs/dev.toml if that file exists, otherwise
    /// the template `dev`
    #[arg(long)]
    config: Option<PathBuf>,
    /// Directory with the built contract modules; default: the contracts in this binary
    #[arg(long)]
    contracts: Option<PathBuf>,
}

impl Sources {
    /// Returns the network file, or `None` for the template `dev`.
    pub(crate) fn config(&self) -> Option<&Path> {
        self.config.as_deref().or_else(|| Some(Path::new(LOCAL_CONFIG)).filter(|it| it.exists()))
    }

    /// Calls `create` with the paths of the network file and of the contracts directory. Embedded
    /// files are extracted to a temporary directory, which is removed after the call.
    pub(crate) fn with_paths<T>(
        &self,
        create: impl FnOnce(&Path, &Path) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let config = self.config();
        let contracts = self.contracts.as_deref();
        if let (Some(config), Some(contracts)) = (config, contracts) {
            return create(config, contracts);
        }
        ensure!(
            contracts.is_some() || !CONTRACTS.is_empty(),
            "this binary was built without contracts: pass --contracts, or rebuild it with `make build`"
        );
        let dir = extract().context(
            "failed to write the embedded contracts to a temporary directory (set TMPDIR to choose another)",
        )?;
        let dev = dir.path().join("dev.toml");
        create(config.unwrap_or(&dev), contracts.unwrap_or(&dir.path().join("contracts")))
    }
}

/// Returns the default policy of each method of a built-in contract. Other contracts have none.
pub(crate) fn default_policies(contract: &str) -> BTreeMap<String, String> {
    let file = CONTRACTS.iter().find(|(name, _)| name.strip_suffix(".toml") == Some(contract));
    let manifest =
        file.and_then(|(_, text)| Manifest::from_text(&String::from_utf8_lossy(text)).ok());
    let policies = manifest.into_iter().flat_map(|it| it.policies);
    policies.map(|(method, policy)| (method, policy.to_string())).collect()
}

/// Writes `dev.toml` and `contracts/` to a new temporary directory.
fn extract() -> std::io::Result<Temporary> {
    // Use a private directory. The files become part of a genesis, so other users must not be able
    // to replace them.
    let dir = Temporary::directory_in(&std::env::temp_dir())?;
    let contracts = dir.path().join("contracts");
    fs::write(dir.path().join("dev.toml"), DEV_TEMPLATE)?;
    fs::create_dir(&contracts)?;
    for (name, content) in CONTRACTS {
        fs::write(contracts.join(name), content)?;
    }
    Ok(dir)
}
