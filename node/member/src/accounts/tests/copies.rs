//! Tests of accounts that move between nodes: by a copy, by sharing, or by a restore.

use std::collections::BTreeMap;

use super::{super::shared::Claim, *};
use crate::store::{StoreError, Values};

const CHANNEL: Hash = Hash([1; 32]);

fn token_names(account: &Account) -> Vec<&str> {
    account.tokens().iter().map(|token| token.name.as_str()).collect()
}

#[test]
fn an_export_omits_the_password_and_the_restore_tokens() {
    let mut risk = with_password("risk");
    issue(&mut risk, "ordinary", &[Officer], None);
    issue(&mut risk, "restore", &[], Some(u64::MAX));
    let (_directory, accounts) = create(std::slice::from_ref(&risk));
    let copy = accounts.export("risk").unwrap();
    assert_eq!((copy.has_password(), token_names(&copy)), (false, vec!["ordinary"]));
    assert_eq!(copy.pseudonym(&CHANNEL), risk.pseudonym(&CHANNEL));
}

#[tokio::test]
async fn a_second_import_updates_the_copy_but_restores_no_revoked_token() {
    let mut other = officer("other");
    issue(&mut other, "own", &[Officer], None);
    let (_directory, accounts) = create(&[other]);
    let mut copy = officer("risk");
    let first = issue(&mut copy, "first", &[Officer], None);
    accounts.import(copy.clone()).await.unwrap();
    assert!(accepts(&accounts, &first));
    accounts.revoke_token("risk", "first").await.unwrap();
    issue(&mut copy, "second", &[Officer], None);
    accounts.import(Account { roles: [Analyst].into(), disabled: true, ..copy }).await.unwrap();
    let risk = accounts.get("risk").unwrap();
    assert_eq!((risk.roles(), risk.is_disabled()), (&[Analyst].into(), true));
    assert_eq!(token_names(&risk), ["second"]);
}

#[tokio::test]
async fn an_import_cannot_take_over_or_duplicate_an_account() {
    let mut risk = officer("risk");
    issue(&mut risk, "first", &[Officer], None);
    let (_directory, accounts) = create(std::slice::from_ref(&risk));
    let sso = Some(SsoIdentity { issuer: "issuer".into(), subject: "1".into() });
    let duplicate = r#"this is a copy of the account "risk""#;
    for (copy, expected) in [
        (with_password("new"), "the copy has a password or uses single sign-on"),
        (Account { sso, ..officer("new") }, "the copy has a password or uses single sign-on"),
        (officer("risk"), r#"this node has another account named "risk""#),
        (Account { pseudonym_seed: risk.pseudonym_seed, ..officer("new") }, duplicate),
        (Account { tokens: risk.tokens.clone(), ..officer("new") }, duplicate),
    ] {
        let actual = message(accounts.import(copy).await);
        assert!(actual.starts_with(expected), "{actual}");
    }
    assert!(!accounts.exists("new"));
}

#[tokio::test]
async fn sharing_all_accounts_leaves_only_the_initial_ones_in_the_file() {
    let (directory, accounts) = create(&[officer("admin"), officer("ana"), officer("officer")]);
    accounts.add("analyst", [Analyst].into(), None).await.unwrap();
    assert!(!accounts.get("analyst").unwrap().is_initial());
    assert_eq!(accounts.unshared_names(), ["ana"]);
    accounts.share_all().unwrap();
    assert!(accounts.unshared_names().is_empty());
    let text = fs::read_to_string(directory.path().join("users.json")).unwrap();
    let in_file = AccountSet::from_json(&text).unwrap();
    assert_eq!(Vec::from_iter(in_file.iter().map(|it| it.name())), ["admin", "officer"]);
    assert!(open(&directory).unwrap().get("ana").unwrap().is_shared());
}

/// Opens a node with a local account, begins a session, and then receives a shared account. Also
/// returns the session's token.
fn receive(local: &Account, shared_account: &Account) -> (TempDir, Accounts, String) {
    let (directory, _) = create(std::slice::from_ref(local));
    let store = MemberStore::open(directory.path(), None).unwrap();
    let file = directory.path().join("users.json");
    let accounts = Accounts::open(&file, store.clone(), SessionLimits::default()).unwrap();
    let session = begin_session(&accounts, local.name());
    let change = |values: &mut Values| {
        shared::write(values, shared_account);
        let key = Field::Roles.plain_key(&shared_account.pseudonym_seed.to_hex());
        values.insert(key, Field::Roles.value_of(shared_account));
        Ok::<(), StoreError>(())
    };
    store.change(SECTION, change).unwrap();
    accounts.reload().unwrap();
    (directory, accounts, session)
}

#[tokio::test]
async fn a_replaced_account_loses_its_sessions_but_stays_attributable() {
    let local = officer("ana");
    let claim = Some(Claim { replaces_local: true, time_ms: 1 });
    let winner = Account { claim, ..officer("ana") };
    let (directory, accounts, session) = receive(&local, &winner);
    assert!(!accepts(&accounts, &session));
    accounts.share("ana").await.unwrap();
    assert!(accounts.get("ana").unwrap().claim == claim, "sharing again changes nothing");

    let accounts = open(&directory).unwrap();
    let [new, old, unknown] = [&winner, &local, &officer("eva")].map(|it| it.pseudonym(&CHANNEL));
    assert_eq!(accounts.get("ana").unwrap().all_pseudonyms(&CHANNEL), [new, old]);
    let pairs = [[old, new], [unknown, unknown], [new, unknown]];
    assert_eq!(pairs.map(|pair| accounts.is_same_person(&CHANNEL, pair)), [true, true, false]);
}

#[test]
fn a_restore_reissues_only_valid_tokens_of_enabled_accounts() {
    let end_ms = now_ms() + 3_600_000;
    let mut local = Vec::new();
    let mut digests = BTreeMap::new();
    for (name, token_name, expires_ms) in [
        ("disabled", "old", None),
        ("expired", "old", Some(1)),
        ("expiring", "old", Some(end_ms)),
        ("monitor", "old", None),
        ("taken", "restored", None),
    ] {
        let mut account = officer(name);
        let token = issue(&mut account, token_name, &[Officer], expires_ms);
        account.tokens[0].monitoring = name == "monitor";
        digests.insert(name.to_owned(), token_digest(&token));
        local.push(account);
    }
    local.push(officer("foreign"));
    digests.insert("foreign".into(), digests["expiring"]);
    digests.insert("unknown".into(), Hash::ZERO);
    let (directory, _) = create(&local);
    let store = MemberStore::open(directory.path(), None).unwrap();
    let file = directory.path().join("users.json");
    let restored =
        restore_accounts(&file, store, &["disabled".into()], &digests, "restored").unwrap();

    assert_eq!(restored.enabled, ["expired", "expiring", "foreign", "monitor", "taken"]);
    assert_eq!(Vec::from_iter(restored.tokens.keys()), ["expiring", "monitor"]);
    let warning = r#"the account already has a token "restored": revoke that token first"#;
    assert_eq!(restored.warnings, [format!("tokens/taken was not issued: {warning}")]);
    let accounts = open(&directory).unwrap();
    for (name, expected) in [("expiring", (Some(end_ms), false)), ("monitor", (None, true))] {
        let login = accounts.authenticate(&restored.tokens[name], false).unwrap();
        assert_eq!(token_names(&login.account), ["old", "restored"]);
        let token = &login.account.tokens()[1];
        assert_eq!((token.expires_ms, token.monitoring), expected);
    }
}
