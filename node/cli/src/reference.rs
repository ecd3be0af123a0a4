//! Generates docs/using/CLI.md from the command definitions, so that the two always match.

use std::{fmt::Write, fs, path::Path};

use clap::{Arg, Command, CommandFactory};

use super::{Cli, exit, help};
use crate::commands::aeo::import;

const INTRODUCTION: &str = "\
# Command line

This page is generated from the help text (`UPDATE_CLI=1 cargo test --workspace --lib reference`). To change it, edit
the doc comments in `node/cli/src/`, or `help/examples.txt` there. The examples use the sample network of `make run`.

Commands print results to standard output, and everything else to standard error. Times in tables are UTC. With `--json`,
a command prints one JSON document (one per line for streams). A response or a listed item in that document has every
field that the node sent (`schemas/openapi.json`); a command that gathers pages or responses has its own top level. A
command prints an error as one line `{\"error\": {\"detail\", \"code\", \"hint\", \"exit\"}}` on standard
error, with `transaction` if the ledger rejected one.
Progress is shown only on a terminal. The target node is the node that a command connects to (`--at`, `--url`).
";

#[test]
fn the_cli_reference_is_up_to_date() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/using/CLI.md");
    let expected = markdown();
    if std::env::var_os("UPDATE_CLI").is_some() {
        fs::write(&page, &expected).unwrap();
    }
    let actual = fs::read_to_string(&page).unwrap_or_default();
    assert!(
        actual == expected,
        "docs/using/CLI.md is out of date: regenerate it with UPDATE_CLI=1 cargo test --workspace --lib reference"
    );
}

/// Renders the whole reference page.
fn markdown() -> String {
    let mut root = Cli::command();
    root.build();
    let mut page = String::from(INTRODUCTION);
    let _ = write!(page, "\n```text\n{}\n```\n", exit::HELP);
    page += "\n## Options of every command\n\n";
    append_arguments(&mut page, root.get_arguments().filter(|arg| !is_help(arg)));
    page += "\n## Import files of authorizations\n\n";
    let _ = write!(page, "```text\n{}```\n", import::HELP);
    for command in visible_subcommands(&root) {
        append_section(&mut page, command, root.get_name());
    }
    page
}

fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|it| it.get_name() != "help" && !it.is_hide_set())
}

/// Appends the sections of a command and of its subcommands.
fn append_section(page: &mut String, command: &Command, parents: &str) {
    let name = format!("{parents} {}", command.get_name());
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    let is_leaf = !command.has_subcommands();
    let heading = if is_leaf { "###" } else { "##" };
    let _ = write!(page, "\n{heading} {name}\n\n{about}.\n");
    let is_command_specific = |arg: &&Arg| !arg.is_global_set() && !is_help(arg);
    if is_leaf || command.get_arguments().any(|arg| is_command_specific(&arg)) {
        let usage = command.clone().render_usage().to_string();
        let usage = usage.trim_start_matches("Usage: ").lines();
        let usage: Vec<_> =
            usage.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        let _ = write!(page, "\n```text\n{}\n```\n\n", usage.join("\n"));
        append_arguments(page, command.get_arguments().filter(is_command_specific));
    }
    let examples = help::examples(command, &name);
    if !examples.is_empty() {
        let _ = write!(page, "\n```sh\n{}\n```\n", examples.join("\n"));
    }
    for command in visible_subcommands(command) {
        append_section(page, command, &name);
    }
}

fn is_help(arg: &Arg) -> bool {
    ["help", "version"].contains(&arg.get_id().as_str())
}

/// Appends a list of arguments and options.
fn append_arguments<'a>(page: &mut String, args: impl Iterator<Item = &'a Arg>) {
    for arg in args.filter(|it| !it.is_hide_set()) {
        let mut name = arg.to_string();
        if let Some(aliases) = arg.get_visible_aliases() {
            name += &aliases.iter().map(|alias| format!(", --{alias}")).collect::<String>();
        }
        let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
        let _ = write!(page, "* `{name}`: {help}");
        let takes_value = arg.get_action().takes_values();
        let names: Vec<_> = arg
            .get_possible_values()
            .iter()
            .filter(|_| takes_value)
            .map(|value| format!("`{}`", value.get_name()))
            .collect();
        if !names.is_empty() {
            let _ = write!(page, "; one of {}", names.join(", "));
        }
        let defaults = arg.get_default_values().iter().filter(|_| takes_value);
        let defaults: Vec<_> = defaults.map(|value| value.to_string_lossy()).collect();
        if !defaults.is_empty() {
            let _ = write!(page, "; default: `{}`", defaults.join(" "));
        }
        if let Some(variable) = arg.get_env() {
            let _ = write!(page, "; environment variable: `{}`", variable.to_string_lossy());
        }
        page.push('\n');
    }
}
