//! Named accounts of the demo data, and the file with their passwords.

use std::{
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::Context;
use futures::future::try_join_all;
use precinto_client::Client;
use precinto_protocol::registry::Node;
use precinto_server::keyfile;
use serde::{Deserialize, Serialize};

use crate::target::Target;

const ROLES: [&str; 7] =
    ["officer", "supervisor", "inspector", "analyst", "annotator", "auditor", "admin"];

/// Returns the account names of a member, in the order of [`ROLES`].
#[rustfmt::skip]
fn account_names(member: &str) -> [&'static str; 7] {
    match member.get(..2) {
        Some("uy") => ["ana.perez", "martin.sosa", "lucia.cabrera", "diego.olivera", "paula.techera", "jorge.viera", "ines.acosta"],
        Some("br") => ["joao.silva", "marcia.costa", "rafael.lima", "camila.rocha", "tiago.alves", "helena.dias", "bruno.melo"],
        Some("pe") => ["rosa.quispe", "luis.huaman", "carmen.flores", "cesar.mamani", "elena.chavez", "raul.vargas", "nora.salazar"],
        Some("cl") => ["pablo.rojas", "javiera.soto", "felipe.araya", "isidora.tapia", "matias.reyes", "paz.fuentes", "hugo.vera"],
        _ => ["maria.gomez", "carlos.ruiz", "sofia.torres", "andres.mora", "laura.castro", "pedro.ortiz", "julia.ramos"],
    }
}

/// An entry of the logins file.
#[derive(Serialize, Deserialize)]
pub struct Login {
    /// Id of the account's member.
    pub member: String,
    /// Address of the node that has the account.
    pub url: String,
    /// Account name.
    pub name: String,
    /// Password in plaintext.
    pub password: String,
    /// Roles of the account.
    pub roles: Vec<String>,
}

/// A member's demo accounts, and a logged-in client for each role.
pub(super) struct Staff {
    pub(super) logins: Vec<Login>,
    pub(super) officer: Client,
    pub(super) supervisor: Client,
    pub(super) inspector: Client,
    pub(super) analyst: Client,
    pub(super) annotator: Client,
    auditor: Client,
    admin: Client,
    /// The node's built-in accounts, which the CLI uses.
    built_in: Vec<Client>,
}

impl Staff {
    /// Creates one account for each role at a node.
    pub(super) async fn create(dir: &Path, node: &Node) -> anyhow::Result<Staff> {
        let target = Target::for_account(dir, node.id, "admin")?;
        let admin = target.client()?;
        let url = target.url();
        let login = |(name, role): (&str, &str)| Login {
            member: node.member.clone(),
            url: url.into(),
            name: name.into(),
            password: generate_password(),
            roles: vec![role.into()],
        };
        let logins = Vec::from_iter(account_names(&node.member).into_iter().zip(ROLES).map(login));
        for Login { name, password, roles, .. } in &logins {
            admin.add_user(name, roles, Some(password)).await?;
        }
        let session = async |role: &str| {
            let login = logins
                .iter()
                .find(|it| it.roles == [role])
                .expect("an account was created for every role");
            let session = Client::anonymous(url)?.log_in(&login.name, &login.password).await?;
            Client::new(url, &session.token)
        };
        let built_in = |role: &str| Target::for_account(dir, node.id, role)?.client();
        Ok(Staff {
            officer: session("officer").await?,
            supervisor: session("supervisor").await?,
            inspector: session("inspector").await?,
            analyst: session("analyst").await?,
            annotator: session("annotator").await?,
            auditor: session("auditor").await?,
            admin: session("admin").await?,
            built_in: ROLES.into_iter().map(built_in).collect::<anyhow::Result<_>>()?,
            logins,
        })
    }

    fn sessions(&self) -> [&Client; 7] {
        let Staff { officer, supervisor, inspector, analyst, annotator, auditor, admin, .. } = self;
        [officer, supervisor, inspector, analyst, annotator, auditor, admin]
    }

    /// Returns a client for each named account and each built-in account.
    pub(super) fn accounts(&self) -> impl Iterator<Item = &Client> {
        self.sessions().into_iter().chain(&self.built_in)
    }

    /// Ends the sessions.
    pub(super) async fn log_out(&self) -> anyhow::Result<()> {
        try_join_all(self.sessions().map(Client::log_out)).await?;
        Ok(())
    }
}

/// Generates a pronounceable password of 54 random bits, such as `bakemo-tisila-renopi`.
fn generate_password() -> String {
    let syllable = |byte: &u8| {
        let consonant = usize::from(byte % 16);
        let vowel = usize::from(byte / 64);
        [b"bcdfgjklmnprstvz"[consonant], b"aeio"[vowel]].map(char::from)
    };
    let word = |bytes: &[u8]| bytes.iter().flat_map(syllable).collect::<String>();
    keyfile::random::<9>().chunks(3).map(word).collect::<Vec<_>>().join("-")
}

/// Returns the path of the logins file of a network.
pub fn file_path(network: &Path) -> PathBuf {
    network.join("samples/logins.json")
}

/// Writes the logins file, readable by its owner only.
pub(super) fn write<'a>(
    network: &Path,
    logins: impl Iterator<Item = &'a Login>,
) -> anyhow::Result<()> {
    keyfile::write_new(&file_path(network), &serde_json::to_string_pretty(&Vec::from_iter(logins))?)
}

/// Reads the logins file. A network without samples has no logins.
///
/// # Errors
/// If the file exists and is unreadable or invalid.
pub fn read(network: &Path) -> anyhow::Result<Vec<Login>> {
    let path = file_path(network);
    let error_context = || format!("failed to read {}", path.display());
    match fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        text => {
            serde_json::from_slice(&text.with_context(error_context)?).with_context(error_context)
        }
    }
}
