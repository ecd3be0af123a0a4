//! Requests the plan of each row from the node.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{Read, Seek},
};

use futures::{StreamExt, stream};
use precinto_client::{
    Client, ClientError,
    types::{ImportOptions, PlannedRow},
};
use precinto_import::{Mapping, Place, aeo::Row};

use crate::exit::Failure;

/// Number of rows in one request. A node plans this many well within a request's deadline.
const BATCH_SIZE: usize = 500;

/// Number of concurrent requests.
const BATCHES_IN_FLIGHT: usize = 2;

/// Largest file that an older node accepts for a preview, in bytes.
const MAX_PREVIEW_BYTES: u64 = 32 << 20;

/// Requests the plans for the rows of one import file.
pub(super) struct Planner<'a> {
    pub client: Client,
    pub rows: &'a [Row],
    pub options: ImportOptions,
    /// The import file. An older node cannot plan parsed rows, so it is sent this file and
    /// `mapping` instead.
    pub input: &'a File,
    pub mapping: &'a Mapping,
    /// Whether to accept a Mexican tax number (RFC) whose check digit is wrong.
    pub accept_irregular_rfc: bool,
}

fn outdated_node_error(cause: &str) -> Failure {
    let message = format!("the node's release cannot plan this import: {cause}");
    let hint = "upgrade the node, or use the command of the node's release";
    Failure::failed("node-outdated", message, hint)
}

impl Planner<'_> {
    /// Plans the rows at `indexes`, and calls `on_plan` with each index and its plan, in order.
    pub(super) async fn plan_each(
        &self,
        indexes: &[usize],
        mut on_plan: impl FnMut(usize, PlannedRow),
    ) -> anyhow::Result<()> {
        let plan = async |batch: &[usize]| {
            let rows: Vec<&Row> = batch.iter().map(|index| &self.rows[*index]).collect();
            self.client.aeo_plan(&rows, &self.options).await
        };
        let requests: Vec<_> = indexes.chunks(BATCH_SIZE).map(plan).collect();
        let mut responses = stream::iter(requests).buffered(BATCHES_IN_FLIGHT);
        let mut planned_count = 0;
        while let Some(response) = responses.next().await {
            let code = response.as_ref().err().and_then(ClientError::code);
            if matches!(code, Some("unknown-path" | "invalid-field"))
                && self.rows.iter().any(|it| it.decision.is_some())
            {
                return Err(outdated_node_error("it lacks --reinstate and --keep-suspended").into());
            }
            if code == Some("unknown-path") {
                return self.plan_by_preview(&indexes[planned_count..], on_plan).await;
            }
            for planned in response? {
                on_plan(indexes[planned_count], planned);
                planned_count += 1;
            }
        }
        Ok(())
    }

    /// Plans the rows by sending the whole file for a preview. This is the fallback for an older
    /// node, which cannot plan parsed rows.
    async fn plan_by_preview(
        &self,
        indexes: &[usize],
        mut on_plan: impl FnMut(usize, PlannedRow),
    ) -> anyhow::Result<()> {
        let mut input = self.input;
        let mut file = Vec::new();
        input.rewind()?;
        if input.take(MAX_PREVIEW_BYTES + 1).read_to_end(&mut file)? as u64 > MAX_PREVIEW_BYTES {
            return Err(outdated_node_error("the file is too large").into());
        }
        let planned = match self
            .client
            .aeo_preview(&file, self.mapping, self.accept_irregular_rfc, &self.options)
            .await
        {
            Err(ClientError::Problem(problem))
                if !problem.retryable && !matches!(problem.status, 401 | 403) =>
            {
                return Err(outdated_node_error(&problem.detail).into());
            }
            Err(ClientError::Unexpected { reason, status: 200 }) => {
                return Err(outdated_node_error(&reason).into());
            }
            other => other?,
        };
        let with_place = |row: PlannedRow| {
            Some((Place { line: *row.lines.first()?, position: row.position }, row))
        };
        let mut planned: BTreeMap<Place, PlannedRow> =
            planned.into_iter().filter_map(with_place).collect();
        for &index in indexes {
            on_plan(
                index,
                planned
                    .remove(&self.rows[index].place)
                    .ok_or_else(|| outdated_node_error("it reads other rows from the file"))?,
            );
        }
        Ok(())
    }
}
