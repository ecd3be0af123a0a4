//! Headings that span several rows, such as `Validity` above `From` and `Until`. Each such row is a
//! *tier*.

use std::collections::BTreeMap;

use super::{Headings, Line};
use crate::Cell;

/// Maximum number of additional heading rows above or below the detected heading row.
pub(super) const MAX_TIERS: usize = 2;

/// Extends the headings that were found in `lines[index]` with the heading rows above and below.
pub(super) fn extend_headings(
    headings: &mut Headings,
    lines: &[Line],
    index: usize,
    is_known: &dyn Fn(&str) -> bool,
) {
    let continues_headings =
        |lower: &usize| is_subheading_row(&lines[lower - 1], &lines[*lower], is_known);
    let last = (index + 1..lines.len())
        .take(MAX_TIERS)
        .take_while(continues_headings)
        .last()
        .unwrap_or(index);
    let first = last - (1..=last).rev().take(MAX_TIERS).take_while(continues_headings).count();
    let tiers = &lines[first..=last];
    let captions =
        lines[..first].last().filter(|above| first == last && has_captions(above, &tiers[0]));
    if first == last && captions.is_none() {
        return;
    }
    // The headings of each column, from the bottom row upwards.
    let mut columns = vec![Vec::new(); tiers.iter().map(Line::width).max().unwrap_or(0)];
    for (line, is_tier) in
        tiers.iter().rev().map(|tier| (tier, true)).chain(captions.map(|line| (line, false)))
    {
        let heading_columns = heading_columns(line, columns.len());
        for (index, (texts, heading_column)) in columns.iter_mut().zip(heading_columns).enumerate()
        {
            let text = line.text(heading_column);
            let applies = !texts.is_empty() || (is_tier && heading_column == index);
            if applies && !text.is_empty() && texts.last() != Some(&text) {
                texts.push(text);
            }
        }
    }
    let mut counts = BTreeMap::<&str, usize>::new();
    columns
        .iter()
        .filter_map(|it| it.first())
        .for_each(|heading| *counts.entry(heading).or_default() += 1);
    let name_and_group = |texts: &Vec<&str>| {
        let Some((heading, above)) = texts.split_first() else { return Default::default() };
        let group = above.iter().rev().copied().collect::<Vec<_>>().join("/");
        let qualified_name = format!("{group}/{heading}");
        let needs_qualifier =
            !above.is_empty() && (counts[heading] > 1 || is_known(&qualified_name));
        (if needs_qualifier { qualified_name } else { (*heading).to_owned() }, group)
    };
    (headings.names, headings.groups) = columns.iter().map(name_and_group).unzip();
    headings.rows = tiers.iter().map(Line::texts).collect();
    headings.line = lines[last].number;
}

/// Returns the remarks on each column, from the lines next to the headings. A text above the first
/// heading is the table's title, and a text below is a remark only if it is in brackets.
pub(super) fn remarks(names: &[String], above: Option<&Line>, below: Option<&Line>) -> Vec<String> {
    let first = names.iter().position(|it| !it.is_empty()).unwrap_or(0);
    let above = above.filter(|it| it.text(first).is_empty());
    let above = above.map(|line| (line, heading_columns(line, names.len())));
    let is_remark =
        |text: &&str| text.starts_with(['(', '[']) && text.contains(char::is_alphabetic);
    let remark = |column: usize| {
        let upper = above.as_ref().map(|(line, columns)| line.text(columns[column]));
        let lower = below.map(|it| it.text(column)).filter(is_remark);
        [upper, lower].into_iter().flatten().collect()
    };
    (0..names.len()).map(remark).collect()
}

/// Maximum length, in bytes, of a heading that spans several columns. The limit bounds memory,
/// because each of these columns gets a copy of the heading.
const MAX_GROUP_BYTES: usize = 256;

/// Returns, for each column, the index of the column whose heading spans it. In a line without
/// merged cells, a heading spans the empty cells to its right.
fn heading_columns(line: &Line, width: usize) -> Vec<usize> {
    let mut heading_columns: Vec<usize> = (0..width).collect();
    let mut extend = |column: usize| {
        if (1..=MAX_GROUP_BYTES).contains(&line.text(heading_columns[column - 1]).len()) {
            heading_columns[column] = heading_columns[column - 1];
        }
    };
    if line.merged_spans.is_empty() {
        (1..width).filter(|column| line.text(*column).is_empty()).for_each(&mut extend);
    }
    line.merged_spans
        .iter()
        .flat_map(|it| it.columns().skip(1))
        .filter(|column| *column < width)
        .for_each(extend);
    heading_columns
}

/// Whether `lower` is a second row of headings below `upper`. This must never be true for a row of
/// data.
fn is_subheading_row(upper: &Line, lower: &Line, is_known: &dyn Fn(&str) -> bool) -> bool {
    if lower.number != upper.number + 1 || upper.value_count() < 2 {
        return false;
    }
    if lower.copied_columns.iter().any(|column| is_known(lower.text(*column))) {
        return true;
    }
    let heading_columns = heading_columns(upper, upper.width().max(lower.width()));
    let is_grouped = |column: usize| {
        heading_columns[column] != column || heading_columns.get(column + 1) == Some(&column)
    };
    let has_uncopied_value = |column: &usize| {
        !lower.text(*column).is_empty() && lower.copied_columns.binary_search(column).is_err()
    };
    let subheading_columns: Vec<usize> = (0..lower.width()).filter(has_uncopied_value).collect();
    if subheading_columns.len() < 2
        || !subheading_columns.iter().all(|column| is_grouped(*column))
        || subheading_columns.iter().all(|column| heading_columns[*column] == *column)
    {
        return false;
    }
    if !lower.copied_columns.is_empty() && !upper.merged_spans.is_empty() {
        return true;
    }
    // Count the headings that span only one column. The lower row is empty below them.
    let ungrouped_count = (0..upper.width())
        .filter(|column| !upper.text(*column).is_empty() && !is_grouped(*column))
        .count();
    let is_word = |column: &usize| matches!(&lower.cells[*column], Cell::Text(text) if text.starts_with(char::is_alphabetic));
    let is_heading = |column: &usize| {
        is_known(lower.text(*column))
            || is_known(&format!(
                "{}/{}",
                upper.text(heading_columns[*column]),
                lower.text(*column)
            ))
    };
    subheading_columns.iter().all(is_word)
        && (ungrouped_count > 2
            || (ungrouped_count > 0 && subheading_columns.iter().any(is_heading)))
}

/// Whether `upper` holds captions: merged cells that group some of the headings in `lower`. At
/// least one merged cell must start to the right of the first heading. A merged cell that starts
/// further left may be the table's title.
fn has_captions(upper: &Line, lower: &Line) -> bool {
    let first = lower.cells.iter().position(|it| !it.is_empty()).unwrap_or(0);
    upper.number + 1 == lower.number && upper.merged_spans.iter().any(|it| it.left as usize > first)
}
