//! Finds the two objects of a key pair in a hardware token.

use anyhow::bail;
use cryptoki::{
    object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle},
    session::Session,
};

/// Whether the token reports that `object` is not a key on an Edwards curve.
fn has_other_key_type(session: &Session, object: ObjectHandle) -> bool {
    let reported = session.get_attributes(object, &[AttributeType::KeyType]).unwrap_or_default();
    reported.iter().any(|it| *it != Attribute::KeyType(KeyType::EC_EDWARDS))
}

/// Returns the Ed25519 keys of `class` that have all the attributes in `selectors`.
pub(super) fn find_keys(
    session: &Session,
    class: ObjectClass,
    selectors: &[Attribute],
) -> anyhow::Result<Vec<ObjectHandle>> {
    // A YubiHSM 2 refuses a search by key type, so the type is checked afterwards.
    let mut keys = session.find_objects(&[selectors, &[Attribute::Class(class)]].concat())?;
    keys.retain(|it| !has_other_key_type(session, *it));
    Ok(keys)
}

/// The attributes that connect a private key with its public key. An absent attribute is empty.
#[derive(Default)]
struct KeyName {
    id: Vec<u8>,
    label: Vec<u8>,
}

impl KeyName {
    fn read(session: &Session, key: ObjectHandle) -> anyhow::Result<KeyName> {
        let mut name = KeyName::default();
        for attribute in session.get_attributes(key, &[AttributeType::Id, AttributeType::Label])? {
            match attribute {
                Attribute::Id(id) => name.id = id,
                Attribute::Label(label) => name.label = label,
                _ => {}
            }
        }
        Ok(name)
    }

    /// Returns the keys among `public_keys` that belong to the private key of this name.
    ///
    /// The id decides, because a PIV module gives the two keys of a pair different labels. The
    /// label decides only if a key has no id, or if several keys share the id.
    fn partners<K: Copy>(&self, public_keys: &[(K, KeyName)]) -> Vec<K> {
        let select = |is_partner: &dyn Fn(&KeyName) -> bool| {
            Vec::from_iter(public_keys.iter().filter(|(_, it)| is_partner(it)).map(|(key, _)| *key))
        };
        let has_same_id = |it: &KeyName| !self.id.is_empty() && it.id == self.id;
        let has_same_label = |it: &KeyName| it.label == self.label;
        let by_id = select(&has_same_id);
        if by_id.is_empty() {
            return select(&|it| has_same_label(it) && (self.id.is_empty() || it.id.is_empty()));
        }
        let by_both = select(&|it| has_same_id(it) && has_same_label(it));
        if by_both.is_empty() { by_id } else { by_both }
    }
}

/// The public key that a token stores for a private key.
pub(super) struct Partner {
    pub(super) key: ObjectHandle,
    /// Whether only this public key has the private key's id. A label is weaker evidence, because
    /// an unrelated key can have the same label.
    pub(super) has_own_id: bool,
}

/// Returns the public key that belongs to `private`.
pub(super) fn find_public_key(session: &Session, private: ObjectHandle) -> anyhow::Result<Partner> {
    let name = KeyName::read(session, private)?;
    let mut candidates = Vec::new();
    for selector in [Attribute::Id(name.id.clone()), Attribute::Label(name.label.clone())] {
        // A token may refuse a search for an empty value.
        if matches!(&selector, Attribute::Id(it) | Attribute::Label(it) if it.is_empty()) {
            continue;
        }
        for key in find_keys(session, ObjectClass::PUBLIC_KEY, &[selector])? {
            if candidates.iter().all(|(known, _)| *known != key) {
                candidates.push((key, KeyName::read(session, key)?));
            }
        }
    }
    let link = if name.id.is_empty() { "label" } else { "id" };
    match name.partners(&candidates)[..] {
        [key] => {
            let with_id = candidates.iter().filter(|(_, it)| it.id == name.id).count();
            Ok(Partner { key, has_own_id: !name.id.is_empty() && with_id == 1 })
        }
        [] => bail!("the token has no public Ed25519 key with the {link} of the private key"),
        _ => bail!(
            "the token has several public keys with the {link} of the private key: give each key pair its own id"
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the positions of the partners. Each name has the form `id/label`.
    fn partners(private: &str, public: &[&str]) -> Vec<usize> {
        let name = |text: &str| {
            let (id, label) = text.split_once('/').unwrap();
            KeyName { id: id.into(), label: label.into() }
        };
        name(private).partners(&Vec::from_iter(public.iter().map(|it| name(it)).enumerate()))
    }

    #[test]
    fn the_id_pairs_keys_whatever_their_labels() {
        assert_eq!(partners("1/private", &["2/private", "/private", "1/public"]), [2]);
        assert_eq!(partners("1/root", &["2/root"]), [0; 0]);
    }

    #[test]
    fn the_label_pairs_keys_that_have_no_id_of_their_own() {
        assert_eq!(partners("/root", &["/admin", "/root"]), [1]);
        assert_eq!(partners("/root", &["1/root"]), [0]);
        assert_eq!(partners("1/root", &["/admin", "/root"]), [1]);
        assert_eq!(partners("1/root", &["1/admin", "1/root"]), [1]);
        assert_eq!(partners("1/root", &["1/one", "1/two"]), [0, 1]);
    }
}
