//! Checks that the simulator finds every deliberate bug, which shows that its checkers are
//! effective.
//!
//! `MUTATION=name` tests a single mutation.
#![cfg(feature = "mutations")]
#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::{
    env, iter,
    panic::{catch_unwind, set_hook, take_hook},
    sync::Mutex,
    thread::{Builder, available_parallelism, scope},
};

use precinto_checkers::Violation;
use precinto_mutation::{Active, MUTATIONS, Mutation};
use precinto_simulation::run;
use precinto_vm::limits::THREAD_STACK_BYTES;

/// Characters of a violation that the table shows.
const MAX_SHOWN: usize = 120;

/// The result of testing a mutation.
struct MutationResult {
    mutation: &'static Mutation,
    /// The seed that found the bug, with the violation.
    found: Option<(u64, Violation)>,
}

/// Tries seeds from 1 on, until a run fails with the mutation and passes without it.
fn find_bug(mutation: &'static Mutation) -> MutationResult {
    let finds = |seed| {
        let active = Active::new(mutation);
        let violation =
            violated(seed).filter(|it| mutation.checker.is_none_or(|by| by == it.checker))?;
        drop(active);
        violated(seed).is_none().then_some((seed, violation))
    };
    let found = (1..=mutation.seeds).find_map(finds);
    MutationResult { mutation, found }
}

/// Runs a seed, and returns its violation, if any.
fn violated(seed: u64) -> Option<Violation> {
    match catch_unwind(|| run(seed, None)) {
        Ok(report) => report.violation,
        // A panic in the simulator also counts as finding the bug.
        Err(_) => Some(Violation::new("panic", "the world panicked")),
    }
}

/// Prints a row of the result table.
fn print_row(MutationResult { mutation: Mutation { name, seeds, .. }, found }: &MutationResult) {
    match found {
        Some((seed, Violation { checker, what })) => {
            let line = what.lines().next().unwrap_or_default();
            let shown: String = line.chars().take(MAX_SHOWN).collect();
            println!("| {name} | {seeds} | {seed} | {checker} | {shown} |");
        }
        None => println!("| {name} | {seeds} | not found | - |"),
    }
}

/// Tests the selected mutations on all cores, and prints each result.
fn find_all_bugs() -> Vec<MutationResult> {
    let only = env::var("MUTATION").ok();
    let asked = |mutation: &&Mutation| only.as_ref().is_none_or(|name| name == mutation.name);
    let left = Mutex::new(MUTATIONS.iter().filter(asked));
    let tried = Mutex::new(Vec::new());
    // Suppress the panic messages that the mutations cause.
    set_hook(Box::new(|_| {}));
    println!("| mutation | seeds allowed | found by seed | by | because |\n|---|---|---|---|---|");
    scope(|threads| {
        for _ in 0..available_parallelism().map_or(1, usize::from) {
            let work = || {
                for mutation in iter::from_fn(|| left.lock().unwrap().next()) {
                    let result = find_bug(mutation);
                    print_row(&result);
                    tried.lock().unwrap().push(result);
                }
            };
            let thread = Builder::new().stack_size(THREAD_STACK_BYTES);
            thread.spawn_scoped(threads, work).unwrap();
        }
    });
    drop(take_hook());
    tried.into_inner().unwrap()
}

#[test]
fn every_mutation_is_found_within_its_seeds() {
    let tried = find_all_bugs();
    assert!(!tried.is_empty(), "no mutation has this name");
    let survivors: Vec<_> =
        tried.iter().filter(|it| it.found.is_none()).map(|it| it.mutation.name).collect();
    assert!(survivors.is_empty(), "not found: {survivors:?}");
}
