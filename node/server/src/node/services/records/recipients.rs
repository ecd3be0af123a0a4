//! Determines whether a holder of a record received specific fields of one version.
//!
//! A node stores only its last delivery to each holder. It infers earlier deliveries from the
//! agreements, so it cannot be certain about them.

use std::ops::Range;

use precinto_ports::Holder;
use precinto_protocol::agreements::{Agreement, RecordRef};

/// Selected fields in one version of a record that this member owns.
pub(super) struct Fields<'a> {
    pub(super) record: &'a RecordRef,
    pub(super) version: u32,
    /// The period in which the version was current: from its filing to its replacement, in ledger
    /// time.
    pub(super) current_period_ms: Range<u64>,
    /// JSON pointers to the fields.
    pub(super) pointers: &'a [String],
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Received {
    No,
    Possibly,
    Yes,
}

impl Fields<'_> {
    /// Determines whether `holder` received any of the fields. `delivered_version` is the number of
    /// the version that the holder last received, if that is known.
    pub(super) fn received(
        &self,
        agreements: &[Agreement],
        holder: &Holder,
        delivered_version: Option<u32>,
    ) -> Received {
        let shares_any_field = |agreement: &&Agreement| {
            let mut shares = agreement
                .terms
                .shares
                .iter()
                .filter(|share| share.record_type == self.record.record_type);
            shares.any(|share| self.pointers.iter().any(|pointer| !share.withholds(pointer)))
        };
        let mut sharing_agreements = agreements.iter().filter(shares_any_field);
        if delivered_version == Some(self.version)
            && sharing_agreements.clone().any(|it| it.id == holder.agreement)
        {
            return Received::Yes;
        }
        // After an order to erase the replaced versions, this node can no longer read those
        // versions. They might have had the same values in these fields, so a delivery of any
        // earlier version counts too.
        let has_erasure_order = holder.replaced_erasure.is_some();
        if !has_erasure_order && delivered_version.is_some_and(|it| it < self.version) {
            return Received::No;
        }
        let from_ms = if has_erasure_order { 0 } else { self.current_period_ms.start };
        let pair = [&*self.record.owner, &holder.member];
        match sharing_agreements
            .any(|it| overlaps_period(agreements, it, pair, from_ms..self.current_period_ms.end))
        {
            true => Received::Possibly,
            false => Received::No,
        }
    }
}

/// Whether the agreement between the members in `pair` overlaps `period`: it began before the
/// period ended, and had not ended when the period began.
fn overlaps_period(
    agreements: &[Agreement],
    agreement: &Agreement,
    pair: [&str; 2],
    period: Range<u64>,
) -> bool {
    let began_ms = |agreement: &Agreement| {
        let [one, other] = pair.map(|member| agreement.party(member)?.signed_ms);
        Some(one?.max(other?).max(agreement.terms.valid_from.start_ms()))
    };
    let successors =
        agreements.iter().filter(|it| it.terms.replaces.as_ref() == Some(&agreement.id));
    let departure_times = pair.into_iter().filter_map(|it| agreement.party(it)?.left_ms);
    let expiry = agreement.terms.valid_until.map(|it| it.end_ms());
    let mut ends = departure_times.chain(expiry).chain(successors.filter_map(began_ms));
    began_ms(agreement).is_some_and(|it| it < period.end) && ends.all(|it| it > period.start)
}

#[cfg(test)]
mod tests {
    use precinto_ports::ReplacedErasure;
    use precinto_protocol::{
        aeo::Date,
        agreements::{Party, Share, Terms},
        commitment::RecordType::ControlResult,
        records::RecordId,
    };

    use super::*;

    fn agreement(id: &str, signed_ms: u64, withheld: &[&str], replaces: Option<&str>) -> Agreement {
        let share = Share {
            record_type: ControlResult,
            withheld: withheld.iter().map(|it| (*it).into()).collect(),
            chapters: vec![],
            categories: vec![],
            aeo_types: vec![],
            aeo_roles: vec![],
        };
        let terms = Terms {
            shares: vec![share],
            purposes: vec![],
            valid_from: Date(0),
            valid_until: None,
            text: None,
            keep_days: None,
            replaces: replaces.map(Into::into),
            onward: None,
            two_persons: None,
        };
        let party =
            |member: &str| Party { signed_ms: Some(signed_ms), ..Party::new(member.into()) };
        Agreement { id: id.into(), terms, parties: ["br", "uy"].map(party).into() }
    }

    #[test]
    fn received_fields_are_inferred_from_the_last_delivery_and_the_agreements() {
        let agreements = [
            agreement("whole", 10, &[], None),
            agreement("part", 20, &["/operators"], Some("whole")),
        ];
        let record =
            RecordRef { owner: "uy".into(), record_type: ControlResult, id: RecordId([1; 16]) };
        let erasure = ReplacedErasure { before: 2, ordered_ms: 40, destroyed_ms: None };
        let hidden = "/operators/0/value";
        let shown = "/author/remarks";
        // The holder last received version 2, under the agreement that withholds the operators.
        for (version, current_period_ms, pointer, replaced_erasure, expected) in [
            (2, 25..u64::MAX, shown, None, Received::Yes),
            (2, 25..u64::MAX, hidden, None, Received::No),
            (2, 25..u64::MAX, hidden, Some(erasure), Received::Possibly),
            (2, 15..u64::MAX, hidden, None, Received::Possibly),
            (3, 35..u64::MAX, shown, None, Received::No),
            (1, 5..8, shown, None, Received::No),
            (1, 5..25, hidden, None, Received::Possibly),
        ] {
            let holder = Holder {
                member: "br".into(),
                node: 2,
                agreement: "part".into(),
                delivered_ms: 30,
                verified: true,
                destroyed_ms: None,
                replaced_erasure,
                readers: vec![],
                possible_copies: vec![],
                missing_reports: 0,
            };
            let fields =
                Fields { record: &record, version, current_period_ms, pointers: &[pointer.into()] };
            assert_eq!(
                fields.received(&agreements, &holder, Some(2)),
                expected,
                "{version} {pointer}"
            );
        }
    }
}
