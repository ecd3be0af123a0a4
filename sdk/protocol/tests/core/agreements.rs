//! Sharing agreements, and the copies that are held under them.

mod copies;
mod grants;
