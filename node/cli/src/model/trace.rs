//! `precinto model trace`: a proof of whether a control result is in a model's training set.

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use precinto_client::{Client, ProofOf, types::RecordFilter};
use precinto_protocol::{
    proof::{
        ProofBundle,
        trace::{self, ROOT_POINTER},
    },
    records::RecordId,
};

use super::{
    registry::{self, MODEL},
    write_file,
};
use crate::{exit::Failure, output, proof};

const RESULT: &str = "control-result";

/// Options of `model trace`.
#[derive(Debug, Args)]
pub struct Trace {
    /// Name of the model, such as risk/1
    model: String,
    /// Id of the control result, or its reference
    record: String,
    /// Owner of the control result; default: your own member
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
        let id = self.record_id(client, owner).await?;
        let bundle = async |record_type, member, id: &str, fields: &str| {
            let of = ProofOf::Record { record_type, member, id, version: None, fields };
            anyhow::Ok(ProofBundle::decode(&proof::fetch(client, of).await?)?)
        };
        let record = bundle(RESULT, owner, &id.to_string(), "").await?;
        let membership = model.manifest(client, json).await?.prove(owner, &id);
        let trace = trace::Trace {
            model: bundle(MODEL, &model.member, &model.id, &format!("/reference,{ROOT_POINTER}"))
                .await?,
            record,
            membership: membership.context("the model's training manifest is not sorted")?,
        };
        trace
            .verify_membership()
            .context("the model's training manifest does not match its card")?;
        write_file(&self.proof, &trace.encode())?;
        let (name, file) = (&self.model, self.proof.display());
        let version = trace.membership.leaf.map(|it| it.version);
        if json {
            output::json(&serde_json::json!({
                "model": name, "member": owner, "id": id.to_string(),
                "included": version.is_some(), "version": version, "proof": self.proof,
            }));
        } else {
            let verdict = describe(owner, &id, version, name);
            output::line(format_args!("{verdict}\nCheck the proof with: precinto verify {file}"));
        }
        Ok(())
    }

    async fn record_id(&self, client: &Client, owner: &str) -> anyhow::Result<RecordId> {
        if let Ok(id) = self.record.parse() {
            return Ok(id);
        }
        let (member, reference) = (Some(owner.into()), Some(self.record.clone()));
        let filter = RecordFilter { member, reference, ..RecordFilter::default() };
        let found = client.find_records(RESULT, &filter, None, None).await?.records;
        let message = format!("this node has no control result {:?} of {owner}", self.record);
        let hint = "for a partner's result, add --member; for an erased result, specify its id";
        ensure!(!found.is_empty(), Failure::failed("unknown-record", message, hint));
        Ok(found[0].id.parse()?)
    }
}

/// States the outcome of a trace. `version` is the one that the model was trained on, if any.
pub(crate) fn describe(owner: &str, id: &RecordId, version: Option<u32>, model: &str) -> String {
    match version {
        Some(version) => format!(
            "Control result {id} of {owner}, version {version}, IS in the training set of {model}."
        ),
        None => format!("Control result {id} of {owner} is NOT in the training set of {model}."),
    }
}
