//! The users of a node. At random times they file, correct and withdraw records, and change
//! agreements.

use precinto_exchange::{Entry, Ledger, Opening, VersionRef};
use precinto_protocol::{
    aeo::Date,
    agreements::{self, Agreement, Change, Propose, Purpose, RecordRef, Share, Terms},
    cbor,
    commitment::{Record, RecordType, Secret},
    hash::{Hash, tagged},
    identity::MemberId,
    records::{
        ControlFacts, Correct, Finding, Month, Notarize, RecordId, Withdraw, WithdrawalReason,
        control,
    },
};

use super::{Process, exchange_view::ExchangeView};
use crate::{
    channel::{KeyUse, START_MS, key},
    clients::{call, no_client},
    environment::{Environment, Step},
    event::{Request, RequestBody},
    operator::member_number,
};

/// Number of record ids per member. It is small, so that records are often corrected.
const RECORDS: u64 = 6;

/// A member proposes no new agreement while it is a party to this many.
const MAX_AGREEMENTS: usize = 5;

/// The schema hash of every record.
const SCHEMA: Hash = Hash([9; 32]);

/// The field that some agreements withhold.
const AUTHOR: &str = "/author";

/// A method and its arguments.
type MethodCall = (&'static str, Vec<u8>);

impl Process {
    /// Performs a random user action, which may have no effect.
    ///
    /// # Errors
    /// See [`crate::environment::Stop`].
    pub(super) fn act_as_user(&mut self, env: &mut Environment) -> Step {
        let Some(member) = self.member_of(self.host.node).filter(|_| !env.is_healed) else {
            return Ok(());
        };
        let now_ms = self.now(env).wall_ms;
        let view = ExchangeView::new(self.view(), now_ms)?;
        let (contract, method_call) = match env.random.chance(600) {
            true => (control::CONTRACT, self.file(&member, &view, env)?),
            false => (agreements::CONTRACT, decide(&member, &view.agreements, env)),
        };
        let Some((method, args)) = method_call else { return Ok(()) };
        let admin = key(KeyUse::Admin, member_number(&member));
        let transaction = call(env, (contract, method, args), &admin, false);
        let body = RequestBody::Submit(transaction.encode());
        self.request(Request { step: no_client(), body }, env)
    }

    /// Stores a new version of a record, as a node does before it submits the transaction.
    /// Sometimes the stored document deliberately differs from the notarized one.
    fn file(
        &mut self,
        member: &MemberId,
        view: &ExchangeView,
        env: &mut Environment,
    ) -> Step<Option<MethodCall>> {
        let id = RecordId([env.random.below(RECORDS) as u8; 16]);
        let owner = member.clone();
        let record_type = RecordType::ControlResult;
        let newest = view.newest_version(&RecordRef { owner, record_type, id })?;
        if newest.as_ref().is_some_and(|it| it.withdrawn.is_some()) {
            return Ok(None);
        }
        if newest.is_some() && env.random.chance(50) {
            let reason = WithdrawalReason::Mistake;
            let approved_by = None;
            return Ok(Some(("withdraw", cbor::encode(&Withdraw { id, reason, approved_by }))));
        }
        let number = env.random.next();
        let text = format!(r#"{{"author":"{member}","number":"{number}"}}"#);
        let secret = tagged("precinto/simulation-secret", &[&number.to_be_bytes()]).0;
        let record = Record::read(record_type, SCHEMA, &text).expect("it has two short fields");
        let commitment = record.commit(&Secret::new(secret));
        let kept = match env.random.chance(50) {
            true => {
                env.checkers.exchange.mismatched(commitment);
                text.replace("number", "another")
            }
            false => text,
        };
        let wanted = VersionRef { record_type, id, commitment };
        self.host.store.put(entry(member, &wanted, Opening::Secret(secret), kept));
        let facts = ControlFacts {
            month: Month::of(Date::of_ms(START_MS)),
            finding: Finding::Conforming,
            chapter: 0,
            categories: Vec::new(),
        };
        let tags = Vec::new();
        let version = Notarize { id, commitment, schema: SCHEMA, tags, facts, approved_by: None };
        Ok(Some(match newest {
            None => ("notarize", cbor::encode(&version)),
            Some(it) => ("correct", cbor::encode(&Correct { supersedes: it.number, version })),
        }))
    }
}

/// Returns a call that proposes, signs, suspends, resumes or leaves an agreement.
fn decide(
    member: &MemberId,
    agreements: &[Agreement],
    env: &mut Environment,
) -> Option<MethodCall> {
    let own = agreements.iter().filter_map(|it| Some((it, it.party(member)?)));
    let own: Vec<_> = own.filter(|(_, party)| party.left_ms.is_none()).collect();
    let another = own.len() < MAX_AGREEMENTS && env.random.chance(200);
    let Some((agreement, party)) = env.random.pick(&own).filter(|_| !another).copied() else {
        return Some(propose(member, env));
    };
    let method = match env.random.below(1_000) {
        _ if party.signed_ms.is_none() => "sign",
        0..50 => "leave",
        _ if party.suspended_ms.is_some() => "resume",
        50..500 => "suspend",
        _ => return None,
    };
    Some((method, cbor::encode(&Change { id: agreement.id.clone() })))
}

fn propose(member: &MemberId, env: &mut Environment) -> MethodCall {
    let members: Vec<MemberId> =
        env.channel.genesis.members.iter().map(|it| it.id.clone()).collect();
    let other = env.random.pick(&members).cloned();
    let mut parties = members;
    parties.retain(|it| it == member || Some(it) == other.as_ref() || env.random.chance(400));
    let withheld = if env.random.chance(500) { vec![AUTHOR.into()] } else { Vec::new() };
    let share = Share {
        record_type: RecordType::ControlResult,
        withheld,
        chapters: Vec::new(),
        categories: Vec::new(),
        aeo_types: Vec::new(),
        aeo_roles: Vec::new(),
    };
    let terms = Terms {
        shares: vec![share],
        purposes: vec![Purpose::RiskModels],
        valid_from: Date(Date::of_ms(START_MS).0 - 1),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    };
    let id = format!("a{:x}", env.random.next());
    ("propose", cbor::encode(&Propose { id, parties, terms }))
}

/// Builds a vault entry. It has no search terms, because the simulation does not search.
pub(super) fn entry(
    owner: &MemberId,
    wanted: &VersionRef,
    opening: Opening,
    text: String,
) -> Entry {
    Entry {
        commitment: wanted.commitment,
        kind: wanted.record_type.name().into(),
        member: owner.clone(),
        id: wanted.id,
        opening,
        schema: SCHEMA,
        text,
        time_ms: 0,
        terms: Vec::new(),
        files: Vec::new(),
        withheld: Vec::new(),
        keep_until_ms: None,
    }
}
