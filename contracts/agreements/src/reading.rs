//! The method `reading`: a node notarizes the root hash of its access reports for one period.

use alloc::vec::Vec;

use precinto_contract::{Host, Rejection, Result, author, decode_args, encode_result};
use precinto_protocol::agreements::Reading;

use crate::{code, keys};

/// `reading`: notarizes one node's access reports for one period. The entry is stored under the
/// author's member. Emits no event, because the records' owners poll for reports.
pub(crate) fn notarize(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let reading: Reading = decode_args(args)?;
    let context = host.context();
    let key = keys::access_report_log(&author(&context)?.member, reading.node);
    let last_ms = host.log_last(&key).map_or(0, |last| last.time_ms);
    if reading.until_ms <= last_ms || reading.until_ms > context.time_ms {
        let message = "the period must end after the node's last access report was notarized, and not in the future";
        return Err(Rejection::new(code::WRONG_PERIOD, message));
    }
    host.append(&key, &reading);
    encode_result(&())
}
