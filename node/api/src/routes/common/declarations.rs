//! The body of the routes that take declarations.

use std::sync::Arc;

use precinto_ports::codes;
use precinto_records::{Declaration, Problem};
use serde::Deserialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;

use crate::{error::ApiError, routes::transactions::check_count};

/// A body up to this size is validated on the request's own thread, because that takes less time
/// than changing threads.
const MAX_INLINE_BYTES: usize = 16 << 10;

/// Several declarations. The body may also be a single declaration.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScoreForm {
    /// 1 to 1000 declarations (`schemas/declaration/2.json`).
    #[schema(value_type = Vec<Object>)]
    declarations: Vec<Box<RawValue>>,
}

/// The declarations of a request, including the invalid ones.
pub(in crate::routes) struct Declarations {
    pub(in crate::routes) all: Arc<[Declaration]>,
    /// Whether the body is a single declaration instead of a [`ScoreForm`].
    pub(in crate::routes) is_single: bool,
}

impl Declarations {
    pub(in crate::routes) async fn read(body: Box<RawValue>) -> Result<Declarations, ApiError> {
        if body.get().len() <= MAX_INLINE_BYTES {
            return Declarations::parse(body);
        }
        let parsing = tokio::task::spawn_blocking(move || Declarations::parse(body));
        parsing.await.map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))?
    }

    fn parse(body: Box<RawValue>) -> Result<Declarations, ApiError> {
        let list = read_list(body.get())?;
        let is_single = list.is_none();
        let texts = list.unwrap_or_else(|| vec![body]);
        check_count(texts.len())?;
        let all = texts.iter().map(|it| Declaration::read(it.get().as_bytes())).collect();
        Ok(Declarations { all, is_single })
    }
}

/// Returns the error for a request that consists of one refused declaration.
pub(in crate::routes) fn refusal(faults: &[Problem]) -> ApiError {
    let faults = Vec::from_iter(faults.iter().map(ToString::to_string));
    ApiError::new(codes::INVALID_FIELD, faults.join("; "))
}

/// Returns the declarations of a [`ScoreForm`]; `None` if the body is a single declaration.
fn read_list(body: &str) -> Result<Option<Vec<Box<RawValue>>>, ApiError> {
    #[derive(Deserialize)]
    struct Probe {
        declarations: Option<serde::de::IgnoredAny>,
    }
    let malformed = |detail: String| ApiError::new(codes::MALFORMED_BODY, detail);
    if !body.starts_with('{') {
        return Err(malformed(r#"expected a declaration or {"declarations": [...]}"#.into()));
    }
    match serde_json::from_str::<ScoreForm>(body) {
        Ok(form) => Ok(Some(form.declarations)),
        Err(_) if matches!(serde_json::from_str(body), Ok(Probe { declarations: None })) => {
            Ok(None)
        }
        Err(error) => Err(malformed(error.to_string())),
    }
}
