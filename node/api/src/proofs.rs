//! Builds the proof files that the `/proof` paths return.
//!
//! A claim ([`ProofOf`]) selects a part of the ledger. A bundle proves a list of claims. A proof
//! file holds a bundle and the query that it answers; a bare bundle comes without the query.

use std::{collections::BTreeSet, convert::Infallible};

use axum::{
    extract::FromRequestParts,
    http::{header, request::Parts},
    response::{IntoResponse, Response},
};
use precinto_ports::{NodePort, ProofOf, codes};
use precinto_protocol::{
    aeo, cbor,
    commitment::Disclosure,
    hash::Hash,
    proof::{
        MAX_BUNDLE_BYTES, ProofBundle,
        details::Details,
        question::{ProofFile, Subject},
    },
    records::{HISTORY, RecordId},
};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::error::ApiError;

/// Media type of a `.precinto` file (docs/assurance/FORMATS.md).
pub(crate) const MEDIA_TYPE: &str = "application/vnd.precinto.proof";

/// Looks up a normalized authorization number in the contract's index. Returns the operator's
/// lookup tag, and the height of the state that was read.
pub(crate) fn operator_tag_by_number(
    node: &dyn NodePort,
    member: &str,
    number: &str,
) -> Option<(Hash, u64)> {
    let key = [aeo::NUMBER, member.as_bytes(), number.as_bytes()];
    let stored = node.state_value(aeo::CONTRACT, &key)?;
    Some((cbor::decode(&stored.value).ok()?, stored.height))
}

/// Format of the requested proof.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ProofParam {
    /// A file that proves the answer to anybody, without this node.
    Bundle,
    /// Like `Bundle` without the seals, for verifiers that have a current trust file.
    Short,
    /// The proof with its seals, but without the query or operators' names. For verifiers older
    /// than release 0.4.
    Bare,
}

/// Responds with a proof of `claims` as of the newest state that members have signed. The file is
/// named `name`.
pub(crate) async fn bundle_response(
    node: &dyn NodePort,
    format: ProofParam,
    name: &str,
    claims: Vec<ProofOf>,
) -> Result<Response, ApiError> {
    let file = match format {
        ProofParam::Bundle | ProofParam::Bare => node.prove(claims).await?,
        ProofParam::Short => build_bundle(node, format, claims).await?.encode(),
    };
    Ok(file_response(name, file))
}

/// The kind of client that requests a proof. SDKs older than release 0.4 decode the proofs that
/// they fetch, and understand only bare bundles. They set no `User-Agent` themselves, so they are
/// recognized by the default of their HTTP library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recipient {
    /// Sends no `User-Agent`.
    EarlierRust,
    /// Sends the `User-Agent` of httpx.
    EarlierPython,
    Current,
}

impl Recipient {
    /// Whether the client must get a bare bundle, because the request might come from an SDK older
    /// than release 0.4.
    fn expects_bare(self, request: &ProofRequest) -> bool {
        request.details.is_empty()
            && match (self, &request.subject) {
                (Recipient::Current, _) | (Recipient::EarlierPython, Subject::Benefit { .. }) => {
                    false
                }
                (Recipient::EarlierRust, Subject::Benefit { .. }) => true,
                _ => request.as_of.is_none(),
            }
    }
}

impl<S: Sync> FromRequestParts<S> for Recipient {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Recipient, Infallible> {
        if let Some(recipient) = parts.extensions.get::<Recipient>() {
            return Ok(*recipient);
        }
        Ok(match parts.headers.get(header::USER_AGENT) {
            None => Recipient::EarlierRust,
            Some(agent) if agent.as_bytes().starts_with(b"python-httpx/") => {
                Recipient::EarlierPython
            }
            Some(_) => Recipient::Current,
        })
    }
}

/// A query whose result is to be proven.
pub(crate) struct ProofRequest {
    pub(crate) subject: Subject,
    /// The requested times; `None` for the present.
    pub(crate) as_of: Option<aeo::AsOf>,
    /// The parts of the ledger's state on which the result depends.
    pub(crate) claims: Vec<ProofOf>,
    /// The operator details to disclose, each with the claim that proves its record.
    pub(crate) details: Vec<(ProofOf, Disclosure)>,
}

/// Responds with a proof file that includes the query. The file is named `name`.
pub(crate) async fn query_proof_response(
    node: &dyn NodePort,
    (format, recipient): (ProofParam, Recipient),
    name: &str,
    request: ProofRequest,
) -> Result<Response, ApiError> {
    if format == ProofParam::Bare && request.as_of.is_some() {
        return Err(ApiError::parameter(
            "proof",
            "`bare` stores no question, so it cannot be combined with a date or time",
        ));
    }
    if format == ProofParam::Bare || recipient.expects_bare(&request) {
        return bundle_response(node, format, name, request.claims).await;
    }
    let ProofRequest { subject, as_of, claims, details } = request;
    let (bundle, details) = prove_with_details(node, format, claims, details).await?;
    // A node that is cut off takes the effective time from its clock, which is later than its
    // newest block.
    let proven_ms = bundle.head.block.time_ms;
    let effective_ms = node.cut_off().map_or(proven_ms, |outage| outage.now_ms.max(proven_ms));
    let as_of = as_of.unwrap_or(aeo::AsOf { effective_ms, recorded_ms: proven_ms });
    let file = ProofFile::new(subject, as_of, bundle, details).encode();
    check_size(&file, "its question")?;
    Ok(file_response(name, file))
}

/// Proves `claims` and the records from which `details` are disclosed. Returns the bundle, and the
/// details that match a record version in the bundle.
pub(crate) async fn prove_with_details(
    node: &dyn NodePort,
    format: ProofParam,
    mut claims: Vec<ProofOf>,
    details: Vec<(ProofOf, Disclosure)>,
) -> Result<(ProofBundle, Vec<Disclosure>), ApiError> {
    let (record_claims, mut details): (Vec<_>, Vec<_>) = details.into_iter().unzip();
    claims.extend(record_claims);
    let bundle = build_bundle(node, format, claims).await?;
    Details::retain_listed(&mut details, &bundle);
    Ok((bundle, details))
}

/// Checks the final size of a proof file. [`NodePort::prove`] has checked only the part that comes
/// from the ledger.
fn check_size(file: &[u8], added_content: &str) -> Result<(), ApiError> {
    if file.len() > MAX_BUNDLE_BYTES {
        let message = format!("with {added_content}, the proof exceeds {MAX_BUNDLE_BYTES} bytes");
        return Err(ApiError::new(codes::PROOF_TOO_LARGE, message));
    }
    Ok(())
}

/// Like [`bundle_response`], and adds disclosed fields of a private record that `claims` covers.
pub(crate) async fn disclosure_response(
    node: &dyn NodePort,
    format: ProofParam,
    name: &str,
    claims: Vec<ProofOf>,
    disclosure: Disclosure,
) -> Result<Response, ApiError> {
    Ok(file_response(
        name,
        encode_with_disclosure(build_bundle(node, format, claims).await?, disclosure)?,
    ))
}

/// Returns the bundle that proves `claims`.
pub(crate) async fn build_bundle(
    node: &dyn NodePort,
    format: ProofParam,
    claims: Vec<ProofOf>,
) -> Result<ProofBundle, ApiError> {
    let bundle = ProofBundle::decode(&node.prove(claims).await?);
    let bundle = bundle.map_err(|error| ApiError::undecodable("a proof", error))?;
    Ok(if format == ProofParam::Short { bundle.short() } else { bundle })
}

fn encode_with_disclosure(
    mut bundle: ProofBundle,
    disclosure: Disclosure,
) -> Result<Vec<u8>, ApiError> {
    bundle.disclosure = Some(disclosure);
    let file = bundle.encode();
    check_size(&file, "these fields")?;
    if bundle.disclosed().is_err() {
        let message =
            "too few members have signed a state that contains this version of the record";
        return Err(ApiError::new(codes::NOT_ATTESTED, message).retryable());
    }
    Ok(file)
}

/// Responds with a `.precinto` file.
pub(crate) fn file_response(name: &str, file: Vec<u8>) -> Response {
    // Names come from identifiers and numbers. The header must not contain quotes or control
    // characters.
    let name: String = name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
    let disposition = format!("attachment; filename=\"{name}.precinto\"");
    let headers =
        [(header::CONTENT_TYPE, MEDIA_TYPE.to_owned()), (header::CONTENT_DISPOSITION, disposition)];
    (headers, file).into_response()
}

/// Selects all versions of a notarized record.
pub(crate) fn record_claim(contract: &str, member: &str, id: &RecordId) -> ProofOf {
    let components = [HISTORY, member.as_bytes(), &id.0].map(<[u8]>::to_vec).into();
    ProofOf::Records { contract: contract.into(), components }
}

/// Selects the histories of all authorizations of an operator, which determine each one's status at
/// any time.
fn operator_claim(operator: &Hash) -> ProofOf {
    aeo_claim([aeo::HISTORY, operator.as_bytes()])
}

/// Selects the history of the operator with this `tag`. `operators` are the operators that the tag
/// resolves to. If they include other operators, adds their histories and the alias declarations
/// for `tag`.
pub(crate) fn identifier_claims(tag: Hash, operators: impl Iterator<Item = Hash>) -> Vec<ProofOf> {
    let alias_targets: BTreeSet<Hash> = operators.filter(|operator| *operator != tag).collect();
    let mut claims = vec![operator_claim(&tag)];
    if !alias_targets.is_empty() {
        claims.push(aeo_claim([aeo::ALIAS, tag.as_bytes()]));
        claims.extend(alias_targets.iter().map(operator_claim));
    }
    claims
}

/// Selects all inputs of a benefit decision, for any time and any two `parties`. These are the
/// arrangement, the aliases of the identifier, and the history of every operator to which a party's
/// alias ever pointed.
pub(crate) fn benefit_claims(
    node: &dyn NodePort,
    tag: Hash,
    mra: &str,
    parties: &[String],
) -> Result<Vec<ProofOf>, ApiError> {
    let aliases: [&[u8]; 2] = [aeo::ALIAS, tag.as_bytes()];
    let mut operators = BTreeSet::from([tag]);
    for value in node.state_values(aeo::CONTRACT, &aliases)? {
        let alias: aeo::Alias =
            cbor::decode(&value).map_err(|error| ApiError::undecodable("an alias", error))?;
        if parties.contains(&alias.member) {
            operators.insert(alias.operator);
        }
    }
    Ok(operators.iter().map(operator_claim).chain([aeo_claim(aliases), mra_claim(mra)]).collect())
}

/// Selects all inputs of the verdicts on `tags`. `alias_targets` are the operators to which the
/// aliases of these tags point.
pub(crate) fn list_check_claims(
    tags: &BTreeSet<Hash>,
    alias_targets: impl Iterator<Item = Hash>,
) -> Vec<ProofOf> {
    let operators: BTreeSet<Hash> = alias_targets.chain(tags.iter().copied()).collect();
    let aliases = tags.iter().map(|tag| aeo_claim([aeo::ALIAS, tag.as_bytes()]));
    operators.iter().map(operator_claim).chain(aliases).chain([aeo_claim([aeo::MRA])]).collect()
}

/// Selects the history of one authorization.
pub(crate) fn authorization_claim(operator: &Hash, member: &str, number: &str) -> ProofOf {
    aeo_claim([aeo::HISTORY, operator.as_bytes(), member.as_bytes(), number.as_bytes()])
}

/// Selects an arrangement.
pub(crate) fn mra_claim(id: &str) -> ProofOf {
    aeo_claim([aeo::MRA, id.as_bytes()])
}

fn aeo_claim<const N: usize>(components: [&[u8]; N]) -> ProofOf {
    ProofOf::Records {
        contract: aeo::CONTRACT.into(),
        components: components.map(<[u8]>::to_vec).into(),
    }
}

#[cfg(test)]
mod tests {
    use base64ct::{Base64, Encoding};
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_disclosure_that_makes_the_proof_too_large_is_refused() {
        let vectors = include_str!("../../../schemas/vectors/proof.json");
        let vectors: Value = serde_json::from_str(vectors).unwrap();
        let bundle = |vector: &Value| {
            let file = Base64::decode_vec(vector["bundle"].as_str().unwrap()).unwrap();
            ProofBundle::decode(&file).unwrap()
        };
        let mut accepted = vectors["accepted"].as_array().unwrap().iter().map(bundle);
        let bundle = accepted.find(|it| it.disclosure.is_some()).unwrap();
        let disclosure = bundle.disclosure.clone().unwrap();
        assert!(encode_with_disclosure(bundle.clone(), disclosure.clone()).is_ok());
        let hashes = vec![Hash::ZERO; MAX_BUNDLE_BYTES / 32];
        let error =
            encode_with_disclosure(bundle, Disclosure { hashes, ..disclosure }).unwrap_err();
        assert_eq!(error.problem().code, codes::PROOF_TOO_LARGE);
    }
}
