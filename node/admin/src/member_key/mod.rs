//! A key that a person holds for a member, such as the root key or an admin key.
//!
//! On the command line, such a key is specified as a file path or a PKCS#11 URI (see [`token`]). A
//! key file is either plaintext, or encrypted with a passphrase in the `age` format. If the secret
//! key is on another machine, the file contains only the public key.

mod key_pair;
mod raw_sign;
mod token;

use std::path::Path;

use age::{scrypt, secrecy::SecretString};
use anyhow::{Context, anyhow, bail, ensure};
use precinto_core::root_seal::RootKey;
use precinto_protocol::{
    governance::{Objection, code},
    keys::{PublicKey, Signature, SigningKey, verify_signature},
};
use precinto_server::{files, keyfile};
use zeroize::Zeroizing;

pub use self::token::MessageTooLong;
use self::token::{TokenKey, Uri};
use crate::{root::check_absent, setup::backup::create_private};

/// Environment variable that supplies the passphrase of key files, for use in scripts.
const PASSPHRASE_VARIABLE: &str = "PRECINTO_KEY_PASSPHRASE";

const MIN_PASSPHRASE_CHARS: usize = 12;

/// The cost of scrypt, as in the `age` program: 256 MiB and about a second.
const WORK_FACTOR: u8 = 18;

/// The highest scrypt cost that is accepted when a key file is decrypted. It needs 4 GiB of memory.
const MAX_WORK_FACTOR: u8 = 22;

const AGE_HEADER: &[u8] = b"age-encryption.org/";

/// Prefix of a public key's text. It distinguishes public from secret keys, so that a secret key is
/// not published by mistake.
const PUBLIC_KEY_PREFIX: &str = "ed25519-public:";

/// A key that can sign.
pub struct MemberKey {
    public: [u8; 32],
    location: KeyLocation,
    is_protected: bool,
}

enum KeyLocation {
    Memory(Box<SigningKey>),
    Token(TokenKey),
}

impl From<SigningKey> for MemberKey {
    fn from(key: SigningKey) -> MemberKey {
        let public = key.public().to_bytes();
        MemberKey { public, location: KeyLocation::Memory(Box::new(key)), is_protected: false }
    }
}

impl From<TokenKey> for MemberKey {
    fn from(key: TokenKey) -> MemberKey {
        MemberKey { public: key.public, location: KeyLocation::Token(key), is_protected: true }
    }
}

impl MemberKey {
    /// Opens a key, and asks for its passphrase or PIN.
    pub fn open(name: &Path) -> anyhow::Result<MemberKey> {
        match KeyArgument::open(name)? {
            KeyArgument::Secret(key) => Ok(key),
            KeyArgument::Public(_) => bail!(
                "{} has only the public key: run this command on the machine with the secret key",
                name.display()
            ),
        }
    }

    /// Generates a key. A hardware token stores the key immediately; a key file is written later,
    /// by [`MemberKey::store`].
    pub fn generate(name: &Path) -> anyhow::Result<MemberKey> {
        if let Some(uri) = uri(name) {
            let key = Uri::parse(uri).and_then(|it| it.generate());
            return Ok(key
                .with_context(|| format!("cannot create the key {}", display_name(name)))?
                .into());
        }
        // Refuse a name that looks like a mistyped URI. Otherwise the key would be written to a
        // plaintext file, while its owner believes that it is in a token.
        ensure!(
            !name.as_os_str().as_encoded_bytes().contains(&b'='),
            "a key file's name must not contain `=`; the URI of a token begins with `pkcs11:`"
        );
        check_absent(name)?;
        Ok(SigningKey::from_seed(&Zeroizing::new(keyfile::random())).into())
    }

    /// Writes the key to a new file, unless a token holds it.
    pub fn store(&self, file: &Path, with_passphrase: bool) -> anyhow::Result<()> {
        let KeyLocation::Memory(key) = &self.location else { return Ok(()) };
        if !with_passphrase {
            return keyfile::create(file, &key.seed());
        }
        let mut recipient = scrypt::Recipient::new(new_passphrase(file)?);
        recipient.set_work_factor(WORK_FACTOR);
        let text = Zeroizing::new(hex::encode(key.seed()) + "\n");
        create_private(
            file,
            &age::encrypt(&recipient, text.as_bytes()).map_err(|error| anyhow!("{error}"))?,
        )
    }

    /// Returns the public key.
    pub fn public(&self) -> [u8; 32] {
        self.public
    }

    /// Whether the key came from a token, or from a file with a passphrase.
    pub fn is_protected(&self) -> bool {
        self.is_protected
    }

    /// Signs a message.
    pub fn sign(&self, message: &[u8]) -> anyhow::Result<Signature> {
        let signature = match &self.location {
            KeyLocation::Memory(key) => key.sign(message),
            KeyLocation::Token(key) => key.sign(message).context("the token did not sign")?,
        };
        ensure!(
            verify_signature(&self.public, message, &signature),
            "the signature does not fit the public key: the token has two objects of different keys under this name"
        );
        Ok(signature)
    }
}

impl RootKey for MemberKey {
    fn public_key(&self) -> [u8; 32] {
        self.public
    }

    fn signature(&self, message: &[u8]) -> Result<Signature, Objection> {
        self.sign(message).map_err(|error| Objection {
            code: code::BAD_ROOT_SIGNATURE,
            message: format!("{error:#}"),
        })
    }
}

/// The value of a command-line option that accepts either a secret key or a public key.
pub enum KeyArgument {
    /// A key that can sign on this machine.
    Secret(MemberKey),
    /// A public key whose secret key is on another machine.
    Public([u8; 32]),
}

impl KeyArgument {
    /// Opens a key or reads a public key.
    pub fn open(name: &Path) -> anyhow::Result<KeyArgument> {
        if let Some(uri) = uri(name) {
            let key = Uri::parse(uri).and_then(|it| it.open());
            let key = key.with_context(|| format!("cannot open the key {}", display_name(name)))?;
            return Ok(KeyArgument::Secret(key.into()));
        }
        let file = name.display();
        let bytes =
            files::read_small(name).with_context(|| format!("cannot read the key file {file}"))?;
        let bytes = Zeroizing::new(bytes);
        ensure!(
            !bytes.is_empty(),
            "{file} is empty: `precinto key show KEY` prints a public file again, on the machine with the key"
        );
        if bytes.starts_with(AGE_HEADER) {
            let key = decrypt(&bytes, name)
                .with_context(|| format!("cannot open the key file {file}"))?;
            return Ok(KeyArgument::Secret(MemberKey { is_protected: true, ..key.into() }));
        }
        let Some(digits) = bytes.strip_prefix(PUBLIC_KEY_PREFIX.as_bytes()) else {
            return Ok(KeyArgument::Secret(keyfile::read_signing_key(name)?.into()));
        };
        let mut key = [0; 32];
        ensure!(
            hex::decode_to_slice(digits.trim_ascii(), &mut key).is_ok()
                && PublicKey::from_bytes(&key).is_ok(),
            "{file} has no valid public key"
        );
        Ok(KeyArgument::Public(key))
    }

    /// Returns the secret key, if it is on this machine.
    pub fn secret(&self) -> Option<&MemberKey> {
        match self {
            KeyArgument::Secret(key) => Some(key),
            KeyArgument::Public(_) => None,
        }
    }

    /// Returns the public key.
    pub fn public(&self) -> [u8; 32] {
        match self {
            KeyArgument::Secret(key) => key.public,
            KeyArgument::Public(key) => *key,
        }
    }
}

/// Returns the text of a public key's file.
pub fn public_text(key: &[u8; 32]) -> String {
    format!("{PUBLIC_KEY_PREFIX}{}", hex::encode(key))
}

/// Whether `name` is the URI of a key in a hardware token.
pub fn is_in_token(name: &Path) -> bool {
    uri(name).is_some()
}

/// Returns a key's name for messages, without the parts of a URI that may hold the PIN.
pub fn display_name(name: &Path) -> String {
    match uri(name) {
        Some(uri) => {
            let path = uri.split('?').next().unwrap_or_default().split(';');
            format!("pkcs11:{}", Vec::from_iter(path.filter(|it| !it.contains("pin-"))).join(";"))
        }
        None => name.display().to_string(),
    }
}

/// Returns the text after `pkcs11:`, or `None` if `name` is not a PKCS#11 URI.
fn uri(name: &Path) -> Option<&str> {
    name.to_str()?.strip_prefix("pkcs11:")
}

fn decrypt(bytes: &[u8], file: &Path) -> anyhow::Result<SigningKey> {
    let passphrase =
        read_secret(&format!("Passphrase of {}", file.display()), PASSPHRASE_VARIABLE)?;
    let mut identity = scrypt::Identity::new(passphrase.as_str().into());
    identity.set_max_work_factor(MAX_WORK_FACTOR);
    let text = age::decrypt(&identity, bytes).map_err(|error| {
        anyhow!("the passphrase is wrong, or the file is damaged or has no passphrase ({error})")
    })?;
    Ok(SigningKey::from_seed(&*keyfile::parse(&String::from_utf8_lossy(&Zeroizing::new(text)))?))
}

fn new_passphrase(file: &Path) -> anyhow::Result<SecretString> {
    let passphrase =
        read_secret(&format!("New passphrase of {}", file.display()), PASSPHRASE_VARIABLE)?;
    ensure!(
        passphrase.chars().count() >= MIN_PASSPHRASE_CHARS,
        "a passphrase needs at least {MIN_PASSPHRASE_CHARS} characters"
    );
    ensure!(
        read_secret("Repeat the passphrase", PASSPHRASE_VARIABLE)? == passphrase,
        "the passphrases do not match"
    );
    Ok(passphrase.as_str().into())
}

/// Reads a secret from an environment variable, or prompts on the terminal if the variable is not
/// set.
fn read_secret(prompt: &str, variable: &str) -> anyhow::Result<Zeroizing<String>> {
    let secret =
        std::env::var(variable).or_else(|_| rpassword::prompt_password(format!("{prompt}: ")));
    Ok(Zeroizing::new(
        secret.with_context(|| format!("there is no terminal to ask on: set {variable}"))?,
    ))
}
