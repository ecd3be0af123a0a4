//! Access decisions: which of an owner's records a member may receive, or why access is denied.

use alloc::vec::Vec;

use super::{Agreement, Party, Share};
use crate::{
    aeo::{AeoType, SupplyChainRole},
    commitment::RecordType,
    governance::FormerMember,
    names::named,
    records::Category,
};

named! {
    /// The reason why a member may not receive a record. If there are several agreements, the one
    /// closest to granting access decides: the obstacle that comes last in this order is reported.
    #[derive(PartialOrd, Ord)]
    pub enum Obstacle {
        /// The two members have no agreement with each other.
        NoAgreement = 0, "no-agreement";
        /// None of the two members' agreements shares records of this type.
        NotShared = 1, "not-shared";
        /// One of the two members has not signed the agreement.
        NotSigned = 2, "not-signed";
        /// One of the two members has left the agreement, or its last day has passed.
        Ended = 3, "agreement-ended";
        /// The agreement's validity period has not started.
        NotYetValid = 4, "not-yet-valid";
        /// One of the two members has suspended the agreement.
        Suspended = 5, "agreement-suspended";
        /// Only other records of this type are shared.
        OutOfScope = 6, "out-of-scope";
        /// The record was shared, but its retention period has ended.
        RetentionOver = 7, "retention-over";
    }
}

/// A request for access to one record, or to any record of a type.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Asked<'a> {
    /// The member that owns the record.
    pub owner: &'a str,
    /// The member that would receive the record.
    pub receiver: &'a str,
    /// The record's type.
    pub record_type: RecordType,
    /// The public facts that are checked against an agreement's scope; `None` for any record of the
    /// type.
    pub facts: Option<ScopeFacts<'a>>,
}

/// Public facts of a record that an agreement can be limited to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ScopeFacts<'a> {
    /// HS chapter of the goods; 0 for none or several.
    pub chapter: u8,
    /// The categories of the irregularities.
    pub categories: &'a [Category],
    /// For a record of AEO details: the current types of the operator's authorization.
    pub aeo_types: &'a [AeoType],
    /// For a record of AEO details: the roles that the operator's authorization covers.
    pub aeo_roles: &'a [SupplyChainRole],
    /// Ledger time at which the record was recorded, Unix time in milliseconds.
    pub recorded_ms: u64,
}

/// A permission to receive a record: the agreement that grants it, and the terms that apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Grant<'a> {
    /// The agreement.
    pub agreement: &'a Agreement,
    /// The agreement's terms for records of this type.
    pub share: &'a Share,
}

/// Returns the agreement under which a record is shared at `at_ms`. If several apply, returns the
/// one that withholds the fewest fields; the first wins a tie.
///
/// # Errors
/// The [`Obstacle`], if the record is not shared.
pub fn granted<'a>(
    agreements: &'a [Agreement],
    request: &Asked<'_>,
    at_ms: u64,
) -> Result<Grant<'a>, Obstacle> {
    let mut closest_obstacle = Obstacle::NoAgreement;
    let mut obstacle_allowing_retention = None;
    let mut best: Option<Grant<'a>> = None;
    for agreement in agreements {
        match agreement.grants(request, at_ms) {
            Err(obstacle @ (Obstacle::Suspended | Obstacle::Ended))
                if !is_replaced(agreements, agreement, request, at_ms)
                    && !agreement.ended_before(request) =>
            {
                obstacle_allowing_retention = obstacle_allowing_retention.max(Some(obstacle));
                closest_obstacle = closest_obstacle.max(obstacle);
            }
            Err(obstacle) => closest_obstacle = closest_obstacle.max(obstacle),
            Ok(_) if is_replaced(agreements, agreement, request, at_ms) => {
                closest_obstacle = closest_obstacle.max(Obstacle::Ended);
            }
            Ok(share) => {
                // `WITH_PHOTOS` is stored in `withheld`, but is a marker and not a field.
                let withheld_count = |share: &Share| {
                    share.withheld.iter().filter(|it| *it != Share::WITH_PHOTOS).count()
                };
                let withholds_fewer =
                    |best: Grant<'_>| withheld_count(share) < withheld_count(best.share);
                if best.is_none_or(withholds_fewer) {
                    best = Some(Grant { agreement, share });
                }
            }
        }
    }
    // `RetentionOver` makes the receiver erase its copy. If a suspended or ended agreement still
    // allows the receiver to retain the copy, report that agreement's obstacle instead.
    best.ok_or(match (closest_obstacle, obstacle_allowing_retention) {
        (Obstacle::RetentionOver, Some(obstacle)) => obstacle,
        _ => closest_obstacle,
    })
}

/// Returns every agreement that covers a record at `at_ms`. Use this function when the purpose
/// matters: [`granted`] returns only one agreement, which may be for another purpose.
pub fn covering<'a>(
    agreements: &'a [Agreement],
    request: &Asked<'_>,
    at_ms: u64,
) -> Vec<Grant<'a>> {
    let unreplaced =
        agreements.iter().filter(|agreement| !is_replaced(agreements, agreement, request, at_ms));
    let grant = |agreement: &'a Agreement| {
        Some(Grant { agreement, share: agreement.grants(request, at_ms).ok()? })
    };
    unreplaced.filter_map(grant).collect()
}

/// Returns when a copy's retention period ends. Several agreements can cover the record, or have
/// covered it. The longest of their periods applies, and the result is `None` if one of them sets
/// no limit. Agreements that were replaced do not count, unless all were replaced. In that case,
/// the shortest period applies.
pub fn retention_end(agreements: &[Agreement], request: &Asked<'_>, at_ms: u64) -> Option<u64> {
    let recorded_ms = request.facts?.recorded_ms;
    let has_covered = |agreement: &&Agreement| {
        use Obstacle::{Ended, RetentionOver, Suspended};
        matches!(agreement.grants(request, at_ms), Ok(_) | Err(Suspended | Ended | RetentionOver))
            && !agreement.ended_before(request)
    };
    let retention_periods_ms = |replaced: bool| {
        let all = agreements.iter().filter(has_covered);
        all.filter(move |agreement| is_replaced(agreements, agreement, request, at_ms) == replaced)
            .map(|agreement| agreement.terms.kept_ms())
    };
    let longest = retention_periods_ms(false).max_by_key(|it| it.unwrap_or(u64::MAX));
    Some(recorded_ms + longest.unwrap_or_else(|| retention_periods_ms(true).flatten().min())?)
}

/// Checks that an agreement is in force between every two of its parties, and that none of
/// `agreements` has replaced it.
///
/// # Errors
/// The [`Obstacle`]. [`Obstacle::Ended`] takes precedence, because it is permanent.
pub fn binds_all(
    agreements: &[Agreement],
    agreement: &Agreement,
    at_ms: u64,
) -> Result<(), Obstacle> {
    let members = || agreement.parties.iter().map(|it| it.member.as_str());
    let pairs = members().flat_map(|one| members().map(move |other| [one, other]));
    let obstacles = pairs.filter_map(|[one, other]| {
        if one != other && is_replaced_between(agreements, agreement, [one, other], at_ms) {
            return Some(Obstacle::Ended);
        }
        agreement.is_in_force(one, other, at_ms).err()
    });
    obstacles.min_by_key(|obstacle| (*obstacle != Obstacle::Ended, *obstacle)).map_or(Ok(()), Err)
}

/// Whether another agreement has replaced `old`. This is permanent: suspending the new one does not
/// restore `old`.
fn is_replaced(agreements: &[Agreement], old: &Agreement, request: &Asked<'_>, at_ms: u64) -> bool {
    is_replaced_between(agreements, old, [request.owner, request.receiver], at_ms)
}

fn is_replaced_between(
    agreements: &[Agreement],
    old: &Agreement,
    [one, other]: [&str; 2],
    at_ms: u64,
) -> bool {
    agreements.iter().any(|newer| {
        let began_ms = newer.began_ms(one, other);
        newer.terms.replaces.as_ref() == Some(&old.id)
            && began_ms.is_some_and(|began_ms| began_ms <= at_ms)
    })
}

impl Agreement {
    /// Returns a member's state in this agreement; `None` if the member is not a party.
    pub fn party(&self, member: &str) -> Option<&Party> {
        self.parties.iter().find(|party| party.member == member)
    }

    /// Returns this agreement with each former member marked as having left when it was removed
    /// from the channel. The contract cannot read the registry, so nodes apply this function to
    /// every agreement that they read.
    #[must_use]
    pub fn after_removals(mut self, former: &[FormerMember]) -> Agreement {
        for party in &mut self.parties {
            let removed = former.iter().find(|it| it.member.id == party.member);
            party.left_ms = party.left_ms.or(removed.map(|it| it.removed_ms));
        }
        self
    }

    /// Returns the terms under which this agreement shares the requested records.
    fn grants(&self, request: &Asked<'_>, at_ms: u64) -> Result<&Share, Obstacle> {
        let both = self.party(request.owner).and(self.party(request.receiver));
        both.ok_or(Obstacle::NoAgreement)?;
        let share = self.terms.shares.iter().find(|it| it.record_type == request.record_type);
        let share = share.ok_or(Obstacle::NotShared)?;
        let in_force = self.is_in_force(request.owner, request.receiver, at_ms);
        let Some(facts) = request.facts else { return in_force.map(|()| share) };
        let is_retention_over = |retention_ms| facts.recorded_ms + retention_ms <= at_ms;
        match in_force {
            Err(Obstacle::NotSigned | Obstacle::NotYetValid) => in_force.map(|()| share),
            _ if !share.covers(&facts) => Err(Obstacle::OutOfScope),
            Err(Obstacle::Ended) if self.ended_before(request) => Err(Obstacle::Ended),
            _ if self.terms.kept_ms().is_some_and(is_retention_over) => {
                Err(Obstacle::RetentionOver)
            }
            _ => in_force.map(|()| share),
        }
    }

    /// Whether the agreement ended between the two members before the record was filed, and so
    /// never covered it.
    fn ended_before(&self, request: &Asked<'_>) -> bool {
        let leave_times =
            [request.owner, request.receiver].map(|member| self.party(member)?.left_ms);
        let mut end_times =
            leave_times.into_iter().flatten().chain(self.terms.valid_until.map(|it| it.end_ms()));
        request.facts.is_some_and(|facts| end_times.any(|it| it <= facts.recorded_ms))
    }

    /// Returns the agreement's start time between two members; `None` if either member has not
    /// signed, or left before the start.
    fn began_ms(&self, one: &str, other: &str) -> Option<u64> {
        let pair = [self.party(one)?, self.party(other)?];
        let both_signed_ms = pair[0].signed_ms?.max(pair[1].signed_ms?);
        let began_ms = both_signed_ms.max(self.terms.valid_from.start_ms());
        pair.iter()
            .all(|party| party.left_ms.is_none_or(|left_ms| left_ms > began_ms))
            .then_some(began_ms)
    }

    /// Checks that the agreement is in force between two members at `at_ms`.
    ///
    /// # Errors
    /// The [`Obstacle`], if the agreement is not in force.
    pub fn is_in_force(&self, one: &str, other: &str, at_ms: u64) -> Result<(), Obstacle> {
        let pair = self.party(one).zip(self.party(other)).ok_or(Obstacle::NoAgreement)?;
        let either = |predicate: fn(&Party) -> bool| predicate(pair.0) || predicate(pair.1);
        let terms = &self.terms;
        if either(|party| party.signed_ms.is_none()) {
            Err(Obstacle::NotSigned)
        } else if either(|party| party.left_ms.is_some())
            || terms.valid_until.is_some_and(|last_day| last_day.end_ms() <= at_ms)
        {
            Err(Obstacle::Ended)
        } else if at_ms < terms.valid_from.start_ms() {
            Err(Obstacle::NotYetValid)
        } else if either(|party| party.suspended_ms.is_some()) {
            Err(Obstacle::Suspended)
        } else {
            Ok(())
        }
    }
}

impl Share {
    fn covers(&self, facts: &ScopeFacts<'_>) -> bool {
        (self.chapters.is_empty() || self.chapters.contains(&facts.chapter))
            && matches_filter(&self.categories, facts.categories)
            && matches_filter(&self.aeo_types, facts.aeo_types)
            && matches_filter(&self.aeo_roles, facts.aeo_roles)
    }
}

/// Whether `actual` contains an item of `wanted`. An empty `wanted` matches everything.
fn matches_filter<T: PartialEq>(wanted: &[T], actual: &[T]) -> bool {
    wanted.is_empty() || actual.iter().any(|it| wanted.contains(it))
}

#[cfg(test)]
mod tests {
    use alloc::{string::String, vec};

    use super::*;
    use crate::{
        aeo::{DAY_MS, Date},
        agreements::{Purpose, Terms},
    };

    const FIRST_DAY: Date = Date(20_000);
    const LAST_DAY: Date = Date(20_100);

    fn agreement(id: &str, withheld: &[&str]) -> Agreement {
        let party = |member: &str| Party { signed_ms: Some(1), ..Party::new(member.into()) };
        Agreement {
            id: id.into(),
            terms: Terms {
                shares: vec![Share {
                    record_type: RecordType::ControlResult,
                    withheld: withheld.iter().map(|it| String::from(*it)).collect(),
                    chapters: vec![8],
                    categories: Vec::new(),
                    aeo_types: Vec::new(),
                    aeo_roles: Vec::new(),
                }],
                purposes: vec![Purpose::RiskModels],
                valid_from: FIRST_DAY,
                valid_until: Some(LAST_DAY),
                text: None,
                keep_days: None,
                replaces: None,
                onward: None,
                two_persons: None,
            },
            parties: ["br", "uy"].map(party).into(),
        }
    }

    fn granting_agreement_id(agreements: &[Agreement], at_ms: u64) -> Result<&str, Obstacle> {
        let recorded_ms = FIRST_DAY.start_ms();
        let facts = Some(ScopeFacts { chapter: 8, recorded_ms, ..ScopeFacts::default() });
        let record_type = RecordType::ControlResult;
        let request = Asked { owner: "uy", receiver: "br", record_type, facts };
        granted(agreements, &request, at_ms).map(|grant| grant.agreement.id.as_str())
    }

    #[test]
    fn binds_all_needs_active_parties_a_valid_date_and_no_replacement() {
        let now_ms = FIRST_DAY.start_ms();
        let mut trilateral = agreement("a", &[]);
        trilateral.parties.push(Party::new("za".into()));
        assert_eq!(binds_all(&[], &trilateral, now_ms), Err(Obstacle::NotSigned));
        assert_eq!(binds_all(&[], &trilateral, LAST_DAY.end_ms()), Err(Obstacle::Ended));
        trilateral.parties[2].signed_ms = Some(1);
        assert_eq!(binds_all(&[], &trilateral, now_ms), Ok(()));
        assert_eq!(binds_all(&[], &trilateral, now_ms - 1), Err(Obstacle::NotYetValid));

        let mut newer = [agreement("b", &[])];
        newer[0].terms.replaces = Some("a".into());
        assert_eq!(binds_all(&newer, &trilateral, now_ms), Err(Obstacle::Ended));
        newer[0].parties[1].signed_ms = None;
        assert_eq!(binds_all(&newer, &trilateral, now_ms), Ok(()), "a proposal replaces nothing");

        trilateral.parties[2].suspended_ms = Some(2);
        assert_eq!(binds_all(&[], &trilateral, now_ms), Err(Obstacle::Suspended));
        trilateral.parties[0].left_ms = Some(2);
        assert_eq!(binds_all(&[], &trilateral, now_ms), Err(Obstacle::Ended));
    }

    #[test]
    fn an_agreement_needs_two_active_parties_and_a_valid_date() {
        let now_ms = FIRST_DAY.start_ms();
        let obstacle_after = |change: &dyn Fn(&mut Agreement)| {
            let mut changed = agreement("a", &[]);
            change(&mut changed);
            granting_agreement_id(&[changed], now_ms).err()
        };
        assert_eq!(obstacle_after(&|_| {}), None);
        assert_eq!(obstacle_after(&|it| it.parties[0].signed_ms = None), Some(Obstacle::NotSigned));
        assert_eq!(
            obstacle_after(&|it| it.parties[1].suspended_ms = Some(2)),
            Some(Obstacle::Suspended)
        );
        assert_eq!(obstacle_after(&|it| it.parties[0].left_ms = Some(2)), Some(Obstacle::Ended));
        assert_eq!(obstacle_after(&|it| drop(it.parties.remove(0))), Some(Obstacle::NoAgreement));
        assert_eq!(
            obstacle_after(&|it| it.terms.shares[0].chapters = vec![9]),
            Some(Obstacle::OutOfScope)
        );
        assert_eq!(obstacle_after(&|it| it.terms.shares.clear()), Some(Obstacle::NotShared));

        let all = [agreement("a", &[])];
        assert_eq!(granting_agreement_id(&all, now_ms - 1), Err(Obstacle::NotYetValid));
        assert_eq!(granting_agreement_id(&all, LAST_DAY.end_ms() - 1), Ok("a"));
        assert_eq!(granting_agreement_id(&all, LAST_DAY.end_ms()), Err(Obstacle::Ended));

        let mut two_day_retention = agreement("a", &[]);
        two_day_retention.terms.keep_days = Some(2);
        assert_eq!(
            granting_agreement_id(&[two_day_retention.clone()], now_ms + 2 * DAY_MS - 1),
            Ok("a")
        );
        assert_eq!(
            granting_agreement_id(&[two_day_retention.clone()], now_ms + 2 * DAY_MS),
            Err(Obstacle::RetentionOver)
        );
        let mut unlimited_retention = agreement("b", &[]);
        unlimited_retention.parties[0].suspended_ms = Some(2);
        let both = [two_day_retention, unlimited_retention];
        assert_eq!(
            granting_agreement_id(&both, now_ms + 2 * DAY_MS),
            Err(Obstacle::Suspended),
            "the suspended agreement still allows retention"
        );
        let mut both = both;
        both[1].parties[0].left_ms = Some(3);
        assert_eq!(
            granting_agreement_id(&both, now_ms + 2 * DAY_MS),
            Err(Obstacle::RetentionOver),
            "an agreement that ended before the filing allows no retention"
        );
    }

    #[test]
    fn retention_end_matches_the_time_at_which_granted_reports_retention_over() {
        let recorded_ms = FIRST_DAY.start_ms();
        let facts = Some(ScopeFacts { chapter: 8, recorded_ms, ..ScopeFacts::default() });
        let record_type = RecordType::ControlResult;
        let request = Asked { owner: "uy", receiver: "br", record_type, facts };
        for case in 0..2 * 3 * 3 * 16 {
            let mut all = [agreement("a", &[]), agreement("b", &[])];
            all[0].terms.keep_days = [None, Some(1), Some(3)][case / 16 % 3];
            all[1].terms.keep_days = [None, Some(1), Some(3)][case / 48 % 3];
            all[1].terms.replaces = (case & 1 > 0).then(|| "a".into());
            all[1].terms.shares[0].chapters = vec![if case & 2 > 0 { 9 } else { 8 }];
            all[0].parties[0].left_ms = (case & 4 > 0).then_some(recorded_ms + case as u64 / 144);
            all[1].parties[0].suspended_ms = (case & 8 > 0).then_some(2);
            for at_ms in (0..5).map(|day| recorded_ms + day * DAY_MS) {
                assert_eq!(
                    retention_end(&all, &request, at_ms).is_some_and(|it| it <= at_ms),
                    granting_agreement_id(&all, at_ms) == Err(Obstacle::RetentionOver),
                    "case {case} at {at_ms}"
                );
            }
        }
    }

    #[test]
    fn only_agreements_in_force_cover_a_record() {
        let mut all = ["replaced", "wide", "narrow", "suspended"].map(|id| agreement(id, &[]));
        all[2].terms.replaces = Some("replaced".into());
        all[3].parties[0].suspended_ms = Some(2);
        let facts = Some(ScopeFacts { chapter: 8, ..ScopeFacts::default() });
        let record_type = RecordType::ControlResult;
        let request = Asked { owner: "uy", receiver: "br", record_type, facts };
        let ids = |at_ms| -> Vec<&str> {
            covering(&all, &request, at_ms).iter().map(|it| it.agreement.id.as_str()).collect()
        };
        assert_eq!(ids(FIRST_DAY.start_ms()), ["wide", "narrow"]);
        assert_eq!(ids(LAST_DAY.end_ms()), [""; 0]);
    }

    #[test]
    fn a_share_covers_operator_details_by_aeo_type_and_role() {
        let share = Share {
            record_type: RecordType::Aeo,
            withheld: Vec::new(),
            chapters: Vec::new(),
            categories: Vec::new(),
            aeo_types: vec![AeoType::S],
            aeo_roles: vec![SupplyChainRole::Importer, SupplyChainRole::Exporter],
        };
        let covers = |aeo_types, aeo_roles| {
            share.covers(&ScopeFacts { aeo_types, aeo_roles, ..ScopeFacts::default() })
        };
        let exporter = [SupplyChainRole::Exporter];
        let broker = [SupplyChainRole::Broker];
        assert!(covers(&[AeoType::C, AeoType::S], &exporter));
        assert!(!covers(&[AeoType::C], &exporter) && !covers(&[AeoType::S], &broker));
        assert!(!covers(&[], &[]), "an operator without an authorization is not covered");
    }

    #[test]
    fn the_most_permissive_agreement_applies_unless_it_is_replaced() {
        let now_ms = FIRST_DAY.start_ms();
        let mut all = [agreement("a", &["/x", "/y"]), agreement("b", &[]), agreement("c", &["/x"])];
        assert_eq!(granting_agreement_id(&all, now_ms), Ok("b"));
        all[2].terms.replaces = Some("b".into());
        assert_eq!(granting_agreement_id(&all, now_ms), Ok("c"));
        all[2].terms.valid_from = Date(FIRST_DAY.0 + 1);
        assert_eq!(
            granting_agreement_id(&all, now_ms),
            Ok("b"),
            "the replacement is not yet valid"
        );
        all[2].terms.valid_from = FIRST_DAY;
        all[2].parties[0].suspended_ms = Some(3);
        assert_eq!(granting_agreement_id(&all, now_ms), Ok("a"), "suspending c does not restore b");
        all[2].parties[0] = Party { left_ms: Some(2), ..all[2].parties[0].clone() };
        all[2].parties[1].signed_ms = Some(3);
        assert_eq!(
            granting_agreement_id(&all, now_ms),
            Ok("b"),
            "c never began: a party left before the other signed"
        );
    }
}
