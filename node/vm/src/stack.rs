//! The metered stack: a machine-independent limit on the depth of calls within a contract.
//!
//! A function's use of the native stack differs between machines and compiler versions, so the
//! native limit must never decide an outcome. Admission therefore rewrites every function to:
//!
//! ```text
//! stack += frame          ;; a global of the module, exported as `precinto_stack`
//! if stack > STACK_BYTES { unreachable }
//! block (the body; `return` becomes a branch to this block's end) end
//! stack -= frame
//! ```
//!
//! `frame` is [`frame_bytes`] of the function's parameters, locals and maximum number of operands.
//! A trap that leaves the global above the limit means that the depth was exceeded. The body needs
//! no other change: the block has the function's result type and replaces the function's own label,
//! so every branch keeps its target.

use wasm_encoder::{BlockType, InstructionSink};
use wasmparser::{BinaryReaderError, FunctionBody, Operator};

use crate::limits::{FRAME_BASE_BYTES, SLOT_BYTES, STACK_BYTES};

/// Name of the exported global that holds the metered stack's height.
pub(crate) const STACK_EXPORT: &str = "precinto_stack";

/// Returns the metered size, in bytes, of a frame with `slots` parameters, locals and operands.
pub(crate) fn frame_bytes(slots: u32) -> u32 {
    FRAME_BASE_BYTES + SLOT_BYTES * slots
}

/// The parameters for metering one function body.
pub(crate) struct Frame {
    /// Index of the global that holds the stack's height.
    pub(crate) stack_global_index: u32,
    /// Metered bytes of the function's frame.
    pub(crate) bytes: u32,
    /// Type of the function's result.
    pub(crate) result: BlockType,
}

/// Returns the metered body: its locals and instructions, without the length prefix. `wasm` is the
/// whole module that contains `body`, and `body` must be valid.
pub(crate) fn add_stack_metering(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    frame: &Frame,
) -> Result<Vec<u8>, BinaryReaderError> {
    let mut operators = body.get_operators_reader()?;
    let range = body.range();
    let start = operators.original_position();
    let mut metered = wasm[range.start..start].to_vec();
    emit_prologue(&mut metered, frame);
    let mut copied_until = start;
    // Number of open blocks around the current instruction, not counting the function's own.
    let mut depth = 0;
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        match operator {
            Operator::Block { .. } | Operator::Loop { .. } | Operator::If { .. } => depth += 1,
            // The body's last `end` closes the added block instead of the function.
            Operator::End => depth = u32::saturating_sub(depth, 1),
            Operator::Return => {
                metered.extend_from_slice(&wasm[copied_until..offset]);
                InstructionSink::new(&mut metered).br(depth);
                copied_until = operators.original_position();
            }
            _ => {}
        }
    }
    metered.extend_from_slice(&wasm[copied_until..range.end]);
    emit_epilogue(&mut metered, frame);
    Ok(metered)
}

fn emit_prologue(code: &mut Vec<u8>, frame: &Frame) {
    InstructionSink::new(code)
        .global_get(frame.stack_global_index)
        .i32_const(frame.bytes.cast_signed())
        .i32_add()
        .global_set(frame.stack_global_index)
        .global_get(frame.stack_global_index)
        .i32_const(STACK_BYTES.cast_signed())
        .i32_gt_u()
        .if_(BlockType::Empty)
        .unreachable()
        .end()
        .block(frame.result);
}

fn emit_epilogue(code: &mut Vec<u8>, frame: &Frame) {
    InstructionSink::new(code)
        .global_get(frame.stack_global_index)
        .i32_const(frame.bytes.cast_signed())
        .i32_sub()
        .global_set(frame.stack_global_index)
        .end();
}

#[cfg(test)]
mod tests;
