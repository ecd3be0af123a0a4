//! The caller's watch list.

use std::collections::BTreeMap;

use axum::{Json, extract::State};
use precinto_member::notices::watching::{MAX_WATCHED_OPERATORS, Watch};
use precinto_ports::codes;
use precinto_protocol::{hash::Hash, records::RecordId};
use precinto_records::firm::canonical;
use precinto_wire::authorizations::WatchedFirm;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::ApiJson,
    routes::{aeo::aliases::IdentifierForm, common::fields},
    state::AppState,
};

/// Maximum number of firms that one account can watch by identifier.
const MAX_FIRMS: usize = 1000;

/// A change of a watch list.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WatchForm {
    /// Lookup tags of operators to watch: the field `operator` of an authorization.
    #[serde(default)]
    add: Vec<String>,
    /// Lookup tags of operators to stop watching.
    #[serde(default)]
    remove: Vec<String>,
    /// Identifiers of firms to watch. These firms need no authorization.
    #[serde(default)]
    add_firms: Vec<IdentifierForm>,
    /// Identifiers of firms to stop watching.
    #[serde(default)]
    remove_firms: Vec<IdentifierForm>,
}

/// A watch list.
#[derive(Serialize, ToSchema)]
pub(crate) struct WatchAnswer {
    /// Lookup tags of the watched operators. `/v1/aeo/register?watched=true` lists their
    /// authorizations.
    operators: Vec<String>,
    /// The operators that were added by their identifier.
    #[schema(required = false)]
    firms: Vec<WatchedFirm>,
}

/// Returns the operators that the caller watches.
#[utoipa::path(
    get, path = "/v1/aeo/watch", operation_id = "show_watch_list", tag = "aeo",
    responses((status = 200, description = "The watch list", body = WatchAnswer)),
)]
pub(crate) async fn show(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<WatchAnswer>, ApiError> {
    answer(&state, state.member.watch_lists.read(caller.name())).await
}

/// Adds operators to the caller's watch list, and removes others.
///
/// The list holds up to 20,000 operators, of which up to 1,000 can be added by identifier. Watching
/// an operator also covers its future authorizations. Only this member's nodes store the list.
#[utoipa::path(
    post, path = "/v1/aeo/watch", operation_id = "change_watch_list", tag = "aeo", request_body = WatchForm,
    responses((status = 200, description = "The changed watch list", body = WatchAnswer)),
)]
pub(crate) async fn change(
    State(state): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<WatchForm>,
) -> Result<Json<WatchAnswer>, ApiError> {
    let parse_tags = |name, texts: &[String]| {
        texts.iter().map(|it| fields::hash(name, it)).collect::<Result<Vec<_>, _>>()
    };
    let added_tags = parse_tags("add", &form.add)?;
    let mut removed_tags = parse_tags("remove", &form.remove)?;
    check_firm_count(form.add_firms.len().max(form.remove_firms.len()))?;
    for firm in &form.remove_firms {
        removed_tags.push(read_firm(&state, firm)?.0);
    }
    let mut decided_tags = [&added_tags[..], &removed_tags].concat();
    let mut firms = Vec::new();
    for firm in &form.add_firms {
        let (tag, identifier) = read_firm(&state, firm)?;
        decided_tags.push(tag);
        firms.push((
            tag.to_hex(),
            hex::encode(state.records.encrypt_note(note_id(&tag), identifier).await?),
        ));
    }
    let register = state.search.register().await?;
    if let Some(unknown) = added_tags.iter().find(|it| !register.has_operator(it)) {
        return Err(ApiError::field(
            "add",
            format!("no operator has the lookup tag {}", unknown.to_hex()),
        ));
    }
    drop(register);
    let watch = state.member.watch_lists.change_operators(caller.name(), &decided_tags, |watch| {
        for tag in removed_tags {
            watch.operators.remove(&tag.to_hex());
            watch.firms.remove(&tag.to_hex());
        }
        // `operators` has every watched lookup tag. For a tag that was added by identifier, `firms`
        // also has the encrypted identifier.
        watch.operators.extend(firms.iter().map(|(tag, _)| tag.clone()));
        watch.firms.extend(firms);
        check_firm_count(watch.firms.len())?;
        watch.operators.extend(added_tags.iter().map(Hash::to_hex));
        if watch.operators.len() > MAX_WATCHED_OPERATORS {
            let detail = format!(
                "the watch list would have {} operators, but the limit is {MAX_WATCHED_OPERATORS}",
                watch.operators.len()
            );
            return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
                .with_hint("Remove operators from the list first."));
        }
        Ok(())
    })?;
    answer(&state, watch).await
}

fn check_firm_count(count: usize) -> Result<(), ApiError> {
    if count > MAX_FIRMS {
        let detail = format!("a watch list can have up to {MAX_FIRMS} firms by their identifier");
        return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
            .with_hint("Remove firms from the list first."));
    }
    Ok(())
}

/// Converts a firm's identifier to its canonical form, and returns the lookup tag and the text of
/// that form. All ways to write one identifier therefore give the same result.
fn read_firm(state: &AppState, firm: &IdentifierForm) -> Result<(Hash, String), ApiError> {
    let entered = firm.read(&*state.node)?;
    let (scheme, identifier) = canonical(entered.scheme, &entered.identifier);
    Ok((state.node.lookup_tag(scheme, &identifier), format!("{scheme} {identifier}")))
}

/// Derives a record id from a firm's lookup tag. The firm's identifier is encrypted with
/// `encrypt_note`, which binds each ciphertext to a record id.
fn note_id(tag: &Hash) -> RecordId {
    RecordId(std::array::from_fn(|index| tag.0[index]))
}

async fn answer(state: &AppState, watch: Watch) -> Result<Json<WatchAnswer>, ApiError> {
    let firms = read_firms(state, watch.firms).await?;
    Ok(Json(WatchAnswer { operators: watch.operators.into_iter().collect(), firms }))
}

/// Decrypts the identifiers of [`Watch::firms`], and sorts the firms by them.
pub(in crate::routes) async fn read_firms(
    state: &AppState,
    encrypted: BTreeMap<String, String>,
) -> Result<Vec<WatchedFirm>, ApiError> {
    let mut firms = Vec::new();
    for (operator, ciphertext) in encrypted {
        let identifier = match (operator.parse(), hex::decode(ciphertext)) {
            (Ok(tag), Ok(ciphertext)) => {
                state.records.decrypt_note(note_id(&tag), ciphertext).await?
            }
            _ => None,
        };
        firms.push(WatchedFirm { operator, identifier });
    }
    firms.sort_by(|one, other| one.identifier.cmp(&other.identifier));
    Ok(firms)
}
