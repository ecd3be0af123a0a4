//! `precinto completions`.

use clap::{CommandFactory, ValueEnum};
use clap_complete::{generate, shells};

use crate::{Cli, output};

/// A shell for which a completion script can be generated.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Shell {
    /// Add to ~/.bashrc: source <(precinto completions bash)
    Bash,
    /// Save as the file _precinto in a directory of $fpath
    Zsh,
    /// Save as ~/.config/fish/completions/precinto.fish
    Fish,
}

/// Prints the completion script for a shell.
pub fn print(shell: Shell) {
    let mut command = Cli::command();
    let mut script = Vec::new();
    let name = command.get_name().to_owned();
    match shell {
        Shell::Bash => generate(shells::Bash, &mut command, name, &mut script),
        Shell::Zsh => generate(shells::Zsh, &mut command, name, &mut script),
        Shell::Fish => generate(shells::Fish, &mut command, name, &mut script),
    }
    output::line(format_args!("{}", String::from_utf8_lossy(&script).trim_end()));
}
