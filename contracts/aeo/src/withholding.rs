//! The methods `withhold`, `extend` and `lift`: a party stops a partner operator's benefits at its own border, or restores them.

use alloc::{collections::BTreeSet, format, vec::Vec};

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

/// A supervisor may also withhold an operator that an extension covers, so that it stays withheld when the extension ends.
fn withhold(host: &mut dyn Host, decision: &Withholding, mra: Option<&str>) -> Result<()> {
    let open = Open::read(host, &decision.operator, &decision.party)?;
    if let Some(last) = open.last().filter(|it| !it.is_automatic() || decision.is_automatic()) {
        return Err(already_withheld(last));
    }
    check_partner(host, &decision.party, &decision.operator, mra)?;
    record(host, decision)
}

/// Lifts a supervisor's withholding with its extensions, or releases one operator from an extension.
fn lift(host: &mut dyn Host, mut decision: Withholding, is_dated: bool) -> Result<()> {
    let open = Open::read(host, &decision.operator, &decision.party)?;
    let last = open.last().ok_or_else(|| not_withheld(&decision.party))?;
    let since = Date::of_ms(last.effective_ms);
    if decision.effective_ms < since.start_ms() {
        let message = format!("the withholding began on {since}, so it cannot end before that day");
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    if last.is_automatic() && !is_dated {
        decision.effective_ms = last.effective_ms.max(open.lifted_ms);
    }
    record(host, &decision)?;
    lift_extensions(host, &decision)
}

fn lift_extensions(host: &mut dyn Host, lifting: &Withholding) -> Result<()> {
    for (key, _) in scan::all(host, &keys::extensions(&lifting.operator, &lifting.party)) {
        host.remove(&key);
        let Some(operator) = last_tag(&key) else { continue };
        let open = Open::read(host, &operator, &lifting.party)?;
        let is_extension = |it: &Withholding| it.source() == Some(lifting.operator);
        let effective_ms = lifting.effective_ms.max(open.lifted_ms);
        let end = Withholding { effective_ms, ..lifting.extended_to(operator) };
        if open.last().is_some_and(is_extension) {
            record(host, &end)?;
        } else if let Some(own) = open.decided().filter(|it| effective_ms < it.effective_ms)
            && open.withholdings.iter().any(is_extension)
        {
            // The operator stays withheld, so no event announces a lifting.
            append(host, &end);
            record(host, own)?;
        } else if open.withholdings.is_empty() {
            end_released(host, &end, lifting)?;
        }
    }
    Ok(())
}

/// Ends an extension with its source, if the operator's release takes effect only later. `end` has the time of that release.
fn end_released(host: &mut dyn Host, end: &Withholding, lifting: &Withholding) -> Result<()> {
    let before = Open::of(decisions(host, &end.operator, &end.party).rev().skip(1))?;
    let effective_ms = lifting.effective_ms.max(before.lifted_ms);
    let is_extension = |it: &Withholding| it.source() == Some(lifting.operator);
    if effective_ms < end.effective_ms
        && before.last().is_some()
        && before.withholdings.iter().all(is_extension)
    {
        // The operator is eligible already, so no event announces a lifting.
        append(host, &Withholding { effective_ms, ..end.clone() });
    }
    Ok(())
}

/// Records that a supervisor's withholding covers a linked operator. The contract cannot see the link: the party's node
/// finds it, also in private records.
pub(crate) fn extend(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ExtendWithholding { operator, source, mra, follows } = decode_args(args)?;
    let context = host.context();
    let signer = author(&context)?;
    let party = &signer.member;
    let by = Person::of(signer);
    check_follows(host, &operator, party, Some(follows))?;
    let of_source = Open::read(host, &source, party)?;
    let decided = of_source.decided().ok_or_else(|| not_withheld(party))?;
    check_partner(host, party, &operator, Some(&mra))?;
    let open = Open::read(host, &operator, party)?;
    if let Some(it) = open.withholdings.iter().find(|it| it.effective_ms <= decided.effective_ms) {
        return Err(already_withheld(it));
    }
    let extensions = keys::extensions(&source, party);
    host.set(&extensions.with(operator.as_bytes()), &[]);
    if scan::all(host, &extensions).len() > MAX_EXTENSIONS {
        let message = format!("a withholding extends to at most {MAX_EXTENSIONS} operators");
        return Err(Rejection::new(code::HISTORY_FULL, message));
    }
    record(host, &Withholding { by, ..decided.extended_to(operator) })?;
    // The last entry that applies decides, so the operator's own withholding is repeated for its own days.
    open.decided().map_or(Ok(()), |own| record(host, own))?;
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

/// The end of a party's log of an operator, from its last lifting on.
#[derive(Default)]
struct Open {
    /// The withholdings after that lifting, the newest first.
    withholdings: Vec<Withholding>,
    /// The effective time of that lifting, or 0. An earlier lifting would shorten the period before it too.
    lifted_ms: u64,
}

impl Open {
    fn read(host: &dyn Host, operator: &Hash, party: &str) -> Result<Open> {
        Open::of(decisions(host, operator, party).rev())
    }

    /// Reads the entries of a log, the newest first.
    fn of(entries: impl Iterator<Item = Result<RecordedWithholding>>) -> Result<Open> {
        let mut open = Open::default();
        for entry in entries {
            let decision = entry?.decision;
            if !decision.is_withheld {
                open.lifted_ms = decision.effective_ms;
                break;
            }
            open.withholdings.push(decision);
        }
        Ok(open)
    }

    fn last(&self) -> Option<&Withholding> {
        self.withholdings.first()
    }

    /// Returns a supervisor's own withholding of the operator.
    fn decided(&self) -> Option<&Withholding> {
        self.last().filter(|it| !it.is_automatic())
    }
}

fn check_follows(host: &dyn Host, operator: &Hash, party: &str, seen: Option<u32>) -> Result<()> {
    if seen.is_some_and(|it| u64::from(it) != host.log_len(&keys::withheld(operator, party))) {
        let message = format!("{party} has made another decision on this operator meanwhile");
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    Ok(())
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

fn already_withheld(open: &Withholding) -> Rejection {
    let since = Date::of_ms(open.effective_ms);
    let message = format!("{} already withholds these benefits, since {since}", open.party);
    Rejection::new(code::ALREADY_WITHHELD, message)
}

fn not_withheld(party: &str) -> Rejection {
    let message = format!("{party} does not withhold this operator's benefits");
    Rejection::new(code::NOT_WITHHELD, message)
}
