//! Matching of signers to the terms of one alternative of a policy. A *term* is one requirement,
//! such as `2 of members.officer`; an *alternative* is a set of terms that must all be met.
//!
//! A term has one *slot* for each signature that it needs, and accepts at most one signer of each
//! *group*. If the term needs different members, a group is all signers of one member; otherwise
//! each signer is a separate group.
//!
//! Signers are assigned one at a time. An assigned signer may move to another term to free a slot,
//! but is never dropped. This is the augmenting-path step of maximum matching (Ford and Fulkerson).
//! It finds a slot whenever one exists, and prefers earlier signers. Its time is linear in the
//! number of signers times the number of (term, group) pairs.

use alloc::{collections::BTreeSet, vec, vec::Vec};

use super::{MemberScope, Term};
use crate::call::Signer;

/// An assignment of signers to the terms of one alternative.
pub(super) struct Matching<'a> {
    terms: &'a [Term],
    /// All signers that may be assigned, the author first.
    signers: Vec<&'a Signer>,
    /// For each signer, the index of the assigned term.
    assignments: Vec<Option<usize>>,
}

/// The (term, group) pairs and the terms that a search for a free slot has visited.
#[derive(Default)]
struct Visited {
    groups: BTreeSet<(usize, usize)>,
    terms: BTreeSet<usize>,
}

impl<'a> Matching<'a> {
    /// Creates an empty matching. `signers` begins with the author.
    pub(super) fn new(terms: &'a [Term], signers: Vec<&'a Signer>) -> Matching<'a> {
        let assignments = vec![None; signers.len()];
        Matching { terms, signers, assignments }
    }

    /// Whether every slot is filled.
    pub(super) fn is_full(&self) -> bool {
        let slots: usize = self.terms.iter().map(|term| term.count).sum();
        self.assignments.iter().flatten().count() == slots
    }

    /// Assigns one more signer, if every assigned signer can keep a slot. Returns `true` on
    /// success.
    pub(super) fn assign(&mut self, signer: usize) -> bool {
        self.find_slot(signer, &mut Visited::default())
    }

    /// Searches for an augmenting path from `signer`. Recurses at most once per assigned signer, so
    /// the policy's number of signatures bounds the depth.
    fn find_slot(&mut self, signer: usize, visited: &mut Visited) -> bool {
        for term in 0..self.terms.len() {
            let group = self.group(term, signer);
            if !self.is_eligible(term, signer) || !visited.groups.insert((term, group)) {
                continue;
            }
            let term_signers = self.signers_of_term(term);
            // If the term already has a signer of this group, that signer must move. Otherwise, use
            // a free slot, or move any of the term's signers.
            let same_group_signer =
                term_signers.iter().copied().find(|other| self.group(term, *other) == group);
            let found_slot = match same_group_signer {
                Some(same_group_signer) => self.find_slot(same_group_signer, visited),
                // This search has already tried the slots of this term.
                None if !visited.terms.insert(term) => false,
                None if term_signers.len() < self.terms[term].count => true,
                None => term_signers.into_iter().any(|other| {
                    visited.groups.insert((term, self.group(term, other)))
                        && self.find_slot(other, visited)
                }),
            };
            if found_slot {
                self.assignments[signer] = Some(term);
                return true;
            }
        }
        false
    }

    fn signers_of_term(&self, term: usize) -> Vec<usize> {
        (0..self.signers.len()).filter(|signer| self.assignments[*signer] == Some(term)).collect()
    }

    /// Returns the id of a signer's group in a term. If the term needs different members, the id is
    /// the index of the member's first signer; otherwise it is the signer's own index.
    fn group(&self, term: usize, signer: usize) -> usize {
        if !self.terms[term].needs_distinct_members {
            return signer;
        }
        let member = &self.signers[signer].member;
        self.signers.iter().position(|other| other.member == *member).unwrap_or(signer)
    }

    fn is_eligible(&self, term: usize, signer: usize) -> bool {
        let Term { scope, role, .. } = self.terms[term];
        let signer = self.signers[signer];
        // In a policy, `owner` means the author's member. The author is signer 0.
        let in_scope = match scope {
            MemberScope::Owner => signer.member == self.signers[0].member,
            MemberScope::Other => signer.member != self.signers[0].member,
            MemberScope::Member => true,
        };
        in_scope && role.is_none_or(|role| signer.roles.contains(&role))
    }
}
