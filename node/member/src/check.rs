//! Reads the register, and checks firms against it.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_ports::{IndexGuard, NodeError, NodePort, SearchPort, limits::INDEX_WAIT};
use precinto_protocol::{
    aeo::{self, Scheme, StandingAuthorization, verdict::Inquiry},
    identity::MemberId,
    proof::Removals,
};
use precinto_records::RecordType;
use precinto_register::{
    CheckedEntry, Checker, Entry, ExtendedWithholdings, LinkedTags, NameIndex, Register,
    RegisterState,
};
use precinto_wire::ledger::{AsKnown, AsOf};

use crate::{
    Member,
    accounts::Login,
    as_of::{AsKnownExt, AsOfExt},
    names::Names,
    withholdings::{
        extender::{NameRequirement, Snapshot},
        learned_links::LearnedLinks,
    },
};

/// A list check releases the register and its thread after this time, so that other requests can
/// run.
const CHECK_TIME_SLICE: Duration = Duration::from_millis(20);

/// Checks firms for [`Member::check`], and notes the links that their identifiers reveal.
pub struct FirmChecker<'a> {
    checker: &'a Checker<'a>,
    revealed_links: &'a mut Vec<LinkedTags>,
    /// The state of the ledger and the times, which are the same for all items of one check.
    pub as_of: AsKnown,
}

impl FirmChecker<'_> {
    /// Checks an entry of a list: see [`Checker::check`].
    pub fn check(
        &mut self,
        entry: Entry<'_>,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        self.note_links(self.checker.check(entry, scheme, inquiry))
    }

    /// Checks a normalized identifier: see [`Checker::identify`].
    pub fn identify(
        &mut self,
        text: &str,
        identifier: (Scheme, String),
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        self.note_links(self.checker.identify(text, identifier, inquiry))
    }

    fn note_links(&mut self, checked: CheckedEntry) -> CheckedEntry {
        self.revealed_links.extend(self.checker.revealed_links(&checked));
        checked
    }
}

/// The outcome of [`Member::check`].
pub struct Checked<T> {
    /// The reader from which the results come.
    pub reader: RegisterReader,
    /// One result for each item.
    pub results: Vec<T>,
    /// The state of the ledger and the times to which the results apply.
    pub as_of: AsKnown,
    /// Whether an item revealed a link. The member store has that link, but a sibling may lack it.
    pub reveals_link: bool,
}

impl Member {
    /// Checks the firms in `items` at `requested_times`, which default to the present. Every
    /// verdict on a firm that a caller names comes from this function.
    ///
    /// An identifier can reveal that two operators are one firm. A withholding of one operator's
    /// benefits then applies to the other too, so this function stores the link and checks again.
    pub async fn check<I, T>(
        &self,
        caller: &Login,
        name_requirement: NameRequirement,
        requested_times: Option<aeo::AsOf>,
        items: &[I],
        check: impl Fn(&mut FirmChecker<'_>, &I) -> T,
    ) -> Result<Checked<T>, NodeError> {
        loop {
            let reader = RegisterReader::new(self, caller, name_requirement).await?;
            let as_of = reader.as_of(requested_times);
            let mut links = Vec::new();
            let check_item = |checker: &Checker<'_>, index: usize| {
                check(
                    &mut FirmChecker { checker, revealed_links: &mut links, as_of },
                    &items[index],
                )
            };
            let (reader, results) = reader.for_each(0..items.len(), check_item).await?;
            let reveals_link = !links.is_empty();
            links.retain(|it| !reader.links.contains(it));
            if !self.extender.learn_links(links).await? {
                return Ok(Checked { reader, results, as_of, reveals_link });
            }
        }
    }
}

/// Read access to the register and the name index at one state of the ledger. Neither index applies
/// new blocks until this value is dropped.
pub struct RegisterReader {
    node: Arc<dyn NodePort>,
    search: Arc<dyn SearchPort>,
    /// The register.
    pub register: IndexGuard<Register>,
    /// Absent if the caller may not read names, or the node cannot serve them yet.
    pub names: Option<IndexGuard<NameIndex>>,
    /// The members that were removed from the channel, and the withholdings of benefits.
    pub removals: Removals,
    /// This member's extensions of withholdings, and the namesakes of withheld operators.
    pub extended: Arc<ExtendedWithholdings>,
    /// The learned links that `removals` takes into account.
    links: LearnedLinks,
    members: Vec<MemberId>,
    /// The countries of `members`.
    countries: Vec<String>,
}

impl RegisterReader {
    /// Waits for the indexes, and locks them.
    pub async fn new(
        member: &Member,
        caller: &Login,
        name_requirement: NameRequirement,
    ) -> Result<RegisterReader, NodeError> {
        let (members, countries) =
            member.node.members().await?.into_iter().map(|it| (it.id, it.country)).unzip();
        let name_requirement = match name_requirement {
            NameRequirement::Required if caller.may_read(RecordType::Aeo) => name_requirement,
            NameRequirement::Preferred if member.can_serve(caller, RecordType::Aeo).await => {
                name_requirement
            }
            _ => NameRequirement::Unneeded,
        };
        let Snapshot { names, register, removals, extended, links } =
            member.extender.snapshot(name_requirement).await?;
        let names = names.filter(|_| name_requirement != NameRequirement::Unneeded);
        Ok(RegisterReader {
            node: member.node.clone(),
            search: member.search.clone(),
            register,
            names,
            members,
            countries,
            removals,
            extended,
            links,
        })
    }

    /// Describes the ledger state together with the requested times, which default to the present.
    pub fn as_of(&self, requested_times: Option<aeo::AsOf>) -> AsKnown {
        let RegisterState { height, time_ms } = self.register.state();
        let state = AsOf::new(&*self.node, height, time_ms);
        AsKnown::new(state, requested_times.unwrap_or(state.current_times()))
    }

    /// Returns the name index, if the reader has it.
    pub fn name_index(&self) -> Option<&NameIndex> {
        self.names.as_ref().map(|it| &***it)
    }

    /// Calls `work` with a checker of this state. A verdict on a firm must come from
    /// [`Member::check`] instead.
    pub fn with_checker<T>(&self, work: impl FnOnce(&Checker<'_>) -> T) -> T {
        let tag = |scheme: Scheme, identifier: &str| self.node.lookup_tag(scheme, identifier);
        let RegisterReader { register, removals, members, countries, .. } = self;
        let names = self.name_index();
        let parse_country = precinto_import::country;
        work(&Checker {
            register,
            names,
            removals,
            members,
            countries,
            tag: &tag,
            country: parse_country,
        })
    }

    /// Runs `read` on each item, and returns the reader with the results.
    ///
    /// After each time slice, this releases the indexes and yields, so that they can apply new
    /// blocks, other requests can run, and a cancelled request stops. The reader can thus move to a
    /// later state, so `read` must query a fixed recorded time.
    pub async fn for_each<I, T>(
        mut self,
        items: impl IntoIterator<Item = I>,
        mut read: impl FnMut(&Checker<'_>, I) -> T,
    ) -> Result<(RegisterReader, Vec<T>), NodeError> {
        let mut results = Vec::new();
        let mut slice_start = Instant::now();
        for item in items {
            if !results.is_empty() && slice_start.elapsed() > CHECK_TIME_SLICE {
                let has_names = self.names.take().is_some();
                drop(self.register);
                tokio::task::yield_now().await;
                if has_names {
                    self.names = Some(self.search.names(INDEX_WAIT).await?);
                }
                self.register = self.search.register().await?;
                slice_start = Instant::now();
            }
            results.push(self.with_checker(|checker| read(checker, item)));
        }
        Ok((self, results))
    }

    /// Releases the indexes. Returns the holders' names for the `shown` authorizations, and a copy
    /// of the reader's [`Removals`].
    pub fn finish<'a>(
        self,
        shown: impl Iterator<Item = &'a StandingAuthorization>,
    ) -> (Names, Removals) {
        let details = |standing: &StandingAuthorization| {
            self.name_index()?
                .details(&standing.authorization.member, &standing.authorization.number)
                .cloned()
        };
        (shown.filter_map(details).collect(), self.removals.clone())
    }
}
