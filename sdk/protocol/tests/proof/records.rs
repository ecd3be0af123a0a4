//! Proofs of notarized records, with disclosed fields.

use precinto_protocol::{
    aeo::{DAY_MS, Date},
    cbor,
    commitment::{self, DisclosureError, Field, RecordType, Secret, Value},
    hash::{Hash, tagged},
    outcome::Outcome,
    proof::{Claim, ProofBundle, ProofError, RecordValue, Trust},
    records::{
        self, Category, ControlFacts, Finding, Month, RecordId, Version, WithdrawalReason, control,
    },
    state::StateKey,
};

use crate::world::World;

/// Contract `control-results`.
pub(crate) const CONTROL_RESULTS: u32 = 3;
const ID: RecordId = RecordId([5; 16]);

/// The control result as its owner has it in this version.
pub(crate) fn document(number: u32) -> commitment::Record {
    let text = |text: &str| Value::Text(text.into());
    let fields = [
        ("/finding", text("discrepancy")),
        ("/declared", text("8471300000")),
        ("/found", text("8528520000")),
        ("/officer/unit", text("Puerto 3")),
        ("/version", Value::Integer(number.into())),
    ];
    let field = |(pointer, value): (&str, _)| Field { pointer: pointer.into(), value };
    let schema = tagged("precinto/test-schema", &[]);
    commitment::Record::new(RecordType::ControlResult, schema, fields.map(field).into()).unwrap()
}

pub(crate) fn secret(number: u32) -> Secret {
    Secret::new([number as u8; 32])
}

fn key(kind: &[u8]) -> StateKey {
    let key = StateKey::new(CONTROL_RESULTS).component(kind).unwrap().component(b"uy-dna").unwrap();
    key.component(&ID.0).unwrap()
}

impl World {
    /// Creates a ledger with a control result that was corrected, and then withdrawn.
    pub(crate) fn with_control_result() -> World {
        let mut world = World::with_operators();
        world.notarize("notarize", 1, None);
        world.notarize("correct", 2, None);
        world
    }

    pub(crate) fn withdraw(&mut self) {
        self.notarize("withdraw", 3, Some(WithdrawalReason::Mistake));
    }

    fn notarize(&mut self, method: &str, number: u32, withdrawn: Option<WithdrawalReason>) {
        // A withdrawal leaves the record as it was.
        let of = number - u32::from(withdrawn.is_some());
        let version = Version {
            member: "uy-dna".into(),
            id: ID,
            number,
            commitment: document(of).commit(&secret(of)),
            schema: document(of).schema(),
            tags: vec![Hash([1; 32])],
            facts: ControlFacts {
                month: Month::of(Date::of_ms(self.now_ms())),
                finding: Finding::Discrepancy,
                chapter: 84,
                categories: vec![Category::Classification],
            },
            endorsed_by: Vec::new(),
            recorded_ms: self.now_ms() + DAY_MS,
            withdrawn,
            approved_by: None,
        };
        let transaction = self.execute(control::CONTRACT, method, Outcome::Committed);
        let version = cbor::encode(&version);
        self.log_append(key(records::HISTORY), transaction, version.clone());
        self.state.insert(key(records::RECORD), RecordValue::Plain(version.into()));
        self.close();
    }

    /// All versions of the control result, or the newest alone.
    pub(crate) fn control_result(&self, kind: &[u8]) -> Claim {
        Claim::Listing(self.listing(key(kind)))
    }

    /// A bundle that shows some fields of one version.
    pub(crate) fn disclosing(&self, kind: &[u8], number: u32) -> ProofBundle {
        let disclosure = document(number).disclose(&secret(number), &["/finding", "/found"]);
        let bundle = self.bundle(&[1, 2, 3], vec![self.control_result(kind)]);
        ProofBundle { disclosure: Some(disclosure.unwrap()), ..bundle }
    }
}

/// Verifies the bundle, and returns the number of the version to which the disclosed fields belong.
fn proven(world: &World, bundle: &ProofBundle) -> Result<u32, ProofError> {
    let read = ProofBundle::decode(&bundle.encode())?;
    assert_eq!(read, *bundle);
    read.verify(&Trust::in_genesis(&world.genesis))?;
    Ok(read.disclosed()?.unwrap().number)
}

#[test]
fn fields_are_proven_by_the_newest_version_or_by_the_history() {
    let mut world = World::with_control_result();
    assert_eq!(proven(&world, &world.disclosing(records::RECORD, 2)), Ok(2));
    assert_eq!(proven(&world, &world.disclosing(records::HISTORY, 2)), Ok(2));
    assert_eq!(proven(&world, &world.disclosing(records::HISTORY, 1)), Ok(1));
    let superseded = Err(ProofError::Disclosure(DisclosureError::WrongCommitment));
    assert_eq!(proven(&world, &world.disclosing(records::RECORD, 1)), superseded);
    world.withdraw();
    assert_eq!(proven(&world, &world.disclosing(records::RECORD, 2)), Ok(3));
    assert_eq!(proven(&world, &world.disclosing(records::HISTORY, 2)), Ok(2));
}

#[test]
fn fields_need_a_record() {
    let world = World::with_control_result();
    let bundle = world.disclosing(records::RECORD, 2);
    let other = world.bundle(&[1, 2, 3], vec![world.operator("revoked")]);
    let bundle = ProofBundle { disclosure: bundle.disclosure, ..other };
    let refused = Err(ProofError::Disclosure(DisclosureError::WrongCommitment));
    assert_eq!(proven(&world, &bundle), refused);
}
