//! The option `--scores`: has the node test an external model on a file of its scores.

use std::{collections::BTreeMap, path::Path};

use anyhow::ensure;
use precinto_client::Client;
use precinto_tabular::{Error, Head, Options, Row, fold};
use serde_json::{Value, json};

use crate::{exit::Failure, output::loading::CONTROL_RESULTS, reading};

const COLUMNS: [&str; 2] = ["reference", "score"];

/// Returns the node's review of `scores`. `form` has the other fields of the request.
pub(super) async fn evaluate(
    client: &Client,
    scores: &BTreeMap<String, f64>,
    mut form: Value,
) -> anyhow::Result<Value> {
    form["scores"] = json!(scores);
    Ok(CONTROL_RESULTS.when_loaded(client, || client.evaluate_scores(&form)).await?)
}

/// Reads a table with the columns `reference` and `score`.
pub(super) fn read_scores(file: &Path) -> anyhow::Result<BTreeMap<String, f64>> {
    let mut scores = BTreeMap::new();
    let find_columns = |head: Head| {
        let column_index = |name: &str| {
            let indexes = Vec::from_iter(
                (0..head.headings.len()).filter(|index| fold(&head.headings[*index]) == name),
            );
            let [only] = indexes[..] else {
                let message = format!("the table must have one column {name:?}");
                return Err(Error::new(
                    "bad-columns",
                    message,
                    "write the columns reference and score",
                ));
            };
            Ok(only)
        };
        Ok([column_index(COLUMNS[0])?, column_index(COLUMNS[1])?])
    };
    let add_row = |columns: &mut [usize; 2], row: Row| {
        let row_error =
            |message: String, hint: &str| Error::new("bad-rows", message, hint).at_line(row.line);
        if let Some(problem) = &row.problem {
            return Err(row_error(problem.clone(), "write one cell for each column"));
        }
        let [reference, text] = columns.map(|index| row.cells[index].text());
        let score = text.parse().ok().filter(|it| (0.0..=1.0).contains(it));
        let score = score.ok_or_else(|| {
            row_error(
                format!("{text:?} is not a score"),
                "write a number from 0 to 1, with a decimal point",
            )
        })?;
        match scores.insert(reference.to_owned(), score) {
            Some(other) if other != score => Err(row_error(
                format!("{reference:?} has two scores"),
                "write one for each control result, such as the highest",
            )),
            _ => Ok(()),
        }
    };
    let is_known = |heading: &str| COLUMNS.contains(&&*fold(heading));
    precinto_tabular::read(
        reading::open(file)?,
        &Options::default(),
        is_known,
        find_columns,
        add_row,
    )
    .map_err(|it| reading::failure(file, it))?;
    ensure!(
        !scores.is_empty(),
        Failure::failed(
            "bad-rows",
            format!("{} has no scores", file.display()),
            "add a row for each control result"
        )
    );
    Ok(scores)
}
