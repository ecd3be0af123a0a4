//! The methods `withhold` and `lift`: a party stops a partner operator's benefits at its own border, or restores them.

use alloc::{collections::BTreeSet, format, vec::Vec};

use precinto_contract::{
    Host, Key, Rejection, Result, author, decode_args, decode_stored, encode_result, scan,
};
use precinto_protocol::{
    aeo::{
        Alias, AsOf, Date, Person,
        withholding::{ChangeWithholding, RecordedWithholding, Withholding},
    },
    hash::Hash,
};

use crate::{code, fields, keys, mra};

/// Number of a party's decisions on one operator after which only a withholding is recorded. The bound limits the size of
/// the operator's proofs.
pub const MAX_DECISIONS: u64 = 64;

/// Records a decision of the author's member.
pub(crate) fn change(host: &mut dyn Host, is_withheld: bool, args: &[u8]) -> Result<Vec<u8>> {
    let ChangeWithholding { operator, mra, effective_ms, class, reference, result, follows } =
        decode_args(args)?;
    fields::check_reference(&reference)?;
    let context = host.context();
    let signer = author(&context)?;
    let now_ms = context.time_ms;
    let effective_ms = effective_ms.unwrap_or(now_ms);
    fields::check_distance(now_ms, effective_ms)?;
    if effective_ms > now_ms {
        let message = "a withholding or its lifting cannot be scheduled: omit the effective time";
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    let party = signer.member.clone();
    let by = Person::of(signer);
    let key = keys::withheld(&operator, &party);
    if follows.is_some_and(|seen| u64::from(seen) != host.log_len(&key)) {
        let message = format!("{party} has made another decision on this operator meanwhile");
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    let open = deciding(host, &key, AsOf { effective_ms: now_ms, recorded_ms: now_ms })?
        .filter(|it| it.decision.is_withheld)
        .map(|it| Date::of_ms(it.decision.effective_ms));
    match (is_withheld, open) {
        (true, None) => check_partner(host, &party, &operator, mra.as_deref())?,
        (true, Some(since)) => {
            let message = format!("{party} already withholds these benefits, since {since}");
            return Err(Rejection::new(code::ALREADY_WITHHELD, message));
        }
        (false, None) => {
            let message = format!("{party} does not withhold this operator's benefits");
            return Err(Rejection::new(code::NOT_WITHHELD, message));
        }
        (false, Some(since)) => check_lift(host, &key, since, effective_ms)?,
    }
    let decision =
        Withholding { operator, party, is_withheld, effective_ms, class, reference, result, by };
    host.append(&key, &decision);
    host.append(&keys::withholdings(), &decision);
    host.publish(if is_withheld { "aeo.withheld" } else { "aeo.lifted" }, &decision);
    if host.get(&keys::ever_withheld(&operator)).is_none() {
        host.set(&keys::ever_withheld(&operator), &[]);
        for identifier in identifiers(host, operator) {
            mark_joined(host, identifier)?;
        }
    }
    encode_result(&())
}

/// Returns an operator's own tag, and those that were ever declared as its aliases.
fn identifiers(host: &dyn Host, operator: Hash) -> BTreeSet<Hash> {
    let declared = scan::all(host, &keys::aliases_of(&operator));
    let aliases = declared.iter().filter_map(|it| it.0.components().last()?.try_into().ok());
    aliases.map(Hash).chain([operator]).collect()
}

/// Marks each operator to which an identifier leads, if the identifier also leads to another one that was ever withheld.
pub(crate) fn mark_joined(host: &mut dyn Host, identifier: Hash) -> Result<()> {
    let mut operators = BTreeSet::from([identifier]);
    for (_, value) in scan::all(host, &keys::meanings(&identifier)) {
        let alias: Alias = decode_stored(&value)?;
        if alias.is_open() {
            operators.insert(alias.operator);
        }
    }
    let is_withheld = |it: &&Hash| host.get(&keys::ever_withheld(it)).is_some();
    let withheld = Vec::from_iter(operators.iter().filter(is_withheld));
    for operator in &operators {
        let key = keys::joined(operator);
        let other = withheld.iter().find(|it| **it != operator);
        if let Some(other) = other.filter(|_| host.log_len(&key) == 0) {
            host.append(&key, *other);
        }
    }
    Ok(())
}

/// Returns the last decision in the log under `key` that was recorded and effective by the two times.
pub(crate) fn deciding(
    host: &dyn Host,
    key: &Key,
    as_of: AsOf,
) -> Result<Option<RecordedWithholding>> {
    for entry in (0..host.log_len(key)).rev().filter_map(|index| host.log_read(key, index)) {
        let entry = RecordedWithholding::read(&entry).ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "a withholding cannot be decoded")
        })?;
        if entry.applies(as_of) {
            return Ok(Some(entry));
        }
    }
    Ok(None)
}

/// Refuses a member that has not accepted the arrangement, or whose partners in it have not authorized the operator.
fn check_partner(host: &dyn Host, party: &str, operator: &Hash, mra: Option<&str>) -> Result<()> {
    if let Some(mra) = mra.map(|id| mra::existing(host, id)).transpose()? {
        let is_issuer = |member: &str| {
            member != party
                && !host.scan(&keys::of_operator(operator).with(member), None, 1).is_empty()
        };
        if mra.acceptances.iter().any(|it| it.member == party)
            && mra.terms.parties.iter().any(|it| is_issuer(it))
        {
            return Ok(());
        }
    }
    let message = format!(
        "{party} has accepted no arrangement with another member that authorized this operator, so it has no \
         benefits to withhold"
    );
    Err(Rejection::new(code::NO_ARRANGEMENT, message))
}

fn check_lift(host: &dyn Host, key: &Key, since: Date, effective_ms: u64) -> Result<()> {
    if effective_ms < since.start_ms() {
        let message = format!("the withholding began on {since}, so it cannot end before that day");
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    if host.log_len(key) >= MAX_DECISIONS {
        let message = "your administration has reached the limit of 64 decisions on this operator";
        return Err(Rejection::new(code::HISTORY_FULL, message));
    }
    Ok(())
}
