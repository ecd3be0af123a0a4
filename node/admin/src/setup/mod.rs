//! Making a network: genesis, keys, accounts and directories from one network file.

pub mod backup;
pub mod channel;
pub mod init;
pub mod leaving;
pub mod successor;
