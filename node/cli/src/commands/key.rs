//! `precinto key`: creates and shows a member's keys. It runs on the machine that holds them.

use std::path::{Path, PathBuf};

use anyhow::ensure;
use clap::Subcommand;
use precinto_admin::{
    member_key::{self, KeyArgument, MemberKey},
    root::check_absent,
};
use precinto_protocol::identity::KeyId;
use serde_json::json;

use crate::output;

/// The subcommands of `precinto key`.
#[derive(Debug, Subcommand)]
pub enum KeyCommand {
    /// Create a root, admin or staff key in a file or in a hardware token, and print the content of
    /// its public key file
    Create {
        /// Key file to create, or a PKCS#11 URI such as 'pkcs11:token=customs;object=root'
        key: PathBuf,
        /// Encrypt the file with a passphrase, from the terminal or from PRECINTO_KEY_PASSPHRASE
        #[arg(long)]
        passphrase: bool,
        /// Copy the key from this file instead of generating one, to add or change its passphrase
        #[arg(long, value_name = "FILE", requires = "passphrase")]
        from: Option<PathBuf>,
    },
    /// Print the content of a key's public key file
    Show {
        /// Key file or PKCS#11 URI
        key: PathBuf,
    },
}

/// Reports where a new key is stored, and whether it is protected.
pub(super) fn report_location(name: &Path, has_passphrase: bool) {
    let location = match (member_key::is_in_token(name), has_passphrase) {
        (true, _) => "in the token",
        (_, true) => "in a file with a passphrase",
        _ => "in a PLAINTEXT file",
    };
    output::notice(format_args!("The key is {location}: {}", member_key::display_name(name)));
}

/// Runs the command.
pub fn run(command: KeyCommand, json: bool) -> anyhow::Result<()> {
    let public = match command {
        KeyCommand::Create { key: name, passphrase, from } => {
            ensure!(
                !(passphrase && from.iter().chain([&name]).any(|it| member_key::is_in_token(it))),
                "--passphrase and --from apply only to files: a token has a PIN, and its keys cannot be copied"
            );
            let key = match &from {
                Some(from) => check_absent(&name).and_then(|()| MemberKey::open(from))?,
                None => MemberKey::generate(&name)?,
            };
            key.store(&name, passphrase)?;
            report_location(&name, passphrase);
            if let Some(from) = from {
                output::notice(format_args!("Delete {}, which is unchanged", from.display()));
            }
            key.public()
        }
        KeyCommand::Show { key } => KeyArgument::open(&key)?.public(),
    };
    let text = member_key::public_text(&public);
    let key_id = KeyId::of(&public).to_string();
    output::result(
        json,
        &json!({ "public_key": hex::encode(public), "key_id": key_id }),
        format_args!("{text}"),
    );
    if !json {
        output::notice(format_args!("Key id: {key_id}"));
    }
    Ok(())
}
