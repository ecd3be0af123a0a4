//! Keeps a [draft mapping](crate::draft) from taking the names of places for their codes. A name
//! such as `LUQUE` has the form of a UN/LOCODE, here that of a place in Luxembourg.

use super::{shape::Shape, value::Kind};
use crate::{
    Rule,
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

/// Reviews each place that has a column by its heading alone, unless the heading is exactly the
/// field's name. The column becomes a proposal if it has codes, and is left unread otherwise.
pub(super) fn review_places(shape: &Shape, sources: &mut Sources<'_>) {
    let places = sources.fields.keys().filter(|it| is_place(shape, it));
    for name in Vec::from_iter(places.cloned()) {
        sources.release_if(&name, |it| it.heading != name && !has_place_codes(it));
        match sources.fields.get_mut(&name) {
            Some(source) if source.column.is_some_and(|it| it.heading == name) => {}
            Some(source) => source.add_to_mapping(&name),
            // Without an entry in the mapping, the import would read the column by its heading.
            None => {
                sources.set_if_absent(&name, Rule { value: Some("".into()), ..Rule::default() })
            }
        }
    }
}
