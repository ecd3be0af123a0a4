//! Short descriptions of a control result's irregularities and route, for table cells.

use precinto_wire::results::{FoundIrregularity, ResultOutline};

use crate::output;

/// Describes the irregularities that a control found, such as
/// `251 KGM cocaine (serious, reefer-unit)`.
pub(in crate::commands) fn describe_irregularities(outline: &ResultOutline) -> String {
    let mut descriptions = Vec::from_iter(outline.found.iter().map(describe_irregularity));
    let omitted_count = outline.irregularities.saturating_sub(descriptions.len());
    descriptions.extend((omitted_count > 0).then(|| format!("{omitted_count} more")));
    output::plain(&descriptions.join("; "))
}

fn describe_irregularity(irregularity: &FoundIrregularity) -> String {
    let goods = irregularity
        .drug
        .as_deref()
        .or(irregularity.irregularity.as_deref())
        .unwrap_or("irregularity");
    let words = [irregularity.amount.as_deref(), irregularity.unit.as_deref(), Some(goods)];
    let words = Vec::from_iter(words.into_iter().flatten()).join(" ");
    let details = Vec::from_iter(
        [irregularity.severity.as_deref(), irregularity.concealment.as_deref()]
            .into_iter()
            .flatten(),
    );
    if details.is_empty() { words } else { format!("{words} ({})", details.join(", ")) }
}

/// Returns the route with the place of the control, such as `PY > BR at UYMVD`.
pub(in crate::commands) fn describe_route(outline: &ResultOutline) -> String {
    let ResultOutline { place, departure, via, destination, .. } = outline;
    let [first, last] = [departure, destination].map(|it| it.as_deref().unwrap_or("?"));
    let countries =
        Vec::from_iter([first].into_iter().chain(via.iter().map(String::as_str)).chain([last]));
    let route = (countries != ["?", "?"]).then(|| countries.join(" > "));
    let parts = route.into_iter().chain(place.iter().map(|it| format!("at {it}")));
    output::plain(&Vec::from_iter(parts).join(" "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_most_severe_irregularity_comes_first_and_an_unknown_end_of_a_route_is_marked() {
        let outline = ResultOutline::from_document(&json!({
            "place": "UYMVD", "route": { "via": ["AR"], "destination": "BR" },
            "irregularities": [
                { "type": "wrong-weight", "severity": "minor" },
                { "type": "drugs", "severity": "serious", "drug": { "type": "cocaine" }, "quantity": { "amount": "251", "unit": "KGM" } },
            ],
        }));
        assert_eq!(
            describe_irregularities(&outline),
            "251 KGM cocaine (serious); wrong-weight (minor)"
        );
        assert_eq!(describe_route(&outline), "? > AR > BR at UYMVD");
        assert_eq!(describe_route(&ResultOutline::default()), "");
    }
}
