//! The quantities that a control result reports as seized.

use std::fmt;

use serde_json::Value;

use crate::decimal;

/// The customs measures that count as a seizure.
const SEIZING_MEASURES: [&str; 2] = ["seized", "destroyed"];

/// An exact amount, in billionths of its unit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Amount(pub u128);

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let billionths_per_unit = decimal::from_integer(1);
        let text = format!(
            "{}.{:0width$}",
            self.0 / billionths_per_unit,
            self.0 % billionths_per_unit,
            width = decimal::PLACES
        );
        f.write_str(text.trim_end_matches('0').trim_end_matches('.'))
    }
}

/// The quantity of goods seized for one irregularity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Seized<'a> {
    /// The type of the irregularity.
    pub irregularity: &'a str,
    /// The type of drug, if the goods are drugs.
    pub drug: Option<&'a str>,
    /// The method of concealment.
    pub concealment: Option<&'a str>,
    /// The unit code. Tonnes, grams and milligrams are converted to kilograms, and millilitres to
    /// litres.
    pub unit: &'a str,
    /// The amount in that unit.
    pub amount: Amount,
}

impl<'a> Seized<'a> {
    /// Returns the seized quantities of a control result. Returns `None` if it has quantities, but
    /// does not say whether the goods were seized: its customs measures are absent or withheld.
    pub fn from_control_result(document: &'a Value) -> Option<Vec<Seized<'a>>> {
        let irregularities = document["irregularities"].as_array().into_iter().flatten();
        let quantities: Vec<_> = irregularities.filter_map(Seized::from_irregularity).collect();
        if !document["measures"].is_array() {
            return quantities.is_empty().then_some(quantities);
        }
        Some(if Seized::is_seizure(document) { quantities } else { Vec::new() })
    }

    /// Whether a control result says that goods were seized or destroyed.
    pub fn is_seizure(document: &Value) -> bool {
        let mut measures = document["measures"].as_array().into_iter().flatten();
        measures.any(|measure| SEIZING_MEASURES.iter().any(|code| measure == code))
    }

    fn from_irregularity(irregularity: &'a Value) -> Option<Seized<'a>> {
        let amount = decimal::parse(irregularity["quantity"]["amount"].as_str()?)?;
        let (unit, amount) = match irregularity["quantity"]["unit"].as_str()? {
            "TNE" => ("KGM", amount * 1000),
            "GRM" => ("KGM", amount / 1000),
            "MGM" => ("KGM", amount / 1_000_000),
            "MLT" => ("LTR", amount / 1000),
            unit => (unit, amount),
        };
        Some(Seized {
            irregularity: irregularity["type"].as_str()?,
            drug: irregularity["drug"]["type"].as_str(),
            concealment: irregularity["concealment"].as_str(),
            unit,
            amount: Amount(amount),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_seized_goods_count_and_masses_are_in_kilograms() {
        let irregularity = |amount: &str, unit: &str| json!({ "type": "tobacco", "quantity": { "amount": amount, "unit": unit } });
        let irregularities =
            [irregularity("1.5", "TNE"), irregularity("250", "GRM"), irregularity("200", "NAR")];
        let amounts = |measures: Value| {
            let document = json!({ "irregularities": irregularities, "measures": measures });
            let all = Seized::from_control_result(&document)?;
            Some(Vec::from_iter(all.iter().map(|it| format!("{} {}", it.amount, it.unit))))
        };
        assert_eq!(
            amounts(json!(["fined", "seized"])).unwrap(),
            ["1500 KGM", "0.25 KGM", "200 NAR"]
        );
        assert_eq!(amounts(json!(["released"])), Some(Vec::new()));
        assert_eq!(amounts(Value::Null), None);
        assert_eq!(Seized::from_control_result(&json!({})), Some(Vec::new()));
    }
}
