//! Provides the contracts and the explorer that the binary embeds.
//!
//! The scripts of a checkout build both first, and name the contracts' directory in
//! `PRECINTO_CONTRACTS`. Without that variable, as under `cargo install`, this script builds both.

use std::{
    env,
    error::Error,
    fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Sources of the contracts and of the explorer.
const SOURCES: [&str; 12] = [
    "contracts",
    "explorer/build.ts",
    "explorer/locales",
    "explorer/manual",
    "explorer/package-lock.json",
    "explorer/public",
    "explorer/src",
    "schemas",
    "sdk/contract",
    "sdk/protocol",
    "sdk/typescript/page",
    "sdk/typescript/src",
];

/// Prefixes of the variables that configure the outer build. They are removed for the contracts'
/// build, which must be reproducible because members compare modules by hash. `CARGO_MAKEFLAGS` is
/// kept, so that both builds share one limit of parallel jobs.
const OUTER_BUILD_PREFIXES: [&str; 11] = [
    "CARGO_BUILD_",
    "CARGO_CFG_",
    "CARGO_ENCODED_",
    "CARGO_MANIFEST_",
    "CARGO_PKG_",
    "CARGO_PROFILE_",
    "CARGO_TARGET_",
    "NODE_ENV",
    "OUT_DIR",
    "RUSTC",
    "RUSTFLAGS",
];

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            println!("cargo::error={error}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<()> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../..").canonicalize()?;
    let out = PathBuf::from(env::var("OUT_DIR")?);
    // Take the profile's name from the output path. For a custom profile, Cargo's variable
    // `PROFILE` names only the built-in profile from which it inherits.
    let build = out.ancestors().find(|it| it.ends_with("build"));
    let profile =
        build.and_then(Path::parent).and_then(Path::file_name).unwrap_or("unknown".as_ref());
    println!("cargo::rustc-env=PRECINTO_PROFILE={}", profile.display());
    println!("cargo::rerun-if-env-changed=PRECINTO_CONTRACTS");
    let prebuilt_dir = env::var_os("PRECINTO_CONTRACTS").map(|dir| root.join(dir));
    let contracts_dir = prebuilt_dir.clone().unwrap_or_else(|| out.join("target/contracts"));
    let contracts = contract_names(&root)?;
    let names = contracts.iter().flat_map(|it| [format!("{it}.wasm"), format!("{it}.toml")]);
    let mut names: Vec<String> = names.collect();

    if prebuilt_dir.is_some() {
        rerun_if_changed(&root.join("contracts/Cargo.toml"));
        rerun_if_changed(&root.join("explorer/dist"));
        names.iter().for_each(|name| rerun_if_changed(&contracts_dir.join(name)));
    } else {
        SOURCES.iter().for_each(|source| rerun_if_changed(&root.join(source)));
        let manual_sources = fs::read_to_string(root.join("explorer/manual/sources.txt"))?;
        manual_sources.lines().for_each(|source| rerun_if_changed(&root.join(source)));
        build_all(&root, &out.join("target"), &contracts)?;
        set_commit(&root);
    }

    // Clippy and rustdoc need no contracts. A release build is for installation, and must be
    // complete.
    let missing_contract =
        names.iter().map(|name| contracts_dir.join(name)).find(|file| !file.exists());
    if env::var("PROFILE")? == "release" {
        let missing_explorer =
            Some(root.join("explorer/dist/index.html")).filter(|file| !file.exists());
        if let Some(file) = missing_contract.as_ref().or(missing_explorer.as_ref()) {
            let fix = "run scripts/build-contracts.sh and scripts/build-explorer.sh, or unset PRECINTO_CONTRACTS";
            return Err(format!("{} does not exist: {fix}", file.display()).into());
        }
    }
    if missing_contract.is_some() {
        names.clear();
    }
    let entry =
        |name: &String| format!("({name:?}, include_bytes!({:?})),\n", contracts_dir.join(name));
    let entries: String = names.iter().map(entry).collect();
    Ok(fs::write(out.join("contracts.rs"), format!("&[\n{entries}]\n"))?)
}

/// Returns the contracts to embed: those with a manifest.
fn contract_names(root: &Path) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(root.join("contracts"))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().join("manifest.toml").exists() {
            names.push(name);
        }
    }
    names.sort();
    Ok(names)
}

/// Watches a path or its nearest existing ancestor, because a missing path makes Cargo rerun this
/// script on every build.
fn rerun_if_changed(path: &Path) {
    let existing = path.ancestors().find(|it| it.exists()).unwrap_or(path);
    println!("cargo::rerun-if-changed={}", existing.display());
}

/// Builds the contracts in the private directory `target`, and the explorer.
fn build_all(root: &Path, target: &Path, contracts: &[String]) -> Result<()> {
    for tool in ["bash", "node", "npm"] {
        Command::new(tool).arg("--version").output().map_err(|error| {
            format!(
                "failed to run {tool}: {error}. The build needs bash, npm and Node.js 26 or newer"
            )
        })?;
    }
    let scripts = [("scripts/build-contracts.sh", contracts), ("scripts/build-explorer.sh", &[])];
    for (script, arguments) in scripts {
        let mut command = Command::new("bash");
        for (name, _) in env::vars_os() {
            if OUTER_BUILD_PREFIXES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix))
            {
                command.env_remove(name);
            }
        }
        // Use a separate target directory. The outer Cargo build holds a lock on its own target
        // directory, and scripts/env.sh may delete Cargo's fingerprints in a directory that is
        // shared.
        command.env("CARGO_TARGET_DIR", target).current_dir(root).arg(script).args(arguments);
        // Redirect the output to standard error, because Cargo reads this script's standard output
        // as instructions.
        if !command.stdout(std::io::stderr()).status()?.success() {
            return Err(format!("{script} failed (see above)").into());
        }
    }
    Ok(())
}

/// Passes the git commit to `version.rs`. Outside a git checkout, the environment variable
/// `PRECINTO_COMMIT` supplies the commit instead.
fn set_commit(root: &Path) {
    if !root.join(".git").exists() {
        return;
    }
    rerun_if_changed(&root.join(".git/logs/HEAD"));
    let git = Command::new("bash").arg(root.join("scripts/commit.sh")).output();
    if let Some(git) = git.ok().filter(|it| it.status.success()) {
        println!(
            "cargo::rustc-env=PRECINTO_COMMIT={}",
            String::from_utf8_lossy(&git.stdout).trim()
        );
    }
}
