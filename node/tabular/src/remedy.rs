//! A machine-readable description of the option that resolves an error.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

/// An option that the user can set in response to an error or a notice. Each client presents it in
/// its own way, such as a command-line flag or a form field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remedy {
    /// The option's key, such as `days`, as used in an import mapping or a preview request.
    pub option: Cow<'static, str>,
    /// The values to choose from. For an option that is a list, the entries to add. Empty if the
    /// user supplies the value.
    pub values: Vec<String>,
}

impl Remedy {
    /// Creates a remedy. It is boxed, because errors and rows are moved often and few have one.
    pub fn new(option: &'static str, values: &[impl AsRef<str>]) -> Box<Remedy> {
        let values = values.iter().map(|it| it.as_ref().to_owned()).collect();
        Box::new(Remedy { option: option.into(), values })
    }

    /// Creates a remedy whose value the user supplies.
    pub fn without_choices(option: &'static str) -> Box<Remedy> {
        Box::new(Remedy { option: option.into(), values: Vec::new() })
    }

    /// Whether the option holds a list. If so, the user adds all of `values` instead of choosing
    /// one.
    pub fn is_list(&self) -> bool {
        matches!(
            &*self.option,
            "accept_rows" | "defaults" | "empty" | "fields" | "harmless" | "ignore"
        )
    }
}
