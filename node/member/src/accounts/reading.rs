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
