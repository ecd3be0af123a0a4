//! The partner's authorization, which the tests write directly.

use super::*;

impl World {
    /// Records the partner's authorization, to which all details belong.
    pub(in super::super) fn authorize(&mut self, consent: bool) {
        self.change_authorization(|it| it.terms.consent = consent);
    }

    /// Records a new state of that authorization, which differs from an endless one by `change`.
    pub(in super::super) fn change_authorization(
        &mut self,
        change: impl FnOnce(&mut Authorization),
    ) {
        let operator = Hash([3; 32]);
        let terms = aeo::Terms {
            types: vec![AeoType::S],
            roles: Vec::new(),
            valid_until: None,
            consent: true,
            identifier: None,
            record: None,
        };
        let mut authorization = Authorization {
            operator,
            member: PARTNER.into(),
            number: "1".into(),
            valid_from: Date(0),
            terms,
            status: AeoStatus::Valid,
            effective_ms: 0,
            recorded_ms: self.time_ms.unwrap_or(0),
            terms_ms: 0,
        };
        change(&mut authorization);
        let member = PARTNER.as_bytes();
        let by_number = key(aeo::CONTRACT, &[aeo::NUMBER, member, b"1"]);
        let by_operator =
            key(aeo::CONTRACT, &[aeo::AUTHORIZATION, operator.as_bytes(), member, b"1"]);
        let writes =
            vec![(by_number, cbor::encode(&operator)), (by_operator, cbor::encode(&authorization))];
        let time_ms = authorization.recorded_ms;
        let transition = aeo::Transition {
            action: aeo::Action::Amend,
            effective_ms: authorization.effective_ms,
            class: None,
            reference: String::new(),
            proposed_by: None,
            by: aeo::Person::of(&signer(PARTNER, &[])),
            authorization,
        };
        let entry = cbor::encode(&RecordLogEntry {
            height: self.height,
            index: 0,
            time_ms,
            transaction: Hash::ZERO,
            member: PARTNER.into(),
            payload: cbor::encode(&transition),
        });
        let history = key(aeo::CONTRACT, &[aeo::HISTORY, operator.as_bytes(), member, b"1"]);
        let append = self.append(history, entry);
        self.commit(writes, Some(append), None);
    }
}
