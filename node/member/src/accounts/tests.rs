mod copies;
mod sso;

use std::fs;

use argon2::{Algorithm, Argon2, Params, Version, password_hash::PasswordHasher};
use precinto_protocol::identity::Role::{Admin, Analyst, Officer};
use tempfile::TempDir;

use super::*;

const PASSWORD: &str = "correct horse battery";
const NEW_PASSWORD: &str = "ñandú en la pampa";
const SOURCE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1));
const HOUR: Duration = Duration::from_secs(3_600);

/// Creates a node's directory with these local accounts, and opens the accounts.
fn create(local: &[Account]) -> (TempDir, Accounts) {
    let directory = tempfile::tempdir().unwrap();
    Accounts::create(&directory.path().join("users.json"), local.into()).unwrap();
    let accounts = open(&directory).unwrap();
    (directory, accounts)
}

fn open(directory: &TempDir) -> Result<Accounts, OpenError> {
    let store = MemberStore::open(directory.path(), None).unwrap();
    Accounts::open(&directory.path().join("users.json"), store, SessionLimits::default())
}

fn officer(name: &str) -> Account {
    Account::new(name, [Officer].into()).unwrap()
}

/// Returns an officer whose password has the cheapest Argon2 parameters, to keep the tests fast.
fn with_password(name: &str) -> Account {
    let argon2 =
        Argon2::new(Algorithm::Argon2id, Version::V0x13, Params::new(8, 1, 1, None).unwrap());
    let hash = argon2.hash_password_with_salt(PASSWORD.as_bytes(), &[7; 16]).unwrap();
    Account { password: Some(hash.to_string()), ..officer(name) }
}

/// Adds a token to an account, and returns the token's secret text.
fn issue(account: &mut Account, name: &str, roles: &[Role], expires_ms: Option<u64>) -> String {
    let (secret, token) = ApiToken::new(name, roles.iter().copied().collect(), 0, expires_ms);
    account.add_token(token).unwrap();
    secret
}

fn secret(text: &str) -> Zeroizing<String> {
    Zeroizing::new(text.into())
}

fn message<T>(result: Result<T, impl ToString>) -> String {
    result.err().expect("the call fails").to_string()
}

fn begin_session(accounts: &Accounts, name: &str) -> String {
    accounts.0.sessions.lock().begin(name, Instant::now()).0
}

fn roles_of(accounts: &Accounts, token: &str) -> Option<Vec<Role>> {
    accounts.authenticate(token, false).map(|login| Vec::from_iter(login.roles))
}

fn accepts(accounts: &Accounts, token: &str) -> bool {
    roles_of(accounts, token).is_some()
}

#[test]
fn a_background_request_does_not_extend_a_session() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("users.json");
    Accounts::create(&file, vec![Account::new("ana", [Role::Admin].into()).unwrap()]).unwrap();
    let accounts = Accounts::open(
        &file,
        MemberStore::open(directory.path(), None).unwrap(),
        SessionLimits::default(),
    )
    .unwrap();
    let began = Instant::now().checked_sub(Duration::from_secs(1)).unwrap();
    let (token, _) = accounts.0.sessions.lock().begin("ana", began);
    for is_activity in [false, true] {
        assert!(accounts.authenticate(&token, is_activity).is_some());
        let idle_end = began + accounts.idle_limit();
        let session = accounts.0.sessions.lock().get(&token_digest(&token), idle_end);
        assert_eq!(session.is_some(), is_activity);
    }
}

#[test]
fn an_invalid_accounts_file_is_neither_created_nor_opened() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("users.json");
    let created = Accounts::create(&file, vec![officer("ana"), officer("ana")]);
    assert_eq!(message(created), "account ana: the name is used twice");
    assert!(matches!(open(&directory), Err(OpenError::Unreadable { .. })));
    fs::write(&file, r#"{"version":2,"accounts":[]}"#).unwrap();
    let expected = format!("{}:\n  - unsupported file version 2; expected 1", file.display());
    assert_eq!(message(open(&directory)), expected);
}

#[tokio::test]
async fn a_new_account_is_shared_and_changes_survive_a_restart() {
    let (directory, accounts) = create(&[officer("beto")]);
    accounts.add("ana", [Officer].into(), None).await.unwrap();
    let again = accounts.add("beto", [Officer].into(), None).await;
    assert_eq!(message(again), r#"account "beto" already exists"#);
    for name in ["ana", "beto"] {
        accounts.set_roles(name, [Analyst].into()).await.unwrap();
    }
    accounts.set_disabled("ana", true).await.unwrap();
    let unknown = accounts.set_disabled("eva", true).await;
    assert_eq!(message(unknown), r#"account "eva" does not exist"#);
    for accounts in [accounts, open(&directory).unwrap()] {
        let describe = |it: &Arc<Account>| (format!("{it:?}"), it.is_shared(), it.is_disabled());
        assert_eq!(
            Vec::from_iter(accounts.list().iter().map(describe)),
            [
                ("Account(ana, {Analyst})".into(), true, true),
                ("Account(beto, {Analyst})".into(), false, false)
            ]
        );
        assert_eq!(["ana", "eva"].map(|name| accounts.exists(name)), [true, false]);
    }
    assert!(!fs::read_to_string(directory.path().join("users.json")).unwrap().contains("ana\""));
}

#[tokio::test]
async fn a_token_has_only_the_roles_that_its_account_still_has() {
    let (_directory, accounts) =
        create(&[Account::new("risk", [Officer, Analyst].into()).unwrap()]);
    let add = |name, roles: &[Role]| {
        accounts.add_token("risk", name, roles.iter().copied().collect(), false, None, None)
    };
    assert_eq!(
        message(add("admin", &[Admin]).await),
        "a token's roles must be among the account's"
    );
    let (both, _) = add("both", &[Officer, Analyst]).await.unwrap();
    let (one, _) = add("one", &[Officer]).await.unwrap();
    assert_eq!(roles_of(&accounts, &both).unwrap(), [Officer, Analyst]);
    assert_eq!(roles_of(&accounts, &one).unwrap(), [Officer]);
    accounts.set_roles("risk", [Analyst].into()).await.unwrap();
    assert_eq!(roles_of(&accounts, &both).unwrap(), [Analyst]);
    assert_eq!(roles_of(&accounts, &one), None);
}

#[tokio::test]
async fn a_scoped_token_works_without_roles_until_it_expires() {
    let (_directory, accounts) = create(&[officer("ana")]);
    for (name, monitoring, scope) in
        [("monitor", true, Scope::Monitoring), ("restore", false, Scope::Restore)]
    {
        let added = accounts.add_token("ana", name, [].into(), monitoring, Some(HOUR), None);
        let (token, stored) = added.await.unwrap();
        assert_eq!(stored.expires_ms, Some(stored.created_ms + 3_600_000));
        let login = accounts.authenticate(&token, true).unwrap();
        assert_eq!(login.credential, Credential::Token(token_digest(&token)));
        assert!(login.roles.is_empty());
        assert!(login.account.token_scope(&token_digest(&token)) == Some(scope));
    }
    let added =
        accounts.add_token("ana", "expired", [Officer].into(), false, Some(Duration::ZERO), None);
    assert!(!accepts(&accounts, &added.await.unwrap().0));
}

#[tokio::test]
async fn a_revocation_removes_only_the_named_token() {
    let mut ana = officer("ana");
    let tokens = ["one", "two"].map(|name| issue(&mut ana, name, &[Officer], None));
    let (_directory, accounts) = create(&[ana]);
    accounts.revoke_token("ana", "one").await.unwrap();
    let is_valid =
        |token: String| accounts.is_credential_valid(&Credential::Token(token_digest(&token)));
    assert_eq!(tokens.map(is_valid), [false, true]);
    assert_eq!(
        message(accounts.revoke_token("ana", "one").await),
        r#"the account has no token "one""#
    );
}

#[test]
fn only_a_successful_authentication_counts_as_a_use() {
    let mut ana = officer("ana");
    let valid = issue(&mut ana, "valid", &[Officer], None);
    let expired = issue(&mut ana, "expired", &[Officer], Some(1));
    let (directory, accounts) = create(&[ana]);
    assert!(!accepts(&accounts, &expired));
    assert_eq!(accounts.last_used_ms("ana"), None);
    let before_ms = now_ms();
    assert!(accepts(&accounts, &valid));
    let used_ms = open(&directory).unwrap().last_used_ms("ana").unwrap();
    assert!((before_ms..=now_ms()).contains(&used_ms));
}

#[tokio::test]
async fn a_session_lasts_from_the_login_to_the_logout() {
    let (_directory, accounts) = create(&[with_password("ana")]);
    let wrong = accounts.log_in("ana", secret(NEW_PASSWORD), SOURCE).await;
    assert!(matches!(wrong, Err(AccountError::WrongPassword)));
    let NewSession { token, login } =
        accounts.log_in("ana", secret(PASSWORD), SOURCE).await.unwrap();
    let digest = token_digest(&token);
    assert_eq!(login.credential, Credential::Session { digest, remaining: 12 * HOUR });
    assert_eq!(roles_of(&accounts, &token).unwrap(), [Officer]);
    assert!(accounts.is_credential_valid(&login.credential));
    accounts.log_out(&digest);
    assert!(!accounts.is_credential_valid(&login.credential));
}

#[tokio::test]
async fn a_disabled_account_gets_the_same_error_as_a_wrong_password() {
    let (_directory, accounts) = create(&[Account { disabled: true, ..with_password("ana") }]);
    let result = accounts.log_in("ana", secret(PASSWORD), SOURCE).await;
    assert!(matches!(result, Err(AccountError::WrongPassword)));
}

#[tokio::test]
async fn a_login_fails_if_the_account_is_disabled_while_its_password_is_verified() {
    let (_directory, accounts) = create(&[with_password("ana")]);
    let mut context = std::task::Context::from_waker(std::task::Waker::noop());
    // The first poll starts the verification. On a busy machine, that poll can also finish it.
    let login = loop {
        let mut login = Box::pin(accounts.log_in("ana", secret(PASSWORD), SOURCE));
        if login.as_mut().poll(&mut context).is_pending() {
            break login;
        }
    };
    accounts.set_disabled("ana", true).await.unwrap();
    assert!(matches!(login.await, Err(AccountError::WrongPassword)));
}

#[tokio::test]
async fn a_throttled_login_is_refused_even_with_the_right_password() {
    let (_directory, accounts) = create(&[with_password("ana")]);
    for _ in 0..10 {
        accounts.log_in("ana", secret(PASSWORD), SOURCE).await.unwrap();
    }
    // The failures are dated ahead, so that the delay cannot pass on a slow machine.
    for _ in 0..5 {
        accounts.0.throttle.lock().begin("ana", SOURCE, Instant::now() + HOUR).unwrap();
    }
    let result = accounts.log_in("ana", secret(PASSWORD), SOURCE).await;
    assert_eq!(message(result), "too many failed login attempts; wait 2 s");
}

#[tokio::test]
async fn disabling_an_account_ends_its_sessions_permanently_and_suspends_its_tokens() {
    let mut ana = officer("ana");
    let token = issue(&mut ana, "one", &[Officer], None);
    let (_directory, accounts) = create(&[ana, officer("beto")]);
    let session = begin_session(&accounts, "ana");
    let other_session = begin_session(&accounts, "beto");
    let accepted = || [&token, &session, &other_session].map(|it| accepts(&accounts, it));
    accounts.set_roles("ana", [Officer, Analyst].into()).await.unwrap();
    assert_eq!(roles_of(&accounts, &session).unwrap(), [Officer, Analyst]);
    accounts.set_disabled("ana", true).await.unwrap();
    assert_eq!(accepted(), [false, false, true]);
    accounts.set_disabled("ana", false).await.unwrap();
    assert_eq!(accepted(), [true, false, true]);
}

#[tokio::test]
async fn a_password_change_needs_the_old_password_and_ends_the_other_sessions() {
    let (_directory, accounts) = create(&[with_password("ana")]);
    let own = accounts.log_in("ana", secret(PASSWORD), SOURCE).await.unwrap();
    let other = begin_session(&accounts, "ana");
    let change = |old, new| accounts.change_password(&own.login, SOURCE, secret(old), secret(new));
    assert!(matches!(change("wrong", NEW_PASSWORD).await, Err(AccountError::WrongPassword)));
    assert!(matches!(change(PASSWORD, "short").await, Err(AccountError::WeakPassword(_))));
    assert!(accepts(&accounts, &other));
    change(PASSWORD, NEW_PASSWORD).await.unwrap();
    assert_eq!([&own.token, &other].map(|it| accepts(&accounts, it)), [true, false]);
    accounts.log_in("ana", secret(NEW_PASSWORD), SOURCE).await.unwrap();
}

#[tokio::test]
async fn a_password_reset_ends_all_sessions() {
    let (_directory, accounts) = create(&[]);
    let weak = accounts.add("ana", [Officer].into(), Some(secret("short"))).await;
    assert!(matches!(weak, Err(AccountError::WeakPassword(_))));
    accounts.add("ana", [Officer].into(), None).await.unwrap();
    assert!(!accounts.get("ana").unwrap().has_password());
    let session = begin_session(&accounts, "ana");
    accounts.reset_password("ana", secret(PASSWORD)).await.unwrap();
    assert!(accounts.get("ana").unwrap().has_password());
    assert!(!accepts(&accounts, &session));
}
