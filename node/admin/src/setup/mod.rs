//! Creating networks, channels and nodes: genesis, keys, accounts and directories.

pub mod backup;
pub mod channel;
pub mod directory;
mod envelope;
pub mod founding;
mod handover;
pub mod init;
pub mod installation;
pub mod keys;
pub mod leaving;
mod offline;
mod plan;
pub mod protection;
pub use offline::KeyOptions;
pub mod request;
pub mod successor;
pub mod welcome;
