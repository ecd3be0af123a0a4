//! The decoded contents of published tables, kept in memory for a short time: their rows, the
//! mappings of codes between HS editions, exchange rates, and the names of places.
//!
//! All channels share the caches, which do no access control: a caller must first check that it may
//! read the file.

use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_decoder::{Child, Decoder, Failure, Job, Limits, Output};
use precinto_import::{
    Error,
    tables::{Contents, Correlation, ExchangeRates, PlaceNames},
};
use precinto_ports::{NodeError, codes};
use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::decoding::{DECODER_ARGUMENT, unavailable};

/// Time after which a table is evicted, so that the content of an erased file does not stay in
/// memory.
const RETENTION: Duration = Duration::from_secs(300);

/// Maximum number of results in each cache.
const MAX_ENTRIES: usize = 32;

static DECODER: Decoder = Decoder::new(&[DECODER_ARGUMENT], 1);

pub(crate) static CONTENTS: Cache<ReadContents, Contents> = Cache::new();

pub(crate) static CORRELATIONS: Cache<ReadCorrelation, Correlation> = Cache::new();

pub(crate) static EXCHANGE_RATES: Cache<ReadExchangeRates, ExchangeRates> = Cache::new();

pub(crate) static PLACE_NAMES: Cache<ReadPlaceNames, PlaceNames> = Cache::new();

/// The arguments of [`Contents::read`].
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ReadContents {
    pub(crate) name: String,
    pub(crate) source: String,
}

impl Job for ReadContents {
    const LIMITS: Limits = Limits { memory_mib: 512, cpu_seconds: 30, message_mib: 128 };

    fn run(self, file: &[u8], output: &mut Output) {
        output.send_message(&Contents::read(file, &self.name, &self.source).map_err(Refusal::from));
    }
}

/// The arguments of [`Correlation::read`].
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ReadCorrelation {
    pub(crate) source: String,
    pub(crate) editions: [u16; 2],
}

impl Job for ReadCorrelation {
    // The largest correlation table that the UN publishes takes 0.3 MiB.
    const LIMITS: Limits = Limits { message_mib: 4, ..ReadContents::LIMITS };

    fn run(self, file: &[u8], output: &mut Output) {
        let [from, to] = self.editions;
        output
            .send_message(&Correlation::read(file, &self.source, from, to).map_err(Refusal::from));
    }
}

/// The argument of [`ExchangeRates::read`].
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ReadExchangeRates {
    pub(crate) source: String,
}

impl Job for ReadExchangeRates {
    const LIMITS: Limits = Limits { message_mib: 1, ..ReadContents::LIMITS };

    fn run(self, file: &[u8], output: &mut Output) {
        output.send_message(&ExchangeRates::read(file, &self.source).map_err(Refusal::from));
    }
}

/// The job that reads the names in a table of places.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ReadPlaceNames(pub(crate) ReadContents);

impl Job for ReadPlaceNames {
    const LIMITS: Limits = ReadContents::LIMITS;

    fn run(self, file: &[u8], output: &mut Output) {
        let table = Contents::read(file, &self.0.name, &self.0.source);
        output.send_message(&table.map(|it| PlaceNames::new(&it)).map_err(Refusal::from));
    }
}

/// The reason why a file cannot be read, with an error code of the API.
#[derive(Serialize, Deserialize)]
struct Refusal {
    code: String,
    message: String,
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Refusal {
        let is_api_code = ["bad-layout", "bad-rows", "no-codes"].contains(&error.code);
        let code = if is_api_code { error.code } else { codes::BAD_FILE };
        Refusal { code: code.into(), message: error.to_string() }
    }
}

/// A cache of the recent results of one kind of decoding job, including errors. The results
/// together take at most `J::LIMITS.message_mib` MiB.
pub(crate) struct Cache<J, T> {
    /// The cached results, oldest first.
    entries: Mutex<VecDeque<Cached<J, T>>>,
    /// Held while a file is in memory, so that concurrent readers of one table decode it once.
    load_lock: tokio::sync::Mutex<()>,
}

struct Cached<J, T> {
    key: (Hash, J),
    result: Result<Arc<T>, NodeError>,
    bytes: usize,
    created: Instant,
}

impl<J: Job + Clone + PartialEq + Sync, T: DeserializeOwned + Send + Sync + 'static> Cache<J, T> {
    const fn new() -> Self {
        Cache { entries: Mutex::new(VecDeque::new()), load_lock: tokio::sync::Mutex::const_new(()) }
    }

    /// Returns the result for `key`, which holds a file's digest and the job to run on that file.
    /// Awaits `file` only if the result is not cached.
    pub(crate) async fn get_or_decode(
        &'static self,
        key: (Hash, J),
        file: impl Future<Output = Result<Vec<u8>, NodeError>>,
    ) -> Result<Arc<T>, NodeError> {
        let cached =
            || self.entries.lock().iter().find(|it| it.key == key).map(|it| it.result.clone());
        if let Some(result) = cached() {
            return result;
        }
        let _guard = self.load_lock.lock().await;
        if let Some(result) = cached() {
            return result;
        }
        let read = |child: &mut Child| {
            Ok((child.read_message::<Result<T, Refusal>>()?, child.received_bytes()))
        };
        let (_, job) = &key;
        let (result, bytes) = match DECODER.run(job.clone(), file.await?, read).await {
            Ok((decoded, bytes)) => {
                (decoded.map(Arc::new).map_err(|it| NodeError::new(it.code, it.message)), bytes)
            }
            Err(failure @ Failure::Unavailable(_)) => return Err(unavailable(&failure)),
            Err(failure) => {
                let code = if matches!(failure, Failure::Crashed) {
                    codes::BAD_FILE
                } else {
                    codes::TOO_MANY_ITEMS
                };
                let hint = Some("Download the table's file instead.".into());
                (Err(NodeError { hint, ..NodeError::new(code, failure.to_string()) }), 0)
            }
        };
        self.insert(Cached { key, result: result.clone(), bytes, created: Instant::now() });
        tokio::spawn(async move {
            tokio::time::sleep(RETENTION).await;
            self.entries.lock().retain(|it| it.created.elapsed() < RETENTION);
        });
        result
    }

    fn insert(&self, entry: Cached<J, T>) {
        let mut entries = self.entries.lock();
        entries.push_back(entry);
        while entries.len() > MAX_ENTRIES
            || entries.iter().map(|it| it.bytes as u64).sum::<u64>() > J::LIMITS.message_mib << 20
        {
            entries.pop_front();
        }
    }
}
