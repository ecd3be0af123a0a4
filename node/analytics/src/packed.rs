//! A compact encoding of control results, so that millions of them fit in memory.

use std::sync::Arc;

use minicbor::{Decoder, decode};
use precinto_protocol::{aeo::Date, records::Month};

use crate::ControlResult;

/// A [`ControlResult`] encoded in one shared allocation, about a third of its unpacked size. The
/// encoding is never persisted.
#[derive(Clone, Debug)]
pub struct PackedResult(Arc<[u8]>);

impl ControlResult {
    /// Returns the result in its compact form.
    pub fn pack(&self) -> PackedResult {
        PackedResult(precinto_protocol::cbor::encode(self).into())
    }
}

impl PackedResult {
    /// Decodes the result.
    ///
    /// # Panics
    /// Never: the bytes are always a valid encoding.
    pub fn unpack(&self) -> ControlResult {
        decode(&self.0).expect("a packed result contains a valid encoding")
    }

    /// Returns the month of the control. This is much faster than [`PackedResult::unpack`].
    pub(crate) fn month(&self) -> Month {
        self.dates().0
    }

    /// Returns the consignment's day. This is much faster than [`PackedResult::unpack`].
    pub(crate) fn day(&self) -> Date {
        self.dates().1
    }

    fn dates(&self) -> (Month, Date) {
        let read = |mut decoder: Decoder<'_>| -> Result<(Month, Date), decode::Error> {
            // The month follows the member. The consignment is next, and its day follows `day_ms`.
            decoder.array()?;
            decoder.skip()?;
            let month = decoder.decode()?;
            decoder.array()?;
            decoder.skip()?;
            Ok((month, decoder.decode()?))
        };
        read(Decoder::new(&self.0)).expect("a packed result contains a valid encoding")
    }

    /// Returns the encoding, which [`PackedResult::read`] accepts.
    pub(crate) fn into_bytes(self) -> Arc<[u8]> {
        self.0
    }

    /// Reads the next result from `decoder`.
    pub(crate) fn read(decoder: &mut Decoder<'_>) -> Result<PackedResult, decode::Error> {
        let start = decoder.position();
        // Decode only to validate the bytes and to find their end.
        decoder.decode::<ControlResult>()?;
        Ok(PackedResult(decoder.input()[start..decoder.position()].into()))
    }
}
