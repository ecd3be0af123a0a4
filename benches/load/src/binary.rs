//! Selection of the build that the nodes run.

use std::{
    io,
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::Args;
use precinto_cluster_tests::{Program, built};

// Not a doc comment: clap would show it as the description of the program.
#[derive(Debug, Args)]
pub(crate) struct BuildArgs {
    /// Binary that the nodes run; default: the one beside this program
    #[arg(long, global = true)]
    pub(crate) binary: Option<PathBuf>,
    /// Directory of the built contracts; default: contracts/ beside --binary if it exists, else
    /// this build's
    #[arg(long, global = true)]
    contracts: Option<PathBuf>,
    /// Directory of the network files; default: network-configs/ beside --binary if it exists, else
    /// this build's
    #[arg(long, global = true)]
    network_configs: Option<PathBuf>,
}

impl BuildArgs {
    /// Returns the path of the binary that the nodes run.
    pub(crate) fn path(&self) -> PathBuf {
        self.binary.clone().unwrap_or_else(|| built("precinto").get_program().into())
    }

    /// Selects this build for all networks that this process creates.
    pub(crate) fn choose(&self) -> anyhow::Result<()> {
        let or_beside = |given: Option<&PathBuf>, name: &str| {
            let beside = self.binary.as_ref().map(|binary| binary.with_file_name(name));
            given.cloned().or(beside.filter(|directory| directory.is_dir()))
        };
        select(self.binary.clone(), Program::choose)?;
        select(or_beside(self.contracts.as_ref(), "contracts"), Program::choose_contracts)?;
        let network_configs = or_beside(self.network_configs.as_ref(), "network-configs");
        select(network_configs, Program::choose_network_configs)
    }
}

fn select(path: Option<PathBuf>, choose: fn(&Path) -> io::Result<()>) -> anyhow::Result<()> {
    let Some(path) = path else { return Ok(()) };
    choose(&path).with_context(|| format!("cannot use {}", path.display()))
}
