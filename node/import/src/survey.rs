//! The two passes over a file. The first detects file-wide conventions, such as the decimal sign,
//! and the second yields the rows.

use std::{
    collections::BTreeSet,
    io::{Read, Seek},
};

use precinto_tabular::{Cell, Error, Evidence, Head, Options, Remedy, Row, RowKind};

use crate::{
    Binding, Mapping, Notice,
    problem::{Examples, shortened},
    sheets,
};

/// Maximum number of values shown to the user as samples of a guessed encoding.
const MAX_ENCODING_SAMPLES: usize = 8;

/// A file and its mapping. `field_for_heading` maps a column heading to a field name.
pub(crate) struct Table<'a, R> {
    pub input: R,
    pub mapping: &'a Mapping,
    pub field_for_heading: &'a dyn Fn(&str) -> Option<String>,
    /// The rows of an already parsed XML message. If present, they are used instead of `input`.
    pub parsed: Option<(&'a Head, &'a [Row])>,
}

impl<R: Read + Seek> Table<'_, R> {
    /// Runs the first pass: binds columns to fields with `bind`, then reads all rows to detect the
    /// file's conventions.
    pub(crate) fn survey<C: AsMut<Binding>>(
        &mut self,
        bind: impl FnOnce(&Head) -> Result<C, Error>,
    ) -> Result<(Head, C, Vec<Notice>), Error> {
        let mut observations = Observations::default();
        let (head, mut columns, evidence) = self.run_pass::<_, Error>(
            self.mapping.options()?,
            |head| {
                let mut columns = bind(&head)?;
                let evidence = Evidence::new(columns.as_mut().spelling.clone());
                Ok((head, columns, evidence))
            },
            |(head, columns, evidence), row| {
                let binding = columns.as_mut();
                if binding.is_harmless(&row) || (row.kind == RowKind::Note && !binding.skips(&row))
                {
                    observations.notes.add(format_args!(
                        "line {} {:?}",
                        row.line,
                        shortened(&row.text())
                    ));
                } else if binding.skips(&row) {
                    observations.skipped_lines.add(row.line);
                } else if row.problem.is_none() {
                    binding.observe(&row, evidence);
                    if head.encoding_guessed {
                        observations.collect_encoding_samples(binding, &row);
                    }
                }
                Ok(())
            },
        )?;
        let binding = columns.as_mut();
        let (spelling, convention_notices) = evidence.decide();
        binding.spelling = spelling;
        let mut notices = observations.notices(&head, binding);
        let typed_cell_notices = binding.resolve_converted_columns()?;
        notices.extend(convention_notices.into_iter().chain(typed_cell_notices).map(Notice::from));
        Ok((head, columns, notices))
    }

    /// Passes every row to `on_row`, including those that the first pass reported as skipped.
    pub(crate) fn for_each_row<E: From<Error>>(
        &mut self,
        head: &Head,
        mut on_row: impl FnMut(Row) -> Result<(), E>,
    ) -> Result<(), E> {
        let start = |reread_head: Head| match reread_head.headings == head.headings {
            true => Ok(()),
            false => {
                Err(Error::new("unreadable", "the file changed while it was read", "try again")
                    .into())
            }
        };
        let width = Some(head.headings.len());
        let options = Options { width, ignores_other_sheets: true, ..self.mapping.options()? };
        self.run_pass(options, start, |(), row| on_row(row))
    }

    /// Reads the table once. `start` builds the state from the headings, and `on_row` updates the
    /// state for each row. A cell whose text the mapping lists in `empty` is cleared first.
    fn run_pass<S, E: From<Error>>(
        &mut self,
        options: Options,
        start: impl FnOnce(Head) -> Result<S, E>,
        mut on_row: impl FnMut(&mut S, Row) -> Result<(), E>,
    ) -> Result<S, E> {
        let Table { input, mapping, field_for_heading, parsed } = self;
        let empty_markers: BTreeSet<&str> = mapping.empty.iter().map(String::as_str).collect();
        let is_known = |heading: &str| mapping.is_known(heading, *field_for_heading);
        let mut visit = |state: &mut S, mut row: Row| {
            if !empty_markers.is_empty() {
                row.cells
                    .iter_mut()
                    .filter(|it| empty_markers.contains(it.text()))
                    .for_each(|it| *it = Cell::Empty);
            }
            on_row(state, row)
        };
        let Some((head, rows)) = *parsed else {
            return precinto_tabular::read(input, &options, is_known, start, visit);
        };
        let mut state = start(head.clone())?;
        rows.iter().try_for_each(|row| visit(&mut state, row.clone()))?;
        Ok(state)
    }
}

/// Observations of the first pass, which become notices for the user.
#[derive(Default)]
struct Observations {
    skipped_lines: Examples,
    notes: Examples,
    encoding_samples: Vec<String>,
}

impl Observations {
    /// Collects values that contain a non-ASCII letter which no earlier sample has.
    fn collect_encoding_samples(&mut self, binding: &Binding, row: &Row) {
        let columns = binding.fields.iter().flat_map(|it| it.columns());
        for text in columns.map(|column| row.cells[*column].text()).filter(|it| !it.is_ascii()) {
            let is_new = |letter: char| {
                !letter.is_ascii() && self.encoding_samples.iter().all(|it| !it.contains(letter))
            };
            if self.encoding_samples.len() < MAX_ENCODING_SAMPLES && text.contains(is_new) {
                self.encoding_samples.push(shortened(text));
            }
        }
    }

    fn notices(&self, head: &Head, binding: &Binding) -> Vec<Notice> {
        let mut encoding_samples = Examples::default();
        let mut hidden = Examples::default();
        self.encoding_samples.iter().for_each(|it| encoding_samples.add(format_args!("{it:?}")));
        for field in &binding.fields {
            if field.columns().iter().any(|column| head.hidden_columns.contains(column)) {
                hidden.add(format_args!("{:?}", field.column));
            }
        }
        let encoding = head.encoding.unwrap_or_default();
        let guess = format!(
            "the encoding {encoding} is a guess, which is right if these values look right"
        );
        let notices = [
            sheets::notice(head),
            encoding_samples
                .notice("guessed-encoding", &guess)
                .map(|it| it.with(Remedy::without_choices("encoding"))),
            hidden.notice("hidden-columns", "hidden columns are read"),
            self.skipped_lines.notice("skipped-rows", "skipped hidden or struck lines"),
            self.notes.notice("notes", "skipped notes"),
        ];
        notices.into_iter().flatten().collect()
    }
}
