//! A document in which each value knows its row and column.

use std::collections::{BTreeMap, btree_map::Entry};

use serde_json::Value;

use super::shape::Step;

/// The cell from which a value comes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    pub line: u64,
    /// Index among the bound fields.
    pub field: usize,
}

#[derive(Debug)]
pub(super) enum Tree {
    Leaf(Value, Origin),
    /// An object, or a list if its steps are entries. Entries keep their order, and gaps close.
    Branch(BTreeMap<Step, Tree>),
}

/// Two values for one field: the earlier and the later one.
pub(super) type Conflict = [(Value, Origin); 2];

impl Tree {
    pub(super) fn new() -> Tree {
        Tree::Branch(BTreeMap::new())
    }

    /// Sets a field, unless it has a value.
    pub(super) fn insert(&mut self, path: &[Step], value: Value, origin: Origin) {
        let Tree::Branch(below) = self else { return };
        match path {
            [] => {}
            [last] => {
                below.entry(last.clone()).or_insert(Tree::Leaf(value, origin));
            }
            [first, rest @ ..] => {
                below.entry(first.clone()).or_insert_with(Tree::new).insert(rest, value, origin)
            }
        }
    }

    /// Returns the entries of a list that is a field of this object.
    pub(super) fn entries(&mut self, name: &str) -> impl Iterator<Item = &mut Tree> {
        let list = match self {
            Tree::Branch(below) => below.get_mut(&Step::Name(name.into())),
            Tree::Leaf(..) => None,
        };
        let entries = list.and_then(|list| match list {
            Tree::Branch(entries) => Some(entries.values_mut()),
            Tree::Leaf(..) => None,
        });
        entries.into_iter().flatten()
    }

    /// Adds the values of another row. Lists gain the entries that they lack; other fields must agree.
    pub(super) fn merge(&mut self, other: Tree, conflicts: &mut Vec<Conflict>) {
        match (self, other) {
            (Tree::Leaf(first, at), Tree::Leaf(second, origin)) if *first != second => {
                conflicts.push([(first.clone(), *at), (second, origin)]);
            }
            (Tree::Branch(own), Tree::Branch(others)) => {
                for (step, tree) in others {
                    match (&step, own.last_key_value()) {
                        (Step::Entry(_), Some((&Step::Entry(last), _))) => {
                            if !own.values().any(|it| it.is_like(&tree)) {
                                own.insert(Step::Entry(last + 1), tree);
                            }
                        }
                        _ => match own.entry(step) {
                            Entry::Occupied(known) => known.into_mut().merge(tree, conflicts),
                            Entry::Vacant(free) => {
                                free.insert(tree);
                            }
                        },
                    }
                }
            }
            _ => {}
        }
    }

    fn is_like(&self, other: &Tree) -> bool {
        match (self, other) {
            (Tree::Leaf(one, _), Tree::Leaf(other, _)) => one == other,
            (Tree::Branch(one), Tree::Branch(other)) => {
                one.len() == other.len()
                    && one.iter().zip(other).all(|(a, b)| a.0 == b.0 && a.1.is_like(b.1))
            }
            _ => false,
        }
    }

    pub(super) fn value(&self) -> Value {
        match self {
            Tree::Leaf(value, _) => value.clone(),
            Tree::Branch(below) if matches!(below.keys().next(), Some(Step::Entry(_))) => {
                below.values().map(Tree::value).collect()
            }
            Tree::Branch(below) => {
                let field = |(step, tree): (&Step, &Tree)| match step {
                    Step::Name(name) => Some((name.to_string(), tree.value())),
                    Step::Entry(_) => None,
                };
                Value::Object(below.iter().filter_map(field).collect())
            }
        }
    }

    /// Returns the origin of the first value.
    pub(super) fn origin(&self) -> Option<Origin> {
        match self {
            Tree::Leaf(_, origin) => Some(*origin),
            Tree::Branch(below) => below.values().filter_map(Tree::origin).min_by_key(|it| it.line),
        }
    }

    /// Passes the JSON pointer and the origin of each value below `pointer` to `see`.
    pub(super) fn each_origin(&self, pointer: String, see: &mut impl FnMut(String, Origin)) {
        match self {
            Tree::Leaf(_, origin) => see(pointer, *origin),
            Tree::Branch(below) => {
                for (at, (step, tree)) in below.iter().enumerate() {
                    let pointer = match step {
                        Step::Name(name) => format!("{pointer}/{name}"),
                        Step::Entry(_) => format!("{pointer}/{at}"),
                    };
                    tree.each_origin(pointer, see);
                }
            }
        }
    }
}
