//! Headings that take several rows, such as `Validity` above `From` and `Until`.

use std::collections::BTreeMap;

use super::{Headings, Line};
use crate::Cell;

/// Maximum number of rows of headings above or below the row that was found.
pub(super) const MAX_TIERS: usize = 2;

/// Extends the headings that were found in `lines[at]` with the rows of headings above and below.
pub(super) fn join(
    headings: &mut Headings,
    lines: &[Line],
    at: usize,
    is_known: &dyn Fn(&str) -> bool,
) {
    let continues = |lower: &usize| is_lower(&lines[lower - 1], &lines[*lower], is_known);
    let last = (at + 1..lines.len()).take(MAX_TIERS).take_while(continues).last().unwrap_or(at);
    let first = last - (1..=last).rev().take(MAX_TIERS).take_while(continues).count();
    let tiers = &lines[first..=last];
    let captions = lines[..first].last().filter(|it| first == last && has_captions(it, &tiers[0]));
    if first == last && captions.is_none() {
        return;
    }
    // The headings of each column, from the lowest to the highest.
    let mut columns = vec![Vec::new(); tiers.iter().map(Line::width).max().unwrap_or(0)];
    for (line, is_tier) in
        tiers.iter().rev().map(|it| (it, true)).chain(captions.map(|it| (it, false)))
    {
        let owners = owners(line, columns.len());
        for (at, (texts, owner)) in columns.iter_mut().zip(owners).enumerate() {
            let text = line.text(owner);
            let applies = !texts.is_empty() || (is_tier && owner == at);
            if applies && !text.is_empty() && texts.last() != Some(&text) {
                texts.push(text);
            }
        }
    }
    let mut counts = BTreeMap::<&str, usize>::new();
    columns.iter().filter_map(|it| it.first()).for_each(|it| *counts.entry(it).or_default() += 1);
    let name = |texts: &Vec<&str>| {
        let Some((own, above)) = texts.split_first() else { return Default::default() };
        let group = above.iter().rev().copied().collect::<Vec<_>>().join("/");
        let full = format!("{group}/{own}");
        let is_full = !above.is_empty() && (counts[own] > 1 || is_known(&full));
        (if is_full { full } else { (*own).to_owned() }, group)
    };
    (headings.names, headings.groups) = columns.iter().map(name).unzip();
    headings.rows = tiers.iter().map(Line::texts).collect();
    headings.line = lines[last].number;
}

/// Maximum length, in bytes, of a heading that spans several columns. Each column gets a copy.
const MAX_GROUP_BYTES: usize = 256;

/// Returns, for each column, the index of the column whose heading spans it. In a line without
/// merged cells, a heading spans the empty cells to its right.
fn owners(line: &Line, width: usize) -> Vec<usize> {
    let mut owners: Vec<usize> = (0..width).collect();
    let mut extend = |at: usize| {
        if (1..=MAX_GROUP_BYTES).contains(&line.text(owners[at - 1]).len()) {
            owners[at] = owners[at - 1];
        }
    };
    if line.spans.is_empty() {
        (1..width).filter(|at| line.text(*at).is_empty()).for_each(&mut extend);
    }
    line.spans.iter().flat_map(|it| it.columns().skip(1)).filter(|at| *at < width).for_each(extend);
    owners
}

/// Whether `lower` is a second row of headings below `upper`. This must never be true for a row of
/// data.
fn is_lower(upper: &Line, lower: &Line, is_known: &dyn Fn(&str) -> bool) -> bool {
    if lower.number != upper.number + 1 || upper.filled() < 2 {
        return false;
    }
    if lower.copies.iter().any(|at| is_known(lower.text(*at))) {
        return true;
    }
    let owners = owners(upper, upper.width().max(lower.width()));
    let is_grouped = |at: usize| owners[at] != at || owners.get(at + 1) == Some(&at);
    let is_own =
        |at: &usize| !lower.text(*at).is_empty() && lower.copies.binary_search(at).is_err();
    let own: Vec<usize> = (0..lower.width()).filter(is_own).collect();
    if own.len() < 2
        || !own.iter().all(|at| is_grouped(*at))
        || own.iter().all(|at| owners[*at] == *at)
    {
        return false;
    }
    if !lower.copies.is_empty() && !upper.spans.is_empty() {
        return true;
    }
    // Count the headings that span only one column. The lower row is empty below them.
    let singles =
        (0..upper.width()).filter(|at| !upper.text(*at).is_empty() && !is_grouped(*at)).count();
    let is_word = |at: &usize| matches!(&lower.cells[*at], Cell::Text(it) if it.starts_with(char::is_alphabetic));
    let is_heading = |at: &usize| {
        is_known(lower.text(*at))
            || is_known(&format!("{}/{}", upper.text(owners[*at]), lower.text(*at)))
    };
    own.iter().all(is_word) && (singles > 2 || (singles > 0 && own.iter().any(is_heading)))
}

/// Whether `upper` has merged captions above some of the complete headings in `lower`, and is not
/// the table's title.
fn has_captions(upper: &Line, lower: &Line) -> bool {
    let first = lower.cells.iter().position(|it| !it.is_empty()).unwrap_or(0);
    upper.number + 1 == lower.number && upper.spans.iter().any(|it| it.left as usize > first)
}
