//! The interface over a node that is a test double: routing, accounts, problems, commands,
//! queries, events, sessions, users, the audit trail, and the Rust client against it over a real socket.
#![allow(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

mod aeo;
mod aeo_changes;
mod aeo_list;
mod aeo_queries;
mod aeo_tags;
mod audit;
mod auth;
mod browser;
mod channels;
mod client;
mod client_types;
mod copy;
mod documents;
mod documents_list;
mod errors;
mod events;
mod executing;
mod fake;
mod filters;
mod governance;
mod hardening;
mod idempotency;
mod imports;
mod keeper;
mod mappings;
mod models;
mod national;
mod openapi;
mod outage;
mod problems;
mod proofs;
mod records;
mod session;
mod shedding;
mod spellings;
mod sso;
mod sso_provider;
mod support;
mod tlog;
mod tls;
mod transactions;
mod users;
mod webhooks;
mod years;
