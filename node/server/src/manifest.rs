//! A contract's manifest: its id, its methods with their default policies, and the schemas of its
//! records, if any. The network file can override the policies.

use std::{collections::BTreeMap, fmt, path::Path, str::FromStr};

use precinto_protocol::{
    governance::Installation,
    hash::Hash,
    policy::Policy,
    registry::{ContractEntry, GOVERNANCE_CONTRACT, MethodPolicy},
};
use precinto_records::Schema;
use serde::Serialize;
use toml::Table;

use crate::fields::Fields;

/// A record schema name in a manifest. Parsing succeeds only for a schema that nodes can validate.
struct KnownSchema;

impl FromStr for KnownSchema {
    type Err = String;

    fn from_str(text: &str) -> Result<KnownSchema, String> {
        let known: Vec<String> = Schema::ALL.iter().map(Schema::name).collect();
        match known.iter().any(|name| name == text) {
            true => Ok(KnownSchema),
            false => Err(format!("unknown schema; expected one of {}", known.join(", "))),
        }
    }
}

/// The id and the default policies of a contract, read from its manifest.
#[derive(Debug)]
pub struct Manifest {
    /// The contract's id.
    pub id: u32,
    /// Default policies by method.
    pub policies: BTreeMap<String, Policy>,
}

/// A method whose policy on the ledger will not be that of its manifest.
#[derive(Debug, Serialize)]
pub struct PolicyDifference {
    /// The method, as `CONTRACT.METHOD`.
    pub method: String,
    /// The policy that will be in force.
    pub policy: String,
    /// The policy in the manifest.
    pub manifest: String,
}

impl fmt::Display for PolicyDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let PolicyDifference { method, policy, manifest } = self;
        write!(
            f,
            "{method} will have the policy {policy:?}, not that of its manifest; to apply the \
             manifest's, propose --policy '{method}={manifest}'"
        )
    }
}

impl Manifest {
    /// Reads the manifest `<contract>.toml` from the directory `modules`.
    ///
    /// # Errors
    /// All validation errors of the manifest, each prefixed with the file's name.
    pub fn read(contract: &str, modules: &Path) -> Result<Manifest, Vec<String>> {
        let file = modules.join(format!("{contract}.toml"));
        let path = file.display();
        let text = std::fs::read_to_string(&file).map_err(|error| {
            vec![format!(
                "{path}: {error}; check the contract's name, or build it with `make contracts` or \
                 sdk/contract/build-module.sh, which write the manifest beside the module. To found a \
                 network, pass that directory with --contracts"
            )]
        })?;
        Manifest::from_text(&text)
            .map_err(|problems| problems.iter().map(|it| format!("{path}: {it}")).collect())
    }

    /// Parses the content of a manifest.
    ///
    /// # Errors
    /// All validation errors of the manifest.
    pub fn from_text(text: &str) -> Result<Manifest, Vec<String>> {
        let table = text.parse::<Table>().map_err(|error| vec![error.to_string()])?;
        let mut problems = Vec::new();
        Manifest::parse(table, &mut problems).ok_or(problems)
    }

    /// Returns the installation of a module with this manifest. A method of the `active` contract
    /// keeps its policy, and a new method gets the default.
    pub fn installation(
        &self,
        name: &str,
        code_hash: Hash,
        active: Option<&ContractEntry>,
    ) -> Installation {
        let policies = self.policies.iter().map(|(method, default)| {
            let current_policy = active.and_then(|it| it.policy(method));
            let policy = current_policy.map_or_else(|| default.to_string(), str::to_owned);
            MethodPolicy { method: method.clone(), policy }
        });
        Installation { name: name.into(), id: self.id, code_hash, policies: policies.collect() }
    }

    /// Returns the methods whose policy in force differs from this manifest's by more than white
    /// space. `policy_in_force` returns `None` for a method that cannot be called.
    pub fn policy_differences<'a>(
        &self,
        contract: &str,
        policy_in_force: impl Fn(&str) -> Option<&'a str>,
    ) -> Vec<PolicyDifference> {
        let compact = |policy: &str| policy.split_whitespace().collect::<String>();
        let differences = self.policies.iter().filter_map(|(method, default)| {
            let policy = policy_in_force(method)?.to_owned();
            let manifest = default.to_string();
            let method = format!("{contract}.{method}");
            let differs = compact(&policy) != compact(&manifest);
            differs.then_some(PolicyDifference { method, policy, manifest })
        });
        differences.collect()
    }

    /// Returns `None` if the manifest is invalid.
    fn parse(table: Table, problems: &mut Vec<String>) -> Option<Manifest> {
        let mut fields = Fields::new(table, "", problems);
        let min_id = u64::from(GOVERNANCE_CONTRACT);
        let id = fields.number("id", min_id);
        if let Some(id) = id.filter(|id| u32::try_from(*id).is_err()) {
            fields.add_problem("id", format_args!("expected at most {}, found {id}", u32::MAX));
        }
        let methods = fields.table("methods").unwrap_or_default();
        fields.parsed_list::<KnownSchema>("schemas");
        fields.finish();
        let mut policies = BTreeMap::new();
        for (name, value) in methods {
            let toml::Value::Table(table) = value else {
                problems.push(format!("methods.{name}: expected a table"));
                continue;
            };
            let mut fields = Fields::new(table, format!("methods.{name}"), problems);
            let policy = fields.parsed("policy");
            let description = fields.text("does");
            if description.is_some_and(|line| line.trim().is_empty()) {
                fields.add_problem("does", "expected a one-line description of the method");
            }
            fields.finish();
            policies.extend(policy.map(|policy| (name, policy)));
        }
        let id = id.and_then(|id| u32::try_from(id).ok())?;
        problems.is_empty().then_some(Manifest { id, policies })
    }
}

#[cfg(test)]
mod tests {
    use precinto_records::contract;

    use super::*;
    use crate::network_config::shipped_manifests;

    #[test]
    fn every_problem_includes_the_file_name() {
        let modules = tempfile::tempdir().unwrap();
        std::fs::write(modules.path().join("x.toml"), "id = ").unwrap();
        let problems = Manifest::read("x", modules.path()).unwrap_err();
        assert_eq!(problems.len(), 1, "invalid TOML is one problem: {problems:?}");

        let text = "id = 0\nname = 1\nschemas = [\"aeo/0\"]\n[methods]\nb = 1\na = { policy = \"owner.boss\", does = \" \" }\n";
        std::fs::write(modules.path().join("x.toml"), text).unwrap();
        let problems = Manifest::read("x", modules.path()).unwrap_err();
        assert_eq!(problems.len(), 6, "{problems:#?}");
        assert!(problems.iter().any(|problem| problem.contains("schemas[0]: \"aeo/0\"")));
        assert!(problems.iter().all(|problem| problem.contains("x.toml: ")), "{problems:#?}");
        assert!(problems.iter().any(|problem| problem.contains("methods.a.policy")));

        std::fs::write(modules.path().join("x.toml"), "id = 4294967296\n[methods]\n").unwrap();
        let problems = Manifest::read("x", modules.path()).unwrap_err();
        assert!(problems.iter().any(|problem| problem.contains("at most")), "{problems:#?}");

        let missing = Manifest::read("y", modules.path()).unwrap_err();
        assert!(missing[0].contains("make contracts"), "{missing:?}");
    }

    #[test]
    fn every_schema_is_listed_in_the_manifest_of_its_contract() {
        for (name, manifest) in shipped_manifests() {
            let manifest: Table = std::fs::read_to_string(manifest).unwrap().parse().unwrap();
            let listed = manifest.get("schemas").and_then(toml::Value::as_array);
            let listed: Vec<&str> =
                listed.into_iter().flatten().filter_map(toml::Value::as_str).collect();
            let belongs_to_contract = |it: &&Schema| contract(it.record_type) == Some(&*name);
            let schemas: Vec<String> =
                Schema::ALL.iter().filter(belongs_to_contract).map(Schema::name).collect();
            assert_eq!(listed, schemas, "{name}");
        }
    }
}
