//! Chooses between the authorizations of a branch and those of its head office.
//!
//! One of the two establishments decides each answer. A verifier that knows nothing of branches
//! must reach the same answer from that establishment's entries on the ledger.

use precinto_protocol::aeo::{
    Standing, StandingAuthorization,
    establishment::{covers_branch, decides_alone, reduced_for_branch},
    verdict::{Inquiry, Verdict},
};

use super::{Checker, Hit, Subject};
use crate::{Match, Part};

/// The establishment that does not decide the answer for a branch.
#[derive(Clone, Default)]
pub(super) struct OtherEstablishment {
    pub(super) subjects: Vec<Subject>,
    pub(super) authorizations: Vec<StandingAuthorization>,
    /// The head office's authorizations, reduced to the roles in which they cover the branch.
    reduced: Vec<StandingAuthorization>,
    /// The subjects that the proof of a yes adds, so that it shows what the yes covers.
    pub(super) proof_subjects: Vec<Subject>,
}

impl Checker<'_> {
    /// Returns the hit that answers for an identifier. `own` and `head` are the hits of the
    /// identifier and of its head office, and `branch` has the identifier's spellings.
    pub(super) fn choose_establishment(
        &self,
        (own, head): (Option<Hit>, Option<Hit>),
        branch: impl Iterator<Item = Subject>,
        inquiry: &Inquiry,
    ) -> Option<Hit> {
        // The head office is no way around the withholding of a branch. It can still explain a no.
        let is_way_around = |head: &Hit| {
            own.as_ref().is_some_and(|it| self.is_withheld(it, inquiry))
                && self.rank(head, &head.authorizations, inquiry).0.is_some()
        };
        let Some(head) = head.filter(|it| !is_way_around(it)) else { return own };
        let own_authorizations = own.as_ref().map_or(&[][..], |it| &it.authorizations);
        let reduced = reduced_for_branch(&head.authorizations, own_authorizations);
        let has_own = decides_alone(own_authorizations);
        let uses_head = match inquiry.role {
            Some(role) => {
                let has_role =
                    reduced.iter().any(|it| it.authorization.terms.roles.contains(&role));
                covers_branch(role, own_authorizations) && (has_role || !has_own)
            }
            None => {
                let own_rank = own.as_ref().map(|it| self.rank(it, &it.authorizations, inquiry));
                let own_rank = own_rank.unwrap_or_default();
                let head_rank = self.rank(&head, &reduced, inquiry);
                let (unreduced_yes, _) = self.rank(&head, &head.authorizations, inquiry);
                !reduced.is_empty()
                    && unreduced_yes.is_some() == head_rank.0.is_some()
                    && (head_rank > own_rank || (head_rank == own_rank && !has_own))
            }
        };
        let (deciding, other, proof_subjects) = if uses_head {
            (head, own, branch.collect())
        } else {
            let own = own?;
            // A verifier would apply the head office's withholding to a released branch.
            let is_provable = own.matched == Match::Identifier && !self.is_withheld(&head, inquiry);
            let proof_subjects = if is_provable { head.subjects.clone() } else { Vec::new() };
            (own, Some(head), proof_subjects)
        };
        let (subjects, authorizations) =
            other.map(|it| (it.subjects, it.authorizations)).unwrap_or_default();
        let other = OtherEstablishment { subjects, authorizations, reduced, proof_subjects };
        Some(Hit { other: Some(Box::new(other)), ..deciding })
    }

    /// Returns the key by which an establishment's authorizations compete for the answer: the
    /// eligible one, in the order of [`Inquiry::verdict`], and whether any is valid.
    fn rank(
        &self,
        hit: &Hit,
        authorizations: &[StandingAuthorization],
        inquiry: &Inquiry,
    ) -> (Option<(u32, String, String)>, bool) {
        let best = self.verdicts(&hit.subjects, authorizations, inquiry).pop();
        let eligible = best.filter(Verdict::is_due).map(|it| it.authorization.authorization);
        let is_valid = authorizations.iter().any(|it| it.standing == Standing::Valid);
        (eligible.map(|it| (it.valid_from.0, it.member, it.number)), is_valid)
    }

    /// Whether the inquiring party withholds the benefits of an operator or a subject of the hit.
    fn is_withheld(&self, hit: &Hit, inquiry: &Inquiry) -> bool {
        let subjects = hit.subjects.iter().map(|(tag, _)| *tag);
        hit.operators().into_iter().chain(subjects).any(|it| self.withholds(&it, inquiry))
    }

    fn verdicts(
        &self,
        subjects: &[Subject],
        authorizations: &[StandingAuthorization],
        inquiry: &Inquiry,
    ) -> Vec<Verdict> {
        let tags = Vec::from_iter(subjects.iter().map(|(tag, _)| *tag));
        inquiry.verdicts_for(&tags, authorizations, self.register.mras(), self.removals)
    }

    /// Returns the verdicts on the authorizations that count for a hit, the deciding one last.
    pub(super) fn verdicts_on(&self, hit: &Hit, inquiry: &Inquiry) -> Vec<Verdict> {
        let verdicts = self.verdicts(&hit.subjects, &hit.authorizations, inquiry);
        let is_due = verdicts.last().is_some_and(Verdict::is_due);
        let Some(other) = hit.other.as_ref().filter(|_| is_due) else { return verdicts };
        if hit.part != Part::Branch {
            return [self.verdicts(&other.subjects, &other.reduced, inquiry), verdicts].concat();
        }
        let mut verdicts = self.verdicts(&hit.subjects, &other.reduced, inquiry);
        // The answer shows the deciding authorization with all its roles.
        for Verdict { authorization: shown, .. } in &mut verdicts {
            let is_same = |it: &&StandingAuthorization| {
                (&it.authorization.member, &it.authorization.number)
                    == (&shown.authorization.member, &shown.authorization.number)
            };
            if let Some(whole) = hit.authorizations.iter().find(is_same) {
                *shown = whole.clone();
            }
        }
        [self.verdicts(&other.subjects, &other.authorizations, inquiry), verdicts].concat()
    }
}
