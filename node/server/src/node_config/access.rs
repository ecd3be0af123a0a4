//! The settings of `node.toml` for TLS and single sign-on. An empty string turns a setting off.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    path::{Path, PathBuf},
};

use precinto_api::{SsoSettings, TlsFiles};
use precinto_protocol::identity::Role;
use reqwest::Url;

use crate::fields::Fields;

fn optional_text(fields: &mut Fields<'_>, name: &str) -> Option<String> {
    fields.text(name).filter(|text| !text.is_empty())
}

fn optional_path(fields: &mut Fields<'_>, name: &str, base: &Path) -> Option<PathBuf> {
    optional_text(fields, name).map(|text| base.join(text))
}

/// Parses a URL that will receive passwords or tokens, so it must use HTTPS unless the host is
/// loopback.
fn parse_secure_url(text: &str) -> Result<Url, &'static str> {
    let url: Url = text.parse().map_err(|_| "expected a URL that starts with https://")?;
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let is_loopback_host =
        host == "localhost" || host.parse().is_ok_and(|it: IpAddr| it.is_loopback());
    if url.scheme() != "https" && !(url.scheme() == "http" && is_loopback_host) {
        return Err("expected a URL that starts with https:// (http:// is for loopback only)");
    }
    if url.query().is_some() || url.fragment().is_some() || !url.username().is_empty() {
        return Err("the URL must have no user name, query or fragment");
    }
    Ok(url)
}

pub(super) fn public_url(fields: &mut Fields<'_>) -> Option<String> {
    let text = optional_text(fields, "public_url")?;
    let origin = parse_secure_url(&text).and_then(|url| match url.path() {
        "/" => Ok(url.origin().ascii_serialization()),
        _ => Err("the URL must have no path"),
    });
    // Return the text even if it is invalid. Single sign-on needs `public_url`, so `None` would
    // cause a second error, which says that the setting is missing.
    Some(origin.unwrap_or_else(|reason| {
        fields.add_problem("public_url", format_args!("{text:?}: {reason}"));
        text
    }))
}

pub(super) fn tls(mut fields: Fields<'_>, base: &Path) -> Option<TlsFiles> {
    let certificate = optional_path(&mut fields, "certificate", base);
    let key = optional_path(&mut fields, "key", base);
    if certificate.is_some() != key.is_some() {
        let missing = if key.is_none() { "key" } else { "certificate" };
        fields.add_problem(missing, "missing: TLS needs both a certificate and a key");
    }
    fields.finish();
    Some(TlsFiles { certificate: certificate?, key: key? })
}

pub(super) fn outbound_ca(mut fields: Fields<'_>, base: &Path) -> Option<PathBuf> {
    let ca_file = optional_path(&mut fields, "ca_file", base);
    fields.finish();
    ca_file
}

pub(super) fn sso(
    mut fields: Fields<'_>,
    base: &Path,
    public_url: Option<&str>,
) -> Option<SsoSettings> {
    let issuer = optional_text(&mut fields, "issuer");
    let mut required = |name| {
        let text = fields.text(name)?;
        if text.is_empty() && issuer.is_some() {
            fields.add_problem(name, "must not be empty");
        }
        Some(text)
    };
    let [client_id, name, name_claim, groups_claim] =
        ["client_id", "name", "name_claim", "groups_claim"].map(&mut required);
    let client_secret_file = optional_path(&mut fields, "client_secret_file", base);
    let scopes = fields.parsed_list("scopes");
    let reauthenticate = fields.flag("reauthenticate");
    let roles = roles(&mut fields);
    if let Some(issuer) = &issuer {
        if let Err(reason) = parse_secure_url(issuer) {
            fields.add_problem("issuer", format_args!("{issuer:?}: {reason}"));
        }
        if public_url.is_none() {
            fields.add_problem("issuer", "single sign-on needs public_url, above the first table");
        }
        if roles.is_empty() {
            fields.add_problem("roles", "no group has a role, so nobody could log in");
        }
    }
    fields.finish();
    Some(SsoSettings {
        issuer: issuer?,
        client_id: client_id?,
        client_secret_file,
        name: name?,
        scopes,
        name_claim: name_claim?,
        groups_claim: groups_claim?,
        roles,
        reauthenticate: reauthenticate?,
        public_url: public_url?.to_owned(),
    })
}

fn roles(fields: &mut Fields<'_>) -> BTreeMap<String, BTreeSet<Role>> {
    let mut problems = Vec::new();
    let mut groups = Fields::new(fields.table("roles").unwrap_or_default(), "", &mut problems);
    let mut roles = BTreeMap::new();
    for group in groups.unread_names() {
        let granted: BTreeSet<Role> = groups.parsed_list(&group).into_iter().collect();
        if granted.contains(&Role::Node) {
            groups.add_problem(&group, "the role `node` is reserved for nodes");
        }
        roles.insert(group, granted);
    }
    for problem in problems {
        fields.add_problem("roles", problem);
    }
    roles
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node_config::{NodeConfig, tests::GOOD};

    const SSO: &str = "[sso]\nissuer = \"https://id.example/realm\"\nclient_id = \"precinto\"\n";
    const PUBLIC: &str = "public_url = \"https://Node.example:443/\"\n";

    fn read(text: &str) -> Result<NodeConfig, Vec<String>> {
        NodeConfig::parse(&format!("{GOOD}\n{text}"), Path::new("/x"))
    }

    #[test]
    fn local_clients_use_the_public_name_only_with_tls() {
        let tls = "[tls]\ncertificate = \"tls/a.pem\"\nkey = \"/etc/a.key\"\n";
        assert_eq!(read(PUBLIC).unwrap().url(), "http://127.0.0.1:8701");
        assert_eq!(read(tls).unwrap().url(), "https://127.0.0.1:8701");
        let config = read(&format!("{PUBLIC}{tls}")).unwrap();
        assert_eq!(config.url(), "https://node.example");
        let files = TlsFiles { certificate: "/x/tls/a.pem".into(), key: "/etc/a.key".into() };
        assert_eq!(config.tls, Some(files));
    }

    #[test]
    fn groups_map_to_roles() {
        assert!(read("").unwrap().sso.is_none());
        let roles = "[sso.roles]\n\"/customs/a.b\" = [\"officer\", \"auditor\"]\n";
        let sso = read(&format!("{PUBLIC}{SSO}{roles}")).unwrap().sso.unwrap();
        assert_eq!(sso.roles["/customs/a.b"], [Role::Officer, Role::Auditor].into());
        assert_eq!((sso.groups_claim.as_str(), sso.client_secret_file), ("groups", None));
    }

    #[test]
    fn each_mistake_is_one_problem_that_names_its_setting() {
        let staff = "roles = { staff = [\"officer\"] }\n";
        let complete = format!("{PUBLIC}{SSO}{staff}");
        let cases = [
            ("[tls]\ncertificate = \"a.pem\"".to_owned(), "tls.key: missing"),
            (format!("{SSO}{staff}"), "sso.issuer: single sign-on needs public_url"),
            (format!("{PUBLIC}{SSO}"), "sso.roles: no group has a role"),
            (complete.replace("officer", "oficer"), "sso.roles: staff[0]: \"oficer\""),
            (complete.replace("officer", "node"), "sso.roles: staff: the role `node`"),
            (complete.replace("\"precinto\"", "\"\""), "sso.client_id: must not be empty"),
            (complete.replace("https://id", "http://id"), "sso.issuer: \"http://id"),
            (complete.replace("443/", "443/ledger"), "public_url: \"https://Node"),
        ];
        for (text, expected) in cases {
            let problems = read(&text).unwrap_err();
            assert!(problems.len() == 1 && problems[0].starts_with(expected), "{problems:?}");
        }
    }
}
