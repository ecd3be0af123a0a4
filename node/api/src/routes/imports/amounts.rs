//! The parts of a preview that concern masses, quantities and money.

use precinto_import::records::{AmountColumn, Measure, UnitChoice, UnitQuestion};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The way in which a column of masses, quantities or money was read.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportAmountAnswer {
    /// Heading of the column. Columns such as `lines/0/net_mass` and `lines/1/net_mass` are
    /// reported together, as `lines/*/net_mass`.
    column: String,
    /// A value of the column, as the file has it.
    #[schema(example = "412")]
    written: String,
    /// The amount that `written` is read as.
    read_as: ImportMeasureAnswer,
    /// The largest amount in each unit, for up to 100 units.
    largest: Vec<ImportMeasureAnswer>,
    /// All of the above as a human-readable sentence.
    #[schema(example = "Weight: 412 is read as 412 kg; the largest is 9,800 kg")]
    detail: String,
}

/// An amount as a record has it.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportMeasureAnswer {
    /// The number, as a plain decimal.
    amount: String,
    /// The code of the unit or the currency; absent if the row has none.
    #[schema(example = "KGM")]
    unit: Option<String>,
}

/// The question about the unit of a column. The answer is the `scale` of the column's field, in a
/// mapping that has `stated_units: true`. Offer no default.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportUnitQuestionAnswer {
    /// Name of the field.
    field: String,
    /// Heading of the column.
    column: String,
    /// The texts that may state the unit: the file's titles, and the texts beside the heading.
    titles: Vec<String>,
    /// A number of the column, as the file has it, or 1 if the column has none.
    sample: String,
    /// Whether a mapping with `stated_units` must answer. A column needs no answer if its heading
    /// is the field's name, or if another column has its units.
    required: bool,
    /// The usual answers. A column in a unit that no power of ten converts cannot be imported.
    choices: Vec<ImportUnitChoiceAnswer>,
}

/// One meaning that the numbers of a column may have.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportUnitChoiceAnswer {
    /// The `scale` that states this meaning.
    scale: i8,
    /// The code of the unit or the currency; absent if the rows state it, or the mapping lacks it.
    #[schema(example = "TNE")]
    unit: Option<String>,
    /// The power of ten by which the numbers count `unit`: 0, 3 for thousands, or 6 for millions.
    power: i8,
}

impl From<Measure> for ImportMeasureAnswer {
    fn from(Measure { amount, unit }: Measure) -> ImportMeasureAnswer {
        ImportMeasureAnswer { amount, unit }
    }
}

impl From<AmountColumn> for ImportAmountAnswer {
    fn from(amounts: AmountColumn) -> ImportAmountAnswer {
        let AmountColumn { column, written, read_as, largest, detail } = amounts;
        let largest = largest.into_iter().map(Into::into).collect();
        ImportAmountAnswer { column, written, read_as: read_as.into(), largest, detail }
    }
}

impl From<UnitQuestion> for ImportUnitQuestionAnswer {
    fn from(question: UnitQuestion) -> ImportUnitQuestionAnswer {
        let UnitQuestion { field, column, titles, sample, is_required, choices } = question;
        let choice =
            |UnitChoice { scale, unit, power }| ImportUnitChoiceAnswer { scale, unit, power };
        let choices = choices.into_iter().map(choice).collect();
        ImportUnitQuestionAnswer { field, column, titles, sample, required: is_required, choices }
    }
}
