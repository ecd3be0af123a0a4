//! Mutation testing: deliberate bugs that the simulator must find, to show that its checks are
//! effective.
//!
//! # Mental model
//! A mutation is one line that introduces a plausible bug: `if mutated("skip-fsync") { ... }`. The
//! product crates enable these lines only with their cargo feature `mutations`. Without the
//! feature, the condition is the constant `false`, and has no cost in the shipped code. With the
//! feature, a mutation takes effect only on a thread where [`Active`] enables it. Each simulation
//! run is single-threaded, so several mutations can be tested concurrently in separate runs.
#![forbid(unsafe_code)]

mod list;

pub use list::{MUTATIONS, Mutation};

use std::cell::Cell;

thread_local! {
    static ACTIVE: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// Whether the mutation with this name is enabled on this thread.
pub fn active(name: &str) -> bool {
    debug_assert!(MUTATIONS.iter().any(|mutation| mutation.name == name), "{name} is not listed");
    ACTIVE.get() == Some(name)
}

/// Keeps one mutation active on this thread until dropped.
pub struct Active(());

impl Active {
    /// Enables `mutation` on this thread.
    ///
    /// # Panics
    /// If another mutation is active, because a failure could then come from either.
    pub fn new(mutation: &'static Mutation) -> Active {
        let before = ACTIVE.replace(Some(mutation.name));
        assert!(before.is_none(), "{before:?} is active on this thread");
        Active(())
    }
}

impl Drop for Active {
    fn drop(&mut self) {
        ACTIVE.set(None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mutation_is_active_on_its_thread_while_it_is_held() {
        let [first, second, ..] = MUTATIONS else { panic!("there are some") };
        assert!(!active(first.name));
        let held = Active::new(first);
        assert!(active(first.name) && !active(second.name));
        let elsewhere = std::thread::spawn(|| active(first.name));
        assert!(!elsewhere.join().unwrap());
        drop(held);
        assert!(!active(first.name));
    }

    #[test]
    fn names_are_unique_and_every_mutation_is_to_be_found() {
        let mut names: Vec<_> = MUTATIONS.iter().map(|mutation| mutation.name).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), MUTATIONS.len());
        assert!(MUTATIONS.iter().all(|mutation| mutation.seeds > 0 && !mutation.bug.is_empty()));
    }
}
