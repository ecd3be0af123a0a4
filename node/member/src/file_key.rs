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
        FileKey(XChaCha20Poly1305::new(key.as_slice().into()))
    }

    /// Whether the text of a file is encrypted.
    pub fn is_encrypted(file_text: &str) -> bool {
        file_text.starts_with(ENCRYPTED_PREFIX)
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
        let (nonce, encrypted) = bytes.split_at_checked(NONCE_BYTES)?;
        let text = self.0.decrypt(XNonce::from_slice(nonce), encrypted).ok()?;
        String::from_utf8(text).ok().map(Zeroizing::new)
    }
}
