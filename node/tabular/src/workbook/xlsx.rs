//! Reads the appearance of an XLSX sheet. This needs a separate pass, because the file lists the
//! merged ranges after all cells.
//!
//! An XLSX file is a ZIP archive, and a *part* is a file in that archive.

use std::{
    collections::BTreeMap,
    io::{Read, Seek},
};

use zip::ZipArchive;

use super::{
    appearance::{Appearance, Formats, FormulaResults, Style},
    damaged,
    display::built_in_format_code,
    xml::{Node, Tag, walk},
};
use crate::{Error, grid::Area};

pub(super) fn appearance(input: impl Read + Seek, sheet: &str) -> Result<Appearance, Error> {
    let zip = &mut ZipArchive::new(input).map_err(damaged)?;
    let workbook_path =
        relationship_target(zip, "", "", |tag| tag.text("Type").ends_with("/officeDocument"))?;
    let workbook_path = workbook_path.as_deref().unwrap_or("xl/workbook.xml");
    let (directory, name) = workbook_path.split_at(workbook_path.rfind('/').map_or(0, |it| it + 1));
    let mut appearance = Appearance::default();
    let mut id = None;
    walk(zip, workbook_path, |node| {
        match node {
            Node::Open("sheet", tag) if id.is_none() && tag.text("name") == sheet => {
                id = Some(tag.text("id"))
            }
            Node::Open("calcPr", tag) => appearance.formula_results = formula_results(tag),
            _ => {}
        }
        Ok(())
    })?;
    let missing_error = || damaged("the sheet's part is missing");
    let path = relationship_target(zip, directory, name, |tag| Some(tag.text("Id")) == id)?
        .ok_or_else(missing_error)?;
    let styles = read_styles(zip, &format!("{directory}styles.xml"), &mut appearance.formats)?;
    let mut struck_texts = Vec::new();
    let mut runs = Runs::default();
    walk(zip, &format!("{directory}sharedStrings.xml"), |node| {
        match node {
            Node::Close("si") => struck_texts.push(std::mem::take(&mut runs).any_struck),
            other => runs.handle(&other),
        }
        Ok(())
    })?;
    read_comments(zip, &path, &mut appearance)?;
    let mut sheet = Sheet { appearance, styles, struck_texts, ..Sheet::default() };
    walk(zip, &path, |node| sheet.handle(node))?
        .then_some(sheet.appearance)
        .ok_or_else(missing_error)
}

/// Reads the comments of a sheet. This includes threaded comments, because Excel also saves each of
/// them as an ordinary comment.
fn read_comments(
    zip: &mut ZipArchive<impl Read + Seek>,
    sheet_path: &str,
    appearance: &mut Appearance,
) -> Result<(), Error> {
    let (directory, name) = sheet_path.split_at(sheet_path.rfind('/').map_or(0, |it| it + 1));
    let path =
        relationship_target(zip, directory, name, |tag| tag.text("Type").ends_with("/comments"))?;
    let Some(path) = path else { return Ok(()) };
    walk(zip, &path, |node| match node {
        Node::Open("comment", tag) => {
            appearance.open_comment(Area::parse(&tag.text("ref")).map_or(0, |it| it.top))
        }
        Node::Text(text) => appearance.append_to_comment(text),
        _ => Ok(()),
    })
    .map(drop)
}

/// Finds the first relationship of the part `name` that satisfies `is_match`, and returns the path
/// of its target.
fn relationship_target(
    zip: &mut ZipArchive<impl Read + Seek>,
    directory: &str,
    name: &str,
    is_match: impl Fn(Tag<'_>) -> bool,
) -> Result<Option<String>, Error> {
    let mut first_target = None;
    walk(zip, &format!("{directory}_rels/{name}.rels"), |node| {
        if let Node::Open("Relationship", tag) = node
            && is_match(tag)
        {
            first_target.get_or_insert(tag.text("Target"));
        }
        Ok(())
    })?;
    Ok(first_target.map(|target| {
        let mut path = Vec::new();
        for step in directory.split_terminator('/').chain(target.split('/')) {
            match step {
                "" => path.clear(),
                "." => {}
                ".." => _ = path.pop(),
                _ => path.push(step),
            }
        }
        path.join("/")
    }))
}

fn formula_results(settings: Tag<'_>) -> FormulaResults {
    // By default, Excel calculates before it saves, even if calculation is manual.
    let is_manual =
        settings.text("calcMode") == "manual" && settings.flag("calcOnSave") == Some(false);
    if is_manual || settings.flag("calcCompleted") == Some(false) {
        FormulaResults::Outdated
    } else if settings.flag("fullCalcOnLoad") == Some(true) {
        FormulaResults::OnLoad
    } else {
        FormulaResults::Calculated
    }
}

/// Returns the cell styles. A cell refers to its style by an index into this list.
fn read_styles(
    zip: &mut ZipArchive<impl Read + Seek>,
    path: &str,
    formats: &mut Formats,
) -> Result<Vec<Style>, Error> {
    let mut format_codes = BTreeMap::new();
    let mut font_is_struck = Vec::new();
    let mut styles = Vec::new();
    // Read only inside `numFmts`, `fonts` and `cellXfs`: conditional and named styles use the same
    // element names elsewhere.
    let mut in_relevant_section = false;
    walk(zip, path, |node| {
        match node {
            Node::Open("numFmts" | "fonts" | "cellXfs", _) => in_relevant_section = true,
            Node::Close("numFmts" | "fonts" | "cellXfs") => in_relevant_section = false,
            _ if !in_relevant_section => {}
            Node::Open("numFmt", tag) => {
                _ = format_codes.insert(tag.number("numFmtId"), tag.text("formatCode"))
            }
            Node::Open("font", _) => font_is_struck.push(false),
            Node::Open("strike", tag) => {
                if let Some(struck) = font_is_struck.last_mut() {
                    *struck = tag.flag("val").unwrap_or(true);
                }
            }
            Node::Open("xf", tag) => styles.push((tag.number("numFmtId"), tag.number("fontId"))),
            _ => {}
        }
        Ok(())
    })?;
    let style = |(id, font): (Option<u32>, Option<u32>)| {
        let format = formats.add(
            format_codes.get(&id).map_or(built_in_format_code(id.unwrap_or(0)), String::as_str),
        )?;
        Ok(Style {
            format,
            is_struck: font_is_struck.get(font.unwrap_or(0) as usize) == Some(&true),
            is_formula: false,
        })
    };
    styles.into_iter().map(style).collect()
}

/// Tracks strikethrough across the runs (separately formatted pieces) of a rich text string.
#[derive(Default)]
struct Runs {
    is_struck: bool,
    any_struck: bool,
}

impl Runs {
    fn handle(&mut self, node: &Node<'_>) {
        match node {
            Node::Open("strike", tag) => self.is_struck = tag.flag("val").unwrap_or(true),
            Node::Close("r") => self.is_struck = false,
            Node::Text(text) => self.any_struck |= self.is_struck && !text.trim().is_empty(),
            _ => {}
        }
    }
}

#[derive(Default)]
struct Sheet {
    appearance: Appearance,
    styles: Vec<Style>,
    /// Whether each shared text has a run that is struck through.
    struck_texts: Vec<bool>,
    row: u32,
    column: u32,
    is_row_struck: bool,
    is_row_hidden: bool,
    cell: OpenCell,
}

/// The cell that is being parsed.
#[derive(Default)]
struct OpenCell {
    style: Style,
    runs: Runs,
    /// Whether the value is an index into the workbook's shared strings.
    is_shared_string: bool,
    has_value: bool,
    /// Whether the parser is inside the element that holds the value.
    in_value: bool,
    /// Whether the value is neither 0 nor empty.
    has_nonzero_value: bool,
}

impl Sheet {
    fn style(&self, index: Option<u32>) -> Style {
        self.styles.get(index.unwrap_or(0) as usize).copied().unwrap_or_default()
    }

    fn handle(&mut self, node: Node<'_>) -> Result<(), Error> {
        let area = |name: &str| {
            Area::parse(name).ok_or_else(|| damaged(format!("{name:?} names no cells")))
        };
        let is_hidden = |tag: Tag<'_>, size| {
            tag.flag("hidden") == Some(true)
                || tag.get(size).is_some_and(|it| it.parse() == Ok(0.0))
        };
        self.cell.runs.handle(&node);
        // `c` is a cell, with the attributes `r` (name), `s` (style index) and `t` (type). Its
        // children are `f` (formula), `v` (value) and `is` (inline string).
        match node {
            Node::Open("c", tag) => {
                let [name, index, kind] = tag.get_many(["r", "s", "t"]);
                if let Some(name) = name {
                    Area { top: self.row, left: self.column, .. } = area(&name)?;
                }
                let mut style = self.style(index.as_ref().and_then(|it| it.parse().ok()));
                style.is_struck |= self.is_row_struck && index.is_none();
                self.cell = OpenCell {
                    style,
                    is_shared_string: kind.as_deref() == Some("s"),
                    ..OpenCell::default()
                };
            }
            Node::Open("f", _) => self.cell.style.is_formula = true,
            Node::Open("v" | "is", _) => {
                self.cell.has_value = true;
                self.cell.in_value = true;
            }
            Node::Close("v" | "is") => self.cell.in_value = false,
            Node::Text(text) if self.cell.in_value => {
                let cell = &mut self.cell;
                let text = text.trim();
                cell.has_nonzero_value |=
                    cell.is_shared_string || !matches!(text, "" | "0" | "0.0");
                cell.style.is_struck |= cell.is_shared_string
                    && text.parse().is_ok_and(|text_index: usize| {
                        self.struck_texts.get(text_index) == Some(&true)
                    });
            }
            Node::Close("c") => {
                let OpenCell { mut style, runs, has_value, has_nonzero_value, .. } =
                    std::mem::take(&mut self.cell);
                style.is_struck |= runs.any_struck;
                if has_value || style.is_formula {
                    self.appearance.set_style(self.row, self.column, style)?;
                }
                if style.is_formula && has_nonzero_value {
                    self.appearance.calculated_columns.insert(self.column);
                }
                self.column = self.column.saturating_add(1);
            }
            Node::Open("row", tag) => {
                self.row = tag.number("r").map_or(self.row, |it| it.saturating_sub(1));
                self.is_row_struck = self.style(tag.number("s")).is_struck;
                self.is_row_hidden = is_hidden(tag, "ht");
            }
            Node::Close("row") => {
                if self.is_row_hidden {
                    self.appearance.hide_rows(self.row..=self.row)?;
                }
                self.row = self.row.saturating_add(1);
                self.column = 0;
            }
            Node::Open("col", tag) if is_hidden(tag, "width") => {
                if let (Some(first @ 1..), Some(last @ 1..)) =
                    (tag.number("min"), tag.number("max"))
                {
                    self.appearance.hide_columns(first - 1..=last - 1)?;
                }
            }
            Node::Open("mergeCell", tag) => self.appearance.add_merge(area(&tag.text("ref"))?)?,
            _ => {}
        }
        Ok(())
    }
}
