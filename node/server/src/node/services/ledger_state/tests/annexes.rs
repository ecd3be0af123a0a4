//! The agreements under which the fields of a later schema are shared.

use precinto_protocol::{
    agreements::{
        self, Change, Propose, Share, Terms,
        annex::{Annex, Clause, ProposeWithAnnex, SignWithAnnex},
    },
    records::{Notarize, Version, control},
};
use precinto_records::{Facts, Record, Schema};

use super::channel::{Channel, OWNER, RECEIVER, RESULT, control_result, granted, record, sharing};
use crate::node::services::records::unaccepted;

const UNACCEPTED: &str = "/vehicles /vessels /seal_numbers /transport_documents /named_operators";

/// Returns a channel with result 1, whose schema has vehicles, and the agreement `old`.
fn with_result() -> (Channel, Version<Facts>) {
    let mut channel = Channel::new();
    let result = Notarize { schema: Schema::newest(RESULT).hash(), ..control_result(1, 1) };
    channel.call(control::CONTRACT, OWNER, "notarize", &result);
    channel.agree("old", sharing(RESULT, &[Share::WITH_PHOTOS]));
    let result = channel.newest(&record(OWNER, RESULT, 1));
    (channel, result)
}

fn annex(id: &str) -> Annex {
    Annex { id: id.into(), clauses: vec![Clause::schema("control-result/3".into())] }
}

fn propose_with_annex(channel: &mut Channel, id: &str, terms: Terms) {
    let proposal = Propose { id: id.into(), parties: vec![OWNER.into(), RECEIVER.into()], terms };
    let args = ProposeWithAnnex { proposal, clauses: annex(id).clauses };
    channel.call(agreements::CONTRACT, OWNER, "propose", &args);
}

fn sign_with_annex(channel: &mut Channel, id: &str) {
    let args = SignWithAnnex { change: Change { id: id.into() }, annex: annex(id).digest() };
    channel.call(agreements::CONTRACT, RECEIVER, "sign", &args);
}

#[test]
fn new_fields_are_shared_only_while_an_agreement_with_an_annex_is_in_force() {
    let (mut channel, result) = with_result();
    let without_fields = granted(&format!("old {UNACCEPTED}"));
    propose_with_annex(&mut channel, "trucks", sharing(RESULT, &["/operators"]));
    assert_eq!(channel.decision(&result), without_fields);
    sign_with_annex(&mut channel, "trucks");
    assert_eq!(channel.decision(&result), granted("old /named_operators"));
    channel.change(RECEIVER, "suspend", "trucks");
    assert_eq!(channel.decision(&result), without_fields);
    let earlier_result = channel.file_result(OWNER, 2);
    assert_eq!(channel.decision(&earlier_result), granted("old"));
}

#[test]
fn filing_warns_until_each_covering_partner_has_signed_an_annex() {
    let (mut channel, _) = with_result();
    let example = Schema::newest(RESULT).example;
    let with_seal = example.replacen('{', r#"{"seal_numbers": ["1"],"#, 1);
    let warning = |channel: &mut Channel, schema, text| {
        let record = Record::from_stored(Schema::find_by_name(schema).unwrap().hash(), text);
        let signed = channel.state().agreements(OWNER).unwrap();
        let warning = unaccepted::warning(&signed, OWNER, &record.unwrap());
        warning.map(|it| (it.pointer, it.hint.contains(&format!(": {RECEIVER}."))))
    };
    propose_with_annex(&mut channel, "trucks", sharing(RESULT, &[]));
    let expected = Some(("/seal_numbers".into(), true));
    assert_eq!(warning(&mut channel, "control-result/3", &with_seal), expected);
    assert_eq!(warning(&mut channel, "control-result/3", example), Some((String::new(), true)));
    assert_eq!(warning(&mut channel, "control-result/2", example), None);
    sign_with_annex(&mut channel, "trucks");
    assert_eq!(warning(&mut channel, "control-result/3", &with_seal), None);
}

#[test]
fn new_fields_are_kept_only_as_long_as_their_own_agreement_permits() {
    let (mut channel, result) = with_result();
    let terms = Terms { keep_days: Some(3000), ..sharing(RESULT, &["/author"]) };
    propose_with_annex(&mut channel, "trucks", terms);
    sign_with_annex(&mut channel, "trucks");
    let state = channel.state();
    let signed = state.agreements(RECEIVER).unwrap();
    let grant = state.grant(&signed, RECEIVER, RESULT, &result).unwrap().unwrap();
    assert_eq!((&*grant.agreement.id, grant.agreement.terms.keep_days), ("old", Some(3000)));
    assert!(grant.share.withheld.is_empty());
}
