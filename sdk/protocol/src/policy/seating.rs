//! Matching of signers to the terms of one alternative of a policy.
//!
//! A term has one *seat* for each signature that it needs. If its members must differ, each member
//! has one *place* in the term. Signers are seated one at a time; a seated signer may move to
//! another term to free a seat, but is never unseated. This is the augmenting-path step of maximum
//! matching (Ford and Fulkerson): it finds a seat whenever one exists, in time linear in signers
//! times places, and prefers earlier signers.

use alloc::{collections::BTreeSet, vec, vec::Vec};

use super::{Term, Who};
use crate::call::Signer;

/// Signers on the seats of one alternative's terms.
pub(super) struct Seating<'a> {
    terms: &'a [Term],
    /// All signers that may be seated, the author first.
    signers: Vec<&'a Signer>,
    /// Index of the term in which each signer is seated.
    seats: Vec<Option<usize>>,
}

/// The places and terms that a search for a seat has visited.
#[derive(Default)]
struct Visited {
    places: BTreeSet<(usize, usize)>,
    terms: BTreeSet<usize>,
}

impl<'a> Seating<'a> {
    /// Creates an empty seating. `signers` begins with the author.
    pub(super) fn new(terms: &'a [Term], signers: Vec<&'a Signer>) -> Seating<'a> {
        let seats = vec![None; signers.len()];
        Seating { terms, signers, seats }
    }

    /// Whether every seat is taken.
    pub(super) fn is_full(&self) -> bool {
        let seats: usize = self.terms.iter().map(|term| term.count).sum();
        self.seats.iter().flatten().count() == seats
    }

    /// Seats one more signer, if every seated signer can keep a seat. Returns whether it succeeded.
    pub(super) fn seat(&mut self, signer: usize) -> bool {
        self.find_seat(signer, &mut Visited::default())
    }

    /// Recurses once per seated signer at most: there are no more of these than a policy asks for
    /// signatures.
    fn find_seat(&mut self, signer: usize, visited: &mut Visited) -> bool {
        for term in 0..self.terms.len() {
            let place = (term, self.place(term, signer));
            if !self.suits(term, signer) || !visited.places.insert(place) {
                continue;
            }
            let seated = self.seated(term);
            // Who has the place gives it up, or, the place being free, anyone a seat.
            let holder = seated.iter().copied().find(|other| self.place(term, *other) == place.1);
            let free = match holder {
                Some(holder) => self.find_seat(holder, visited),
                None if !visited.terms.insert(term) => false,
                None if seated.len() < self.terms[term].count => true,
                None => seated.into_iter().any(|other| {
                    visited.places.insert((term, self.place(term, other)))
                        && self.find_seat(other, visited)
                }),
            };
            if free {
                self.seats[signer] = Some(term);
                return true;
            }
        }
        false
    }

    fn seated(&self, term: usize) -> Vec<usize> {
        (0..self.signers.len()).filter(|signer| self.seats[*signer] == Some(term)).collect()
    }

    /// The place of a signer in a term: its member's, named by the member's first signer, where
    /// members must differ; else its own.
    fn place(&self, term: usize, signer: usize) -> usize {
        if !self.terms[term].distinct {
            return signer;
        }
        let member = &self.signers[signer].member;
        self.signers.iter().position(|other| other.member == *member).unwrap_or(signer)
    }

    fn suits(&self, term: usize, signer: usize) -> bool {
        let Term { who, role, .. } = self.terms[term];
        let signer = self.signers[signer];
        let who = match who {
            Who::Owner => signer.member == self.signers[0].member,
            Who::Other => signer.member != self.signers[0].member,
            Who::Member => true,
        };
        who && role.is_none_or(|role| signer.roles.contains(&role))
    }
}
