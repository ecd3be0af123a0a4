//! Compares the unit that a mapping states with a known unit in the column's headings.

use precinto_tabular::{Misread, Remedy};

use super::{Reading, RecordUnit, questions::choices, scale, symbol};
use crate::{binding::BoundField, problem::misread};

/// Refuses the stated scale `given` if the headings name a unit that contradicts it. Unknown words
/// in the headings refuse nothing.
pub(super) fn check(
    field: &BoundField,
    record: &RecordUnit,
    reading: &Reading,
    given: i8,
) -> Result<(), Misread> {
    let heading_unit = reading.unit.as_deref().or(reading.spelt_unit);
    let Some((unit, record_unit)) = heading_unit.zip(record.code.as_deref()) else { return Ok(()) };
    // A larger scale may include a multiplier, as for `Thousand tonnes`. If that scale is also the
    // answer for another unit, the heading must have the multiplier in digits: `(1000 kg)`.
    let may_include_multiplier = || {
        let is_other_unit =
            choices(Some(record_unit)).iter().any(|it| it.scale == given && it.power == 0);
        reading.doubt.is_some() && (reading.has_round_number || !is_other_unit)
    };
    let advice = match scale(unit, record_unit) {
        Some(needed) if needed == given || record.is_money => return Ok(()),
        Some(needed) if needed < given && may_include_multiplier() => return Ok(()),
        Some(needed) => format!("set `scale = {needed}` in the mapping"),
        None => "convert the column and correct its heading".into(),
    };
    let stated = choices(Some(record_unit)).into_iter().find(|it| it.scale == given);
    let stated =
        stated.map_or(format!("10^{given} {}", symbol(record_unit)), |it| it.describe("1"));
    let reason =
        format!("is in {} by its heading, but the mapping reads 1 as {stated}", symbol(unit));
    let hint = format!("{advice}. If the heading misleads, add it to `harmless` in the mapping");
    Err(misread(reason, hint)
        .with_code("other-unit")
        .with_remedy(Remedy::new("fields", &[&field.name])))
}
