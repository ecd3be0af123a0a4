//! "Did you mean" suggestions: the known names that are closest to an input.

/// Maximum number of suggestions.
const MAX_SUGGESTIONS: usize = 3;

/// Returns the known names that have `text` as a component (`rut` in `uy-rut`, `pistol` in
/// `weapon.pistol`). If there are none, returns the names within a small edit distance of `text`,
/// closest first.
pub fn nearest<'a>(text: &str, known: &[&'a str]) -> Vec<&'a str> {
    let text = text.to_lowercase();
    let has_part =
        |name: &&&str| name.split(['-', '.', '/']).any(|part| part.eq_ignore_ascii_case(&text));
    let component_matches: Vec<_> =
        known.iter().filter(has_part).take(MAX_SUGGESTIONS).copied().collect();
    if !component_matches.is_empty() {
        return component_matches;
    }
    let mut similar_names: Vec<_> = known
        .iter()
        .map(|name| (strsim::levenshtein(&text, &name.to_lowercase()), *name))
        // At most a third of the letters may differ, or one letter in a very short name. A higher
        // limit would suggest names only because they are short.
        .filter(|(distance, name)| *distance <= (name.len() / 3).max(1))
        .collect();
    similar_names.sort_by_key(|(distance, _)| *distance);
    similar_names.into_iter().take(MAX_SUGGESTIONS).map(|(_, name)| name).collect()
}

#[cfg(test)]
mod tests {
    use precinto_protocol::aeo::{Action, Scheme};

    use super::*;

    fn suggested_schemes(text: &str) -> Vec<&'static str> {
        let known: Vec<_> = Scheme::ALL.iter().map(|scheme| scheme.name()).collect();
        nearest(text, &known)
    }

    #[test]
    fn a_scheme_without_its_country_prefix_suggests_each_matching_scheme() {
        assert_eq!(suggested_schemes("rut"), ["cl-rut", "uy-rut"]);
        assert_eq!(suggested_schemes("RUC"), ["ec-ruc", "pe-ruc", "py-ruc"]);
    }

    #[test]
    fn a_typo_gets_a_suggestion_and_unrelated_text_gets_none() {
        assert_eq!(suggested_schemes("br-cnjp"), ["br-cnpj"]);
        assert_eq!(suggested_schemes("euri"), ["eori"]);
        assert!(suggested_schemes("").is_empty() && suggested_schemes("passport").is_empty());
        let actions: Vec<_> = Action::ALL.iter().map(|action| action.name()).collect();
        assert_eq!(nearest("suspnd", &actions), ["suspend"]);
    }
}
