//! The contract `aeo` behind the fake node, on a ledger whose time a test sets. Until a test calls
//! [`start`], the fake node responds without the contract.

use std::{cell::RefCell, collections::BTreeSet};

use minicbor::{Encode, Encoder, encode};
use precinto_contract::{
    Host, Key,
    testing::{MockLedger, signer},
};
use precinto_ports::{NodeError, OfficerCall, QueryAnswer, QueryCall};
use precinto_protocol::{
    aeo::{
        ALIAS, AcceptMra, AeoType, Date, Decide, MRA, MraTerms, ProposeMra, ReasonClass,
        SupplyChainRole,
        query::{HistoryQuery, ListFilter, ListPage, ListQuery, PendingPage, PendingQuery},
        standing::Recorded,
        withholding::{ChangeWithholding, RecordedWithholding, WITHHOLDINGS},
    },
    cbor,
    hash::Hash,
    identity::Role,
    outcome::Outcome,
    state::RecordLogEntry,
    statement::OnBehalf,
};
use precinto_register::Register;

const UY: &str = "uy-dna";

thread_local! {
    /// A test and the requests that it sends share one thread.
    static LEDGER: RefCell<Option<MockLedger>> = const { RefCell::new(None) };
}

/// Arguments that are encoded already.
struct Raw<'a>(&'a [u8]);

impl<C> Encode<C> for Raw<'_> {
    fn encode<W: encode::Write>(
        &self,
        e: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        e.writer_mut().write_all(self.0).map_err(encode::Error::write)
    }
}

/// Runs `work` on the ledger, if a test has started one.
pub(crate) fn with<T>(work: impl FnOnce(&mut MockLedger) -> T) -> Option<T> {
    LEDGER.with_borrow_mut(|it| it.as_mut().map(work))
}

/// Starts a ledger on 1 January 2026, with the arrangement `south` between Brazil and Uruguay,
/// which needs consent.
pub(crate) fn start() {
    let mut ledger = MockLedger::native::<aeo::Aeo>();
    let terms = MraTerms {
        parties: vec!["br-rfb".into(), UY.into()],
        types: vec![AeoType::S],
        roles: vec![SupplyChainRole::Exporter],
        needs_consent: true,
        valid_from: Date::parse("2020-01-01").unwrap(),
        valid_until: None,
        activations: Vec::new(),
        text: None,
    };
    let supervisor = |member| [signer(member, &[Role::Supervisor])];
    ledger.call(&supervisor(UY), "propose-mra", &ProposeMra { id: "south".into(), terms }).unwrap();
    ledger.call(&supervisor("br-rfb"), "accept-mra", &AcceptMra { id: "south".into() }).unwrap();
    LEDGER.set(Some(ledger));
}

/// Sets the ledger's time to noon of a day.
pub(crate) fn advance_to(day: Date) {
    with(|it| it.time_ms = day.start_ms() + 12 * 3_600_000);
}

/// Executes a call of an officer of a member.
pub(crate) fn call(member: &str, call: &OfficerCall) -> Option<Outcome> {
    call_as(member, None, call)
}

/// Like [`call`], for an officer for whom the member's node signs.
pub(crate) fn call_as(
    member: &str,
    officer: Option<OnBehalf>,
    call: &OfficerCall,
) -> Option<Outcome> {
    let mut author = signer(member, &[Role::Officer]);
    author.pseudonym = officer.map(|it| it.pseudonym);
    with(|it| match it.call(&[author], &call.method, &Raw(&call.args)) {
        Ok(_) => Outcome::Committed,
        Err(failure) => Outcome::Rejected { code: failure.code },
    })
}

pub(crate) fn query(call: &QueryCall) -> Option<Result<QueryAnswer, NodeError>> {
    with(|it| match it.query(&call.method, &Raw(&call.args)) {
        Ok(result) => Ok(QueryAnswer { result, height: it.height(), time_ms: it.time_ms }),
        Err(failure) => Err(NodeError::new(&failure.code, failure.message)),
    })
}

/// Has a supervisor approve all of Uruguay's proposals that have not expired.
pub(crate) fn approve_all() {
    with(|ledger| {
        let query = PendingQuery { member: UY.into(), after: Vec::new(), limit: 100 };
        let page: PendingPage = cbor::decode(&ledger.query("pending", &query).unwrap()).unwrap();
        let now_ms = ledger.time_ms;
        for it in page.items.into_iter().filter(|it| it.expires_ms > now_ms) {
            let decision = Decide { number: it.number, proposal: it.proposal };
            ledger.call(&[signer(UY, &[Role::Supervisor])], "approve", &decision).unwrap();
        }
    });
}

/// Records a party's decision to withhold an operator's benefits, or to lift a withholding. It
/// takes effect on the day `from`, by default now.
pub(crate) fn withhold(party: &str, operator: Hash, withholds: bool, from: Option<Date>) {
    let args = ChangeWithholding {
        operator,
        mra: Some("south".into()),
        effective_ms: from.map(Date::start_ms),
        class: ReasonClass::Security,
        reference: String::new(),
        result: None,
        follows: None,
    };
    let method = if withholds { "withhold" } else { "lift" };
    with(|it| it.call(&[signer(party, &[Role::Supervisor])], method, &args).unwrap());
}

/// Returns all decisions to withhold or to lift, oldest first.
pub(crate) fn withholdings() -> Vec<RecordedWithholding> {
    let entries = record_log(&[WITHHOLDINGS.into()]);
    entries.iter().map(|it| RecordedWithholding::read(it).unwrap()).collect()
}

/// Returns the entries of the record log whose key has these components.
pub(crate) fn record_log(components: &[Vec<u8>]) -> Vec<RecordLogEntry> {
    let key = components[1..].iter().fold(Key::new(&components[0]), |key, it| key.with(it));
    let read = |ledger: &mut MockLedger| {
        let host = &*ledger.host() as &dyn Host;
        (0..).map_while(|index| host.log_read(&key, index)).collect()
    };
    with(read).unwrap_or_default()
}

/// Returns the histories of up to 100 authorizations with up to 100 versions, by issuer and number.
pub(crate) fn histories() -> Vec<Vec<Recorded>> {
    let read = |ledger: &mut MockLedger| {
        let query =
            ListQuery { filter: ListFilter::default(), as_of: None, after: Vec::new(), limit: 100 };
        let page: ListPage = cbor::decode(&ledger.query("list", &query).unwrap()).unwrap();
        let keys: BTreeSet<_> = page
            .items
            .into_iter()
            .map(|it| it.authorization)
            .map(|it| (it.member, it.number, it.operator))
            .collect();
        let history = |(member, number, operator)| {
            let entries = ledger
                .query("history", &HistoryQuery { operator, member, number, from: 0 })
                .unwrap();
            let entries: Vec<RecordLogEntry> = cbor::decode(&entries).unwrap();
            let recorded = |it: RecordLogEntry| Recorded {
                recorded_ms: it.time_ms,
                transition: cbor::decode(&it.payload).unwrap(),
            };
            entries.into_iter().map(recorded).collect()
        };
        keys.into_iter().map(history).collect()
    };
    with(read).unwrap_or_default()
}

/// Returns the register of the ledger's authorizations; an empty one without a ledger.
pub(crate) fn register() -> Register {
    let mut register = Register::default();
    histories().into_iter().for_each(|it| register.set_history(it));
    with(|ledger| {
        let host = &*ledger.host() as &dyn Host;
        let values = |prefix| host.scan(&Key::new(prefix), None, 100).into_iter().map(|it| it.1);
        values(MRA).for_each(|it| register.set_mra(cbor::decode(&it).unwrap()));
        values(ALIAS).for_each(|it| register.set_alias(cbor::decode(&it).unwrap()));
        register.advance(ledger.height(), ledger.time_ms);
    });
    register
}
