//! The small code lists that are compiled in, from `schemas/codes`.

use serde::{Deserialize, Serialize};

/// A list of codes.
#[derive(Debug, Serialize, Deserialize)]
pub struct CodeList {
    /// Title that describes the codes.
    pub title: String,
    /// The codes, in list order.
    pub codes: Vec<Code>,
}

/// A code of a list.
#[derive(Debug, Serialize, Deserialize)]
pub struct Code {
    /// The code as it appears in records.
    pub code: String,
    /// Meaning of the code.
    pub text: String,
    /// The code's broader category, if the list has categories. The ledger's public facts show only
    /// this category, and never the code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
}

macro_rules! lists {
    ($($name:literal),+ $(,)?) => {
        impl CodeList {
            /// Names of the lists, as schemas refer to them.
            pub const NAMES: &[&str] = &[$($name),+];
        }

        /// The content of each list's file, in the order of `CodeList::NAMES`.
        const JSON_FILES: &[&str] =
            &[$(include_str!(concat!("../../../schemas/codes/", $name, ".json"))),+];
    };
}

lists![
    "concealment-methods",
    "control-results",
    "control-types",
    "drug-forms",
    "drug-types",
    "hs-chapters",
    "irregularity-types",
    "selection-reasons",
    "transport-modes",
];

impl CodeList {
    /// Returns the list with this name.
    ///
    /// # Panics
    /// If the name is not one of the [`NAMES`](Self::NAMES).
    pub fn named(name: &str) -> CodeList {
        let index = CodeList::NAMES.iter().position(|known| *known == name);
        let text = JSON_FILES[index.expect("the name is one of CodeList::NAMES")];
        serde_json::from_str(text).expect("the built-in code lists are valid")
    }
}
