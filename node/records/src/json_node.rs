//! [`JsonNode`]: a value inside a record, with its JSON pointer.

use std::fmt::Write;

use serde_json::Value;

/// A value, and the JSON pointer to it.
#[derive(Clone)]
pub(crate) struct JsonNode<'r> {
    pub(crate) value: &'r Value,
    pub(crate) pointer: String,
}

impl<'r> JsonNode<'r> {
    pub(crate) fn root(value: &'r Value) -> Self {
        JsonNode { value, pointer: String::new() }
    }

    /// Returns a field of this object.
    pub(crate) fn field(&self, name: &str) -> Option<JsonNode<'r>> {
        let value = self.value.get(name)?;
        Some(JsonNode { value, pointer: child_pointer(&self.pointer, name) })
    }

    /// Returns the entries of an array field. Yields nothing if there is no such array.
    pub(crate) fn entries(&self, name: &str) -> impl Iterator<Item = JsonNode<'r>> + use<'r> {
        self.field(name).into_iter().flat_map(JsonNode::into_entries)
    }

    /// Returns the entries of this array. Yields nothing if the value is not an array.
    pub(crate) fn into_entries(self) -> impl Iterator<Item = JsonNode<'r>> + use<'r> {
        let JsonNode { value, pointer } = self;
        let entry =
            move |(index, value)| JsonNode { value, pointer: entry_pointer(&pointer, index) };
        value.as_array().into_iter().flatten().enumerate().map(entry)
    }

    /// Returns a field's value if it is a string.
    pub(crate) fn text(&self, name: &str) -> Option<&'r str> {
        self.value.get(name)?.as_str()
    }

    /// Returns a field's value if it is an unsigned integer.
    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.value.get(name)?.as_u64()
    }

    /// Returns the JSON pointer to a field, whether or not the field exists.
    pub(crate) fn pointer_to(&self, name: &str) -> String {
        child_pointer(&self.pointer, name)
    }
}

/// The path to a value during a traversal of a record. A path is converted to a
/// [pointer](JsonPath::pointer) only when needed, because a typical record has a hundred values and
/// no errors.
#[derive(Clone, Copy)]
pub(crate) enum JsonPath<'w> {
    /// The record itself.
    Root,
    /// A field of an object.
    Field(&'w JsonPath<'w>, &'w str),
    /// An entry of an array.
    Entry(&'w JsonPath<'w>, usize),
}

impl JsonPath<'_> {
    /// Returns the path as a JSON pointer (RFC 6901).
    pub(crate) fn pointer(&self) -> String {
        match self {
            JsonPath::Root => String::new(),
            JsonPath::Field(parent, name) => child_pointer(&parent.pointer(), name),
            JsonPath::Entry(parent, index) => entry_pointer(&parent.pointer(), *index),
        }
    }
}

/// Returns the pointer to a field of the object at `pointer` (RFC 6901).
pub(crate) fn child_pointer(pointer: &str, name: &str) -> String {
    if name.bytes().any(|it| it == b'~' || it == b'/') {
        return format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
    }
    [pointer, "/", name].concat()
}

/// Returns the pointer to an entry of the list at `pointer`.
fn entry_pointer(pointer: &str, index: usize) -> String {
    let mut entry = String::with_capacity(pointer.len() + 4);
    write!(entry, "{pointer}/{index}").expect("writing to a string does not fail");
    entry
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pointers_escape_tildes_and_slashes() {
        let lines = JsonPath::Field(&JsonPath::Root, "lines");
        let entry = JsonPath::Entry(&lines, 12);
        for (name, pointer) in
            [("hs", "/lines/12/hs"), ("a/", "/lines/12/a~1"), ("~", "/lines/12/~0")]
        {
            assert_eq!(JsonPath::Field(&entry, name).pointer(), pointer);
        }
    }
}
