//! Tests of the accounts that use single sign-on.

use std::assert_matches;

use super::*;

fn person(subject: &str, roles: &[Role]) -> Person {
    Person {
        identity: SsoIdentity { issuer: "https://id.example.org".into(), subject: subject.into() },
        name: "ana".into(),
        fallback_name: "ana-2".into(),
        pseudonym_seed: token_digest(subject),
        groups: None,
        has_group_overage: false,
        roles: roles.iter().copied().collect(),
    }
}

#[test]
fn a_name_that_differs_only_in_case_is_taken() {
    for (existing, expected) in [("ANA", "ana-2"), ("anabel", "ana")] {
        let (_directory, accounts) = create(&[officer(existing)]);
        assert_eq!(accounts.new_account_name(&person("1", &[])), expected);
    }
}

#[tokio::test]
async fn a_person_keeps_one_account_whose_roles_follow_the_provider() {
    let (_directory, accounts) = create(&[officer("aaron")]);
    let ana = person("1", &[Officer]);
    assert!(accounts.log_in_sso(&ana.identity).is_none());
    accounts.store_sso_account("ana", &ana).await.unwrap();
    assert!(accounts.find_by_sso_identity(&person("2", &[]).identity).is_none());
    let session = accounts.log_in_sso(&ana.identity).unwrap();
    assert_eq!(session.login.account.name(), "ana");
    accounts.store_sso_account("renamed", &person("1", &[Analyst])).await.unwrap();
    assert!(!accounts.exists("renamed"));
    assert_eq!(roles_of(&accounts, &session.token).unwrap(), [Analyst]);

    accounts.store_sso_account("ana", &person("1", &[])).await.unwrap();
    assert!(accounts.log_in_sso(&ana.identity).is_none());
    accounts.store_sso_account("ana", &ana).await.unwrap();
    assert!(!accepts(&accounts, &session.token), "the session ended with the last role");
    accounts.set_disabled("ana", true).await.unwrap();
    assert!(accounts.log_in_sso(&ana.identity).is_none());
}

#[tokio::test]
async fn an_erased_person_gets_no_new_account() {
    let (directory, accounts) = create(&[]);
    let ana = person("1", &[Officer]);
    accounts.store_sso_account("ana", &ana).await.unwrap();
    let session = accounts.log_in_sso(&ana.identity).unwrap();
    let pseudonyms = Vec::from_iter(accounts.get("ana").unwrap().all_pseudonyms(&Hash::ZERO));
    accounts.erase("ana").await.unwrap();
    assert!(!accepts(&accounts, &session.token));
    let accounts = open(&directory).unwrap();
    assert!(accounts.store_sso_account("other", &ana).await.is_err());
    assert!(accounts.list().is_empty());
    let other = person("2", &[Officer]);
    assert_eq!([&ana, &other].map(|it| accounts.is_erased_identity(&it.identity)), [true, false]);
    assert_eq!(accounts.new_account_name(&other), "ana-2");
    assert_eq!(accounts.erased_pseudonyms(&Hash::ZERO), pseudonyms);
}

#[tokio::test]
async fn only_the_provider_manages_credentials_and_roles() {
    let (_directory, accounts) = create(&[]);
    accounts.store_sso_account("ana", &person("1", &[Officer])).await.unwrap();
    for result in [
        accounts.set_roles("ana", [Admin].into()).await,
        accounts.reset_password("ana", secret(PASSWORD)).await,
        accounts.add_token("ana", "one", [Officer].into(), false, None, None).await.map(drop),
        accounts.export("ana").map(drop),
    ] {
        assert_matches!(result, Err(AccountError::NotLocal(name)) if name == "ana");
    }
}

#[test]
fn a_file_cannot_give_a_person_a_credential_or_two_accounts() {
    let ana = Account::for_person("ana", &person("1", &[Officer])).unwrap();
    let (_, token) = ApiToken::new("one", [Officer].into(), 0, None);
    for invalid in [
        Account { password: Some("hash".into()), ..ana.clone() },
        Account { tokens: vec![token], ..ana.clone() },
    ] {
        assert_matches!(invalid.validate(), Err(AccountError::NotLocal(_)));
    }
    assert!(Account::for_person("ana", &person("1", &[Role::Node])).is_err());
    let second = Account { name: "eva".into(), ..ana.clone() };
    assert_eq!(
        AccountSet::new(vec![ana, second]).unwrap_err(),
        ["account eva: the subject is used twice"]
    );
}

#[tokio::test]
async fn an_admin_with_single_sign_on_does_not_replace_the_last_local_admin() {
    let (_directory, accounts) =
        create(&[Account::new("admin", [Admin].into()).unwrap(), officer("beto")]);
    accounts.store_sso_account("ana", &person("1", &[Admin])).await.unwrap();
    assert_matches!(accounts.set_disabled("admin", true).await, Err(AccountError::LastAdmin(_)));
    accounts.set_roles("admin", [Admin, Officer].into()).await.unwrap();
    accounts.set_disabled("ana", true).await.unwrap();
}

#[test]
fn only_unconfirmed_attempts_throttle_an_address() {
    let (_directory, accounts) = create(&[]);
    for _ in 0..30 {
        accounts.record_sso_success(SOURCE, accounts.begin_sso_attempt(SOURCE).unwrap());
    }
    // The failures are dated ahead, so that the delay cannot pass on a slow machine.
    for _ in 0..20 {
        accounts.0.throttle.lock().begin_sso(SOURCE, Instant::now() + HOUR).unwrap();
    }
    assert_matches!(accounts.begin_sso_attempt(SOURCE), Err(AccountError::Throttled(_)));
}
