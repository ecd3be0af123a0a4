//! The users of a node. At random times they file, correct and withdraw records, and change
//! agreements.

use precinto_exchange::{Entry, Ledger, Opening, Wanted};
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

use super::{Process, agreed::Agreed};
use crate::{
    channel::{KeyUse, START_MS, key},
    clients::{call, nobody},
    event::{Ask, Request},
    operator::member_number,
    stage::{Stage, Step},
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
type Deed = (&'static str, Vec<u8>);

impl Process {
    /// Performs a random user action, which may have no effect.
    ///
    /// # Errors
    /// See [`crate::stage::Stop`].
    pub(super) fn work_at_office(&mut self, stage: &mut Stage) -> Step {
        let Some(member) = self.member_of(self.host.node).filter(|_| !stage.calm) else {
            return Ok(());
        };
        let now_ms = self.now(stage).wall_ms;
        let agreed = Agreed::new(self.view(), now_ms)?;
        let (contract, deed) = match stage.random.chance(600) {
            true => (control::CONTRACT, self.file(&member, &agreed, stage)?),
            false => (agreements::CONTRACT, decide(&member, &agreed.agreements, stage)),
        };
        let Some((method, args)) = deed else { return Ok(()) };
        let admin = key(KeyUse::Admin, member_number(&member));
        let transaction = call(stage, (contract, method, args), &admin, false);
        let ask = Ask::Submit(transaction.encode());
        self.request(Request { step: nobody(), ask }, stage)
    }

    /// Stores a new version of a record, as a node does before it submits the transaction.
    /// Sometimes the stored document deliberately differs from the notarized one.
    fn file(
        &mut self,
        member: &MemberId,
        agreed: &Agreed,
        stage: &mut Stage,
    ) -> Step<Option<Deed>> {
        let id = RecordId([stage.random.below(RECORDS) as u8; 16]);
        let owner = member.clone();
        let record_type = RecordType::ControlResult;
        let newest = agreed.version(&RecordRef { owner, record_type, id })?;
        if newest.as_ref().is_some_and(|it| it.withdrawn.is_some()) {
            return Ok(None);
        }
        if newest.is_some() && stage.random.chance(50) {
            let reason = WithdrawalReason::Mistake;
            let approved_by = None;
            return Ok(Some(("withdraw", cbor::encode(&Withdraw { id, reason, approved_by }))));
        }
        let number = stage.random.next();
        let text = format!(r#"{{"author":"{member}","number":"{number}"}}"#);
        let secret = tagged("precinto/simulation-secret", &[&number.to_be_bytes()]).0;
        let record = Record::read(record_type, SCHEMA, &text).expect("it has two short fields");
        let commitment = record.commit(&Secret::new(secret));
        let kept = match stage.random.chance(50) {
            true => {
                stage.watch.exchange.never_valid(commitment);
                text.replace("number", "another")
            }
            false => text,
        };
        let wanted = Wanted { record_type, id, commitment };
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
fn decide(member: &MemberId, agreements: &[Agreement], stage: &mut Stage) -> Option<Deed> {
    let own = agreements.iter().filter_map(|it| Some((it, it.party(member)?)));
    let own: Vec<_> = own.filter(|(_, party)| party.left_ms.is_none()).collect();
    let another = own.len() < MAX_AGREEMENTS && stage.random.chance(200);
    let Some((agreement, party)) = stage.random.pick(&own).filter(|_| !another).copied() else {
        return Some(propose(member, stage));
    };
    let method = match stage.random.below(1_000) {
        _ if party.signed_ms.is_none() => "sign",
        0..50 => "leave",
        _ if party.suspended_ms.is_some() => "resume",
        50..500 => "suspend",
        _ => return None,
    };
    Some((method, cbor::encode(&Change { id: agreement.id.clone() })))
}

fn propose(member: &MemberId, stage: &mut Stage) -> Deed {
    let members: Vec<MemberId> =
        stage.channel.genesis.members.iter().map(|it| it.id.clone()).collect();
    let other = stage.random.pick(&members).cloned();
    let mut parties = members;
    parties.retain(|it| it == member || Some(it) == other.as_ref() || stage.random.chance(400));
    let withheld = if stage.random.chance(500) { vec![AUTHOR.into()] } else { Vec::new() };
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
    let id = format!("a{:x}", stage.random.next());
    ("propose", cbor::encode(&Propose { id, parties, terms }))
}

/// Builds a vault entry. It has no search terms, because the simulation does not search.
pub(super) fn entry(owner: &MemberId, wanted: &Wanted, opening: Opening, text: String) -> Entry {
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
