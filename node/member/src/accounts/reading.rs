//! The types of records that a login may read, and its description in access reports.

use precinto_ports::ReadContext;
use precinto_protocol::{agreements::Purpose, identity::Role};
use precinto_records::RecordType;

use super::Login;

/// The roles that may read records of every type.
const GENERAL_READERS: [Role; 3] = [Role::Analyst, Role::Supervisor, Role::Auditor];

/// Returns the roles that may file records of a type. The first role is the usual one.
pub fn author_roles(record_type: RecordType) -> &'static [Role] {
    match record_type {
        RecordType::ReferenceData => &[Role::Annotator, Role::Officer],
        RecordType::Aeo | RecordType::ReferenceTable | RecordType::Document => &[Role::Officer],
        RecordType::Model => &[Role::Analyst],
        RecordType::ControlResult => &[Role::Inspector, Role::Officer],
    }
}

impl Login {
    /// Whether the login has a role that may read records of this type.
    pub fn may_read(&self, record_type: RecordType) -> bool {
        // Models have the same readers as control results, so that everyone who may request a score
        // can also read the model's card.
        let effective_type =
            if record_type == RecordType::Model { RecordType::ControlResult } else { record_type };
        let mut readers = author_roles(effective_type).iter().chain(&GENERAL_READERS);
        readers.any(|role| self.roles.contains(role))
    }

    /// Describes a read without a stated purpose.
    pub fn read_context(&self) -> ReadContext {
        let roles = self.roles.iter().copied().collect();
        ReadContext { roles, purpose: None, is_training: false, is_alert: false }
    }

    /// Describes a read of training data.
    pub fn training_context(&self) -> ReadContext {
        ReadContext { purpose: Some(Purpose::RiskModels), is_training: true, ..self.read_context() }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use precinto_protocol::{hash::Hash, identity::Role::*};

    use super::*;
    use crate::accounts::{Account, Credential};

    /// Returns a login with these roles, whose account has the role `auditor` instead.
    fn login(roles: &[Role]) -> Login {
        Login {
            account: Arc::new(Account::new("ana", [Auditor].into()).unwrap()),
            roles: roles.iter().copied().collect(),
            credential: Credential::Token(Hash::ZERO),
        }
    }

    #[test]
    fn records_are_read_by_their_authors_and_by_the_general_readers() {
        for (record_type, specific_readers) in [
            (RecordType::Aeo, &[Officer][..]),
            (RecordType::ReferenceTable, &[Officer]),
            (RecordType::Document, &[Officer]),
            (RecordType::ReferenceData, &[Officer, Annotator]),
            (RecordType::ControlResult, &[Officer, Inspector]),
            (RecordType::Model, &[Officer, Inspector]),
        ] {
            let mut readers =
                vec![Admin, Officer, Inspector, Annotator, Analyst, Supervisor, Auditor];
            readers.retain(|role| login(&[*role]).may_read(record_type));
            let expected = [specific_readers, &[Analyst, Supervisor, Auditor]].concat();
            assert_eq!(readers, expected, "{record_type:?}");
        }
        assert_eq!(author_roles(RecordType::Model), [Analyst]);
    }

    #[test]
    fn only_a_read_for_training_states_a_purpose() {
        let login = login(&[Analyst, Officer]);
        let plain = ReadContext {
            roles: vec![Officer, Analyst],
            purpose: None,
            is_training: false,
            is_alert: false,
        };
        assert_eq!(login.read_context(), plain);
        let training =
            ReadContext { purpose: Some(Purpose::RiskModels), is_training: true, ..plain };
        assert_eq!(login.training_context(), training);
    }
}
