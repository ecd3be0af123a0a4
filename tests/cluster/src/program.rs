//! Locates the binary under test and the built contracts.

use std::{
    ffi::{OsStr, OsString},
    io,
    path::{Path, PathBuf},
    process::Command,
    sync::OnceLock,
};

/// The binary that [`Program::choose`] selected.
static CHOSEN: OnceLock<PathBuf> = OnceLock::new();

/// The directory that [`Program::choose_contracts`] selected.
static CHOSEN_CONTRACTS: OnceLock<PathBuf> = OnceLock::new();

/// The directory that [`Program::choose_network_configs`] selected.
static CHOSEN_NETWORK_CONFIGS: OnceLock<PathBuf> = OnceLock::new();

/// The directory of the shipped network configurations.
const NETWORK_CONFIGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../network-configs");

/// The variable from which a development build takes its directory of compiled contracts.
pub(crate) const SHARED_MODULES: &str = "PRECINTO_TEST_MODULES";

/// The built `precinto` binary.
#[derive(Debug)]
pub struct Program {
    pub(crate) path: PathBuf,
}

impl Program {
    /// Selects the binary for all networks that this process creates from now on.
    ///
    /// # Errors
    /// If the file does not exist, or a binary was already selected.
    pub fn choose(path: &Path) -> io::Result<()> {
        choose_once(&CHOSEN, path, "a binary")
    }

    /// Selects the directory of built contracts for all networks that this process creates from now
    /// on.
    ///
    /// # Errors
    /// If the directory does not exist, or one was already selected.
    pub fn choose_contracts(directory: &Path) -> io::Result<()> {
        choose_once(&CHOSEN_CONTRACTS, directory, "a directory of contracts")
    }

    /// Selects the directory of network files for all networks that this process creates from now
    /// on.
    ///
    /// # Errors
    /// If the directory does not exist, or one was already selected.
    pub fn choose_network_configs(directory: &Path) -> io::Result<()> {
        choose_once(&CHOSEN_NETWORK_CONFIGS, directory, "a directory of network files")
    }

    /// Returns the selected binary, or else that of the same build as the running test.
    pub(crate) fn find() -> Program {
        let path = CHOSEN.get().cloned().unwrap_or_else(|| build_directory().join("precinto"));
        assert!(
            path.exists(),
            "there is no {}: build it with `cargo build --workspace --bins` (make test does)",
            path.display()
        );
        Program { path }
    }

    /// Returns a command that runs the binary with `args` and uncoloured logs.
    pub fn command<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> Command {
        self.command_within(&[], args)
    }

    /// Like [`Program::command`], with `within` as a command prefix.
    pub(crate) fn command_within<S: AsRef<OsStr>>(
        &self,
        within: &[OsString],
        args: impl IntoIterator<Item = S>,
    ) -> Command {
        let mut command = match within {
            [] => Command::new(&self.path),
            [outer, rest @ ..] => {
                let mut command = Command::new(outer);
                command.args(rest).arg(&self.path);
                command
            }
        };
        command.args(args).env("NO_COLOR", "1").env_remove("PRECINTO_DIR");
        command.env(SHARED_MODULES, shared_modules());
        command
    }
}

fn choose_once(choice: &OnceLock<PathBuf>, path: &Path, what: &str) -> io::Result<()> {
    let chosen = choice.set(path.canonicalize()?);
    chosen.map_err(|_| io::Error::other(format!("{what} was already selected")))
}

/// Returns the directory of the network files: the selected one, or else the repository's.
pub fn network_configs() -> &'static Path {
    CHOSEN_NETWORK_CONFIGS.get().map_or(Path::new(NETWORK_CONFIGS), PathBuf::as_path)
}

/// Returns a command for another binary of the same build: a benchmark, or `examples/<name>`.
pub fn built(name: &str) -> Command {
    let path = build_directory().join(name);
    assert!(
        path.exists(),
        "there is no {}: build it with `cargo build --workspace --bins --examples` (make test does)",
        path.display()
    );
    Command::new(path)
}

/// Directory of the built contracts.
pub fn contracts() -> PathBuf {
    let contracts = CHOSEN_CONTRACTS.get().cloned().unwrap_or_else(|| {
        build_directory().parent().expect("a build is in a target directory").join("contracts")
    });
    assert!(
        contracts.join("aeo.wasm").exists(),
        "there is no aeo.wasm in {}: build the contracts with `make contracts` (make test does)",
        contracts.display()
    );
    contracts
}

/// Returns the directory of the compiled contracts that all tests share. Compiling them takes a
/// process many seconds.
pub(crate) fn shared_modules() -> PathBuf {
    build_directory().with_file_name("test-modules")
}

/// Returns the directory of the binaries, such as `target/debug`. Test executables are in its
/// `build/PACKAGE/HASH/out`.
fn build_directory() -> PathBuf {
    let own = std::env::current_exe().expect("a running program has a path");
    let directory = own.parent().expect("a program is in a directory");
    let build = directory.ancestors().nth(3).filter(|it| it.ends_with("build"));
    build.filter(|_| directory.ends_with("out")).and_then(Path::parent).unwrap_or(directory).into()
}
