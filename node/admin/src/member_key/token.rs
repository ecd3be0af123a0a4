//! Ed25519 keys in a hardware token, named by a PKCS#11 URI (RFC 7512).

use std::{
    collections::{BTreeMap, btree_map::Entry},
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, bail, ensure};
use cryptoki::{
    context::{CInitializeArgs, CInitializeFlags, Pkcs11},
    error::{Error, RvError},
    mechanism::{
        Mechanism,
        eddsa::{EddsaParams, EddsaSignatureScheme},
    },
    object::{Attribute, AttributeType, ObjectClass, ObjectHandle},
    session::{Session, SessionState, UserType},
    slot::{Slot, TokenInfo},
    types::AuthPin,
};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use precinto_protocol::keys::{PublicKey, Signature, verify_signature};
use precinto_server::{files, keyfile};
use zeroize::Zeroizing;

use super::{
    key_pair::{find_keys, find_public_key},
    raw_sign::finish_signature,
};

/// Environment variable that supplies the path of the PKCS#11 module, if the URI has no
/// `module-path`.
const MODULE_VARIABLE: &str = "PRECINTO_PKCS11_MODULE";

/// Environment variable that supplies the PIN, for use in scripts.
const PIN_VARIABLE: &str = "PRECINTO_PKCS11_PIN";

const PATH_ATTRIBUTES: [&str; 7] =
    ["token", "serial", "manufacturer", "model", "object", "id", "type"];
const QUERY_ATTRIBUTES: [&str; 3] = ["module-path", "pin-source", "pin-value"];

/// The DER encoding of the object identifier of Ed25519 (RFC 8410).
const CURVE_IDENTIFIER: &[u8] = &[0x06, 0x03, 0x2b, 0x65, 0x70];

/// The DER encoding of the curve's name. PKCS#11 allows both forms, but a token may know only one.
const CURVE_NAME: &[u8] = b"\x13\x0cedwards25519";

/// The errors that a token may return if it does not accept [`CURVE_IDENTIFIER`]. Key generation
/// then tries [`CURVE_NAME`].
const CURVE_REFUSALS: [RvError; 4] = [
    RvError::CurveNotSupported,
    RvError::DomainParamsInvalid,
    RvError::AttributeValueInvalid,
    RvError::TemplateInconsistent,
];

/// The text that a private key signs to show that a public key belongs to it.
const PAIR_TEST: &[u8] = b"precinto/key-pair-test";

/// The longest message that a YubiHSM 2 signs with firmware before 2.4.
const SHORTEST_KNOWN_LIMIT: usize = 2019;

/// A token's refusal to sign a message of this many bytes.
#[derive(Debug, thiserror::Error)]
#[error("the message has {0} bytes, which is too long for the token")]
pub struct MessageTooLong(usize);

/// The loaded PKCS#11 modules (the tokens' driver libraries), by path. A process may initialize a
/// module only once.
static MODULES: Mutex<BTreeMap<String, Pkcs11>> = Mutex::new(BTreeMap::new());

/// A key in a token, with the session that is logged in.
pub(super) struct TokenKey {
    pub(super) public: [u8; 32],
    session: Session,
    private: ObjectHandle,
    uri: Uri,
}

impl TokenKey {
    pub(super) fn sign(&self, message: &[u8]) -> anyhow::Result<Signature> {
        let mechanism = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        let signature = if self.needs_pin_for_each_signature() {
            let token =
                self.uri.module()?.get_token_info(self.session.get_session_info()?.slot_id())?;
            let pin = self.uri.pin(&token)?;
            self.session.sign_init(&mechanism, self.private)?;
            authenticate(&self.session, UserType::ContextSpecific, pin.as_ref())?;
            finish_signature(&self.uri.module_path()?, &self.session, message)
        } else {
            self.session.sign(&mechanism, self.private, message).map_err(anyhow::Error::from)
        };
        let signature = signature.map_err(|error| explain_length(error, message.len()))?;
        signature.try_into().map_err(|_| anyhow!("the result is not an Ed25519 signature"))
    }

    fn needs_pin_for_each_signature(&self) -> bool {
        self.session
            .get_attributes(self.private, &[AttributeType::AlwaysAuthenticate])
            .is_ok_and(|it| it.contains(&Attribute::AlwaysAuthenticate(true)))
    }
}

/// Replaces a signing error with [`MessageTooLong`] if the message's `length` caused it.
fn explain_length(error: anyhow::Error, length: usize) -> anyhow::Error {
    let is_too_long = match error.downcast_ref() {
        Some(Error::Pkcs11(RvError::DataLenRange, _)) => true,
        // Yubico's library also returns these codes, depending on which buffer is too small.
        Some(Error::Pkcs11(RvError::BufferTooSmall | RvError::ArgumentsBad, _)) => {
            length > SHORTEST_KNOWN_LIMIT
        }
        _ => false,
    };
    if is_too_long { MessageTooLong(length).into() } else { error }
}

fn authenticate(session: &Session, user: UserType, pin: Option<&AuthPin>) -> anyhow::Result<()> {
    match session.login(user, pin) {
        Err(Error::Pkcs11(RvError::PinIncorrect | RvError::PinLenRange, _)) => {
            bail!("the PIN is wrong; a token locks itself after a few wrong PINs")
        }
        result => result.context("the token refused the login"),
    }
}

/// The attributes of a URI, decoded.
#[derive(Clone)]
pub(super) struct Uri {
    attributes: BTreeMap<&'static str, Vec<u8>>,
}

impl Uri {
    /// Parses the text after `pkcs11:`. Unsupported attributes are refused, because ignoring one
    /// could select the wrong key.
    pub(super) fn parse(text: &str) -> anyhow::Result<Uri> {
        let (path, query) = text.split_once('?').unwrap_or((text, ""));
        let mut attributes = BTreeMap::new();
        for (part, separator, supported_names) in
            [(path, ';', &PATH_ATTRIBUTES[..]), (query, '&', &QUERY_ATTRIBUTES[..])]
        {
            for attribute in part.split(separator).filter(|it| !it.is_empty()) {
                let (name, value) = attribute.split_once('=').context("an attribute has no `=`")?;
                let name = supported_names.iter().find(|it| **it == name).with_context(|| {
                    format!(
                        "the attribute {name:?} is not supported there: the path may have {}, and the query after `?` {}",
                        PATH_ATTRIBUTES.join(", "),
                        QUERY_ATTRIBUTES.join(", ")
                    )
                })?;
                let previous_value = attributes.insert(*name, percent_decode_str(value).collect());
                ensure!(previous_value.is_none(), "the attribute {name} is given twice");
            }
        }
        let uri = Uri { attributes };
        ensure!(uri.text("type").is_none_or(|it| it == "private"), "the type must be `private`");
        ensure!(
            !uri.key_selectors().is_empty(),
            "the URI needs `object` or `id`; in a shell, put it in quotes"
        );
        Ok(uri)
    }

    /// Opens the key that matches the URI. Exactly one key must match.
    pub(super) fn open(&self) -> anyhow::Result<TokenKey> {
        self.find_key(self.log_in(false)?)
    }

    /// Generates a key that never leaves the token.
    pub(super) fn generate(&self) -> anyhow::Result<TokenKey> {
        let session = self.log_in(true)?;
        ensure!(
            session.find_objects(&self.key_selectors())?.is_empty(),
            "the token already has an object of this name"
        );
        let mut common_attributes = self.key_selectors();
        if !self.attributes.contains_key("id") {
            // Generate an id, because other tools use it to pair the public key with the private
            // key.
            common_attributes.push(Attribute::Id(keyfile::random::<16>().into()));
        }
        // `Token(true)` makes the key persistent. Otherwise it would end with the session.
        common_attributes.push(Attribute::Token(true));
        let private = [
            Attribute::Private(true),
            Attribute::Sign(true),
            Attribute::Sensitive(true),
            Attribute::Extractable(false),
        ];
        let generate_on = |curve: &[u8]| {
            let public = [
                Attribute::Private(false),
                Attribute::Verify(true),
                Attribute::EcParams(curve.to_vec()),
            ];
            session.generate_key_pair(
                &Mechanism::EccEdwardsKeyPairGen,
                &[&common_attributes[..], &public].concat(),
                &[&common_attributes[..], &private].concat(),
            )
        };
        let generated = match generate_on(CURVE_IDENTIFIER) {
            Err(Error::Pkcs11(error, _)) if CURVE_REFUSALS.contains(&error) => {
                generate_on(CURVE_NAME)
            }
            result => result,
        };
        generated.context("the token did not generate an Ed25519 key")?;
        self.find_key(session)
    }

    fn text(&self, name: &str) -> Option<String> {
        self.attributes.get(name).map(|it| String::from_utf8_lossy(it).into_owned())
    }

    /// Returns the attributes that select the key's objects.
    fn key_selectors(&self) -> Vec<Attribute> {
        let label = self.attributes.get("object").cloned().map(Attribute::Label);
        label.into_iter().chain(self.attributes.get("id").cloned().map(Attribute::Id)).collect()
    }

    fn find_key(&self, session: Session) -> anyhow::Result<TokenKey> {
        let private = match find_keys(&session, ObjectClass::PRIVATE_KEY, &self.key_selectors())?[..]
        {
            [key] => key,
            [] => bail!("the token has no private Ed25519 key of this name"),
            _ => bail!(
                "the token has several private keys of this name: give each key pair its own id and label, and name both in the URI"
            ),
        };
        let partner = find_public_key(&session, private)?;
        let point = session.get_attributes(partner.key, &[AttributeType::EcPoint])?;
        let [Attribute::EcPoint(point)] = &point[..] else {
            bail!("the token does not show the public key")
        };
        // A token returns the key either as raw bytes or as a DER octet string.
        let raw_key =
            point.strip_prefix(&[0x04, 0x20]).filter(|_| point.len() == 34).unwrap_or(point);
        let public = raw_key.try_into().ok().filter(|it| PublicKey::from_bytes(it).is_ok());
        let key = TokenKey {
            public: public.context("the key is not an Ed25519 key")?,
            session,
            private,
            uri: self.clone(),
        };
        ensure!(
            partner.has_own_id || verify_signature(&key.public, PAIR_TEST, &key.sign(PAIR_TEST)?),
            "the public key with this label belongs to another private key"
        );
        Ok(key)
    }

    fn log_in(&self, read_write: bool) -> anyhow::Result<Session> {
        let module = self.module()?;
        let (slot, token) = self.token(&module)?;
        let session = if read_write {
            module.open_rw_session(slot)?
        } else {
            module.open_ro_session(slot)?
        };
        // All sessions of a process share one login, so this session might be logged in already.
        if matches!(
            session.get_session_info()?.session_state(),
            SessionState::RoUser | SessionState::RwUser
        ) {
            return Ok(session);
        }
        authenticate(&session, UserType::User, self.pin(&token)?.as_ref())?;
        Ok(session)
    }

    fn module_path(&self) -> anyhow::Result<PathBuf> {
        let path = self.text("module-path").or_else(|| std::env::var(MODULE_VARIABLE).ok());
        let path = path.with_context(|| {
            format!("set {MODULE_VARIABLE} to the token's library, or add ?module-path=FILE")
        })?;
        Path::new(&path).canonicalize().with_context(|| format!("cannot find the module {path}"))
    }

    fn module(&self) -> anyhow::Result<Pkcs11> {
        let file = self.module_path()?;
        let path = file.display();
        let mut modules = MODULES.lock();
        let module = match modules.entry(path.to_string()) {
            Entry::Occupied(loaded) => loaded.into_mut(),
            Entry::Vacant(entry) => {
                let module =
                    Pkcs11::new(&file).with_context(|| format!("cannot load the module {path}"))?;
                let arguments = CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK);
                module
                    .initialize(arguments)
                    .with_context(|| format!("cannot start the module {path}"))?;
                entry.insert(module)
            }
        };
        Ok(module.clone())
    }

    /// Returns the only token that matches the URI. Several matches are an error, because a PIN
    /// must never be tried on the wrong token.
    fn token(&self, module: &Pkcs11) -> anyhow::Result<(Slot, TokenInfo)> {
        let mut tokens = Vec::new();
        for slot in module.get_slots_with_initialized_token()? {
            tokens.push((slot, module.get_token_info(slot)?));
        }
        let labels = Vec::from_iter(tokens.iter().map(|(_, info)| info.label().to_owned()));
        tokens.retain(|(_, info)| {
            let fields = [
                ("token", info.label()),
                ("serial", info.serial_number()),
                ("manufacturer", info.manufacturer_id()),
                ("model", info.model()),
            ];
            fields.iter().all(|(name, value)| self.text(name).is_none_or(|it| it == *value))
        });
        ensure!(
            tokens.len() <= 1,
            "several tokens match: add `token` or `serial` to the URI. The tokens are {labels:?}"
        );
        tokens.pop().with_context(|| format!("no token matches; the tokens are {labels:?}"))
    }

    /// Returns the PIN for one login, or `None` if the token reads it from its own keypad.
    fn pin(&self, token: &TokenInfo) -> anyhow::Result<Option<AuthPin>> {
        if token.protected_authentication_path() {
            return Ok(None);
        }
        let prompt = format!("PIN of the token {}", token.label());
        let pin = match self.stored_pin()? {
            // A script that repeats an outdated PIN must not lock the token.
            stored if token.user_pin_final_try() => {
                let refusal = format!(
                    "the token has one PIN attempt left, so a person must type the PIN: run the command on a \
                     terminal, without {PIN_VARIABLE}, pin-source and pin-value"
                );
                ensure!(stored.is_none(), "{refusal}");
                let typed = rpassword::prompt_password(format!("{prompt} (FINAL ATTEMPT): "));
                let typed = Zeroizing::new(typed.context(refusal)?);
                ensure!(!typed.is_empty(), "the PIN is empty, and was not tried");
                typed
            }
            Some(stored) => stored,
            None => super::read_secret(&prompt, PIN_VARIABLE)?,
        };
        Ok(Some(AuthPin::from(pin.as_str())))
    }

    /// Returns the PIN that a file, the URI or the environment supplies.
    fn stored_pin(&self) -> anyhow::Result<Option<Zeroizing<String>>> {
        let Some(source) = self.text("pin-source") else {
            let pin = self.text("pin-value").or_else(|| std::env::var(PIN_VARIABLE).ok());
            return Ok(pin.map(Zeroizing::new));
        };
        let file = source.strip_prefix("file:").unwrap_or(&source);
        let text = files::read_small_text(file.as_ref())
            .with_context(|| format!("cannot read the PIN in {file}"))?;
        Ok(Some(Zeroizing::new(Zeroizing::new(text).trim_end_matches(['\r', '\n']).to_owned())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::member_key::display_name;

    #[test]
    fn parsing_decodes_a_valid_uri_and_refuses_an_ambiguous_uri() {
        let uri = Uri::parse("token=Root%20keys;id=%01%ff?module-path=/a.so&pin-value=1").unwrap();
        assert_eq!(uri.text("token").unwrap(), "Root keys");
        assert_eq!(uri.key_selectors(), [Attribute::Id(vec![1, 255])]);
        for (text, cause) in [
            ("token=a", "needs `object` or `id`"),
            ("object=a;slot-id=1", "\"slot-id\" is not supported"),
            ("object=a;pin-value=1", "\"pin-value\" is not supported"),
            ("object=a;object=b", "twice"),
            ("object=a;type=cert", "`private`"),
        ] {
            let error = Uri::parse(text).err().unwrap().to_string();
            assert!(error.contains(cause), "{error}");
        }
    }

    #[test]
    fn a_refusal_is_blamed_on_the_length_only_if_the_length_can_be_the_cause() {
        let is_too_long = |code, length| {
            let error = Error::Pkcs11(code, cryptoki::context::Function::Sign);
            explain_length(error.into(), length).is::<MessageTooLong>()
        };
        assert!(is_too_long(RvError::DataLenRange, 300));
        for code in [RvError::BufferTooSmall, RvError::ArgumentsBad] {
            assert!(is_too_long(code, 2020) && !is_too_long(code, 2019), "{code:?}");
        }
        assert!(!is_too_long(RvError::DeviceRemoved, 5000));
    }

    #[test]
    fn a_mistyped_uri_creates_no_file() {
        for name in ["PKCS11:token=a;object=b", "pkcs:object=b", "token=a;object=b"] {
            let error = crate::member_key::MemberKey::generate(name.as_ref()).err().unwrap();
            assert!(error.to_string().contains("begins with `pkcs11:`"), "{error}");
        }
    }

    #[test]
    fn the_display_name_omits_the_pin() {
        for name in ["pkcs11:object=a?pin-value=1234", "pkcs11:object=a;pin-value=1234"] {
            assert_eq!(display_name(name.as_ref()), "pkcs11:object=a");
        }
    }
}
