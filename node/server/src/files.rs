//! Files and directories that are there whole or not at all, also after a power failure.

use std::{
    fs::{self, File},
    io,
    path::Path,
};

/// Gives a finished file, or a directory with all that is in it, its final name.
pub(crate) fn publish(unfinished: &Path, place: &Path) -> io::Result<()> {
    sync(unfinished)?;
    fs::rename(unfinished, place)?;
    let place = place.canonicalize()?;
    File::open(place.parent().unwrap_or(&place))?.sync_all()
}

fn sync(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            sync(&entry?.path())?;
        }
    }
    File::open(path)?.sync_all()
}
