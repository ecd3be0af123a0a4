//! The methods `withhold`, `extend` and `lift`: a party stops a partner operator's benefits at its
//! own border, or restores them.
//!
//! An *extension* applies a supervisor's withholding (its *source*) to a linked operator, which is
//! the same firm under another identifier. A *lifting* ends a withholding, and a *release* ends the
//! extension for one operator. The log entries of extensions are called *automatic*, because no
//! supervisor decided them directly.
//!
//! An operator's status is decided by the last applicable entry of its log, so a lifting ends every
//! withholding recorded before it. To lift a single withholding, the contract appends the remaining
//! withholdings again after the lifting.

use alloc::{collections::BTreeSet, format, vec::Vec};
use core::cmp::Reverse;

use precinto_contract::{
    Host, Key, Rejection, Result, author, decode_args, decode_stored, encode_result, scan,
};
use precinto_protocol::{
    aeo::{
        Alias, Date, Person,
        withholding::{
            ChangeWithholding, EndedPeriod, ExtendWithholding, MAX_LIFTED_TOGETHER,
            RecordedWithholding, Withholding,
        },
    },
    hash::Hash,
};

use crate::{code, fields, keys, mra};

/// `withhold` and `lift`: records a decision of the author's member.
pub(crate) fn change(host: &mut dyn Host, is_withheld: bool, args: &[u8]) -> Result<Vec<u8>> {
    let ChangeWithholding { operator, mra, effective_ms, class, reference, result, follows } =
        decode_args(args)?;
    fields::check_reference(&reference)?;
    let context = host.context();
    let signer = author(&context)?;
    let has_effective_time = effective_ms.is_some();
    let effective_ms = effective_ms.unwrap_or(context.time_ms);
    fields::check_distance(context.time_ms, effective_ms)?;
    if effective_ms > context.time_ms {
        let message = "a withholding or its lifting cannot be scheduled: omit the effective time";
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    let party = signer.member.clone();
    let by = Person::of(signer);
    check_log_length(host, &operator, &party, follows)?;
    let decision =
        Withholding { operator, party, is_withheld, effective_ms, class, reference, result, by };
    match is_withheld {
        true => withhold(host, &decision, mra.as_deref())?,
        false => lift(host, decision, has_effective_time)?,
    }
    encode_result(&())
}

/// Records a new withholding. A supervisor may do this even if an extension already covers the
/// operator. The benefits then stay withheld when the extension ends.
fn withhold(host: &mut dyn Host, decision: &Withholding, mra: Option<&str>) -> Result<()> {
    let open = open_withholdings(host, &decision.operator, &decision.party)?;
    if let Some(deciding) = open.first().filter(|it| !it.is_automatic() || decision.is_automatic())
    {
        return Err(already_withheld(deciding));
    }
    check_partner(host, &decision.party, &decision.operator, mra)?;
    append_and_publish(host, decision)
}

/// Lifts a supervisor's withholding with its extensions, or releases one operator from an
/// extension.
fn lift(host: &mut dyn Host, mut decision: Withholding, has_effective_time: bool) -> Result<()> {
    let open = open_withholdings(host, &decision.operator, &decision.party)?;
    let deciding = &match open.into_iter().next() {
        Some(deciding) => deciding,
        None if has_effective_time => reopen_extension(host, &decision)?,
        None => return Err(not_withheld(&decision.party)),
    };
    let since = Date::of_ms(deciding.effective_ms);
    if decision.effective_ms < since.start_ms() {
        let message = format!("the withholding began on {since}, so it cannot end before that day");
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    // If the caller gives no effective time, a release is backdated to the start of the extension.
    if deciding.is_automatic() && !has_effective_time {
        decision.effective_ms = deciding.effective_ms;
    }
    let mut other_periods = periods_after(host, &decision)?;
    other_periods.retain(|it| !it.stems_from(deciding));
    append_and_publish(host, &decision)?;
    append_again(host, other_periods)?;
    lift_extensions(host, deciding, &decision)
}

/// Finds the already ended extension to which `release` applies, appends it to the log again, and
/// returns it. This is needed because a lifting is recognized as a release only if it comes
/// directly after an extension.
fn reopen_extension(host: &mut dyn Host, release: &Withholding) -> Result<Withholding> {
    let starts = periods_after(host, release)?.into_iter().map(|period| period.start);
    let extension = starts.filter(Withholding::is_automatic).max_by_key(precedence);
    let extension = extension.ok_or_else(|| not_withheld(&release.party))?;
    append(host, &extension);
    Ok(extension)
}

/// Ends the extensions of a lifted withholding. `lifting` can be backdated, so it also shortens an
/// extension that a release has already ended, if that release takes effect after `lifting`.
fn lift_extensions(host: &mut dyn Host, lifted: &Withholding, lifting: &Withholding) -> Result<()> {
    for (key, _) in scan::all(host, &keys::extensions(&lifting.operator, &lifting.party)) {
        host.remove(&key);
        let Some(operator) = tag_in_last_component(&key) else { continue };
        end_extension(host, lifted, &lifting.extended_to(operator))?;
    }
    Ok(())
}

/// Ends one operator's extension of `withholding` by recording the lifting `end`. Does nothing if
/// the extension has already ended by that time.
fn end_extension(host: &mut dyn Host, withholding: &Withholding, end: &Withholding) -> Result<()> {
    let (ending_periods, other_periods): (Vec<_>, Vec<_>) =
        periods_after(host, end)?.into_iter().partition(|period| period.stems_from(withholding));
    if ending_periods.is_empty() {
        return Ok(());
    }
    // Emit an event only if the lifting ends the last withholding that is open for this operator.
    match ending_periods.iter().any(Period::is_open) && !other_periods.iter().any(Period::is_open) {
        true => append_and_publish(host, end)?,
        false => append(host, end),
    }
    append_again(host, other_periods)
}

/// Appends `periods` again, because the lifting that was just appended would otherwise end them
/// too.
///
/// The end of a period is itself a lifting, which applies to all entries before it. The periods are
/// therefore appended in order of their end times, so that no end shortens another period. The open
/// period with the highest [`precedence`] comes last, because the last entry decides the status.
fn append_again(host: &mut dyn Host, mut periods: Vec<Period>) -> Result<()> {
    periods.sort_by_key(|period| (period.end_ms(), precedence(&period.start)));
    let deciding = periods.pop_if(|it| it.is_open());
    for Period { start, end } in periods {
        append(host, &start);
        match (end, start.source()) {
            // Append the end of an extension as if its source had been lifted. The entry must not
            // look like a new release, because that release would also exempt the operator from the
            // source's later withholdings.
            (Some(end), Some(source)) => {
                append(host, &Withholding { operator: source, ..end }.extended_to(start.operator));
            }
            (Some(end), None) => append(host, &end),
            (None, _) => {}
        }
    }
    deciding.map_or(Ok(()), |it| append_and_publish(host, &it.start))
}

/// Returns the sort key for an operator's open withholdings. The one with the greatest key decides
/// the status. A supervisor's direct withholding ranks highest, followed by the earliest extension.
fn precedence(withholding: &Withholding) -> (bool, Reverse<u64>) {
    (!withholding.is_automatic(), Reverse(withholding.effective_ms))
}

/// `extend`: records that a supervisor's withholding also covers a linked operator. The contract
/// cannot verify the link, because the party's node may have found it in private records.
pub(crate) fn extend(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ExtendWithholding { operator, source, mra, follows, ended } = decode_args(args)?;
    let context = host.context();
    let signer = author(&context)?;
    let party = &signer.member;
    check_log_length(host, &operator, party, Some(follows))?;
    let source_period = supervisor_period(host, &source, party, ended.map(|it| it.since_ms))?;
    let until_ms = ended.map_or(u64::MAX, |it| it.until_ms);
    let source_period =
        source_period.filter(|it| until_ms <= it.end_ms()).ok_or_else(|| not_withheld(party))?;
    if operator == source {
        return Err(already_withheld(&source_period.start));
    }
    check_partner(host, party, &operator, Some(&mra))?;
    let extensions = keys::extensions(&source, party);
    // Index the extension, so that lifting the source also ends it. If the index is full, the
    // extension is not indexed, and the party's node must lift it separately.
    if source_period.is_open() && scan::all(host, &extensions).len() < MAX_LIFTED_TOGETHER {
        host.set(&extensions.with(operator.as_bytes()), &[]);
    }
    let extension =
        Withholding { by: Person::of(signer), ..source_period.start.extended_to(operator) };
    match ended {
        None => extend_open(host, &extension)?,
        Some(ended) => extend_ended(host, &extension, ended, source_period.end_ms())?,
    }
    encode_result(&())
}

/// Records an open extension. The last entry of the log decides the operator's status. So if an
/// open withholding has at least the same [`precedence`], it is appended again after the extension.
fn extend_open(host: &mut dyn Host, extension: &Withholding) -> Result<()> {
    let open = open_withholdings(host, &extension.operator, &extension.party)?;
    if let Some(recorded) = open.iter().find(|it| is_same_decision(it, extension)) {
        return Err(already_withheld(recorded));
    }
    match open.first().filter(|it| precedence(it) >= precedence(extension)) {
        Some(deciding) => {
            append(host, extension);
            append_and_publish(host, deciding)
        }
        None => append_and_publish(host, extension),
    }
}

/// Records an extension that lasted from `since_ms` to `until_ms`. If the log already has this
/// extension, but with a later end or none, only records the end. `source_end_ms` is the time at
/// which the source withholding ended.
fn extend_ended(
    host: &mut dyn Host,
    extension: &Withholding,
    EndedPeriod { since_ms, until_ms }: EndedPeriod,
    source_end_ms: u64,
) -> Result<()> {
    let end = Withholding { is_withheld: false, effective_ms: until_ms, ..extension.clone() };
    let is_recorded = periods_after(host, &end)?.iter().any(|period| period.stems_from(extension));
    // Only a supervisor may end an extension earlier than its source ends.
    if is_recorded && until_ms < source_end_ms {
        return Err(already_withheld(extension));
    } else if until_ms > host.context().time_ms || !is_recorded && until_ms <= since_ms {
        let message = "an ended extension must end after its start, and not in the future";
        return Err(Rejection::new(code::EFFECTIVE_TIME_OUT_OF_RANGE, message));
    }
    if !is_recorded {
        append_and_publish(host, extension)?;
    }
    end_extension(host, extension, &end)
}

/// Returns the period of a supervisor's last withholding of an operator. With `since_ms`, only the
/// withholdings that took effect at that time count.
fn supervisor_period(
    host: &dyn Host,
    operator: &Hash,
    party: &str,
    since_ms: Option<u64>,
) -> Result<Option<Period>> {
    let mut end: Option<Withholding> = None;
    for entry in decisions(host, operator, party).rev() {
        let entry = entry?.decision;
        if !entry.is_withheld {
            end = end.into_iter().chain([entry]).min_by_key(|it| it.effective_ms);
        } else if !entry.is_automatic() && since_ms.is_none_or(|it| it == entry.effective_ms) {
            return Ok(Some(Period { start: entry, end }));
        }
    }
    Ok(None)
}

fn append(host: &mut dyn Host, decision: &Withholding) {
    host.append(&keys::withholding_log(&decision.operator, &decision.party), decision);
    host.append(&keys::withholdings(), decision);
}

/// Appends a decision to the logs and emits its event. On the first decision about an operator,
/// also calls [`mark_linked_to_withheld`] for each identifier of that operator.
fn append_and_publish(host: &mut dyn Host, decision: &Withholding) -> Result<()> {
    let operator = decision.operator;
    append(host, decision);
    host.publish(if decision.is_withheld { "aeo.withheld" } else { "aeo.lifted" }, decision);
    if host.get(&keys::ever_withheld(&operator)).is_none() {
        host.set(&keys::ever_withheld(&operator), &[]);
        for identifier in operator_and_alias_tags(host, operator) {
            mark_linked_to_withheld(host, identifier)?;
        }
    }
    Ok(())
}

fn tag_in_last_component(key: &Key) -> Option<Hash> {
    key.components().last()?.try_into().ok().map(Hash)
}

/// Returns the operator's lookup tag, and the tags of all aliases that were ever declared for the
/// operator.
fn operator_and_alias_tags(host: &dyn Host, operator: Hash) -> BTreeSet<Hash> {
    let alias_entries = scan::all(host, &keys::aliases_of(&operator));
    alias_entries
        .iter()
        .filter_map(|(key, _)| tag_in_last_component(key))
        .chain([operator])
        .collect()
}

/// Marks the operators that share `identifier` with an operator whose benefits were withheld.
/// Through aliases, one identifier can refer to several operators. If the benefits of one of them
/// were ever withheld, all the others are marked. The mark tells a verifier that a proof about the
/// marked operator must also cover the linked operators.
pub(crate) fn mark_linked_to_withheld(host: &mut dyn Host, identifier: Hash) -> Result<()> {
    let mut operators = BTreeSet::from([identifier]);
    for (_, value) in scan::all(host, &keys::alias_declarations(&identifier)) {
        let alias: Alias = decode_stored(&value)?;
        if alias.is_open() {
            operators.insert(alias.operator);
        }
    }
    let was_ever_withheld = |it: &&Hash| host.get(&keys::ever_withheld(it)).is_some();
    let withheld = Vec::from_iter(operators.iter().filter(was_ever_withheld));
    for operator in &operators {
        let key = keys::linked_to_withheld(operator);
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
    let key = keys::withholding_log(operator, party);
    (0..host.log_len(&key)).map(move |index| {
        let entry = host.log_read(&key, index).as_ref().and_then(RecordedWithholding::read);
        entry.ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "a withholding cannot be decoded")
        })
    })
}

/// Returns the party's open withholdings of an operator, newest first. These are the log entries
/// after the last lifting.
fn open_withholdings(host: &dyn Host, operator: &Hash, party: &str) -> Result<Vec<Withholding>> {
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

/// Whether two entries stem from one decision of a supervisor. A second decision on the same
/// operator with the same effective time corrects the first, and so counts as the same.
fn is_same_decision(first: &Withholding, second: &Withholding) -> bool {
    let source = |entry: &Withholding| entry.source().unwrap_or(entry.operator);
    first.effective_ms == second.effective_ms && source(first) == source(second)
}

/// A withholding or an extension in an operator's log.
struct Period {
    start: Withholding,
    /// The lifting that ends the period.
    end: Option<Withholding>,
}

impl Period {
    fn stems_from(&self, decision: &Withholding) -> bool {
        is_same_decision(&self.start, decision)
    }

    fn end_ms(&self) -> u64 {
        self.end.as_ref().map_or(u64::MAX, |it| it.effective_ms)
    }

    fn is_open(&self) -> bool {
        self.end.is_none()
    }
}

/// Returns the periods that `lifting` would shorten, without duplicates.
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
        } else if periods.iter().all(|it| !it.stems_from(&entry)) {
            periods.push(Period { start: entry, end: end.clone() });
        }
    }
    periods.reverse();
    Ok(periods)
}

/// Rejects the call if the party's log for this operator has changed since the caller read it.
/// `expected_len` is the call's argument `follows`; `None` skips the check.
fn check_log_length(
    host: &dyn Host,
    operator: &Hash,
    party: &str,
    expected_len: Option<u32>,
) -> Result<()> {
    if expected_len
        .is_some_and(|it| u64::from(it) != host.log_len(&keys::withholding_log(operator, party)))
    {
        let message = format!("{party} has made another decision on this operator meanwhile");
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    Ok(())
}

/// Checks that `party` has accepted the arrangement, and that another party to the arrangement has
/// authorized the operator.
fn check_partner(host: &dyn Host, party: &str, operator: &Hash, mra: Option<&str>) -> Result<()> {
    if let Some(mra) = mra.map(|id| mra::load(host, id)).transpose()? {
        let is_issuer = |member: &str| {
            member != party
                && !host.scan(&keys::authorizations_of(operator).with(member), None, 1).is_empty()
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
