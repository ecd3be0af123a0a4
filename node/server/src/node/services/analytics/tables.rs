//! The published tables that risk models use (exchange rates, and correlations between HS
//! editions), and the declared aliases.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use precinto_analytics::{Correlation, ExchangeRates, PublishedTables, References};
use precinto_decoder::Job;
use precinto_import::tables;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    aeo::lookup_tag,
    hash::Hash,
    tables::{COMMON, Table, TableKind, TableVersion},
};
use precinto_register::Links;
use serde::de::DeserializeOwned;
use tokio::{sync::Mutex, time::Instant};
use zeroize::Zeroizing;

use crate::{
    node::{
        owner,
        port::internal,
        services::{
            exchange::Exchange, ledger_state::LedgerState, records::tables::read_vault_file,
            search::Indexes,
        },
    },
    table_cache::{CORRELATIONS, Cache, EXCHANGE_RATES, ReadCorrelation, ReadExchangeRates},
};

/// The exchange rates of the most recent effective dates are all loaded. This is the number of
/// those dates.
const DAILY_VERSIONS: usize = 100;

/// For dates older than the last [`DAILY_VERSIONS`], only the first exchange rates of each month
/// are loaded, for this many months.
const MONTHLY_VERSIONS: usize = 240;

/// Maximum size of a file that is read, in bytes.
const MAX_FILE_BYTES: u64 = 32 << 20;

/// Pause before the node looks again for a file that it lacks.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// The tables in two formats: as the API serves them, and as scoring uses them.
pub(super) struct LoadedTables {
    pub(super) tables: PublishedTables,
    pub(super) references: Arc<References>,
    /// The time at which the node read the tables and aliases. Newer tables have a later time.
    pub(super) loaded_at: Instant,
}

impl Default for LoadedTables {
    fn default() -> LoadedTables {
        let tables = PublishedTables::default();
        LoadedTables { tables, references: Arc::default(), loaded_at: Instant::now() }
    }
}

pub(super) struct Tables {
    exchange: Arc<Exchange>,
    indexes: Arc<Indexes>,
    lookup_key: Zeroizing<[u8; 32]>,
    state: Mutex<TableState>,
}

#[derive(Default)]
struct TableState {
    /// The tables on the ledger, with the times of their last changes.
    listed: Vec<Table>,
    loaded: Arc<LoadedTables>,
    /// The aliases with which `loaded` was built.
    links: Arc<Links>,
    /// The time of the next attempt, if a file was missing.
    retry_at: Option<Instant>,
    /// The decoded exchange rates by digest and source, so that only the file of a new version
    /// needs decoding.
    decoded: BTreeMap<(Hash, String), Arc<tables::ExchangeRates>>,
}

impl Tables {
    pub(super) fn new(
        exchange: Arc<Exchange>,
        indexes: Arc<Indexes>,
        lookup_key: Zeroizing<[u8; 32]>,
    ) -> Tables {
        Tables { exchange, indexes, lookup_key, state: Mutex::default() }
    }

    /// Returns the currently published tables, and the aliases in force. Returns the same `Arc`
    /// until they change.
    pub(super) async fn current(&self) -> Result<Arc<LoadedTables>, NodeError> {
        let mut state = self.state.lock().await;
        let links = self.indexes.links(&self.lookup_key).await?;
        // `tables` is `None` if the published tables are unchanged.
        let tables = self.reload(&mut state).await?.filter(|it| *it != state.loaded.tables);
        let links_unchanged = links == state.links;
        if tables.is_some() || !links_unchanged {
            let tables = tables.unwrap_or_else(|| state.loaded.tables.clone());
            let aliases = links.clone();
            let key = self.lookup_key.clone();
            let references = References::new(&tables);
            let references = Arc::new(match links_unchanged {
                true => references.with_aliases_of(&state.loaded.references),
                false => references.with_aliases(move |scheme, identifier| {
                    aliases
                        .firm(scheme, identifier, &|scheme, value| lookup_tag(&key, scheme, value))
                }),
            });
            let loaded_at = Instant::now().max(state.loaded.loaded_at + Duration::from_nanos(1));
            state.loaded = Arc::new(LoadedTables { references, tables, loaded_at });
        }
        // Store this `Arc` even if the aliases are equal, so that the next comparison finds the
        // same pointer and can skip the contents.
        state.links = links;
        Ok(state.loaded.clone())
    }

    /// Reads the tables, unless the ledger's list is unchanged and no retry is due. A cancelled
    /// call keeps the files that it has decoded.
    async fn reload(&self, state: &mut TableState) -> Result<Option<PublishedTables>, NodeError> {
        let ledger = LedgerState::newest(&self.exchange.ledger)?;
        let mut listed = ledger.tables(&self.exchange.member)?;
        listed.extend(ledger.tables(COMMON)?);
        listed.retain(|it| is_exchange_rates(it) || editions(it).is_some());
        if listed == state.listed && state.retry_at.is_none_or(|retry_at| Instant::now() < retry_at)
        {
            return Ok(None);
        }
        let versions = versions(&ledger, &listed)?;
        drop(ledger);
        let mut tables = PublishedTables::default();
        let mut should_retry = false;
        for (version, editions) in &versions {
            // The two similar names are unrelated. `version.edition` describes the published file.
            // `editions` are two editions of the Harmonized System (HS), such as 2017 and 2022.
            let digest = version.edition.digest;
            let source = version.edition.source.clone();
            let result = if let Some(editions) = *editions {
                let read = self.decode(&CORRELATIONS, digest, ReadCorrelation { source, editions });
                let correlation = |table: Arc<tables::Correlation>| Correlation {
                    editions,
                    changes: table.changes().clone(),
                };
                read.await.map(|it| tables.correlations.push(correlation(it)))
            } else {
                let key = (digest, source.clone());
                let read = match state.decoded.get(&key) {
                    Some(rates) => Ok(rates.clone()),
                    None => {
                        self.decode(&EXCHANGE_RATES, digest, ReadExchangeRates { source }).await
                    }
                };
                tables.exchange_rates.push(ExchangeRates {
                    from: version.edition.effective.to_string(),
                    base: read.as_ref().ok().map(|it| it.base.clone()),
                    in_base: read.as_ref().map(|it| it.in_base.clone()).unwrap_or_default(),
                });
                read.map(|rates| drop(state.decoded.insert(key, rates)))
            };
            if let Err(error) = result {
                should_retry |= error.retryable;
                let TableVersion { owner, name, edition, .. } = version;
                tables
                    .unusable
                    .push(format!("{owner}/{name} {}: {}", edition.label, error.message));
            }
        }
        state.decoded.retain(|(digest, _), _| {
            versions.iter().any(|(version, _)| version.edition.digest == *digest)
        });
        state.listed = listed;
        state.retry_at = should_retry.then(|| Instant::now() + RETRY_AFTER);
        Ok(Some(tables))
    }

    /// Decodes a file of the vault in a child process.
    async fn decode<J, T>(
        &self,
        cache: &'static Cache<J, T>,
        file: Hash,
        job: J,
    ) -> Result<Arc<T>, NodeError>
    where
        J: Job + Clone + PartialEq + Sync,
        T: DeserializeOwned + Send + Sync + 'static,
    {
        let exchange = self.exchange.clone();
        let read_file = move || match exchange.stored_bytes(&file) {
            None => Err(NodeError::new(codes::FILE_NOT_HERE, "the file has not reached this node")
                .retryable()),
            Some(bytes) if bytes > MAX_FILE_BYTES => {
                let message = format!("the file exceeds {} MiB", MAX_FILE_BYTES >> 20);
                Err(NodeError::new(codes::TOO_MANY_ITEMS, message))
            }
            Some(_) => read_vault_file(&exchange.vault, &file).map_err(|error| internal(&error)),
        };
        cache.get_or_decode((file, job), async { owner::blocking(read_file).await }).await
    }
}

fn is_exchange_rates(table: &Table) -> bool {
    table.kind == TableKind::ExchangeRates && table.name == tables::ExchangeRates::NAME
}

/// Returns the editions of a correlation table that is named like `hs-2017-2022`.
fn editions(table: &Table) -> Option<[u16; 2]> {
    let (older, newer) = table.name.strip_prefix("hs-")?.split_once('-')?;
    let editions = [older.parse().ok()?, newer.parse().ok()?];
    (table.kind == TableKind::Correlation && editions[0] < editions[1]).then_some(editions)
}

/// A version of a table, with its two HS editions if it is a correlation.
type SelectedVersion = (TableVersion, Option<[u16; 2]>);

/// Returns the versions to load. If two tables have the same name, uses the first that has a
/// version. The member's own tables come before the common ones in `tables`.
fn versions(ledger: &LedgerState, tables: &[Table]) -> Result<Vec<SelectedVersion>, NodeError> {
    let mut selected: Vec<SelectedVersion> = Vec::new();
    for table in tables {
        if selected.iter().any(|(version, _)| version.name == table.name) {
            continue;
        }
        let editions = editions(table);
        let mut days = BTreeSet::new();
        let mut months = BTreeMap::new();
        ledger.each_edition(&table.owner, &table.name, |version| {
            let day = version.edition.effective;
            // Versions come newest first. For a day, keep the first version seen. For a month, keep
            // the last version seen, which belongs to the month's earliest day.
            if days.insert(day) {
                if days.len() <= DAILY_VERSIONS {
                    selected.push((version, editions));
                } else {
                    let (year, month, _) = day.civil();
                    months.insert((year, month), (version, editions));
                }
            }
            // Continue to older versions only for exchange rates. A correlation table needs only
            // its newest version.
            editions.is_none() && months.len() <= MONTHLY_VERSIONS
        })?;
        // The scan reads into one month more than it needs, because only then does it know that it
        // has seen the earliest day of the last month it needs. Drop that extra month.
        if months.len() > MONTHLY_VERSIONS {
            months.pop_first();
        }
        selected.extend(months.into_values());
    }
    Ok(selected)
}
