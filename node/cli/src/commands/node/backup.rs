//! `precinto node backup`, `check-backup`, `archive`, `restore` and `prepare`.

use std::{num::NonZeroUsize, path::PathBuf};

use clap::Args;
use precinto_admin::setup::{
    backup::{self, BackupJob, Description, SavedLedger, Target, VaultCheck},
    successor::{self, NewNode, REQUEST_FILE, Successor},
};
use precinto_server::{key_source::KeySource, keyfile, node_config::MAIN_CHANNEL};
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::{exit::Failure, output};

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct BackupArgs {
    /// Node directory (contains node.toml); the node may be running
    node_dir: PathBuf,
    /// Backup file to create (mode 0600); an existing file is never overwritten
    #[arg(
        long = "output",
        short = 'o',
        alias = "to",
        value_name = "FILE",
        required_unless_present = "into",
        conflicts_with = "into"
    )]
    to: Option<PathBuf>,
    /// Create the backup in this directory, with the node's number and the time in its name
    #[arg(long, value_name = "DIR")]
    into: Option<PathBuf>,
    /// After a successful backup, keep only one backup per day in --into, for this many days. Also
    /// applies to backups of the member's retired nodes
    #[arg(long, value_name = "DAYS", conflicts_with = "to")]
    keep: Option<NonZeroUsize>,
    /// Read the backup back and decrypt every record, using temporary space in TMPDIR; needs no age
    /// secret key. Only a backup with --check and --ledger clears the backup-overdue problem
    #[arg(long)]
    check: bool,
    /// Encrypt the backup to this age public key (age1...); may be repeated
    #[arg(long, value_name = "KEY")]
    recipient: Vec<String>,
    /// Encrypt the backup to the age public keys in this file, one per line; may be repeated
    #[arg(long, value_name = "FILE")]
    recipients_file: Vec<PathBuf>,
    /// Include the ledger of every channel, with its history
    #[arg(long)]
    ledger: bool,
}

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct ArchiveArgs {
    #[command(flatten)]
    backup: FileArgs,
    /// Directory to create
    #[arg(long = "output", short = 'o', alias = "to", value_name = "DIR")]
    to: PathBuf,
}

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct CheckArgs {
    #[command(flatten)]
    backup: FileArgs,
    #[command(flatten)]
    keys: VaultKeyArgs,
    /// Directory for a temporary copy of the vaults and their keys; default: TMPDIR, or /tmp
    #[arg(long, value_name = "DIR")]
    scratch: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct VaultKeyArgs {
    /// Deprecated: use --key-source. File with a vault key that the node got from a variable or a
    /// program; may be repeated
    #[arg(long, value_name = "FILE", hide = crate::help::hides_deprecated())]
    vault_key: Vec<PathBuf>,
    /// Source of the key that encrypted the node's keys: "variable NAME" or "program PATH
    /// ARGUMENT..."; may be repeated
    #[arg(long, value_name = "SOURCE")]
    key_source: Vec<KeySource>,
}

impl VaultKeyArgs {
    pub(crate) fn read(&self) -> anyhow::Result<Vec<Zeroizing<[u8; 32]>>> {
        let fetched = self.key_source.iter().filter_map(|it| it.fetch().transpose());
        self.vault_key.iter().map(|it| keyfile::read(it)).chain(fetched).collect()
    }
}

#[derive(Debug, Args)]
struct FileArgs {
    /// Backup file created by `node backup`
    file: PathBuf,
    /// File with the age secret key that decrypts the backup
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
}

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct RestoreArgs {
    #[command(flatten)]
    backup: FileArgs,
    /// Directory for the new node
    #[arg(long = "output", short = 'o', alias = "to", value_name = "DIR")]
    to: PathBuf,
    /// Disable this account before the node starts; may be repeated
    #[arg(long, value_name = "NAME")]
    disable: Vec<String>,
    /// Source of the key that encrypted the old node's keys when the backup was made, if the new
    /// node has another key: "variable NAME" or "program PATH ARGUMENT..."
    #[arg(long, value_name = "SOURCE")]
    old_key_source: Option<KeySource>,
    #[command(flatten)]
    new: NewNode,
}

#[allow(missing_docs, reason = "a doc comment here would become the command's help")]
#[derive(Debug, Args)]
pub struct PrepareArgs {
    /// Directory for the new node
    new_dir: PathBuf,
    /// Directory of the old node; the node's data may be missing
    #[arg(long)]
    from: PathBuf,
    #[command(flatten)]
    new: NewNode,
}

/// Creates a backup.
pub fn backup(args: &BackupArgs, json: bool) -> anyhow::Result<()> {
    let recipients = backup::parse_recipients(&args.recipient, &args.recipients_file)?;
    let target = match (&args.to, &args.into) {
        (Some(file), _) => Target::File(file),
        (None, into) => Target::Directory(
            into.as_ref().expect("clap requires --output or --into"),
            args.keep.map(usize::from),
        ),
    };
    let is_encrypted = !recipients.is_empty();
    let scratch = std::env::temp_dir();
    let job = BackupJob {
        target,
        recipients,
        with_ledger: args.ledger,
        verification_dir: args.check.then_some(&scratch),
    };
    let (file, description, mut warnings) = job.run(&args.node_dir)?;
    if !is_encrypted {
        let exposure = match description.key_source {
            Some(_) => "It shows the accounts, the audit trail and any ledger",
            None => {
                "With the vault key, which it includes if the key is a file, the backup opens every private record"
            }
        };
        warnings.push(format!("the backup is not encrypted. {exposure}: use --recipient"));
    }
    let failure = missing_records_failure(&description);
    let node = description.node;
    let to = file.display().to_string();
    let check_note =
        if args.check && failure.is_none() { ", and read every record back" } else { "" };
    let mut fields = json_fields(&description, &to);
    fields["encrypted"] = json!(is_encrypted);
    fields["checked"] = json!(args.check);
    fields["warnings"] = json!(warnings);
    output::result(
        json,
        &fields,
        format_args!("Backed up node {node} to {to}{check_note}.\n{}", summary(&description)),
    );
    print_warnings(&warnings, json);
    failure.map_or(Ok(()), |it| Err(it.into()))
}

/// Returns a failure if the backup lacks some of the member's own records.
fn missing_records_failure(description: &Description) -> Option<Failure> {
    let shortfalls =
        Vec::from_iter(description.channels.iter().filter_map(|it| it.missing_records_warning()));
    let hint = "keep the earlier backups, which may have those records. `precinto exchange status` lists the records";
    (!shortfalls.is_empty())
        .then(|| Failure::failed("backup-incomplete", output::plain(&shortfalls.join("; ")), hint))
}

/// Verifies a backup.
pub fn check(args: &CheckArgs, json: bool) -> anyhow::Result<()> {
    let FileArgs { file, identity } = &args.backup;
    let scratch = args.scratch.clone().unwrap_or_else(std::env::temp_dir);
    let (description, vaults) =
        backup::check(file, identity.as_deref(), &args.keys.read()?, &scratch)?;
    let node = description.node;
    let file = file.display().to_string();
    let time = description.created_ms.map(|it| format!(", created {}", output::time(it)));
    let time = time.unwrap_or_default();
    let mut summary = summary(&description);
    let mut fields = json_fields(&description, &file);
    for (index, (channel, vault)) in description.channels.iter().zip(&vaults).enumerate() {
        fields["channels"][index]["records"] = json!(vault);
        let verdict = match vault {
            VaultCheck::Readable { documents } => format!("can be read (documents: {documents})"),
            VaultCheck::Unreadable { detail } => format!("CANNOT BE READ in full: {detail}"),
            VaultCheck::NotChecked { detail } => format!("were NOT CHECKED: {detail}"),
        };
        let line = format!("The private records of channel {} {verdict}", channel.name);
        summary += &format!("\n{}", output::plain(&line));
    }
    let failure = if vaults.iter().any(|it| matches!(it, VaultCheck::Unreadable { .. })) {
        let hint = "pass --key-source with the key that was in use when the backup was made, or run `precinto fsck` on the node and create a new backup";
        Some(Failure::failed(
            "vault-unreadable",
            format!("private records in {file} cannot be read"),
            hint,
        ))
    } else if vaults.iter().any(|it| matches!(it, VaultCheck::NotChecked { .. })) {
        let hint = "pass the key with --key-source SOURCE";
        Some(Failure::usage(
            "vault-not-checked",
            format!("private records in {file} were not checked"),
            hint,
        ))
    } else {
        missing_records_failure(&description)
    };
    let state = if failure.is_none() { "is an intact" } else { "matches its digests, and is a" };
    output::result(
        json,
        &fields,
        format_args!("{file} {state} backup of node {node}{time}.\n{summary}"),
    );
    failure.map_or(Ok(()), |it| Err(it.into()))
}

/// Extracts the ledger archive of a backup.
pub fn archive(args: &ArchiveArgs, json: bool) -> anyhow::Result<()> {
    let FileArgs { file, identity } = &args.backup;
    let description = backup::extract_archive(file, identity.as_deref(), &args.to)?;
    let mut fields = json_fields(&description, &file.display().to_string());
    let to = args.to.display();
    fields["archive"] = json!(to.to_string());
    output::result(
        json,
        &fields,
        format_args!(
            "Created the archive {to}:\n{}Verify it with a genesis that you trust: precinto audit --from {to} --genesis FILE \
             --output DIR",
            describe_ledgers(&description)
        ),
    );
    Ok(())
}

/// Returns one line for each ledger of a backup.
fn describe_ledgers(description: &Description) -> String {
    let lines = description.channels.iter().filter_map(|channel| {
        let SavedLedger { bytes, height, history_from } = channel.ledger.as_ref()?;
        let history = match history_from {
            0 => "from the genesis".to_owned(),
            first => format!("WITHOUT the blocks before height {first}"),
        };
        let name = output::plain(&channel.name);
        Some(format!(
            "  channel {name}: the ledger up to height {height} ({bytes} bytes), {history}\n"
        ))
    });
    lines.collect()
}

fn json_fields(description: &Description, file: &str) -> Value {
    json!({
        "node": description.node,
        "file": file,
        "format": description.format,
        "created_ms": description.created_ms,
        "channels": description.channels,
        "key_source": description.key_source,
    })
}

fn summary(description: &Description) -> String {
    if description.format == 1 {
        return "The backup has format 1: configuration, accounts and modules, but no private records".into();
    }
    let mut text =
        "Included: configuration, accounts, webhooks, the member store (if any), modules, audit trail, and\n".to_owned();
    for channel in &description.channels {
        text += &format!(
            "  channel {}: private records ({} bytes; attached files: {}), {} the vault key\n",
            output::plain(&channel.name),
            channel.vault_bytes,
            channel.vault_files,
            if channel.vault_key { "with" } else { "without" }
        );
    }
    let ledgers = describe_ledgers(description);
    let omitted = if ledgers.is_empty() { "the ledger (see --ledger), " } else { "" };
    let key_note = description.key_source.as_ref().map(|source| {
        format!("\nThe keys in the backup are encrypted: a restore needs the key that the source {} supplied when the backup was created", output::plain(source))
    });
    let key_note = key_note.unwrap_or_default();
    format!(
        "{text}{ledgers}Not included: {omitted}the node's signing keys, the member's root and admin keys, plaintext tokens{key_note}"
    )
}

/// Creates a node from a backup.
pub fn restore(args: &RestoreArgs, json: bool) -> anyhow::Result<()> {
    let FileArgs { file, identity } = &args.backup;
    let mut created = successor::restore(
        file,
        identity.as_deref(),
        args.old_key_source.as_ref(),
        &args.disable,
        &args.new,
        &args.to,
    )?;
    let time = created.backup_ms.map_or_else(|| "the time of the backup".into(), output::time);
    if let Some(enabled_accounts) = &created.enabled_accounts {
        created.warnings.push(format!(
            "accounts, passwords and tokens are as of {time}, so any that were disabled or revoked later work again, \
             unless another node of your member supplies those changes. \
             Enabled accounts: {}. To disable some before the node starts, remove {} and repeat the command with \
             --disable NAME",
            enabled_accounts.join(", "),
            args.to.display()
        ));
    }
    created.warnings.push(format!(
        "your member's other decisions are also as of {time}, unless another node of your member supplies the later ones. \
         Erased grounds of withholdings are readable again: repeat each later `precinto aeo erase-grounds`. Erased accounts, \
         ended lookouts, replaced secrets of webhooks, deleted spellings and mappings, removed entries of watch lists and \
         dismissed notices come back too"
    ));
    if created.backup_ms.is_some() {
        created.warnings.push(format!(
            "own records filed after {time} return from the member's other nodes, and from partners that hold them in full. \
             `precinto exchange status` lists the others as lost"
        ));
        created.warnings.push(format!(
            "the audit trail lacks the lines after {time}, and will record that gap. Keep any later files of the old node's \
             trail: the new node reuses their line numbers"
        ));
    }
    print(&created, &args.new, json);
    Ok(())
}

/// Creates a node from the old node's directory.
pub fn prepare(args: &PrepareArgs, json: bool) -> anyhow::Result<()> {
    print(&successor::prepare(&args.from, &args.new, &args.new_dir)?, &args.new, json);
    Ok(())
}

fn print(created: &Successor, new: &NewNode, json: bool) {
    let node = new.node;
    let replaces = created.replaces;
    let (_, node_dir) = &created.channels[0];
    let dir = node_dir.display();
    let mut replace_commands = String::new();
    let mut promote_commands = String::new();
    let mut channels = Vec::new();
    for (name, channel_dir) in &created.channels {
        let request = channel_dir.join(REQUEST_FILE).display().to_string();
        let channel_option =
            if name == MAIN_CHANNEL { String::new() } else { format!(" --channel {name}") };
        replace_commands += &format!(
            "  precinto{channel_option} node replace --request {request} --admin-key FILE\n"
        );
        promote_commands +=
            &format!("  precinto{channel_option} node promote {node} --admin-key FILE\n");
        channels.push(json!({ "name": name, "request": request }));
    }
    let fields = json!({
        "node": node,
        "replaces": replaces,
        "request": channels[0]["request"],
        "channels": channels,
        "backup_ms": created.backup_ms,
        "enabled_accounts": created.enabled_accounts,
        "warnings": created.warnings,
    });
    output::result(
        json,
        &fields,
        format_args!(
            "Created node {node} (the replacement for node {replaces}) in {dir}. Next, the member's admin runs, through \
             any running node (--at, or --url and --token-file):\n\n{replace_commands}\nThen start the node and, where the old \
             node was a voter, run:\n\n{promote_commands}\nIf half of the voters or more are lost, follow \"Recovering a network\" in LOST-NODES.md instead."
        ),
    );
    print_warnings(&created.warnings, json);
}

/// Prints warnings in text mode. The JSON result has them as a field.
fn print_warnings(warnings: &[String], json: bool) {
    for warning in warnings.iter().filter(|_| !json) {
        output::notice(format_args!("warning: {}", output::plain(warning)));
    }
}
