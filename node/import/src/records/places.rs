//! Keeps a [draft mapping](crate::draft) or an import from taking the names of places for their
//! codes. A name such as `LUQUE` has the form of a UN/LOCODE, here that of a place in Luxembourg.

use precinto_tabular::Remedy;

use super::{shape::Shape, value::Kind};
use crate::{
    Binding, BoundField, Notice, Rule,
    draft::{Sources, columns::Column, labels::country},
    placeholder::is_placeholder,
};

/// The advice that a draft shows for a place.
pub(super) const NOTE: &str =
    r#"a UN/LOCODE such as UYMVD, and not a name; { value = "" } leaves the field empty"#;

pub(super) fn is_place(shape: &Shape, field: &str) -> bool {
    matches!(shape.find(field), Some((_, Kind::UpperCaseCode(list))) if list == "places")
}

/// Whether every value of a column has the form of a UN/LOCODE. A majority is not enough, because
/// most rows may have the one name that has this form.
pub(super) fn has_place_codes(column: &Column) -> bool {
    let is_code = |text: &str| {
        let code = text.replace(' ', "");
        code.len() == 5 && code.get(..2).and_then(country).is_some()
    };
    column.values.iter().all(|(cell, _)| is_code(cell.text()) || is_placeholder(cell.text()))
}

/// Leaves each place unread that has a column by its heading alone, unless the heading is exactly
/// the field's name.
pub(super) fn review_places(shape: &Shape, sources: &mut Sources<'_>) {
    let places = sources.fields.keys().filter(|it| is_place(shape, it));
    for name in Vec::from_iter(places.cloned()) {
        sources.release_if(&name, |it| it.heading != name);
        // Without an entry in the mapping, the import would read the column by its heading.
        sources.set_if_absent(&name, Rule { value: Some("".into()), ..Rule::default() });
    }
}

/// Returns a warning about each place that an import reads from such a column.
pub(super) fn notices(shape: &Shape, binding: &Binding) -> Vec<Notice> {
    let is_guessed = |it: &&BoundField| {
        it.is_matched_by_heading() && it.column != it.name && is_place(shape, &it.name)
    };
    let notice = |BoundField { name, column, .. }: &BoundField| {
        let detail = format!(
            "warning: the column {column:?} is read as UN/LOCODEs, so the name LUQUE would be a \
             place in Luxembourg. Write under [fields] \"{name}\" = {column:?} if it has codes, or \
             \"{name}\" = {{ value = \"\" }} if it has names"
        );
        let notice = Notice::new("unclear-columns", detail).with(Remedy::new("fields", &[name]));
        Notice { value: Some(column.clone()), ..notice }
    };
    binding.fields.iter().filter(is_guessed).map(notice).collect()
}
