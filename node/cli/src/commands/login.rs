//! `precinto login` and `logout`. The session token is stored in the user's state directory, in one
//! file per node.

use std::{
    fs::{self, DirBuilder},
    io::{self, BufRead, Read},
    os::unix::fs::DirBuilderExt,
    path::PathBuf,
};

use anyhow::{Context, bail, ensure};
use precinto_client::Client;
use precinto_protocol::hash::sha256;
use precinto_server::keyfile;
use zeroize::Zeroizing;

use crate::{output, target::Target};

/// Longest line that is read as a password, in bytes.
const MAX_LINE_BYTES: u64 = 64 * 1024;

/// Arguments of `precinto login`.
#[derive(Debug, clap::Args)]
pub struct LoginArgs {
    /// Name of the account
    name: String,
    /// Read the password from standard input instead of prompting for it
    #[arg(long)]
    password_stdin: bool,
}

/// Returns the file with the session token for the node at `url`. It is in
/// `$XDG_STATE_HOME/precinto/sessions`, where `XDG_STATE_HOME` defaults to `~/.local/state`.
pub fn session_file(url: &str) -> anyhow::Result<PathBuf> {
    let state_dir = match std::env::var_os("XDG_STATE_HOME").filter(|path| !path.is_empty()) {
        Some(path) => PathBuf::from(path),
        None => {
            let home =
                std::env::var_os("HOME").context("neither XDG_STATE_HOME nor HOME is set")?;
            PathBuf::from(home).join(".local/state")
        }
    };
    let name = sha256(&[url.trim_end_matches('/').as_bytes()]).to_hex();
    Ok(state_dir.join("precinto/sessions").join(&name[..32]))
}

/// Logs in, and stores the session token.
pub async fn log_in(args: LoginArgs, target: &Target, json: bool) -> anyhow::Result<()> {
    let url = target.url();
    let client = target.apply_ca_file(Client::anonymous(url)?)?;
    let password =
        read_password(&format!("Password for {} at {url}", args.name), args.password_stdin)?;
    let session = client.log_in(&args.name, &password).await?;
    let file = session_file(url)?;
    if let Some(directory) = file.parent() {
        DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
    }
    if file.exists() {
        fs::remove_file(&file)?;
    }
    keyfile::write_new(&file, &session.token)?;
    let name = &session.who.name;
    let roles = session.who.roles.join(", ");
    let until = session.who.expires_ms.map(output::time).unwrap_or_default();
    output::result(
        json,
        &session.who,
        format_args!("Logged in at {url} as {name} ({roles}) until {until} UTC"),
    );
    Ok(())
}

/// Ends the session, and deletes its stored token.
pub async fn log_out(target: &Target, json: bool) -> anyhow::Result<()> {
    let file = session_file(target.url())?;
    if !file.exists() {
        bail!("not logged in at {}", target.url());
    }
    let token = keyfile::read(&file)?;
    let logout_result =
        target.apply_ca_file(Client::new(target.url(), &hex::encode(*token))?)?.log_out().await;
    fs::remove_file(&file)?;
    match logout_result {
        // The session has already expired.
        Err(error) if error.code() == Some("unauthorized") => {}
        other => other?,
    }
    let url = target.url();
    output::result(
        json,
        &serde_json::json!({ "logged_out": url }),
        format_args!("Logged out at {url}"),
    );
    Ok(())
}

/// Asks for a password without showing it, or reads a line of standard input.
pub fn read_password(prompt: &str, from_stdin: bool) -> anyhow::Result<Zeroizing<String>> {
    if !from_stdin {
        let typed = rpassword::prompt_password(format!("{prompt}: "));
        let typed = typed
            .context("cannot prompt for a password without a terminal: use --password-stdin")?;
        return Ok(Zeroizing::new(typed));
    }
    let mut line = Zeroizing::new(String::new());
    let length = io::stdin().lock().take(MAX_LINE_BYTES).read_line(&mut line)?;
    ensure!((length as u64) < MAX_LINE_BYTES, "the password has more than {MAX_LINE_BYTES} bytes");
    let password = line.strip_suffix('\n').unwrap_or(&line);
    Ok(Zeroizing::new(password.strip_suffix('\r').unwrap_or(password).to_owned()))
}

/// Reads a new password like [`read_password`]. On a terminal, prompts twice to catch typing
/// errors.
pub fn read_new_password(prompt: &str, from_stdin: bool) -> anyhow::Result<Zeroizing<String>> {
    let first = read_password(prompt, from_stdin)?;
    if !from_stdin && *read_password("Repeat the password", false)? != *first {
        bail!("the passwords do not match; nothing was changed");
    }
    Ok(first)
}
