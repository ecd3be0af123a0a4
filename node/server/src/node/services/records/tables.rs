//! The published schemas and code tables that validation uses. A code is refused while its table's
//! file is missing.

use std::{
    collections::BTreeMap,
    mem::take,
    sync::Arc,
    thread::sleep,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_decoder::Failure;
use precinto_exchange::{Entry, Vault, VaultError};
use precinto_import::tables;
use precinto_library::{LabelTables, PublishedLabels};
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::Date,
    agreements::RecordRef,
    hash::Hash,
    tables::{COMMON, TableKind, TableVersion},
};
use precinto_records::{Checker, RecordType, Schema, Tables};

use super::Inner;
use crate::{
    decoding::{self, Codes},
    node::{
        health::clock::wall_clock_ms,
        port::internal,
        services::{exchange::Exchange, ledger_state::LedgerState},
    },
};

/// Maximum number of loaded versions of one table. Old versions are needed for records that are
/// filed late. A limit is acceptable, because a record may be years late, but not decades.
const MAX_VERSIONS: usize = 12;

/// Maximum number of versions loaded for each taxonomy that is common or belongs to this member.
/// The limit is high because a record may use any version. For a partner, the limit applies to all
/// of its taxonomies together.
const MAX_TAXONOMY_VERSIONS: usize = 100;

/// Validation waits for a table's file until this many milliseconds after the table was published.
const FILE_WAIT_MS: u64 = 5_000;

/// Pause before a table is read again if the decoder process could not be started.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// The result of reading a version's file.
enum Content {
    Codes(Codes),
    /// No node can validate records against the file.
    Unusable,
    /// This node cannot read the file, but other nodes might be able to, so this node refuses the
    /// table's codes. Holds the time of the next attempt, if one is planned.
    Unknown(Option<Instant>),
}

impl Content {
    fn is_retry_due(&self) -> bool {
        matches!(self, Content::Unknown(Some(retry_at)) if *retry_at <= Instant::now())
    }
}

/// A version of a code list. A record states which HS edition or taxonomy (table of image labels)
/// it uses, regardless of which one is in force.
#[derive(PartialEq, Eq, Debug)]
enum List {
    /// A code list, with its name and its effective date.
    Codes(String, Date),
    /// An edition of the Harmonized System, with its label and its effective date.
    Edition(String, Date),
    /// A version of any member's taxonomy. Withdrawn versions are included, because stored scans
    /// still use their labels.
    Labels(Box<TableVersion>),
}

/// A published version of a code list, and the local state of its file.
#[derive(PartialEq, Eq, Debug)]
struct Source {
    list: List,
    /// The kind of codes that the list validates.
    code_kind: tables::List,
    /// Digest of the file with the codes.
    file: Hash,
    /// The version's `source` field. The text can end with a description of the file's layout.
    source_field: String,
    /// Whether this node has the file, and the file is within the size limit.
    is_available: bool,
    /// Whether this node lacks the file although other nodes might be validating records against
    /// it. This is not the opposite of `is_available`: both are false for an oversized file, for
    /// example.
    is_missing: bool,
    /// The member that published the table, or [`COMMON`].
    owner: String,
    /// Time of the publication, Unix time in milliseconds.
    published_ms: u64,
}

/// The loaded published tables, and the checker that uses them.
pub(super) struct PublishedTables(Mutex<LoadedTables>);

/// The result of the last update.
struct LoadedTables {
    sources: Vec<Source>,
    /// The content of each source, so that a file is decoded once.
    contents: Vec<Content>,
    /// The checker built from `sources`.
    checker: Arc<Checker>,
    /// The taxonomies among the sources.
    labels: Arc<LabelTables>,
    /// Maps each schema table to the label of the version that was last reported as unknown to this
    /// binary.
    unknown_schemas: BTreeMap<String, String>,
}

impl PublishedTables {
    /// Creates an instance with no tables loaded.
    pub(super) fn new(member: &str) -> PublishedTables {
        let checker = Arc::new(Checker::new(Tables::default()));
        PublishedTables(Mutex::new(LoadedTables {
            sources: Vec::new(),
            contents: Vec::new(),
            checker,
            labels: Arc::new(LabelTables::new(member, Vec::new())),
            unknown_schemas: BTreeMap::new(),
        }))
    }

    /// Returns the checker with the tables of the last update.
    pub(super) fn checker(&self) -> Arc<Checker> {
        self.0.lock().checker.clone()
    }

    /// Loads the published tables whose files are in the vault. The member's own tables take
    /// precedence over common ones.
    pub(super) fn update(
        &self,
        ledger: &LedgerState,
        exchange: &Exchange,
    ) -> Result<(), NodeError> {
        let mut sources = sources(ledger, &exchange.member)?;
        let vault = &exchange.vault;
        let now_ms = wall_clock_ms();
        for source in &mut sources {
            let is_missing = || {
                let member_has_other_nodes =
                    || !exchange.other_nodes_of(&exchange.member).is_empty();
                exchange.stored_bytes(&source.file).is_none()
                    && (source.owner == COMMON
                        || (source.owner == exchange.member && member_has_other_nodes()))
            };
            // The file of a newly published table may still be in transit, so wait briefly for it.
            let until_ms = source.published_ms.min(now_ms) + FILE_WAIT_MS;
            while (now_ms..until_ms).contains(&wall_clock_ms()) && is_missing() {
                sleep(Duration::from_millis(20));
            }
            source.is_missing = is_missing();
            let bytes = exchange.stored_bytes(&source.file);
            source.is_available = bytes.is_some_and(|it| it <= source.code_kind.max_bytes());
        }
        let mut loaded = self.0.lock();
        if loaded.sources != sources || loaded.contents.iter().any(Content::is_retry_due) {
            let mut previous: Vec<_> =
                take(&mut loaded.sources).into_iter().zip(take(&mut loaded.contents)).collect();
            let content = |source: &Source| {
                let index = previous.iter().position(|(old_source, old_content)| {
                    old_source == source && !old_content.is_retry_due()
                });
                index.map_or_else(|| source.load(vault), |index| previous.swap_remove(index).1)
            };
            loaded.contents = sources.iter().map(content).collect();
            // Add the oldest first, so that the newer version wins if two versions have the same HS
            // edition and effective date.
            let versions = sources.iter().zip(&loaded.contents).rev();
            let tables = versions.fold(Tables::default(), |tables, (source, content)| {
                source.add_to(content, tables)
            });
            let versions = || sources.iter().zip(&loaded.contents);
            let labels = versions().filter_map(|(source, content)| source.labels(content));
            let labels = LabelTables::new(&exchange.member, labels.collect());
            let missing = versions().filter(|(_, content)| matches!(content, Content::Unknown(_)));
            let missing = Vec::from_iter(missing.map(|(source, _)| source.file));
            loaded.checker = Arc::new(Checker::new(with_taxonomies(tables, &labels, &missing)));
            loaded.labels = Arc::new(labels);
            loaded.sources = sources;
        }
        Ok(())
    }

    /// Returns the taxonomies that were known at the last update.
    pub(super) fn labels(&self) -> Arc<LabelTables> {
        self.0.lock().labels.clone()
    }

    /// Records that a schema version is unknown. Returns true if the caller must report the
    /// version, because it is not the version that was last recorded for this table.
    fn record_unknown_schema(&self, table: &str, label: &str) -> bool {
        let previous = self.0.lock().unknown_schemas.insert(table.into(), label.into());
        previous.is_none_or(|previous| previous != label)
    }
}

impl Inner {
    /// Returns the newest published schema that is in force and known to this binary. Unknown
    /// schemas are skipped. Otherwise a few people could block filing on all nodes, by publishing a
    /// common table with a schema that no binary knows.
    pub(super) fn schema(
        &self,
        record_type: RecordType,
    ) -> Result<Option<&'static Schema>, NodeError> {
        let mut known_schema = None;
        let mut unknown_label = None;
        let today = Date::of_ms(wall_clock_ms());
        let name = format!("schema-{record_type}");
        self.ledger()?.each_edition(COMMON, &name, |TableVersion { edition, .. }| {
            if edition.effective <= today {
                let schema = Schema::find_by_hash(edition.digest);
                known_schema = schema.filter(|it| it.record_type == record_type);
                if known_schema.is_none() {
                    unknown_label.get_or_insert(edition.label);
                }
            }
            known_schema.is_none()
        })?;
        if let Some(label) =
            unknown_label.filter(|it| self.code_tables.record_unknown_schema(&name, it))
        {
            self.exchange.metrics.raise_alarm("record");
            tracing::error!(
                code = "unknown-schema",
                name,
                label,
                "this binary does not know the schema in force; using an older schema"
            );
        }
        Ok(known_schema)
    }

    /// Whether the file belonged to a private record in this vault before `published_ms`. Anyone
    /// who knows an image's digest can publish it as a table, and that must not make the image
    /// public.
    pub(super) fn was_private_before(
        &self,
        file: Hash,
        published_ms: u64,
    ) -> Result<bool, NodeError> {
        let vault = &self.exchange.vault;
        let ledger = self.ledger()?;
        for commitment in vault.records_referring_to(&file) {
            let commitment = commitment.map_err(|it| internal(&it.into()))?;
            let entry = match vault.get(&commitment) {
                // The entry's type cannot be determined, so assume that it is private.
                Err(VaultError::Damaged(_)) => return Ok(true),
                entry => entry.map_err(|it| internal(&it.into()))?,
            };
            let Some(Entry { kind, member: owner, id, .. }) = entry else { continue };
            let record_type = kind.parse().ok().filter(|it| *it != RecordType::ReferenceTable);
            let Some(record_type) = record_type else { continue };
            let record = RecordRef { owner, record_type, id };
            // Check the time of version 1, because the vault may hold only a later version.
            let first = ledger.version_by_number(&record, 1)?;
            if first.is_some_and(|(version, _)| version.recorded_ms < published_ms) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Source {
    fn new(list: List, code_kind: tables::List, version: TableVersion) -> Source {
        Source {
            list,
            code_kind,
            file: version.edition.digest,
            source_field: version.edition.source,
            is_available: false,
            is_missing: false,
            owner: version.owner,
            published_ms: version.published_ms,
        }
    }

    /// Returns the labels of this version, if it is a taxonomy.
    fn labels(&self, content: &Content) -> Option<PublishedLabels> {
        let List::Labels(version) = &self.list else { return None };
        let codes = if let Content::Codes(codes) = content { Some(codes) } else { None };
        Some(PublishedLabels {
            version: TableVersion::clone(version),
            labels: codes.map(|it| it.iter().collect()),
            descriptions: codes.map(|it| it.descriptions.clone()).unwrap_or_default(),
        })
    }

    /// Adds the codes of this version, unless it is a taxonomy.
    fn add_to(&self, content: &Content, tables: Tables) -> Tables {
        let codes = match content {
            Content::Codes(codes) => Some(codes),
            Content::Unusable => None,
            Content::Unknown(_) => return self.add_missing_to(tables),
        };
        match (&self.list, codes) {
            (List::Codes(name, from), Some(codes)) => tables.with_list(name, *from, codes.iter()),
            (List::Edition(_, from), Some(codes @ Codes { edition: Some(year), .. })) => {
                tables.with_list(&format!("hs-{year}"), *from, codes.iter())
            }
            _ => tables,
        }
    }

    /// Adds this version as one whose codes are unknown.
    fn add_missing_to(&self, tables: Tables) -> Tables {
        match &self.list {
            List::Labels(_) => tables,
            List::Codes(name, from) => tables.with_missing_list(name, *from),
            List::Edition(label, from) => match tables::edition(label) {
                Ok(year) => tables.with_missing_list(&format!("hs-{year}"), *from),
                Err(_) => tables,
            },
        }
    }

    /// Reads the codes in a decoder process.
    fn load(&self, vault: &Vault) -> Content {
        let Source { list, code_kind, file, .. } = self;
        if self.is_missing {
            return Content::Unknown(None);
        }
        if !self.is_available {
            return Content::Unusable;
        }
        let label = if let List::Edition(label, _) = list { label.as_str() } else { "" };
        let layout = match tables::Layout::split(&self.source_field) {
            Ok((_, layout)) => layout,
            Err(error) => {
                tracing::error!(?list, %file, %error, "failed to read the layout of a published table; refusing its codes");
                return Content::Unknown(None);
            }
        };
        let loaded = match read_vault_file(vault, file) {
            Ok(bytes) => decoding::load_codes(bytes, *code_kind, label, layout),
            Err(error) => Err(std::io::Error::other(error).into()),
        };
        match loaded {
            Ok(Ok(codes)) => {
                if let Some(error) = &codes.warning {
                    tracing::warn!(?list, %file, %error, "using a published table that has errors");
                }
                Content::Codes(codes)
            }
            Ok(Err(error)) => {
                tracing::warn!(?list, %file, %error, "failed to read the codes of a published table");
                Content::Unusable
            }
            Err(error) => {
                tracing::error!(?list, %file, %error, "failed to decode a published table; refusing its codes");
                let is_temporary = matches!(error, Failure::Unavailable(_));
                Content::Unknown(is_temporary.then(|| Instant::now() + RETRY_AFTER))
            }
        }
    }
}

/// Adds each usable taxonomy to `tables`, under every name by which records can refer to it.
/// `missing` lists the digests of the files whose codes are unknown.
fn with_taxonomies(mut tables: Tables, labels: &LabelTables, missing: &[Hash]) -> Tables {
    for (names, PublishedLabels { version, labels, .. }) in labels.usable_versions() {
        let edition = &version.edition;
        for name in names {
            tables = if missing.contains(&edition.digest) {
                tables.with_missing_taxonomy(&name, &edition.label)
            } else {
                tables.with_taxonomy(&name, &edition.label, labels.clone())
            };
        }
    }
    tables
}

/// Returns the published versions of the code lists and taxonomies that records refer to.
fn sources(ledger: &LedgerState, member: &str) -> Result<Vec<Source>, NodeError> {
    let mut sources: Vec<Source> = Vec::new();
    for name in Tables::PUBLISHED {
        let Some(code_kind) = tables::List::of(TableKind::Codes, name) else { continue };
        for version in applicable_versions(ledger, member, name)? {
            let edition = &version.edition;
            let list = match name {
                "hs" => List::Edition(edition.label.clone(), edition.effective),
                name => List::Codes(name.into(), edition.effective),
            };
            // For each effective date, the newest version comes first and takes precedence.
            if !sources.iter().any(|it| it.list == list) {
                sources.push(Source::new(list, code_kind, version));
            }
        }
    }
    for version in taxonomies(ledger, member)? {
        let list = List::Labels(Box::new(version.clone()));
        sources.push(Source::new(list, tables::List::Labels, version));
    }
    Ok(sources)
}

/// Returns the versions of all members' taxonomies, grouped by table, with the latest effective
/// date first.
pub(in crate::node) fn taxonomies(
    ledger: &LedgerState,
    member: &str,
) -> Result<Vec<TableVersion>, NodeError> {
    let mut taxonomy_versions = Vec::new();
    let mut counts = BTreeMap::<(String, Option<String>), usize>::new();
    for table in ledger.all_tables()? {
        if tables::List::of(table.kind, &table.name) != Some(tables::List::Labels) {
            continue;
        }
        let is_partner_table = ![member, COMMON].contains(&table.owner.as_str());
        // All tables of one partner count towards one limit, so a partner's key in `counts` has no
        // table name.
        let name = (!is_partner_table).then(|| table.name.clone());
        let count = counts.entry((table.owner.clone(), name)).or_default();
        if *count < MAX_TAXONOMY_VERSIONS {
            ledger.each_publication(&table.owner, &table.name, |version| {
                taxonomy_versions.push(version);
                *count += 1;
                *count < MAX_TAXONOMY_VERSIONS
            })?;
        }
    }
    Ok(taxonomy_versions)
}

/// Returns the [`versions`] of the member's own table, or else of the common table.
pub(super) fn applicable_versions(
    ledger: &LedgerState,
    member: &str,
    name: &str,
) -> Result<Vec<TableVersion>, NodeError> {
    let own_versions = versions(ledger, member, name)?;
    if own_versions.is_empty() { versions(ledger, COMMON, name) } else { Ok(own_versions) }
}

/// Returns the versions of a table that validation uses, with the latest effective date first.
fn versions(ledger: &LedgerState, owner: &str, name: &str) -> Result<Vec<TableVersion>, NodeError> {
    let mut versions = Vec::new();
    ledger.each_edition(owner, name, |version| {
        versions.push(version);
        versions.len() < MAX_VERSIONS
    })?;
    Ok(versions)
}

/// Reads a whole file from the vault.
pub(in crate::node) fn read_vault_file(vault: &Vault, file: &Hash) -> anyhow::Result<Vec<u8>> {
    let mut content = Vec::new();
    for index in 0.. {
        let Some(chunk) = vault.chunk(file, index)? else { break };
        content.extend(chunk);
    }
    Ok(content)
}
