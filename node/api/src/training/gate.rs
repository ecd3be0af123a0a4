//! Gives a training job access to the API, through a loopback port that accepts only the job's
//! token.
//!
//! The job cannot use the node's normal address. The TLS certificate there may be for a different
//! host name, or come from an issuer that this host does not trust. The token belongs to no
//! account, so every other port refuses it.

use std::{collections::BTreeSet, io, net::Ipv4Addr, sync::Arc};

use axum::{
    Router,
    extract::{Request, State},
    http::header,
    middleware::{Next, from_fn_with_state},
    response::Response,
};
use precinto_member::accounts::{Accounts, Credential, Login, random_bytes, token_digest};
use precinto_ports::codes;
use precinto_protocol::{hash::Hash, identity::Role};
use tokio::net::TcpListener;
use zeroize::Zeroizing;

use crate::{
    access::auth::{Caller, bearer_token},
    error::ApiError,
    state::AppState,
};

/// A bound port, with the token that it accepts.
pub(super) struct Gate {
    listener: TcpListener,
    router: Router,
    url: String,
    token: Zeroizing<String>,
}

/// The right of a job to act for an analyst. It remains valid after the analyst logs out, but ends
/// if the account is disabled or loses the role `analyst`.
struct Delegation {
    accounts: Accounts,
    account: String,
    /// The roles of the request that started the job.
    roles: BTreeSet<Role>,
    /// The digest of the job's token.
    digest: Hash,
}

impl Gate {
    /// Binds a free port. The API is served under its usual path `prefix`, because the audit trail
    /// identifies the channel by that prefix.
    pub(super) async fn open(state: &AppState, analyst: &Caller, prefix: &str) -> io::Result<Gate> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let url = format!("http://{}{prefix}", listener.local_addr()?);
        let token = Zeroizing::new(hex::encode(random_bytes::<32>()));
        let delegation = Delegation {
            accounts: state.accounts.clone(),
            account: analyst.name().to_owned(),
            roles: analyst.roles().clone(),
            digest: token_digest(&token),
        };
        let mut router = (state.trainer.build_router)(state.clone());
        if !prefix.is_empty() {
            router = Router::new().nest_service(prefix, router);
        }
        let router = router.layer(from_fn_with_state(Arc::new(delegation), authenticate_job));
        Ok(Gate { listener, router, url, token })
    }

    /// Returns the line that the job's child process reads: the address and the token.
    pub(super) fn access_line(&self) -> Zeroizing<String> {
        Zeroizing::new([&self.url, " ", &self.token, "\n"].concat())
    }

    /// Serves requests. Dropping the future closes the port and its connections.
    pub(super) async fn serve(self) {
        crate::serve(self.listener, self.router, std::future::pending()).await;
    }
}

async fn authenticate_job(
    State(delegation): State<Arc<Delegation>>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let token = request.headers().get(header::AUTHORIZATION).and_then(bearer_token);
    let caller = delegation.log_in(token.unwrap_or_default())?;
    request.extensions_mut().insert(caller);
    Ok(next.run(request).await)
}

impl Delegation {
    fn log_in(&self, token: &str) -> Result<Caller, ApiError> {
        if token_digest(token) != self.digest {
            return Err(ApiError::new(codes::UNAUTHORIZED, "this port serves only a training job"));
        }
        let account = self.accounts.get(&self.account).ok().filter(|it| !it.is_disabled());
        let account = account.ok_or_else(|| {
            ApiError::new(codes::UNAUTHORIZED, format!("account {:?} is disabled", self.account))
        })?;
        let roles = self.roles.intersection(account.roles()).copied().collect();
        let caller =
            Caller::from(Login { account, roles, credential: Credential::Token(self.digest) });
        caller.require(Role::Analyst).map(|()| caller)
    }
}

#[cfg(test)]
mod tests {
    use precinto_member::accounts::{Account, SessionLimits};

    use super::*;

    #[tokio::test]
    async fn a_job_needs_its_own_token_and_an_enabled_analyst_account() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("users.json");
        let ana = Account::new("ana", [Role::Analyst, Role::Officer].into()).unwrap();
        let admin = Account::new("adam", [Role::Admin].into()).unwrap();
        Accounts::create(&file, vec![ana, admin]).unwrap();
        let store = precinto_member::store::MemberStore::open(directory.path(), None).unwrap();
        let accounts = Accounts::open(&file, store, SessionLimits::default()).unwrap();
        let delegation = Delegation {
            accounts: accounts.clone(),
            account: "ana".into(),
            roles: [Role::Analyst].into(),
            digest: token_digest("job"),
        };
        let refusal = |token| delegation.log_in(token).err().map(|it| it.problem().code);
        assert_eq!(*delegation.log_in("job").unwrap().roles(), delegation.roles);
        let (account_token, _) = accounts
            .add_token("ana", "own", [Role::Analyst].into(), false, None, None)
            .await
            .unwrap();
        assert_eq!([refusal(""), refusal(&account_token)].map(Option::unwrap), ["unauthorized"; 2]);

        accounts.set_disabled("ana", true).await.unwrap();
        assert_eq!(refusal("job").unwrap(), "unauthorized");
        accounts.set_disabled("ana", false).await.unwrap();
        accounts.set_roles("ana", [Role::Officer].into()).await.unwrap();
        assert_eq!(refusal("job").unwrap(), "role-required");
    }
}
