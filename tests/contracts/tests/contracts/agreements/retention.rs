//! Retention periods, cutoffs, holds and their declarations.

use precinto_protocol::{
    aeo::DAY_MS,
    agreements::retention::{
        DATE_DOCUMENTS, DECLARE, EXPIRE, Expire, ExpiryDeclaration, Hold, MAX_DATED, Retention,
        SET_HOLD, SET_PERIOD, SetHold, SetPeriod, ValidityEnds, WAITING_MS,
    },
    records::Month,
};

use super::*;

native_and_wasm!(
    in crate::agreements::retention;
    a_shorter_period_needs_two_persons_and_waits,
    one_person_lengthens_or_cancels_a_period,
    a_cutoff_follows_the_ledgers_time_and_never_falls,
    a_hold_continues_until_a_cutoff_applies_its_release,
    a_node_declares_only_an_existing_cutoff_for_its_own_member,
    a_call_dates_up_to_200_documents,
);

const RESULT: RecordType = RecordType::ControlResult;
const FIRST: &[Role] = &[Role::Supervisor];
const SECOND: &[Role] = &[Role::Supervisor, Role::Officer];

/// Returns the payload of the call's event, if it has one, or the code of the refusal.
fn call<T: for<'b> minicbor::Decode<'b, ()>>(
    ledger: &mut MockLedger,
    roles: &[Role],
    method: &str,
    args: &impl minicbor::Encode<()>,
) -> Result<Option<T>, String> {
    ledger.call(&[signer("uy-dna", roles)], method, args).map_err(|it| it.code)?;
    Ok(ledger.events().first().map(|it| minicbor::decode(&it.1).unwrap()))
}

/// Returns the period in force, the approved one and the proposed one.
fn set(
    ledger: &mut MockLedger,
    roles: &[Role],
    months: Option<u32>,
) -> Result<[Option<u32>; 3], String> {
    let period = SetPeriod { record_type: RESULT, months };
    let it: Retention = call(ledger, roles, SET_PERIOD, &period)?.ok_or("unchanged")?;
    Ok([it.months, it.approved.map(|it| it.months), it.proposed.map(|it| it.months)])
}

fn start_period(ledger: &mut MockLedger, months: u32) {
    set(ledger, FIRST, Some(months)).unwrap();
    set(ledger, SECOND, Some(months)).unwrap();
    ledger.time_ms += WAITING_MS;
}

fn months_ago(ledger: &MockLedger, months: u32) -> Month {
    Month(Month::of(Date::of_ms(ledger.time_ms)).0 - months)
}

/// Returns whether the cutoff rose.
fn expire(ledger: &mut MockLedger, month: Month) -> Result<bool, String> {
    let args = Expire { record_type: RESULT, month };
    Ok(call::<Retention>(ledger, &[Role::Node], EXPIRE, &args)?.is_some())
}

fn a_shorter_period_needs_two_persons_and_waits(mut ledger: MockLedger) {
    let ledger = &mut ledger;
    for months in [0, 1201] {
        assert_eq!(set(ledger, FIRST, Some(months)), Err("bad-arguments".into()));
    }
    let of_models = SetPeriod { record_type: RecordType::Model, months: Some(1) };
    assert_eq!(
        call::<Retention>(ledger, FIRST, SET_PERIOD, &of_models),
        Err("bad-arguments".into())
    );
    assert_eq!(set(ledger, FIRST, Some(1200)), Ok([None, None, Some(1200)]));
    assert_eq!(set(ledger, FIRST, Some(1200)), Err(code::SAME_PERSON.into()));
    assert_eq!(set(ledger, SECOND, Some(60)), Ok([None, None, Some(60)]), "another period");
    ledger.time_ms += PENDING_FOR_MS - 1000;
    assert_eq!(set(ledger, FIRST, Some(60)), Ok([None, None, Some(60)]), "too late to approve");
    let approved_ms = ledger.time_ms;
    assert_eq!(set(ledger, SECOND, Some(60)), Ok([None, Some(60), None]));
    ledger.time_ms = approved_ms + WAITING_MS - 1;
    assert_eq!(expire(ledger, Month::FIRST), Err(code::NOT_DUE.into()));
    ledger.time_ms = approved_ms + 14 * DAY_MS;
    assert_eq!(expire(ledger, Month::FIRST), Ok(true));
    assert_eq!(set(ledger, FIRST, Some(59)), Ok([Some(60), None, Some(59)]));
}

fn one_person_lengthens_or_cancels_a_period(mut ledger: MockLedger) {
    let ledger = &mut ledger;
    start_period(ledger, 60);
    assert_eq!(set(ledger, FIRST, Some(60)), Err("unchanged".into()));
    assert_eq!(set(ledger, FIRST, Some(72)), Ok([Some(72), None, None]));
    set(ledger, FIRST, Some(12)).unwrap();
    assert_eq!(set(ledger, SECOND, Some(12)), Ok([Some(72), Some(12), None]));
    assert_eq!(set(ledger, FIRST, Some(24)), Ok([Some(72), Some(24), None]));
    assert_eq!(set(ledger, FIRST, Some(12)), Ok([Some(72), Some(24), Some(12)]));
    assert_eq!(set(ledger, FIRST, Some(72)), Ok([Some(72), None, None]));
    assert_eq!(set(ledger, FIRST, None), Ok([None; 3]));
    assert_eq!(expire(ledger, Month::FIRST), Err(code::NOT_DUE.into()));
}

fn a_cutoff_follows_the_ledgers_time_and_never_falls(mut ledger: MockLedger) {
    let ledger = &mut ledger;
    start_period(ledger, 12);
    let [early, due, older] = [11, 12, 13].map(|it| months_ago(ledger, it));
    assert_eq!(expire(ledger, early), Err(code::NOT_DUE.into()));
    assert_eq!([due, due, older].map(|it| expire(ledger, it).unwrap()), [true, false, false]);
    let of_partner = Expire { record_type: RESULT, month: due };
    let refused = ledger.call(&[signer("br-rfb", &[Role::Node])], EXPIRE, &of_partner);
    assert_eq!(refused.unwrap_err().code, code::NOT_DUE, "each member has its own period");
    ledger.time_ms += 31 * DAY_MS;
    assert_eq!(expire(ledger, early), Ok(true));
}

fn a_hold_continues_until_a_cutoff_applies_its_release(mut ledger: MockLedger) {
    let ledger = &mut ledger;
    let hold = |ledger: &mut MockLedger, is_held| {
        let args = SetHold { record_type: RESULT, id: RecordId([1; 16]), is_held };
        call::<Hold>(ledger, FIRST, SET_HOLD, &args).unwrap().map(|it| (it.held_ms, it.released_ms))
    };
    start_period(ledger, 12);
    assert_eq!(hold(ledger, false), None);
    let held_ms = ledger.time_ms;
    assert_eq!([true, true].map(|it| hold(ledger, it)), [Some((held_ms, None)), None]);
    expire(ledger, months_ago(ledger, 13)).unwrap();
    let released_ms = Some(ledger.time_ms);
    assert_eq!([false, false].map(|it| hold(ledger, it)), [Some((held_ms, released_ms)), None]);
    assert_eq!(hold(ledger, true), Some((held_ms, None)));
    hold(ledger, false);
    expire(ledger, months_ago(ledger, 12)).unwrap();
    let now_ms = ledger.time_ms;
    assert_eq!(hold(ledger, true), Some((now_ms, None)), "a new hold, after that cutoff");
}

fn a_node_declares_only_an_existing_cutoff_for_its_own_member(mut ledger: MockLedger) {
    let ledger = &mut ledger;
    start_period(ledger, 12);
    let [older, newer] = [13, 12].map(|it| months_ago(ledger, it));
    let declare = |ledger: &mut MockLedger, holder: &str, cutoff| {
        let declaration = ExpiryDeclaration {
            owner: "uy-dna".into(),
            record_type: RESULT,
            cutoff,
            holder: holder.into(),
            node: 1,
            declared_ms: 0,
        };
        let declared = call::<ExpiryDeclaration>(ledger, &[Role::Node], DECLARE, &declaration)?;
        Ok::<_, String>(declared.map(|it| it.declared_ms))
    };
    assert_eq!(declare(ledger, "uy-dna", older), Err("bad-arguments".into()));
    [older, newer].into_iter().for_each(|it| assert_eq!(expire(ledger, it), Ok(true)));
    assert_eq!(declare(ledger, "br-rfb", older), Err("bad-arguments".into()));
    for (cutoff, is_new) in [(older, true), (older, false), (newer, true), (older, false)] {
        let now_ms = ledger.time_ms;
        assert_eq!(declare(ledger, "uy-dna", cutoff), Ok(is_new.then_some(now_ms)));
    }
}

fn a_call_dates_up_to_200_documents(mut ledger: MockLedger) {
    for (count, is_accepted) in [(0, false), (MAX_DATED, true), (MAX_DATED + 1, false)] {
        let ends =
            ValidityEnds((0..count).map(|it| (Hash([it as u8; 32]), Month::FIRST)).collect());
        let result = ledger.call(&[signer("uy-dna", &[Role::Node])], DATE_DOCUMENTS, &ends);
        assert_eq!(result.is_ok(), is_accepted, "{count}: {result:?}");
    }
}
