//! Endorsement policies: the signatures that a call of a method needs.
//!
//! ```text
//! policy = term { "and" term } | term { "or" term }
//! term   = [ count "of" ] who [ "." role ] | "(" policy ")"
//! who    = "owner" | "others" | "members" | "anyone"
//! ```
//! `owner` is the author's member, `others` are all other members, and `members` are all members.
//! `2 of members` requires signers from two different members. `2 of anyone` also accepts two
//! signers from the same member.
//!
//! Examples: `owner.officer`, `owner.officer and owner.supervisor` (four-eyes approval: two keys),
//! `owner.officer and 1 of others`, `2 of members`.
//!
//! Each part of a policy needs a separate signature, and surplus signatures are refused. The
//! signers must satisfy the policy exactly, so a transaction has one set of endorsements that every
//! node checks in the same way.

mod matching;

use alloc::{string::String, vec, vec::Vec};
use core::{fmt, str::FromStr};

use self::matching::Matching;
use crate::{call::Signer, identity::Role};

/// Maximum number of signatures in one alternative: more than members need in practice. Each way to
/// satisfy a policy is an *alternative*: `a or b` has two.
const MAX_SIGNATURES: usize = 8;
/// Maximum number of alternatives once all parentheses are expanded. For example,
/// `(a or b) and (c or d)` has four.
const MAX_ALTERNATIVES: usize = 16;

/// A parsed policy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Policy {
    text: String,
    /// The ways to satisfy the policy. The signers must meet all terms of one alternative.
    alternatives: Vec<Vec<Term>>,
}

/// One requirement of a policy, such as `2 of members.officer`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Term {
    count: usize,
    scope: MemberScope,
    role: Option<Role>,
    /// Whether the signers must belong to different members.
    needs_distinct_members: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum MemberScope {
    /// The author's member.
    Owner,
    /// Any member except the author's.
    Other,
    /// Any member, including the author's.
    Member,
}

/// The reason why a text is not a valid policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    /// The text does not match the grammar.
    #[error("policy {text:?}: {problem}")]
    Syntax {
        /// The whole text.
        text: String,
        /// Description of the syntax error.
        problem: String,
    },
    /// Needs more signatures or alternatives than can be checked.
    #[error(
        "policy {0:?}: at most {MAX_SIGNATURES} signatures in at most {MAX_ALTERNATIVES} alternatives"
    )]
    TooLarge(String),
}

impl Policy {
    /// Whether `signers` (author first) satisfy the policy exactly.
    pub fn is_met_by(&self, signers: &[Signer]) -> bool {
        self.completion(signers, &[]).is_some()
    }

    /// Returns the indices of the fewest `candidates` that, together with `signers` (author first),
    /// satisfy the policy exactly. Earlier candidates are preferred. The result is empty if
    /// `signers` already satisfy the policy, and `None` if no choice of candidates does.
    pub fn completion(&self, signers: &[Signer], candidates: &[Signer]) -> Option<Vec<usize>> {
        let completions = self
            .alternatives
            .iter()
            .filter_map(|terms| complete_alternative(terms, signers, candidates));
        completions.min_by_key(Vec::len)
    }

    /// Returns the minimum number of members needed to satisfy the policy. Returns `None` if the
    /// policy can never be satisfied, because none of its terms accepts the author.
    pub fn fewest_members(&self) -> Option<usize> {
        let members_needed = |term: &Term| match term.scope {
            MemberScope::Other => term.count + 1,
            _ if term.needs_distinct_members => term.count,
            _ => 1,
        };
        let satisfiable = self
            .alternatives
            .iter()
            .filter(|terms| terms.iter().any(|it| it.scope != MemberScope::Other));
        satisfiable.filter_map(|terms| terms.iter().map(members_needed).max()).min()
    }

    /// Returns the largest number of signatures that any alternative of the policy needs, including
    /// the author's.
    pub fn most_signatures(&self) -> usize {
        self.alternatives.iter().map(|terms| signature_count(terms)).max().unwrap_or(0)
    }
}

/// Computes [`Policy::completion`] for one alternative.
fn complete_alternative(
    terms: &[Term],
    signers: &[Signer],
    candidates: &[Signer],
) -> Option<Vec<usize>> {
    // Skip candidates that have already signed: each key counts only once.
    let has_not_signed =
        |candidate: &Signer| signers.iter().all(|signer| signer.key_id != candidate.key_id);
    let mut matching = Matching::new(terms, signers.iter().chain(candidates).collect());
    if !(0..signers.len()).all(|signer| matching.assign(signer)) {
        return None;
    }
    let mut chosen = Vec::new();
    for (index, candidate) in candidates.iter().enumerate() {
        if !matching.is_full()
            && has_not_signed(candidate)
            && matching.assign(signers.len() + index)
        {
            chosen.push(index);
        }
    }
    matching.is_full().then_some(chosen)
}

/// Returns the number of signatures that an alternative needs.
fn signature_count(terms: &[Term]) -> usize {
    terms.iter().map(|term| term.count).sum()
}

impl fmt::Display for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FromStr for Policy {
    type Err = PolicyError;

    fn from_str(text: &str) -> Result<Policy, PolicyError> {
        let mut parser = Parser { text, tokens: tokenize(text), position: 0 };
        let expression = parser.parse_policy(0)?;
        if parser.position < parser.tokens.len() {
            return Err(parser.error("expected the end"));
        }
        let alternatives = expand(&expression).ok_or_else(|| PolicyError::TooLarge(text.into()))?;
        Ok(Policy { text: text.into(), alternatives })
    }
}

enum Expression {
    Term(Term),
    All(Vec<Expression>),
    Any(Vec<Expression>),
}

/// Expands an expression into disjunctive normal form: one list of terms for each alternative.
/// Returns `None` if the result exceeds the limits.
fn expand(expression: &Expression) -> Option<Vec<Vec<Term>>> {
    let alternatives = match expression {
        Expression::Term(term) => vec![vec![*term]],
        Expression::Any(parts) => {
            let expanded: Option<Vec<_>> = parts.iter().map(expand).collect();
            expanded?.concat()
        }
        Expression::All(parts) => {
            let mut product = vec![Vec::new()];
            for part in parts {
                let expanded = expand(part)?;
                if product.len() * expanded.len() > MAX_ALTERNATIVES {
                    return None;
                }
                product = product
                    .iter()
                    .flat_map(|left| expanded.iter().map(move |right| [&left[..], right].concat()))
                    .collect();
            }
            product
        }
    };
    let is_within_limits = alternatives.len() <= MAX_ALTERNATIVES
        && alternatives.iter().all(|terms| signature_count(terms) <= MAX_SIGNATURES);
    is_within_limits.then_some(alternatives)
}

/// Maximum nesting depth of parentheses. It bounds the parser's recursion.
const MAX_DEPTH: usize = 4;

struct Parser<'a> {
    text: &'a str,
    tokens: Vec<&'a str>,
    position: usize,
}

fn tokenize(text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    for word in text.split_ascii_whitespace() {
        let mut rest = word;
        while let Some(offset) = rest.find(['(', ')']) {
            if offset > 0 {
                tokens.push(&rest[..offset]);
            }
            tokens.push(&rest[offset..=offset]);
            rest = &rest[offset + 1..];
        }
        if !rest.is_empty() {
            tokens.push(rest);
        }
    }
    tokens
}

impl<'a> Parser<'a> {
    fn error(&self, problem: &str) -> PolicyError {
        let found = self.tokens.get(self.position).copied().unwrap_or("the end");
        PolicyError::Syntax {
            text: self.text.into(),
            problem: alloc::format!("{problem}, found {found}"),
        }
    }

    fn consume(&mut self, token: &str) -> bool {
        let is_match = self.tokens.get(self.position) == Some(&token);
        self.position += usize::from(is_match);
        is_match
    }

    fn parse_policy(&mut self, depth: usize) -> Result<Expression, PolicyError> {
        if depth > MAX_DEPTH {
            return Err(self.error("parentheses nested too deep"));
        }
        let mut parts = vec![self.parse_term(depth)?];
        let connective = match self.tokens.get(self.position) {
            Some(&"and") => "and",
            Some(&"or") => "or",
            _ => return Ok(parts.remove(0)),
        };
        while self.consume(connective) {
            parts.push(self.parse_term(depth)?);
        }
        if matches!(self.tokens.get(self.position), Some(&"and" | &"or")) {
            return Err(self.error("put parentheses around a mix of `and` and `or`"));
        }
        Ok(if connective == "and" { Expression::All(parts) } else { Expression::Any(parts) })
    }

    fn parse_term(&mut self, depth: usize) -> Result<Expression, PolicyError> {
        if self.consume("(") {
            let inner = self.parse_policy(depth + 1)?;
            return if self.consume(")") { Ok(inner) } else { Err(self.error("expected `)`")) };
        }
        let count = self.parse_count()?;
        let Some(&word) = self.tokens.get(self.position) else {
            return Err(self.error("expected owner, others, members or anyone"));
        };
        let (name, role) = match word.split_once('.') {
            Some((name, role)) => {
                let role = role.parse().map_err(|_| self.error("expected a role after the dot"))?;
                (name, Some(role))
            }
            None => (word, None),
        };
        let (scope, needs_distinct_members) = match name {
            "owner" => (MemberScope::Owner, false),
            "others" => (MemberScope::Other, true),
            "members" => (MemberScope::Member, true),
            "anyone" => (MemberScope::Member, false),
            _ => return Err(self.error("expected owner, others, members or anyone")),
        };
        self.position += 1;
        Ok(Expression::Term(Term { count, scope, role, needs_distinct_members }))
    }

    fn parse_count(&mut self) -> Result<usize, PolicyError> {
        if self.tokens.get(self.position + 1) != Some(&"of") {
            return Ok(1);
        }
        let digits = self.tokens[self.position];
        let is_canonical = digits.bytes().all(|b| b.is_ascii_digit()) && !digits.starts_with('0');
        match digits.parse() {
            Ok(count) if is_canonical && (1..=MAX_SIGNATURES).contains(&count) => {
                self.position += 2;
                Ok(count)
            }
            _ => Err(self.error("expected a count from 1 to 8 before `of`")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{hash::Hash, identity::KeyId};
    use alloc::string::ToString;

    fn signers(members_and_roles: &[(&str, &[Role])]) -> Vec<Signer> {
        members_and_roles
            .iter()
            .enumerate()
            .map(|(index, (member, roles))| Signer {
                key_id: KeyId(Hash([index as u8; 32])),
                member: member.to_string(),
                roles: roles.to_vec(),
                pseudonym: None,
            })
            .collect()
    }

    fn is_met(policy: &str, members_and_roles: &[(&str, &[Role])]) -> bool {
        policy.parse::<Policy>().expect(policy).is_met_by(&signers(members_and_roles))
    }

    const OFFICER: &[Role] = &[Role::Officer];
    const SUPERVISOR: &[Role] = &[Role::Supervisor];
    const BOTH: &[Role] = &[Role::Officer, Role::Supervisor];

    #[test]
    fn an_owner_policy_needs_exactly_one_signer_with_the_role() {
        assert!(is_met("owner.officer", &[("uy", OFFICER)]));
        assert!(!is_met("owner.officer", &[("uy", SUPERVISOR)]));
        assert!(
            !is_met("owner.officer", &[("uy", OFFICER), ("uy", OFFICER)]),
            "the second signature is surplus"
        );
    }

    #[test]
    fn maker_and_checker_are_two_keys_in_any_order() {
        let policy = "owner.officer and owner.supervisor";
        assert!(is_met(policy, &[("uy", OFFICER), ("uy", SUPERVISOR)]));
        assert!(is_met(policy, &[("uy", SUPERVISOR), ("uy", OFFICER)]));
        assert!(is_met(policy, &[("uy", BOTH), ("uy", OFFICER)]), "needs backtracking");
        assert!(!is_met(policy, &[("uy", BOTH)]));
        assert!(!is_met(policy, &[("uy", OFFICER), ("py", SUPERVISOR)]));
    }

    #[test]
    fn a_members_term_needs_signers_from_different_members() {
        assert!(is_met("2 of members", &[("uy", OFFICER), ("py", OFFICER)]));
        assert!(!is_met("2 of members", &[("uy", OFFICER), ("uy", OFFICER)]));
        assert!(is_met("2 of anyone", &[("uy", OFFICER), ("uy", OFFICER)]));
        assert!(is_met("owner and 1 of members", &[("uy", OFFICER), ("py", OFFICER)]));
    }

    #[test]
    fn others_excludes_signers_of_the_owner() {
        let policy = "owner.officer and 1 of others";
        assert!(is_met(policy, &[("uy", OFFICER), ("py", &[Role::Node])]));
        assert!(
            !is_met(policy, &[("uy", OFFICER), ("uy", &[Role::Node])]),
            "the owner's node is not another member"
        );
        assert!(!is_met(policy, &[("uy", SUPERVISOR), ("py", OFFICER)]), "no officer of the owner");
        assert!(
            !is_met("2 of others", &[("uy", OFFICER), ("py", OFFICER)]),
            "no term accepts the author"
        );
    }

    #[test]
    fn any_one_alternative_satisfies_the_policy() {
        let policy = "owner.admin or (owner.officer and owner.supervisor)";
        assert!(is_met(policy, &[("uy", &[Role::Admin])]));
        assert!(is_met(policy, &[("uy", OFFICER), ("uy", SUPERVISOR)]));
        assert!(!is_met(policy, &[("uy", OFFICER)]));
    }

    /// Returns the indices of the candidates that must also sign to satisfy `policy`.
    fn completion(
        policy: &str,
        signed: &[(&str, &[Role])],
        candidates: &[(&str, &[Role])],
    ) -> Option<Vec<usize>> {
        let all = signers(&[signed, candidates].concat());
        let (signed, candidates) = all.split_at(signed.len());
        policy.parse::<Policy>().expect(policy).completion(signed, candidates)
    }

    #[test]
    fn completion_chooses_the_fewest_and_earliest_candidates() {
        let uy = ("uy", OFFICER);
        let br = ("br", BOTH);
        let py = ("py", SUPERVISOR);
        let complete_with = |policy, candidates: &[_]| completion(policy, &[uy], candidates);
        assert_eq!(complete_with("owner.officer", &[br]), Some(vec![]));
        assert_eq!(complete_with("2 of members", &[uy, br, br, py]), Some(vec![1]));
        assert_eq!(complete_with("3 of members", &[uy, br, br, py]), Some(vec![1, 3]));
        assert_eq!(complete_with("3 of members", &[uy, br, br]), None);
        assert_eq!(
            complete_with("(2 of anyone and owner) or 2 of members", &[uy, br]),
            Some(vec![1])
        );
        assert_eq!(complete_with("owner and 1 of members.supervisor", &[uy, br]), Some(vec![1]));
        assert_eq!(
            complete_with("owner.supervisor", &[br, py]),
            None,
            "no term accepts the author's signature"
        );
        assert_eq!(
            completion("owner", &[uy, br], &[]),
            None,
            "completion cannot remove a surplus signature"
        );
    }

    #[test]
    fn a_key_does_not_sign_twice() {
        let all = signers(&[("uy", OFFICER)]);
        let policy: Policy = "2 of anyone".parse().expect("the policy is valid");
        assert_eq!(policy.completion(&all, &all), None);
    }

    /// Reference implementation that tries every assignment of signers to terms.
    fn is_met_by_exhaustive_search(
        terms: &[Term],
        signers: &[Signer],
        assignments: &mut Vec<(usize, usize)>,
    ) -> bool {
        let signer_index = assignments.len();
        let Some(signer) = signers.get(signer_index) else {
            return signature_count(terms) == signers.len();
        };
        (0..terms.len()).any(|term| {
            let Term { count, scope, role, needs_distinct_members } = terms[term];
            let term_signers: Vec<usize> = assignments
                .iter()
                .filter(|(assigned_term, _)| *assigned_term == term)
                .map(|(_, assigned_signer)| *assigned_signer)
                .collect();
            let can_assign = (scope == MemberScope::Member || signer.member == signers[0].member)
                && role.is_none_or(|role| signer.roles.contains(&role))
                && term_signers.len() < count
                && !(needs_distinct_members
                    && term_signers
                        .iter()
                        .any(|assigned_signer| signers[*assigned_signer].member == signer.member));
            if !can_assign {
                return false;
            }
            assignments.push((term, signer_index));
            let is_satisfied = is_met_by_exhaustive_search(terms, signers, assignments);
            assignments.pop();
            is_satisfied
        })
    }

    #[test]
    fn matching_agrees_with_exhaustive_search() {
        let policies = [
            "2 of members and 2 of members.officer",
            "2 of members.supervisor and 2 of anyone",
            "owner and 2 of members and 1 of anyone.supervisor",
            "2 of owner.officer and 2 of members",
            "3 of members and owner.supervisor",
            "2 of members and 1 of members and owner",
        ];
        let kinds: Vec<(&str, &[Role])> = ["uy", "br", "py"]
            .into_iter()
            .flat_map(|member| [OFFICER, SUPERVISOR, BOTH].map(|roles| (member, roles)))
            .collect();
        let mut satisfied_cases = 0;
        let count = kinds.len();
        for policy in policies {
            let policy: Policy = policy.parse().expect(policy);
            for case in 0..count.pow(4) {
                let chosen = (0..4).map(|i| kinds[case / count.pow(i) % count]);
                let signers = signers(&chosen.collect::<Vec<_>>());
                let expected =
                    is_met_by_exhaustive_search(&policy.alternatives[0], &signers, &mut Vec::new());
                assert_eq!(policy.is_met_by(&signers), expected, "{policy}: {signers:?}");
                satisfied_cases += usize::from(expected);
            }
        }
        assert!(satisfied_cases > 1_000, "too few cases satisfy their policy: {satisfied_cases}");
    }

    #[test]
    fn most_signatures_is_the_maximum_over_all_alternatives() {
        let most_signatures = |text: &str| text.parse::<Policy>().expect(text).most_signatures();
        assert_eq!(most_signatures("owner.officer"), 1);
        assert_eq!(most_signatures("owner.admin or (owner.officer and 2 of members)"), 3);
    }

    #[test]
    fn bad_texts_are_refused_with_the_reason() {
        for bad in [
            "",
            "and",
            "owner and",
            "owner or owner and owner",
            "(owner",
            "owner)",
            "9 of members",
            "0 of members",
            "01 of members",
            "owner.boss",
            "parties",
            "((((((owner))))))",
            "owner owner",
        ] {
            assert!(matches!(bad.parse::<Policy>(), Err(PolicyError::Syntax { .. })), "{bad}");
        }
        let large = ["(owner or anyone)"; 5].join(" and ");
        assert_eq!(large.parse::<Policy>(), Err(PolicyError::TooLarge(large)));
    }
}
