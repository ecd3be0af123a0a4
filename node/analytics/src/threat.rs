//! Threats: groups of findings that a model scores separately, each with its own head (a set of
//! trees).

use std::{collections::BTreeMap, fmt, sync::LazyLock};

use minicbor::{Decode, Encode};
use precinto_protocol::records::Category;
use precinto_records::CodeList;
use serde::{Deserialize, Serialize};

/// Number of heads: one for all findings, then one for each threat.
pub(crate) const HEAD_COUNT: usize = 1 + Threat::ALL.len();

/// Index of the head for all findings.
pub(crate) const OVERALL: usize = 0;

/// A group of findings. A finding can belong to several threats.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Threat {
    /// Wrong valuation, classification, origin, quantity, or rate of duty or tax.
    Revenue,
    /// All prohibited and restricted goods, including narcotics and weapons.
    Restricted,
    /// Drugs and their precursors.
    Narcotics,
    /// Weapons and strategic goods.
    Weapons,
    /// Findings of any type with the severity `serious`.
    Serious,
}

impl Threat {
    /// All threats, in the order in which responses and model cards list them.
    pub const ALL: [Threat; 5] =
        [Threat::Revenue, Threat::Restricted, Threat::Narcotics, Threat::Weapons, Threat::Serious];

    /// Returns the stable name.
    pub fn name(self) -> &'static str {
        match self {
            Threat::Revenue => "revenue",
            Threat::Restricted => "restricted",
            Threat::Narcotics => "narcotics",
            Threat::Weapons => "weapons",
            Threat::Serious => "serious",
        }
    }

    /// Returns the index of the threat's head.
    pub(crate) fn head_index(self) -> usize {
        1 + self as usize
    }
}

impl fmt::Display for Threat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A bit set of the heads that count an irregularity as a finding.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(transparent)]
pub(crate) struct Heads(#[n(0)] u8);

impl Heads {
    /// Returns the heads that count this type of irregularity as a finding.
    pub(crate) fn for_irregularity(irregularity: &str, is_serious: bool) -> Heads {
        static CATEGORIES: LazyLock<BTreeMap<String, Category>> = LazyLock::new(|| {
            let codes = CodeList::named("irregularity-types").codes.into_iter();
            codes.filter_map(|entry| Some((entry.code, entry.category?.parse().ok()?))).collect()
        });
        let threats = CATEGORIES.get(irregularity).map_or(&[][..], |it| threats(*it));
        let threats = threats.iter().copied().chain(is_serious.then_some(Threat::Serious));
        Heads(threats.fold(1 << OVERALL, |heads, threat| heads | 1 << threat.head_index()))
    }

    pub(crate) fn has(self, head: usize) -> bool {
        self.0 & (1 << head) != 0
    }
}

fn threats(category: Category) -> &'static [Threat] {
    use Category as C;
    match category {
        C::Valuation | C::Classification | C::Origin | C::Quantity | C::Revenue => {
            &[Threat::Revenue]
        }
        C::Narcotics => &[Threat::Restricted, Threat::Narcotics],
        C::Weapons | C::Strategic => &[Threat::Restricted, Threat::Weapons],
        C::Licence
        | C::Excise
        | C::Ipr
        | C::Cites
        | C::Waste
        | C::Culture
        | C::Cash
        | C::Safety => &[Threat::Restricted],
        C::Transport | C::Other => &[],
    }
}
