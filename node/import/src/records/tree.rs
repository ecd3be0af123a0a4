//! A document tree that records the source row and column of each value.

use std::collections::BTreeMap;

use serde_json::Value;

use super::shape::Step;
use crate::Place;

/// The cell from which a value comes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    /// The position of the value's row in the file.
    pub place: Place,
    /// Index of the value's field among the fields that are bound to columns.
    pub field_index: usize,
    pub source: Source,
    /// Whether the value is a quantity, a mass or a sum of money, which adds up over the entries of
    /// a list.
    pub is_amount: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Source {
    /// A cell of the row.
    OwnCell,
    /// A merged cell that starts in an earlier row.
    MergedCell,
    /// A constant from the mapping.
    Constant,
}

/// The name of the list of declaration lines. Its entries carry their own line numbers, so two
/// identical entries are always the same line. In any other list, two identical entries might
/// describe two separate things.
pub(super) const LINES: &str = "lines";

/// The options and the results of merging one row into its record.
#[derive(Default)]
pub(super) struct Merge {
    /// Whether a repeated entry with an amount counts as an additional entry.
    pub counts_repeats: bool,
    pub conflicts: Vec<Conflict>,
    /// Whether the record gained a value.
    pub has_added_value: bool,
    /// Whether an entry with an amount was left out as a repetition.
    pub has_dropped_amount: bool,
}

#[derive(Clone, Debug)]
pub(super) enum Tree {
    Leaf(Value, Origin),
    /// An object, or a list if its keys are [`Step::Entry`]. List entries keep their order, and
    /// gaps between their indices are removed.
    Branch(BTreeMap<Step, Tree>),
}

/// Two values for one field: the earlier and the later one.
pub(super) type Conflict = [(Value, Origin); 2];

fn is_lines(step: &Step) -> bool {
    matches!(step, Step::Name(name) if &**name == LINES)
}

impl Tree {
    pub(super) fn new() -> Tree {
        Tree::Branch(BTreeMap::new())
    }

    /// Sets a field, unless it has a value.
    pub(super) fn insert(&mut self, path: &[Step], value: Value, origin: Origin) {
        let Tree::Branch(children) = self else { return };
        match path {
            [] => {}
            [last] => {
                children.entry(last.clone()).or_insert(Tree::Leaf(value, origin));
            }
            [first, rest @ ..] => {
                children.entry(first.clone()).or_insert_with(Tree::new).insert(rest, value, origin)
            }
        }
    }

    /// Returns the text and the origin of a field of this object.
    pub(super) fn text(&self, name: &str) -> Option<(&str, Origin)> {
        let Tree::Branch(children) = self else { return None };
        match children.get(&Step::Name(name.into()))? {
            Tree::Leaf(value, origin) => Some((value.as_str()?, *origin)),
            Tree::Branch(_) => None,
        }
    }

    /// Removes a field of this object.
    pub(super) fn remove(&mut self, name: &str) {
        if let Tree::Branch(children) = self {
            children.remove(&Step::Name(name.into()));
        }
    }

    /// Returns the entries of a list that is a field of this object.
    pub(super) fn entries(&mut self, name: &str) -> impl Iterator<Item = &mut Tree> {
        let list = match self {
            Tree::Branch(children) => children.get_mut(&Step::Name(name.into())),
            Tree::Leaf(..) => None,
        };
        let entries = list.and_then(|list| match list {
            Tree::Branch(entries) => Some(entries.values_mut()),
            Tree::Leaf(..) => None,
        });
        entries.into_iter().flatten()
    }

    /// Adds the values of another row. Lists gain the entries that they lack; other fields must
    /// agree. `is_lines_list` is true if this tree is the list [`LINES`].
    pub(super) fn merge(&mut self, other: Tree, is_lines_list: bool, merge: &mut Merge) {
        match (self, other) {
            // An empty list or object from an export is stored as a leaf. Replace it when a later
            // row has values for it.
            (existing @ Tree::Leaf(..), other @ Tree::Branch(_)) => {
                *existing = other;
                merge.has_added_value = true;
            }
            (Tree::Leaf(first, first_origin), Tree::Leaf(second, origin)) if *first != second => {
                merge.conflicts.push([(first.clone(), *first_origin), (second, origin)]);
            }
            (Tree::Branch(existing), Tree::Branch(new_children)) => {
                let original_len = existing.len();
                for (step, tree) in new_children {
                    // If the last key is an index, `existing` is a list and not an object.
                    if let Some((&Step::Entry(last), _)) = existing.last_key_value() {
                        let has_additive_amount =
                            !is_lines_list && tree.find_origin(&|it| it.is_amount).is_some();
                        let keeps_duplicate = has_additive_amount && merge.counts_repeats;
                        if keeps_duplicate
                            || !existing
                                .values()
                                .take(original_len)
                                .any(|it| it.has_same_values(&tree))
                        {
                            existing.insert(Step::Entry(last + 1), tree);
                        } else {
                            merge.has_dropped_amount |= has_additive_amount;
                        }
                    } else if let Some(existing_child) = existing.get_mut(&step) {
                        existing_child.merge(tree, is_lines(&step), merge);
                    } else {
                        existing.insert(step, tree);
                    }
                }
                merge.has_added_value |= existing.len() > original_len;
            }
            _ => {}
        }
    }

    /// Removes the entries that only repeat an amount of the `previous` row through a merged cell.
    ///
    /// If two different entries share one merged amount, the record would contain that amount
    /// twice. The origins of such amounts are added to `shared_amounts`, so that the caller can
    /// report them as errors.
    pub(super) fn remove_repeated_amounts(
        &mut self,
        previous: &Tree,
        is_lines_list: bool,
        shared_amounts: &mut Vec<Origin>,
    ) {
        let (Tree::Branch(existing), Tree::Branch(previous)) = (self, previous) else { return };
        existing.retain(|step, tree| {
            let amount = tree.find_origin(&|it| it.is_amount && it.source == Source::MergedCell);
            let Some((amount, previous_tree)) = amount.zip(previous.get(step)) else { return true };
            match step {
                Step::Name(_) => {
                    tree.remove_repeated_amounts(previous_tree, is_lines(step), shared_amounts)
                }
                // Remove a repeated entry, unless it is a declaration line.
                Step::Entry(_) if tree.has_same_values(previous_tree) => return is_lines_list,
                Step::Entry(_) => shared_amounts.push(amount),
            }
            true
        });
    }

    /// Whether this entry is a continuation of the previous row's entry, judged by its merged
    /// cells.
    pub(super) fn is_continued(&self) -> bool {
        let has_no_own_cells = || self.find_origin(&|it| it.source == Source::OwnCell).is_none();
        self.find_origin(&|origin| {
            origin.source == Source::MergedCell && (origin.is_amount || has_no_own_cells())
        })
        .is_some()
    }

    /// Returns the first origin that meets a condition.
    pub(super) fn find_origin(&self, is_match: &dyn Fn(&Origin) -> bool) -> Option<Origin> {
        match self {
            Tree::Leaf(_, origin) => Some(*origin).filter(is_match),
            Tree::Branch(children) => children.values().find_map(|it| it.find_origin(is_match)),
        }
    }

    fn has_same_values(&self, other: &Tree) -> bool {
        match (self, other) {
            (Tree::Leaf(one, _), Tree::Leaf(other, _)) => one == other,
            (Tree::Branch(one), Tree::Branch(other)) => {
                one.len() == other.len()
                    && one.iter().zip(other).all(|((step, tree), (other_step, other_tree))| {
                        step == other_step && tree.has_same_values(other_tree)
                    })
            }
            _ => false,
        }
    }

    pub(super) fn value(&self) -> Value {
        match self {
            Tree::Leaf(value, _) => value.clone(),
            Tree::Branch(children) if matches!(children.keys().next(), Some(Step::Entry(_))) => {
                children.values().map(Tree::value).collect()
            }
            Tree::Branch(children) => {
                let field = |(step, tree): (&Step, &Tree)| match step {
                    Step::Name(name) => Some((name.to_string(), tree.value())),
                    Step::Entry(_) => None,
                };
                Value::Object(children.iter().filter_map(field).collect())
            }
        }
    }

    /// Returns the origin of a value from the earliest row.
    pub(super) fn origin(&self) -> Option<Origin> {
        match self {
            Tree::Leaf(_, origin) => Some(*origin),
            Tree::Branch(children) => {
                children.values().filter_map(Tree::origin).min_by_key(|it| it.place)
            }
        }
    }

    /// Passes the JSON pointer and the origin of each value below `pointer` to `visit`.
    pub(super) fn visit_origins(&self, pointer: String, visit: &mut impl FnMut(String, Origin)) {
        match self {
            Tree::Leaf(_, origin) => visit(pointer, *origin),
            Tree::Branch(children) => {
                for (index, (step, tree)) in children.iter().enumerate() {
                    let pointer = match step {
                        Step::Name(name) => format!("{pointer}/{name}"),
                        Step::Entry(_) => format!("{pointer}/{index}"),
                    };
                    tree.visit_origins(pointer, visit);
                }
            }
        }
    }
}
