//! Verifies a *trace*: a proof that a control result or a scan is, or is not, in a model's training
//! set. The model's *manifest* is the Merkle tree that lists the records of that set.

use precinto_protocol::{
    proof::{Claim, ProofBundle, ProofError, Proven, Verifier, trace::Trace},
    records::model,
};
use serde::Serialize;

use super::{
    description::Conclusion,
    record::{self, ShownVersion},
    refusal_failure,
    signers::chain_failure,
    trust::{self, TrustFile},
};
use crate::{
    commands::model::trace::{DataKind, RESULTS, SCANS},
    exit::Failure,
    output::{self, Table},
};

/// The facts that a trace proves.
#[derive(Serialize)]
pub(super) struct TraceResult {
    kind: &'static str,
    /// Name of the model.
    model: String,
    /// The versions of the model's record, which show how its status changed.
    model_versions: Vec<ShownVersion>,
    /// Type of the traced record.
    record_type: &'static str,
    #[serde(skip)]
    record_kind: DataKind,
    /// Whether the model's manifest lists the record.
    pub(super) included: bool,
    /// The version that the manifest lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<u32>,
    /// The record's versions.
    record_versions: Vec<ShownVersion>,
}

/// Verifies the model's bundle, the record's bundle and the Merkle path in the model's manifest.
/// Also checks that all three refer to the same model and record.
pub(super) fn verify(
    trace: &Trace,
    verifier: &Verifier,
    trusted: &TrustFile,
) -> anyhow::Result<(TraceResult, Proven)> {
    verifier.bundle(&trace.record).map_err(chain_failure)?;
    let proven = verifier.bundle(&trace.model).map_err(chain_failure)?;
    trust::contract_id(&trusted.contracts, model::CONTRACT)?;
    let record_kind = data_kind(trace, trusted)?;
    let check = || {
        trace.verify_membership()?;
        let model_card = record::disclosed_fields(&trace.model)
            .ok_or(ProofError::Mismatch("no card is disclosed"))?;
        let name = model_card.fields.get("/reference").and_then(|it| it.as_str());
        let name = name.ok_or(ProofError::Mismatch("the model's name is not disclosed"))?;
        let model_versions =
            versions(&trace.model, trusted, model::CONTRACT, (&model_card.member, &model_card.id))?;
        let disclosed_commitment = trace.model.disclosed()?.map(|it| it.commitment.to_hex());
        if Some(&model_versions[0].commitment) != disclosed_commitment.as_ref() {
            return Err(ProofError::Mismatch("the disclosed card is not the registered one"));
        }
        let membership = &trace.membership;
        let id = trace.membership.id.to_string();
        let record_versions =
            versions(&trace.record, trusted, record_kind.contract, (&membership.owner, &id))?;
        if let Some(leaf) = &membership.leaf {
            let manifest_version = (leaf.version, leaf.commitment.to_hex());
            if !record_versions
                .iter()
                .any(|it| (it.number, it.commitment.clone()) == manifest_version)
            {
                return Err(ProofError::Mismatch(
                    "the manifest lists a version that is not on the ledger",
                ));
            }
        }
        let version = membership.leaf.as_ref().map(|leaf| leaf.version);
        // Escape the name, because the trainer chose it and it could contain terminal control
        // characters.
        let model = name.escape_debug().to_string();
        let included = version.is_some();
        Ok((
            TraceResult {
                kind: "training-set",
                model,
                model_versions,
                record_type: record_kind.record_type,
                record_kind,
                included,
                version,
                record_versions,
            },
            proven,
        ))
    };
    Ok(check().map_err(|error| refusal_failure(&error))?)
}

/// Determines whether the traced record is a control result or a scan, by finding the contract that
/// stores it.
fn data_kind(trace: &Trace, trusted: &TrustFile) -> Result<DataKind, Failure> {
    let kinds = [RESULTS, SCANS];
    let id = trace.membership.id.to_string();
    let record = (trace.membership.owner.as_str(), id.as_str());
    let is_proven = |it: &DataKind| versions(&trace.record, trusted, it.contract, record).is_ok();
    kinds.into_iter().find(is_proven).ok_or_else(|| {
        let contracts = kinds.into_iter().map(|it| it.contract);
        let unlisted_contracts: Vec<&str> =
            contracts.filter(|it| !trusted.contracts.contains_key(*it)).collect();
        match trust::unlisted_contracts(trusted, &trace.record).next() {
            Some(_) if !unlisted_contracts.is_empty() => {
                trust::unknown_contract(&unlisted_contracts.join(" or "))
            }
            _ => refusal_failure(&ProofError::Mismatch("a record is not proven to exist")),
        }
    })
}

/// Returns the versions of a record that a bundle proves in `contract`. Fails if there are none.
fn versions(
    bundle: &ProofBundle,
    trusted: &TrustFile,
    contract: &str,
    (member, id): (&str, &str),
) -> Result<Vec<ShownVersion>, ProofError> {
    let contract_versions = bundle.claims.iter().filter_map(|claim| match claim {
        Claim::Listing(listing)
            if trusted.contracts.get(contract) == Some(&listing.prefix.contract()) =>
        {
            record::versions(listing, contract)
        }
        _ => None,
    });
    let record_versions: Vec<_> =
        contract_versions.flatten().filter(|it| it.member == member && it.id == id).collect();
    if record_versions.is_empty() {
        Err(ProofError::Mismatch("a record is not proven to exist"))
    } else {
        Ok(record_versions)
    }
}

impl TraceResult {
    pub(super) fn conclusion(&self, trace: &Trace) -> Conclusion {
        let record = &trace.membership;
        let trainer = &self.model_versions[0].member;
        Conclusion {
            kind: "training set",
            subject: format!("{} {} of {}", self.record_kind.noun, record.id, record.owner),
            question: format!(
                "Is the record in the training set of model {} of {trainer}?",
                self.model
            ),
            answer: self
                .version
                .map_or("NOT IN THE SET".into(), |it| format!("IN THE SET: version {it}")),
            ..Conclusion::default()
        }
    }

    /// Prints the versions of the model and of the record.
    pub(super) fn print(&self) {
        let mut table = Table::new(["RECORD", "VERSION", "RECORDED (UTC)", "STATUS"]);
        let kinds =
            [("model", &self.model_versions), (self.record_kind.noun, &self.record_versions)];
        for (kind, version) in
            kinds.into_iter().flat_map(|(kind, versions)| versions.iter().map(move |it| (kind, it)))
        {
            let status = version.facts.get("status").map_or("filed", String::as_str).to_owned();
            let status = version.withdrawn.map_or(status, |reason| format!("withdrawn ({reason})"));
            table.row([
                kind.into(),
                version.number.to_string(),
                output::time(version.recorded_ms),
                status,
            ]);
        }
        output::table(&table);
    }
}
