//! The agreements under which a control result's photos are shared.

use precinto_protocol::{
    agreements::{Share, Terms},
    records::{Notarize, Version, control},
};
use precinto_records::{Facts, Schema};

use super::channel::{
    Channel, DETAILS, OWNER, RECEIVER, RESULT, control_result, describe, granted, record, sharing,
};
use crate::node::services::ledger_state::{can_have_photos, shares_photos};

/// Returns a channel with result 1, whose schema has photos.
fn with_result() -> (Channel, Version<Facts>) {
    let mut channel = Channel::new();
    let result = Notarize { schema: Schema::newest(RESULT).hash(), ..control_result(1, 1) };
    channel.call(control::CONTRACT, OWNER, "notarize", &result);
    let result = channel.newest(&record(OWNER, RESULT, 1));
    (channel, result)
}

/// Returns whether each grant of a result includes its photos.
fn photos_by_grant(channel: &mut Channel, result: &Version<Facts>) -> Vec<bool> {
    let state = channel.state();
    let signed = state.agreements(OWNER).unwrap();
    let grants = state.grants(signed.for_version(result), RECEIVER, RESULT, result).unwrap();
    grants.iter().map(shares_photos).collect()
}

#[test]
fn only_control_results_of_a_later_schema_can_have_photos() {
    let (mut channel, result) = with_result();
    assert!(can_have_photos(&result));
    assert!(!can_have_photos(&channel.file_result(OWNER, 2)));
    assert!(!can_have_photos(&channel.file_details(1)));
}

#[test]
fn photos_are_withheld_unless_the_agreement_shares_them() {
    for (withheld, grant, has_photos) in [
        (&[][..], "a /photos", false),
        (&["/author"], "a /author /photos", false),
        (&[Share::PHOTOS], "a /photos", false),
        (&["/*"], "a /*", false),
        (&[Share::WITH_PHOTOS], "a", true),
        (&[Share::WITH_PHOTOS, "/author"], "a /author", true),
        (&[Share::WITH_PHOTOS, Share::PHOTOS], "a /photos", false),
    ] {
        let (mut channel, result) = with_result();
        channel.agree("a", sharing(RESULT, withheld));
        assert_eq!(channel.decision(&result), granted(grant), "{withheld:?}");
        assert_eq!(photos_by_grant(&mut channel, &result), [has_photos], "{withheld:?}");
    }
}

#[test]
fn a_record_without_photos_loses_only_the_listed_fields() {
    let (mut channel, result) = with_result();
    let both = [sharing(DETAILS, &["/contact"]).shares, sharing(RESULT, &["/author"]).shares];
    channel.agree("a", Terms { shares: both.concat(), ..sharing(RESULT, &[]) });
    channel.agree("b", sharing(RESULT, &[Share::WITH_PHOTOS]));
    let old_result = channel.file_result(OWNER, 2);
    let details = channel.file_details(1);
    assert_eq!(channel.grants(&result), ["a /author /photos", "b"]);
    assert_eq!(channel.grants(&old_result), ["a /author", "b"]);
    assert_eq!(channel.grants(&details), ["a /contact"]);
}

#[test]
fn photos_are_shared_only_while_their_agreement_is_in_force() {
    let (mut channel, result) = with_result();
    channel.agree("a", sharing(RESULT, &[]));
    channel.propose("b", &[RECEIVER], sharing(RESULT, &[Share::WITH_PHOTOS]));
    assert_eq!(photos_by_grant(&mut channel, &result), [false]);

    channel.change(RECEIVER, "sign", "b");
    assert_eq!(photos_by_grant(&mut channel, &result), [false, true]);
    assert_eq!(channel.decision(&result), granted("b"));

    channel.change(OWNER, "suspend", "b");
    assert_eq!(channel.decision(&result), granted("a /photos"));

    channel.change(OWNER, "resume", "b");
    channel.agree("c", Terms { replaces: Some("b".into()), ..sharing(RESULT, &[]) });
    assert_eq!(channel.grants(&result), ["a /photos", "c /photos"]);
}

#[test]
fn adding_photos_to_the_agreements_releases_no_other_field() {
    let (mut channel, result) = with_result();
    channel.agree("a", sharing(RESULT, &["/author", Share::PHOTOS]));
    channel.agree("b", sharing(RESULT, &[Share::WITH_PHOTOS, "/author", "/notes"]));
    let state = channel.state();
    let signed = state.agreements(OWNER).unwrap();
    let grants = state.grants(signed.with_photos(), RECEIVER, RESULT, &result).unwrap();
    assert_eq!(Vec::from_iter(grants.iter().map(describe)), ["a /author", "b /author /notes"]);
    assert_eq!(signed[0].terms.shares[0].withheld, ["/author", Share::PHOTOS]);
}
