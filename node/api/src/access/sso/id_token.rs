//! Verification of an ID token.
//!
//! The `openidconnect` library refuses a token in which any standard claim has an unexpected type.
//! This module therefore verifies the signature on the original token, and passes the library a
//! copy that contains only the [`CHECKED_CLAIMS`].

use base64ct::{Base64UrlUnpadded, Encoding};
use openidconnect::{
    ClaimsVerificationError as Invalid, ClientId, JsonWebKey, JsonWebKeyId, JwsSigningAlgorithm,
    Nonce, SignatureVerificationError,
    core::{CoreIdToken, CoreIdTokenVerifier, CoreJwsSigningAlgorithm, CoreProviderMetadata},
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Map, Value};

/// The claims that decide whether a token is valid.
const CHECKED_CLAIMS: [&str; 6] = ["iss", "sub", "aud", "azp", "exp", "nonce"];

/// Longest subject identifier that OpenID Connect allows, in bytes.
const MAX_SUBJECT_BYTES: usize = 255;

#[derive(Deserialize)]
struct Header {
    alg: CoreJwsSigningAlgorithm,
    kid: Option<JsonWebKeyId>,
}

/// Checks signature, issuer, audience, expiry and nonce. Returns the subject and all claims.
pub(super) fn verify(
    token: &str,
    metadata: &CoreProviderMetadata,
    client_id: &ClientId,
    nonce: &Nonce,
) -> Result<(String, Map<String, Value>), Invalid> {
    let malformed = || Invalid::Other("not a signed, unencrypted JSON Web Token".into());
    let (signing_input, signature) = token.rsplit_once('.').ok_or_else(malformed)?;
    let (header, payload) = signing_input.split_once('.').ok_or_else(malformed)?;
    let signature_bytes = Base64UrlUnpadded::decode_vec(signature).map_err(|_| malformed())?;
    verify_signature(
        metadata,
        &decode(header).ok_or_else(malformed)?,
        signing_input,
        &signature_bytes,
    )
    .map_err(Invalid::SignatureVerification)?;
    let claims: Map<String, Value> = decode(payload).ok_or_else(malformed)?;

    let mut reduced_claims = claims.clone();
    reduced_claims.retain(|name, _| CHECKED_CLAIMS.contains(&name.as_str()));
    // The library requires this claim, but does not check its value.
    reduced_claims.insert("iat".into(), 0.into());
    let reduced_payload =
        Base64UrlUnpadded::encode_string(Value::Object(reduced_claims).to_string().as_bytes());
    let reduced_token: CoreIdToken =
        format!("{header}.{reduced_payload}.{signature}").parse().map_err(|_| {
            Invalid::Other(format!(
                "one of the claims {} is missing or malformed",
                CHECKED_CLAIMS.join(", ")
            ))
        })?;
    let issuer = metadata.issuer().clone();
    let keys = metadata.jwks().clone();
    // The signature was verified above, on the original token. It does not match the reduced token.
    let verifier = CoreIdTokenVerifier::new_public_client(client_id.clone(), issuer, keys)
        .insecure_disable_signature_check();
    let verified_claims = reduced_token.claims(&verifier, nonce)?;
    if verified_claims.authorized_party().is_some_and(|party| party != client_id) {
        return Err(Invalid::InvalidAudience("the authorized party is another client".into()));
    }
    let subject = verified_claims.subject().as_str();
    if !(1..=MAX_SUBJECT_BYTES).contains(&subject.len()) {
        return Err(Invalid::InvalidSubject(format!("must have 1 to {MAX_SUBJECT_BYTES} bytes")));
    }
    Ok((subject.to_owned(), claims))
}

fn verify_signature(
    metadata: &CoreProviderMetadata,
    Header { alg, kid }: &Header,
    signing_input: &str,
    signature: &[u8],
) -> Result<(), SignatureVerificationError> {
    let is_advertised = metadata.id_token_signing_alg_values_supported().contains(alg);
    if !is_advertised || alg.uses_shared_secret() || *alg == CoreJwsSigningAlgorithm::None {
        let reason = format!("{alg:?} is not an asymmetric algorithm that the provider advertises");
        return Err(SignatureVerificationError::DisallowedAlg(reason));
    }
    let mut result = Err(SignatureVerificationError::NoMatchingKey);
    for key in metadata.jwks().keys() {
        if result.is_err() && (kid.is_none() || key.key_id() == kid.as_ref()) {
            // This also checks that the key's type, use and algorithm permit `alg`.
            result = key.verify_signature(alg, signing_input.as_bytes(), signature);
        }
    }
    result
}

fn decode<T: DeserializeOwned>(part: &str) -> Option<T> {
    serde_json::from_slice(&Base64UrlUnpadded::decode_vec(part).ok()?).ok()
}
