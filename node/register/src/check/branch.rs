//! Chooses between the authorizations of a branch and those of its head office.
//!
//! One of the two establishments decides each answer. A verifier that knows nothing of branches
//! must reach the same yes or no from that establishment's entries on the ledger.

use precinto_protocol::{
    aeo::{
        Standing, StandingAuthorization,
        establishment::{covers_branch, decides_alone, reduced_for_branch},
        verdict::{Inquiry, Verdict},
    },
    hash::Hash,
};

use super::{Checker, Hit, Subject};
use crate::{Match, Part};

/// The establishment that does not decide the answer for a branch.
#[derive(Clone, Default)]
pub(super) struct OtherEstablishment {
    pub(super) subjects: Vec<Subject>,
    pub(super) authorizations: Vec<StandingAuthorization>,
    /// The subjects that the proof of a yes adds, so that it shows what the yes covers.
    pub(super) proof_subjects: Vec<Subject>,
}

/// The subjects and the authorizations of one establishment.
type Establishment<'a> = (&'a [Subject], &'a [StandingAuthorization]);

fn tags(subjects: &[Subject]) -> Vec<Hash> {
    subjects.iter().map(|(tag, _)| *tag).collect()
}

fn has_valid(authorizations: &[StandingAuthorization]) -> bool {
    authorizations.iter().any(|it| it.standing == Standing::Valid)
}

impl Hit {
    fn establishment(&self) -> Establishment<'_> {
        (&self.subjects, &self.authorizations)
    }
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
        let Some(head) = head else { return own };
        let is_head_eligible = self.verdicts(&head, inquiry).last().is_some_and(Verdict::is_due);
        // The head office is no way around the withholding of a branch. It can still explain a no.
        let is_own_withheld = own.as_ref().is_some_and(|it| self.is_withheld(it, inquiry));
        if is_own_withheld && is_head_eligible {
            return own;
        }
        let own_side = own.as_ref().map(Hit::establishment).unwrap_or_default();
        let (_, own_authorizations) = own_side;
        let reduced = reduced_for_branch(&head.authorizations, own_authorizations);
        let has_own = decides_alone(own_authorizations);
        let mut verdicts = self.branch_verdicts(own_side, head.establishment(), inquiry);
        verdicts.retain(Verdict::is_due);
        let is_of_head = |it: &Verdict| !own_authorizations.contains(&it.authorization);
        let uses_head = match (verdicts.last(), inquiry.role) {
            (Some(best), _) => is_of_head(best),
            (None, _) if is_head_eligible => false,
            (None, Some(role)) => {
                let has_role =
                    reduced.iter().any(|it| it.authorization.terms.roles.contains(&role));
                covers_branch(role, own_authorizations) && (has_role || !has_own)
            }
            (None, None) => {
                !reduced.is_empty()
                    && !has_valid(own_authorizations)
                    && (has_valid(&reduced) || !has_own)
            }
        };
        let (deciding, other, proof_subjects) = if uses_head {
            (head, own, branch.collect())
        } else {
            // An older verifier would apply the head office's withholding to a released branch.
            let adds_head = verdicts.iter().any(is_of_head) || !self.is_withheld(&head, inquiry);
            let own = own?;
            let is_provable = adds_head && own.matched == Match::Identifier;
            let proof_subjects = if is_provable { head.subjects.clone() } else { Vec::new() };
            (own, Some(head), proof_subjects)
        };
        let (subjects, authorizations) =
            other.map(|it| (it.subjects, it.authorizations)).unwrap_or_default();
        let other = OtherEstablishment { subjects, authorizations, proof_subjects };
        Some(Hit { other: Some(Box::new(other)), ..deciding })
    }

    /// Whether the inquiring party withholds the benefits of an operator or a subject of the hit.
    fn is_withheld(&self, hit: &Hit, inquiry: &Inquiry) -> bool {
        hit.operators()
            .into_iter()
            .chain(tags(&hit.subjects))
            .any(|it| self.withholds(&it, inquiry))
    }

    fn verdicts(&self, hit: &Hit, inquiry: &Inquiry) -> Vec<Verdict> {
        let mras = self.register.mras();
        inquiry.verdicts_for(&tags(&hit.subjects), &hit.authorizations, mras, self.removals)
    }

    fn branch_verdicts(
        &self,
        own: Establishment<'_>,
        head: Establishment<'_>,
        inquiry: &Inquiry,
    ) -> Vec<Verdict> {
        let mras = self.register.mras();
        inquiry.verdicts_for_branch(
            (&tags(own.0), own.1),
            (&tags(head.0), head.1),
            mras,
            self.removals,
        )
    }

    /// Returns the verdicts on the authorizations that count for a hit, the deciding one last.
    pub(super) fn verdicts_on(&self, hit: &Hit, inquiry: &Inquiry) -> Vec<Verdict> {
        let verdicts = self.verdicts(hit, inquiry);
        let is_due = verdicts.last().is_some_and(Verdict::is_due);
        let Some(other) = hit.other.as_ref().filter(|_| is_due) else { return verdicts };
        let other = (&other.subjects[..], &other.authorizations[..]);
        match hit.part {
            Part::Branch => self.branch_verdicts(other, hit.establishment(), inquiry),
            _ => self.branch_verdicts(hit.establishment(), other, inquiry),
        }
    }
}
