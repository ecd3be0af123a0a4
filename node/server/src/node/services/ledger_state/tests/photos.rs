//! The agreements under which a control result's photos are shared.

use precinto_protocol::{
    agreements::{Share, Terms},
    records::{Notarize, Version, control},
};
use precinto_records::{Facts, Schema};

use super::channel::{
    Channel, DETAILS, OWNER, RECEIVER, RESULT, control_result, granted, record, sharing,
};
use crate::node::services::ledger_state::shares_photos;

/// Returns a channel with result 1, whose schema has photos.
fn with_result() -> (Channel, Version<Facts>) {
    let mut channel = Channel::new();
    let schema = Schema::find_by_name("control-result/2").unwrap().hash();
    let result = Notarize { schema, ..control_result(1, 1) };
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
    // The first agreement applies, with the photos of the second.
    assert_eq!(channel.decision(&result), granted("a"));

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
    assert_eq!(channel.decision(&result), granted("a /author"));
    assert_eq!(channel.grants(&result), ["a /author /photos", "b /author /notes"]);
}
