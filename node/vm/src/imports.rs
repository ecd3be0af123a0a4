//! The host interface: the fixed list of functions that a module can import.
//!
//! Each function charges fuel for its arguments before it does the work, and for its result before
//! it returns. The host buffers the bytes of a result until the module fetches them.
//!
//! The functions `log_append`, `log_read` and `log_len` access a contract's record logs. In every
//! host function, a `u32` parameter that names data, such as `key`, is a pointer into the module's
//! memory.

use core::ptr::NonNull;

use precinto_protocol::{
    cbor,
    hash::sha256,
    host::{MAX_SCAN_ITEMS, Refusal, is_code, is_topic},
    keys::PublicKey,
    limits::{MAX_EVENT_BYTES, MAX_EVENTS, MAX_REJECTION_MESSAGE_BYTES, MAX_STATE_VALUE_BYTES},
};
use wasmparser::ValType;
use wasmtime::{AsContextMut, Caller, Linker, Memory};

use crate::{EntryPoint, Failure, Host, HostError, TrapCode, engine::MemoryLimit, fuel};

/// The module name of every import.
pub(crate) const MODULE_NAME: &str = "precinto";

const I32: ValType = ValType::I32;
const I64: ValType = ValType::I64;

type Signature = (&'static str, &'static [ValType], &'static [ValType]);

/// Version 1 of the host interface: each function's name, parameters and results. Pointers and
/// lengths are `i32`.
pub(crate) const IMPORTS: [Signature; 13] = [
    ("state_get", &[I32, I32], &[I32]),
    ("state_set", &[I32, I32, I32, I32], &[]),
    ("state_remove", &[I32, I32], &[]),
    ("state_scan", &[I32, I32, I32, I32, I32], &[I32]),
    ("log_append", &[I32, I32, I32, I32], &[I64]),
    ("log_read", &[I32, I32, I64], &[I32]),
    ("log_len", &[I32, I32], &[I64]),
    ("emit", &[I32, I32, I32, I32], &[]),
    ("context", &[], &[I32]),
    ("sha256", &[I32, I32, I32], &[]),
    ("verify_signature", &[I32, I32, I32, I32], &[I32]),
    ("abort", &[I32, I32, I32, I32], &[]),
    ("take", &[I32], &[]),
];

/// The value that a host function returns instead of a length if it has no result.
const ABSENT: i32 = -1;

/// The reason why a call ended inside the host.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Stop {
    #[error(transparent)]
    Failed(#[from] Failure),
    #[error("{0}")]
    Fatal(String),
}

impl From<HostError> for Stop {
    fn from(error: HostError) -> Stop {
        match error {
            HostError::Refused(refusal) => Stop::Failed(refusal.into()),
            HostError::Fatal(reason) => Stop::Fatal(reason),
        }
    }
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Stop {
        Stop::Failed(refusal.into())
    }
}

/// The host's state during one call.
pub(crate) struct CallState {
    host: NonNull<dyn Host>,
    entry: EntryPoint,
    /// The instance's memory, or `None` before instantiation.
    pub(crate) memory: Option<Memory>,
    pub(crate) memory_limit: MemoryLimit,
    /// The buffered result of the last host call, which the module fetches with `take`.
    buffered_result: Option<Vec<u8>>,
    event_count: usize,
}

impl CallState {
    /// # Safety
    /// The state must not outlive `host`, which nothing else may use while it exists.
    pub(crate) unsafe fn new(entry: EntryPoint, host: &mut (dyn Host + '_)) -> CallState {
        // SAFETY: only the lifetime changes, because the engine's store cannot hold a borrow. The
        // caller guarantees that `host` outlives the state.
        let host =
            unsafe { core::mem::transmute::<&mut dyn Host, &mut (dyn Host + 'static)>(host) };
        CallState {
            host: NonNull::from(host),
            entry,
            memory: None,
            memory_limit: MemoryLimit,
            buffered_result: None,
            event_count: 0,
        }
    }

    fn host(&mut self) -> &mut dyn Host {
        // SAFETY: the caller of `new` guarantees that the host is alive and not used elsewhere. The
        // exclusive borrow of `self` makes this the only reference.
        unsafe { self.host.as_mut() }
    }

    /// Refuses a write or an event in a query.
    fn check_write(&self) -> Result<(), Refusal> {
        match self.entry {
            EntryPoint::Call | EntryPoint::Migrate => Ok(()),
            EntryPoint::Query => Err(Refusal::ReadOnly),
        }
    }
}

type Guest<'c> = Caller<'c, CallState>;

/// Charges fuel for work that is about to be done.
pub(crate) fn charge_fuel(
    mut store: impl AsContextMut<Data = CallState>,
    amount: u64,
) -> wasmtime::Result<()> {
    let mut store = store.as_context_mut();
    match store.get_fuel()?.checked_sub(amount) {
        Some(remaining_fuel) => store.set_fuel(remaining_fuel),
        None => {
            store.set_fuel(0)?;
            Err(Stop::Failed(Failure::OutOfFuel).into())
        }
    }
}

/// Returns the fuel for the sum of `lengths`, at `price` per byte.
fn fuel_for_bytes(price: u64, lengths: &[u32]) -> u64 {
    lengths.iter().map(|len| price * u64::from(*len)).sum()
}

/// Borrows the module's memory and the host's state together.
fn memory_and_state<'c>(caller: &'c mut Guest<'_>) -> (&'c mut [u8], &'c mut CallState) {
    let memory = caller.data().memory.expect("the memory is set before the module runs");
    memory.data_and_store_mut(caller)
}

/// Returns `len` bytes of the module's memory from `start`, or traps if they are out of bounds.
fn read_region(memory: &[u8], start: u32, len: u32) -> Result<&[u8], Stop> {
    let start = start as usize;
    memory
        .get(start..start + len as usize)
        .ok_or(Stop::Failed(Failure::Trapped(TrapCode::MemoryOutOfBounds)))
}

/// Writes into the module's memory.
fn write_region(memory: &mut [u8], start: u32, bytes: &[u8]) -> Result<(), Stop> {
    let start = start as usize;
    memory
        .get_mut(start..start + bytes.len())
        .ok_or(Stop::Failed(Failure::Trapped(TrapCode::MemoryOutOfBounds)))?
        .copy_from_slice(bytes);
    Ok(())
}

/// Buffers the result of a host call, charges for it, and returns its length or `ABSENT`.
fn buffer_result(caller: &mut Guest<'_>, bytes: Option<Vec<u8>>) -> wasmtime::Result<i32> {
    let len = bytes.as_ref().map_or(0, Vec::len);
    charge_fuel(&mut *caller, fuel::COPY_PER_BYTE * len as u64)?;
    let len = match bytes {
        Some(_) => i32::try_from(len).expect("the size limits keep a host result below 2 GiB"),
        None => ABSENT,
    };
    caller.data_mut().buffered_result = bytes;
    Ok(len)
}

/// Defines every function of [`IMPORTS`].
pub(crate) fn link(linker: &mut Linker<CallState>) -> wasmtime::Result<()> {
    linker.func_wrap(MODULE_NAME, "state_get", state_get)?;
    linker.func_wrap(MODULE_NAME, "state_set", state_set)?;
    linker.func_wrap(MODULE_NAME, "state_remove", state_remove)?;
    linker.func_wrap(MODULE_NAME, "state_scan", state_scan)?;
    linker.func_wrap(MODULE_NAME, "log_append", log_append)?;
    linker.func_wrap(MODULE_NAME, "log_read", log_read)?;
    linker.func_wrap(MODULE_NAME, "log_len", log_len)?;
    linker.func_wrap(MODULE_NAME, "emit", emit)?;
    linker.func_wrap(MODULE_NAME, "context", context)?;
    linker.func_wrap(MODULE_NAME, "sha256", hash)?;
    linker.func_wrap(MODULE_NAME, "verify_signature", verify_signature)?;
    linker.func_wrap(MODULE_NAME, "abort", abort)?;
    linker.func_wrap(MODULE_NAME, "take", take)?;
    Ok(())
}

fn state_get(mut caller: Guest<'_>, key: u32, key_len: u32) -> wasmtime::Result<i32> {
    charge_fuel(&mut caller, fuel::READ + fuel_for_bytes(fuel::COPY_PER_BYTE, &[key_len]))?;
    let (memory, state) = memory_and_state(&mut caller);
    let value = state.host().state_get(read_region(memory, key, key_len)?).map_err(Stop::from)?;
    buffer_result(&mut caller, value)
}

fn state_set(
    mut caller: Guest<'_>,
    key: u32,
    key_len: u32,
    value: u32,
    value_len: u32,
) -> wasmtime::Result<()> {
    charge_fuel(
        &mut caller,
        fuel::WRITE + fuel_for_bytes(fuel::WRITE_PER_BYTE, &[key_len, value_len]),
    )?;
    let (memory, state) = memory_and_state(&mut caller);
    let (key, value) = checked_write_args(memory, state, [key, key_len], [value, value_len])?;
    Ok(state.host().state_set(key, value).map_err(Stop::from)?)
}

fn state_remove(mut caller: Guest<'_>, key: u32, key_len: u32) -> wasmtime::Result<()> {
    charge_fuel(&mut caller, fuel::WRITE + fuel_for_bytes(fuel::WRITE_PER_BYTE, &[key_len]))?;
    let (memory, state) = memory_and_state(&mut caller);
    let (key, _) = checked_write_args(memory, state, [key, key_len], [0, 0])?;
    Ok(state.host().state_remove(key).map_err(Stop::from)?)
}

fn log_append(
    mut caller: Guest<'_>,
    key: u32,
    key_len: u32,
    payload: u32,
    payload_len: u32,
) -> wasmtime::Result<u64> {
    charge_fuel(
        &mut caller,
        fuel::WRITE + fuel_for_bytes(fuel::WRITE_PER_BYTE, &[key_len, payload_len]),
    )?;
    let (memory, state) = memory_and_state(&mut caller);
    let (key, payload) = checked_write_args(memory, state, [key, key_len], [payload, payload_len])?;
    Ok(state.host().log_append(key, payload).map_err(Stop::from)?)
}

/// Checks that a write is allowed, and returns its key and value. `key` and `value` are pointers
/// into `memory`.
fn checked_write_args<'m>(
    memory: &'m [u8],
    state: &CallState,
    [key, key_len]: [u32; 2],
    [value, value_len]: [u32; 2],
) -> Result<(&'m [u8], &'m [u8]), Stop> {
    state.check_write()?;
    if value_len as usize > MAX_STATE_VALUE_BYTES {
        return Err(Refusal::ValueTooLarge.into());
    }
    Ok((read_region(memory, key, key_len)?, read_region(memory, value, value_len)?))
}

fn state_scan(
    mut caller: Guest<'_>,
    prefix: u32,
    prefix_len: u32,
    after: u32,
    after_len: u32,
    limit: u32,
) -> wasmtime::Result<i32> {
    let limit = limit.min(MAX_SCAN_ITEMS);
    let copy_fuel = fuel_for_bytes(fuel::COPY_PER_BYTE, &[prefix_len, after_len]);
    charge_fuel(&mut caller, fuel::READ + fuel::SCAN_ITEM * u64::from(limit) + copy_fuel)?;
    let (memory, state) = memory_and_state(&mut caller);
    let prefix = read_region(memory, prefix, prefix_len)?;
    let after = read_region(memory, after, after_len)?;
    let page = state.host().state_scan(prefix, after, limit).map_err(Stop::from)?;
    buffer_result(&mut caller, Some(cbor::encode(&page)))
}

fn log_read(mut caller: Guest<'_>, key: u32, key_len: u32, index: u64) -> wasmtime::Result<i32> {
    charge_fuel(&mut caller, fuel::READ + fuel_for_bytes(fuel::COPY_PER_BYTE, &[key_len]))?;
    let (memory, state) = memory_and_state(&mut caller);
    let entry =
        state.host().log_read(read_region(memory, key, key_len)?, index).map_err(Stop::from)?;
    buffer_result(&mut caller, entry)
}

fn log_len(mut caller: Guest<'_>, key: u32, key_len: u32) -> wasmtime::Result<u64> {
    charge_fuel(&mut caller, fuel::READ + fuel_for_bytes(fuel::COPY_PER_BYTE, &[key_len]))?;
    let (memory, state) = memory_and_state(&mut caller);
    Ok(state.host().log_len(read_region(memory, key, key_len)?).map_err(Stop::from)?)
}

fn emit(
    mut caller: Guest<'_>,
    topic: u32,
    topic_len: u32,
    payload: u32,
    payload_len: u32,
) -> wasmtime::Result<()> {
    charge_fuel(
        &mut caller,
        fuel::EVENT + fuel_for_bytes(fuel::WRITE_PER_BYTE, &[topic_len, payload_len]),
    )?;
    let (memory, state) = memory_and_state(&mut caller);
    let topic = read_region(memory, topic, topic_len)?;
    let payload = read_region(memory, payload, payload_len)?;
    state.check_write().map_err(Stop::from)?;
    let topic = core::str::from_utf8(topic).ok().filter(|topic| is_topic(topic.as_bytes()));
    let topic = topic.ok_or(Stop::from(Refusal::TopicInvalid))?;
    if payload.len() > MAX_EVENT_BYTES {
        return Err(Stop::from(Refusal::EventTooLarge).into());
    }
    if state.event_count >= MAX_EVENTS {
        return Err(Stop::from(Refusal::TooManyEvents).into());
    }
    state.event_count += 1;
    Ok(state.host().emit(topic, payload).map_err(Stop::from)?)
}

fn context(mut caller: Guest<'_>) -> wasmtime::Result<i32> {
    charge_fuel(&mut caller, fuel::HOST_CALL)?;
    let encoded = cbor::encode(caller.data_mut().host().context());
    buffer_result(&mut caller, Some(encoded))
}

fn hash(mut caller: Guest<'_>, data: u32, data_len: u32, digest: u32) -> wasmtime::Result<()> {
    charge_fuel(&mut caller, fuel::HOST_CALL + fuel_for_bytes(fuel::HASH_PER_BYTE, &[data_len]))?;
    let (memory, _) = memory_and_state(&mut caller);
    let hash = sha256(&[read_region(memory, data, data_len)?]);
    Ok(write_region(memory, digest, hash.as_bytes())?)
}

/// Returns 1 if the 64 bytes at `signature` are a valid signature of the message by the 32-byte
/// public key at `key`, and 0 otherwise.
fn verify_signature(
    mut caller: Guest<'_>,
    key: u32,
    message: u32,
    message_len: u32,
    signature: u32,
) -> wasmtime::Result<i32> {
    charge_fuel(&mut caller, fuel::VERIFY + fuel_for_bytes(fuel::HASH_PER_BYTE, &[message_len]))?;
    let (memory, _) = memory_and_state(&mut caller);
    let key = to_array(read_region(memory, key, 32)?);
    let signature = to_array(read_region(memory, signature, 64)?);
    let message = read_region(memory, message, message_len)?;
    let valid = PublicKey::from_bytes(&key).is_ok_and(|key| key.verify(message, &signature));
    Ok(i32::from(valid))
}

fn to_array<const N: usize>(bytes: &[u8]) -> [u8; N] {
    bytes.try_into().expect("the caller read exactly N bytes")
}

/// Ends the call as a rejection with the contract's own code.
fn abort(
    mut caller: Guest<'_>,
    code: u32,
    code_len: u32,
    message: u32,
    message_len: u32,
) -> wasmtime::Result<()> {
    charge_fuel(&mut caller, fuel::HOST_CALL)?;
    let (memory, _) = memory_and_state(&mut caller);
    let message_len = message_len.min(MAX_REJECTION_MESSAGE_BYTES as u32);
    let message = String::from_utf8_lossy(read_region(memory, message, message_len)?);
    let code = read_region(memory, code, code_len)?;
    Err(Stop::Failed(build_rejection(code, message.into_owned())).into())
}

/// Builds the contract's rejection, with its message truncated to the limit. Returns `BadOutput` if
/// `code` is not a valid rejection code.
pub(crate) fn build_rejection(code: &[u8], mut message: String) -> Failure {
    if !is_code(code) {
        return Failure::BadOutput;
    }
    message.truncate(message.floor_char_boundary(MAX_REJECTION_MESSAGE_BYTES));
    Failure::Rejected { code: String::from_utf8_lossy(code).into_owned(), message }
}

/// Copies the buffered result of the last host call into the module's memory at `destination`, and
/// clears the buffer.
fn take(mut caller: Guest<'_>, destination: u32) -> wasmtime::Result<()> {
    charge_fuel(&mut caller, fuel::HOST_CALL)?;
    let (memory, state) = memory_and_state(&mut caller);
    let buffered_result =
        state.buffered_result.take().ok_or(Stop::Failed(Failure::NothingToTake))?;
    Ok(write_region(memory, destination, &buffered_result)?)
}
