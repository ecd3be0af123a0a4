//! Retention periods for a member's own records, with their cutoffs, holds and declarations. The
//! contract cannot see records, so the nodes decide which records a cutoff covers.

use alloc::vec::Vec;

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, check_member, decode_args, encode_result,
};
use precinto_protocol::{
    aeo::Person,
    agreements::{
        RecordRef,
        retention::{
            ApprovedPeriod, Cutoff, DECLARED_TOPIC, EXPIRED_TOPIC, EXPIRING_TYPES, Expire,
            ExpiryDeclaration, HOLD_TOPIC, Hold, MAX_DATED, MAX_MONTHS, PERIOD_TOPIC,
            ProposedPeriod, Retention, SetHold, SetPeriod, ValidityEnd, ValidityEnds, WAITING_MS,
        },
    },
    commitment::RecordType,
};

use crate::{code, keys};

/// Loads an owner's period as it is at the ledger time.
fn load(host: &dyn Host, owner: &str, record_type: RecordType) -> Result<Retention> {
    if !EXPIRING_TYPES.contains(&record_type) {
        return Err(bad_argument("record_type", "tables and models have no retention period"));
    }
    let stored = host.read(&keys::retention(owner, record_type))?;
    let retention = stored.unwrap_or_else(|| Retention::new(owner.into(), record_type));
    Ok(retention.settled(host.context().time_ms))
}

fn store(host: &mut dyn Host, topic: &str, retention: &Retention) {
    host.write(&keys::retention(&retention.owner, retention.record_type), retention);
    host.publish(topic, retention);
}

/// `retain`: proposes, approves, lengthens or cancels a period of the author's member.
pub(crate) fn set_period(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let SetPeriod { record_type, months } = decode_args(args)?;
    if months.is_some_and(|it| !(1..=MAX_MONTHS).contains(&it)) {
        return Err(bad_argument("months", "must be between 1 and 1200"));
    }
    let context = host.context();
    let author = author(&context)?;
    let before = load(host, &author.member, record_type)?;
    let mut retention = before.clone();
    retention.proposed = None;
    match months {
        Some(months) if before.is_shortened_by(months) => {
            let by = Person::of(author);
            match before.proposed.filter(|it| it.months == months) {
                None => {
                    let proposed_ms = context.time_ms;
                    retention.proposed = Some(ProposedPeriod { months, by, proposed_ms });
                }
                Some(proposed) if by.is_other_than(&proposed.by) => {
                    let starts_ms = context.time_ms + WAITING_MS;
                    retention.approved = Some(ApprovedPeriod { months, starts_ms });
                }
                Some(_) => {
                    let message = "you proposed this period: another supervisor of your \
                                   administration must approve it";
                    return Err(Rejection::new(code::SAME_PERSON, message));
                }
            }
        }
        // The period lies between the approved one and the one in force, so it keeps its start.
        Some(months) if before.months.is_none_or(|it| months < it) => {
            retention.approved = before.approved.map(|it| ApprovedPeriod { months, ..it });
        }
        _ => {
            retention.months = months;
            retention.approved = None;
        }
    }
    if retention != before {
        store(host, PERIOD_TOPIC, &retention);
    }
    encode_result(&())
}

/// `expire`: raises a cutoff of the author's member. A month that is already reached has no effect.
pub(crate) fn expire(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Expire { record_type, month } = decode_args(args)?;
    let context = host.context();
    let mut retention = load(host, &author(&context)?.member, record_type)?;
    if retention.cutoff.is_some_and(|it| month <= it.month) {
        return encode_result(&());
    }
    if retention.due_cutoff(context.time_ms).is_none_or(|due| due < month) {
        let message = "the retention period does not allow this cutoff at the ledger's time";
        return Err(Rejection::new(code::NOT_DUE, message));
    }
    let cutoff = Cutoff { month, time_ms: context.time_ms };
    host.write(&keys::cutoff(&retention.owner, record_type, month), &cutoff);
    retention.cutoff = Some(cutoff);
    store(host, EXPIRED_TOPIC, &retention);
    encode_result(&())
}

/// `hold`: holds or releases a record of the author's member. A repetition has no effect.
pub(crate) fn set_hold(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let SetHold { record_type, id, is_held } = decode_args(args)?;
    let context = host.context();
    let Retention { owner, cutoff, .. } = load(host, &author(&context)?.member, record_type)?;
    let record = RecordRef { owner, record_type, id };
    let key = keys::hold(&record);
    let hold = match (host.read::<Hold>(&key)?, is_held) {
        (Some(hold @ Hold { released_ms: None, .. }), false) => {
            Hold { released_ms: Some(context.time_ms), ..hold }
        }
        (_, false) | (Some(Hold { released_ms: None, .. }), true) => return encode_result(&()),
        // No cutoff has applied the release yet, so the earlier hold continues.
        (Some(hold), true) if cutoff.is_some_and(|it| hold.covers(&it)) => {
            Hold { released_ms: None, ..hold }
        }
        (_, true) => Hold { record, held_ms: context.time_ms, released_ms: None },
    };
    host.write(&key, &hold);
    host.publish(HOLD_TOPIC, &hold);
    encode_result(&())
}

/// `date-documents`: records when the validity of trade documents of the author's member ends.
pub(crate) fn date_documents(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ValidityEnds(documents) = decode_args(args)?;
    if !(1..=MAX_DATED).contains(&documents.len()) {
        return Err(bad_argument("documents", "must be 1 to 200"));
    }
    let context = host.context();
    let owner = &author(&context)?.member;
    for (commitment, month) in documents {
        let key = keys::validity_end(owner, &commitment);
        if host.get(&key).is_none() {
            host.write(&key, &ValidityEnd { month, recorded_ms: context.time_ms });
        }
    }
    encode_result(&())
}

/// `destroyed-expired`: declares that a node of the author's member has carried out a cutoff.
pub(crate) fn declare(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut declaration: ExpiryDeclaration = decode_args(args)?;
    check_member("owner", &declaration.owner)?;
    let context = host.context();
    if declaration.holder != author(&context)?.member {
        return Err(bad_argument("holder", "must be the author's member"));
    }
    let ExpiryDeclaration { owner, record_type, cutoff, .. } = &declaration;
    if host.get(&keys::cutoff(owner, *record_type, *cutoff)).is_none() {
        return Err(bad_argument("cutoff", "must be a cutoff of the owner"));
    }
    let [last_key, own_key] = keys::expiry_declaration(&declaration);
    if host.read::<ExpiryDeclaration>(&last_key)?.is_none_or(|last| last.cutoff < *cutoff) {
        declaration.declared_ms = context.time_ms;
        host.write(&last_key, &declaration);
        host.write(&own_key, &declaration);
        host.publish(DECLARED_TOPIC, &declaration);
    }
    encode_result(&())
}
