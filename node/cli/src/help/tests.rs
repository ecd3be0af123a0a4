use std::collections::BTreeMap;

use clap::FromArgMatches;

use super::*;

/// Parses a line as a shell would: quoted text is one word, and a redirection is ignored.
fn parse(line: &str) -> Cli {
    let call = line.split(['<', '>']).next().unwrap();
    let words = call.split('"').enumerate().flat_map(|(position, part)| {
        if position % 2 == 1 { vec![part] } else { part.split_whitespace().collect() }
    });
    let matches = command().try_get_matches_from(words).unwrap_or_else(|it| panic!("{line}: {it}"));
    Cli::from_arg_matches(&matches).unwrap()
}

/// Returns every command below the top level, by its full name.
fn all_subcommands() -> BTreeMap<String, Command> {
    let mut root = command();
    root.build();
    let mut commands = BTreeMap::new();
    let mut unvisited = vec![("precinto".to_owned(), root)];
    while let Some((parent_name, parent)) = unvisited.pop() {
        for command in parent.get_subcommands().filter(|it| it.get_name() != "help") {
            let name = format!("{parent_name} {}", command.get_name());
            commands.insert(name.clone(), command.clone());
            unvisited.push((name, command.clone()));
        }
    }
    commands
}

#[test]
fn every_command_is_in_one_group() {
    let root = Cli::command();
    let mut names: Vec<_> = root.get_subcommands().map(Command::get_name).collect();
    let mut grouped = GROUPS.map(|(_, names)| names).concat();
    names.sort_unstable();
    grouped.sort_unstable();
    assert_eq!(grouped, names);
}

#[test]
fn every_example_parses_and_is_in_the_help_of_its_command() {
    let mut lines_in_help = Vec::new();
    for (name, mut command) in all_subcommands() {
        let command_examples = examples(&command, &name);
        let page = command.render_long_help().to_string();
        assert!(command_examples.len() <= 3, "{name} has more than three examples");
        for example in command_examples {
            let (comment, line) = example.split_once('\n').unwrap();
            assert!(comment.starts_with("# ") && page.contains(line), "{example}");
            parse(line);
            lines_in_help.push(line);
        }
    }
    let calls = EXAMPLES.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    assert_eq!(calls.filter(|line| !lines_in_help.contains(line)).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn only_the_top_level_lists_the_global_options() {
    const SAMPLE_GLOBAL_OPTION: &str = "--ca-file <FILE>";
    assert!(command().render_long_help().to_string().contains(SAMPLE_GLOBAL_OPTION));
    for (name, mut command) in all_subcommands() {
        for page in [command.render_help().to_string(), command.render_long_help().to_string()] {
            assert!(
                !page.contains(SAMPLE_GLOBAL_OPTION) && page.contains(GLOBAL_OPTIONS),
                "{name}:\n{page}"
            );
        }
    }
}

#[test]
fn global_options_work_at_every_position() {
    for position in 1..=4 {
        let mut words = vec!["precinto", "aeo", "mra", "list"];
        words.insert(position, "--at br-rfb --channel drugs --json");
        let Cli { target, json, .. } = parse(&words.join(" "));
        assert_eq!((target.at.as_deref(), &*target.channel, json), (Some("br-rfb"), "drugs", true));
    }
}

#[test]
fn older_spellings_remain_visible_only_where_they_mean_something_else() {
    let older_spellings = ["to", "out", "date", "day", "preview", "standing"];
    let mut visible = Vec::new();
    for (name, command) in all_subcommands() {
        let long_options =
            command.get_arguments().filter_map(Arg::get_long_and_visible_aliases).flatten();
        visible.extend(
            long_options
                .filter(|it| older_spellings.contains(it))
                .map(|it| format!("{name} --{it}")),
        );
    }
    let with_another_meaning = [
        "precinto aeo export --to",
        "precinto document move --day",
        "precinto document offer --to",
        "precinto table correlate --to",
    ];
    assert_eq!(visible, with_another_meaning);
}

#[test]
fn the_help_lists_every_python_tool() {
    let package = concat!(env!("CARGO_MANIFEST_DIR"), "/../../sdk/python/src/precinto");
    let modules = std::fs::read_dir(package).unwrap().map(|it| it.unwrap());
    let tools = modules.filter(|it| it.path().join("__main__.py").exists());
    let mut tools: Vec<_> = tools.map(|it| it.file_name().into_string().unwrap()).collect();
    let listed = OTHER_TOOLS.split("python -m precinto.").skip(1);
    let mut listed: Vec<_> = listed.filter_map(|it| it.split(' ').next()).collect();
    tools.sort_unstable();
    listed.sort_unstable();
    assert_eq!(listed, tools);
}

#[test]
fn deprecated_options_work_but_are_not_in_the_help() {
    for (name, options) in [
        ("precinto record find", "control-result --changed-since 2026-01-01"),
        ("precinto events follow", "--received"),
        ("precinto node check-backup", "node.backup --vault-key vault.key"),
        ("precinto webhook add", "https://risk.example --received"),
        ("precinto root replace-key", "--new-key root.new --output key.root"),
        ("precinto identity enrol", "--new-key ana.key --role auditor"),
    ] {
        parse(&format!("{name} {options}"));
        let flag = options.split(' ').find(|it| it.starts_with("--")).unwrap();
        let page = all_subcommands().get_mut(name).unwrap().render_long_help().to_string();
        assert!(!page.contains(flag), "{page}");
    }
}

#[test]
fn deprecated_commands_work_but_are_not_in_the_help() {
    parse("precinto user export risk --output risk.json");
    parse("precinto user import risk.json");
    let page = all_subcommands().get_mut("precinto user").unwrap().render_long_help().to_string();
    assert!(
        page.contains("share") && !page.contains("export") && !page.contains("import"),
        "{page}"
    );
}
