//! Derives an account name, roles and a pseudonym seed from verified OpenID Connect *claims*: the
//! attributes that the identity provider states about a person.

use std::collections::BTreeSet;

use precinto_member::accounts::{MAX_NAME_BYTES, Person, SsoIdentity};
use precinto_protocol::{hash::Hash, identity::Role};
use serde_json::{Map, Value};

use super::{Failure, SsoSettings, keyed_hash};

/// Length of the hexadecimal suffix that makes an account name unique.
const SUFFIX_CHARS: usize = 8;

/// Describes the person with this `subject` and these claims.
pub(super) fn from_claims(
    settings: &SsoSettings,
    key: &[u8; 32],
    subject: String,
    claims: &[Map<String, Value>],
) -> Result<Person, Failure> {
    let groups = claim(claims, &settings.groups_claim).map(|value| {
        strings(value).ok_or_else(|| {
            let name = &settings.groups_claim;
            Failure::Unavailable(format!("claim {name:?} is not a string or a list of strings"))
        })
    });
    let groups = groups.transpose()?;
    let roles_per_group = groups.iter().flatten().filter_map(|group| settings.roles.get(group));
    let roles: BTreeSet<Role> = roles_per_group.flatten().copied().collect();
    let derive = |tag: &str| keyed_hash(key, &[tag, &settings.issuer, &subject]);
    let pseudonym_seed = Hash(derive("precinto/sso-pseudonym"));
    let suffix = hex::encode(&derive("precinto/sso-name")[..SUFFIX_CHARS / 2]);
    let name_claim = claim(claims, &settings.name_claim).and_then(Value::as_str);
    let name = account_name(name_claim.unwrap_or_default());
    let name = if name.is_empty() { format!("user-{suffix}") } else { name };
    let fallback_name = format!("{name}-{suffix}");
    let identity = SsoIdentity { issuer: settings.issuer.clone(), subject };
    let has_group_overage = has_group_overage(claims, &settings.groups_claim);
    Ok(Person { identity, name, fallback_name, pseudonym_seed, groups, has_group_overage, roles })
}

/// Returns a claim from the first source that contains it. If no claim has exactly this name, a
/// name with dots is read as a path into nested objects.
pub(super) fn claim<'a>(sources: &'a [Map<String, Value>], name: &str) -> Option<&'a Value> {
    sources.iter().find_map(|claims| {
        let value = claims.get(name).or_else(|| {
            let mut steps = name.split('.');
            let first = claims.get(steps.next()?)?;
            steps.try_fold(first, |value, step| value.get(step))
        });
        value.filter(|value| !value.is_null())
    })
}

/// Whether the provider sent a link to its user directory instead of the groups ("group overage").
/// The node does not fetch that link.
pub(super) fn has_group_overage(sources: &[Map<String, Value>], groups_claim: &str) -> bool {
    claim(sources, "_claim_names").is_some_and(|names| names.get(groups_claim).is_some())
        || (groups_claim == "groups" && claim(sources, "hasgroups") == Some(&Value::Bool(true)))
}

fn strings(value: &Value) -> Option<Vec<String>> {
    let text = |item: &Value| item.as_str().map(str::to_owned);
    match value {
        // Ignore entries that are not strings. They grant no roles.
        Value::Array(items) => Some(items.iter().filter_map(text).collect()),
        single => Some(vec![text(single)?]),
    }
}

/// Converts the name claim into the characters allowed in account names, and shortens it so that a
/// suffix fits.
fn account_name(name_claim: &str) -> String {
    let lower = any_ascii::any_ascii(name_claim).to_lowercase();
    let allowed = lower.chars().map(|letter| match letter {
        'a'..='z' | '0'..='9' | '.' | '_' => letter,
        '@' => '_',
        _ => '-',
    });
    let name: String = allowed.take(MAX_NAME_BYTES - SUFFIX_CHARS - 1).collect();
    name.trim_matches(['.', '_', '-']).to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn claimed_names_are_mapped_to_the_allowed_characters() {
        for (name_claim, name) in [
            ("ana@customs.example", "ana_customs.example"),
            ("João Muñoz", "joao-munoz"),
            ("Jose\u{301} P", "jose-p"),
            ("Jürgen Šimek", "jurgen-simek"),
            ("Иван Петров", "ivan-petrov"),
            ("李明", "liming"),
            ("محمد@customs.example", "mhmd_customs.example"),
            ("--help\n", "help"),
            ("..", ""),
        ] {
            assert_eq!(account_name(name_claim), name);
        }
        assert_eq!(account_name(&"é".repeat(100)).len() + 1 + SUFFIX_CHARS, MAX_NAME_BYTES);
    }

    #[test]
    fn an_exact_claim_name_takes_precedence_over_a_nested_path() {
        let claims = json!({ "a": { "b": "nested", "c": ["x"] }, "a.b": "whole", "n": null });
        let sources = [claims.as_object().unwrap().clone()];
        assert_eq!(claim(&sources, "a.b"), Some(&json!("whole")));
        assert_eq!(claim(&sources, "a.c"), Some(&json!(["x"])));
        assert_eq!(claim(&sources, "n"), None);
    }
}
