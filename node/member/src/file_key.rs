//! Encrypts a node's secret files with a key that is supplied from outside the node. See
//! docs/assurance/FORMATS.md.

use chacha20poly1305::{KeyInit, XChaCha20Poly1305, XNonce, aead::Aead};
use precinto_protocol::hash::tagged;
use zeroize::Zeroizing;

use crate::accounts::random_bytes;

/// The beginning of an encrypted file.
const ENCRYPTED_PREFIX: &str = "precinto/encrypted/1 ";

const NONCE_BYTES: usize = 24;

/// The key that encrypts a node's secret files.
#[derive(Clone)]
pub struct FileKey(XChaCha20Poly1305);

impl FileKey {
    /// Derives the file key from `secret`. Because the key is derived, the same secret can also be
    /// used as a vault key.
    pub fn new(secret: &[u8; 32]) -> FileKey {
        let key = Zeroizing::new(tagged("precinto/file-key", &[secret]).0);
        FileKey(XChaCha20Poly1305::new((&*key).into()))
    }

    /// Whether the text of a file is encrypted.
    pub fn is_encrypted(file_text: &str) -> bool {
        file_text.starts_with(ENCRYPTED_PREFIX)
    }

    /// Whether the permission bits `mode` give others too much access to a secret file. The group
    /// may access an encrypted file, because Kubernetes grants that access to a whole volume.
    pub fn is_exposed(mode: u32, file_text: &str) -> bool {
        mode & if FileKey::is_encrypted(file_text) { 0o007 } else { 0o077 } != 0
    }

    /// Encrypts a text, and returns one line without a line feed.
    pub fn encrypt(&self, text: &str) -> String {
        let nonce = XNonce::from(random_bytes::<NONCE_BYTES>());
        let encrypted = self
            .0
            .encrypt(&nonce, text.as_bytes())
            .expect("the text is within the cipher's limit of 256 GiB");
        format!("{ENCRYPTED_PREFIX}{}{}", hex::encode(nonce), hex::encode(encrypted))
    }

    /// Returns the plaintext of a file's content, decrypting it if necessary.
    ///
    /// # Errors
    /// If the file is encrypted, and `key` does not decrypt it.
    pub fn decrypt_if_encrypted(
        key: Option<&FileKey>,
        file_text: &str,
    ) -> Result<Zeroizing<String>, &'static str> {
        if !FileKey::is_encrypted(file_text) {
            return Ok(Zeroizing::new(file_text.to_owned()));
        }
        let key = key.ok_or("the file is encrypted, but node.toml has no key_source. If `node protect-keys` was interrupted, repeat it")?;
        key.decrypt(file_text)
            .ok_or("the file is damaged, or has another key than key_source supplies. If the key was changed, \
             run `precinto node protect-keys` with --old-key-source, or add that option to `node restore`. \
             If `protect-keys` was interrupted, repeat it")
    }

    fn decrypt(&self, file_text: &str) -> Option<Zeroizing<String>> {
        let bytes = hex::decode(file_text.strip_prefix(ENCRYPTED_PREFIX)?.trim_end()).ok()?;
        let (nonce, encrypted) = bytes.split_first_chunk::<NONCE_BYTES>()?;
        let text = self.0.decrypt(nonce.into(), encrypted).ok()?;
        String::from_utf8(text).ok().map(Zeroizing::new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decrypt(key: Option<&FileKey>, text: &str) -> Result<String, &'static str> {
        FileKey::decrypt_if_encrypted(key, text).map(|text| text.to_string())
    }

    #[test]
    fn an_encrypted_file_has_the_documented_format() {
        let text = FileKey::new(&[1; 32]).encrypt("secret");
        let bytes = hex::decode(text.strip_prefix("precinto/encrypted/1 ").unwrap()).unwrap();
        let key = hex::decode("dc432aa6b640a395077ce9ae5fae1c2c522391a62ce01b23b49ec6d9ac437abb")
            .unwrap();
        let cipher = XChaCha20Poly1305::new_from_slice(&key).unwrap();
        assert_eq!(
            cipher.decrypt(bytes[..24].try_into().unwrap(), &bytes[24..]).unwrap(),
            b"secret"
        );
    }

    #[test]
    fn the_group_may_access_only_an_encrypted_file() {
        let encrypted = FileKey::new(&[1; 32]).encrypt("secret");
        let exposed = |text| [0o600, 0o660, 0o604].map(|mode| FileKey::is_exposed(mode, text));
        assert_eq!(exposed(&encrypted), [false, false, true]);
        assert_eq!(exposed("secret"), [false, true, true]);
    }

    #[test]
    fn plaintext_needs_no_key_and_each_encryption_has_its_own_nonce() {
        let key = FileKey::new(&[1; 32]);
        let encrypted = key.encrypt("señal\n");
        assert_ne!(encrypted, key.encrypt("señal\n"));
        assert_eq!(decrypt(Some(&key), &format!("{encrypted}\n")).unwrap(), "señal\n");
        assert_eq!(decrypt(Some(&key), "plain").unwrap(), "plain");
        assert_eq!(decrypt(None, "plain").unwrap(), "plain");
    }

    #[test]
    fn a_missing_key_is_reported_differently_from_a_wrong_key_or_damage() {
        let key = FileKey::new(&[1; 32]);
        let encrypted = key.encrypt("secret");
        assert!(decrypt(None, &encrypted).unwrap_err().contains("node.toml has no key_source"));
        let wrong_key = decrypt(Some(&FileKey::new(&[2; 32])), &encrypted).unwrap_err();
        assert!(wrong_key.starts_with("the file is damaged, or has another key"));
        for length in ENCRYPTED_PREFIX.len()..encrypted.len() {
            assert_eq!(decrypt(Some(&key), &encrypted[..length]), Err(wrong_key));
        }
    }
}
