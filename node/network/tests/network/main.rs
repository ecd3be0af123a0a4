//! Tests with real nodes on loopback: the guarantees of the lanes, the admission of peers, and
//! failures of links and peers. Tests wait only for an event or a condition, and always with a
//! timeout.

mod admission;
mod failures;
mod lanes;
mod requests;
mod support;
