//! The small code lists that are compiled in, from `schemas/codes`.

use serde::{Deserialize, Serialize};

/// A list of codes.
#[derive(Debug, Serialize, Deserialize)]
pub struct CodeList {
    /// What the codes are.
    pub title: String,
    /// In the order of the list.
    pub codes: Vec<Code>,
}

/// A code of a list.
#[derive(Debug, Serialize, Deserialize)]
pub struct Code {
    /// As records have it.
    pub code: String,
    /// What it means.
    pub text: String,
    /// What the ledger shows in its place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category: Option<String>,
}

macro_rules! lists {
    ($($name:literal),+ $(,)?) => {
        impl CodeList {
            /// Names of the lists, as schemas refer to them.
            pub const NAMES: &[&str] = &[$($name),+];
        }

        const TEXTS: &[&str] =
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
    /// The list with one of the [`NAMES`](Self::NAMES).
    ///
    /// # Panics
    /// If the name is another one.
    pub fn named(name: &str) -> CodeList {
        let at = CodeList::NAMES.iter().position(|known| *known == name);
        let text = TEXTS[at.expect("callers name a list that there is")];
        serde_json::from_str(text).expect("code lists are tested")
    }
}
