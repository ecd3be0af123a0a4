//! Finds the warnings about the models that filed control results name. A check returns these
//! warnings with its comparison, but a national system usually files without a check.

use std::collections::BTreeMap;

use precinto_ports::{RecordsPort, Submission};
use precinto_records::{Problem, RecordType};
use serde::Deserialize;

#[derive(Deserialize)]
struct NamingResult {
    selection: Selection,
}

#[derive(Deserialize)]
struct Selection {
    model: String,
}

/// Returns the warning of each valid control result that has one, by the result's index. Only the
/// first result that names a model is checked.
pub(super) async fn warnings<'a>(
    records_port: &dyn RecordsPort,
    results: impl Iterator<Item = (usize, &'a str)>,
    submission: impl Fn(usize) -> Submission,
) -> BTreeMap<usize, Problem> {
    let mut indexes_by_model = BTreeMap::<String, Vec<usize>>::new();
    for (index, text) in results.filter(|(_, text)| text.contains(r#""model""#)) {
        if let Ok(NamingResult { selection }) = serde_json::from_str(text) {
            indexes_by_model.entry(selection.model).or_default().push(index);
        }
    }
    if indexes_by_model.is_empty() {
        return BTreeMap::new();
    }
    let first_results = indexes_by_model.values().map(|it| submission(it[0])).collect();
    // The results are filed by now, so a failed check must not fail the request.
    let checks = records_port.check(RecordType::ControlResult, first_results).await;
    let mut warnings = BTreeMap::new();
    for (check, indexes) in checks.into_iter().flatten().zip(indexes_by_model.values()) {
        let mut found = check.into_iter().flat_map(|it| it.warnings);
        if let Some(warning) = found.find(|it| it.pointer == "/selection/model") {
            warnings.extend(indexes.iter().map(|index| (*index, warning.clone())));
        }
    }
    warnings
}
