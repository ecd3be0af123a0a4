//! Changes that a member makes with its root key.

use alloc::{format, vec::Vec};

use precinto_contract::{Host, Rejection, Result, bad_argument, decode_args, encode_result};
use precinto_protocol::{
    governance::{MAX_ROOT_CALL_MS, RootCall, RootChange, RootEvent, code},
    identity::Role,
    registry::IdentityStatus,
};

use crate::{
    configuration::{self, permanent_identity, rejection},
    identities, methods,
};

/// `root-call`: rotates a member's root key, or enrols an admin key.
pub(crate) fn call(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let RootCall { request, signature, possession } = decode_args(args)?;
    let context = host.context();
    let before = configuration::read(host);
    let digest = request.digest();
    let member_id = &request.member;
    let now_ms = context.time_ms;
    let refuse = |message| Err(Rejection::new(code::BAD_ROOT_SIGNATURE, message));
    if request.channel != context.channel {
        return refuse(format!("the request is for channel {}", request.channel));
    }
    if !before.member(member_id).is_some_and(|member| {
        host.verify_signature(&member.root_key, digest.as_bytes(), &signature)
    }) {
        return refuse(format!(
            "the request is not signed by the current root key of a member {member_id:?}"
        ));
    }
    if request.expires_ms <= now_ms || request.expires_ms - now_ms > MAX_ROOT_CALL_MS {
        return refuse("the request has expired, or expires more than 31 days from now".into());
    }
    // `possession` is a signature by the new key, which proves that the caller holds that key.
    methods::check_possession(host, "key", &request.key, &digest, &possession)?;
    let action = match request.change {
        RootChange::RotateRoot => {
            let mut after = before.clone();
            for member in after.members.iter_mut().filter(|member| member.id == *member_id) {
                member.root_key = request.key;
            }
            if after == before {
                return Err(bad_argument("key", "is already the member's root key"));
            }
            before.check_change(&after).map_err(rejection)?;
            configuration::write(host, &before, &after)?;
            "rotate-root"
        }
        RootChange::EnrolAdmin { revoke_others } => {
            if revoke_others {
                revoke_admins(host, member_id, now_ms)?;
            }
            methods::add_identity(
                host,
                &permanent_identity(request.key, member_id, Role::Admin, now_ms),
            )?;
            "enrol-admin"
        }
        _ => {
            return Err(bad_argument("change", "is not supported by this version of the contract"));
        }
    };
    host.publish(
        "governance.root",
        &RootEvent { action: action.into(), members: [member_id.clone()].into() },
    );
    encode_result(&())
}

fn revoke_admins(host: &mut dyn Host, member: &str, now_ms: u64) -> Result<()> {
    let keys = identities::keys_of_member(host, member, None)?.collect::<Result<Vec<_>>>()?;
    for (id, _) in keys.iter().filter(|(_, roles)| roles.contains(&Role::Admin)) {
        if let Some(mut identity) = identities::read(host, id)?
            && identity.status == IdentityStatus::Active
        {
            identity.status = IdentityStatus::Revoked { at_ms: now_ms };
            identities::store_change(host, &identity, "revoke");
        }
    }
    Ok(())
}
