//! A helper that changes one authorization on given days, and describes what each call recorded.

use minicbor::Encode;
use precinto_contract::testing::{Failure, MockLedger};
use precinto_protocol::{
    aeo::{Action, Amend, ChangeStatus, Date, Terms, Transition, schedule::Guard},
    cbor,
};

use super::{certify, change, date, native, officer, operator, terms};

const NUMBER: &str = "UY-1";

/// One line for each event of a call.
pub(super) type Lines = Result<Vec<String>, Failure>;

/// An authorization from 2025-03-01 to 2028-02-29, on a native ledger whose clock stands still at
/// the start of a day. Effective times can therefore equal ledger time exactly.
pub(super) struct Diary {
    ledger: MockLedger,
    /// The guard of the next call only.
    guard: Guard,
}

impl Diary {
    pub(super) fn new(today: &str) -> Diary {
        let mut ledger = native();
        ledger.call(&officer("uy-dna"), "certify", &certify(operator(1), NUMBER)).expect("granted");
        ledger.time_ms = date(today).start_ms();
        Diary { ledger, guard: Guard::default() }
    }

    pub(super) fn on(&mut self, today: &str) -> &mut Diary {
        self.ledger.time_ms = date(today).start_ms();
        self
    }

    pub(super) fn guarded(&mut self, set: impl FnOnce(&mut Guard)) -> &mut Diary {
        set(&mut self.guard);
        self
    }

    /// Changes the status from the start of `day`.
    pub(super) fn change(&mut self, method: &str, day: &str) -> Lines {
        let effective_ms = Some(date(day).start_ms());
        let args = ChangeStatus { effective_ms, ..change(&self.ledger, operator(1), NUMBER) };
        self.call(method, &args)
    }

    /// Amends from the start of `day`, or without a stated time.
    pub(super) fn amend(&mut self, day: Option<&str>, terms: Terms) -> Lines {
        let effective_ms = day.map(|day| date(day).start_ms());
        let args = Amend { operator: operator(1), number: NUMBER.into(), effective_ms, terms };
        self.call("amend", &args)
    }

    pub(super) fn renew(&mut self, first_day: &str, terms: Terms) -> Lines {
        self.guarded(|it| it.renews_from = Some(date(first_day))).amend(None, terms)
    }

    pub(super) fn correct(&mut self, first_day: &str, terms: Terms) -> Lines {
        self.guarded(|it| it.corrected_from = Some(date(first_day))).amend(None, terms)
    }

    fn call(&mut self, method: &str, args: &impl Encode<()>) -> Lines {
        let now_ms = self.ledger.time_ms;
        let guard = std::mem::take(&mut self.guard);
        let result = self.ledger.call(&officer("uy-dna"), method, &(args, guard));
        self.ledger.time_ms = now_ms;
        result?;
        Ok(self.ledger.events().iter().map(|(topic, payload)| line(topic, payload)).collect())
    }
}

/// Describes a transition by its effective day and its action, or by its new terms.
fn line(topic: &str, payload: &[u8]) -> String {
    if topic == "aeo.proposed" {
        return "proposed".into();
    }
    let Transition { action, effective_ms, authorization, .. } =
        cbor::decode(payload).expect("a transition");
    let day = Date::of_ms(effective_ms);
    assert_eq!(effective_ms, day.start_ms());
    if action != Action::Amend {
        return format!("{day}: {}", action.name());
    }
    let terms = authorization.terms;
    let last = terms.valid_until.expect("a last day");
    let consent = if terms.consent { "" } else { ", no consent" };
    let record = if terms.record.is_some() { "" } else { ", no record" };
    format!("{day}: {} to {last}{consent}{record}", authorization.valid_from)
}

pub(super) fn until(last: &str) -> Terms {
    Terms { valid_until: Some(date(last)), ..terms() }
}

pub(super) fn no_consent(terms: Terms) -> Terms {
    Terms { consent: false, ..terms }
}

pub(super) fn no_record(terms: Terms) -> Terms {
    Terms { record: None, ..terms }
}
