//! The explorer's pages, embedded at compile time.

use std::borrow::Cow;

#[derive(rust_embed::Embed)]
#[folder = "../../explorer/dist"]
#[allow_missing = true]
struct Dist;

/// Returns a file of `explorer/dist`.
pub(crate) fn file(path: &str) -> Option<Cow<'static, [u8]>> {
    Dist::get(path).map(|file| file.data)
}
