//! Validates a WASM module for use as a contract, and produces its metered form.
//!
//! The metered form is a copy of the module in which every function counts its use of the stack.

use precinto_protocol::{
    hash::{Hash, sha256},
    limits::MAX_MODULE_BYTES,
};
use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, ExportKind, ExportSection, GlobalSection, GlobalType,
    Module, RawSection, ValType as EncodedType,
};
use wasmparser::{
    BinaryReaderError, ConstExpr as ParsedConstExpr, DataKind, DataSectionReader, ElementItems,
    ElementKind, ElementSectionReader, ExportSectionReader, ExternalKind, FuncToValidate, FuncType,
    FuncValidatorAllocations, FunctionBody, GlobalSectionReader, ImportSectionReader,
    MemorySectionReader, Operator, Parser, Payload, TableSectionReader, TypeRef, TypeSectionReader,
    ValType, ValidPayload, Validator, ValidatorResources, WasmFeatures,
};

use crate::{
    imports::{IMPORTS, MODULE_NAME},
    limits::{
        MAX_BRANCH_TARGETS, MAX_EXPORTS, MAX_FRAME_SLOTS, MAX_FUNCTION_BYTES, MAX_FUNCTIONS,
        MAX_GLOBALS, MAX_MEMORY_BYTES, MAX_MERGES, MAX_NESTING, MAX_PARAMS, MAX_SEGMENTS,
        MAX_TABLE_ELEMENTS, MAX_TYPES, PAGE_BYTES,
    },
    stack::{Frame, STACK_EXPORT, add_stack_metering, frame_bytes},
};

/// The features that a module may use: WebAssembly 1.0 without floats, plus sign extension. All
/// other features that came after 1.0 (bulk memory, multi-value, reference types, SIMD, threads,
/// exceptions) are refused, so that there is less to meter and less risk of error.
pub(crate) const FEATURES: WasmFeatures =
    WasmFeatures::MUTABLE_GLOBAL.union(WasmFeatures::SIGN_EXTENSION);

/// Names of the exports the engine uses.
pub(crate) mod export {
    pub(crate) const MEMORY: &str = "memory";
    pub(crate) const ALLOC: &str = "alloc";
    /// A function whose name declares the version of the host interface that the module uses.
    pub(crate) const MARKER: &str = "precinto_interface_1";
    pub(crate) const CALL: &str = "call";
    pub(crate) const QUERY: &str = "query";
    pub(crate) const MIGRATE: &str = "migrate";
}

const I32: ValType = ValType::I32;
const I64: ValType = ValType::I64;

/// The functions that a module exports, with their parameters and results. Only `migrate` is
/// optional.
const EXPORTS: [(&str, &[ValType], &[ValType]); 5] = [
    (export::MARKER, &[], &[]),
    (export::ALLOC, &[I32], &[I32]),
    (export::CALL, &[I32, I32], &[I64]),
    (export::QUERY, &[I32, I32], &[I64]),
    (export::MIGRATE, &[I32, I32], &[I64]),
];

/// A module that passed admission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Admitted {
    pub(crate) code_hash: Hash,
    /// The module with stack metering added and custom sections removed.
    pub(crate) metered: Vec<u8>,
}

impl Admitted {
    /// SHA-256 of the module as it was submitted, which identifies it on the ledger.
    pub fn code_hash(&self) -> Hash {
        self.code_hash
    }
}

/// The reason why a module is refused as a contract.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AdmissionError {
    /// The module is invalid, or uses a feature that is not allowed.
    #[error("the module is invalid, or uses floats or unsupported WebAssembly features: {0}")]
    Invalid(String),
    /// The module exceeds a limit.
    #[error("the module has {found} {what}; at most {limit} are allowed")]
    TooMany {
        /// The kind of item that is counted.
        what: &'static str,
        /// The number found in the module.
        found: u64,
        /// The maximum allowed.
        limit: u64,
    },
    /// The module imports something that the host interface does not provide.
    #[error("the host interface has no function {module:?} {name:?} of the imported type")]
    Import {
        /// The imported module.
        module: String,
        /// The imported name.
        name: String,
    },
    /// An export that the host interface requires is missing, or has the wrong type.
    #[error("the module must export {0:?} with the type that the host interface requires")]
    Export(&'static str),
    /// An export uses the name that is reserved for stack metering.
    #[error("the export {STACK_EXPORT:?} is reserved")]
    ReservedExport,
    /// The module has a start function, which would run outside any call.
    #[error("the module has a start function")]
    StartFunction,
    /// A data or element segment lies outside the initial memory or table.
    #[error("a data or element segment lies outside the initial memory or table")]
    SegmentOutOfBounds,
}

impl From<BinaryReaderError> for AdmissionError {
    fn from(error: BinaryReaderError) -> AdmissionError {
        AdmissionError::Invalid(error.to_string())
    }
}

type Result<T> = core::result::Result<T, AdmissionError>;

/// Validates a module and adds stack metering to it.
///
/// # Errors
/// [`AdmissionError`] for the first rule that the module breaks, which is the same on every node.
/// The text of [`AdmissionError::Invalid`] is only for display.
pub fn admit(wasm: &[u8]) -> Result<Admitted> {
    check_limit("bytes", wasm.len() as u64, MAX_MODULE_BYTES as u64)?;
    let mut validator = Validator::new_with_features(FEATURES);
    let mut admission = Admission::new(wasm);
    for payload in Parser::new(0).parse_all(wasm) {
        let payload = payload?;
        match validator.payload(&payload)? {
            ValidPayload::Func(function, body) => admission.meter_function(function, &body)?,
            ValidPayload::Ok | ValidPayload::End(_) | ValidPayload::Parser(_) => {
                admission.process_section(payload)?;
            }
        }
    }
    Ok(Admitted { code_hash: sha256(&[wasm]), metered: admission.finish()? })
}

/// Returns the content of a module's first custom section with this name. Custom sections have no
/// effect on execution.
pub fn custom_section<'a>(wasm: &'a [u8], name: &str) -> Option<&'a [u8]> {
    for payload in Parser::new(0).parse_all(wasm) {
        if let Payload::CustomSection(section) = payload.ok()?
            && section.name() == name
        {
            return Some(section.data());
        }
    }
    None
}

fn check_limit(what: &'static str, found: u64, limit: u64) -> Result<()> {
    if found > limit {
        return Err(AdmissionError::TooMany { what, found, limit });
    }
    Ok(())
}

/// A single pass that validates a module and builds its metered form.
struct Admission<'a> {
    wasm: &'a [u8],
    types: Vec<FuncType>,
    /// The type index of every function, imported functions first.
    function_type_indexes: Vec<u32>,
    /// The number of the module's own globals. This is also the index of the added global that
    /// holds the stack height.
    global_count: u32,
    globals_written: bool,
    memory_bytes: u64,
    has_memory: bool,
    table_elements: u64,
    /// Whether the module exports each function of [`EXPORTS`].
    exported: [bool; EXPORTS.len()],
    exports_memory: bool,
    /// Running total that is checked against [`MAX_MERGES`]. Each WASM `block`, `loop` and `if`
    /// adds the number of parameters and locals in its function.
    merges: u64,
    allocations: FuncValidatorAllocations,
    code: CodeSection,
    metered: Module,
}

impl<'a> Admission<'a> {
    fn new(wasm: &'a [u8]) -> Admission<'a> {
        Admission {
            wasm,
            types: Vec::new(),
            function_type_indexes: Vec::new(),
            global_count: 0,
            globals_written: false,
            memory_bytes: 0,
            has_memory: false,
            table_elements: 0,
            exported: [false; EXPORTS.len()],
            exports_memory: false,
            merges: 0,
            allocations: FuncValidatorAllocations::default(),
            code: CodeSection::new(),
            metered: Module::new(),
        }
    }

    /// Validates one section, and copies it unless metering changes it. Custom sections (names,
    /// debug information) are dropped.
    fn process_section(&mut self, payload: Payload<'a>) -> Result<()> {
        let raw = payload.as_section();
        match payload {
            Payload::TypeSection(section) => self.read_types(section)?,
            Payload::ImportSection(section) => self.check_imports(section)?,
            Payload::FunctionSection(section) => {
                check_limit("functions", section.count().into(), MAX_FUNCTIONS.into())?;
                for function in section {
                    self.function_type_indexes.push(function?);
                }
            }
            Payload::TableSection(section) => self.check_tables(section)?,
            Payload::MemorySection(section) => self.check_memories(section)?,
            Payload::GlobalSection(section) => return self.rewrite_globals(section),
            Payload::ExportSection(section) => return self.rewrite_exports(section),
            Payload::StartSection { .. } => return Err(AdmissionError::StartFunction),
            Payload::ElementSection(section) => self.check_elements(section)?,
            Payload::DataSection(section) => self.process_data(section)?,
            // Function bodies are handled separately. The other payloads are custom sections, or
            // only mark the start or end of the module or its code.
            _ => return Ok(()),
        }
        if let Some((id, range)) = raw {
            self.metered.section(&RawSection { id, data: &self.wasm[range] });
        }
        Ok(())
    }

    fn read_types(&mut self, section: TypeSectionReader<'a>) -> Result<()> {
        check_limit("types", section.count().into(), MAX_TYPES.into())?;
        for function_type in section.into_iter_err_on_gc_types() {
            let function_type = function_type?;
            check_limit("parameters", function_type.params().len() as u64, MAX_PARAMS as u64)?;
            self.types.push(function_type);
        }
        Ok(())
    }

    fn check_imports(&mut self, section: ImportSectionReader<'a>) -> Result<()> {
        check_limit("imports", section.count().into(), IMPORTS.len() as u64)?;
        for import in section.into_imports() {
            let import = import?;
            let host_function = IMPORTS
                .iter()
                .find(|(name, ..)| import.module == MODULE_NAME && import.name == *name);
            match (host_function, import.ty) {
                (Some((_, params, results)), TypeRef::Func(index))
                    if self.has_type(index, params, results) =>
                {
                    self.function_type_indexes.push(index);
                }
                _ => {
                    return Err(AdmissionError::Import {
                        module: import.module.into(),
                        name: import.name.into(),
                    });
                }
            }
        }
        Ok(())
    }

    fn has_type(&self, index: u32, params: &[ValType], results: &[ValType]) -> bool {
        self.types
            .get(index as usize)
            .is_some_and(|actual| actual.params() == params && actual.results() == results)
    }

    fn check_tables(&mut self, section: TableSectionReader<'a>) -> Result<()> {
        for table in section {
            self.table_elements = table?.ty.initial;
            check_limit("table elements", self.table_elements, MAX_TABLE_ELEMENTS)?;
        }
        Ok(())
    }

    fn check_memories(&mut self, section: MemorySectionReader<'a>) -> Result<()> {
        for memory in section {
            self.has_memory = true;
            self.memory_bytes = memory?.initial.saturating_mul(PAGE_BYTES as u64);
            check_limit("bytes of initial memory", self.memory_bytes, MAX_MEMORY_BYTES as u64)?;
        }
        Ok(())
    }

    fn rewrite_globals(&mut self, section: GlobalSectionReader<'a>) -> Result<()> {
        check_limit("globals", section.count().into(), MAX_GLOBALS.into())?;
        let mut globals = GlobalSection::new();
        for global in section {
            let global = global?;
            let mut init = global.init_expr.get_binary_reader();
            // Leave out the expression's final `end` opcode, because the encoder adds its own.
            let bytes = init.read_bytes(init.bytes_remaining() - 1)?;
            globals.global(
                GlobalType {
                    val_type: encode_type(global.ty.content_type)?,
                    mutable: global.ty.mutable,
                    shared: false,
                },
                &ConstExpr::raw(bytes.iter().copied()),
            );
            self.global_count += 1;
        }
        self.write_globals(globals);
        Ok(())
    }

    /// Writes the global section, with the stack height added as the last global.
    fn write_globals(&mut self, mut globals: GlobalSection) {
        let stack_height_type =
            GlobalType { val_type: EncodedType::I32, mutable: true, shared: false };
        globals.global(stack_height_type, &ConstExpr::i32_const(0));
        self.metered.section(&globals);
        self.globals_written = true;
    }

    fn rewrite_exports(&mut self, section: ExportSectionReader<'a>) -> Result<()> {
        check_limit("exports", section.count().into(), MAX_EXPORTS.into())?;
        if !self.globals_written {
            self.write_globals(GlobalSection::new());
        }
        let mut exports = ExportSection::new();
        for entry in section {
            let entry = entry?;
            if entry.name == STACK_EXPORT {
                return Err(AdmissionError::ReservedExport);
            }
            let kind = match entry.kind {
                ExternalKind::Func => {
                    self.check_function_export(entry.name, entry.index)?;
                    ExportKind::Func
                }
                ExternalKind::Memory => {
                    self.exports_memory |= entry.name == export::MEMORY;
                    ExportKind::Memory
                }
                ExternalKind::Global => ExportKind::Global,
                ExternalKind::Table => ExportKind::Table,
                ExternalKind::Tag | ExternalKind::FuncExact => {
                    return Err(AdmissionError::Invalid("unsupported kind of export".into()));
                }
            };
            exports.export(entry.name, kind, entry.index);
        }
        exports.export(STACK_EXPORT, ExportKind::Global, self.global_count);
        self.metered.section(&exports);
        Ok(())
    }

    fn check_function_export(&mut self, name: &str, function: u32) -> Result<()> {
        let Some(position) = EXPORTS.iter().position(|(known_name, ..)| *known_name == name) else {
            return Ok(());
        };
        let (known_name, params, results) = EXPORTS[position];
        let index = self.function_type_indexes.get(function as usize).copied();
        self.exported[position] = index.is_some_and(|index| self.has_type(index, params, results));
        if self.exported[position] { Ok(()) } else { Err(AdmissionError::Export(known_name)) }
    }

    fn check_elements(&mut self, section: ElementSectionReader<'a>) -> Result<()> {
        check_limit("element segments", section.count().into(), MAX_SEGMENTS.into())?;
        for element in section {
            let element = element?;
            let (ElementKind::Active { offset_expr, .. }, ElementItems::Functions(items)) =
                (&element.kind, &element.items)
            else {
                return Err(AdmissionError::Invalid("unsupported kind of element segment".into()));
            };
            check_bounds(offset_expr, items.count().into(), self.table_elements)?;
        }
        Ok(())
    }

    fn process_data(&mut self, section: DataSectionReader<'a>) -> Result<()> {
        check_limit("data segments", section.count().into(), MAX_SEGMENTS.into())?;
        self.write_code();
        for data in section {
            let data = data?;
            let DataKind::Active { offset_expr, .. } = &data.kind else {
                return Err(AdmissionError::Invalid("unsupported kind of data segment".into()));
            };
            check_bounds(offset_expr, data.data.len() as u64, self.memory_bytes)?;
        }
        Ok(())
    }

    /// Validates a function's body and meters it.
    fn meter_function(
        &mut self,
        function: FuncToValidate<ValidatorResources>,
        body: &FunctionBody<'a>,
    ) -> Result<()> {
        check_limit("bytes in a function", body.range().len() as u64, MAX_FUNCTION_BYTES as u64)?;
        let type_index = function.ty as usize;
        let mut validator = function.into_validator(core::mem::take(&mut self.allocations));
        let mut reader = body.get_binary_reader();
        validator.read_locals(&mut reader)?;
        let mut operators = body.get_operators_reader()?;
        let mut max_operands = 0;
        let mut max_nesting = 0;
        while !operators.eof() {
            let (operator, offset) = operators.read_with_offset()?;
            validator.op(offset, &operator)?;
            max_operands = max_operands.max(validator.operand_stack_height());
            if let Operator::BrTable { targets } = &operator {
                check_limit(
                    "targets of a branch",
                    targets.len().into(),
                    MAX_BRANCH_TARGETS.into(),
                )?;
            }
            if matches!(
                operator,
                Operator::Block { .. } | Operator::Loop { .. } | Operator::If { .. }
            ) {
                // The control stack includes the function's own frame, which does not count.
                max_nesting = max_nesting.max(validator.control_stack_height() - 1);
                self.merges += u64::from(validator.len_locals());
            }
        }
        operators.finish()?;
        let slots = validator.len_locals().saturating_add(max_operands);
        self.allocations = validator.into_allocations();
        check_limit("slots in a function", slots.into(), MAX_FRAME_SLOTS.into())?;
        check_limit("blocks within each other", max_nesting.into(), MAX_NESTING.into())?;
        check_limit("merged values", self.merges, MAX_MERGES)?;
        let result = match self.types[type_index].results() {
            [] => BlockType::Empty,
            [result, ..] => BlockType::Result(encode_type(*result)?),
        };
        let frame =
            Frame { stack_global_index: self.global_count, bytes: frame_bytes(slots), result };
        self.code.raw(&add_stack_metering(self.wasm, body, &frame)?);
        Ok(())
    }

    /// Writes the code section, which must come after the element section and before the data
    /// section.
    fn write_code(&mut self) {
        if !self.code.is_empty() {
            self.metered.section(&core::mem::take(&mut self.code));
        }
    }

    fn finish(mut self) -> Result<Vec<u8>> {
        self.write_code();
        if !self.has_memory || !self.exports_memory {
            return Err(AdmissionError::Export(export::MEMORY));
        }
        for ((name, ..), exported) in EXPORTS.iter().zip(self.exported) {
            if !exported && *name != export::MIGRATE {
                return Err(AdmissionError::Export(name));
            }
        }
        Ok(self.metered.finish())
    }
}

fn encode_type(value: ValType) -> Result<EncodedType> {
    match value {
        ValType::I32 => Ok(EncodedType::I32),
        ValType::I64 => Ok(EncodedType::I64),
        _ => Err(AdmissionError::Invalid("unsupported type".into())),
    }
}

/// Checks that `len` items at a constant offset fit within `size`, so that instantiation cannot
/// trap.
fn check_bounds(offset: &ParsedConstExpr<'_>, len: u64, size: u64) -> Result<()> {
    let Operator::I32Const { value } = offset.get_operators_reader().read()? else {
        return Err(AdmissionError::Invalid("a segment's offset must be a constant".into()));
    };
    let end = u64::from(value.cast_unsigned()) + len;
    if end <= size { Ok(()) } else { Err(AdmissionError::SegmentOutOfBounds) }
}
