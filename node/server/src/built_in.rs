//! The contracts of this release, and their comparison with those that a channel has installed.
//!
//! A built-in module states its revision in a custom section, which execution ignores. A module's
//! hash cannot serve as its revision, because different compilers build different bytes from the
//! same source.

use anyhow::{Context, anyhow, ensure};
use precinto_ports::ContractUpgrades;
use precinto_protocol::{
    governance::Installation,
    hash::{Hash, sha256},
    registry::ContractEntry,
};

use crate::manifest::Manifest;

/// The custom section that scripts/build-contracts.sh appends. It holds a decimal number.
const REVISION_SECTION: &str = "precinto-revision";

/// The name and the content of each module (`NAME.wasm`) and manifest (`NAME.toml`) in the binary.
pub type ContractFiles = &'static [(&'static str, &'static [u8])];

/// The modules that a channel has installed.
pub(crate) trait InstalledModules {
    /// Returns the module with this code hash.
    fn module(&self, hash: &Hash) -> anyhow::Result<Vec<u8>>;

    /// Returns the methods of `installation` that its module does not implement.
    fn missing_methods(&self, installation: &Installation) -> anyhow::Result<Vec<String>>;
}

/// The contracts of this release.
pub(crate) struct BuiltInContracts(Vec<BuiltIn>);

struct BuiltIn {
    name: &'static str,
    module: &'static [u8],
    code_hash: Hash,
    revision: u32,
    manifest: Manifest,
}

/// Returns a module's revision, which is 0 if the module states none. Returns `None` if the stated
/// revision is not a number. A member that adapts a built-in contract writes the word `own` in
/// place of the number.
fn revision(module: &[u8]) -> Option<u32> {
    match precinto_vm::custom_section(module, REVISION_SECTION) {
        Some(text) => str::from_utf8(text).ok()?.parse().ok(),
        None => Some(0),
    }
}

impl BuiltInContracts {
    /// Reads the binary's files. Skips every module that states no revision number, because such a
    /// module is a member's own contract.
    pub(crate) fn read(files: &[(&'static str, &'static [u8])]) -> anyhow::Result<Self> {
        let mut contracts = Vec::new();
        for &(file, module) in files {
            let Some(name) = file.strip_suffix(".wasm") else { continue };
            let Some(revision) = revision(module).filter(|it| *it > 0) else { continue };
            let (_, text) = files
                .iter()
                .find(|(file, _)| file.strip_suffix(".toml") == Some(name))
                .with_context(|| format!("the binary lacks the manifest of {name}"))?;
            let manifest = Manifest::from_text(str::from_utf8(text)?)
                .map_err(|problems| anyhow!("manifest of {name}: {}", problems.join("; ")))?;
            let code_hash = sha256(&[module]);
            contracts.push(BuiltIn { name, module, code_hash, revision, manifest });
        }
        Ok(BuiltInContracts(contracts))
    }

    /// Returns the built-in module with this code hash.
    pub(crate) fn module(&self, hash: &Hash) -> Option<Vec<u8>> {
        self.0.iter().find(|it| it.code_hash == *hash).map(|it| it.module.to_vec())
    }

    /// Whether `installation` names a built-in module, and that module's manifest lists every
    /// method of the installation.
    pub(crate) fn implements(&self, installation: &Installation) -> bool {
        let built_in = self.0.iter().find(|it| it.code_hash == installation.code_hash);
        built_in.is_some_and(|BuiltIn { manifest, .. }| {
            installation.policies.iter().all(|it| manifest.policies.contains_key(&it.method))
        })
    }

    /// Returns the upgrades of the installed `contracts` whose revision is lower than this
    /// release's.
    pub(crate) fn upgrades(
        &self,
        contracts: &[ContractEntry],
        modules: &dyn InstalledModules,
    ) -> anyhow::Result<ContractUpgrades> {
        ensure!(!self.0.is_empty(), "this binary has no contract that states a revision");
        let mut upgrades = ContractUpgrades::default();
        for installed in contracts {
            let name = &installed.name;
            let Some(built_in) = self.0.iter().find(|it| it.name == name.as_str()) else {
                continue;
            };
            let cause = match revision(&modules.module(&installed.code_hash)?) {
                Some(revision) if revision == built_in.revision => continue,
                Some(revision) if revision > built_in.revision => "is newer than this release",
                Some(_) if installed.policies.is_empty() => "has no enabled method",
                Some(_) if built_in.can_replace(installed) => {
                    built_in.add_upgrade(installed, modules, &mut upgrades)?;
                    continue;
                }
                _ => "is the members' own",
            };
            upgrades.notes.push(format!("the upgrade omits the contract {name}, which {cause}"));
        }
        Ok(upgrades)
    }
}

impl BuiltIn {
    /// Whether `installed` could be an earlier revision of this contract. No release changes a
    /// contract's id or removes a method, so an earlier revision has the same id, and only methods
    /// that this contract still has.
    fn can_replace(&self, installed: &ContractEntry) -> bool {
        installed.id == self.manifest.id
            && installed.policies.iter().all(|it| self.manifest.policies.contains_key(&it.method))
    }

    fn add_upgrade(
        &self,
        installed: &ContractEntry,
        modules: &dyn InstalledModules,
        upgrades: &mut ContractUpgrades,
    ) -> anyhow::Result<()> {
        let name = self.name;
        let mut installation = self.manifest.installation(name, self.code_hash, Some(installed));
        let defaults = self.manifest.installation(name, installed.code_hash, None);
        let own_policies = self.manifest.policy_differences(name, |it| installed.policy(it));
        let new_methods = modules.missing_methods(&defaults)?;
        for default in defaults.policies.iter().filter(|it| installed.policy(&it.method).is_none())
        {
            let method = &default.method;
            if !new_methods.contains(method) {
                // The installed module implements this method, but the channel has no policy for
                // it. The members therefore disabled the method on purpose.
                installation.policies.retain(|it| it.method != *method);
                upgrades.notes.push(format!("the method {name}.{method} stays disabled"));
            } else if !own_policies.is_empty() {
                upgrades.notes.push(format!(
                    "the channel has its own policies for {name}, but the new method {method} gets \
                     the default {:?} unless the proposal sets another",
                    default.policy
                ));
            }
        }
        for difference in own_policies {
            upgrades.notes.push(format!("unless the proposal sets another, {difference}"));
        }
        upgrades.installations.push(installation);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::registry::MethodPolicy;

    use super::*;

    const UNSTATED: &[u8] = b"\0asm\x01\0\0\0";
    const MANIFEST: &[u8] = br#"id = 2
        methods.amend = { policy = "owner.officer", does = "x" }
        methods.certify = { policy = "owner.officer", does = "x" }
        methods.extend = { policy = "owner.node", does = "x" }"#;
    const DEFAULTS: [(&str, &str); 2] = [("amend", "owner.officer"), ("certify", "owner.officer")];
    const NEW_METHOD: (&str, &str) = ("extend", "owner.node");

    /// An installed module that lacks the method `extend`.
    struct Installed(Vec<u8>);

    impl InstalledModules for Installed {
        fn module(&self, _: &Hash) -> anyhow::Result<Vec<u8>> {
            Ok(self.0.clone())
        }

        fn missing_methods(&self, installation: &Installation) -> anyhow::Result<Vec<String>> {
            assert_eq!(installation.code_hash, Hash::ZERO, "the installed module is examined");
            Ok(vec!["extend".into()])
        }
    }

    fn stating(revision: &str) -> Vec<u8> {
        let header = [0, 18 + revision.len() as u8, 17];
        [UNSTATED, header.as_slice(), REVISION_SECTION.as_bytes(), revision.as_bytes()].concat()
    }

    fn policies(pairs: &[(&str, &str)]) -> Vec<MethodPolicy> {
        pairs.iter().map(|it| MethodPolicy { method: it.0.into(), policy: it.1.into() }).collect()
    }

    /// Compares a channel that has only `aeo` with a release of revision 10.
    fn compare(module: Vec<u8>, id: u32, pairs: &[(&str, &str)]) -> ContractUpgrades {
        let released: &'static [u8] = stating("10").leak();
        let files = [
            ("absent.wasm", released),
            ("absent.toml", MANIFEST),
            ("aeo.wasm", released),
            ("aeo.toml", MANIFEST),
        ];
        let policies = policies(pairs);
        let entry =
            ContractEntry { id, name: "aeo".into(), version: 1, code_hash: Hash::ZERO, policies };
        BuiltInContracts::read(&files).unwrap().upgrades(&[entry], &Installed(module)).unwrap()
    }

    #[test]
    fn a_lower_or_unstated_revision_is_upgraded_and_another_hash_is_not() {
        for module in [UNSTATED.to_vec(), stating("9")] {
            let installations = vec![Installation {
                name: "aeo".into(),
                id: 2,
                code_hash: sha256(&[stating("10").as_slice()]),
                policies: policies(&[DEFAULTS[0], DEFAULTS[1], NEW_METHOD]),
            }];
            let expected = ContractUpgrades { installations, notes: Vec::new() };
            assert_eq!(compare(module, 2, &DEFAULTS), expected);
        }
        assert_eq!(compare(stating("10"), 2, &DEFAULTS), ContractUpgrades::default());
    }

    #[test]
    fn a_newer_a_disabled_and_a_members_own_contract_stay() {
        for (upgrades, cause) in [
            (compare(stating("11"), 2, &DEFAULTS), "newer"),
            (compare(stating("9"), 2, &[]), "no enabled method"),
            (compare(stating("own"), 2, &DEFAULTS), "members' own"),
            (compare(UNSTATED.to_vec(), 1001, &DEFAULTS), "members' own"),
            (compare(UNSTATED.to_vec(), 2, &[("audit", "owner.admin")]), "members' own"),
        ] {
            assert!(upgrades.installations.is_empty(), "{upgrades:?}");
            assert!(upgrades.notes[0].contains(cause), "{upgrades:?}");
        }
    }

    #[test]
    fn an_upgrade_keeps_stricter_policies_and_disabled_methods() {
        let stricter = ("certify", "owner.supervisor");
        let ContractUpgrades { installations, notes } = compare(stating("9"), 2, &[stricter]);
        assert_eq!(installations[0].policies, policies(&[stricter, NEW_METHOD]));
        assert!(notes[0].contains("aeo.amend stays disabled"), "{notes:?}");
        assert!(notes[1].contains("new method extend"), "{notes:?}");
        assert!(notes[2].ends_with("--policy 'aeo.certify=owner.officer'"), "{notes:?}");
    }
}
