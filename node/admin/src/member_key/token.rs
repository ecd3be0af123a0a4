//! Ed25519 keys in a hardware token, named by a PKCS#11 URI (RFC 7512).

use std::{
    collections::{BTreeMap, btree_map::Entry},
    path::Path,
};

use anyhow::{Context, anyhow, bail, ensure};
use cryptoki::{
    context::{CInitializeArgs, CInitializeFlags, Pkcs11},
    error::{Error, RvError},
    mechanism::{
        Mechanism,
        eddsa::{EddsaParams, EddsaSignatureScheme},
    },
    object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle},
    session::{Session, SessionState, UserType},
    slot::{Slot, TokenInfo},
    types::AuthPin,
};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use precinto_protocol::keys::{PublicKey, Signature};
use precinto_server::{files, keyfile};
use zeroize::Zeroizing;

/// Environment variable that supplies the path of the PKCS#11 module, if the URI has no
/// `module-path`.
const MODULE_VARIABLE: &str = "PRECINTO_PKCS11_MODULE";

/// Environment variable that supplies the PIN, for use in scripts.
const PIN_VARIABLE: &str = "PRECINTO_PKCS11_PIN";

const PATH_ATTRIBUTES: [&str; 7] =
    ["token", "serial", "manufacturer", "model", "object", "id", "type"];
const QUERY_ATTRIBUTES: [&str; 3] = ["module-path", "pin-source", "pin-value"];

/// The DER encoding of the object identifier of Ed25519 (RFC 8410).
const ED25519: [u8; 5] = [0x06, 0x03, 0x2b, 0x65, 0x70];

/// The loaded PKCS#11 modules (the tokens' driver libraries), by path. A process may initialize a
/// module only once.
static MODULES: Mutex<BTreeMap<String, Pkcs11>> = Mutex::new(BTreeMap::new());

/// A key in a token, with the session that is logged in.
pub(super) struct TokenKey {
    pub(super) public: [u8; 32],
    session: Session,
    private: ObjectHandle,
}

impl TokenKey {
    pub(super) fn sign(&self, message: &[u8]) -> anyhow::Result<Signature> {
        let mechanism = Mechanism::Eddsa(EddsaParams::new(EddsaSignatureScheme::Pure));
        let signature = self.session.sign(&mechanism, self.private, message)?;
        signature.try_into().map_err(|_| anyhow!("the result is not an Ed25519 signature"))
    }
}

/// The attributes of a URI, decoded.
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
        let public = [
            Attribute::Private(false),
            Attribute::Verify(true),
            Attribute::EcParams(ED25519.into()),
        ];
        let private = [
            Attribute::Private(true),
            Attribute::Sign(true),
            Attribute::Sensitive(true),
            Attribute::Extractable(false),
        ];
        session
            .generate_key_pair(
                &Mechanism::EccEdwardsKeyPairGen,
                &[&common_attributes[..], &public].concat(),
                &[&common_attributes[..], &private].concat(),
            )
            .context("the token did not generate an Ed25519 key")?;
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
        let find = |class, class_name: &str| {
            let kind = [Attribute::Class(class), Attribute::KeyType(KeyType::EC_EDWARDS)];
            match session.find_objects(&[&self.key_selectors()[..], &kind].concat())?[..] {
                [object] => Ok(object),
                [] => bail!("the token has no {class_name} Ed25519 key of this name"),
                _ => bail!(
                    "the token has several {class_name} keys of this name: add `id` to the URI"
                ),
            }
        };
        let private = find(ObjectClass::PRIVATE_KEY, "private")?;
        let point = session
            .get_attributes(find(ObjectClass::PUBLIC_KEY, "public")?, &[AttributeType::EcPoint])?;
        let [Attribute::EcPoint(point)] = &point[..] else {
            bail!("the token does not show the public key")
        };
        // A token returns the key either as raw bytes or as a DER octet string.
        let raw_key =
            point.strip_prefix(&[0x04, 0x20]).filter(|_| point.len() == 34).unwrap_or(point);
        let public = raw_key.try_into().ok().filter(|it| PublicKey::from_bytes(it).is_ok());
        Ok(TokenKey { public: public.context("the key is not an Ed25519 key")?, session, private })
    }

    fn log_in(&self, read_write: bool) -> anyhow::Result<Session> {
        let module = self.module()?;
        let (slot, token) = self.token(&module)?;
        let session = if read_write {
            module.open_rw_session(slot)?
        } else {
            module.open_ro_session(slot)?
        };
        // All sessions of a process share one login.
        if matches!(
            session.get_session_info()?.session_state(),
            SessionState::RoUser | SessionState::RwUser
        ) {
            return Ok(session);
        }
        // A token with a keypad reads the PIN itself.
        let pin = (!token.protected_authentication_path())
            .then(|| self.pin(token.label()))
            .transpose()?;
        match session.login(UserType::User, pin.map(|it| AuthPin::from(it.as_str())).as_ref()) {
            Err(Error::Pkcs11(RvError::PinIncorrect | RvError::PinLenRange, _)) => {
                bail!("the PIN is wrong; a token locks itself after a few wrong PINs")
            }
            result => result.map(|()| session).context("the token refused the login"),
        }
    }

    fn module(&self) -> anyhow::Result<Pkcs11> {
        let path = self.text("module-path").or_else(|| std::env::var(MODULE_VARIABLE).ok());
        let path = path.with_context(|| {
            format!("set {MODULE_VARIABLE} to the token's library, or add ?module-path=FILE")
        })?;
        let canonical_path = Path::new(&path)
            .canonicalize()
            .with_context(|| format!("cannot find the module {path}"))?;
        let mut modules = MODULES.lock();
        let module = match modules.entry(canonical_path.display().to_string()) {
            Entry::Occupied(loaded) => loaded.into_mut(),
            Entry::Vacant(entry) => {
                let module = Pkcs11::new(canonical_path)
                    .with_context(|| format!("cannot load the module {path}"))?;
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

    fn pin(&self, label: &str) -> anyhow::Result<Zeroizing<String>> {
        let Some(source) = self.text("pin-source") else {
            let inline_pin = self.text("pin-value").map(Zeroizing::new);
            return inline_pin.map_or_else(
                || super::read_secret(&format!("PIN of the token {label}"), PIN_VARIABLE),
                Ok,
            );
        };
        let file = source.strip_prefix("file:").unwrap_or(&source);
        let text = files::read_small_text(file.as_ref())
            .with_context(|| format!("cannot read the PIN in {file}"))?;
        Ok(Zeroizing::new(Zeroizing::new(text).trim_end_matches(['\r', '\n']).to_owned()))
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
