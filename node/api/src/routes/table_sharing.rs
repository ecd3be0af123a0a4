//! Sharing the file of a published table with other members.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{NodePort, OfficerCall, RecordsPort, TableObstacle, Wait};
use precinto_protocol::{statement::OnBehalf, tables::Publish};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{
    common::calls::{CommandResult, submit_and_wait},
    files::parse_digest,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::{
        extract::{ApiPath, ApiQuery},
        limits::DEFAULT_WAIT,
    },
    idempotency::{
        Reply, submit_one,
        waiting::{missing_result_error, wait_for_each},
    },
    model::{TransactionAnswer, WaitParams},
};

/// Submits the call that publishes a table version. Then creates the `reference-table` record that
/// describes the version, if partners need that record to fetch the file.
pub(super) async fn publish(
    (node, records_port): (&dyn NodePort, &dyn RecordsPort),
    officer: OnBehalf,
    wait: &WaitParams,
    (version, is_common): (Publish, bool),
    call: OfficerCall,
) -> CommandResult {
    match records_port.table_receivers(version.edition.digest, is_common).await? {
        // Only this case continues below, where the missing record is created.
        Err(TableObstacle::NoRecord) => {}
        Err(TableObstacle::PrivateFile) if is_common => {
            let rule = "is that of a private record's file or of a partner's table, which cannot become a common table";
            return Err(ApiError::field("digest", rule));
        }
        _ => return submit_and_wait(node, officer, wait, call).await,
    }
    // Partners can fetch the file once the `reference-table` record exists, so that record must not
    // be created for a rejected publication. The node therefore waits for the outcome, even if the
    // client did not ask to wait.
    let wait_limit = wait.to_wait()?.or(Some(Wait { attested: false, timeout: DEFAULT_WAIT }));
    let await_outcome = async |id| {
        let view = wait_for_each(node, vec![Ok(id)], wait_limit)
            .await
            .pop()
            .ok_or_else(missing_result_error)??;
        ApiError::from_failed_transaction(&view)
            .map_or_else(|| Ok(TransactionAnswer::from(view)), Err)
    };
    let id = submit_one(node, officer, call, Reply::Custom).await?;
    let publication = await_outcome(id).await;
    let is_published = match &publication {
        Ok(answer) => answer.is_final(),
        Err(error) => error.problem().code == "already-published",
    };
    if is_published {
        let hint = "The version is published, but partners cannot fetch it without its describing record. Publish it again.";
        let description = records_port.describe_table(officer, version).await;
        if let Some(id) = description.map_err(|it| ApiError::from(it).with_hint(hint))?.transaction
        {
            await_outcome(id).await.map_err(|it| it.with_hint(hint))?;
        }
    }
    publication
}

/// Selects whether the file is published as a common table.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReceiversParams {
    /// Whether the file is published as a common table. Default: as a table of the caller's member.
    #[serde(default)]
    common: bool,
}

/// The members that receive a table's file.
#[derive(Serialize, ToSchema)]
pub(crate) struct TableReceiversAnswer {
    /// Ids of the other members that can fetch the file from this node.
    members: Vec<String>,
    /// The reason why no member can fetch the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    obstacle: Option<TableObstacle>,
}

/// Lists the members that receive the file of a table that the caller's member publishes.
///
/// Requires the role `analyst`, `annotator`, `inspector`, `officer` or `supervisor`.
#[utoipa::path(
    get, path = "/v1/table-files/{sha256}/receivers", operation_id = "table_receivers", tag = "tables",
    params(("sha256" = String, Path, description = "SHA-256 of the version's file, 64 hexadecimal characters"), ReceiversParams),
    responses((status = 200, description = "The members, or the reason why there are none", body = TableReceiversAnswer)),
)]
pub(crate) async fn receivers(
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    ApiPath(sha256): ApiPath<String>,
    ApiQuery(params): ApiQuery<ReceiversParams>,
) -> Result<Json<TableReceiversAnswer>, ApiError> {
    super::files::check_uploader(&caller)?;
    let receivers = records_port.table_receivers(parse_digest(&sha256)?, params.common).await?;
    let obstacle = receivers.as_ref().err().copied();
    Ok(Json(TableReceiversAnswer { members: receivers.unwrap_or_default(), obstacle }))
}
