//! Writes a table as a clean file, and as people and programs lay it out.

use precinto_import::{Decision, Mapping};
use precinto_tabular::Format;
use proptest::{prelude::*, sample::select};
use serde_json::{Map, Value as Json};

use crate::writing::{Calculation, Sheet, Value, WORKBOOKS};

/// A value as a clean file has it, and as a spreadsheet may store it.
pub(crate) type Entry = (String, Value);

#[derive(Debug)]
pub(crate) struct Table {
    /// The first two headings that begin with `group` are adjacent.
    pub(crate) headings: Vec<&'static str>,
    pub(crate) group: &'static str,
    /// The column that is never merged, and that may have a formula.
    pub(crate) own: usize,
    pub(crate) rows: Vec<Vec<Entry>>,
}

/// Something in a workbook that an import must not accept without a decision.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Trap {
    HiddenRow,
    StruckRow,
    StruckText,
    Placeholders,
    ManualCalculation,
    MergedAcross,
}

#[derive(Debug)]
pub(crate) struct Layout {
    format: Format,
    encoding: &'static str,
    has_title: bool,
    has_two_rows: bool,
    pub(crate) has_note: bool,
    is_merged: bool,
    is_typed: bool,
    /// Whether the user chose to skip hidden and struck rows.
    skips: bool,
    trap: Option<Trap>,
}

prop_compose! {
    pub(crate) fn layouts()(
        format in prop_oneof![
            3 => select(&WORKBOOKS[..]),
            1 => select(&b",;\t"[..]).prop_map(Format::Delimited),
            1 => select(&[Format::Json, Format::JsonLines][..]),
        ],
        encoding in select(&["utf-8", "windows-1252", "macroman", "cp850"][..]),
        flags in any::<[bool; 6]>(),
        trap in prop::option::weighted(0.4, select(&[
            Trap::HiddenRow, Trap::StruckRow, Trap::StruckText,
            Trap::Placeholders, Trap::ManualCalculation, Trap::MergedAcross,
        ][..])),
    ) -> Layout {
        let [has_title, has_two_rows, has_note, is_merged, is_typed, skips] = flags;
        let is_book = WORKBOOKS.contains(&format);
        Layout {
            format, encoding, has_title, has_two_rows, skips,
            has_note: has_note && !matches!(format, Format::Json | Format::JsonLines),
            is_merged: is_merged && is_book,
            is_typed: is_typed && is_book,
            trap: trap.filter(|_| is_book),
        }
    }
}

impl Table {
    pub(crate) fn clean(&self) -> Vec<u8> {
        let line = |row: &Vec<Entry>| row.iter().map(|it| &*it.0).collect::<Vec<_>>().join(",");
        let lines: Vec<String> = self.rows.iter().map(line).collect();
        format!("{}\n{}", self.headings.join(","), lines.join("\n")).into()
    }
}

impl Layout {
    pub(crate) fn mapping(&self) -> Mapping {
        let decision = self.skips.then_some(Decision::Skip);
        Mapping { hidden_rows: decision, struck_rows: decision, ..Mapping::default() }
    }

    /// Returns a word that the refusal must contain, if the file must be refused.
    pub(crate) fn cause(&self) -> Option<&'static str> {
        match self.trap? {
            Trap::Placeholders | Trap::ManualCalculation => Some("formula"),
            Trap::MergedAcross => Some("merged"),
            _ if self.skips => None,
            Trap::HiddenRow => Some("hidden"),
            Trap::StruckRow | Trap::StruckText => Some("struck"),
        }
    }

    pub(crate) fn write(&self, table: &Table) -> Vec<u8> {
        let objects = table.rows.iter().map(|row| {
            let members = table
                .headings
                .iter()
                .zip(row)
                .map(|(key, it)| (key.to_string(), it.0.clone().into()));
            Json::from(members.collect::<Map<_, _>>())
        });
        match self.format {
            Format::Json => objects.collect::<Json>().to_string().into(),
            Format::JsonLines => objects.flat_map(|it| format!("{it}\n").into_bytes()).collect(),
            Format::Delimited(separator) => self.delimited(&self.sheet(table), separator),
            format => self.sheet(table).write(format),
        }
    }

    fn delimited(&self, sheet: &Sheet, separator: u8) -> Vec<u8> {
        let accents: [&[u8]; 3] = match self.encoding {
            "windows-1252" => [b"\xe9", b"\xf1", b"\xf3"],
            "macroman" => [b"\x8e", b"\x96", b"\x97"],
            "cp850" => [b"\x82", b"\xa4", b"\xa2"],
            _ => ["é", "ñ", "ó"].map(str::as_bytes),
        };
        let encode = |letter| {
            "éñó"
                .chars()
                .position(|it| it == letter)
                .map_or(vec![letter as u8], |at| accents[at].into())
        };
        let cell = |value: &Value| match value {
            Value::Text(text) => text.chars().flat_map(encode).collect(),
            _ => Vec::new(),
        };
        let line = |row: &Vec<Value>| row.iter().map(cell).collect::<Vec<_>>().join(&separator);
        sheet.rows.iter().map(line).collect::<Vec<_>>().join(&b"\r\n"[..])
    }

    fn sheet(&self, table: &Table) -> Sheet {
        let mut sheet = Sheet::default();
        let width = table.headings.len();
        let banner = |sheet: &mut Sheet, text: &str| {
            sheet.merges.push([sheet.rows.len(), sheet.rows.len(), 0, width - 1]);
            sheet.rows.push(vec![text.into()]);
        };
        if self.has_title {
            banner(&mut sheet, "Informe mensual");
        }
        let top = sheet.rows.len();
        sheet.rows.push(table.headings.iter().map(|it| Value::from(*it)).collect());
        let grouped = table.headings.iter().position(|it| it.starts_with(table.group)).unwrap();
        if self.has_two_rows {
            let mut lower = vec![Value::Empty; width];
            for at in [grouped, grouped + 1] {
                lower[at] = table.headings[at][table.group.len() + 1..].into();
            }
            sheet.rows.push(lower);
            sheet.rows[top][grouped..grouped + 2]
                .clone_from_slice(&[table.group.into(), Value::Empty]);
            sheet.merges.push([top, top, grouped, grouped + 1]);
            sheet
                .merges
                .extend((0..grouped).chain(grouped + 2..width).map(|at| [top, top + 1, at, at]));
        }
        let first = sheet.rows.len();
        let value = |it: &Entry| if self.is_typed { it.1.clone() } else { it.0.as_str().into() };
        sheet.rows.extend(table.rows.iter().map(|row| row.iter().map(value).collect()));
        let mut extra = sheet.rows[first].clone();
        let last = sheet.rows.len();
        for column in (0..width).filter(|at| self.is_merged && *at != table.own) {
            let mut top = first;
            for run in table.rows.chunk_by(|one, next| one[column] == next[column]) {
                sheet.rows[top + 1..top + run.len()]
                    .iter_mut()
                    .for_each(|it| it[column] = Value::Empty);
                sheet.merges.extend((run.len() > 1).then_some([
                    top,
                    top + run.len() - 1,
                    column,
                    column,
                ]));
                top += run.len();
            }
        }
        // The trap is in an additional row that is otherwise valid.
        if let Some(trap) = self.trap {
            extra[0] = "X-1".into();
            match trap {
                Trap::HiddenRow => sheet.hidden_rows.push(last),
                Trap::StruckRow => extra[0] = Value::Struck("X-1".into()),
                Trap::StruckText => extra[0] = Value::PartlyStruck("X-1".into()),
                Trap::Placeholders => {
                    (extra[table.own], sheet.calculation) =
                        (Value::Formula(0.0), Calculation::OnLoad)
                }
                Trap::ManualCalculation => {
                    (extra[table.own], sheet.calculation) =
                        (Value::Formula(7.0), Calculation::Manual)
                }
                Trap::MergedAcross => sheet.merges.push([last, last, grouped, grouped + 1]),
            }
            sheet.rows.push(extra);
        }
        if self.has_note {
            banner(&mut sheet, "Fuente: registro nacional");
        }
        sheet
    }
}
