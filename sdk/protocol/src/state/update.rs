//! Changing the tree: batches of changes, and building from sorted entries.

use alloc::{vec, vec::Vec};
use core::{borrow::Borrow, cmp::Ordering, hint::black_box, mem};

use super::{
    Entry,
    bucket::Leaf,
    builder::Builder,
    key::{StateKey, bit_at, first_difference},
    node::{Node, Subtree},
    trie::Trie,
};

/// Keys were not strictly ascending.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("keys are not strictly ascending")]
pub struct NotAscending;

impl Trie {
    /// Applies changes in order: `Some` sets a key, `None` removes it (if present). Each changed
    /// branch is hashed once per batch, so pass a block's writes together.
    pub fn update<K: Borrow<StateKey>>(
        &mut self,
        changes: impl IntoIterator<Item = (K, Option<Entry>)>,
    ) {
        let changes: Vec<_> = changes.into_iter().collect();
        self.apply(changes.iter().map(|(key, entry)| (key.borrow(), *entry)).collect(), self.len());
    }

    /// Builds a tree from entries with strictly ascending keys. Use it to load a whole state: it is
    /// faster than [`Trie::update`].
    ///
    /// # Errors
    /// [`NotAscending`].
    pub fn from_sorted<K: Borrow<StateKey>>(
        entries: impl IntoIterator<Item = (K, Entry)>,
    ) -> Result<Trie, NotAscending> {
        Trie::part(0, entries)
    }

    /// Like [`Trie::from_sorted`], but builds one part of a larger tree for [`Trie::join`].
    /// `preceding` is the number of keys in the earlier parts. It affects only how compactly this
    /// part is stored.
    ///
    /// # Errors
    /// [`NotAscending`].
    pub fn part<K: Borrow<StateKey>>(
        preceding: u64,
        entries: impl IntoIterator<Item = (K, Entry)>,
    ) -> Result<Trie, NotAscending> {
        let mut builder = Builder::default();
        let mut last: Option<K> = None;
        for (count, (key, entry)) in (preceding + 1..).zip(entries) {
            if let Some(last) = &last {
                builder.record_separating_bit(first_difference_if_ascending(
                    last.borrow().as_bytes(),
                    key.borrow().as_bytes(),
                )?);
            }
            // The builder packs more compactly if it expects more keys. The final number is
            // unknown, so overestimate it: a large tree is then compact from an early stage.
            builder.estimated_key_count = 10 * count;
            builder.add_leaf(key.borrow(), entry);
            last = Some(key);
        }
        Ok(Trie { root: builder.finish() })
    }

    /// Joins trees that cover consecutive key ranges into one tree. The ranges can be split at any
    /// key. Only the branches along the boundaries are hashed again.
    ///
    /// # Errors
    /// [`NotAscending`], unless each part's keys are greater than those of the parts before it.
    pub fn join(parts: &[Trie]) -> Result<Trie, NotAscending> {
        let part_roots: Vec<Subtree<'_>> = parts.iter().filter_map(Trie::root_subtree).collect();
        // The bit that separates each part from the one before it; 0 at both ends of the tree.
        let mut boundary_bits = vec![0];
        for pair in part_roots.windows(2) {
            let last = outermost_leaf(pair[0], 1);
            let first = outermost_leaf(pair[1], 0);
            boundary_bits.push(first_difference_if_ascending(
                last.key(&mut [0; _]),
                first.key(&mut [0; _]),
            )?);
        }
        boundary_bits.push(0);
        let mut builder = Builder::default();
        builder.estimated_key_count = parts.iter().map(Trie::len).sum();
        for (part_root, boundary_bits) in part_roots.into_iter().zip(boundary_bits.windows(2)) {
            // Subtrees to add, each with the bits that separate it from its left and right
            // neighbours.
            let mut pending = vec![(part_root, boundary_bits[0], boundary_bits[1])];
            while let Some((subtree, left_bit, right_bit)) = pending.pop() {
                let bit = subtree.bit();
                if bit < left_bit.max(right_bit) {
                    // A neighbouring part's keys belong below this branch, so add the children
                    // separately.
                    pending.extend([
                        (subtree.child(1), bit, right_bit),
                        (subtree.child(0), left_bit, bit),
                    ]);
                } else {
                    builder.record_separating_bit(left_bit);
                    builder.add_subtree(subtree);
                }
            }
        }
        Ok(Trie { root: builder.finish() })
    }

    /// Applies changes. `tree_size` is the number of keys to assume when choosing how to pack new
    /// buckets.
    fn apply(&mut self, mut changes: Vec<(&StateKey, Option<Entry>)>, tree_size: u64) {
        // Keep only the last change of each key. Reversing puts it first, the stable sort preserves
        // that order, and `dedup_by_key` keeps the first.
        changes.reverse();
        changes.sort_by_key(|(key, _)| *key);
        changes.dedup_by_key(|(key, _)| *key);
        let Some(root) = self.root_subtree() else {
            let entries = changes.into_iter().filter_map(|(key, entry)| Some((key, entry?)));
            *self = Trie::from_sorted(entries).expect("the keys are sorted and distinct");
            return;
        };
        let mut edits = Vec::with_capacity(changes.len());
        for group in changes.chunks(PREFETCHED_KEYS) {
            prefetch(root, group);
            edits.extend(group.iter().filter_map(|(key, entry)| Edit::locate(root, key, *entry)));
        }
        self.root = merge(root, &edits, tree_size);
    }
}

/// Returns the first bit at which `next` differs from the smaller key `last`.
fn first_difference_if_ascending(last: &[u8], next: &[u8]) -> Result<u16, NotAscending> {
    first_difference(last, next)
        .filter(|separating_bit| bit_at(next, *separating_bit) == 1)
        .ok_or(NotAscending)
}

/// Returns the first leaf if `direction` is 0, and the last leaf if it is 1.
fn outermost_leaf(mut subtree: Subtree<'_>, direction: usize) -> Leaf<'_> {
    while subtree.count() > 1 {
        subtree = subtree.child(direction);
    }
    subtree.closest_leaf(&[])
}

/// Number of look-ups that [`prefetch`] interleaves.
const PREFETCHED_KEYS: usize = 16;

/// Loads the nodes on and next to the paths of these keys into the CPU cache. All keys advance
/// one level at a time, so that their cache misses overlap.
fn prefetch(root: Subtree<'_>, changes: &[(&StateKey, Option<Entry>)]) {
    let mut positions = [root; PREFETCHED_KEYS];
    let mut any_advanced = true;
    while mem::take(&mut any_advanced) {
        for (position, (key, _)) in positions.iter_mut().zip(changes) {
            if let Subtree::Branch(branch) = *position {
                black_box(branch.children.each_ref().map(|child| child.subtree().count()));
                *position = position.child(bit_at(key.as_bytes(), branch.bit));
                any_advanced = true;
            }
        }
    }
}

/// A change with its position in the old tree.
struct Edit<'k> {
    key: &'k StateKey,
    entry: Option<Entry>,
    /// Index, in key order, of the old leaf with this key. For a new key, the index of whichever
    /// adjacent leaf shares the longer prefix with it.
    leaf_index: u64,
    /// Whether `key` is less than, equal to or greater than the key of the leaf at `leaf_index`.
    side: Ordering,
    /// First bit at which `key` differs from that leaf's key; `u16::MAX` if they are equal.
    differing_bit: u16,
}

impl<'k> Edit<'k> {
    /// Finds the position of a change in the old tree. Returns `None` if the change has no effect.
    fn locate(root: Subtree<'_>, key: &'k StateKey, entry: Option<Entry>) -> Option<Edit<'k>> {
        let bytes = key.as_bytes();
        let closest = root.closest_leaf(bytes);
        let difference = first_difference(closest.key(&mut [0; _]), bytes);
        let old_entry = difference.is_none().then(|| closest.entry());
        if entry == old_entry {
            return None;
        }
        let differing_bit = difference.unwrap_or(u16::MAX);
        let mut leaf_index = 0;
        let adjacent_subtree = root.descend(bytes, differing_bit, |branch, direction| {
            leaf_index += direction as u64 * branch.child(0).count();
        });
        let (leaf_index, side) = match difference {
            None => (leaf_index, Ordering::Equal),
            Some(_) if bit_at(bytes, differing_bit) == 0 => (leaf_index, Ordering::Less),
            Some(_) => (leaf_index + adjacent_subtree.count() - 1, Ordering::Greater),
        };
        Some(Edit { key, entry, leaf_index, side, differing_bit })
    }

    /// Returns the first bit at which this edit's new key differs from the nearest key in the
    /// direction of the old leaf at `leaf_index`. The nearest key is normally that leaf's key. But
    /// if the edit `neighbour` inserts a key between the two, the inserted key is the nearest.
    fn separating_bit(&self, neighbour: Option<&Edit<'_>>) -> u16 {
        let edit_between = neighbour
            .filter(|other| (other.leaf_index, other.side) == (self.leaf_index, self.side));
        let separating_bit = edit_between
            .and_then(|other| first_difference(self.key.as_bytes(), other.key.as_bytes()));
        separating_bit.unwrap_or(self.differing_bit)
    }

    fn write(&self, builder: &mut Builder<'_>) {
        if let Some(entry) = self.entry {
            builder.add_leaf(self.key, entry);
        }
    }
}

/// Returns the tree after `edits`, which are in key order. Walks the old tree from left to right,
/// descends into the branches that an edit changes, and reuses all other subtrees.
fn merge(root: Subtree<'_>, edits: &[Edit<'_>], tree_size: u64) -> Option<Node> {
    let mut builder = Builder::default();
    builder.estimated_key_count = tree_size;
    // Subtrees to visit, each with the bit that separates it from its left neighbour.
    let mut pending = vec![(root, u16::MAX)];
    // The numbers of old leaves and of edits that have been processed.
    let mut leaves_done = 0;
    let mut edits_done = 0;
    while let Some((subtree, separating_bit)) = pending.pop() {
        builder.record_separating_bit(separating_bit);
        let bit = subtree.bit();
        let end = leaves_done + subtree.count();
        // New keys directly before the subtree.
        while let Some(edit) = edits.get(edits_done)
            && (edit.leaf_index, edit.side) == (leaves_done, Ordering::Less)
            && edit.differing_bit < bit
        {
            edits_done += 1;
            edit.write(&mut builder);
            builder.record_separating_bit(edit.separating_bit(edits.get(edits_done)));
        }
        match edits
            .get(edits_done)
            .filter(|edit| edit.leaf_index < end && edit.differing_bit >= bit)
        {
            None => builder.add_subtree(subtree),
            Some(edit) if subtree.count() == 1 => {
                edits_done += 1;
                edit.write(&mut builder);
            }
            Some(_) => {
                pending.extend([(subtree.child(1), bit), (subtree.child(0), u16::MAX)]);
                continue;
            }
        }
        leaves_done = end;
        // New keys directly after the subtree.
        while let Some(edit) = edits.get(edits_done)
            && edit.leaf_index < end
        {
            builder.record_separating_bit(edit.separating_bit(edits[..edits_done].last()));
            edit.write(&mut builder);
            edits_done += 1;
        }
    }
    builder.finish()
}

#[cfg(test)]
mod tests {
    use alloc::{collections::BTreeMap, format};

    use super::*;
    use crate::{
        hash::{Hash, sha256},
        state::{EntryKind, branch_hash, empty_root, leaf_hash},
    };

    fn seeded_hash(seed: u64) -> Hash {
        sha256(&[&seed.to_be_bytes()])
    }

    fn key(number: u64) -> StateKey {
        let id = seeded_hash(number).0;
        let text = format!("T-OEA-{number}");
        let member = [&b"uy-dna"[..], b"br-rfb", b"pe-sunat"][number as usize % 3];
        let mut longest = [0xff; 122];
        longest[usize::from(id[0]) % 122] ^= 1 << (id[1] % 8);
        let components: &[&[u8]] = match number % 4 {
            0 => &[b"a", &id, member, text.as_bytes()],
            1 => &[b"n", member, text.as_bytes()],
            // Keys that are prefixes of each other.
            2 => &[&b""[..]; 60][..usize::from(id[0]) % 60],
            _ => &[&longest],
        };
        components.iter().fold(StateKey::new(7), |key, part| key.component(part).unwrap())
    }

    /// Reference implementation that computes the root hash recursively, without a `Trie`.
    fn root_of(entries: &[(&StateKey, &Entry)]) -> Hash {
        match entries {
            [] => empty_root(),
            [(key, entry)] => leaf_hash(key.as_bytes(), entry),
            [(first, _), .., (last, _)] => {
                let branch_bit = first_difference(first.as_bytes(), last.as_bytes()).unwrap();
                let split =
                    entries.partition_point(|(key, _)| bit_at(key.as_bytes(), branch_bit) == 0);
                let (left, right) = entries.split_at(split);
                branch_hash(branch_bit, entries.len() as u64, &root_of(left), &root_of(right))
            }
        }
    }

    fn assert_matches_model(trie: &Trie, model: &BTreeMap<StateKey, Entry>, probes: &[StateKey]) {
        let root = root_of(&model.iter().collect::<Vec<_>>());
        assert_eq!(trie.root(), root);
        assert!(trie.iter().eq(model.clone()));
        for probe in probes {
            let entry = model.get(probe).copied();
            assert_eq!(trie.get(probe), entry);
            assert_eq!(trie.prove(probe).verify_key(&root, probe), Ok(entry));
            let keys_with_prefix = model.keys().filter(|key| probe.is_prefix_of(key));
            assert_eq!(trie.prefix_count(probe), keys_with_prefix.count() as u64);
            let after = trie.iter_after(&StateKey::new(7), probe).map(|(key, _)| key);
            assert!(after.eq(model.keys().filter(|key| *key > probe).cloned()));
        }
    }

    #[test]
    fn parts_that_are_cut_anywhere_join_to_the_same_tree() {
        let entry = Entry::plain(b"value");
        let model: BTreeMap<_, _> = (0..600).map(|number| (key(number), entry)).collect();
        let entries: Vec<_> = model.clone().into_iter().collect();
        let probes: Vec<_> = (595..605).map(key).collect();
        let part = |preceding, entries: &[_]| Trie::part(preceding, entries.to_vec()).unwrap();
        for (size, preceding) in [(1, 0), (2, 0), (7, 20_000), (50, 0), (50, 1 << 40), (999, 0)] {
            let mut parts: Vec<_> = entries.chunks(size).map(|it| part(preceding, it)).collect();
            parts.insert(1, Trie::new());
            let mut joined = Trie::join(&parts).unwrap();
            let mut model = model.clone();
            assert_matches_model(&joined, &model, &probes);
            joined.update(probes.iter().map(|key| (key, Some(entry))));
            model.extend(probes.iter().map(|key| (key.clone(), entry)));
            assert_matches_model(&joined, &model, &probes);
        }
        assert!(Trie::join(&[]).unwrap().is_empty());
        // A cut at the first bit.
        let ends = [0, u32::MAX].map(|contract| (StateKey::new(contract), entry));
        let joined = Trie::join(&[part(0, &ends[..1]), part(0, &ends[1..])]).unwrap();
        assert_eq!(joined.root(), part(0, &ends).root());
        for (first_range, second_range) in [(0..9, 8..20), (0..9, 3..5), (9..20, 0..9)] {
            let parts = [part(0, &entries[first_range]), part(0, &entries[second_range])];
            assert_eq!(Trie::join(&parts).unwrap_err(), NotAscending);
        }
    }

    /// The tree grows and shrinks twice, with the packing of each size and with all of them mixed.
    #[test]
    fn buckets_split_and_merge_without_changing_the_tree() {
        let keys: Vec<_> = (0..600).map(key).collect();
        let mut seeds = 1_000..;
        let mut random_below = |end: usize| {
            let [a, b, ..] = seeded_hash(seeds.next().unwrap()).0;
            usize::from(u16::from_be_bytes([a, b])) % end
        };
        for sizes in [&[0][..], &[500_000], &[u64::MAX], &[0, 500_000, u64::MAX]] {
            let mut trie = Trie::new();
            let mut model = BTreeMap::new();
            for round in 0..40 {
                let old = trie.clone();
                let old_model = model.clone();
                let mut changes = Vec::new();
                for _ in 0..[3, 40, 500][random_below(3)] {
                    let key = &keys[random_below(keys.len())];
                    let kind = [EntryKind::Plain, EntryKind::RecordLog][random_below(2)];
                    let entry = Entry { kind, digest: Hash([random_below(2) as u8; 32]) };
                    let entry = (random_below(100) < [90, 3][round / 10 % 2]).then_some(entry);
                    match entry {
                        Some(entry) => model.insert(key.clone(), entry),
                        None => model.remove(key),
                    };
                    changes.push((key, entry));
                }
                trie.apply(changes, sizes[random_below(sizes.len())]);
                assert_matches_model(&trie, &model, &keys[random_below(590)..][..8]);
                assert!(old.iter().eq(old_model));
            }
        }
    }
}
