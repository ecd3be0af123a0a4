//! Reads the appearance of an ODS sheet.

mod limits;
mod styles;

use std::io::{Read, Seek};

pub(super) use limits::check;
use styles::Styles;
use zip::ZipArchive;

use super::{
    appearance::{Appearance, FormulaResults, Style},
    damaged,
    xml::{Node, Tag, walk},
};
use crate::{Error, MAX_COLUMNS, MAX_ODS_CELLS, grid::Area};

/// Reads the appearance of the sheet `name`. The workbook must have passed [`check`].
pub(super) fn appearance(input: impl Read + Seek, name: &str) -> Result<Appearance, Error> {
    let zip = &mut ZipArchive::new(input).map_err(damaged)?;
    let mut sheet = Sheet::default();
    walk(zip, "styles.xml", |node| sheet.styles.handle(&node))?;
    let mut setting = String::new();
    let mut is_calculation_manual = false;
    walk(zip, "settings.xml", |node| {
        match node {
            Node::Open(_, tag) => setting = tag.text("name"),
            Node::Text("false") => is_calculation_manual |= setting == "AutoCalculate",
            _ => {}
        }
        Ok(())
    })?;
    // Track the nesting depth, so that a comment or a nested table inside a cell is not mistaken
    // for the sheet's own content.
    let mut depth = 0_u32;
    let mut in_chosen_sheet = false;
    let mut in_comment = false;
    walk(zip, "content.xml", |node| {
        match node {
            Node::Open("annotation", _) if depth == 1 && in_chosen_sheet => {
                in_comment = true;
                sheet.appearance.open_comment(sheet.rows.start)?;
            }
            Node::Close("annotation") => in_comment = false,
            Node::Text(text) if in_comment => sheet.appearance.append_to_comment(text)?,
            Node::Close("s" | "tab") if in_comment => sheet.appearance.append_to_comment(" ")?,
            Node::Close(name) if in_comment && name != "span" => {
                sheet.appearance.append_to_comment("\n")?
            }
            _ => {}
        }
        match node {
            Node::Open("table" | "annotation", tag) => {
                in_chosen_sheet =
                    if depth == 0 { tag.text("name") == name } else { in_chosen_sheet };
                depth += 1;
            }
            Node::Close("table" | "annotation") => depth = depth.saturating_sub(1),
            _ if depth == 0 => sheet.styles.handle(&node)?,
            _ if depth == 1 && in_chosen_sheet => sheet.handle(node)?,
            _ => {}
        }
        Ok(())
    })?;
    // Trust saved formula results only if an office suite wrote the file. Other programs may rely
    // on LibreOffice to calculate the formulas when it opens the file.
    let mut in_generator = false;
    let mut is_from_office_suite = false;
    walk(zip, "meta.xml", |node| {
        match node {
            Node::Open(name, _) => in_generator = name == "generator",
            Node::Text(text) => is_from_office_suite |= in_generator && text.contains("Office"),
            Node::Close(_) => {}
        }
        Ok(())
    })?;
    sheet.appearance.formula_results = match (is_calculation_manual, is_from_office_suite) {
        (true, _) => FormulaResults::Outdated,
        (false, true) => FormulaResults::Calculated,
        (false, false) => FormulaResults::OnLoad,
    };
    Ok(sheet.appearance)
}

#[derive(Default)]
struct Sheet {
    appearance: Appearance,
    styles: Styles,
    /// The default style of each column, for cells without a style of their own.
    column_styles: Vec<Option<Style>>,
    row_style: Option<Style>,
    /// The rows and columns over which the current cell repeats.
    rows: std::ops::Range<u32>,
    columns: std::ops::Range<u32>,
    /// The current cell, if it has a value.
    cell: Option<OpenCell>,
    /// Number of cells with values so far.
    cell_count: u64,
    /// Whether each open paragraph or span is struck through.
    span_is_struck: Vec<bool>,
}

/// The cell that is being parsed.
struct OpenCell {
    style: Option<Style>,
    is_formula: bool,
    is_percentage: bool,
    lacks_numeric_value: bool,
    /// Whether the value is neither 0 nor empty.
    has_nonzero_value: bool,
    has_struck_text: bool,
}

impl Sheet {
    fn style(&mut self, tag: Tag<'_>, attribute: &str) -> Result<Option<Style>, Error> {
        tag.get(attribute)
            .map(|name| self.styles.get(&name, &mut self.appearance.formats))
            .transpose()
    }

    fn handle(&mut self, node: Node<'_>) -> Result<(), Error> {
        let is_hidden = |tag: Tag<'_>| tag.get("visibility").is_some_and(|it| it != "visible");
        match node {
            Node::Open("table-column", tag) => {
                let first = self.column_styles.len() as u32;
                let end = range_end(first, tag, "number-columns-repeated");
                let style = self.style(tag, "default-cell-style-name")?;
                self.column_styles.resize(MAX_COLUMNS.min(end as usize), style);
                if is_hidden(tag) {
                    self.appearance.hide_columns(first..=end - 1)?;
                }
            }
            Node::Open("table-row", tag) => {
                self.rows = self.rows.end..range_end(self.rows.end, tag, "number-rows-repeated");
                self.columns = 0..0;
                self.row_style = self.style(tag, "default-cell-style-name")?;
                if is_hidden(tag) {
                    self.appearance.hide_rows(self.rows.start..=self.rows.end - 1)?;
                }
            }
            Node::Open("table-cell" | "covered-table-cell", tag) => self.open_cell(tag)?,
            Node::Open("p" | "span", tag) => {
                let is_struck = self.style(tag, "style-name")?.is_some_and(|it| it.is_struck);
                self.span_is_struck.push(is_struck || self.span_is_struck.last() == Some(&true));
            }
            Node::Close("p" | "span") => _ = self.span_is_struck.pop(),
            Node::Text(text) if !text.trim().is_empty() => {
                if let Some(cell) = &mut self.cell {
                    cell.has_struck_text |= self.span_is_struck.last() == Some(&true);
                    cell.has_nonzero_value |= cell.lacks_numeric_value;
                }
            }
            Node::Close("table-cell" | "covered-table-cell") => self.close_cell()?,
            _ => {}
        }
        Ok(())
    }

    fn open_cell(&mut self, tag: Tag<'_>) -> Result<(), Error> {
        let left = self.columns.end;
        self.columns = left..range_end(left, tag, "number-columns-repeated");
        self.span_is_struck.clear();
        let [kind, formula, number, other_values @ ..] = tag.get_many([
            "value-type",
            "formula",
            "value",
            "date-value",
            "time-value",
            "boolean-value",
            "string-value",
        ]);
        let has_nonzero_value = number.as_ref().is_some_and(|it| it.parse() != Ok(0.0))
            || other_values.iter().flatten().any(|it| !it.is_empty());
        let has_value =
            has_nonzero_value || kind.is_some() || formula.is_some() || number.is_some();
        let cell = OpenCell {
            style: self.style(tag, "style-name")?.or(self.row_style),
            is_formula: formula.is_some(),
            is_percentage: kind.as_deref() == Some("percentage"),
            lacks_numeric_value: number.is_none(),
            has_nonzero_value,
            has_struck_text: false,
        };
        self.cell = has_value.then_some(cell);
        let extra_rows = range_end(0, tag, "number-rows-spanned") - 1;
        let right = range_end(left, tag, "number-columns-spanned") - 1;
        if extra_rows > 0 || right > left {
            // Record one merged range for each repetition of the cell. A cell that spans rows
            // cannot repeat downwards, and a cell that spans columns cannot repeat to the right.
            let rows =
                self.rows.clone().take(if extra_rows == 0 && has_value { usize::MAX } else { 1 });
            for top in rows {
                for shift in 0..if right == left { self.columns.end - left } else { 1 } {
                    let bottom = top.saturating_add(extra_rows);
                    self.appearance.add_merge(Area {
                        top,
                        left: left + shift,
                        bottom,
                        right: right + shift,
                    })?;
                }
            }
        }
        Ok(())
    }

    fn close_cell(&mut self) -> Result<(), Error> {
        let Some(cell) = self.cell.take() else { return Ok(()) };
        self.cell_count += self.columns.len() as u64;
        if self.cell_count > MAX_ODS_CELLS {
            return Err(Error::too_large(format!("the sheet has more than {MAX_ODS_CELLS} cells")));
        }
        for column in self.columns.clone() {
            let inherited = self.column_styles.get(column as usize).copied().flatten();
            let mut style = cell.style.or(inherited).unwrap_or_default();
            style.is_struck |= cell.has_struck_text;
            style.is_formula = cell.is_formula;
            // Format 0 is the default display format.
            if cell.is_percentage && style.format == 0 {
                style.format = self.appearance.formats.add("0%")?;
            }
            self.appearance.set_style(self.rows.start, column, style)?;
            if cell.is_formula && cell.has_nonzero_value {
                self.appearance.calculated_columns.insert(column);
            }
        }
        Ok(())
    }
}

/// Returns the exclusive end of a range that begins at `start`. The range's length is the value of
/// `attribute`, or 1 by default.
fn range_end(start: u32, tag: Tag<'_>, attribute: &str) -> u32 {
    start.saturating_add(tag.number(attribute).unwrap_or(1).max(1))
}
