//! The downloads with which auditors re-execute the ledger.

use precinto_protocol::hash::Hash;

use crate::{
    client::Server,
    fake::{FIRST_BLOCK, HEIGHT, MODULE, genesis},
    support::{AUDITOR, OFFICER, api},
};

#[tokio::test]
async fn an_auditor_downloads_the_ledger_and_its_modules() {
    let api = api();
    let server = Server::start(&api, "127.0.0.1:0").await;
    let auditor = server.client(AUDITOR);
    assert_eq!(auditor.genesis().await.unwrap(), genesis());
    assert_eq!(auditor.module(&MODULE).await.unwrap(), b"\0asm");
    let unknown = auditor.module(&Hash::ZERO).await.unwrap_err();
    assert_eq!(unknown.code(), Some("unknown-module"));

    let range = auditor.whole_blocks(FIRST_BLOCK).await.unwrap();
    assert_eq!((range.newest, range.blocks.len() as u64), (HEIGHT, HEIGHT - FIRST_BLOCK + 1));
    assert_eq!(range.blocks[0].block, FIRST_BLOCK.to_be_bytes());
    assert!(auditor.whole_blocks(HEIGHT + 1).await.unwrap().blocks.is_empty());
    let older = auditor.whole_blocks(FIRST_BLOCK - 1).await.unwrap_err();
    assert_eq!(older.code(), Some("history-not-held"));
    assert!(older.to_string().contains("from height 3") && older.to_string().contains("another"));
    let none = auditor.whole_blocks(0).await.unwrap_err();
    assert_eq!(none.code(), Some("invalid-parameter"));

    let officer = server.client(OFFICER);
    let refusals = [
        officer.genesis().await.unwrap_err(),
        officer.module(&MODULE).await.unwrap_err(),
        officer.whole_blocks(FIRST_BLOCK).await.unwrap_err(),
    ];
    assert!(refusals.iter().all(|refusal| refusal.code() == Some("role-required")), "{refusals:?}");
    server.stop().await;
}
