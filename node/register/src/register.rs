//! The authorizations, aliases and arrangements of a ledger.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet, HashMap},
    ops::Range,
    sync::Arc,
};

use parking_lot::Mutex;
use precinto_protocol::{
    aeo::{
        AeoStatus, Alias, AsOf, Authorization, Date, Moment, Mra, PublicIdentifier,
        StandingAuthorization,
        standing::{Recorded, standing_in},
    },
    hash::Hash,
    identity::MemberId,
};

use crate::{NameIndex, names::authorization_key};

/// An authorization with its history.
pub(crate) struct Entry {
    /// One item for each *transition*, which is a recorded step of the history, such as the grant
    /// or a suspension. An item has only the data that determines the status.
    pub(crate) moments: Vec<Moment>,
    /// The authorization as each transition recorded it.
    versions: Box<[Authorization]>,
    /// The status at the register's time.
    pub(crate) current: StandingAuthorization,
    /// The *stable period*: `current` applies if both the effective time and the recorded time are
    /// in this range.
    stable_ms: Range<u64>,
    /// The key of the operator's name in the [`NameIndex`], from [`authorization_key`].
    pub(crate) name_key: u64,
    /// See [`Entry::last_change_ms`].
    pub(crate) changed_ms: Option<u64>,
}

/// A summary of an [`Entry`], for detecting changes cheaply.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(crate) struct Stamp {
    name_key: u64,
    /// Length of the history.
    transitions: usize,
    /// The last time at which the status may have changed.
    pub(crate) stable_since_ms: u64,
}

impl Entry {
    /// Returns the issuer and the number.
    pub(crate) fn key(&self) -> (&str, &str) {
        (&self.current.authorization.member, &self.current.authorization.number)
    }

    /// Returns the last recorded version.
    fn newest(&self) -> &Authorization {
        &self.versions[self.versions.len() - 1]
    }

    fn is_annulled(&self) -> bool {
        self.newest().status == AeoStatus::Annulled
    }

    /// Returns the identifier of each version that publishes one, with the version's recorded time.
    pub(crate) fn published_identifiers(&self) -> impl Iterator<Item = (&PublicIdentifier, u64)> {
        self.versions.iter().filter_map(|it| Some((it.terms.identifier.as_ref()?, it.recorded_ms)))
    }

    /// Returns the length of the history.
    pub(crate) fn transition_count(&self) -> usize {
        self.moments.len()
    }

    /// Returns the ledger time of the grant.
    pub(crate) fn first_recorded_ms(&self) -> u64 {
        self.moments[0].recorded_ms
    }

    /// Returns a value that changes whenever `current` may have changed.
    pub(crate) fn stamp(&self) -> Stamp {
        Stamp {
            name_key: self.name_key,
            transitions: self.moments.len(),
            stable_since_ms: self.stable_ms.start,
        }
    }

    /// Returns the status at an effective time, as known at a recorded time; `None` if the
    /// authorization was not recorded yet.
    pub(crate) fn authorization_at(&self, as_of: AsOf) -> Option<Cow<'_, StandingAuthorization>> {
        match self.stable_ms.contains(&as_of.effective_ms)
            && self.stable_ms.contains(&as_of.recorded_ms)
        {
            true => Some(Cow::Borrowed(&self.current)),
            false => compute_status(&self.moments, &self.versions, as_of).map(Cow::Owned),
        }
    }

    /// Returns every time at which the status can change, ascending.
    pub(crate) fn change_points(&self) -> Vec<u64> {
        let moments = self.moments.iter().flat_map(|it| [it.recorded_ms, it.effective_ms]);
        let ends = self.versions.iter().filter_map(|it| it.terms.valid_until.map(Date::end_ms));
        let starts = self.versions.iter().map(|it| it.valid_from.start_ms());
        BTreeSet::from_iter(moments.chain(ends).chain(starts)).into_iter().collect()
    }

    /// Updates the cached status, and the period in which it applies, to `now_ms`.
    fn advance(&mut self, now_ms: u64) {
        let points = self.change_points();
        let passed_count = points.partition_point(|it| *it <= now_ms);
        let now = AsOf { effective_ms: now_ms, recorded_ms: now_ms };
        let Some(current) = compute_status(&self.moments, &self.versions, now) else { return };
        self.current = current;
        self.stable_ms =
            points[passed_count - 1]..points.get(passed_count).copied().unwrap_or(u64::MAX);
        self.changed_ms = self.last_change_ms(&points[..passed_count]);
    }
}

fn compute_status(
    moments: &[Moment],
    versions: &[Authorization],
    as_of: AsOf,
) -> Option<StandingAuthorization> {
    standing_in(moments, |index| &versions[index], as_of)
}

fn without_hyphens(number: &str) -> String {
    number.replace('-', "")
}

/// Returns the number of a successor's original authorization: `T-1` for `T-1-R2`. An issuer grants
/// a *successor* after annulling the original authorization.
fn predecessor(number: &str) -> Option<&str> {
    let (original_number, count) = number.rsplit_once("-R")?;
    count.parse::<u8>().is_ok().then_some(original_number)
}

/// Whether `new` is a successor of `old`: both have the same issuer and the same original number.
/// `old` can be the original (`T-1`), or itself a successor (`T-1-R2`).
pub(crate) fn is_successor_of(new: &Authorization, old: &Authorization) -> bool {
    let original_number = predecessor(&old.number).unwrap_or(&old.number);
    new.member == old.member && predecessor(&new.number) == Some(original_number)
}

/// The last block that a [`Register`] includes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RegisterState {
    /// Height of the block.
    pub height: u64,
    /// Ledger time of the block, Unix time in milliseconds.
    pub time_ms: u64,
}

/// The state of the contract `aeo` at one height.
#[derive(Default)]
pub struct Register {
    pub(crate) entries: Vec<Entry>,
    by_operator: HashMap<Hash, Vec<usize>>,
    by_number: HashMap<String, Vec<usize>>,
    /// Indexes the entries by authorization number without hyphens, the form that the scheme `aeo`
    /// uses. A successor such as `T-1-R2` is also indexed under the original number, `T-1`.
    by_bare_number: HashMap<String, Vec<usize>>,
    /// The aliases that were ever declared for each operator.
    aliases_of: HashMap<Hash, BTreeSet<Hash>>,
    /// Counts new authorizations, annulments and changes of a published identifier.
    identity_changes: u64,
    /// The declarations of each alias, by member and operator.
    pub(crate) aliases: HashMap<Hash, BTreeMap<(MemberId, Hash), Alias>>,
    /// Number of calls of [`Register::set_alias`].
    pub(crate) alias_update_count: u64,
    /// The cached result of [`Register::links`].
    pub(crate) links: Mutex<Option<Arc<crate::Links>>>,
    /// Sorted by id.
    mras: Vec<Mra>,
    /// The height at which the register was first complete.
    loaded_height: Option<u64>,
    height: u64,
    time_ms: u64,
    /// The earliest end of an entry's stable period.
    next_status_change_ms: u64,
    /// The latest start of an entry's stable period.
    pub(crate) last_status_change_ms: u64,
}

impl Register {
    /// Adds an authorization, or replaces its history. Call [`Register::advance`] afterwards.
    pub fn set_history(&mut self, history: Vec<Recorded>) {
        let moments: Vec<_> = history.iter().map(Moment::of).collect();
        // Use a boxed slice: the spare capacity of a `Vec` would take most of the register's
        // memory.
        let versions: Box<[_]> =
            history.into_iter().map(|it| it.transition.authorization).collect();
        let Some(grant) = versions.first() else { return };
        // The status at time 0 is a placeholder, until `advance` computes the real one.
        let current = grant.clone().stand(0);
        let index = self.position(&grant.member, &grant.number);
        if index.is_none() {
            self.by_operator.entry(grant.operator).or_default().push(self.entries.len());
            self.by_number.entry(grant.number.clone()).or_default().push(self.entries.len());
            for number in [&*grant.number].into_iter().chain(predecessor(&grant.number)) {
                self.by_bare_number
                    .entry(without_hyphens(number))
                    .or_default()
                    .push(self.entries.len());
            }
        }
        let name_key = authorization_key(&grant.member, &grant.number);
        let entry =
            Entry { moments, versions, current, name_key, stable_ms: 0..0, changed_ms: None };
        let identity = |it: &Entry| (it.is_annulled(), it.newest().terms.identifier.clone());
        self.identity_changes +=
            u64::from(index.is_none_or(|index| identity(&self.entries[index]) != identity(&entry)));
        match index {
            Some(index) => self.entries[index] = entry,
            None => self.entries.push(entry),
        }
        // Force the next status refresh, and discard the cached links.
        self.next_status_change_ms = 0;
        self.links = Mutex::default();
    }

    /// Adds or replaces an alias declaration.
    pub fn set_alias(&mut self, alias: Alias) {
        self.links = Mutex::default();
        self.alias_update_count += 1;
        self.aliases_of.entry(alias.operator).or_default().insert(alias.alias);
        self.aliases
            .entry(alias.alias)
            .or_default()
            .insert((alias.member.clone(), alias.operator), alias);
    }

    /// Adds or replaces an arrangement.
    pub fn set_mra(&mut self, mra: Mra) {
        match self.mras.binary_search_by(|it| it.id.cmp(&mra.id)) {
            Ok(index) => self.mras[index] = mra,
            Err(index) => self.mras.insert(index, mra),
        }
    }

    /// Marks the register as complete up to a block, and updates the statuses to that block's time.
    pub fn advance(&mut self, height: u64, time_ms: u64) {
        self.height = height;
        self.time_ms = time_ms;
        self.loaded_height.get_or_insert(height);
        self.refresh_statuses(time_ms);
    }

    /// Whether any cached status is out of date at `now_ms`.
    pub fn needs_status_refresh(&self, now_ms: u64) -> bool {
        !(self.last_status_change_ms..self.next_status_change_ms).contains(&now_ms)
    }

    /// Updates the cached statuses to `now_ms`. Time may also move backwards: a node that is cut
    /// off uses a time later than that of its newest block, and returns to ledger time when it
    /// catches up.
    pub fn refresh_statuses(&mut self, now_ms: u64) {
        if self.needs_status_refresh(now_ms) {
            self.entries
                .iter_mut()
                .filter(|it| !it.stable_ms.contains(&now_ms))
                .for_each(|it| it.advance(now_ms));
            let periods = || self.entries.iter().map(|it| &it.stable_ms);
            self.last_status_change_ms = periods().map(|it| it.start).max().unwrap_or(0);
            self.next_status_change_ms = periods().map(|it| it.end).min().unwrap_or(u64::MAX);
        }
    }

    /// Returns the last block that the register includes.
    pub fn state(&self) -> RegisterState {
        RegisterState { height: self.height, time_ms: self.time_ms }
    }

    /// Returns the next time at which a status may change without a transaction.
    pub fn next_status_change_ms(&self) -> Option<u64> {
        Some(self.next_status_change_ms).filter(|it| *it < u64::MAX)
    }

    /// Counts the authorizations that have no name in `names`.
    pub fn count_unnamed(&self, names: Option<&NameIndex>) -> usize {
        let Some(names) = names else { return self.entries.len() };
        let has_name = |entry: &Entry| {
            let (member, number) = entry.key();
            names.cached_sort_prefix(entry.name_key).is_some()
                || names.details(member, number).is_some()
        };
        self.entries.iter().filter(|it| !has_name(it)).count()
    }

    /// Returns one pair for each authorization that `member` issued: its present status and its
    /// version count.
    pub fn issued_by(&self, member: &str) -> impl Iterator<Item = (&StandingAuthorization, usize)> {
        self.entries
            .iter()
            .filter(move |it| it.key().0 == member)
            .map(|it| (&it.current, it.moments.len()))
    }

    /// Returns all arrangements, sorted by id.
    pub fn mras(&self) -> &[Mra] {
        &self.mras
    }

    /// Whether an operator ever had an authorization.
    pub fn has_operator(&self, operator: &Hash) -> bool {
        self.by_operator.contains_key(operator)
    }

    /// Returns an arrangement between `party` and `partner`, if `party` has accepted one.
    pub fn arrangement_with(&self, party: &str, partner: &MemberId) -> Option<&Mra> {
        let is_shared = |mra: &&Mra| {
            mra.terms.parties.contains(partner)
                && mra.acceptances.iter().any(|it| it.member == party)
        };
        self.mras.iter().find(is_shared).filter(|_| partner != party)
    }

    /// Returns a revision that changes whenever an identifier may resolve to different
    /// authorizations. It also changes when a snapshot replaces the register.
    pub(crate) fn identity_revision(&self) -> (u64, u64) {
        (self.loaded_height.unwrap_or(0), self.identity_changes + self.alias_update_count)
    }

    /// Whether a tag has ever belonged to an operator or an alias.
    pub(crate) fn is_known_tag(&self, tag: &Hash) -> bool {
        self.has_operator(tag) || self.aliases.contains_key(tag)
    }

    /// Returns the operator of an authorization. Returns `None` if the authorization is annulled:
    /// it may have been granted under a mistyped identifier, which may belong to an unrelated firm.
    pub fn holder(&self, member: &str, number: &str) -> Option<Hash> {
        let entry = &self.entries[self.position(member, number)?];
        (!entry.is_annulled()).then_some(entry.newest().operator)
    }

    /// Returns an authorization's number without hyphens. For a successor, also returns the number
    /// of its annulled predecessor.
    pub(crate) fn bare_numbers<'a>(
        &'a self,
        authorization: &'a Authorization,
    ) -> impl Iterator<Item = String> {
        let is_annulled = |number: &&str| {
            self.position(&authorization.member, number)
                .is_some_and(|index| self.entries[index].is_annulled())
        };
        [&*authorization.number]
            .into_iter()
            .chain(predecessor(&authorization.number).filter(is_annulled))
            .map(without_hyphens)
    }

    /// Finds the authorizations that replaced this operator's annulled ones. For each replacement,
    /// returns its holder and the later of two ledger times: that of the annulment and that of the
    /// new grant.
    pub(crate) fn successors(&self, operator: &Hash) -> Vec<(Hash, u64)> {
        let mut successors = Vec::new();
        for old in self.entries_of(operator) {
            let annulled = old.versions.iter().find(|it| it.status == AeoStatus::Annulled);
            let Some(annulled) = annulled else { continue };
            let original_number =
                without_hyphens(predecessor(&annulled.number).unwrap_or(&annulled.number));
            let candidates = self.by_bare_number.get(&original_number).into_iter().flatten();
            for new in candidates.map(|index| &self.entries[*index]) {
                let granted_ms = new.first_recorded_ms();
                if is_successor_of(new.newest(), annulled) && granted_ms >= old.first_recorded_ms()
                {
                    successors.push((new.newest().operator, granted_ms.max(annulled.recorded_ms)));
                }
            }
        }
        successors
    }

    /// Returns the operators that hold an authorization with this number. The number is compared
    /// with the output of [`Self::bare_numbers`].
    pub(crate) fn holders_of(&self, bare_number: &str) -> Vec<Hash> {
        let entries = self.by_bare_number.get(bare_number).into_iter().flatten();
        let entries = entries.map(|index| &self.entries[*index]).filter(|it| !it.is_annulled());
        let has_number = |authorization: &&Authorization| {
            self.bare_numbers(authorization).any(|number| number == bare_number)
        };
        entries.map(Entry::newest).filter(has_number).map(|it| it.operator).collect()
    }

    /// Returns the tags under which `viewer` can look up an authorization: the operator's tag, then
    /// the tags of its aliases. See [`Register::resolve_authorizations`].
    pub fn tags_of(
        &self,
        authorization: &Authorization,
        viewer: &str,
        recorded_ms: u64,
    ) -> Vec<Hash> {
        let resolves_to_operator = |alias: &Alias| {
            alias.reaches(authorization.operator, &authorization.member, Some(viewer), recorded_ms)
        };
        let aliases = self.aliases_of.get(&authorization.operator).into_iter().flatten().copied();
        let aliases = aliases.filter(|tag| {
            *tag != authorization.operator && self.declarations(tag).any(resolves_to_operator)
        });
        [authorization.operator].into_iter().chain(aliases).collect()
    }

    /// Returns the authorizations of an operator.
    pub(crate) fn authorizations_of(
        &self,
        operator: &Hash,
    ) -> impl Iterator<Item = &Authorization> + use<'_> {
        self.entries_of(operator).map(|it| &it.current.authorization)
    }

    pub(crate) fn entries_of(&self, operator: &Hash) -> impl Iterator<Item = &Entry> + use<'_> {
        self.by_operator.get(operator).into_iter().flatten().map(|index| &self.entries[*index])
    }

    /// Returns all alias declarations that were ever made for an operator.
    pub(crate) fn aliases_declared_for(&self, operator: Hash) -> impl Iterator<Item = &Alias> {
        let aliases = self.aliases_of.get(&operator).into_iter().flatten();
        aliases.flat_map(|tag| self.declarations(tag)).filter(move |it| it.operator == operator)
    }

    /// Returns the operators for which any member has ever declared `tag` as an alias.
    pub fn alias_targets(&self, tag: &Hash) -> impl Iterator<Item = Hash> {
        self.declarations(tag).map(|it| it.operator)
    }

    /// Returns the authorizations that `tag` resolves to for `viewer`, directly or through aliases.
    pub fn resolve_authorizations(
        &self,
        tag: Hash,
        viewer: &str,
        as_of: AsOf,
    ) -> Vec<StandingAuthorization> {
        let is_match = |standing: &StandingAuthorization| {
            let Authorization { operator, member: issuer, .. } = &standing.authorization;
            *operator == tag
                || self
                    .declarations(&tag)
                    .any(|it| it.reaches(*operator, issuer, Some(viewer), as_of.recorded_ms))
        };
        let operators: BTreeSet<Hash> = self.alias_targets(&tag).chain([tag]).collect();
        let entries = operators.iter().filter_map(|it| self.by_operator.get(it)).flatten();
        entries.filter_map(|index| self.standing(*index, as_of)).filter(is_match).collect()
    }

    /// Returns the authorizations under an operator's own tag that were recorded by `as_of`.
    pub fn operator_authorizations_at(
        &self,
        operator: &Hash,
        as_of: AsOf,
    ) -> Vec<StandingAuthorization> {
        let entries = self.by_operator.get(operator).into_iter().flatten();
        entries.filter_map(|index| self.standing(*index, as_of)).collect()
    }

    /// Returns the authorizations with this number, from all issuers.
    pub fn find_by_number(&self, number: &str, as_of: AsOf) -> Vec<StandingAuthorization> {
        let entries = self.by_number.get(number).into_iter().flatten();
        entries.filter_map(|index| self.standing(*index, as_of)).collect()
    }

    /// Returns an authorization, if it was recorded by `as_of`.
    pub fn authorization(
        &self,
        member: &str,
        number: &str,
        as_of: AsOf,
    ) -> Option<StandingAuthorization> {
        self.standing(self.position(member, number)?, as_of)
    }

    /// Returns every declaration of `tag` as an alias, including retired ones.
    pub(crate) fn declarations(&self, tag: &Hash) -> impl Iterator<Item = &Alias> + use<'_> {
        self.aliases.get(tag).into_iter().flat_map(BTreeMap::values)
    }

    fn standing(&self, index: usize, as_of: AsOf) -> Option<StandingAuthorization> {
        self.entries[index].authorization_at(as_of).map(Cow::into_owned)
    }

    /// Returns the index in `entries` of the authorization that `member` issued under `number`.
    pub(crate) fn position(&self, member: &str, number: &str) -> Option<usize> {
        let mut entries = self.by_number.get(number)?.iter().copied();
        entries.find(|index| self.entries[*index].current.authorization.member == member)
    }
}
