//! Wrappers around axum's extractors that return problem documents when they reject a request.

use axum::{
    Json,
    body::Bytes,
    extract::{
        FromRequest, FromRequestParts, Path, Query, Request,
        rejection::{BytesRejection, JsonRejection},
    },
    http::{StatusCode, request::Parts},
};
use precinto_ports::codes;
use serde::de::DeserializeOwned;

use crate::error::ApiError;

/// A JSON body. By convention, `T` refuses unknown fields.
pub(crate) struct ApiJson<T>(pub(crate) T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for ApiJson<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        match Json::from_request(request, state).await {
            Ok(Json(value)) => Ok(ApiJson(value)),
            Err(JsonRejection::MissingJsonContentType(_)) => {
                let detail = "expected Content-Type: application/json";
                Err(ApiError::new(codes::UNSUPPORTED_MEDIA_TYPE, detail))
            }
            Err(JsonRejection::BytesRejection(rejection)) => Err(body_read_error(&rejection)),
            Err(rejection) => Err(ApiError::new(codes::MALFORMED_BODY, rejection.body_text())),
        }
    }
}

/// A JSON body. An empty body and `null` both mean the default value.
pub(crate) struct OptionalJson<T>(pub(crate) T);

impl<T: DeserializeOwned + Default, S: Send + Sync> FromRequest<S> for OptionalJson<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let ApiBytes(bytes) = ApiBytes::from_request(request, state).await?;
        if bytes.trim_ascii().is_empty() {
            return Ok(OptionalJson(T::default()));
        }
        match Json::<Option<T>>::from_bytes(&bytes) {
            Ok(Json(value)) => Ok(OptionalJson(value.unwrap_or_default())),
            Err(error) => Err(ApiError::new(codes::MALFORMED_BODY, error.body_text())),
        }
    }
}

/// The body's bytes.
pub(crate) struct ApiBytes(pub(crate) Bytes);

impl<S: Send + Sync> FromRequest<S> for ApiBytes {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let bytes = Bytes::from_request(request, state).await;
        bytes.map(ApiBytes).map_err(|rejection| body_read_error(&rejection))
    }
}

fn body_read_error(rejection: &BytesRejection) -> ApiError {
    if rejection.status() == StatusCode::PAYLOAD_TOO_LARGE {
        ApiError::new(
            codes::BODY_TOO_LARGE,
            "the request body exceeds the size limit of this endpoint",
        )
    } else {
        ApiError::new(codes::MALFORMED_BODY, rejection.body_text())
    }
}

/// The parameters of the query string. By convention, `T` refuses unknown parameters.
pub(crate) struct ApiQuery<T>(pub(crate) T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for ApiQuery<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ApiError> {
        match Query::try_from_uri(&parts.uri) {
            Ok(Query(value)) => Ok(ApiQuery(value)),
            Err(rejection) => Err(ApiError::new(codes::INVALID_PARAMETER, rejection.body_text())),
        }
    }
}

/// Parameters of the path.
pub(crate) struct ApiPath<T>(pub(crate) T);

impl<T: DeserializeOwned + Send, S: Send + Sync> FromRequestParts<S> for ApiPath<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        match Path::from_request_parts(parts, state).await {
            Ok(Path(value)) => Ok(ApiPath(value)),
            Err(rejection) => Err(ApiError::new(codes::INVALID_PARAMETER, rejection.body_text())),
        }
    }
}
