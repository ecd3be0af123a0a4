//! Encodings and hashes.

use std::hint::black_box;

use criterion::{Criterion, criterion_group, criterion_main};
use precinto_protocol::{
    block::Block,
    commitment::{Record, RecordType, Secret},
    hash::Hash,
    transaction::Transaction,
};
use precinto_steps::{BLOCK_TRANSACTIONS, Network, bench_group, step};

fn formats(criterion: &mut Criterion) {
    let mut network = Network::new();
    let item = network.certify();
    let transaction = Transaction::decode(&item).expect("canonical");
    let items: Vec<_> = (0..BLOCK_TRANSACTIONS).map(|_| network.certify()).collect();
    let block = network.block_of(items.clone());
    let bytes = block.encode();
    let mut group = bench_group(criterion, "formats");
    group.bench_function(step("decode a transaction, canonical", "4 us"), |b| {
        b.iter(|| Transaction::decode(black_box(&item)));
    });
    group.bench_function(step("id of a transaction", "0.7 us"), |b| {
        b.iter(|| black_box(&transaction).id());
    });
    group.bench_function(step("make a block of 100", "100 us"), |b| {
        b.iter(|| network.block_of(black_box(items.clone())).encode());
    });
    group.bench_function(step("decode and check a block of 100", "200 us"), |b| {
        b.iter(|| {
            Block::decode(black_box(&bytes)).map(|block| block.verify(&network.key().public()))
        });
    });
    group.bench_function(step("find an item of an encoded block", "5 us"), |b| {
        b.iter(|| Block::item_of(black_box(&bytes), BLOCK_TRANSACTIONS as u32 - 1));
    });
    group.finish();
}

/// A control result of 60 fields, as an administration's system writes it.
fn control_result() -> String {
    let item = |number: u32| {
        format!(
            r#"{{"item":{number},"origin":"CN","declared":{{"code":"8471300000","description":"Portable computers","value":"12500.00"}},"found":{{"code":"8528520000","quantity":{number}}}}}"#
        )
    };
    let goods: Vec<String> = (1..=7).map(item).collect();
    format!(
        r#"{{"reference":"26UY00017731","office":"UYMVD","date":"2026-03-04","finding":"discrepancy","declarant":"211234560018","containers":["MSKU6011672"],"goods":[{}],"seized":false,"sample":null,"officer":"Puerto 3","remarks":[]}}"#,
        goods.join(",")
    )
}

/// Benchmarks record commitments. The budget of 60 us allows a million records per minute on one
/// core.
fn records(criterion: &mut Criterion) {
    let document = control_result();
    let read = |document: &str| {
        Record::read(RecordType::ControlResult, Hash::ZERO, document).expect("a control result")
    };
    let record = read(&document);
    let secret = Secret::new([7; 32]);
    let mut group = bench_group(criterion, "records");
    group.bench_function(step("read a control result of 60 fields", "40 us"), |b| {
        b.iter(|| read(black_box(&document)));
    });
    group.bench_function(step("commit to it", "60 us"), |b| {
        b.iter(|| black_box(&record).commit(&secret));
    });
    let shown = record.disclose(&secret, &["/finding", "/goods/0/found"]).expect("they are there");
    let commitment = record.commit(&secret);
    group.bench_function(step("verify three fields of it", "10 us"), |b| {
        b.iter(|| black_box(&shown).verify(&commitment));
    });
    group.finish();
}

criterion_group!(benches, formats, records);
criterion_main!(benches);
