//! Fields of a control result that the node can fill in.
//!
//! The fields are inserted into the text, so that validation sees everything else as the author wrote it.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

/// Adds `/entered` and `/author/pseudonym` where the document omits them.
pub(super) fn complete(document: &str, entered: &str, pseudonym: &str) -> String {
    let mut completed = document.to_owned();
    if let Some(author) = fields(document).and_then(|it| it.get("author").map(|it| it.get())) {
        // `author` is a slice of `document`.
        let start = author.as_ptr().addr() - document.as_ptr().addr();
        let filled = with_default(author, "pseudonym", pseudonym);
        completed.replace_range(start..start + author.len(), &filled);
    }
    with_default(&completed, "entered", entered)
}

fn fields(object: &str) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(object).ok()
}

/// Adds a string field to a JSON object that lacks it. Any other text stays unchanged.
fn with_default(object: &str, name: &str, value: &str) -> String {
    match fields(object) {
        Some(fields) if !fields.contains_key(name) => {
            let comma = if fields.is_empty() { "" } else { "," };
            object.replacen('{', &format!(r#"{{"{name}":"{value}"{comma}"#), 1)
        }
        _ => object.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_omitted_fields_are_added() {
        for (document, expected) in [
            ("{}", r#"{"entered":"T"}"#),
            (
                r#"{"a":1.50, "author": {"method":"é"}}"#,
                r#"{"entered":"T","a":1.50, "author": {"pseudonym":"P","method":"é"}}"#,
            ),
            (r#"{"entered":1,"author":{ }}"#, r#"{"entered":1,"author":{"pseudonym":"P" }}"#),
            (r#"{"author":{"pseudonym":0}}"#, r#"{"entered":"T","author":{"pseudonym":0}}"#),
            (r#"{"entered":null,"author":[{}]}"#, r#"{"entered":null,"author":[{}]}"#),
            ("[{}]", "[{}]"),
        ] {
            assert_eq!(complete(document, "T", "P"), expected);
        }
    }
}
