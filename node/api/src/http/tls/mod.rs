//! The HTTP server's certificate and key, which are reloaded while the node runs.
//!
//! A node starts with any certificate and key that it can serve, even if they have defects, because
//! consensus does not depend on them. A renewal must not add a defect
//! ([`Identity::check_renewal`]).

mod chain;

use std::{
    collections::BTreeMap,
    fmt::Display,
    fs::File,
    io::Read as _,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use prometheus::{IntGauge, Registry};
use reqwest::Url;
use rustls::{
    ServerConfig,
    crypto::{CryptoProvider, ring},
    pki_types::{
        CertificateDer, PrivateKeyDer,
        pem::{self, PemObject},
    },
};
use sha2::{Digest, Sha256};
use tokio::{task::spawn_blocking, time::sleep};
use tokio_rustls::TlsAcceptor;
use zeroize::Zeroizing;

pub(crate) use chain::UNSUPPORTED_SIGNATURE;
use chain::{Defect, Fields};
use precinto_member::{FileKey, clock::now_ms};

/// Returns the cryptography of all TLS connections.
#[allow(deprecated, reason = "ring lacks post-quantum key exchange, but libp2p needs it anyway")]
pub(super) fn crypto_provider() -> CryptoProvider {
    ring::default_provider()
}

/// Time between two reads of the certificate and key files.
const RELOAD_EVERY: Duration = Duration::from_secs(2);

/// The node reports a problem when its certificate expires within this many seconds.
const EXPIRY_WARNING_SECONDS: i64 = 14 * 86_400;

/// Size limit of each file.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// Paths of the server's certificate and key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlsFiles {
    /// PEM certificate chain, starting with the server's own certificate.
    pub certificate: PathBuf,
    /// PEM private key without a passphrase: RSA, ECDSA (P-256, P-384) or Ed25519. The file may be
    /// encrypted with the node's [`FileKey`].
    pub key: PathBuf,
}

impl TlsFiles {
    /// Returns all problems with the files. Checks their format, the validity dates, the chain, the
    /// key file's permissions, and that the certificate covers the host of `public_url`.
    pub fn problems(&self, public_url: Option<&str>, file_key: Option<&FileKey>) -> Vec<TlsError> {
        match Contents::read(self, file_key).and_then(|contents| contents.parse(self, public_url)) {
            Ok(identity) => identity.defects.into_values().collect(),
            Err(error) => vec![error],
        }
    }
}

/// A certificate or key file that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid TLS file {}: {cause}", .path.display())]
pub struct TlsError {
    path: PathBuf,
    cause: String,
}

impl TlsError {
    fn new(path: &Path, cause: impl Display) -> TlsError {
        TlsError { path: path.to_owned(), cause: cause.to_string() }
    }
}

/// The TLS identity of the HTTP server. Clones share the loaded certificate.
#[derive(Clone)]
pub struct Tls {
    files: TlsFiles,
    /// The key that encrypts the node's secret files. It decrypts the TLS key file if necessary.
    file_key: Option<FileKey>,
    public_url: Option<String>,
    current: Arc<Mutex<Identity>>,
    expiry: IntGauge,
    reload_failed: IntGauge,
}

impl Tls {
    /// Loads the certificate and key, and logs the [problems](TlsFiles::problems) that do not
    /// prevent serving them.
    ///
    /// # Errors
    /// If a file is unreadable or invalid, or the key does not match the certificate.
    pub fn open(
        files: TlsFiles,
        public_url: Option<&str>,
        file_key: Option<&FileKey>,
    ) -> Result<Tls, TlsError> {
        let identity = Contents::read(&files, file_key)?.parse(&files, public_url)?;
        identity.log_defects();
        let gauge = |name: &str, help: &str| IntGauge::new(name, help).expect("the name is valid");
        let expiry = gauge(
            "precinto_tls_certificate_expiry_seconds",
            "Unix time at which the TLS certificate in use expires.",
        );
        let reload_failed = gauge(
            "precinto_tls_reload_failed",
            "1 while the TLS certificate and key on disk are unusable.",
        );
        expiry.set(identity.expiry_s);
        let public_url = public_url.map(str::to_owned);
        Ok(Tls {
            files,
            file_key: file_key.cloned(),
            public_url,
            current: Arc::new(Mutex::new(identity)),
            expiry,
            reload_failed,
        })
    }

    /// Registers the metrics whose names begin with `precinto_tls_`.
    ///
    /// # Errors
    /// If they are registered already.
    pub fn register(&self, registry: &Registry) -> prometheus::Result<()> {
        registry.register(Box::new(self.expiry.clone()))?;
        registry.register(Box::new(self.reload_failed.clone()))
    }

    /// Describes a certificate that expires soon, or files that cannot be reloaded.
    pub fn problem(&self) -> Option<String> {
        let expiry_s = self.expiry.get();
        let file = self.files.certificate.display();
        if self.reload_failed.get() > 0 {
            return Some(format!("{file} or its key is unusable; the log has the cause"));
        }
        let expiry = jiff::Timestamp::from_second(expiry_s).ok()?;
        (expiry_s - ((now_ms() / 1000) as i64) < EXPIRY_WARNING_SECONDS)
            .then(|| format!("the validity of {file} ends at {expiry}"))
    }

    /// Returns the acceptor for a new connection.
    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        self.current.lock().acceptor.clone()
    }

    /// Reloads the files periodically, until the future is dropped. Each failure is logged once.
    pub(crate) async fn reload_periodically(self) {
        let mut logged_failure = None;
        loop {
            sleep(RELOAD_EVERY).await;
            let tls = self.clone();
            // The task is cancelled only when the runtime shuts down.
            let Ok(result) = spawn_blocking(move || tls.reload()).await else { return };
            let failure = result.err();
            self.reload_failed.set(i64::from(failure.is_some()));
            if let Some(error) = failure.as_ref().filter(|_| failure != logged_failure) {
                tracing::warn!(%error, "failed to reload the TLS certificate; the previous one stays in use");
            }
            logged_failure = failure;
        }
    }

    /// Reloads the files if their contents have changed. Modification times would not reveal a
    /// replaced symbolic link.
    fn reload(&self) -> Result<(), TlsError> {
        let contents = Contents::read(&self.files, self.file_key.as_ref())?;
        if contents.digest() != self.current.lock().digest {
            let identity = contents.parse(&self.files, self.public_url.as_deref())?;
            self.current.lock().check_renewal(&identity, &self.files)?;
            identity.log_defects();
            let expiry_s = identity.expiry_s;
            *self.current.lock() = identity;
            self.expiry.set(expiry_s);
            tracing::info!(expiry_s, "reloaded the TLS certificate");
        }
        Ok(())
    }
}

/// A certificate with its matching key.
struct Identity {
    acceptor: TlsAcceptor,
    /// [`Contents::digest`] of the files that it was loaded from.
    digest: [u8; 32],
    /// The certificate's `notAfter`, as Unix time.
    expiry_s: i64,
    chain: Vec<CertificateDer<'static>>,
    /// The defects at the time of loading.
    defects: BTreeMap<Defect, TlsError>,
}

impl Identity {
    /// Checks that `new` may replace this identity. The new certificate must be valid now. Unless
    /// the current certificate has expired, the new one must not add a defect.
    ///
    /// A defect that both certificates share is tolerated. Behind a proxy, for example, it is
    /// normal that neither covers the public host name.
    fn check_renewal(&self, new: &Identity, files: &TlsFiles) -> Result<(), TlsError> {
        let is_current_valid = self.expiry_s.unsigned_abs() >= now_ms() / 1000;
        for (defect, error) in &new.defects {
            if *defect == Defect::Dates || (is_current_valid && !self.defects.contains_key(defect))
            {
                return Err(error.clone());
            }
        }
        if is_current_valid && chain::drops_intermediate(&self.chain, &new.chain) {
            let cause = "the issuer's intermediate certificate is missing; append it to the file";
            return Err(TlsError::new(&files.certificate, cause));
        }
        Ok(())
    }

    fn log_defects(&self) {
        for error in self.defects.values() {
            tracing::warn!(%error, "serving TLS despite a problem");
        }
    }
}

/// The bytes of both files.
struct Contents {
    certificate: Zeroizing<Vec<u8>>,
    key: Zeroizing<Vec<u8>>,
}

impl Contents {
    fn read(files: &TlsFiles, file_key: Option<&FileKey>) -> Result<Contents, TlsError> {
        let certificate = read(&files.certificate)?;
        let mut key = read(&files.key)?;
        if let Ok(stored) = str::from_utf8(&key) {
            let text = FileKey::decrypt_if_encrypted(file_key, stored)
                .map_err(|cause| TlsError::new(&files.key, cause))?;
            key = Zeroizing::new(text.as_bytes().to_vec());
        }
        Ok(Contents { certificate, key })
    }

    fn digest(&self) -> [u8; 32] {
        let mut hasher = Sha256::new();
        hasher.update(Sha256::digest(self.certificate.as_slice()));
        hasher.update(self.key.as_slice());
        hasher.finalize().into()
    }

    fn parse(&self, files: &TlsFiles, public_url: Option<&str>) -> Result<Identity, TlsError> {
        let bad_certificate = |cause: &str| TlsError::new(&files.certificate, cause);
        let bad_key = |cause: &str| TlsError::new(&files.key, cause);
        let damaged = "the PEM data is incomplete or damaged";

        let parse = |pem: &[u8]| CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>();
        let mut defects = BTreeMap::new();
        let chain = parse(&separate_sections(&self.certificate)).or_else(|_| {
            // Retry with the unmodified file. The parser then skips any section that does not start
            // on its own line. If only skipped sections are damaged, the rest of the chain can
            // still be served.
            defects.insert(Defect::Chain, bad_certificate(damaged));
            parse(&self.certificate).map_err(|_| bad_certificate(damaged))
        })?;
        let server_certificate =
            chain.first().ok_or_else(|| bad_certificate("it contains no PEM certificate"))?;
        let expiry = Fields::parse(server_certificate)
            .map(|it| it.not_after.unix_duration())
            .map_err(|_| bad_certificate("the first certificate is not X.509 version 3"))?;

        let key_contains = |marker: &[u8]| self.key.windows(marker.len()).any(|it| it == marker);
        if key_contains(b"BEGIN ENCRYPTED") || key_contains(b"4,ENCRYPTED") {
            return Err(bad_key("the key is encrypted; decrypt it with `openssl pkey`"));
        }
        let key = PrivateKeyDer::from_pem_slice(&self.key)
            .or_else(|_| PrivateKeyDer::from_pem_slice(&separate_sections(&self.key)));
        let key = key.map_err(|error| match error {
            pem::Error::NoItemsFound => bad_key("it contains no PEM private key"),
            _ => bad_key(damaged),
        })?;

        let mut config = ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()
            .expect("ring supports TLS 1.2 and 1.3")
            .with_no_client_auth()
            .with_single_cert(chain.clone(), key)
            .map_err(|error| match error {
                rustls::Error::InconsistentKeys(_) => bad_key(&format!(
                    "the key does not match the first certificate in {}",
                    files.certificate.display()
                )),
                rustls::Error::InvalidCertificate(cause) => {
                    bad_certificate(&format!("the first certificate is invalid: {cause}"))
                }
                _ => bad_key("the key is not RSA (2048 to 4096 bits), P-256, P-384 or Ed25519"),
            })?;
        config.alpn_protocols = vec![b"http/1.1".to_vec()];

        let url = public_url.and_then(|it| Url::parse(it).ok());
        let host = url.as_ref().and_then(Url::host_str).map(|it| it.trim_matches(['[', ']']));
        let chain_defects = chain::defects(&chain, host, Duration::from_secs(now_ms() / 1000));
        defects.extend(
            chain_defects.into_iter().map(|(defect, cause)| (defect, bad_certificate(&cause))),
        );
        // The key must not be world-readable or world-writable. Group access is allowed, because
        // Debian uses it for the `ssl-cert` group.
        let metadata = files.key.metadata().map_err(|error| TlsError::new(&files.key, error))?;
        if metadata.permissions().mode() & 0o006 != 0 {
            defects.insert(
                Defect::KeyMode,
                bad_key("all users can access the key; run `chmod 600` on it"),
            );
        }
        Ok(Identity {
            acceptor: TlsAcceptor::from(Arc::new(config)),
            digest: self.digest(),
            expiry_s: i64::try_from(expiry.as_secs()).unwrap_or(i64::MAX),
            chain,
            defects,
        })
    }
}

fn read(path: &Path) -> Result<Zeroizing<Vec<u8>>, TlsError> {
    let mut bytes = Zeroizing::new(Vec::new());
    let size = File::open(path)
        .and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes))
        .map_err(|error| TlsError::new(path, error))?;
    if size as u64 > MAX_FILE_BYTES {
        return Err(TlsError::new(path, "the file is larger than 1 MiB"));
    }
    Ok(bytes)
}

/// Inserts a line break before each PEM section that comes directly after a byte order mark or
/// another section. The parser skips sections that do not start on their own line.
fn separate_sections(pem: &[u8]) -> Zeroizing<Vec<u8>> {
    // The capacity prevents a reallocation, which would leave a copy of a key in memory.
    let mut lines = Zeroizing::new(Vec::with_capacity(2 * pem.len()));
    for (index, byte) in pem.iter().enumerate() {
        let (before, rest) = pem.split_at(index);
        if rest.starts_with(b"-----BEGIN ")
            && (before.ends_with(b"-----") || before.ends_with("\u{feff}".as_bytes()))
        {
            lines.push(b'\n');
        }
        lines.push(*byte);
    }
    lines
}
