//! The CA certificates that a client trusts, and descriptions of TLS failures.

use std::{
    error::Error,
    io,
    sync::atomic::{AtomicBool, Ordering},
};

use reqwest::{Certificate, ClientBuilder};
use rustls::{CertificateError, InvalidMessage};

/// Whether this process found no CA certificate on the system. Only error messages depend on it.
static NO_SYSTEM_CA: AtomicBool = AtomicBool::new(false);

/// Builds an HTTP client that trusts only the certificates in `ca`, or else those of the system.
pub(crate) fn build_http_client(
    builder: impl Fn() -> ClientBuilder,
    ca: Option<&[u8]>,
) -> reqwest::Result<reqwest::Client> {
    // An error only means that this process already has a default cryptography provider.
    #[allow(
        deprecated,
        reason = "ring lacks post-quantum key exchange, but libp2p needs it anyway"
    )]
    let _ = rustls::crypto::ring::default_provider().install_default();
    let Some(ca) = ca else {
        // On a system without CA certificates, reqwest refuses to build a client. Retry with an
        // empty certificate list, so that plain `http` still works.
        return builder().build().or_else(|_| {
            NO_SYSTEM_CA.store(true, Ordering::Relaxed);
            builder().tls_certs_only(Vec::new()).build()
        });
    };
    let roots = match Certificate::from_pem_bundle(ca) {
        Ok(roots) if !roots.is_empty() => roots,
        // Not PEM: treat the bytes as one DER certificate. If they are not DER either, `build`
        // fails below.
        _ => vec![Certificate::from_der(ca)?],
    };
    builder().tls_certs_only(roots).build()
}

/// Describes a TLS failure that a retry cannot fix. Returns `None` for every other error.
pub(crate) fn describe_failure(error: &reqwest::Error) -> Option<String> {
    let cause = match rustls_cause(error)? {
        _ if error.is_builder() => {
            return Some("the CA file is not a valid list of PEM certificates".into());
        }
        rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType) if error.is_connect() => {
            return Some("the node does not use TLS at this address; try http://".into());
        }
        rustls::Error::InvalidCertificate(cause) => cause,
        _ => return None,
    };
    let cause = match cause {
        CertificateError::UnknownIssuer if NO_SYSTEM_CA.load(Ordering::Relaxed) => {
            "its issuer is an unknown CA, and this system has no CA certificates".into()
        }
        CertificateError::UnknownIssuer => "its issuer is an unknown CA".into(),
        CertificateError::BadSignature => "its signature is not from the trusted CA".into(),
        CertificateError::UnsupportedSignatureAlgorithmContext { .. }
        | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            "it is signed with an unsupported algorithm; ask the CA for SHA-256 or SHA-384 with \
             RSA, P-256 or P-384"
                .into()
        }
        // `openssl req -x509` creates a CA certificate by default. Match on the error's text,
        // because rustls has no variant for this case.
        other if other.to_string().contains("CaUsedAsEndEntity") => {
            "it is a CA certificate; a server's certificate needs basicConstraints=CA:FALSE".into()
        }
        other => other.to_string(),
    };
    Some(format!("failed to verify the node's TLS certificate: {cause}"))
}

fn rustls_cause(error: &reqwest::Error) -> Option<&rustls::Error> {
    let mut cause: &(dyn Error + 'static) = error;
    loop {
        if let Some(tls_error) = cause.downcast_ref::<rustls::Error>() {
            return Some(tls_error);
        }
        // Unwrap an `io::Error` with `get_ref`, because its `source` skips the wrapped error.
        if let Some(wrapper) = cause.downcast_ref::<io::Error>() {
            cause = wrapper.get_ref()?;
        } else {
            cause = cause.source()?;
        }
    }
}
