//! Caches compiled modules in memory and on disk.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use parking_lot::Mutex;
use precinto_protocol::hash::{Hash, sha256};

use crate::{AdmissionError, CompileError, Engine, Module, admit, limits::MAX_CACHED_MODULES};

/// The reason why a module cannot be loaded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LoadError {
    /// The module breaks an admission rule.
    #[error(transparent)]
    Admission(#[from] AdmissionError),
    /// The module exceeds a limit of the compiler.
    #[error(transparent)]
    Compile(#[from] CompileError),
}

/// A cache of compiled modules, by code hash. A lookup tries memory, then a file, and then compiles
/// the module.
///
/// The *code hash* is the SHA-256 of the WASM module. A cache file is named after that hash, and
/// its directory after the engine's fingerprint. The file holds the SHA-256 of the machine code,
/// followed by the machine code. If a file is invalid, the module is compiled again and the file is
/// overwritten. The directory can safely be deleted, but must be protected like the binary: anyone
/// who can write to it can run code in the node.
pub struct ModuleCache {
    engine: Arc<Engine>,
    directory: PathBuf,
    modules: Mutex<BTreeMap<Hash, Arc<Module>>>,
    /// Held while a module is read or compiled, so that no two threads compile the same one.
    load_lock: Mutex<()>,
}

impl ModuleCache {
    /// Opens a cache that stores its files under `directory`, and creates the directory if needed.
    ///
    /// # Errors
    /// If the directory cannot be created.
    pub fn open(engine: Arc<Engine>, directory: &Path) -> io::Result<ModuleCache> {
        let directory = directory.join(engine.fingerprint().to_hex());
        fs::create_dir_all(&directory)?;
        Ok(ModuleCache {
            engine,
            directory,
            modules: Mutex::default(),
            load_lock: Mutex::default(),
        })
    }

    /// The engine the modules are compiled for.
    pub fn engine(&self) -> &Engine {
        &self.engine
    }

    /// The module with this code hash, if it is in memory.
    pub fn get(&self, code_hash: &Hash) -> Option<Arc<Module>> {
        self.modules.lock().get(code_hash).cloned()
    }

    /// Returns the compiled form of `wasm` from memory or from a file, or else compiles it.
    ///
    /// # Errors
    /// [`LoadError`] if the module is not a valid contract. A failure to write the cache file is
    /// not an error: the module is compiled again after the next start.
    pub fn load(&self, wasm: &[u8]) -> Result<Arc<Module>, LoadError> {
        let code_hash = sha256(&[wasm]);
        if let Some(module) = self.get(&code_hash) {
            return Ok(module);
        }
        let _load_guard = self.load_lock.lock();
        if let Some(module) = self.get(&code_hash) {
            return Ok(module);
        }
        let module = match self.read(code_hash) {
            Some(module) => module,
            None => {
                let module = self.engine.compile(&admit(wasm)?)?;
                // Best effort: without the file, the module is compiled again later.
                let _ = self.write(&module);
                module
            }
        };
        let module = Arc::new(module);
        let mut modules = self.modules.lock();
        if modules.len() >= MAX_CACHED_MODULES {
            // The limit is enough for all active contract versions, so a full cache also holds
            // versions that are no longer used. Clear it. The active versions are loaded again from
            // their cache files.
            modules.clear();
        }
        modules.insert(code_hash, Arc::clone(&module));
        Ok(module)
    }

    fn path(&self, code_hash: Hash) -> PathBuf {
        self.directory.join(code_hash.to_hex())
    }

    fn read(&self, code_hash: Hash) -> Option<Module> {
        let file = fs::read(self.path(code_hash)).ok()?;
        let (digest, compiled) = file.split_first_chunk::<32>()?;
        if *digest != sha256(&[compiled]).0 {
            return None;
        }
        // SAFETY: the digest shows that these are the bytes that `write` stored, and the
        // directory's name shows that an engine with this fingerprint produced them.
        unsafe { self.engine.deserialize(code_hash, compiled) }.ok()
    }

    /// Writes a temporary file and renames it, so that a reader never sees a partial file.
    fn write(&self, module: &Module) -> io::Result<()> {
        let compiled = module.serialize().map_err(io::Error::other)?;
        let path = self.path(module.code_hash());
        let temp_path = path.with_extension(format!("{}.tmp", std::process::id()));
        fs::write(&temp_path, [&sha256(&[&compiled]).0[..], &compiled].concat())?;
        fs::rename(temp_path, path)
    }
}
