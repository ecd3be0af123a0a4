//! Warns of a control result that names an unknown or retired model. The model that the member
//! really uses gets no verdict from such results.

use std::collections::BTreeMap;

use precinto_exchange::IdKeys;
use precinto_ports::NodeError;
use precinto_protocol::records::{ModelStatus, model};
use precinto_records::{Facts, Fault, Problem, Record, RecordType};

use crate::node::services::{exchange::Exchange, ledger_state::LedgerState};

const POINTER: &str = "/selection/model";

/// The warnings for the models that one request names, so that each model is looked up once.
#[derive(Default)]
pub(super) struct NamedModels(BTreeMap<String, Option<Problem>>);

impl NamedModels {
    pub(super) fn warning(
        &mut self,
        exchange: &Exchange,
        (ledger, keys): (&LedgerState, &IdKeys),
        record: &Record,
    ) -> Result<Option<Problem>, NodeError> {
        let Some(name) = record.value().pointer(POINTER).and_then(|it| it.as_str()) else {
            return Ok(None);
        };
        if let Some(known) = self.0.get(name) {
            return Ok(known.clone());
        }
        if ledger.contract_id(model::CONTRACT)?.is_none() {
            return Ok(None);
        }
        let version = exchange.locate((ledger, keys), RecordType::Model, name)?.version;
        let problem = match version.map(|it| (it.withdrawn.is_some(), it.facts)) {
            None => Some((Fault::UnknownValue, "is not registered: check the name")),
            Some((true, _)) => {
                Some((Fault::Contradiction, "is withdrawn: check which model is in use"))
            }
            Some((_, Facts::Model(facts))) if facts.status == ModelStatus::Retired => {
                Some((Fault::Contradiction, "is retired: check which model is in use"))
            }
            Some(_) => None,
        };
        let warning = problem.map(|(code, text)| Problem {
            pointer: POINTER.into(),
            code,
            hint: format!("the model {name} {text}"),
        });
        self.0.insert(name.into(), warning.clone());
        Ok(warning)
    }
}
