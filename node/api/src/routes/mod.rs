//! The router and the OpenAPI document. Each resource has a module of handlers, which are
//! registered here in one of these groups:
//!
//! * `audited_routes` enter the audit trail: the handler must call `ReadAudit::record`.
//! * `write_routes` are refused under overload.
//! * `import_routes` take large bodies.
//! * `member_store_routes` and `account_store_routes` change what siblings share, so a write waits
//!   for the siblings.
//! * `account_routes` are all others that need a token.

mod acknowledging;
mod aeo;
mod agreements;
mod analytics;
mod audit;
mod blocks;
mod channels;
mod checkpoints;
mod common;
mod copy;
mod description;
mod differences;
mod documents;
mod downloads;
mod event_epochs;
mod events;
mod evidence;
mod exchange;
mod feed;
mod files;
mod filters;
mod governance;
mod health;
mod idempotency;
mod identities;
pub(crate) mod imports;
mod ledger;
mod library;
mod lookouts;
mod mappings;
mod network;
mod own_contracts;
mod problems;
mod proof_paths;
mod receipts;
mod records;
mod register;
mod search;
mod session;
mod sso;
mod table_contents;
mod table_sharing;
mod tables;
mod tlog;
mod topics;
mod transaction_list;
mod transactions;
mod uploads;
mod user_copies;
mod users;
mod webhooks;

pub use common::times::read_time;

use std::sync::LazyLock;

use axum::{
    Json, Router,
    extract::DefaultBodyLimit,
    http::{Method, Uri},
    middleware::from_fn_with_state,
};
use utoipa::{
    Modify, OpenApi,
    openapi::security::{Http, HttpAuthScheme, SecurityScheme},
};
use utoipa_axum::{router::OpenApiRouter, routes};

use crate::{http::confirmation::ChangedStore, training::Trainer};

pub use self::governance::cautions::fault_tolerance_warning;
use precinto_ports::codes;

use self::proof_paths::with_proof;
use crate::{
    access::auth::require_metrics_access,
    error::{ApiError, Problem},
    http::{
        limits::{MAX_IMPORT_BODY_BYTES, MAX_LOGIN_BYTES},
        middleware::{
            for_account, for_anonymous, for_preview, for_reader, for_writer, limit_anonymous,
            observe,
        },
    },
    state::{ApiConfig, AppState},
};

/// The parts of the OpenAPI document other than its paths.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Precinto node",
        description = "HTTP API of one member's node for one channel: transactions, Authorized Economic Operators (AEO), private records, data-sharing agreements, risk models, the X-ray library, documents, reference tables, blocks, the network and events. Hashes, keys and encoded bytes are lower-case hexadecimal unless stated otherwise. Times are Unix time in milliseconds. Dates are YYYY-MM-DD. Errors are problem documents (RFC 9457) with a stable code and a hint. A response that may be incomplete has the header Precinto-May-Lack, which names the causes: records, decisions, reports or trail.",
    ),
    components(schemas(events::ClosedData, Problem)),
    servers(
        (url = "/", description = "The channel `main`"),
        (
            url = "/channels/{name}",
            description = "An additional channel of the node, with the same API and the same accounts",
            variables(("name" = (default = "name", description = "Channel name: see /v1/channels")))
        ),
    ),
    modifiers(&BearerToken),
    security(("token" = []))
)]
struct Document;

struct BearerToken;

impl Modify for BearerToken {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let components = document.components.get_or_insert_with(Default::default);
        let scheme = SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer));
        components.add_security_scheme("token", scheme);
    }
}

/// Authenticated routes that return data from the ledger, the vault or the audit trail, or erase a
/// record. Each request adds an entry to the audit trail.
fn audited_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(exchange::holders))
        .routes(routes!(exchange::told))
        .routes(routes!(evidence::list))
        .routes(routes!(evidence::file))
        .merge(with_proof(routes!(transactions::show)))
        .routes(routes!(transaction_list::list))
        .routes(routes!(records::summary::summary))
        .routes(routes!(receipts::of_transaction))
        .routes(routes!(receipts::of_all_nodes))
        .routes(routes!(tlog::proof))
        .routes(routes!(aeo::list::list))
        .merge(with_proof(routes!(aeo::queries::find)))
        .routes(routes!(aeo::history::of_operator))
        .routes(routes!(aeo::aliases::list))
        .merge(with_proof(routes!(aeo::queries::number)))
        .routes(routes!(aeo::history::of_number))
        .routes(routes!(aeo::versions::list))
        .routes(routes!(aeo::pending::list))
        .routes(routes!(imports::planning::plan))
        .merge(with_proof(routes!(aeo::benefit::benefit)))
        .routes(routes!(aeo::eligibility::eligibility))
        .merge(with_proof(routes!(register::check::check)))
        .routes(routes!(register::firms::link))
        .routes(routes!(register::declarations::check))
        .routes(routes!(register::list::list))
        .routes(routes!(register::changes::list))
        .routes(routes!(register::operator_findings::list))
        .routes(routes!(register::withholdings::list::list))
        .routes(routes!(lookouts::list))
        .routes(routes!(feed::page))
        .routes(routes!(search::search))
        .routes(routes!(documents::list::list))
        .merge(with_proof(routes!(documents::queries::show)))
        .routes(routes!(records::search::find))
        .merge(with_proof(routes!(records::search::show)))
        .routes(routes!(records::history::versions))
        .routes(routes!(records::approving::pending))
        .routes(routes!(records::approving::decline))
        .routes(routes!(records::proving::prove))
        .routes(routes!(records::opening::show))
        .routes(routes!(records::mentions::list, records::mentions::find))
        .routes(routes!(files::read))
        .routes(routes!(tables::read))
        .routes(routes!(table_contents::rows))
        .routes(routes!(table_contents::correlate))
        .routes(routes!(downloads::download))
        .routes(routes!(library::catalogue::list))
        .routes(routes!(library::catalogue::report))
        .routes(routes!(library::scans::show))
        .routes(routes!(library::scans::training))
        .routes(routes!(analytics::results::list))
        .routes(routes!(analytics::evaluation::show))
        .routes(routes!(analytics::scoring::score))
        .routes(routes!(ledger::query))
        .routes(routes!(events::follow))
        .routes(routes!(copy::blocks))
        .routes(routes!(audit::reads))
        .routes(routes!(audit::accounts))
}

/// Routes that take a whole file.
fn import_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::<AppState>::default()
        .routes(routes!(imports::preview))
        .routes(routes!(register::missing::missing))
        .routes(routes!(analytics::evaluation::test_scores))
        .layer(DefaultBodyLimit::max(MAX_IMPORT_BODY_BYTES))
}

/// Authenticated routes that clients call in bulk. An overloaded node refuses these requests.
/// Governance, suspensions and revocations are registered elsewhere, so that they remain available
/// under overload.
fn write_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(transactions::submit))
        .routes(routes!(own_contracts::call))
        .routes(routes!(aeo::commands::certify))
        .routes(routes!(aeo::batch::run))
        .routes(routes!(aeo::commands::amend))
        .routes(routes!(documents::commands::issue))
        .routes(routes!(documents::commands::transfer))
        .routes(routes!(documents::commands::record_movement))
        .routes(routes!(records::filing::file))
}

/// Routes that change the member store of the request's channel. A write waits for the siblings.
fn member_store_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(register::watch::show, register::watch::change))
        .routes(routes!(register::dismissing::dismiss))
        .routes(routes!(register::spellings::list, register::spellings::confirm))
        .routes(routes!(register::spellings::delete))
        .routes(routes!(register::withholdings::decide::withhold))
        .routes(routes!(register::withholdings::decide::lift))
        .routes(routes!(register::withholdings::decide::erase_grounds))
        .routes(routes!(lookouts::set))
        .routes(routes!(mappings::list, mappings::save))
        .routes(routes!(mappings::delete))
        .routes(routes!(webhooks::add, webhooks::list))
        .routes(routes!(webhooks::remove))
        .routes(routes!(webhooks::rotate))
}

/// Routes that change accounts. A write waits for the siblings.
fn account_store_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(session::change_password))
        .routes(routes!(users::list, users::add))
        .routes(routes!(users::set_roles))
        .routes(routes!(users::share))
        .routes(routes!(users::disable))
        .routes(routes!(users::enable))
        .routes(routes!(users::reset_password))
        .routes(routes!(users::add_token))
        .routes(routes!(users::revoke_token))
        .routes(routes!(user_copies::import))
}

/// Other routes that need the token of an account.
fn account_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(aeo::commands::suspend))
        .routes(routes!(aeo::commands::reinstate))
        .routes(routes!(aeo::commands::withdraw))
        .routes(routes!(aeo::commands::revoke))
        .routes(routes!(aeo::commands::annul))
        .routes(routes!(aeo::cancelling::cancel))
        .routes(routes!(aeo::pending::approve))
        .routes(routes!(aeo::pending::decline))
        .routes(routes!(aeo::aliases::declare))
        .routes(routes!(aeo::aliases::retire))
        .routes(routes!(aeo::mras::propose, aeo::mras::list))
        .merge(with_proof(routes!(aeo::mras::show)))
        .routes(routes!(aeo::mras::accept))
        .routes(routes!(aeo::mras::leave))
        .routes(routes!(aeo::tags::tags))
        .routes(routes!(documents::commands::revoke))
        .routes(routes!(documents::commands::cancel_movement))
        .routes(routes!(agreements::propose, agreements::list))
        .routes(routes!(agreements::show))
        .routes(routes!(agreements::compare))
        .routes(routes!(agreements::change))
        .routes(routes!(agreements::grants))
        .routes(routes!(exchange::show))
        .routes(routes!(exchange::rotate_key))
        .routes(routes!(files::show))
        .routes(routes!(files::add))
        .routes(routes!(uploads::list))
        .routes(routes!(uploads::remove))
        .routes(routes!(tables::publish, tables::list))
        .routes(routes!(tables::withdraw))
        .merge(with_proof(routes!(tables::in_force)))
        .routes(routes!(tables::versions))
        .routes(routes!(table_sharing::receivers))
        .routes(routes!(records::filing::withdraw))
        .routes(routes!(records::erasing::replaced))
        .routes(routes!(records::erasing::copies))
        .routes(routes!(records::retention::list, records::retention::change))
        .routes(routes!(records::approving::approve))
        .routes(routes!(records::confirm_annotations::agree))
        .routes(routes!(records::coverage::coverage))
        .routes(routes!(library::catalogue::labels))
        .routes(routes!(library::annotating::annotate))
        .routes(routes!(library::annotating::adjudicate))
        .routes(routes!(library::scores::store))
        .routes(routes!(analytics::models::activate))
        .routes(routes!(analytics::models::approve))
        .routes(routes!(analytics::models::retire))
        .routes(routes!(analytics::health::show))
        .routes(routes!(analytics::health::tables))
        .routes(routes!(
            analytics::training::start,
            analytics::training::show,
            analytics::training::cancel
        ))
        .routes(routes!(ledger::contracts))
        .routes(routes!(blocks::list))
        .routes(routes!(blocks::show))
        .routes(routes!(channels::list))
        .routes(routes!(differences::list))
        .routes(routes!(network::members))
        .routes(routes!(network::prove_members))
        .routes(routes!(network::nodes))
        .routes(routes!(network::status))
        .routes(routes!(problems::list))
        .routes(routes!(acknowledging::acknowledge))
        .routes(routes!(webhooks::test))
        .routes(routes!(governance::overview::show))
        .routes(routes!(governance::overview::configuration))
        .routes(routes!(governance::proposals::list, governance::proposals::propose))
        .routes(routes!(governance::proposals::preview))
        .routes(routes!(governance::proposals::show))
        .routes(routes!(governance::proposals::vote))
        .routes(routes!(governance::proposals::withdraw))
        .routes(routes!(governance::uploads::module))
        .routes(routes!(governance::uploads::root_statement))
        .routes(routes!(governance::uploads::root_call))
        .routes(routes!(governance::seals::draft, governance::seals::submit))
        .routes(routes!(governance::preflight::replacement))
        .routes(routes!(idempotency::show))
        .routes(routes!(identities::trust))
        .routes(routes!(identities::identities))
        .routes(routes!(identities::pseudonyms))
        .routes(routes!(copy::genesis))
        .routes(routes!(copy::module))
        .routes(routes!(checkpoints::list))
        .routes(routes!(checkpoints::own))
        .routes(routes!(receipts::of_consistency))
        .routes(routes!(receipts::consistency_proof))
        .routes(routes!(session::show, session::log_out))
        .routes(routes!(user_copies::export))
        .routes(routes!(imports::templates::show))
}

/// Routes that begin a login.
fn login_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(session::log_in))
        .routes(routes!(session::log_in_with_cookie))
        .routes(routes!(sso::show))
        .routes(routes!(sso::start))
        .routes(routes!(sso::finish))
}

/// The health checks, which need no token and bypass the request limits.
fn health_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default()
        .routes(routes!(health::live))
        .routes(routes!(health::ready))
        .routes(routes!(health::ready_with_indexes))
}

fn metrics_routes() -> OpenApiRouter<AppState> {
    OpenApiRouter::default().routes(routes!(health::metrics))
}

/// The OpenAPI document, built on first use: building it takes longer than all the rest of a node's
/// startup.
static DOCUMENT: LazyLock<utoipa::openapi::OpenApi> = LazyLock::new(openapi);

/// The OpenAPI document, reduced to the operations that a national system needs.
/// `scripts/integration_api.py` derives it from [`DOCUMENT`].
const INTEGRATION_DOCUMENT: ([(&str, &str); 1], &str) = (
    [("content-type", "application/json")],
    include_str!("../../../../schemas/openapi-integration.json"),
);

/// Builds the OpenAPI document of the HTTP API.
pub fn openapi() -> utoipa::openapi::OpenApi {
    let mut replicated = member_store_routes().merge(account_store_routes());
    description::add_confirmation_headers(replicated.get_openapi_mut());
    let mut document = OpenApiRouter::<AppState>::with_openapi(Document::openapi())
        .merge(write_routes())
        .merge(account_routes())
        .merge(replicated)
        .merge(audited_routes())
        .merge(import_routes())
        .merge(login_routes())
        .merge(metrics_routes())
        .into_openapi();
    description::complete(&mut document);
    // Add the health checks last, so that they do not get the common error response.
    document.merge_from(health_routes().into_openapi())
}

/// Builds the HTTP API of one node for one channel.
pub fn router(config: ApiConfig) -> Router {
    let tlog_open = config.tlog_open;
    let trainer = Trainer::new(|state| build_router(state, false));
    build_router(AppState::new(config, trainer), tlog_open)
}

/// Builds the router from a channel's state. If `tlog_open` is true, clients can read the
/// transparency log without a token.
fn build_router(state: AppState, tlog_open: bool) -> Router {
    let (public_tlog, authenticated_tlog, audited_tlog) = match tlog_open {
        true => (tlog::metadata_routes().merge(tlog::tile_routes()), Router::new(), Router::new()),
        false => (Router::new(), tlog::metadata_routes(), tlog::tile_routes()),
    };
    let writes: Router<AppState> = write_routes().into();
    let writes = writes.route_layer(from_fn_with_state(state.clone(), for_writer));
    let audited = Router::from(audited_routes()).merge(audited_tlog);
    let previews =
        Router::from(import_routes()).route_layer(from_fn_with_state(state.clone(), for_preview));
    let audited =
        audited.route_layer(from_fn_with_state(state.clone(), for_reader)).merge(previews);
    let changing = |store| from_fn_with_state((state.clone(), store), for_account);
    let accounts = Router::from(account_routes())
        .merge(authenticated_tlog)
        .route("/v1/openapi.json", axum::routing::get(|| async { Json(&*DOCUMENT) }))
        .route("/v1/openapi-integration.json", axum::routing::get(INTEGRATION_DOCUMENT))
        .route_layer(changing(None))
        .merge(
            Router::from(member_store_routes()).route_layer(changing(Some(ChangedStore::Channel))),
        )
        .merge(
            Router::from(account_store_routes())
                .route_layer(changing(Some(ChangedStore::Accounts))),
        );
    let metrics: Router<AppState> = metrics_routes().into();
    let metrics = metrics.route_layer(from_fn_with_state(state.clone(), require_metrics_access));
    let login: Router<AppState> = login_routes().into();
    let login = login.layer(DefaultBodyLimit::max(MAX_LOGIN_BYTES));
    let public_tlog = public_tlog.layer(from_fn_with_state(state.clone(), limit_anonymous));
    let anonymous = metrics.merge(login).merge(public_tlog);
    let anonymous = anonymous.layer(from_fn_with_state(state.clone(), for_anonymous));
    let health_checks: Router<AppState> = health_routes().into();
    health_checks
        .merge(writes)
        .merge(accounts)
        .merge(audited)
        .merge(anonymous)
        .fallback(unknown_path)
        .method_not_allowed_fallback(method_not_allowed)
        .layer(from_fn_with_state(state.clone(), observe))
        .with_state(state)
}

async fn unknown_path(uri: Uri) -> ApiError {
    if let Some(path) = uri.path().strip_prefix("/channels/") {
        let name = path.split('/').next().unwrap_or_default();
        return ApiError::new(codes::UNKNOWN_CHANNEL, format!("this node has no channel {name:?}"));
    }
    ApiError::new(codes::UNKNOWN_PATH, format!("no endpoint exists at {}", uri.path()))
}

async fn method_not_allowed(method: Method, uri: Uri) -> ApiError {
    let detail = format!("{} does not support the method {method}", uri.path());
    ApiError::new(codes::METHOD_NOT_ALLOWED, detail)
}
