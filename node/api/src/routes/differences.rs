//! Finds changes to a member's keys that were made in channel `main`, but not in an additional
//! channel.

use axum::{Json, extract::State};
use precinto_ports::codes;
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    governance::Configuration,
    identity::{KeyId, Role},
    limits::GOVERNED_VERSION,
    registry::{FIRST_ROOT_SIGNER, Identity, IdentityStatus, NO_END_MS},
};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::identities::member_identities;
use crate::{
    error::ApiError,
    http::extract::ApiQuery,
    state::{AppState, Shared},
};

/// The difference code that is reported when a channel cannot be read.
pub(super) const NOT_COMPARED: &str = "not-compared";

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct DifferencesParams {
    /// The member whose keys are compared; default: this node's member.
    member: Option<String>,
}

/// The key changes that were made in `main`, but are missing from this node's additional channels.
#[derive(Serialize, ToSchema)]
pub(crate) struct DifferencesAnswer {
    /// Sorted by channel, and then in the order in which to resolve them.
    differences: Vec<ChannelDifference>,
}

/// A change that was made in `main`, but is missing from an additional channel.
#[derive(Serialize, ToSchema)]
pub(super) struct ChannelDifference {
    /// Name of the channel.
    pub(super) channel: String,
    /// `governance-not-enabled`, `root-key`, `root-key-unsealed`, `admin-key`, `ended-key`, or
    /// `not-compared` if the channel cannot be read.
    pub(super) code: &'static str,
    /// Id of the key that the channel lacks, or must no longer accept.
    #[schema(required = true)]
    key_id: Option<String>,
    /// The difference and its consequence.
    pub(super) message: String,
    /// The commands that resolve the difference. Words in capitals stand for files and directories.
    pub(super) commands: Vec<String>,
}

/// Compares a member's keys in this node's additional channels with those in `main`.
///
/// A node knows only the channels that it serves, so a member asks each of its nodes.
#[utoipa::path(
    get, path = "/v1/channels/differences", operation_id = "list_channel_differences", tag = "network",
    params(DifferencesParams),
    responses((status = 200, description = "The differences", body = DifferencesAnswer)),
)]
pub(crate) async fn list(
    State(app): State<AppState>,
    ApiQuery(params): ApiQuery<DifferencesParams>,
) -> Result<Json<DifferencesAnswer>, ApiError> {
    let member = params.member.unwrap_or_else(|| app.node.member());
    let main_stopped_error = || ApiError::new(codes::CHANNEL_CLOSED, "channel main has stopped");
    let main = app.channel_registry.main().ok_or_else(main_stopped_error)?;
    if member != app.node.member()
        && main.governance.state().await?.configuration.member(&member).is_none()
    {
        return Err(ApiError::parameter("member", "is not a member of the network"));
    }
    Ok(Json(DifferencesAnswer { differences: find_for_member(&app, &main, &member).await }))
}

/// Returns the changes of a member's keys that the node's additional channels lack.
pub(super) async fn find_for_member(
    app: &Shared,
    main: &Shared,
    member: &str,
) -> Vec<ChannelDifference> {
    let channels = app.additional_channels();
    let mut differences = Vec::new();
    let main = if channels.is_empty() { None } else { Keys::read(main, member).await.ok() };
    for (name, channel) in channels {
        let keys = match channel {
            Some(channel) => Keys::read(&channel, member).await.ok(),
            None => None,
        };
        match main.as_ref().zip(keys) {
            Some((main, keys)) => differences.extend(compare(main, &keys, &name, member)),
            None => differences.push(ChannelDifference {
                code: NOT_COMPARED,
                key_id: None,
                message: "its keys cannot be compared with those of main now".into(),
                commands: vec![format!("precinto --channel {name} identity list")],
                channel: name,
            }),
        }
    }
    differences
}

/// One member's keys in one channel.
struct Keys {
    configuration: Configuration,
    identities: Vec<Identity>,
    channel_created_ms: u64,
    /// Ledger time of the state that was read.
    time_ms: u64,
}

impl Keys {
    async fn read(channel: &Shared, member: &str) -> Result<Keys, ApiError> {
        let state = channel.governance.state().await?;
        let genesis: Genesis = cbor::decode(&channel.node.genesis())
            .map_err(|error| ApiError::undecodable("the genesis", error))?;
        Ok(Keys {
            identities: member_identities(&*channel.node, member.to_owned()).await?,
            configuration: state.configuration,
            channel_created_ms: genesis.created_ms,
            time_ms: state.time_ms,
        })
    }

    fn find_same_key(&self, other: &Identity) -> Option<&Identity> {
        self.identities.iter().find(|it| it.public_key == other.public_key)
    }
}

fn compare(main: &Keys, channel_keys: &Keys, name: &str, member: &str) -> Vec<ChannelDifference> {
    let root_key = |keys: &Keys| keys.configuration.member(member).map(|it| it.root_key);
    let Some((main_root, root)) = root_key(main).zip(root_key(channel_keys)) else {
        return Vec::new();
    };
    let mut differences = Vec::new();
    let mut add = |code, key: Option<KeyId>, message: String, commands: Vec<String>| {
        let channel = name.to_owned();
        let key_id = key.map(|it| it.to_string());
        differences.push(ChannelDifference { channel, code, key_id, message, commands });
    };
    let precinto = format!("precinto --channel {name}");
    let root_call_commands = |command: &str, keys: &str, file: &str| {
        vec![
            format!(
                "precinto root {command} --genesis NODE_DIR/channels/{name}/genesis.cbor --member {member} {keys} \
                 --output {name}-{file}.call"
            ),
            format!("{precinto} root submit {name}-{file}.call"),
        ]
    };

    let is_governed = |keys: &Keys| keys.configuration.protocol >= GOVERNED_VERSION;
    if is_governed(main) && !is_governed(channel_keys) {
        let message = "governance is not enabled, so the channel cannot be recovered. Enable it before you replace a key \
                       or a node";
        let commands = vec![
            format!("{precinto} root enable --install GOVERNANCE.wasm --output {name}-enable.root"),
            format!("precinto root sign {name}-enable.root --root-key ROOT_KEY  # every member"),
            format!("{precinto} root submit {name}-enable.root"),
        ];
        add(codes::GOVERNANCE_NOT_ENABLED, None, message.into(), commands);
    }

    // The signer set also lists root keys, with ids from `FIRST_ROOT_SIGNER` on. It keeps the old
    // root key until the next seal.
    let mut signers = channel_keys.configuration.signers.signers.iter();
    if root != main_root {
        let message = format!(
            "{member} has another root key than in main. Keep key {}: a recovery of the channel needs it. If it is lost, \
             start with `{precinto} root replace-key --key ROOT_PUBLIC_FILE --output {name}-key.root` instead",
            KeyId::of(&root)
        );
        let commands =
            root_call_commands("rotate", "--root-key OLD_ROOT_KEY --key ROOT_KEY", "root");
        add("root-key", Some(KeyId::of(&main_root)), message, commands);
    } else if signers.any(|signer| {
        signer.node >= FIRST_ROOT_SIGNER && signer.member == member && signer.key != root
    }) {
        let message = format!("the new root key of {member} is not sealed yet. Keep the old key");
        add("root-key-unsealed", None, message, vec![format!("{precinto} status")]);
    }

    let now_ms = main.time_ms.max(channel_keys.time_ms);
    let is_valid = |identity: &Identity| {
        identity.status == IdentityStatus::Active && now_ms < identity.valid_until_ms
    };
    let is_admin = |identity: &&Identity| identity.roles.contains(&Role::Admin);
    let valid_keys = || channel_keys.identities.iter().filter(|identity| is_valid(identity));
    let keys_ended_in_main: Vec<_> = valid_keys()
        .filter(|identity| main.find_same_key(identity).is_some_and(|in_main| !is_valid(in_main)))
        .collect();
    // An admin key that is revoked or expired in `main` might have enrolled other keys in this
    // channel, where it is still valid. All of the member's admin keys in this channel must then be
    // replaced, unless one of those keys is also valid in `main`.
    let mut must_replace_admins = keys_ended_in_main.iter().any(is_admin)
        && !valid_keys()
            .filter(is_admin)
            .any(|identity| main.find_same_key(identity).is_some_and(is_valid));
    let mut admins_replaced = false;
    let admins = main.identities.iter().filter(is_admin);
    for admin in
        admins.filter(|identity| is_valid(identity) && identity.valid_until_ms == NO_END_MS)
    {
        // Report an admin key of `main` that this channel lacks. A key that is older than the
        // channel was left out on purpose: when the member joined, it chose which of its keys to
        // enrol. So report such a key only if all admin keys must be replaced.
        if channel_keys.find_same_key(admin).is_none()
            && (must_replace_admins || admin.valid_from_ms > channel_keys.channel_created_ms)
        {
            let id = KeyId::of(&admin.public_key);
            let option = if must_replace_admins { " --revoke-others" } else { "" };
            let keys = format!("--root-key ROOT_KEY --key ADMIN_KEY{option}");
            let message = format!("admin key {id} of {member} is not enrolled");
            add("admin-key", Some(id), message, root_call_commands("enrol-admin", &keys, "admin"));
            // Only the first enrolment revokes the other admin keys, so clear the flag.
            admins_replaced |= std::mem::take(&mut must_replace_admins);
        }
    }
    for key in keys_ended_in_main {
        let id = KeyId::of(&key.public_key);
        let message =
            format!("key {id} of {member} is still valid, but revoked or expired in main");
        let revoke =
            format!("{precinto} identity revoke {id} --reason replaced --admin-key ADMIN_KEY");
        let commands = if admins_replaced && is_admin(&key) { Vec::new() } else { vec![revoke] };
        add("ended-key", Some(id), message, commands);
    }
    differences
}
