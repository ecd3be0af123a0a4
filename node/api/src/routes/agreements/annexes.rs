//! Reads the annexes of agreements, and the fields that agreements withhold without listing them.

use std::collections::BTreeMap;

use precinto_ports::{Consistency, NodePort, QueryCall};
use precinto_protocol::{
    agreements::{
        CONTRACT, ListQuery, Share,
        annex::{Annex, AnnexPage, Clause},
    },
    cbor,
    hash::Hash,
};
use precinto_records::{Schema, sharing::effective_share};

use super::PAGE_SIZE;
use crate::error::ApiError;

/// The annexes of a channel's agreements.
#[derive(Default)]
pub(super) struct Annexes {
    by_id: BTreeMap<String, Annex>,
    /// Whether the installed contract supports annexes.
    pub(super) is_supported: bool,
}

impl Annexes {
    /// Reads all annexes. A proposal stores its agreement and its annex together, so the result has
    /// the annex of every agreement that the caller has read before.
    pub(super) async fn read(node: &dyn NodePort) -> Result<Annexes, ApiError> {
        Annexes::read_with(node, Consistency::Local).await
    }

    /// Reads all annexes with a chosen consistency.
    pub(super) async fn read_with(
        node: &dyn NodePort,
        consistency: Consistency,
    ) -> Result<Annexes, ApiError> {
        let mut by_id = BTreeMap::new();
        let mut after = Vec::new();
        loop {
            let args = cbor::encode(&ListQuery { after, limit: PAGE_SIZE });
            let query = QueryCall { contract: CONTRACT.into(), method: Annex::QUERY.into(), args };
            let answer = match node.query(query, consistency).await {
                Err(error) if error.code == "unknown-method" => return Ok(Annexes::default()),
                answer => answer?,
            };
            let page: AnnexPage = cbor::decode(&answer.result)
                .map_err(|error| ApiError::undecodable("the list of annexes", error))?;
            by_id.extend(page.items.into_iter().map(|it| (it.id.clone(), it)));
            after = page.next;
            if after.is_empty() {
                return Ok(Annexes { by_id, is_supported: true });
            }
        }
    }

    /// Returns the clauses of an agreement's annex; none if it has no annex.
    pub(super) fn clauses(&self, id: &str) -> &[Clause] {
        self.by_id.get(id).map_or(&[], |it| &it.clauses)
    }

    /// Returns the digest of an agreement's annex.
    pub(super) fn digest(&self, id: &str) -> Option<Hash> {
        self.by_id.get(id).map(Annex::digest)
    }

    /// Describes the clauses whose meaning this release does not know.
    pub(super) fn unknown_clauses(&self, id: &str) -> Vec<String> {
        let is_unknown = |it: &&Clause| it.schema_name().and_then(Schema::find_by_name).is_none();
        let unknown = self.clauses(id).iter().filter(is_unknown);
        unknown.map(|Clause { kind, value }| format!("{kind} {value}")).collect()
    }
}

/// Returns the terms that apply to a record of the newest schema.
pub(super) fn newest_share(share: &Share, annex: &[Clause]) -> Share {
    effective_share(share, annex, Schema::newest(share.record_type).version)
}

/// Returns the fields that the `effective` terms withhold, and that `share` does not list.
pub(super) fn also_withheld(share: &Share, effective: &Share) -> Vec<String> {
    effective.withheld.iter().filter(|it| !share.withheld.contains(it)).cloned().collect()
}
