//! The findings that a consumer of the feed receives.

use std::collections::BTreeSet;

use precinto_register::{Audience, Concern, LinkedFinding, NamedAuthorization};

use super::linker::LinkSnapshot;

/// The concerns that a consumer can select. [`Concern::Measure`] is missing, because it applies
/// only to retractions, which every consumer receives.
const SELECTABLE: [Concern; 5] =
    [Concern::OwnAeo, Concern::Watched, Concern::Route, Concern::Answer, Concern::Lookout];

/// The name that selects every serious finding, even one without a concern.
const SERIOUS: &str = "serious";

/// The name that selects everything that an account's notices list.
const ALL: &str = "all";

/// A consumer's choice among the concerns.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConcernFilter {
    names: BTreeSet<&'static str>,
}

/// A finding that a [`ConcernFilter`] selects.
pub struct SelectedFinding {
    /// The authorizations in the finding that the member issued, or that the consumer watches.
    pub authorizations: Vec<NamedAuthorization>,
    /// The reasons why the finding concerns the member, whether or not the consumer chose them.
    pub concerns: Vec<Concern>,
    /// Whether an account's notices would list the finding.
    pub is_news: bool,
}

impl ConcernFilter {
    /// Reads the names of concerns. Without a name, the filter selects the findings about the
    /// member's AEOs and about watched firms.
    ///
    /// # Errors
    /// A message that names the first unknown concern.
    pub fn new(names: &[impl AsRef<str>]) -> Result<ConcernFilter, String> {
        let known = [&SELECTABLE.map(Concern::name)[..], &[SERIOUS]].concat();
        let mut selected = BTreeSet::new();
        for name in names.iter().map(AsRef::as_ref) {
            match known.iter().find(|it| **it == name) {
                Some(name) => selected.extend([*name]),
                None if name == ALL => selected.extend(&known),
                None => return Err(format!("{name:?} is not one of {ALL}, {}", known.join(", "))),
            }
        }
        if names.is_empty() {
            selected.extend([Concern::OwnAeo.name(), Concern::Watched.name()]);
        }
        Ok(ConcernFilter { names: selected })
    }

    fn has(&self, concern: Concern) -> bool {
        self.names.contains(concern.name())
    }

    /// Whether the filter selects some findings only while they are news, or while a lookout lasts.
    pub fn follows_news(&self) -> bool {
        self.names.iter().any(|it| ![Concern::OwnAeo.name(), Concern::Watched.name()].contains(it))
    }

    /// Returns a partner's finding if the filter selects it. A finding about one of the member's
    /// AEOs or a watched firm stays selected when it is no longer news.
    pub fn select(
        &self,
        linked: &LinkedFinding,
        snapshot: &LinkSnapshot<'_>,
        audience: &Audience,
    ) -> Option<SelectedFinding> {
        let view = snapshot.view();
        let notice = snapshot.links.current_notice(linked);
        let concerns = Vec::from_iter(notice.concerns(&view, audience));
        let is_news =
            snapshot.links.is_news(linked, snapshot.party) && notice.is_noteworthy(&view, audience);
        let names_own_aeo = linked.authorizations.iter().any(|it| it.member == snapshot.party);
        let is_kept = (self.has(Concern::OwnAeo) && names_own_aeo)
            || (self.has(Concern::Watched) && concerns.contains(&Concern::Watched));
        let is_chosen = concerns.iter().any(|it| self.has(*it))
            || (self.names.contains(SERIOUS) && linked.finding.is_serious);
        (is_kept || (is_news && is_chosen)).then(|| SelectedFinding {
            authorizations: snapshot.affected_authorizations(linked, &audience.watched),
            concerns,
            is_news,
        })
    }
}
