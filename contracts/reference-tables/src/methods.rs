//! Publishing and withdrawing the versions of a table. The dispatcher in `lib.rs` passes in the
//! table's owner.

use alloc::{format, vec::Vec};

use precinto_contract::{Host, Rejection, Result, decode_args, decode_stored, encode_result};
use precinto_protocol::{
    identity::MemberId,
    tables::{Publish, Table, TableKind, TableVersion, Withdraw, Withdrawal},
};

use crate::{code, fields, keys};

/// `publish` and `publish-common`.
pub(crate) fn publish(host: &mut dyn Host, owner: MemberId, args: &[u8]) -> Result<Vec<u8>> {
    let Publish { name, kind, edition } = decode_args(args)?;
    let now_ms = host.context().time_ms;
    fields::check_name(&name)?;
    fields::check_edition(&edition, now_ms)?;
    let table: Option<Table> = host.read(&keys::table(&owner, &name))?;
    if let Some(stored_kind) = table.map(|table| table.kind).filter(|it| *it != kind) {
        let message = format!("kind: the table's kind is {stored_kind} and cannot be changed");
        return Err(Rejection::new(code::KIND_DIFFERS, message));
    }
    // Refuse a duplicate of the newest version for that day, so that a nightly job publishes an
    // unchanged edition only once.
    let day_prefix = keys::versions_on_day(&owner, &name, edition.effective);
    if let Some((_, newest)) = host.scan(&day_prefix, None, 1).first() {
        let newest: TableVersion = decode_stored(newest)?;
        if newest.withdrawn.is_none() && newest.edition == edition {
            let message = format!(
                "already published as version {}, with the same effective date",
                newest.number
            );
            return Err(Rejection::new(code::ALREADY_PUBLISHED, message));
        }
    }
    // The version's number is the index that it will have in the history log.
    let number = host.log_len(&keys::history(&owner, &name));
    let index_key = keys::tables_with_digest(&edition.digest).with(&owner).with(&name);
    host.write(&index_key, &(edition.effective, number));
    let version =
        TableVersion { owner, name, number, edition, published_ms: now_ms, withdrawn: None };
    store_version(host, kind, "reference-tables.published", version);
    encode_result(&number)
}

/// `withdraw` and `withdraw-common`.
pub(crate) fn withdraw(host: &mut dyn Host, owner: MemberId, args: &[u8]) -> Result<Vec<u8>> {
    let Withdraw { name, number, reason } = decode_args(args)?;
    fields::check_name(&name)?;
    fields::check_text("reason", &reason)?;
    let table: Option<Table> = host.read(&keys::table(&owner, &name))?;
    let (table, mut version) =
        table.zip(load_version(host, &owner, &name, number)?).ok_or_else(|| {
            Rejection::new(code::UNKNOWN_VERSION, "the table has no version with this number")
        })?;
    if version.withdrawn.is_some() {
        return Err(Rejection::new(code::ALREADY_WITHDRAWN, "the version is already withdrawn"));
    }
    version.withdrawn = Some(Withdrawal { recorded_ms: host.context().time_ms, reason });
    store_version(host, table.kind, "reference-tables.withdrawn", version);
    encode_result(&())
}

/// Loads the current state of the version with this number.
fn load_version(
    host: &dyn Host,
    owner: &str,
    name: &str,
    number: u64,
) -> Result<Option<TableVersion>> {
    let Some(entry) = host.log_read(&keys::history(owner, name), number) else { return Ok(None) };
    let entry: TableVersion = decode_stored(&entry.payload)?;
    // A version's number is its index in the history log, which also contains withdrawals. If
    // `number` is the index of a withdrawal, this read returns `None`.
    host.read(&keys::version(owner, name, entry.edition.effective, number))
}

/// Stores the version and its table, appends the version to the history and emits the event.
fn store_version(host: &mut dyn Host, kind: TableKind, topic: &str, version: TableVersion) {
    let TableVersion { owner, name, number, edition, .. } = &version;
    let changed_ms = host.context().time_ms;
    let table = Table { owner: owner.clone(), name: name.clone(), kind, changed_ms };
    host.write(&keys::table(owner, name), &table);
    host.write(&keys::version(owner, name, edition.effective, *number), &version);
    host.append(&keys::history(owner, name), &version);
    host.publish(topic, &version);
}
