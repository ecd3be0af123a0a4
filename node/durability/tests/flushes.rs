//! A process that ends between the flushes of two tables has lost nothing.

use precinto_durability::{Watermark, verify};
use rocksdb::{DB, Options, WriteBatch};

#[test]
fn a_write_to_an_unflushed_table_is_found_in_an_older_log() {
    let directory = tempfile::tempdir().unwrap();
    let mut options = Options::default();
    options.create_if_missing(true);
    options.create_missing_column_families(true);
    options.set_max_manifest_file_size(1);
    let db = DB::open_cf(&options, directory.path(), ["flushed", "unflushed"]).unwrap();
    let watermark = Watermark::open(&db);
    for table in ["flushed", "unflushed"] {
        let mut batch = WriteBatch::default();
        batch.put_cf(db.cf_handle(table).unwrap(), b"key", b"value");
        watermark.write_synced(&db, batch).unwrap();
    }
    db.flush_cf(db.cf_handle("flushed").unwrap()).unwrap();
    drop(db);
    assert_eq!(verify(directory.path()).unwrap().latest_sequence_number(), 2);
}
