//! The RocksDB options of the Raft log and of the ledger.

use std::sync::LazyLock;

use precinto_durability::portable_table_options;
use rocksdb::{
    BlockBasedIndexType, Cache, ColumnFamilyDescriptor, DBCompressionType, DBRecoveryMode,
    LogLevel, Options,
};

use super::Table;

/// Size of the cache for data blocks, indexes and filters. All ledgers and Raft logs in the process
/// share this cache. The operating system caches the files too.
const BLOCK_CACHE_BYTES: usize = 32 * 1024 * 1024;

/// Maximum size of a ledger's unflushed writes, summed over all its tables.
const WRITE_BUFFER_BYTES: usize = 32 * 1024 * 1024;

/// Maximum size of a Raft log's unflushed writes. A small buffer is flushed into small files. They
/// cause no extra compaction, because the log's keys ascend, so the files do not overlap.
pub(crate) const RAFT_WRITE_BUFFER_BYTES: usize = 8 * 1024 * 1024;

/// Size of a memtable's Bloom filter, relative to [`WRITE_BUFFER_BYTES`]: 160 KiB, or 10 bits for
/// each of 130,000 keys.
const MEMTABLE_BLOOM_RATIO: f64 = 0.005;

/// Number of level-0 files that triggers a compaction, for tables whose keys are not written in
/// order. Each such compaction rewrites the whole next level, so doubling RocksDB's default of 4
/// halves that work.
const SCATTERED_LEVEL_ZERO_FILES: i32 = 8;

/// Maximum size of the write-ahead log. At this size, RocksDB flushes tables so that it can delete
/// the oldest log file. This bounds the replay at startup.
const MAX_WAL_BYTES: u64 = 128 * 1024 * 1024;

/// Maximum number of open files per database. RocksDB reopens files on demand. By default it keeps
/// all files open, and their number grows with the ledger.
const MAX_OPEN_FILES: i32 = 512;

/// Size of each of the two files of RocksDB's own diagnostic log.
const INFO_LOG_BYTES: usize = 1024 * 1024;
const INFO_LOG_FILES: usize = 2;

/// Bloom filter size for a false-positive rate of 1%.
const BLOOM_BITS_PER_KEY: f64 = 10.0;

const KIB: usize = 1024;

static BLOCK_CACHE: LazyLock<Cache> = LazyLock::new(|| {
    Cache::new_lru_cache(BLOCK_CACHE_BYTES)
        .expect("allocating an empty cache fails only if memory is exhausted")
});

/// The tables of the Raft log's database.
pub(crate) const RAFT_TABLES: &[Table] = &[Table::RaftEntries, Table::RaftMeta];
pub(crate) const LEDGER_TABLES: &[Table] = &[
    Table::Meta,
    Table::State,
    Table::RecordLogs,
    Table::RecordEntries,
    Table::Blocks,
    Table::Summaries,
    Table::Leaves,
    Table::LogNodes,
    Table::Outcomes,
    Table::Transactions,
    Table::Events,
    Table::Checkpoints,
    Table::Evidence,
];

/// The last table that existed in the first storage format. A database is damaged if this table or
/// an earlier one is missing.
///
/// Never change this constant. A new table takes the next discriminant, and is created empty when
/// an older database is opened. Code that reads a new table must therefore expect it to be empty
/// even if the other tables hold data.
pub(crate) const LAST_REQUIRED_TABLE: Table = Table::Evidence;

/// A table's name and RocksDB settings.
struct Layout {
    name: &'static str,
    /// Whether the table has a Bloom filter. A filter helps where absent keys are looked up, such
    /// as new state keys and unknown ids.
    has_bloom_filter: bool,
    /// Approximate size of one disk read: small for point reads, large for sequential reads.
    block_bytes: usize,
}

impl Table {
    const fn layout(self) -> Layout {
        let (name, has_bloom_filter, block_bytes) = match self {
            Table::RaftEntries => ("raft-entries", false, 64 * KIB),
            Table::RaftMeta => ("raft-meta", false, 4 * KIB),
            Table::Meta => ("meta", false, 4 * KIB),
            Table::State => ("state", true, 4 * KIB),
            Table::RecordLogs => ("record-logs", true, 4 * KIB),
            Table::RecordEntries => ("record-entries", false, 4 * KIB),
            Table::Blocks => ("blocks", false, 64 * KIB),
            Table::Summaries => ("summaries", false, 4 * KIB),
            Table::Leaves => ("leaves", false, 4 * KIB),
            Table::LogNodes => ("log-nodes", false, 4 * KIB),
            Table::Outcomes => ("outcomes", false, 4 * KIB),
            Table::Transactions => ("transactions", true, 4 * KIB),
            Table::Events => ("events", false, 4 * KIB),
            Table::Checkpoints => ("checkpoints", false, 4 * KIB),
            Table::Evidence => ("evidence", false, 4 * KIB),
        };
        Layout { name, has_bloom_filter, block_bytes }
    }

    /// The column family's name.
    pub(crate) const fn name(self) -> &'static str {
        self.layout().name
    }

    pub(crate) fn descriptor(self) -> ColumnFamilyDescriptor {
        let layout = self.layout();
        let mut blocks = portable_table_options();
        blocks.set_block_cache(&BLOCK_CACHE);
        blocks.set_block_size(layout.block_bytes);
        // Indexes and filters count against the cache, so that memory stays bounded as files grow.
        blocks.set_cache_index_and_filter_blocks(true);
        blocks.set_pin_l0_filter_and_index_blocks_in_cache(true);
        // Partition the index, so that a look-up reads only one partition. The whole index of a
        // large file would not fit into a cache shard, and would be read again for every look-up.
        blocks.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
        if layout.has_bloom_filter {
            blocks.set_bloom_filter(BLOOM_BITS_PER_KEY, false);
            blocks.set_partition_filters(true);
        }
        let mut options = Options::default();
        options.set_block_based_table_factory(&blocks);
        options.set_level_compaction_dynamic_level_bytes(true);
        options.set_write_buffer_size(WRITE_BUFFER_BYTES);
        if layout.has_bloom_filter {
            options.set_memtable_prefix_bloom_ratio(MEMTABLE_BLOOM_RATIO);
            options.set_memtable_whole_key_filtering(true);
        }
        // The keys of `LogNodes` count as scattered too. They ascend only within each level of the
        // Merkle tree, so every flush spans the whole table.
        if layout.has_bloom_filter || matches!(self, Table::RecordEntries | Table::LogNodes) {
            options.set_level_zero_file_num_compaction_trigger(SCATTERED_LEVEL_ZERO_FILES);
        }
        // Hashes and signatures do not compress, but the data around them is repetitive. LZ4 halves
        // the file size, and costs about 3 us per KiB written.
        options.set_compression_type(DBCompressionType::Lz4);
        ColumnFamilyDescriptor::new(layout.name, options)
    }
}

/// Options of a database as a whole.
pub(crate) fn database(create: bool) -> Options {
    let mut options = Options::default();
    options.create_if_missing(create);
    // Create the tables that newer releases add. This cannot hide the loss of a required table,
    // because `RocksEngine::open` checks for that first.
    options.create_missing_column_families(true);
    options.set_error_if_exists(create);
    options.set_paranoid_checks(true);
    // Drop the incomplete last write that a crash can leave in the write-ahead log. If synced
    // writes are lost too, the Raft log's watermark detects it.
    options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    options.set_db_write_buffer_size(WRITE_BUFFER_BYTES);
    options.set_max_total_wal_size(MAX_WAL_BYTES);
    options.set_max_open_files(MAX_OPEN_FILES);
    options.set_log_level(LogLevel::Warn);
    options.set_max_log_file_size(INFO_LOG_BYTES);
    options.set_keep_log_file_num(INFO_LOG_FILES);
    options.set_stats_dump_period_sec(0);
    options.set_stats_persist_period_sec(0);
    options
}
