//! `precinto network run`: a whole network on this machine, one process per node.

use std::{
    collections::BTreeSet, fs, os::unix::fs::symlink, path::Path, process::Stdio, sync::Arc,
    time::Duration,
};

use anyhow::{Context, bail};
use precinto_admin::setup::init::{self, local_nodes, node_dir};
use precinto_client::Client;
use precinto_protocol::{genesis::Genesis, records::model, registry::Node};
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node::boot::module_directory,
};
use precinto_vm::{Engine, ModuleCache};
use tokio::{
    process::{Child, Command},
    signal::unix::{SignalKind, signal},
    time::{Instant, sleep, timeout},
};

use crate::{
    commands::sample::{self, logins},
    embedded::Sources,
    output::{self, Table},
    target::Target,
};

/// Maximum wait for the nodes to elect a leader and become ready. It is long enough for a busy
/// machine. A node that exits is reported immediately.
const READY_TIMEOUT: Duration = Duration::from_secs(180);

/// Interval between readiness checks of a starting node.
const READY_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Maximum wait for a node to transfer leadership and stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// Arguments of `network run`.
#[derive(Debug, clap::Args)]
pub struct RunArgs {
    #[command(flatten)]
    sources: Sources,
    /// When creating the network, load synthetic operators, records, documents, tables and
    /// agreements, and create accounts whose passwords are written to samples/logins.json
    #[arg(long)]
    samples: bool,
}

/// Runs the network in `dir` until Ctrl-C or SIGTERM.
pub async fn run(args: &RunArgs, dir: &Path) -> anyhow::Result<()> {
    let is_new = !dir.exists();
    if is_new {
        args.sources.with_paths(|config, contracts| init::init(config, contracts, dir))?;
        let file = args.sources.config().map(|it| it.display().to_string());
        let source = file.unwrap_or_else(|| "the template dev".to_owned());
        output::line(format_args!("Created the network from {source} in {}", dir.display()));
        super::report_development_keys();
    }
    let genesis = read_genesis(&dir.join(GENESIS_FILE))?;
    let nodes = local_nodes(dir)?;
    if is_new {
        share_compiled_contracts(dir, &nodes)?;
    }
    let mut processes = Vec::new();
    for node in &nodes {
        processes.push((node.id, start(dir, node)?));
    }
    let network = Network { genesis: &genesis, nodes: &nodes, dir };
    let result = serve(network, args.samples && is_new, &mut processes).await;
    stop(&mut processes).await;
    result
}

/// Compiles the contracts once for all nodes. Otherwise each node would compile them at its first
/// start, which occupies all cores for many seconds.
fn share_compiled_contracts(dir: &Path, nodes: &[Node]) -> anyhow::Result<()> {
    let modules = ModuleCache::open(Arc::new(Engine::new()?), &module_directory(dir))?;
    for contract in fs::read_dir(dir.join("code"))? {
        modules.load(&fs::read(contract?.path())?)?;
    }
    for node in nodes {
        symlink("../../../modules", node_dir(dir, node.id).join("data/modules"))?;
    }
    Ok(())
}

fn start(dir: &Path, node: &Node) -> anyhow::Result<Child> {
    let node_path = node_dir(dir, node.id);
    let log = fs::File::options().create(true).append(true).open(node_path.join("node.log"))?;
    Command::new(std::env::current_exe()?)
        .args(["node", "run"])
        .arg(&node_path)
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        // Use a separate process group, so that Ctrl-C reaches only this process, which then stops
        // the nodes.
        .process_group(0)
        .spawn()
        .with_context(|| format!("cannot start node {}", node.id))
}

/// The running network and its directory.
#[derive(Clone, Copy)]
struct Network<'a> {
    genesis: &'a Genesis,
    nodes: &'a [Node],
    dir: &'a Path,
}

async fn serve(
    network: Network<'_>,
    load_samples: bool,
    nodes: &mut [(u64, Child)],
) -> anyhow::Result<()> {
    let dir = network.dir;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let startup = async {
        for node in network.nodes {
            wait_until_ready(dir, node.id).await?;
        }
        if load_samples {
            sample::load(network.genesis, network.nodes, dir).await?;
        }
        print_overview(network).await
    };
    tokio::select! {
        result = startup => result?,
        result = fail_on_first_exit(nodes) => return result,
        _ = interrupt.recv() => return Ok(()),
        _ = terminate.recv() => return Ok(()),
    }
    loop {
        tokio::select! {
            _ = interrupt.recv() => return Ok(()),
            _ = terminate.recv() => return Ok(()),
            (node, status) = next_exit(nodes) => output::line(format_args!(
                "Node {node} stopped ({status}). Start it again with: precinto node run {}",
                node_dir(dir, node).display()
            )),
        }
    }
}

/// Waits until the node reports that it is ready.
async fn wait_until_ready(dir: &Path, node: u64) -> anyhow::Result<()> {
    let client = Target::for_node(dir, node)?.client()?;
    let deadline = Instant::now() + READY_TIMEOUT;
    while !client.readiness().await.is_ok_and(|readiness| readiness.ready) {
        if Instant::now() >= deadline {
            let log = node_dir(dir, node).join("node.log");
            bail!("node {node} is not ready after {READY_TIMEOUT:?}: see {}", log.display());
        }
        sleep(READY_POLL_INTERVAL).await;
    }
    Ok(())
}

/// Waits for a node to exit during startup, and returns that as an error.
async fn fail_on_first_exit(nodes: &mut [(u64, Child)]) -> anyhow::Result<()> {
    let (node, status) = next_exit(nodes).await;
    bail!("node {node} stopped while starting ({status}): see its node.log")
}

/// Waits for the next running node to exit, and returns its id and exit status.
async fn next_exit(nodes: &mut [(u64, Child)]) -> (u64, std::process::ExitStatus) {
    let exits = nodes
        .iter_mut()
        .filter(|(_, child)| child.id().is_some())
        .map(|(node, child)| Box::pin(async move { (*node, child.wait().await) }));
    let exits: Vec<_> = exits.collect();
    if exits.is_empty() {
        return std::future::pending().await;
    }
    let ((node, status), _, _) = futures::future::select_all(exits).await;
    (node, status.expect("waiting for a child process of this process cannot fail"))
}

async fn stop(nodes: &mut [(u64, Child)]) {
    for (_, child) in nodes.iter() {
        if let Some(pid) = child.id().and_then(|id| rustix::process::Pid::from_raw(id as i32)) {
            // Ignore errors: the process may already have exited.
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        }
    }
    for (node, child) in nodes {
        if timeout(STOP_TIMEOUT, child.wait()).await.is_err() {
            output::line(format_args!("Node {node} did not stop in time; killing it"));
            let _ = child.kill().await;
        }
    }
}

async fn print_overview(network: Network<'_>) -> anyhow::Result<()> {
    let Network { genesis, nodes, dir } = network;
    let mut table = Table::new(["MEMBER", "NODE", "ROLE", "API", "LEADER", "HEIGHT"]);
    let mut clients: Vec<(&Node, Client)> = Vec::new();
    for node in nodes {
        clients.push((node, Target::for_node(dir, node.id)?.client()?));
    }
    for (node, client) in &clients {
        let status = client.status().await?;
        let target = Target::for_node(dir, node.id)?;
        let leader_mark = if status.leader == Some(node.id) { "leader" } else { "" };
        table.row([
            node.member.clone(),
            node.id.to_string(),
            status.role,
            target.url().to_owned(),
            leader_mark.to_owned(),
            status.as_of.height.to_string(),
        ]);
    }
    output::table(&table);
    print_explorer(nodes, dir)?;
    output::line(format_args!("{}", next_steps(genesis, dir)));
    Ok(())
}

/// Prints the address of each member's explorer, with the sample logins of its officer and
/// supervisor.
fn print_explorer(nodes: &[Node], dir: &Path) -> anyhow::Result<()> {
    // Only warn if the logins file is damaged, because that must not stop the network.
    let logins = logins::read(dir).unwrap_or_else(|error| {
        output::notice(format_args!("warning: {error:#}"));
        Vec::new()
    });
    let mut table = match logins.is_empty() {
        true => Table::new(["MEMBER", "URL"]),
        false => Table::new(["MEMBER", "URL", "OFFICER", "PASSWORD", "SUPERVISOR", "PASSWORD"]),
    };
    let mut members = BTreeSet::new();
    for node in nodes.iter().filter(|node| members.insert(&node.member)) {
        let member = node.member.clone();
        let url = Target::for_node(dir, node.id)?.url().to_owned();
        let login = |role: &str| {
            let account = logins.iter().find(|it| it.member == member && it.roles == [role]);
            account.map(|it| (it.name.clone(), it.password.clone())).unwrap_or_default()
        };
        let (officer, officer_password) = login("officer");
        let (supervisor, supervisor_password) = login("supervisor");
        match logins.is_empty() {
            true => table.row([member, url]),
            false => {
                table.row([member, url, officer, officer_password, supervisor, supervisor_password])
            }
        }
    }
    output::line(format_args!("\nExplorer"));
    output::table(&table);
    if !logins.is_empty() {
        output::line(format_args!(
            "Logins for the other roles: {}",
            logins::file_path(dir).display()
        ));
    }
    Ok(())
}

fn has_contract(genesis: &Genesis, name: &str) -> bool {
    genesis.contracts.iter().any(|contract| contract.name == name)
}

/// Returns example commands to try next. They use an operator from the first node's sample.
fn next_steps(genesis: &Genesis, dir: &Path) -> String {
    let owner = genesis.nodes[0].member.as_str();
    let placeholders = || ("SCHEME IDENTIFIER".to_owned(), "NUMBER".to_owned());
    let (operator, number) = sample::first_operator(dir, owner).unwrap_or_else(placeholders);
    let partner = genesis.nodes.iter().map(|node| node.member.as_str()).find(|id| *id != owner);
    let partner = partner.unwrap_or(owner);
    let dir_option = if dir == Path::new("network") {
        String::new()
    } else {
        format!("--dir {} ", dir.display())
    };
    let executable = std::env::current_exe().map(|path| path.display().to_string());
    let executable = executable.unwrap_or_else(|_| "precinto".into());
    let has_example = sample::has_example(dir) && has_contract(genesis, model::CONTRACT);
    let example = match has_example {
        true => {
            "\nThe README's example follows a seizure to the border, a risk model and a proof.\n"
        }
        false => "",
    };
    format!(
        "\nThe network is running. In another terminal, try:\n\
         \n  alias precinto={executable}\n\
         \n  precinto {dir_option}--at {partner} aeo show {operator}\
         \n      as another administration, check whether this operator is an AEO\
         \n  precinto {dir_option}--at {partner} aeo history {operator}\
         \n      show which member recorded each change, and when\
         \n  precinto {dir_option}--at {owner} aeo suspend {operator} {number} --reason examination\
         \n      suspend the authorization (only the issuer can do this)\
         \n  precinto {dir_option}--at {partner} events follow --from 0\
         \n      print events as they are committed\
         \n  precinto {dir_option}--at {owner} record find control-result --finding discrepancy\
         \n      find discrepancies in this member's control results and in those that partners share\
         \n  precinto {dir_option}status\
         \n      show all nodes, and how much of the log each node has signed\n\
         {example}\
         \nPress Ctrl-C to stop the network. After a restart, the network continues with the same ledger."
    )
}
