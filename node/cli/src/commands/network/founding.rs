//! `precinto network draft`, `join`, `request`, `sign` and `welcome`: founding a network together,
//! and joining it later.
//!
//! The founders pass a *draft* of the genesis from member to member, and each adds its keys. A node
//! that joins later sends a *request*, and receives a *welcome*: the data that it needs to start.

use std::{collections::BTreeMap, path::Path};

use anyhow::ensure;
use precinto_admin::member_key::MemberKey;
use precinto_admin::setup::{
    founding::{Draft, JoinOptions, JoinStatus, ReadyNodes},
    init::{channel_dir, node_dir, plaintext_member_keys},
    request::{Request, RequestOptions},
    welcome::{self, Registry},
};
use precinto_protocol::{
    genesis::Genesis,
    governance::Action,
    hash::sha256,
    identity::KeyId,
    registry::{ContractEntry, MethodPolicy},
};
use serde_json::json;

use crate::{
    commands::{key::report_location, node},
    embedded, output,
    target::{Target, TargetArgs},
};

/// Creates a draft.
pub fn draft(config: &Path, contracts: &Path, to: &Path, json: bool) -> anyhow::Result<()> {
    let draft = Draft::create(config, contracts, to)?;
    let name = &draft.outline().name;
    let to = to.display();
    output::result(
        json,
        &json!({ "network": name, "draft": to.to_string(), "awaiting": draft.pending_members() }),
        format_args!(
            "Drafted network {name} in {to}. Pass the file from member to member. Each member runs:\n\n  \
             precinto --dir DIR network join {to} --member ID\n"
        ),
    );
    Ok(())
}

/// Joins a network, using a draft file or a welcome file.
pub fn join(file: &Path, options: &JoinOptions, dir: &Path, json: bool) -> anyhow::Result<()> {
    if welcome::is_welcome(file)? {
        ensure!(
            options.listen.is_none() && options.api.is_none(),
            "--listen and --api do not apply to a welcome: the node uses the addresses of its request"
        );
        ensure!(
            options.keys.root_key.is_none(),
            "--root-key and --admin-key do not apply to a welcome: they belong to the request"
        );
        let ready = welcome::join(file, options, dir)?;
        print_ready(&ready, "the member that sent the welcome", dir, json);
        return Ok(());
    }
    let mut draft = Draft::read(file)?;
    let join_status = draft.join(file, options, dir)?;
    let name = &draft.outline().name;
    let terms = describe_terms(draft.outline());
    let file = file.display();
    print_terms(&terms, json);
    if let Some(member) = &options.member {
        report_plaintext_keys(dir, member);
    }
    match join_status {
        JoinStatus::Unsigned => output::result(
            json,
            &json!({ "network": name, "awaiting": draft.pending_members(), "unsigned": true }),
            format_args!(
                "{}\nTake {file} to the machine with these keys, and run:\n\n  \
                 precinto network sign {file} --root-key KEY --admin-key KEY\n\n\
                 Then run this command again with the signed file.",
                describe_unsigned_entry(&draft)?
            ),
        ),
        JoinStatus::Awaiting(members) => output::result(
            json,
            &json!({ "network": name, "awaiting": members }),
            format_args!(
                "Your public keys are in {file}. Waiting for these members: {}.\n\
                 If you agree to the terms, pass the file on. When all members have joined, run this command again\n\
                 with the complete file.",
                members.join(", ")
            ),
        ),
        JoinStatus::Ready(ready) => {
            print_ready(&ready, "every other member", dir, json);
            if !json {
                output::line(format_args!(
                    "Members that joined earlier must run `precinto network join` again with this version of {file}."
                ));
            }
        }
    }
    Ok(())
}

/// Prints the locations of the member's plaintext root and admin keys. These keys are generated in
/// `dir` if the member does not specify `--root-key`.
fn report_plaintext_keys(dir: &Path, member: &str) {
    let files = plaintext_member_keys(dir, member);
    let has_passphrase = false;
    for file in &files {
        report_location(file, has_passphrase);
    }
    if !files.is_empty() {
        output::notice(format_args!(
            "Once `network join` prints the genesis hash, move each such file to offline storage"
        ));
    }
}

/// Signs a draft or a request with the root key and the admin key.
pub fn sign(file: &Path, [root, admin]: [&Path; 2], json: bool) -> anyhow::Result<()> {
    // Print the terms before opening the keys, so that the signer can read them before entering a
    // passphrase or PIN.
    let next_step = if Draft::is_draft_file(file)? {
        let mut draft = Draft::read(file)?;
        print_terms(&(describe_terms(draft.outline()) + &describe_unsigned_entry(&draft)?), json);
        draft.sign(file, [&MemberKey::open(root)?, &MemberKey::open(admin)?])?;
        "Take it back to your node's host, and run `precinto network join` again"
    } else {
        let mut request = Request::read_unsigned(file)?;
        print_terms(&describe_request(&request), json);
        request.sign(file, [&MemberKey::open(root)?, &MemberKey::open(admin)?])?;
        "Send it to a member"
    };
    output::result(
        json,
        &json!({ "signed": file }),
        format_args!("Signed {}. {next_step}", file.display()),
    );
    Ok(())
}

fn print_terms(terms: &str, json: bool) {
    match json {
        true => output::notice(format_args!("{terms}")),
        false => output::line(format_args!("{terms}")),
    }
}

/// Describes the draft entry that is not signed yet. The node's host and the machine with the keys
/// both print this text, so that the signer can compare the two.
fn describe_unsigned_entry(draft: &Draft) -> anyhow::Result<String> {
    let (member, nodes) = draft.unsigned()?;
    let nodes =
        nodes.iter().map(|(node, key)| format!("  node {node} with the identity key {key}\n"));
    Ok(format!(
        "The root and admin keys of {member} must sign these terms, and:\n{}",
        String::from_iter(nodes)
    ))
}

/// Describes the terms that a new member signs in its join request.
fn describe_request(request: &Request) -> String {
    let Action::AddMember(applicant) = request.action() else { return String::new() };
    let member = &applicant.member;
    let mut text = format!(
        "Your keys sign the request to join the network with genesis hash {}:\n  member {} ({}): {}\n",
        request.channel(),
        member.id.escape_debug(),
        member.country.escape_debug(),
        member.name.escape_debug()
    );
    for node in applicant.nodes.iter().map(|it| it.node()) {
        let addresses = node.addresses.join(", ");
        let key = KeyId::of(&node.identity_key);
        text += &format!(
            "  node {}: {} at {}, with the identity key {key}\n",
            node.id,
            node.role,
            addresses.escape_debug()
        );
    }
    text
}

/// Describes the terms that a member signs in a draft, and adds their digest. The text omits each
/// policy that equals this binary's default. The digest covers all policies, so members get the
/// same digest even if their binaries have different defaults.
fn describe_terms(outline: &Genesis) -> String {
    let whole = list_terms(outline, |_| BTreeMap::new());
    format!(
        "{}Other methods have this release's default policies (see the manifests of `precinto contract export`).\n\
         Digest of these terms: {}\n",
        list_terms(outline, embedded::default_policies),
        sha256(&[whole.as_bytes()])
    )
}

/// Lists the terms, except for the policies that `defaults_of` returns for a contract's name.
fn list_terms(outline: &Genesis, defaults_of: fn(&str) -> BTreeMap<String, String>) -> String {
    let mut text = format!(
        "Your root key signs these terms of network {} (protocol version {}):\n",
        outline.name, outline.version
    );
    for member in &outline.members {
        text += &format!("  member {} ({}): {}\n", member.id, member.country, member.name);
    }
    for node in &outline.nodes {
        let addresses = node.addresses.join(", ");
        text += &format!("  node {} of {}: {} at {addresses}\n", node.id, node.member, node.role);
    }
    for contract in &outline.contracts {
        text += &format!("  contract {}: module {}\n", contract.name, contract.code_hash);
        text += &list_departures(contract, &defaults_of(&contract.name));
    }
    for parameter in &outline.parameters {
        text += &format!("  parameter {} = {}\n", parameter.name, parameter.value);
    }
    text
}

/// Lists the methods whose policies differ from `defaults`, and the methods of `defaults` that
/// `contract` omits.
fn list_departures(contract: &ContractEntry, defaults: &BTreeMap<String, String>) -> String {
    let mut text = String::new();
    for MethodPolicy { method, policy } in &contract.policies {
        if defaults.get(method) != Some(policy) {
            text += &format!("    {}: {}\n", method.escape_debug(), policy.escape_debug());
        }
    }
    for method in defaults.keys().filter(|it| contract.policy(it).is_none()) {
        text += &format!("    {method}: omitted, so it cannot be called\n");
    }
    text
}

fn print_ready(ready: &ReadyNodes, compare_with: &str, dir: &Path, json: bool) {
    let ReadyNodes { network, channel, fingerprint, nodes } = ready;
    let run = |node: &u64| format!("  precinto node run {}\n", node_dir(dir, *node).display());
    let commands: String = nodes.iter().map(run).collect();
    output::result(
        json,
        &json!({
            "network": network,
            "awaiting": [],
            "channel": channel.to_hex(),
            "lookup_key_fingerprint": fingerprint.to_hex(),
            "nodes": nodes,
        }),
        format_args!(
            "Joined network {network}.\n\n  Genesis hash:           {channel}\n  Lookup key fingerprint: {fingerprint}\n\n\
             Compare both values with {compare_with}, for example by telephone, before you start a node.\n\n{commands}"
        ),
    );
}

/// Creates a request to join.
pub fn request(options: &RequestOptions, dir: &Path, to: &Path, json: bool) -> anyhow::Result<()> {
    let request = Request::create(options, dir, to)?;
    report_plaintext_keys(dir, &options.member);
    let channel = request.channel();
    let action = request.action();
    // Select the key that signs the whole request. Its signature covers all other keys, so members
    // need to confirm only this key's id before they vote.
    let (key_kind, key) = match &action {
        Action::AddMember(applicant) => ("root", &applicant.member.root_key),
        other => ("identity", &other.new_nodes()[0].request.successor.identity_key),
    };
    let key_id = KeyId::of(key).to_string();
    let member = &options.member;
    let node = options.node;
    let to = to.display();
    let mut signing_step = String::new();
    if request.is_unsigned() {
        print_terms(&describe_request(&request), json);
        signing_step = format!(
            "First run `precinto network sign {to} --root-key KEY --admin-key KEY` on the machine with these keys.\n"
        );
    }
    output::result(
        json,
        &json!({ "member": member, "node": node, "request": to.to_string(), "key_id": key_id, "unsigned": request.is_unsigned() }),
        format_args!(
            "Created the request for node {node} of {member} in {to}, for the network with genesis hash\n{channel}.\n\
             Before they vote, the members should confirm the id of your {key_kind} key with you:\n{key_id}.\n\
             {signing_step}Send the file to a member, which runs:\n\n  \
             precinto proposal new --add {to} --reason TEXT\n  \
             precinto network welcome {to} --output WELCOME   (once the proposal is enacted)\n\n\
             Then run `precinto --dir {} network join WELCOME`.",
            dir.display()
        ),
    );
    Ok(())
}

/// Creates the welcome file for a join request. Needs the directory of a node on this machine.
pub async fn welcome(file: &Path, to: &Path, args: &TargetArgs, json: bool) -> anyhow::Result<()> {
    ensure!(
        args.url.is_none(),
        "a welcome needs the lookup key in a node's directory: use --dir and --at instead of --url"
    );
    let request = Request::read(file)?;
    let client = Target::from_args(args)?.client()?;
    let nodes = node::registered_nodes(&client).await?;
    let contracts = client.configuration().await?.0.contracts;
    let registry = Registry { nodes, contracts, epoch: client.status().await?.epoch };
    let sponsor_dir = channel_dir(&args.dir, args.node()?, &args.channel);
    let ReadyNodes { channel, fingerprint, nodes, .. } =
        welcome::create(&request, &sponsor_dir, registry, to)?;
    let node = nodes[0];
    let to = to.display();
    output::result(
        json,
        &json!({
            "node": node,
            "welcome": to.to_string(),
            "channel": channel.to_hex(),
            "lookup_key_fingerprint": fingerprint.to_hex(),
        }),
        format_args!(
            "Created the welcome for node {node} in {to}. Its member runs `precinto network join {to}`, and compares\n\
             these values with you:\n\n  Genesis hash:           {channel}\n  Lookup key fingerprint: {fingerprint}\n"
        ),
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changed_added_and_omitted_policies_are_listed() {
        let defaults = ["changed", "gone", "same"].map(|it| (it.to_owned(), "owner".to_owned()));
        let policies = [("added", "owner"), ("changed", "anyone"), ("same", "owner")]
            .map(|(method, policy)| MethodPolicy { method: method.into(), policy: policy.into() });
        let contract = ContractEntry {
            id: 40,
            name: "quota".into(),
            version: 1,
            code_hash: sha256(&[b"code"]),
            policies: policies.into(),
        };
        assert_eq!(
            list_departures(&contract, &defaults.into()),
            "    added: owner\n    changed: anyone\n    gone: omitted, so it cannot be called\n"
        );
    }
}
