//! [`Place`]: a value inside a record, with its JSON pointer.

use std::fmt::Write;

use serde_json::Value;

/// A value, and the JSON pointer to it.
#[derive(Clone)]
pub(crate) struct Place<'r> {
    pub(crate) value: &'r Value,
    pub(crate) pointer: String,
}

impl<'r> Place<'r> {
    pub(crate) fn root(value: &'r Value) -> Self {
        Place { value, pointer: String::new() }
    }

    /// A field of an object.
    pub(crate) fn field(&self, name: &str) -> Option<Place<'r>> {
        let value = self.value.get(name)?;
        Some(Place { value, pointer: below(&self.pointer, name) })
    }

    /// The entries of a list that is a field of an object; none if there is no such list.
    pub(crate) fn entries(&self, name: &str) -> impl Iterator<Item = Place<'r>> + use<'r> {
        self.field(name).into_iter().flat_map(Place::all)
    }

    /// The entries of a list; none if it is something else.
    pub(crate) fn all(self) -> impl Iterator<Item = Place<'r>> + use<'r> {
        let Place { value, pointer } = self;
        let entry = move |(index, value)| Place { value, pointer: nth(&pointer, index) };
        value.as_array().into_iter().flatten().enumerate().map(entry)
    }

    /// A field that is a text.
    pub(crate) fn text(&self, name: &str) -> Option<&'r str> {
        self.value.get(name)?.as_str()
    }

    /// A field that is a number.
    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.value.get(name)?.as_u64()
    }

    /// Where a field is, or would be.
    pub(crate) fn at(&self, name: &str) -> String {
        below(&self.pointer, name)
    }
}

/// The way to a value while a record is gone through. Only of what is wrong it becomes a [pointer](Way::pointer): a
/// record has a hundred values and nearly always nothing wrong.
#[derive(Clone, Copy)]
pub(crate) enum Way<'w> {
    /// To the record itself.
    Root,
    /// To a field of an object.
    Field(&'w Way<'w>, &'w str),
    /// To an entry of a list.
    Entry(&'w Way<'w>, usize),
}

impl Way<'_> {
    /// The JSON pointer (RFC 6901).
    pub(crate) fn pointer(&self) -> String {
        match self {
            Way::Root => String::new(),
            Way::Field(to, name) => below(&to.pointer(), name),
            Way::Entry(to, index) => nth(&to.pointer(), *index),
        }
    }
}

/// The pointer to a field of what `pointer` leads to (RFC 6901).
pub(crate) fn below(pointer: &str, name: &str) -> String {
    if name.bytes().any(|it| it == b'~' || it == b'/') {
        return format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
    }
    [pointer, "/", name].concat()
}

/// Returns the pointer to an entry of the list at `pointer`.
fn nth(pointer: &str, index: usize) -> String {
    let mut entry = String::with_capacity(pointer.len() + 4);
    write!(entry, "{pointer}/{index}").expect("writing to a string does not fail");
    entry
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pointers_escape_tildes_and_slashes() {
        let lines = Way::Field(&Way::Root, "lines");
        let entry = Way::Entry(&lines, 12);
        for (name, pointer) in
            [("hs", "/lines/12/hs"), ("a/", "/lines/12/a~1"), ("~", "/lines/12/~0")]
        {
            assert_eq!(Way::Field(&entry, name).pointer(), pointer);
        }
    }
}
