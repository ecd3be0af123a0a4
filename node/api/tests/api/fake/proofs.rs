//! The state values and the proof that the fake node returns.

use base64ct::{Base64, Encoding};
use precinto_ports::{NodeError, ProofPort, StateValue};
use precinto_protocol::{aeo, cbor, hash::Hash};

use super::{FakeNode, HEIGHT};

/// Operator of the only number in the fake node's index.
pub(crate) const INDEXED: Hash = Hash([6; 32]);

impl ProofPort for FakeNode {
    fn state_value(&self, contract: &str, components: &[&[u8]]) -> Option<StateValue> {
        let key: [&[u8]; 3] = [aeo::NUMBER, b"uy-dna", b"UY-7"];
        (contract == aeo::CONTRACT && components == key)
            .then(|| StateValue { value: cbor::encode(&INDEXED), height: HEIGHT })
    }

    fn state_values(&self, _: &str, _: &[&[u8]]) -> Result<Vec<Vec<u8>>, NodeError> {
        Ok(Vec::new())
    }

    fn seals(&self) -> Result<Vec<precinto_protocol::proof::DatedSeal>, NodeError> {
        Ok(Vec::new())
    }

    fn consistency_proof(&self, _: u64, _: u64) -> Result<Vec<Hash>, NodeError> {
        Ok(Vec::new())
    }
}

/// The bundle that the fake node returns for every request.
pub(crate) fn bundle() -> Vec<u8> {
    let vectors: serde_json::Value =
        serde_json::from_str(include_str!("../../../../../schemas/vectors/proof.json")).unwrap();
    Base64::decode_vec(vectors["accepted"][0]["bundle"].as_str().unwrap()).unwrap()
}
