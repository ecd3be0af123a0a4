//! Ids of records.

use core::{fmt, str::FromStr};

use minicbor::{Decode, Encode};

/// Id of a record, unique within its contract and member: 16 bytes that the owner chooses. It is
/// encoded as a byte string in CBOR, and as lower-case hex in text.
///
/// Nodes derive the id from the administration's own reference with a keyed hash. The id therefore
/// reveals nothing to others, and importing a file twice does not notarize its records twice.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(transparent)]
pub struct RecordId(#[cbor(n(0), with = "minicbor::bytes")] pub [u8; 16]);

impl fmt::Display for RecordId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// The text is not 32 lower-case hex characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid record id: expected 32 lower-case hexadecimal characters")]
pub struct ParseRecordIdError;

impl FromStr for RecordId {
    type Err = ParseRecordIdError;

    fn from_str(text: &str) -> Result<Self, ParseRecordIdError> {
        let mut bytes = [0; 16];
        if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
            return Err(ParseRecordIdError);
        }
        hex::decode_to_slice(text, &mut bytes).map_err(|_| ParseRecordIdError)?;
        Ok(RecordId(bytes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn text_round_trips_and_other_forms_are_refused() {
        let id = RecordId([0xab; 16]);
        assert_eq!(id.to_string().parse(), Ok(id));
        for bad in ["", "ab", &id.to_string().to_uppercase(), &"g".repeat(32), &"a".repeat(34)] {
            assert_eq!(bad.parse::<RecordId>(), Err(ParseRecordIdError), "{bad}");
        }
    }
}
