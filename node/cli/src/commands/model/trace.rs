//! `precinto model trace`: a proof of whether a record is in a model's training set.

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use precinto_analytics::classifier::AnyCard;
use precinto_client::{
    Client, ProofOf,
    types::{RecordFilter, RecordScope},
};
use precinto_protocol::{
    proof::trace::{self, ROOT_POINTER},
    records::{RecordId, control, reference},
};

use super::{
    registry::{self, MODEL_RECORD_TYPE},
    write_file,
};
use crate::{exit::Failure, output, proof};

/// A kind of training data: control results or scans.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct DataKind {
    pub(crate) record_type: &'static str,
    pub(crate) contract: &'static str,
    /// Name within a sentence.
    pub(crate) noun: &'static str,
    /// Name at the start of a sentence.
    title: &'static str,
}

/// The training data of a risk model.
pub(crate) const RESULTS: DataKind = DataKind {
    record_type: "control-result",
    contract: control::CONTRACT,
    noun: "control result",
    title: "Control result",
};

/// The training data of an image classifier.
pub(crate) const SCANS: DataKind = DataKind {
    record_type: "reference-data",
    contract: reference::CONTRACT,
    noun: "scan",
    title: "Scan",
};

/// Options of `model trace`.
#[derive(Debug, Args)]
pub struct Trace {
    /// Name of the model, such as risk/1
    model: String,
    /// Id or reference of the record: a control result for a risk model, a scan for an image
    /// classifier
    record: String,
    /// Owner of the record; default: your own member
    #[arg(long)]
    member: Option<String>,
    /// Output file for the proof, which `precinto verify` checks offline
    #[arg(long, value_name = "FILE")]
    proof: PathBuf,
}

impl Trace {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let model = registry::find(client, Some(&self.model)).await?;
        let owner = self.member.as_deref().unwrap_or(&model.member);
        let manifest = model.manifest(client, json).await?;
        // Refuse to trace a partner's scan in a federated model. The manifest of such a model lists
        // only this member's scans, so the proof would say "not in the training set" even for a
        // scan that the partner contributed.
        if let AnyCard::Classifier(card) = &model.card
            && owner != model.member
            && card.classifier.sources.iter().any(|it| it.member == owner)
            && !manifest.records.iter().any(|it| it.owner == owner)
        {
            let message =
                format!("only {owner} knows which scans it contributed to {}", self.model);
            let hint =
                format!("ask {owner} to trace the scan in its own registration of the model");
            return Err(Failure::failed("invalid-model", message, hint).into());
        }
        let kind = DataKind::for_card(&model.card);
        let id = self.record_id(client, kind, owner).await?;
        let fetch_proof = async |record_type, member, id: &str, fields: &str| {
            let subject = ProofOf::Record { record_type, member, id, version: None, fields };
            proof::fetch(client, subject).await
        };
        let record = fetch_proof(kind.record_type, owner, &id.to_string(), "").await?;
        // This proves that the record is in the training set, or that it is not.
        let membership = manifest.prove(owner, &id);
        let trace = trace::Trace {
            model: fetch_proof(
                MODEL_RECORD_TYPE,
                &model.member,
                &model.id,
                &format!("/reference,{ROOT_POINTER}"),
            )
            .await?,
            record,
            membership: membership.context("the model's training manifest is not sorted")?,
        };
        trace
            .verify_membership()
            .context("the model's training manifest does not match its card")?;
        write_file(&self.proof, &trace.encode())?;
        let name = &self.model;
        let file = self.proof.display();
        let version = trace.membership.leaf.map(|it| it.version);
        if json {
            output::json(&serde_json::json!({
                "model": name, "member": owner, "id": id.to_string(), "type": kind.record_type,
                "included": version.is_some(), "version": version, "proof": self.proof,
            }));
        } else {
            let verdict = kind.describe_trace(owner, &id, version, name);
            output::line(format_args!("{verdict}\nCheck the proof with: precinto verify {file}"));
        }
        Ok(())
    }

    async fn record_id(
        &self,
        client: &Client,
        kind: DataKind,
        owner: &str,
    ) -> anyhow::Result<RecordId> {
        if let Ok(id) = self.record.parse() {
            return Ok(id);
        }
        let member = Some(owner.into());
        let reference = Some(self.record.clone());
        let filter = RecordFilter { member, reference, ..RecordFilter::default() };
        let query = (&filter, &RecordScope::default());
        let matches =
            client.find_records_with(kind.record_type, query, None, None, None).await?.records;
        let message = format!("this node has no {} {:?} of {owner}", kind.noun, self.record);
        let hint = "for a partner's record, add --member; for an erased record, specify its id";
        ensure!(!matches.is_empty(), Failure::failed("unknown-record", message, hint));
        Ok(matches[0].id.parse()?)
    }
}

impl DataKind {
    pub(super) fn for_card(card: &AnyCard) -> DataKind {
        match card {
            AnyCard::Risk(_) => RESULTS,
            AnyCard::External(card) if card.external.record_type == RESULTS.record_type => RESULTS,
            AnyCard::Classifier(_) | AnyCard::External(_) => SCANS,
        }
    }

    /// Describes the outcome of a trace. `version` is the record version that the model was trained
    /// on, if any.
    pub(crate) fn describe_trace(
        self,
        owner: &str,
        id: &RecordId,
        version: Option<u32>,
        model: &str,
    ) -> String {
        let record = format!("{} {id} of {owner}", self.title);
        match version {
            Some(version) => {
                format!("{record}, version {version}, IS in the training set of {model}.")
            }
            None => format!("{record} is NOT in the training set of {model}."),
        }
    }
}
