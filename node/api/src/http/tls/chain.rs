//! Checks of a certificate chain that need no knowledge of the CAs that clients trust.

use std::{collections::BTreeMap, time::Duration};

use der::{
    AnyRef, DateTime, Decode, SliceReader, Tag, Tagged,
    asn1::{GeneralizedTime, UtcTime},
};
use rustls::{
    CertificateError, RootCertStore,
    client::{verify_server_cert_signed_by_trust_anchor, verify_server_name},
    pki_types::{CertificateDer, ServerName, UnixTime},
    server::ParsedCertificate,
};

/// Describes a signature that the CLI and other nodes cannot verify.
pub(crate) const UNSUPPORTED_SIGNATURE: &str = "is signed with an unsupported algorithm; ask the CA \
    for SHA-256 or SHA-384 with RSA, P-256 or P-384";

/// A kind of defect that does not prevent serving a certificate and its key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Defect {
    Dates,
    Name,
    Algorithm,
    Usage,
    Chain,
    /// The key file's permissions give all users access.
    KeyMode,
}

/// Fields of a version 3 certificate (RFC 5280, section 4.1).
pub(super) struct Fields<'a> {
    algorithm: &'a [u8],
    issuer: &'a [u8],
    subject: &'a [u8],
    /// The start of the validity period, or `None` if it is before 1970.
    not_before: Option<DateTime>,
    pub(super) not_after: DateTime,
}

impl Fields<'_> {
    pub(super) fn parse(certificate: &[u8]) -> der::Result<Fields<'_>> {
        fn field(sequence: AnyRef<'_>, index: usize) -> der::Result<AnyRef<'_>> {
            let mut fields = SliceReader::new(sequence.value())?;
            for _ in 0..index {
                AnyRef::decode(&mut fields)?;
            }
            AnyRef::decode(&mut fields)
        }
        let tbs_certificate = field(AnyRef::from_der(certificate)?, 0)?;
        let validity = |index| -> der::Result<DateTime> {
            let time = field(field(tbs_certificate, 4)?, index)?;
            Ok(match time.tag() {
                Tag::UtcTime => time.decode_as::<UtcTime>()?.to_date_time(),
                _ => time.decode_as::<GeneralizedTime>()?.to_date_time(),
            })
        };
        Ok(Fields {
            algorithm: field(tbs_certificate, 2)?.value(),
            issuer: field(tbs_certificate, 3)?.value(),
            subject: field(tbs_certificate, 5)?.value(),
            not_before: validity(0).ok(),
            not_after: validity(1)?,
        })
    }

    fn is_self_issued(&self) -> bool {
        self.issuer == self.subject
    }
}

/// Returns the reasons for which clients of `host` would refuse the chain at the Unix time `now`.
pub(super) fn defects(
    chain: &[CertificateDer<'_>],
    host: Option<&str>,
    now: Duration,
) -> BTreeMap<Defect, String> {
    let algorithms = super::crypto_provider().signature_verification_algorithms.all;
    let mut defects = BTreeMap::new();
    let mut report = |defect, index: usize, cause: &str| {
        defects.entry(defect).or_insert_with(|| match index {
            0 => format!("the certificate {cause}"),
            _ => format!("certificate {} of the chain {cause}", index + 1),
        });
    };
    let mut issuers = RootCertStore::empty();
    // Whether the chain must include the issuer of the server's certificate. This is false for a
    // chain of one certificate, because a CA that the clients trust might have issued it directly.
    let mut needs_issuer = false;
    for (index, certificate) in chain.iter().enumerate() {
        if index > 0 && issuers.add(certificate.clone()).is_err() {
            report(Defect::Chain, index, "is damaged");
        }
        // Skip the root CA's certificate, because clients use their own copy of it. That
        // certificate can be in the X.509 version 1 format, so a failure to parse it is ignored
        // too.
        let fields =
            Fields::parse(certificate).ok().filter(|fields| index == 0 || !fields.is_self_issued());
        let Some(fields) = fields else { continue };
        needs_issuer |= index == 0 && chain.len() > 1 && !fields.is_self_issued();
        if fields.not_after.unix_duration() < now {
            report(Defect::Dates, index, &format!("expired at {}", fields.not_after));
        }
        if let Some(start) = fields.not_before.filter(|start| now < start.unix_duration()) {
            report(Defect::Dates, index, &format!("is not valid before {start}"));
        }
        if !algorithms
            .iter()
            .any(|algorithm| algorithm.signature_alg_id().as_ref() == fields.algorithm)
        {
            report(Defect::Algorithm, index, UNSUPPORTED_SIGNATURE);
        }
    }
    let Some(Ok(leaf)) = chain.first().map(ParsedCertificate::try_from) else {
        report(Defect::Chain, 0, "is damaged");
        return defects;
    };
    if let Some(host) = host
        && !ServerName::try_from(host).is_ok_and(|name| verify_server_name(&leaf, &name).is_ok())
    {
        report(
            Defect::Name,
            0,
            &format!("lacks {host}, the host of public_url, in subjectAltName"),
        );
    }
    let now = UnixTime::since_unix_epoch(now);
    let verified = verify_server_cert_signed_by_trust_anchor(&leaf, &issuers, &[], now, algorithms);
    if let Err(rustls::Error::InvalidCertificate(cause)) = verified {
        use CertificateError as E;
        match cause {
            // Reported above.
            E::Expired | E::ExpiredContext { .. } | E::NotValidYetContext { .. } => {}
            E::UnknownIssuer if !needs_issuer => {}
            E::UnknownIssuer | E::BadSignature => {
                report(Defect::Chain, 0, "was not issued by any certificate that follows it");
            }
            E::UnsupportedSignatureAlgorithmContext { .. }
            | E::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
                report(Defect::Algorithm, 0, UNSUPPORTED_SIGNATURE);
            }
            E::InvalidPurpose | E::InvalidPurposeContext { .. } => {
                report(Defect::Usage, 0, "lacks serverAuth in extendedKeyUsage");
            }
            // rustls has no variant for this case.
            other if other.to_string().contains("CaUsedAsEndEntity") => {
                report(Defect::Usage, 0, "is a CA certificate; it needs basicConstraints=CA:FALSE");
            }
            other => report(Defect::Chain, 0, &format!("is invalid: {other}")),
        }
    }
    defects
}

/// Returns whether `new` is a single certificate whose issuer is an intermediate certificate of
/// `old`.
pub(super) fn drops_intermediate(old: &[CertificateDer<'_>], new: &[CertificateDer<'_>]) -> bool {
    let [leaf] = new else { return false };
    let mut issuers = old.iter().skip(1).filter_map(|it| Fields::parse(it).ok());
    Fields::parse(leaf).is_ok_and(|leaf| {
        issuers.any(|issuer| !issuer.is_self_issued() && issuer.subject == leaf.issuer)
    })
}
