//! Notarized access reports and their periods.

use precinto_protocol::{
    agreements::{CONTRACT, Reading, reading::PERIOD_MS},
    governance::{Change, Proposal, ProposalStatus, Propose, Subject},
    hash::Hash,
    registry::{
        RegistryKey,
        parameter::{MAX_EXPIRY_MS, READING_PERIOD_MS},
    },
};

use super::channel::{Channel, OWNER, RECEIVER};

fn with_period(period_ms: u64) -> Channel {
    let mut channel = Channel::without_contracts();
    channel.put(RegistryKey::parameter(READING_PERIOD_MS).unwrap(), &period_ms);
    channel
}

/// Returns an enacted proposal that changed the period from `before` to 7 ms.
fn period_change(before: Option<&str>, closed_ms: u64) -> Proposal {
    let change = Change {
        subject: Subject::Parameter,
        name: READING_PERIOD_MS.into(),
        before: before.map(Into::into),
        after: Some("7".into()),
    };
    let terms = Propose {
        actions: Vec::new(),
        reason: String::new(),
        expires_ms: 0,
        not_before_ms: 0,
        not_before_height: 0,
    };
    Proposal {
        id: 0,
        proposer: OWNER.into(),
        created_ms: 0,
        terms,
        changes: vec![change],
        status: ProposalStatus::Enacted,
        electorate: Vec::new(),
        needed: 1,
        ballots: Vec::new(),
        installs: Vec::new(),
        closed_ms: Some(closed_ms),
        failure: None,
    }
}

/// Whether a period ends at `until_ms`, in a channel whose period is 7 ms after these proposals.
fn ends_period(proposals: &[Proposal], until_ms: u64) -> bool {
    let mut channel = with_period(7);
    for (proposal, id) in proposals.iter().zip(1..) {
        channel.put(RegistryKey::proposal(id), &Proposal { id, ..proposal.clone() });
        channel.put(RegistryKey::proposal_count(), &id);
    }
    channel.state().ends_report_period(until_ms).unwrap()
}

#[test]
fn each_node_has_its_own_reports() {
    let mut channel = Channel::new();
    let mut expected = Vec::new();
    for day in [-90, -80] {
        let report = Reading { node: 2, until_ms: channel.ms(day - 1), root: Hash([7; 32]) };
        let transaction = channel.on(day).call(CONTRACT, RECEIVER, "reading", &report);
        expected.push(Some((report, channel.ms(day), transaction.0)));
    }
    expected.push(None);
    let state = channel.state();
    let counts =
        [(RECEIVER, 2), (RECEIVER, 3), (OWNER, 2)].map(|it| state.report_count(it).unwrap());
    assert_eq!(counts, [Some(2), Some(0), Some(0)]);
    let report = |index| {
        let found = state.notarized_report((RECEIVER, 2), index).unwrap();
        found.map(|(report, entry)| (report, entry.time_ms, entry.transaction))
    };
    assert_eq!(expected, [0, 1, 2].map(report));
}

#[test]
fn a_channel_without_agreements_has_no_reports() {
    let state = Channel::without_contracts().state();
    assert_eq!(state.report_count((RECEIVER, 2)), Ok(None));
    assert_eq!(state.notarized_report((RECEIVER, 2), 0), Ok(None));
}

#[test]
fn the_period_is_an_hour_unless_a_positive_parameter_sets_it() {
    assert_eq!(Channel::without_contracts().state().report_period_ms(), Ok(3_600_000));
    assert_eq!(with_period(0).state().report_period_ms(), Ok(3_600_000));
    assert_eq!(with_period(7).state().report_period_ms(), Ok(7));
}

#[test]
fn a_period_ends_at_each_multiple_of_its_length() {
    assert_eq!([13, 14, 15].map(|it| ends_period(&[], it)), [false, true, false]);
}

#[test]
fn an_earlier_length_applies_until_it_was_replaced() {
    let proposals = [period_change(Some("10"), 100), period_change(Some("13"), 200)];
    let ends = [90, 95, 100, 110, 195, 208].map(|it| ends_period(&proposals, it));
    assert_eq!(ends, [true, false, true, false, true, false]);
}

#[test]
fn an_earlier_length_that_was_unset_or_zero_was_an_hour() {
    for before in [None, Some("0")] {
        let proposals = [period_change(before, 2 * PERIOD_MS)];
        let ends = [PERIOD_MS, PERIOD_MS + 1].map(|it| ends_period(&proposals, it));
        assert_eq!(ends, [true, false], "{before:?}");
    }
}

#[test]
fn only_an_enacted_change_of_the_period_counts() {
    let edits: [fn(&mut Proposal); 3] = [
        |it| it.status = ProposalStatus::Rejected,
        |it| it.changes[0].subject = Subject::Contract,
        |it| it.changes[0].name = MAX_EXPIRY_MS.into(),
    ];
    for (index, edit) in edits.into_iter().enumerate() {
        let mut proposal = period_change(Some("10"), 100);
        edit(&mut proposal);
        assert!(!ends_period(&[proposal], 90), "edit {index}");
    }
}
