//! Queries about many operators, served from the node's in-memory register (`precinto_register`).

mod change_groups;
pub(super) mod changes;
pub(super) mod check;
pub(super) mod declarations;
pub(super) mod dismissing;
pub(super) mod findings;
pub(super) mod firms;
pub(super) mod list;
pub(super) mod lookup;
pub(super) mod missing;
pub(super) mod notices;
pub(super) mod results;
pub(crate) mod rows;
pub(super) mod spellings;
pub(super) mod watch;
pub(crate) mod withholdings;

use std::sync::Arc;
use std::time::Instant;

use precinto_protocol::{
    aeo::{self, Scheme, StandingAuthorization},
    identity::MemberId,
    proof::Removals,
};
use precinto_records::RecordType;
use precinto_register::{CheckedEntry, Checker, LinkedTags, NameIndex, Register, RegisterState};
use precinto_wire::ledger::AsKnown;

use super::{
    aeo::names::{Names, may_read},
    records::check_reader,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    extender::{NameRequirement, Snapshot},
    http::limits::{CHECK_TIME_SLICE, INDEX_WAIT},
    learned_links::LearnedLinks,
    model::{AsKnownExt, AsOf, AsOfExt},
    ports::{port::NodePort, search::IndexGuard},
    state::AppState,
};

/// Read access to the register and the name index at one state of the ledger. Neither index applies
/// new blocks until this value is dropped.
struct RegisterReader {
    node: Arc<dyn NodePort>,
    register: IndexGuard<Register>,
    /// Absent if the caller may not read names, or the node cannot serve them yet.
    names: Option<IndexGuard<NameIndex>>,
    /// The members that were removed from the channel, and the withholdings of benefits.
    removals: Removals,
    /// The learned links that `removals` takes into account.
    links: LearnedLinks,
    members: Vec<MemberId>,
    /// The countries of `members`.
    countries: Vec<String>,
}

fn may_read_names(caller: &Caller) -> bool {
    check_reader(caller, RecordType::Aeo).is_ok()
}

impl RegisterReader {
    async fn new(
        state: &AppState,
        caller: &Caller,
        name_requirement: NameRequirement,
    ) -> Result<RegisterReader, ApiError> {
        let (members, countries) =
            state.node.members().await?.into_iter().map(|it| (it.id, it.country)).unzip();
        let name_requirement = match name_requirement {
            NameRequirement::Required if may_read_names(caller) => name_requirement,
            NameRequirement::Preferred if may_read(state, caller, RecordType::Aeo).await => {
                name_requirement
            }
            _ => NameRequirement::Unneeded,
        };
        let Snapshot { names, register, removals, links, .. } =
            state.extender.snapshot(name_requirement).await?;
        let names = names.filter(|_| name_requirement != NameRequirement::Unneeded);
        Ok(RegisterReader {
            node: state.node.clone(),
            register,
            names,
            members,
            countries,
            removals,
            links,
        })
    }

    /// Describes the ledger state together with the requested times, which default to the present.
    fn as_of(&self, requested_times: Option<aeo::AsOf>) -> AsKnown {
        let RegisterState { height, time_ms } = self.register.state();
        let state = AsOf::new(&*self.node, height, time_ms);
        AsKnown::new(state, requested_times.unwrap_or(state.current_times()))
    }

    fn name_index(&self) -> Option<&NameIndex> {
        self.names.as_ref().map(|it| &***it)
    }

    fn with_checker<T>(&self, work: impl FnOnce(&Checker<'_>) -> T) -> T {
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

    /// Returns the links between operators that the identifiers in `results` reveal, and that the
    /// reader's removals do not take into account yet.
    fn new_links<'a>(
        &self,
        results: impl IntoIterator<Item = &'a CheckedEntry>,
    ) -> Vec<LinkedTags> {
        self.with_checker(|checker| {
            let links = results.into_iter().flat_map(|it| checker.revealed_links(it));
            links.filter(|it| !self.links.contains(it)).collect()
        })
    }

    /// Runs `check` on each item, and returns the reader with the results.
    ///
    /// After each time slice, this releases the indexes and yields, so that they can apply new
    /// blocks, other requests can run, and a cancelled request stops. The reader can thus move to a
    /// later state, so `check` must query a fixed recorded time.
    async fn check_all<I, T>(
        mut self,
        state: &AppState,
        items: impl IntoIterator<Item = I>,
        check: impl Fn(&Checker<'_>, I) -> T,
    ) -> Result<(RegisterReader, Vec<T>), ApiError> {
        let mut results = Vec::new();
        let mut slice_start = Instant::now();
        for item in items {
            if slice_start.elapsed() > CHECK_TIME_SLICE {
                let has_names = self.names.take().is_some();
                drop(self.register);
                tokio::task::yield_now().await;
                if has_names {
                    self.names = Some(state.search.names(INDEX_WAIT).await?);
                }
                self.register = state.search.register().await?;
                slice_start = Instant::now();
            }
            results.push(self.with_checker(|checker| check(checker, item)));
        }
        Ok((self, results))
    }

    /// Releases the indexes. Returns the holders' names for the `shown` authorizations, and a copy
    /// of the reader's [`Removals`].
    fn finish<'a>(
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
