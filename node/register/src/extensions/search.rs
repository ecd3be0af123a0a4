//! Finds the operators to which one period of withholding extends.
//!
//! The search moves between operators that share a key (see [`super::keys`]), and from an annulled
//! authorization to its successors. It never goes back from a successor, because the annulled
//! identifier may belong to an unrelated firm. A recorded extension is a link too, so the link
//! outlasts the private record that revealed it.
//!
//! A *release* ends the period for one linked operator. It also applies to other spellings of that
//! operator's identifier, and to all operators that are linked only through them.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, BinaryHeap},
};

use precinto_protocol::{
    aeo::{
        AeoStatus,
        withholding::{RecordedWithholding, Withholdings},
    },
    hash::Hash,
};

use super::{
    keys::{Keys, Link, LinkKind},
    periods::{Period, end_ms},
};
use crate::Register;

/// An operator that a period reaches.
pub(super) struct ReachedOperator<'a> {
    pub(super) operator: Hash,
    /// The ledger time since which the link is known.
    pub(super) known_ms: u64,
    /// The releases that end the period for this operator, oldest first. They may be those of
    /// another operator, through which this one is linked.
    pub(super) releases: Vec<&'a RecordedWithholding>,
    /// The operator before this one on the path, and the reason why the two are linked.
    pub(super) link: (Hash, LinkKind),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Vertex {
    Operator(Hash),
    Key(Hash),
}

/// A path to a vertex of the graph. A path compares greater if its withholding ends later or, in a
/// tie, if it became known earlier.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Path {
    /// The earliest effective time of a release on the path.
    until_ms: u64,
    /// The ledger time since which every link on the path is known.
    known_ms: Reverse<u64>,
    vertex: Vertex,
    /// The tag of the operator whose release sets `until_ms`.
    released_tag: Option<Hash>,
    /// The kind of the link since `previous`. Of two equal paths, the plainer explains the link.
    kind: Reverse<LinkKind>,
    /// The last operator before `vertex`.
    previous: Hash,
}

/// A link between two operators that comes from a recorded extension.
struct RecordedLink {
    link: Link,
    /// The operator that was originally withheld.
    source: Hash,
    /// The ledger time at which the extension was lifted. The link counts until then, even if the
    /// lifting was backdated.
    until_ms: u64,
}

/// The graph that the searches for all periods of one party share.
pub(super) struct Search<'a> {
    register: &'a Register,
    keys: Keys<'a>,
    /// The releases, grouped by the operator that was originally withheld.
    releases: BTreeMap<Hash, Vec<&'a RecordedWithholding>>,
    /// The links from recorded extensions, indexed by the operators at both ends.
    recorded_links: BTreeMap<Hash, Vec<RecordedLink>>,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        register: &'a Register,
        keys: Keys<'a>,
        periods: &[Period<'a>],
        withholdings: &'a Withholdings,
    ) -> Search<'a> {
        let mut search =
            Search { register, keys, releases: BTreeMap::new(), recorded_links: BTreeMap::new() };
        for period in periods.iter().filter(|it| it.start.decision.is_automatic()) {
            let Period { start, source, .. } = *period;
            let operator = start.decision.operator;
            let mut releases = withholdings.releases(&operator, &start.decision.party);
            if let Some((_, release)) = releases.find(|it| std::ptr::eq(it.0, start)) {
                search.releases.entry(source).or_default().push(release);
                continue;
            }
            // The contract writes extensions that have already ended to the log again. Such a copy
            // must add no link, because its operator may have been released.
            if period.lifted_ms() > start.recorded_ms
                && register.authorizations_of(&source).all(|it| it.status != AeoStatus::Annulled)
            {
                for (from, to) in [(operator, source), (source, operator)] {
                    let link = Link::direct(to, start.recorded_ms, LinkKind::Earlier);
                    let recorded_link = RecordedLink { link, source, until_ms: period.lifted_ms() };
                    search.recorded_links.entry(from).or_default().push(recorded_link);
                }
            }
        }
        search
    }

    /// Returns the other operators that a period reaches.
    pub(super) fn reachable_operators(&mut self, period: &Period<'_>) -> Vec<ReachedOperator<'a>> {
        let start = &period.start.decision;
        let releases_by_tag = self.releases_by_tag(period);
        let extend_path = |path: Path, vertex: fn(Hash) -> Vertex, link: Link| {
            let known_ms = Reverse(path.known_ms.0.max(link.known_ms));
            let (previous, kind) = match path.vertex {
                Vertex::Operator(operator) => (operator, link.kind),
                Vertex::Key(_) => (path.previous, link.kind.max(path.kind.0)),
            };
            let mut next =
                Path { vertex: vertex(link.to), known_ms, kind: Reverse(kind), previous, ..path };
            let entered_operator = (next.vertex == Vertex::Operator(link.to)).then_some(link.to);
            for tag in link.identifier.into_iter().chain(entered_operator) {
                let until_ms = end_ms(releases_by_tag.get(&tag).into_iter().flatten().copied());
                if until_ms < next.until_ms {
                    next = Path { until_ms, released_tag: Some(tag), ..next };
                }
            }
            next
        };
        let vertex = Vertex::Operator(start.operator);
        let first = Path {
            until_ms: u64::MAX,
            known_ms: Reverse(0),
            vertex,
            released_tag: None,
            kind: Reverse(LinkKind::Tin),
            previous: start.operator,
        };
        let mut frontier = BinaryHeap::from([first]);
        let mut seen = BTreeSet::new();
        let mut reached = Vec::new();
        while let Some(path) = frontier.pop() {
            if !seen.insert(path.vertex) {
                continue;
            }
            let (keys, operators) = match path.vertex {
                Vertex::Key(key) => {
                    (self.keys.learned_spellings(key), self.keys.holders(key, start.effective_ms))
                }
                Vertex::Operator(operator) => {
                    if operator != start.operator {
                        let releases = path
                            .released_tag
                            .map_or_else(Vec::new, |tag| releases_by_tag[&tag].clone());
                        reached.push(ReachedOperator {
                            operator,
                            known_ms: path.known_ms.0,
                            releases,
                            link: (path.previous, path.kind.0),
                        });
                    }
                    (
                        self.keys.keys_of_operator(operator, start.effective_ms),
                        self.neighbours(operator, period),
                    )
                }
            };
            frontier.extend(keys.into_iter().map(|it| extend_path(path, Vertex::Key, it)));
            frontier
                .extend(operators.into_iter().map(|it| extend_path(path, Vertex::Operator, it)));
        }
        reached
    }

    /// Returns the releases of operators that are linked to the period's source, by lookup tag. A
    /// release counts only if it was recorded after the supervisor withheld the source's benefits.
    fn releases_by_tag(
        &mut self,
        period: &Period<'_>,
    ) -> BTreeMap<Hash, Vec<&'a RecordedWithholding>> {
        let releases = self.releases.get(&period.source).into_iter().flatten().copied();
        let mut releases_by_tag = BTreeMap::<_, Vec<_>>::new();
        for release in releases.filter(|it| it.recorded_ms > period.decided_ms) {
            releases_by_tag.entry(release.decision.operator).or_default().push(release);
        }
        // Apply each release to the other spellings of the operator's identifier, unless the source
        // is one of those spellings.
        for (operator, releases) in releases_by_tag.clone() {
            let equivalent_tags = self.keys.equivalent_tags(operator);
            for tag in equivalent_tags.iter().filter(|_| !equivalent_tags.contains(&period.source))
            {
                releases_by_tag.entry(*tag).or_insert_with(|| releases.clone());
            }
        }
        releases_by_tag
    }

    /// Returns links to an operator's successors, and the links from extensions of other sources
    /// that had not been lifted when `period` began.
    fn neighbours(&self, operator: Hash, period: &Period<'_>) -> Vec<Link> {
        let successors = self.register.successors(&operator).into_iter();
        let recorded_links =
            self.recorded_links.get(&operator).into_iter().flatten().filter(|it| {
                it.source != period.source && it.until_ms > period.start.decision.effective_ms
            });
        successors
            .map(|(successor, known_ms)| Link::direct(successor, known_ms, LinkKind::Correction))
            .chain(recorded_links.map(|it| it.link))
            .collect()
    }
}
