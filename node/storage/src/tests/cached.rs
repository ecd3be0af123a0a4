//! Tests that a view's cached data equals the contents of its tables, on both engines.

use precinto_protocol::{
    registry::{RegistryKey, SystemKey},
    state::StateKey,
};

use super::{
    Backend,
    chain::{Chain, Step, transaction_id},
    on_both_engines,
};
use crate::{Applied, LedgerView, Position};

fn uncached(view: &LedgerView) -> LedgerView {
    LedgerView::new(view.tables().clone())
}

fn every_view_shows_the_registry_of_its_height<B: Backend>() {
    let backend = B::default();
    let (_, ledger) = backend.new_node();
    let keys =
        [RegistryKey::node(1), RegistryKey::node(2), SystemKey::recovery(), SystemKey::time()];
    let nodes = RegistryKey::nodes();
    let everything = StateKey::new(0);
    let check = |view: &LedgerView| {
        let stored = uncached(view);
        assert_eq!(view.head().unwrap(), stored.head().unwrap());
        for key in keys.iter().map(StateKey::as_bytes) {
            assert_eq!(view.state(key).unwrap(), stored.state(key).unwrap());
        }
        for prefix in [nodes.as_bytes(), everything.as_bytes()] {
            for (after, limit) in [(None, 1), (None, 9), (Some(keys[0].as_bytes()), 9)] {
                let expected = stored.state_scan(prefix, after, limit).unwrap();
                assert_eq!(view.state_scan(prefix, after, limit).unwrap(), expected);
            }
        }
    };
    let mut chain = Chain::default();
    let mut views = vec![ledger.view()];
    // Each key is created, changed and removed, in a block of its own.
    for value in [Some(vec![1]), Some(vec![2]), None] {
        for key in &keys {
            let mut block = chain.next(&Step::default());
            block.state_writes = vec![(key.as_bytes().to_vec(), value.clone())];
            ledger.commit_block(&block).unwrap();
            assert_eq!(ledger.view().state(key.as_bytes()).unwrap(), value);
            views.push(ledger.view());
            let applied = Applied { index: block.summary.raft_index + 1, term: 9, commit: 99 };
            ledger.advance_applied(applied, b"members").unwrap();
            views.push(ledger.view());
            views.iter().for_each(check);
        }
    }
}

fn every_view_shows_the_blocks_up_to_its_height<B: Backend>() {
    const HEIGHTS: u64 = 44;
    let backend = B::default();
    let (_, ledger) = backend.new_node();
    let mut chain = Chain::default();
    let mut views = Vec::new();
    let check = |view: &LedgerView| {
        let stored = uncached(view);
        // Block 2 is too large to read repeatedly.
        for height in (0..=HEIGHTS).filter(|height| *height != 2) {
            assert_eq!(view.block(height).unwrap(), stored.block(height).unwrap());
            assert_eq!(view.summary(height).unwrap(), stored.summary(height).unwrap());
            let id = transaction_id(height, 1);
            assert_eq!(view.outcome(&id).unwrap(), stored.outcome(&id).unwrap());
            for (index, limit) in [(0, 1), (1, 4), (7, 99)] {
                let from = Position { height, index };
                assert_eq!(view.events(from, limit).unwrap(), stored.events(from, limit).unwrap());
            }
        }
    };
    for height in 0..HEIGHTS {
        let events = (height % 3) as u8;
        let mut block = chain.next(&Step { outcomes: 2, events, ..Step::default() });
        if height == 2 {
            // Larger than the memory for recent blocks.
            block.block = vec![0; 9 * 1024 * 1024];
        }
        match height {
            5 => ledger.commit_state(&block).unwrap(),
            _ => ledger.commit_block(&block).unwrap(),
        }
        if height < 8 || height % 10 == 3 {
            check(&ledger.view());
            views.push(ledger.view());
        }
    }
    views.iter().for_each(check);
}

on_both_engines! {
    every_view_shows_the_registry_of_its_height;
    every_view_shows_the_blocks_up_to_its_height;
}
