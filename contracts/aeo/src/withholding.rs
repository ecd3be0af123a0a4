//! The methods `withhold`, `extend` and `lift`: a party stops a partner operator's benefits at its
//! own border, or restores them.
//!
//! In an operator's log, the last entry that applies decides, so a lifting ends every period before
//! it. A lifting of one withholding therefore repeats the periods of the others.

use alloc::{collections::BTreeSet, format, vec::Vec};
use core::cmp::Reverse;

use precinto_contract::{
    Host, Key, Rejection, Result, author, decode_args, decode_stored, encode_result, scan,
};
use precinto_protocol::{
    aeo::{
        Alias, Date, Person,
        withholding::{
            ChangeWithholding, ExtendWithholding, MAX_EXTENSIONS, RecordedWithholding, Withholding,
        },
    },
    hash::Hash,
};

use crate::{code, fields, keys, mra};

/// Records a decision of the author's member.
pub(crate) fn change(host: &mut dyn Host, is_withheld: bool, args: &[u8]) -> Result<Vec<u8>> {
    let ChangeWithholding { operator, mra, effective_ms, class, reference, result, follows } =
        decode_args(args)?;
    fields::check_reference(&reference)?;
    let context = host.context();
    let signer = author(&context)?;
    let is_dated = effective_ms.is_some();
    let effective_ms = effective_ms.unwrap_or(context.time_ms);
    fields::check_distance(context.time_ms, effective_ms)?;
    if effective_ms > context.time_ms {
        let message = "a withholding or its lifting cannot be scheduled: omit the effective time";
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    let party = signer.member.clone();
    let by = Person::of(signer);
    check_follows(host, &operator, &party, follows)?;
    let decision =
        Withholding { operator, party, is_withheld, effective_ms, class, reference, result, by };
    match is_withheld {
        true => withhold(host, &decision, mra.as_deref())?,
        false => lift(host, decision, is_dated)?,
    }
    encode_result(&())
}

/// A supervisor may also withhold an operator that an extension covers, so that it stays withheld
/// when the extension ends.
fn withhold(host: &mut dyn Host, decision: &Withholding, mra: Option<&str>) -> Result<()> {
    let open = open(host, &decision.operator, &decision.party)?;
    if let Some(last) = open.first().filter(|it| !it.is_automatic() || decision.is_automatic()) {
        return Err(already_withheld(last));
    }
    check_partner(host, &decision.party, &decision.operator, mra)?;
    record(host, decision)
}

/// Lifts a supervisor's withholding with its extensions, or releases one operator from an
/// extension.
fn lift(host: &mut dyn Host, mut decision: Withholding, is_dated: bool) -> Result<()> {
    let open = open(host, &decision.operator, &decision.party)?;
    let last = open.first().ok_or_else(|| not_withheld(&decision.party))?;
    let since = Date::of_ms(last.effective_ms);
    if decision.effective_ms < since.start_ms() {
        let message = format!("the withholding began on {since}, so it cannot end before that day");
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    if last.is_automatic() && !is_dated {
        decision.effective_ms = last.effective_ms;
    }
    let mut others = periods_after(host, &decision)?;
    others.retain(|it| !it.is_of(last));
    record(host, &decision)?;
    repeat(host, others)?;
    lift_extensions(host, last, &decision)
}

/// Ends the extensions of a lifted withholding, also those whose release takes effect only later.
fn lift_extensions(host: &mut dyn Host, lifted: &Withholding, lifting: &Withholding) -> Result<()> {
    for (key, _) in scan::all(host, &keys::extensions(&lifting.operator, &lifting.party)) {
        host.remove(&key);
        let Some(operator) = last_tag(&key) else { continue };
        let end = lifting.extended_to(operator);
        let (ended, others): (Vec<_>, Vec<_>) =
            periods_after(host, &end)?.into_iter().partition(|it| it.is_of(lifted));
        if ended.is_empty() {
            continue;
        }
        // An event announces the lifting only if it makes the operator eligible now.
        match ended.iter().any(Period::is_open) && !others.iter().any(Period::is_open) {
            true => record(host, &end)?,
            false => append(host, &end),
        }
        repeat(host, others)?;
    }
    Ok(())
}

/// Appends the periods that a lifting has ended too. Their order keeps each one whole, and the
/// deciding one last.
fn repeat(host: &mut dyn Host, mut periods: Vec<Period>) -> Result<()> {
    let end_ms = |it: &Period| it.end.as_ref().map_or(u64::MAX, |it| it.effective_ms);
    periods.sort_by_key(|it| (end_ms(it), precedence(&it.start)));
    let deciding = periods.pop_if(|it| it.is_open());
    for Period { start, end } in periods {
        append(host, &start);
        match (end, start.source()) {
            // A repeated release would also count against the source's later withholdings.
            (Some(end), Some(source)) => {
                append(host, &Withholding { operator: source, ..end }.extended_to(start.operator));
            }
            (Some(end), None) => append(host, &end),
            (None, _) => {}
        }
    }
    deciding.map_or(Ok(()), |it| record(host, &it.start))
}

/// Orders an operator's open withholdings. The greatest decides: a supervisor's own, or else the
/// earliest extension.
fn precedence(withholding: &Withholding) -> (bool, Reverse<u64>) {
    (!withholding.is_automatic(), Reverse(withholding.effective_ms))
}

/// Records that a supervisor's withholding covers a linked operator. The contract cannot see the
/// link: the party's node finds it, also in private records.
pub(crate) fn extend(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ExtendWithholding { operator, source, mra, follows } = decode_args(args)?;
    let context = host.context();
    let signer = author(&context)?;
    let party = &signer.member;
    let by = Person::of(signer);
    check_follows(host, &operator, party, Some(follows))?;
    let of_source = open(host, &source, party)?;
    let decided = of_source.first().filter(|it| !it.is_automatic());
    let decided = decided.ok_or_else(|| not_withheld(party))?;
    check_partner(host, party, &operator, Some(&mra))?;
    let open = open(host, &operator, party)?;
    if let Some(it) = open.iter().find(|it| source_of(it) == source) {
        return Err(already_withheld(it));
    }
    let extensions = keys::extensions(&source, party);
    host.set(&extensions.with(operator.as_bytes()), &[]);
    if scan::all(host, &extensions).len() > MAX_EXTENSIONS {
        let message = format!("a withholding extends to at most {MAX_EXTENSIONS} operators");
        return Err(Rejection::new(code::HISTORY_FULL, message));
    }
    let extension = Withholding { by, ..decided.extended_to(operator) };
    match open.first().filter(|it| precedence(it) >= precedence(&extension)) {
        Some(deciding) => {
            append(host, &extension);
            record(host, deciding)?;
        }
        None => record(host, &extension)?,
    }
    encode_result(&())
}

fn append(host: &mut dyn Host, decision: &Withholding) {
    host.append(&keys::withheld(&decision.operator, &decision.party), decision);
    host.append(&keys::withholdings(), decision);
}

fn record(host: &mut dyn Host, decision: &Withholding) -> Result<()> {
    let operator = decision.operator;
    append(host, decision);
    host.publish(if decision.is_withheld { "aeo.withheld" } else { "aeo.lifted" }, decision);
    if host.get(&keys::ever_withheld(&operator)).is_none() {
        host.set(&keys::ever_withheld(&operator), &[]);
        for identifier in identifiers(host, operator) {
            mark_joined(host, identifier)?;
        }
    }
    Ok(())
}

fn last_tag(key: &Key) -> Option<Hash> {
    key.components().last()?.try_into().ok().map(Hash)
}

/// Returns an operator's own tag, and those that were ever declared as its aliases.
fn identifiers(host: &dyn Host, operator: Hash) -> BTreeSet<Hash> {
    let declared = scan::all(host, &keys::aliases_of(&operator));
    declared.iter().filter_map(|it| last_tag(&it.0)).chain([operator]).collect()
}

/// Marks each operator to which an identifier leads, if the identifier also leads to another one
/// that was ever withheld.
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

/// Reads a party's decisions on an operator, oldest first.
pub(crate) fn decisions<'a>(
    host: &'a dyn Host,
    operator: &Hash,
    party: &str,
) -> impl DoubleEndedIterator<Item = Result<RecordedWithholding>> + use<'a> {
    let key = keys::withheld(operator, party);
    (0..host.log_len(&key)).map(move |index| {
        let entry = host.log_read(&key, index).as_ref().and_then(RecordedWithholding::read);
        entry.ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "a withholding cannot be decoded")
        })
    })
}

/// Returns the withholdings after the last lifting in a party's log of an operator, the newest
/// first.
fn open(host: &dyn Host, operator: &Hash, party: &str) -> Result<Vec<Withholding>> {
    let mut open = Vec::new();
    for entry in decisions(host, operator, party).rev() {
        let decision = entry?.decision;
        if !decision.is_withheld {
            break;
        }
        open.push(decision);
    }
    Ok(open)
}

/// Returns the operator on which a supervisor decided.
fn source_of(withholding: &Withholding) -> Hash {
    withholding.source().unwrap_or(withholding.operator)
}

/// A withholding or an extension in an operator's log.
struct Period {
    start: Withholding,
    /// The lifting that ends the period.
    end: Option<Withholding>,
}

impl Period {
    /// Whether the period stems from a decision. A second decision from the same time corrects the
    /// first.
    fn is_of(&self, decision: &Withholding) -> bool {
        source_of(&self.start) == source_of(decision)
            && self.start.effective_ms == decision.effective_ms
    }

    fn is_open(&self) -> bool {
        self.end.is_none()
    }
}

/// Returns the periods that a lifting would shorten, each once.
fn periods_after(host: &dyn Host, lifting: &Withholding) -> Result<Vec<Period>> {
    let mut periods: Vec<Period> = Vec::new();
    let mut end: Option<Withholding> = None;
    for entry in decisions(host, &lifting.operator, &lifting.party).rev() {
        let entry = entry?.decision;
        if end.as_ref().is_some_and(|it| it.effective_ms <= entry.effective_ms) {
            continue;
        }
        if !entry.is_withheld {
            if entry.effective_ms <= lifting.effective_ms {
                break;
            }
            end = Some(entry);
        } else if periods.iter().all(|it| !it.is_of(&entry)) {
            periods.push(Period { start: entry, end: end.clone() });
        }
    }
    periods.reverse();
    Ok(periods)
}

fn check_follows(host: &dyn Host, operator: &Hash, party: &str, seen: Option<u32>) -> Result<()> {
    if seen.is_some_and(|it| u64::from(it) != host.log_len(&keys::withheld(operator, party))) {
        let message = format!("{party} has made another decision on this operator meanwhile");
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    Ok(())
}

/// Refuses a member that has not accepted the arrangement, or whose partners in it have not
/// authorized the operator.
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

fn already_withheld(open: &Withholding) -> Rejection {
    let since = Date::of_ms(open.effective_ms);
    let message = format!("{} already withholds these benefits, since {since}", open.party);
    Rejection::new(code::ALREADY_WITHHELD, message)
}

fn not_withheld(party: &str) -> Rejection {
    let message = format!("{party} does not withhold this operator's benefits");
    Rejection::new(code::NOT_WITHHELD, message)
}
