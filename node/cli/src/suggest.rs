//! "Did you mean" suggestions for mistyped input.

use precinto_records::nearest;

/// Maximum number of names that a hint lists if no name is similar to the input.
const MAX_LISTED: usize = 20;

/// Returns a hint for the unknown name `word`: the most similar `known` names, or else a list of
/// the known names.
pub fn hint(word: &str, known: &[&str]) -> String {
    let similar_names = nearest(word, known);
    if similar_names.is_empty() {
        let listed = known[..known.len().min(MAX_LISTED)].join(", ");
        let ellipsis = if known.len() > MAX_LISTED { ", ..." } else { "" };
        return format!("expected one of: {listed}{ellipsis}");
    }
    let quoted: Vec<String> = similar_names.iter().map(|name| format!("{name:?}")).collect();
    format!("did you mean {}?", quoted.join(" or "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hint_suggests_similar_names_or_else_lists_all() {
        let schemes = ["uy-rut", "cl-rut", "pe-ruc", "eori", "br-cnpj"];
        assert_eq!(hint("eory", &schemes), "did you mean \"eori\"?");
        assert_eq!(hint("rut", &schemes), "did you mean \"uy-rut\" or \"cl-rut\"?");
        assert_eq!(hint("passport", &["a", "b"]), "expected one of: a, b");
        let many = ["far-away"; 30];
        assert!(hint("x", &many).ends_with("far-away, ..."));
    }
}
