//! Tests of several replicas together: scenarios, random schedules, malicious peers and damaged
//! disks.

mod bad_peers;
mod cluster;
mod pressure;
mod random;
mod scenarios;
mod slow_links;
mod start;
