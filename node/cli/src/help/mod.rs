//! The layout of `--help`: commands grouped by audience, examples, and the global options shown
//! once.
//!
//! `examples.txt` has all examples. Each is a comment and a command whose global options come last.
//! `sdk/python/tests/test_manual.py` runs them in the file's order on the sample network.

#[cfg(test)]
mod tests;

use std::fmt::Write;

use clap::{Arg, Command, CommandFactory, builder::StyledStr};

use crate::{Cli, exit};

const EXAMPLES: &str = include_str!("examples.txt");

/// The top-level commands by audience, with the everyday commands first.
const GROUPS: [(&str, &[&str]); 6] = [
    (
        "officers and inspectors",
        &["aeo", "record", "lookout", "document", "table", "login", "logout"],
    ),
    ("supervisors", &["agreement", "exchange"]),
    ("analysts", &["score", "model", "library"]),
    ("auditors", &["verify", "trust", "audit", "evidence"]),
    (
        "administrators",
        &[
            "status", "user", "node", "proposal", "identity", "channel", "network", "contract",
            "root", "key", "fsck",
        ],
    ),
    ("developers", &["webhook", "events", "tx", "block", "sample", "completions"]),
];

const OTHER_TOOLS: &str = "\
Python tools (in the package precinto; each has --help):
  python -m precinto.records      Export control results as tables, and import Parquet files
  python -m precinto.annotations  Convert and compare annotations of X-ray images
  python -m precinto.library      File X-ray images, and build training sets
  python -m precinto.training     Train and apply classifiers of X-ray images
  python -m precinto.federation   Train a classifier together with members that share no scans
  python -m precinto.verify       Verify a proof offline with an independent implementation

Every node serves the manual at /manual/, such as http://127.0.0.1:8701/manual/ on the sample network.";

/// The last line of each subcommand's help, which says where the global options are listed.
const GLOBAL_OPTIONS: &str =
    "`precinto --help` lists the options of every command, such as --at, --url and --json.";

/// Whether the help omits deprecated options. With `--json` the help is meant for a tool, so it
/// lists every accepted option.
pub(crate) fn hides_deprecated() -> bool {
    !std::env::args_os().any(|it| it == "--json")
}

/// Returns the parser of the command line, with its help.
pub(crate) fn command() -> Command {
    let root = Cli::command();
    // Hide the global options in each subcommand's help by giving the subcommand hidden copies.
    // This works because clap does not propagate a global option to a command that already has one
    // with the same id.
    let global = root.get_arguments().filter(|arg| arg.is_global_set());
    let hidden: Vec<Arg> = global.map(|arg| arg.clone().hide(true)).collect();
    let template = template(&root);
    root.help_template(template)
        .after_help(OTHER_TOOLS)
        .after_long_help(format!("{}\n\n{OTHER_TOOLS}", exit::HELP))
        .mut_subcommands(|command| with_footer(command, "precinto").args(&hidden))
}

/// Returns the examples of a command, such as `precinto aeo show`. A command with subcommands has
/// none.
pub(crate) fn examples(command: &Command, name: &str) -> Vec<&'static str> {
    if command.has_subcommands() {
        return Vec::new();
    }
    let invokes_command = |line: &str| {
        line.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    EXAMPLES
        .trim_end()
        .split("\n\n")
        .filter(|example| example.lines().any(invokes_command))
        .collect()
}

/// Builds the top-level help template, with the commands grouped by audience. By default, clap
/// would list them all under one heading.
fn template(root: &Command) -> String {
    let header = root.get_styles().get_header();
    let literal = root.get_styles().get_literal();
    let width = root.get_subcommands().map(|it| it.get_name().len()).max().unwrap_or_default();
    let mut page = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (audience, names) in GROUPS {
        let _ = writeln!(page, "\n{header}Commands for {audience}:{header:#}");
        for command in names.iter().filter_map(|name| root.find_subcommand(name)) {
            let name = command.get_name();
            let about = command.get_about().cloned();
            let _ = writeln!(
                page,
                "  {literal}{name:width$}{literal:#}  {}",
                about.unwrap_or_default()
            );
        }
    }
    let _ = writeln!(page, "\n{header}Options of every command:{header:#}");
    page + "{options}{after-help}"
}

/// Adds a footer to the help of `command` and of its subcommands. The footer has the examples, and
/// says where the global options are listed.
fn with_footer(mut command: Command, parents: &str) -> Command {
    let name = format!("{parents} {}", command.get_name());
    let header = command.get_styles().get_header();
    let mut footer = String::new();
    for example in examples(&command, &name) {
        if footer.is_empty() {
            let _ = writeln!(footer, "{header}Examples:{header:#}");
        }
        let _ = writeln!(footer, "  {}\n", example.replace('\n', "\n  "));
    }
    footer += GLOBAL_OPTIONS;
    let append_footer = |text: &StyledStr| format!("{}\n\n{footer}", text.to_string().trim_end());
    if let Some(long) = command.get_after_long_help().map(append_footer) {
        command = command.after_long_help(long);
    }
    let short = command.get_after_help().map(append_footer).unwrap_or(footer);
    command.after_help(short).mut_subcommands(|command| with_footer(command, &name))
}
