//! A small OpenID provider on loopback, which signs whatever claims a test specifies.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard},
};

use axum::{
    Json, Router,
    extract::State,
    http::{HeaderMap, StatusCode, Uri},
};
use base64ct::{Base64, Base64UrlUnpadded, Encoding};
use openidconnect::{
    JsonWebKeyId, PrivateSigningKey,
    core::{CoreEdDsaPrivateSigningKey, CoreHmacKey, CoreJwsSigningAlgorithm},
    url::form_urlencoded,
};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;

pub(crate) const SECRET: &str = "client-secret";

/// The scripted behaviour of the provider, and the data of its last requests.
#[derive(Default)]
pub(crate) struct Script {
    pub(crate) issuer: String,
    pub(crate) is_down: bool,
    /// Fields that replace those of the discovery document.
    pub(crate) metadata: Value,
    /// Number of the published key.
    pub(crate) key: u8,
    /// Signs with another key, under the id of the published one.
    pub(crate) wrong_key: bool,
    /// The signature algorithm; EdDSA by default.
    pub(crate) algorithm: Option<&'static str>,
    pub(crate) claims: Value,
    pub(crate) user_info: Value,
    pub(crate) refuses_user_info: bool,
    /// Fields that replace those of the token response.
    pub(crate) tokens: Value,
    /// The PKCE challenge of the code that can be redeemed, once.
    pub(crate) challenge: Option<String>,
    pub(crate) requests: usize,
    /// The Authorization header and the `client_secret` field of the last token request.
    pub(crate) credentials: (Option<String>, Option<String>),
}

#[derive(Clone)]
pub(crate) struct Provider(Arc<Mutex<Script>>);

impl Provider {
    pub(crate) async fn start() -> Provider {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let issuer = format!("http://{}", listener.local_addr().unwrap());
        let provider = Provider(Arc::new(Mutex::new(Script { issuer, ..Script::default() })));
        let router = Router::new().fallback(respond).with_state(provider.clone());
        tokio::spawn(precinto_api::serve(listener, router, std::future::pending()));
        provider
    }

    pub(crate) fn script(&self) -> MutexGuard<'_, Script> {
        self.0.lock().unwrap()
    }
}

pub(crate) fn merged(mut base: Value, changes: &Value) -> Value {
    for (name, value) in changes.as_object().into_iter().flatten() {
        base[name] = value.clone();
    }
    base
}

pub(crate) fn fields(encoded: &str) -> BTreeMap<String, String> {
    form_urlencoded::parse(encoded.as_bytes()).into_owned().collect()
}

async fn respond(
    State(provider): State<Provider>,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, Json<Value>) {
    let mut script = provider.script();
    script.requests += 1;
    let authorization = headers.get("authorization").map(|it| it.to_str().unwrap().to_owned());
    let issuer = script.issuer.clone();
    let answer = match uri.path() {
        _ if script.is_down => return (StatusCode::BAD_GATEWAY, Json(json!("down"))),
        "/.well-known/openid-configuration" => {
            let metadata = json!({
                "issuer": issuer, "authorization_endpoint": format!("{issuer}/auth"),
                "token_endpoint": format!("{issuer}/token"), "jwks_uri": format!("{issuer}/keys"),
                "userinfo_endpoint": format!("{issuer}/me"), "response_types_supported": ["code"],
                "subject_types_supported": ["public"],
                "id_token_signing_alg_values_supported": ["EdDSA", "HS256", "none"],
            });
            merged(metadata, &script.metadata)
        }
        "/keys" => json!({ "keys": [key(script.key).as_verification_key()] }),
        "/token" => {
            let form = fields(&body);
            script.credentials = (authorization, form.get("client_secret").cloned());
            let digest = Sha256::digest(form["code_verifier"].as_bytes());
            if script.challenge.take() != Some(Base64UrlUnpadded::encode_string(&digest)) {
                return (StatusCode::BAD_REQUEST, Json(json!({ "error": "invalid_grant" })));
            }
            let tokens = json!({ "access_token": "access", "token_type": "Bearer", "id_token": sign(&script) });
            merged(tokens, &script.tokens)
        }
        "/me" if script.refuses_user_info => return (StatusCode::UNAUTHORIZED, Json(Value::Null)),
        "/me" if authorization.as_deref() == Some("Bearer access") => {
            merged(json!({ "sub": script.claims["sub"] }), &script.user_info)
        }
        _ => return (StatusCode::NOT_FOUND, Json(Value::Null)),
    };
    (StatusCode::OK, Json(answer))
}

fn key(number: u8) -> CoreEdDsaPrivateSigningKey {
    // PKCS #8 for an Ed25519 seed.
    let mut der = hex::decode("302e020100300506032b657004220420").unwrap();
    der.extend([number; 32]);
    let label = "PRIVATE KEY";
    let text = Base64::encode_string(&der);
    let pem = format!("-----BEGIN {label}-----\n{text}\n-----END {label}-----\n");
    let id = JsonWebKeyId::new(number.to_string());
    CoreEdDsaPrivateSigningKey::from_ed25519_pem(&pem, Some(id)).unwrap()
}

fn sign(script: &Script) -> String {
    let encode = |value: &Value| Base64UrlUnpadded::encode_string(value.to_string().as_bytes());
    let algorithm = script.algorithm.unwrap_or("EdDSA");
    let header = json!({ "alg": algorithm, "kid": script.key.to_string() });
    let input = format!("{}.{}", encode(&header), encode(&script.claims));
    let signature = match algorithm {
        "none" => Ok(Vec::new()),
        "HS256" => CoreHmacKey::new(SECRET.as_bytes())
            .sign(&CoreJwsSigningAlgorithm::HmacSha256, input.as_bytes()),
        _ => key(script.key + u8::from(script.wrong_key))
            .sign(&CoreJwsSigningAlgorithm::EdDsa, input.as_bytes()),
    };
    format!("{input}.{}", Base64UrlUnpadded::encode_string(&signature.unwrap()))
}
