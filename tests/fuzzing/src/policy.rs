//! Endorsement policies: fuzzes the parser, and compares decisions with a brute-force search over
//! all subsets of signers.

use precinto_protocol::{
    call::Signer,
    hash::Hash,
    identity::{KeyId, Role},
    policy::Policy,
};

use crate::choices::Choices;

/// Maximum number of signers and of candidates. It is small, because every subset of the candidates
/// is tried.
const MAX_SIGNERS: usize = 5;

/// Tokens of the policy language, which make valid policies likely.
const WORDS: &[&str] = &[
    "owner",
    "others",
    "members",
    "anyone",
    "1 of",
    "2 of",
    "3 of",
    "9 of",
    ".officer",
    ".supervisor",
    ".node",
    "and",
    "or",
    "(",
    ")",
];

/// Parses raw text or a sequence of tokens, and evaluates a valid policy on random signers.
pub(crate) fn policy(bytes: &[u8]) {
    let mut choices = Choices::new(bytes);
    let made = choices.any::<bool>();
    // The author signs in any case.
    let signers = people(1, &mut choices);
    let candidates = people(0, &mut choices);
    let text = if made {
        choices.list(24, |choices| choices.one(WORDS)).join(" ").replace(" .", ".")
    } else {
        String::from_utf8_lossy(choices.rest()).into_owned()
    };
    let Ok(policy) = text.parse::<Policy>() else { return };
    assert_eq!(policy.to_string().parse::<Policy>().as_ref(), Ok(&policy), "{text:?}");
    decide(&policy, &signers, &candidates);
}

/// Returns at least `least` signers with distinct keys.
fn people(least: usize, choices: &mut Choices<'_>) -> Vec<Signer> {
    let mut people: Vec<Signer> = Vec::new();
    for _ in 0..least + choices.below(MAX_SIGNERS) {
        let one = signer(choices);
        if people.iter().all(|other| other.key_id != one.key_id) {
            people.push(one);
        }
    }
    people
}

/// Returns a signer. Members, roles and keys come from small sets, so that they often repeat.
fn signer(choices: &mut Choices<'_>) -> Signer {
    let member = choices.one(&["uy", "pe", "cl"]);
    let roles =
        choices.list(2, |choices| choices.one(&[Role::Node, Role::Officer, Role::Supervisor]));
    let key_id = KeyId(Hash([choices.any::<u8>() % 8; 32]));
    Signer { key_id, member: member.into(), roles, pseudonym: None }
}

fn decide(policy: &Policy, signers: &[Signer], candidates: &[Signer]) {
    let completion = policy.completion(signers, candidates);
    assert_eq!(policy.is_met_by(signers), completion.as_deref() == Some(&[]), "{policy}");
    let fewest = (0_u32..1 << candidates.len())
        .filter(|subset| {
            let chosen = (0..candidates.len()).filter(|index| subset >> index & 1 == 1);
            let chosen: Vec<Signer> = chosen.map(|index| candidates[index].clone()).collect();
            distinct(signers, &chosen) && policy.is_met_by(&[signers, &chosen].concat())
        })
        .map(u32::count_ones)
        .min();
    let found = completion.as_ref().map(|chosen| chosen.len() as u32);
    assert_eq!(found, fewest, "{policy} by {signers:?} of {candidates:?}");
    if let Some(chosen) = completion {
        let chosen: Vec<Signer> = chosen.iter().map(|index| candidates[*index].clone()).collect();
        assert!(policy.is_met_by(&[signers, &chosen].concat()), "{policy}: {chosen:?}");
        assert!(signers.len() + chosen.len() <= policy.most_signatures());
    }
}

/// Whether each chosen key is new: a key signs once.
fn distinct(signers: &[Signer], chosen: &[Signer]) -> bool {
    let keys = signers.iter().chain(chosen).map(|signer| signer.key_id);
    let keys: Vec<KeyId> = keys.collect();
    let new = &keys[signers.len()..];
    new.iter().enumerate().all(|(at, key)| !keys[..signers.len() + at].contains(key))
}
