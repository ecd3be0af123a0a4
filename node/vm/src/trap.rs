//! Classifies the engine's traps: a trap is either the outcome of a call, or a fatal error that
//! stops the node.

use wasmtime::Trap;

/// A deterministic trap, which becomes the call's outcome. It depends only on the module and its
/// input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TrapCode {
    /// An access outside the memory, by the module or by the host on its behalf.
    #[error("memory access out of bounds")]
    MemoryOutOfBounds,
    /// An indirect call through an element outside the table.
    #[error("table access out of bounds")]
    TableOutOfBounds,
    /// An indirect call through an empty element.
    #[error("indirect call of an empty table element")]
    IndirectCallToNull,
    /// An indirect call of a function of another type.
    #[error("indirect call of a function of another type")]
    BadSignature,
    /// A signed division that overflows.
    #[error("integer overflow")]
    IntegerOverflow,
    /// A division by zero.
    #[error("integer division by zero")]
    IntegerDivisionByZero,
    /// The instruction `unreachable`.
    #[error("unreachable code reached")]
    Unreachable,
}

/// The classification of an engine trap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TrapClass {
    /// A deterministic trap, which is the call's outcome.
    Outcome(TrapCode),
    /// The call ran out of fuel, which is also an outcome.
    OutOfFuel,
    /// The trap depends on the machine, or belongs to a disabled feature. The node must stop.
    Fatal,
}

/// Classifies a trap. Any trap that is not listed here is fatal.
pub(crate) fn classify(trap: Trap) -> TrapClass {
    match trap {
        Trap::MemoryOutOfBounds => TrapClass::Outcome(TrapCode::MemoryOutOfBounds),
        Trap::TableOutOfBounds => TrapClass::Outcome(TrapCode::TableOutOfBounds),
        Trap::IndirectCallToNull => TrapClass::Outcome(TrapCode::IndirectCallToNull),
        Trap::BadSignature => TrapClass::Outcome(TrapCode::BadSignature),
        Trap::IntegerOverflow => TrapClass::Outcome(TrapCode::IntegerOverflow),
        Trap::IntegerDivisionByZero => TrapClass::Outcome(TrapCode::IntegerDivisionByZero),
        Trap::UnreachableCodeReached => TrapClass::Outcome(TrapCode::Unreachable),
        Trap::OutOfFuel => TrapClass::OutOfFuel,
        _ => TrapClass::Fatal,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every trap of the engine with its class, in discriminant order. If an engine upgrade changes
    /// the list, the test fails, so that the new traps are reviewed.
    #[rustfmt::skip]
    const EXPECTED_CLASSES: &[(&str, TrapClass)] = &[
        ("StackOverflow", TrapClass::Fatal),
        ("MemoryOutOfBounds", TrapClass::Outcome(TrapCode::MemoryOutOfBounds)),
        ("HeapMisaligned", TrapClass::Fatal),
        ("TableOutOfBounds", TrapClass::Outcome(TrapCode::TableOutOfBounds)),
        ("IndirectCallToNull", TrapClass::Outcome(TrapCode::IndirectCallToNull)),
        ("BadSignature", TrapClass::Outcome(TrapCode::BadSignature)),
        ("IntegerOverflow", TrapClass::Outcome(TrapCode::IntegerOverflow)),
        ("IntegerDivisionByZero", TrapClass::Outcome(TrapCode::IntegerDivisionByZero)),
        ("BadConversionToInteger", TrapClass::Fatal),
        ("UnreachableCodeReached", TrapClass::Outcome(TrapCode::Unreachable)),
        ("Interrupt", TrapClass::Fatal),
        ("OutOfFuel", TrapClass::OutOfFuel),
        ("AtomicWaitNonSharedMemory", TrapClass::Fatal),
        ("NullReference", TrapClass::Fatal),
        ("ArrayOutOfBounds", TrapClass::Fatal),
        ("AllocationTooLarge", TrapClass::Fatal),
        ("CastFailure", TrapClass::Fatal),
        ("CannotEnterComponent", TrapClass::Fatal),
        ("NoAsyncResult", TrapClass::Fatal),
        ("UnhandledTag", TrapClass::Fatal),
        ("ContinuationAlreadyConsumed", TrapClass::Fatal),
        ("DisabledOpcode", TrapClass::Fatal),
        ("AsyncDeadlock", TrapClass::Fatal),
        ("CannotLeaveComponent", TrapClass::Fatal),
        ("CannotBlockSyncTask", TrapClass::Fatal),
        ("InvalidChar", TrapClass::Fatal),
        ("DebugAssertStringEncodingFinished", TrapClass::Fatal),
        ("DebugAssertEqualCodeUnits", TrapClass::Fatal),
        ("DebugAssertPointerAligned", TrapClass::Fatal),
        ("DebugAssertUpperBitsUnset", TrapClass::Fatal),
        ("StringOutOfBounds", TrapClass::Fatal),
        ("ListOutOfBounds", TrapClass::Fatal),
        ("InvalidDiscriminant", TrapClass::Fatal),
        ("UnalignedPointer", TrapClass::Fatal),
        ("TaskCancelNotCancelled", TrapClass::Fatal),
        ("TaskCancelOrReturnTwice", TrapClass::Fatal),
        ("SubtaskCancelAfterTerminal", TrapClass::Fatal),
        ("TaskReturnInvalid", TrapClass::Fatal),
        ("WaitableSetDropHasWaiters", TrapClass::Fatal),
        ("SubtaskDropNotResolved", TrapClass::Fatal),
        ("ThreadNewIndirectInvalidType", TrapClass::Fatal),
        ("ThreadNewIndirectUninitialized", TrapClass::Fatal),
        ("BackpressureOverflow", TrapClass::Fatal),
        ("UnsupportedCallbackCode", TrapClass::Fatal),
        ("CannotResumeThread", TrapClass::Fatal),
        ("ConcurrentFutureStreamOp", TrapClass::Fatal),
        ("ReferenceCountOverflow", TrapClass::Fatal),
        ("StreamOpTooBig", TrapClass::Fatal),
        ("WaitableSyncAndAsync", TrapClass::Fatal),
        ("UncaughtException", TrapClass::Fatal),
    ];

    #[test]
    fn every_trap_of_the_engine_is_classified() {
        let traps = (0..=u8::MAX).map_while(Trap::from_u8);
        let actual: Vec<(String, TrapClass)> =
            traps.map(|trap| (format!("{trap:?}"), classify(trap))).collect();
        let expected: Vec<(String, TrapClass)> =
            EXPECTED_CLASSES.iter().map(|(name, class)| ((*name).to_owned(), *class)).collect();
        assert_eq!(actual, expected);
    }
}
