//! `precinto user`: a member's accounts.

use std::path::PathBuf;

use anyhow::Context;
use clap::{Args, Subcommand};
use precinto_client::{Client, Request, types::User};
use precinto_protocol::{aeo::Date, identity::Role};
use precinto_server::keyfile;
use precinto_wire::additions;
use serde_json::Value;

use super::login::{read_new_password, read_password};
use crate::{
    exit::Failure,
    input,
    output::{
        self, Table,
        received::{Receive, Received},
    },
    target::Target,
    unconfirmed::{self, Change},
};

/// Maximum size of an exported account. A real file is several times smaller.
const MAX_EXPORTED_ACCOUNT_BYTES: usize = 64 * 1024;

/// The subcommands of `precinto user`.
#[derive(Debug, Subcommand)]
pub enum UserCommand {
    /// List all accounts
    List,
    /// Add an account
    Add {
        /// Name of the account: letters, digits, dots, hyphens and underscores
        name: String,
        /// Roles of the account, separated by commas: admin, officer, supervisor, inspector,
        /// annotator, analyst, auditor
        #[arg(long, value_delimiter = ',', required = true)]
        roles: Vec<String>,
        /// Create the account without a password, for use with tokens only
        #[arg(long, conflicts_with = "password_stdin")]
        no_password: bool,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        from: PasswordInput,
    },
    /// Replace the roles of an account
    SetRoles {
        /// Name of the account
        name: String,
        /// Complete list of roles, separated by commas; all other roles are removed
        #[arg(value_delimiter = ',', required = true)]
        roles: Vec<String>,
    },
    /// Disable an account and end its sessions
    Disable {
        /// Name of the account
        name: String,
        /// Also erase the account, its credentials and its watch lists permanently. The audit trail
        /// keeps the name, which cannot be used again
        #[arg(long)]
        erase: bool,
    },
    /// Enable a disabled account
    Enable {
        /// Name of the account
        name: String,
    },
    /// Set your own password or, as an admin, the password of another account
    Passwd {
        /// Name of the account; default: your own account
        name: Option<String>,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        from: PasswordInput,
    },
    /// Share accounts with your member's other nodes. Use this for accounts that were created with
    /// the node, such as `officer`, or before release 0.6. This node's version of an account
    /// replaces the other nodes' versions, including the password and the tokens
    Share {
        /// Names of the accounts
        #[arg(required = true, value_name = "NAME")]
        names: Vec<String>,
    },
    /// Deprecated: use `user share`. Write a copy of an application's account for a node of
    /// release 0.5
    #[command(hide = crate::help::hides_deprecated())]
    Export {
        /// Name of the account
        name: String,
        /// File to create. It contains no token, but it links the account to its pseudonyms, so
        /// delete it after the import
        #[arg(long, short, value_name = "FILE")]
        output: PathBuf,
    },
    /// Deprecated: use `user share`. Add an account that `user export` wrote, or replace the roles
    /// and tokens of an earlier copy
    #[command(hide = crate::help::hides_deprecated())]
    Import {
        /// File of the copy; - for standard input
        file: PathBuf,
    },
    /// Manage API tokens for applications
    #[command(subcommand)]
    Token(TokenCommand),
}

/// The subcommands of `precinto user token`.
#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create a token and print it; the token is shown only once
    Add {
        /// Name of the account
        user: String,
        /// Name of the token
        name: String,
        /// Roles of the token, separated by commas; must be among the account's roles
        #[arg(long, value_delimiter = ',', required_unless_present_any = ["restore", "monitoring"])]
        roles: Vec<String>,
        /// Create a token for a partner's `node replace` and `node promote`, without roles or
        /// access to data
        #[arg(long, conflicts_with = "roles")]
        restore: bool,
        /// Create a token for a monitoring system, which reads only the node's metrics, status and
        /// problems
        #[arg(long, conflicts_with_all = ["roles", "restore"])]
        monitoring: bool,
        /// Number of days for which the token is valid; default: no expiry, or 1 with --restore
        #[arg(long)]
        days: Option<u32>,
    },
    /// Revoke a token
    Revoke {
        /// Name of the account
        user: String,
        /// Name of the token
        name: String,
    },
}

/// The option that selects how passwords are read.
#[derive(Debug, Args)]
pub struct PasswordInput {
    /// Read passwords from standard input, one per line, instead of prompting for them
    #[arg(long)]
    password_stdin: bool,
}

/// Runs a `user` subcommand.
pub async fn run(command: UserCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    let change = match &command {
        UserCommand::Token(TokenCommand::Revoke { .. }) => Change::TokenRevoked,
        UserCommand::Disable { .. } => Change::AccountDisabled,
        _ => Change::Other,
    };
    unconfirmed::set_change(change);
    let is_enabling = matches!(command, UserCommand::Enable { .. });
    let user: Received<User> = match command {
        UserCommand::List => {
            let response = client.users().keep_json().await?;
            return print_users(&response.part("users", |it| it.users.clone()), json);
        }
        UserCommand::Add { name, roles, no_password, from: password_input } => {
            let password = match no_password {
                true => None,
                false => Some(read_new_password(
                    &format!("Password for {name}"),
                    password_input.password_stdin,
                )?),
            };
            client
                .add_user(&name, &roles, password.as_ref().map(|p| p.as_str()))
                .keep_json()
                .await?
        }
        UserCommand::SetRoles { name, roles } => {
            client.set_user_roles(&name, &roles).keep_json().await?
        }
        UserCommand::Disable { name, erase: true } => return erase(&client, &name, json).await,
        UserCommand::Disable { name, .. } => {
            client.set_user_disabled(&name, true).keep_json().await?
        }
        UserCommand::Enable { name } => client.set_user_disabled(&name, false).keep_json().await?,
        UserCommand::Passwd { name: Some(name), from: password_input } => {
            let password =
                read_new_password(&format!("Password for {name}"), password_input.password_stdin)?;
            client.reset_user_password(&name, &password).keep_json().await?
        }
        UserCommand::Passwd { name: None, from: password_input } => {
            let current = read_password("Current password", password_input.password_stdin)?;
            let new = read_new_password("New password", password_input.password_stdin)?;
            client.change_password(&current, &new).await?;
            let text = format_args!("Password changed; your other sessions have ended");
            output::result(json, &serde_json::json!({ "password_changed": true }), text);
            return Ok(());
        }
        UserCommand::Share { names } => {
            let mut users = Received::<Vec<User>>::empty_list();
            for (index, name) in names.iter().enumerate() {
                let path = ["v1", "users", name.as_str(), "share"];
                let result = client.call(Request::Post(&()), &path, &()).keep_json().await;
                if result.is_err() && index > 0 {
                    output::notice(format_args!("Shared only {}", names[..index].join(", ")));
                }
                users.push(result?);
                output::notice(format_args!(
                    "note: if another node has an account {name} of its own, this version replaces it: that account's password and tokens stop working. \
                     Every token of this version works at every node, so revoke here any that you revoked only at a node of release 0.5"
                ));
                if name.parse::<Role>().is_ok() {
                    output::notice(format_args!(
                        "warning: the file tokens/{name} of each other node stops working. Replace it with this node's file"
                    ));
                }
            }
            return print_users(&users, json);
        }
        UserCommand::Export { name, output: file } => {
            output::notice(format_args!(
                "warning: `user export` is deprecated. Use `precinto user share`, unless the other node runs release 0.5"
            ));
            let path = ["v1", "users", &name, "export"];
            let exported_account: Value = client.call(Request::Post(&()), &path, &()).await?;
            keyfile::write_new(&file, &exported_account.to_string())?;
            let text = format_args!(
                "Wrote {0}. At the other node, run: precinto user import {0}",
                file.display()
            );
            output::result(json, &serde_json::json!({ "file": file }), text);
            return Ok(());
        }
        UserCommand::Import { file } => {
            let exported_account: Value =
                serde_json::from_slice(&input::read_all(&file, MAX_EXPORTED_ACCOUNT_BYTES)?)
                    .with_context(|| format!("{} is not a copy of an account", file.display()))?;
            client
                .call(Request::Post(&exported_account), &["v1", "user-copies"], &())
                .keep_json()
                .await?
        }
        UserCommand::Token(TokenCommand::Add { user, name, roles, restore, monitoring, days }) => {
            let created = match restore {
                true => {
                    client.add_restore_token(&user, &name, days.unwrap_or(1)).keep_json().await?
                }
                false if monitoring => {
                    let body = serde_json::json!({ "name": name, "roles": [], "days": days, "monitoring": true });
                    client
                        .call(Request::Post(&body), &["v1", "users", &user, "tokens"], &())
                        .keep_json()
                        .await?
                }
                false => client.add_user_token(&user, &name, &roles, days).keep_json().await?,
            };
            if json {
                output::json(&created);
            } else {
                output::line(format_args!("{}", created.token));
            }
            if created.decode::<additions::NewToken>()?.unshared {
                unconfirmed::set_change(Change::Unshared);
                // A token created with `--restore` or `--monitoring` needs no warning, because it
                // is meant for one node anyway.
                if !restore && !monitoring {
                    warn_of_unshared_account(&user, "the token works only at this node");
                }
            }
            return Ok(());
        }
        UserCommand::Token(TokenCommand::Revoke { user, name }) => {
            client.revoke_user_token(&user, &name).keep_json().await?
        }
    };
    // An account is *unshared* if this node does not share it with the member's other nodes. Warn
    // that a change of such an account stays at this node. The revocation of a token needs no such
    // warning, because it always reaches the other nodes.
    if change != Change::TokenRevoked && user.decode::<additions::User>()?.unshared {
        // A command normally warns of each node that has not stored the command's change yet.
        // `Change::Unshared` turns that warning off. Keep the warning for disabling and enabling,
        // because these changes do reach the copies that `user export` made at other nodes.
        if change != Change::AccountDisabled && !is_enabling {
            unconfirmed::set_change(Change::Unshared);
        }
        let consequence = match change {
            Change::AccountDisabled => {
                "only copies made with `user export` are disabled with it: a separately created account of that name still works at another node"
            }
            _ if is_enabling => "only copies made with `user export` are enabled with it",
            _ => "the change applies only at this node",
        };
        warn_of_unshared_account(&user.name, consequence);
    }
    let mut users = Received::empty_list();
    users.push(user);
    print_users(&users, json)
}

async fn erase(client: &Client, name: &str, json: bool) -> anyhow::Result<()> {
    let path = ["v1", "users", name, "disable"];
    let user: Value = client.call(Request::Post(&()), &path, &[("erase", true)]).await?;
    // An earlier release ignores the parameter.
    let message = format!("account {name} is disabled, but this node is too old to erase it");
    anyhow::ensure!(
        user["erased"] == true,
        Failure::failed("node-outdated", message, "upgrade the node")
    );
    let text = format_args!("Erased the account {name}, with its credentials and its watch lists");
    output::result(json, &user, text);
    output::notice(format_args!(
        "note: the audit trail and earlier backups keep the name. So do the lookouts, spellings, mappings and \
         handled results that the account saved, while they last"
    ));
    Ok(())
}

fn warn_of_unshared_account(name: &str, consequence: &str) {
    let advice = match name {
        "admin" => "Each node keeps its own account admin".to_owned(),
        _ => format!("To use this version at all nodes, run: precinto user share {name}"),
    };
    output::notice(format_args!("warning: account {name} is unshared, so {consequence}. {advice}"));
}

fn print_users(users: &Received<Vec<User>>, json: bool) -> anyhow::Result<()> {
    if json {
        output::json(users);
        return Ok(());
    }
    let mut table = Table::new(["NAME", "ROLES", "STATUS", "PASSWORD", "TOKENS", "LAST USE (UTC)"]);
    let extra_fields: Vec<additions::User> = users.decode()?;
    for (user, extra_fields) in users.iter().zip(extra_fields) {
        let tokens: Vec<_> = user.tokens.iter().map(|token| token.name.as_str()).collect();
        let status = if user.disabled { "disabled" } else { "enabled" };
        table.row([
            user.name.clone(),
            user.roles.join(", "),
            if extra_fields.unshared { format!("{status}, unshared") } else { status.to_owned() },
            match user.has_password {
                true => "yes",
                false if extra_fields.sso => "sso",
                false => "no",
            }
            .to_owned(),
            tokens.join(", "),
            extra_fields
                .last_used_ms
                .map_or_else(|| "none recorded".into(), |it| Date::of_ms(it).to_string()),
        ]);
    }
    output::table(&table);
    Ok(())
}
