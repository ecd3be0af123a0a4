//! Totals of the seized quantities in the control results that the member may use. The public facts
//! on the ledger show which results have a finding, so only their documents are read.

use std::collections::BTreeMap;

use precinto_ports::{ControlSummary, NodeError, SeizedQuantity, SummaryScope};
use precinto_protocol::{
    identity::MemberId,
    records::{Month, Version},
};
use precinto_records::{Amount, Facts, RecordType, Seized};
use serde_json::Value;

use super::{Counters, alerts::has_finding};
use crate::node::services::{
    exchange::{AgreementView, Basis, Exchange},
    projection::Projection,
};

/// Maximum length that the schemas allow for a code, in bytes. It is enforced here because a
/// partial copy is not validated, so a partner could send any text.
const MAX_CODE_BYTES: usize = 40;

/// A code; `None` if the field is absent or withheld.
type Code = Option<Box<str>>;

/// The irregularity type, the drug and the unit. Quantities are added up only if all three match.
type Goods = [Code; 3];

/// The key of one total for a member and month.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::node) enum Key {
    /// The goods, with the countries of dispatch and destination.
    Route(Goods, Code, Code),
    Concealment(Goods, Code),
    Month(Goods, Month),
    /// The results that do not say whether their quantities were seized.
    Unknown,
}

/// The sum of the seized amounts under one key.
#[derive(Default)]
struct Tally {
    amount: u128,
    /// Number of results in the sum.
    count: u64,
}

/// The totals of all members.
#[derive(Default)]
pub(in crate::node) struct Seizures(BTreeMap<(MemberId, Month), BTreeMap<Key, Tally>>);

impl Projection for Seizures {
    // Progress reports show these totals and the counters under one name.
    const NAME: &str = Counters::NAME;
    const TYPE: RecordType = RecordType::ControlResult;

    type Read = Self::Item;

    /// The month of the control, and the amount that the result adds to each total.
    type Item = (Month, Box<[(Key, u128)]>);

    fn basis<'a>(
        exchange: &Exchange,
        agreements: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        if has_finding(version) {
            exchange.basis(agreements, (Self::TYPE, version), None)
        } else {
            Ok(None)
        }
    }

    fn read(version: &Version<Facts>, document: &Value, _: Basis<'_>) -> Self::Item {
        let Facts::Control(facts) = &version.facts else { return (Month::FIRST, Box::default()) };
        let Some(seizures) = Seized::from_control_result(document) else {
            return (facts.month, [(Key::Unknown, 0)].into());
        };
        let code = |text: Option<&str>| text.filter(|it| it.len() <= MAX_CODE_BYTES).map(Box::from);
        let country = |field: &str| code(document["route"][field].as_str());
        let mut amounts = BTreeMap::<Key, u128>::new();
        for seizure in seizures {
            let goods = [Some(seizure.irregularity), seizure.drug, Some(seizure.unit)].map(code);
            let route = Key::Route(goods.clone(), country("departure"), country("destination"));
            let month = Key::Month(goods.clone(), facts.month);
            for key in [route, month, Key::Concealment(goods, code(seizure.concealment))] {
                *amounts.entry(key).or_default() += seizure.amount.0;
            }
        }
        (facts.month, amounts.into_iter().collect())
    }

    fn include(&mut self, version: &Version<Facts>, (month, amounts): Self::Item) -> Self::Item {
        let totals = self.0.entry((version.member.clone(), month)).or_default();
        for (key, amount) in &amounts {
            let tally = totals.entry(key.clone()).or_default();
            tally.amount = tally.amount.wrapping_add(*amount);
            tally.count += 1;
        }
        (month, amounts)
    }

    fn exclude(&mut self, owner: &str, (month, amounts): Self::Item) {
        let totals = self.0.entry((owner.into(), month)).or_default();
        for (key, amount) in amounts {
            // Put the total back only if other results still contribute to it.
            if let Some(Tally { amount: total, count: count @ 2.. }) = totals.remove(&key) {
                totals.insert(key, Tally { amount: total.wrapping_sub(amount), count: count - 1 });
            }
        }
    }
}

impl Seizures {
    /// Adds to `summary` the seized quantities of the members and months in `scope`.
    pub(super) fn add_to(&self, summary: &mut ControlSummary, scope: &SummaryScope) {
        let mut totals = BTreeMap::<&Key, Tally>::new();
        let months = self.0.iter().filter(|((member, month), _)| scope.includes(member, *month));
        for (key, Tally { amount, count }) in months.flat_map(|(_, month_totals)| month_totals) {
            let total = totals.entry(key).or_default();
            total.amount = total.amount.saturating_add(*amount);
            total.count += count;
        }
        let text = |code: &Code| code.as_deref().map(str::to_owned);
        for (key, Tally { amount, count }) in totals {
            let base_row = |[irregularity, drug, unit]: &Goods| SeizedQuantity {
                irregularity: text(irregularity).unwrap_or_default(),
                drug: text(drug),
                unit: text(unit).unwrap_or_default(),
                amount: Amount(amount).to_string(),
                count,
                ..SeizedQuantity::default()
            };
            match key {
                Key::Route(goods, from, to) => {
                    let row = SeizedQuantity {
                        departure: text(from),
                        destination: text(to),
                        ..base_row(goods)
                    };
                    summary.seized_by_route.push(row);
                }
                Key::Concealment(goods, method) => {
                    summary
                        .seized_by_concealment
                        .push(SeizedQuantity { concealment: text(method), ..base_row(goods) });
                }
                Key::Month(goods, month) => {
                    let row = SeizedQuantity { month: Some(month.to_string()), ..base_row(goods) };
                    summary.seized_by_month.push(row);
                }
                Key::Unknown => summary.seized_unknown = count,
            }
        }
    }
}
