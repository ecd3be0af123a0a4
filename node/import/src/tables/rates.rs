//! The table `exchange-rates`, with which risk models convert amounts. docs/using/TABLES.md defines
//! the format.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::tables::TableKind;
use precinto_tabular::{
    Cell, ConversionEvidence, DayOrder, Error, Evidence, Head, Remedy, Row, Spelling, fold,
};
use serde::{Deserialize, Serialize};

use super::{Layout, find_column, is_remark, is_skipped_bad_row, scan};
use crate::{
    Notice, currency,
    placeholder::is_placeholder,
    problem::{Examples, shortened},
};

/// Accepted headings of the currency code column, normalized with [`fold`], in order of preference.
/// `code` comes before `currency`, because a table with both columns has the currencies' names in
/// `Currency`.
const CURRENCY_HEADINGS: &str = "iso4217 iso isocode codigoiso codeiso currencycode code codigo currency moneda divisa moeda devise monnaie";

/// Normalized headings of the units column, which says whether a rate is for 1 unit or, for
/// example, 100.
const UNIT_HEADINGS: &str = "units unit unidades unidad unidade unites unite";

/// Words that may begin the heading of the rates, as in `Tipo de cambio en UYU`.
const LEADING_WORDS: &str = "exchange rate rates value price currency units tipo tasa taxa de do cambio cotizacion cotacao valor \
    unidades taux change cours valeur unites";

/// Maximum number of rows. ISO 4217 has fewer than 200 currencies.
const MAX_ROWS: usize = 10_000;

/// Maximum number of rates in the notice for the publisher.
const MAX_SHOWN: usize = 5;

const HEADING_HINT: &str = "name the column `per USD` if it has the units of each currency for one USD, or `in USD` if it \
    has the value of one unit; any currency can be the base";

/// The exchange rates of one version of the table.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExchangeRates {
    /// ISO 4217 code of the base currency.
    pub base: String,
    /// Maps each currency to the value of one unit in the base currency. The base currency itself
    /// maps to 1. Every value is finite and positive.
    pub in_base: BTreeMap<String, f64>,
}

impl ExchangeRates {
    /// Name of the table that risk models use.
    pub const NAME: &str = "exchange-rates";

    /// Reads a published table. `source` is the version's source text, which may include a layout.
    ///
    /// # Errors
    /// If the file is unreadable, or with `no-rates` if its headings or any of its rates are
    /// ambiguous.
    pub fn read(bytes: &[u8], source: &str) -> Result<ExchangeRates, Error> {
        read(bytes, Layout::split(source)?.1.as_ref()).map(|(rates, _)| rates)
    }
}

/// Tells the publisher how risk models understand a table, or why they cannot use it.
pub(super) fn notice(
    bytes: &[u8],
    (kind, name): (TableKind, &str),
    layout: Option<&Layout>,
) -> Option<Notice> {
    let parsed = match (kind == TableKind::ExchangeRates, name == ExchangeRates::NAME) {
        (false, false) => return None,
        (true, true) => read(bytes, layout).map_err(|error| format!("{error} ({})", error.hint)),
        _ => Err("they read only the table whose name and kind are both exchange-rates".into()),
    };
    Some(match parsed {
        Ok((rates, currencies_without_rate)) => {
            let ExchangeRates { base, in_base } = &rates;
            let other_currencies = in_base.iter().filter(|(code, _)| *code != base).take(MAX_SHOWN);
            let shown: Vec<String> = other_currencies
                .map(|(code, rate)| format!("1 {code} = {} {base}", rounded(*rate)))
                .collect();
            let more = if in_base.len() > MAX_SHOWN + 1 { ", ..." } else { "" };
            let currencies_without_rate =
                currencies_without_rate.notice("", "; without a rate").map(|it| it.detail);
            let detail = format!(
                "risk models convert {} currencies, including the base {base}: {}{more}{}",
                in_base.len(),
                shown.join(", "),
                currencies_without_rate.unwrap_or_default()
            );
            Notice::new("exchange-rates", detail)
        }
        Err(cause) => {
            Notice::new("no-exchange-rates", format!("risk models cannot use this table: {cause}"))
        }
    })
}

/// Rounds to five significant digits.
fn rounded(value: f64) -> f64 {
    format!("{value:.4e}").parse().unwrap_or(value)
}

fn no_rates_error(message: impl Into<String>, hint: impl Into<String>) -> Error {
    Error::new("no-rates", message, hint)
}

/// The meaning of the column of rates.
struct Quotation {
    base: &'static str,
    /// True for a heading such as `per USD`, where 40 in the row of UYU means that 1 USD is 40 UYU.
    /// False for a heading such as `in USD`, where the same row has 0.025.
    is_per_base: bool,
}

impl Quotation {
    /// Parses a heading. Returns `None` if it has any additional word, as in `per 100 USD`, which
    /// could change the meaning.
    fn of(heading: &str) -> Option<Quotation> {
        let words = currency::words(heading);
        let is_leading = |word: &&str| LEADING_WORDS.split(' ').any(|it| it == *word);
        let words: Vec<&str> = words.iter().map(String::as_str).skip_while(is_leading).collect();
        let (base, is_per_base) = match words[..] {
            ["per" | "por" | "par" | "pour", base]
            | ["per" | "por" | "par" | "pour", "1", base] => (base, true),
            ["in" | "en" | "em", base]
            | [base, "per" | "por" | "par", "unit" | "unidad" | "unidade" | "unite"] => {
                (base, false)
            }
            _ => return None,
        };
        Some(Quotation { base: currency::find_code(base)?, is_per_base })
    }
}

/// The positions of the table's columns, counted from 0, and the meaning of its rates.
struct Columns {
    head: Head,
    currency: usize,
    rate: usize,
    units: Option<usize>,
    quotation: Quotation,
}

impl Columns {
    /// Finds the columns. Those that the publisher chose take precedence.
    fn new(head: Head, layout: Option<&Layout>) -> Result<Columns, Error> {
        let headings = &head.headings;
        let chosen_columns =
            layout.map(|it| it.positions(&head, None)).transpose()?.unwrap_or_default();
        let quotation_in = |column: usize| Some((column, Quotation::of(&headings[column])?));
        let mut rate_columns: Vec<_> =
            chosen_columns.iter().copied().filter_map(quotation_in).collect();
        if rate_columns.is_empty() {
            rate_columns.extend((0..headings.len()).filter_map(quotation_in));
        }
        if let [(one, _), (other, _), ..] = rate_columns[..] {
            let message = format!("both {:?} and {:?} have rates", headings[one], headings[other]);
            return Err(no_rates_error(message, "choose one of the columns")
                .with_remedy(Remedy::without_choices("columns")));
        }
        let Some((rate, quotation)) = rate_columns.pop() else {
            let message = "no heading states the base currency and the direction of the rates";
            return Err(no_rates_error(message, HEADING_HINT).at_line(head.line));
        };
        let names: Vec<&str> = CURRENCY_HEADINGS.split(' ').collect();
        let currency = chosen_columns.into_iter().find(|column| *column != rate);
        let currency =
            currency.or_else(|| find_column(headings, &names).ok()).ok_or_else(|| {
                no_rates_error("no single column has the currencies", "name that column `currency`")
            })?;
        let is_units = |heading: &String| UNIT_HEADINGS.split(' ').any(|it| it == fold(heading));
        Ok(Columns { units: headings.iter().position(is_units), head, currency, rate, quotation })
    }

    fn error(&self, row: &Row, column: usize, reason: &str, hint: &str) -> Error {
        let heading = &self.head.headings[column];
        let text = shortened(row.cells[column].text());
        no_rates_error(format!("{heading} {text:?} {reason}"), hint).at_line(row.line)
    }

    /// Refuses an unused column that seems to state how many units each rate is for, such as 1 or
    /// 100. Ignoring that column would make some rates 100 times too high.
    fn check_unused_columns(&self, rows: &[Row]) -> Result<(), Error> {
        let is_unused = |column: &usize| *column != self.rate && Some(*column) != self.units;
        for column in (0..self.head.headings.len()).filter(is_unused) {
            let texts = rows.iter().map(|it| it.cells[column].text()).filter(|it| !it.is_empty());
            let texts: BTreeSet<&str> = texts.collect();
            let is_power_of_ten = |text: &&str| text.trim_end_matches(['0', '.', ',', ' ']) == "1";
            if texts.iter().all(is_power_of_ten) && texts.iter().any(|it| it.starts_with("10")) {
                let message =
                    format!("{:?} may be the number of units", self.head.headings[column]);
                return Err(no_rates_error(message, "name that column `units`, or remove it"));
            }
        }
        Ok(())
    }

    /// Returns the value of one unit of the row's currency in the base currency.
    fn value(&self, row: &Row, spelling: &Spelling) -> Result<f64, Error> {
        let number = |column: usize| {
            // Replace the parser's hint, which suggests an option that published tables do not
            // have.
            let hint = "write a number without separators of thousands, and not with exactly three decimals";
            let text = spelling.decimal(&row.cells[column]);
            let text = text.map_err(|error| self.error(row, column, &error.reason, hint))?;
            let number = text.parse::<f64>().ok().filter(|it| (1e-15..=1e15).contains(it));
            number.ok_or_else(|| {
                self.error(
                    row,
                    column,
                    "is not between 1e-15 and 1e15",
                    "correct or clear the cell",
                )
            })
        };
        let rate = number(self.rate)?;
        let units = self.units.filter(|column| !row.cells[*column].is_empty());
        match (
            units.map(|column| number(column).map(|it| (column, it))).transpose()?,
            &self.quotation,
        ) {
            (Some((column, units)), Quotation { is_per_base: true, base }) if units != 1.0 => {
                let hint = format!("write the units of the currency for one {base}");
                Err(self.error(row, column, "can count either of the two currencies", &hint))
            }
            (_, Quotation { is_per_base: true, .. }) => Ok(1.0 / rate),
            (units, _) => Ok(rate / units.map_or(1.0, |(_, count)| count)),
        }
    }
}

/// Returns the rates, and the currencies that are listed without one.
fn read(bytes: &[u8], layout: Option<&Layout>) -> Result<(ExchangeRates, Examples), Error> {
    let layout = super::Usage::Other.expand_skipped_rows(bytes, layout.cloned())?;
    let layout = layout.as_ref();
    let start = |head| Ok((Columns::new(head, layout)?, Vec::new()));
    let (columns, mut rows) = scan(bytes, None, layout, start, |(_, rows), row| {
        if rows.len() == MAX_ROWS {
            let message = format!("the table has more than {MAX_ROWS} rows");
            return Err(no_rates_error(message, "publish one version for each day or period"));
        }
        rows.extend(Some(row).filter(|row| !is_remark(row) && !is_skipped_bad_row(layout, row)));
        Ok(())
    })?;
    if let Some((line, problem)) =
        rows.iter().find_map(|row| Some((row.line, row.problem.clone()?)))
    {
        return Err(no_rates_error(problem, super::ROW_HINT).at_line(line));
    }
    let code_of = |row: &Row| {
        let code = row.cells[columns.currency].text().to_ascii_uppercase();
        (code.len() == 3 && code.bytes().all(|it| it.is_ascii_uppercase())).then_some(code)
    };
    let mut currencies_without_rate = Examples::default();
    rows.retain(|row| {
        let cell = &row.cells[columns.rate];
        let lacks_rate = cell.is_empty() || matches!(cell, Cell::Text(it) if is_placeholder(it));
        if let Some(code) = code_of(row).filter(|_| lacks_rate) {
            currencies_without_rate.add(code);
        }
        !lacks_rate
    });
    columns.check_unused_columns(&rows)?;
    // Infer the file's number format (`spelling`), such as its decimal mark, from the cells.
    let spelling = Spelling::new(columns.head.format, DayOrder::default(), None, None, None)?;
    let mut evidence = Evidence::new(spelling);
    // `conversions` collects signs that a spreadsheet converted text to the wrong numbers. It has
    // nothing to do with converting currencies.
    let mut conversions = ConversionEvidence::default();
    for row in &rows {
        row.cells.iter().for_each(|cell| evidence.add_other(cell, row.line));
        evidence.add_number(&row.cells[columns.rate], row.line);
        conversions.add_number(&row.cells[columns.rate], row.line);
    }
    if columns.head.format.is_workbook() {
        let conversion_check = ConversionEvidence::decide_numbers(
            &mut [(&columns.head.headings[columns.rate], &mut conversions)],
            None,
        );
        conversion_check.map_err(|error| {
            no_rates_error(
                error.message,
                "publish the original text file, or enter all rates as numbers",
            )
        })?;
    }
    let (spelling, _) = evidence.decide();
    let base = columns.quotation.base;
    let mut in_base = BTreeMap::from([(base.to_owned(), 1.0)]);
    for row in &rows {
        let refuse = |reason, hint| columns.error(row, columns.currency, reason, hint);
        let code = code_of(row)
            .ok_or_else(|| refuse("is not a currency code", "write three letters, such as EUR"))?;
        if !row.struck_columns.is_empty() {
            return Err(refuse("is struck through", "remove the row or the strikethrough"));
        }
        let value = columns.value(row, &spelling)?;
        let is_base = code == base;
        if *in_base.entry(code).or_insert(value) != value {
            return Err(match is_base {
                true => refuse("is the base currency, but its rate is not 1", HEADING_HINT),
                false => refuse("has another rate above", "list one rate for each currency"),
            });
        }
    }
    if in_base.len() == 1 {
        return Err(no_rates_error("the table has no rates", "add a row for each currency"));
    }
    Ok((ExchangeRates { base: base.into(), in_base }, currencies_without_rate))
}
