//! Identifier equivalence: one operator, several identifiers.
//!
//! A declaration states that an identifier (the *alias*) refers to an operator. Its scope depends
//! on the declaring member, so that nobody can borrow the reputation of another member's operator:
//! * Declared by the member that granted the authorizations (modes `sender`, `adopted`, `common`):
//!   the alias resolves, for everyone, to *that member's* authorizations of the operator.
//! * Declared by a receiving member (mode `receiver`): the alias resolves to the operator's
//!   authorizations for *that member alone*.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::PublicIdentifier;
use crate::{hash::Hash, identity::MemberId, names::named};

named! {
    /// The way in which two administrations identify the same operator (identity models of the
    /// WCO's AEO arrangements).
    pub enum AliasMode {
        /// The receiving member translates the sender's identifier into its own.
        Receiver = 0, "receiver";
        /// The granting member translates its identifier into the partner's.
        Sender = 1, "sender";
        /// The granting member adopted an identifier that a partner assigned.
        Adopted = 2, "adopted";
        /// Both members use a common identifier (DUNS, TIN).
        Common = 3, "common";
    }
}

/// A period in which an alias declaration was in force. Times are ledger time, Unix time in
/// milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Period {
    /// Start of the period, inclusive.
    #[n(0)]
    pub from_ms: u64,
    /// End of the period, exclusive; `None` until the alias is retired.
    #[n(1)]
    pub until_ms: Option<u64>,
    /// The mode declared for this period.
    #[n(2)]
    pub mode: AliasMode,
}

/// An alias declaration. Also the payload of the events `aeo.alias-declared` and
/// `aeo.alias-retired`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Alias {
    /// Lookup tag of the alias.
    #[n(0)]
    pub alias: Hash,
    /// Lookup tag of the operator to which the alias refers.
    #[n(1)]
    pub operator: Hash,
    /// The member that declared the alias.
    #[n(2)]
    pub member: MemberId,
    /// The most recently declared mode.
    #[n(3)]
    pub mode: AliasMode,
    /// The alias in plaintext, if it is public under the member's law.
    #[n(4)]
    pub identifier: Option<PublicIdentifier>,
    /// The periods in which the alias was in force, oldest first. Only the last one can be open.
    #[n(5)]
    pub periods: Vec<Period>,
}

impl Alias {
    /// Returns the mode at a ledger time; `None` if the declaration was not in force then.
    pub fn mode_at(&self, time_ms: u64) -> Option<AliasMode> {
        let covers = |period: &&Period| {
            period.from_ms <= time_ms && period.until_ms.is_none_or(|until| time_ms < until)
        };
        self.periods.iter().find(covers).map(|period| period.mode)
    }

    /// Whether this alias lets `viewer` find the authorizations that `issuer` granted to
    /// `operator`. The alias must have been in force at the ledger time `known_ms`. A `viewer` of
    /// `None` stands for any member.
    pub fn reaches(
        &self,
        operator: Hash,
        issuer: &str,
        viewer: Option<&str>,
        known_ms: u64,
    ) -> bool {
        let mode = self.mode_at(known_ms).filter(|_| self.operator == operator);
        mode.is_some_and(|mode| self.leads(mode, viewer.or(Some(&self.member)), issuer))
    }

    /// Whether the last period is open: the alias has not been retired.
    pub fn is_open(&self) -> bool {
        self.periods.last().is_some_and(|period| period.until_ms.is_none())
    }

    /// Whether this alias, if declared in `mode`, lets `viewer` find the authorizations that
    /// `issuer` granted. Unlike in [`Alias::reaches`], a `viewer` of `None` matches no alias of the
    /// mode `receiver`.
    pub fn leads(&self, mode: AliasMode, viewer: Option<&str>, issuer: &str) -> bool {
        match mode {
            AliasMode::Receiver => viewer == Some(self.member.as_str()),
            AliasMode::Sender | AliasMode::Adopted | AliasMode::Common => self.member == issuer,
        }
    }
}

/// Arguments of the method `declare-alias`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeclareAlias {
    /// Lookup tag of the alias.
    #[n(0)]
    pub alias: Hash,
    /// Lookup tag of the operator; must differ from `alias`.
    #[n(1)]
    pub operator: Hash,
    /// The mode of the declaration.
    #[n(2)]
    pub mode: AliasMode,
    /// The alias in plaintext, if it is public under the member's law.
    #[n(3)]
    pub identifier: Option<PublicIdentifier>,
}

/// Arguments of the method `retire-alias`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RetireAlias {
    /// Lookup tag of the alias.
    #[n(0)]
    pub alias: Hash,
    /// Lookup tag of the operator.
    #[n(1)]
    pub operator: Hash,
}
