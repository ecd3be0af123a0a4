//! Limits of a contract's module and calls. The limits that are checked when a module is admitted
//! or called are part of the protocol: changing one requires a new protocol version.

/// Maximum number of functions in a module. A contract of a few thousand lines needs only a
/// fraction of this.
pub const MAX_FUNCTIONS: u32 = 4_096;

/// Maximum number of entries in the type section.
pub const MAX_TYPES: u32 = 1_024;

/// Maximum number of parameters of one function.
pub const MAX_PARAMS: usize = 32;

/// Maximum number of parameters, locals and operands that one function holds at a time. It bounds
/// the largest native frame and the compiler's register allocation.
pub const MAX_FRAME_SLOTS: u32 = 2_048;

/// Maximum size of a function's body, in bytes. It bounds compile time, which grows faster than
/// linearly with the size.
pub const MAX_FUNCTION_BYTES: usize = 128 * 1024;

/// Maximum nesting depth of `block`, `loop` and `if`. Compile time is quadratic in the depth. A
/// `match` compiles to about one level per arm.
pub const MAX_NESTING: u32 = 512;

/// Maximum number of targets in one branch table: many times the arms of a typical `match`. It
/// keeps admitted modules below the compiler's own limit.
pub const MAX_BRANCH_TARGETS: u32 = 4_096;

/// Maximum number of values that the compiler may have to track where a module's control flow
/// merges. Each block, loop and `if` adds the number of parameters and locals in its function.
/// Compiling takes about ten microseconds per value. The limit is five times what our largest
/// contract needs.
pub const MAX_MERGES: u64 = 1 << 20;

/// Maximum number of globals that a module defines.
pub const MAX_GLOBALS: u32 = 64;

/// Maximum number of exports of a module.
pub const MAX_EXPORTS: u32 = 64;

/// Maximum number of table elements. The table has one element for each function whose address is
/// taken.
pub const MAX_TABLE_ELEMENTS: u64 = 4_096;

/// Maximum number of data segments. Element segments are counted separately, with the same limit.
pub const MAX_SEGMENTS: u32 = 1_024;

/// Size of a page of memory, in bytes.
pub const PAGE_BYTES: usize = 64 * 1024;

/// Maximum memory of an instance, in bytes: many times the largest transaction. Beyond it,
/// `memory.grow` returns -1.
pub const MAX_MEMORY_BYTES: usize = 16 * 1024 * 1024;

/// Size of a call's metered stack, in bytes: about a thousand frames of ordinary functions.
pub const STACK_BYTES: u32 = 512 * 1024;

/// Fixed part of a frame's metered size, in bytes. It covers the return address, frame pointer,
/// saved registers and outgoing arguments.
pub const FRAME_BASE_BYTES: u32 = 256;

/// Metered bytes per slot (parameter, local or operand). A slot is eight bytes; the compiler may
/// keep a second copy across merges of control flow.
pub const SLOT_BYTES: u32 = 16;

/// Size of the native stack that WASM code may use, in bytes: twice the metered stack. Exhausting
/// it stops the node.
pub const NATIVE_STACK_BYTES: usize = 2 * STACK_BYTES as usize;

/// Stack size that a thread needs to call contracts, in bytes: the native stack for WASM code, and
/// the same amount for the host. It equals the default for Rust and Tokio threads.
pub const THREAD_STACK_BYTES: usize = 2 * NATIVE_STACK_BYTES;

/// Maximum number of live instances. Further calls wait for a free instance. The number is limited
/// because each instance reserves address space, and more concurrency would not be faster on any
/// machine.
pub const MAX_INSTANCES: u32 = 32;

/// Maximum number of compiled modules in memory: enough for every active version of every contract
/// on a node.
pub const MAX_CACHED_MODULES: usize = 256;
