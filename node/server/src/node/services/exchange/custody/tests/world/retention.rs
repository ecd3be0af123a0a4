//! The calls about retention periods, which the real contract executes.

use minicbor::Encode;
use precinto_protocol::{
    agreements::retention::{
        CUTOFF, DECLARED, DECLARED_EVER, EXPIRE, Expire, HOLD, RETENTION, SET_HOLD, SET_PERIOD,
        SetHold, SetPeriod, VALIDITY, WAITING_MS, cutoff_month,
    },
    identity::Role,
};

use super::*;

/// The roles that distinguish two supervisors.
const SUPERVISORS: [&[Role]; 2] = [&[Role::Supervisor], &[Role::Supervisor, Role::Officer]];

impl World {
    /// Executes a call in a block of its own. Returns the code of a rejection.
    pub(in super::super) fn call(
        &mut self,
        (member, roles): (&str, &[Role]),
        method: &str,
        args: &impl Encode<()>,
    ) -> Result<(), String> {
        self.contract.time_ms = self.now_ms();
        self.contract.call(&[signer(member, roles)], method, args).map_err(|it| it.code)?;
        let events = self.contract.events().iter().cloned();
        let events = Vec::from_iter(events.map(|it| event(agreements::CONTRACT, &it.0, it.1)));
        let mut writes = Vec::new();
        for kind in [DECLARED, DECLARED_EVER, HOLD, RETENTION, CUTOFF, VALIDITY] {
            let prefix = precinto_contract::Key::new(kind);
            for item in self.contract.host().state_scan(prefix.as_bytes(), &[], u32::MAX).unwrap() {
                let key = StateKey::from_suffix(contract_id(agreements::CONTRACT), &item.key);
                writes.push((key.unwrap().into_bytes(), item.value));
            }
        }
        self.commit(writes, None, events);
        Ok(())
    }

    /// Has both supervisors of a member set a period.
    pub(in super::super) fn set_period(&mut self, owner: &str, period: SetPeriod) {
        for roles in SUPERVISORS {
            self.call((owner, roles), SET_PERIOD, &period).unwrap();
        }
    }

    /// Sets a period of twelve months, and waits until it starts.
    pub(in super::super) fn keep_for_a_year(&mut self, owner: &str, record_type: RecordType) {
        self.set_period(owner, SetPeriod { record_type, months: Some(12) });
        self.time_ms = Some(self.now_ms() + WAITING_MS);
    }

    /// Raises the cutoff of a period of twelve months as far as the ledger's time allows.
    pub(in super::super) fn expire(&mut self, owner: &str, record_type: RecordType) -> Month {
        let month = cutoff_month(12, self.now_ms());
        self.call((owner, &[Role::Node]), EXPIRE, &Expire { record_type, month }).unwrap();
        month
    }

    pub(in super::super) fn hold(&mut self, version: &Version<Facts>, is_held: bool) {
        let hold = SetHold { record_type: type_of(version), id: version.id, is_held };
        self.call((&version.member, SUPERVISORS[0]), SET_HOLD, &hold).unwrap();
    }

    /// Records a node's declaration of a cutoff.
    pub(in super::super) fn declare_cutoff(
        &mut self,
        (owner, record_type, cutoff): (&str, RecordType, Month),
        (holder, node): (&str, NodeId),
    ) {
        let declaration = ExpiryDeclaration {
            owner: owner.into(),
            record_type,
            cutoff,
            holder: holder.into(),
            node,
            declared_ms: 0,
        };
        self.call((holder, &[Role::Node]), DECLARE, &declaration).unwrap();
    }

    /// Finishes the due sweeps, and returns the number of their steps.
    pub(in super::super) fn sweep(&self) -> usize {
        let custody = self.custody();
        let mut step_count = 0;
        for sweep in custody.due_sweeps().unwrap() {
            let mut next = Some(sweep);
            while let Some(sweep) = next {
                next = custody.continue_sweep(sweep).unwrap();
                step_count += 1;
            }
        }
        step_count
    }
}
