//! Templates from which a client writes an empty import file.

use axum::Json;
use precinto_import::Template;
use serde::Serialize;
use utoipa::ToSchema;

use crate::{error::ApiError, http::extract::ApiPath};

/// The first two rows of an import file.
#[derive(Serialize, ToSchema)]
pub(crate) struct ImportTemplateAnswer {
    /// Every required field, and the usual optional ones.
    headings: Vec<String>,
    /// A valid sample row, with one value for each heading. In a spreadsheet, format every cell as
    /// text.
    example: Vec<String>,
}

/// Returns the headings of an import file, with an example row.
#[utoipa::path(
    get, path = "/v1/imports/{kind}/template", operation_id = "import_template", tag = "imports",
    params(("kind" = String, Path, description = "`authorizations`, `control-result` or `declarations`", example = "authorizations")),
    responses((status = 200, description = "The template", body = ImportTemplateAnswer)),
)]
pub(crate) async fn show(
    ApiPath(kind): ApiPath<String>,
) -> Result<Json<ImportTemplateAnswer>, ApiError> {
    let Template { headings, example } = match kind.as_str() {
        "authorizations" => Template::authorizations(),
        "control-result" => Template::control_results(),
        "declarations" => Template::declarations(),
        _ => {
            let rule =
                format!("{kind:?} is not one of authorizations, control-result, declarations");
            return Err(ApiError::parameter("kind", rule));
        }
    };
    Ok(Json(ImportTemplateAnswer { headings, example }))
}
