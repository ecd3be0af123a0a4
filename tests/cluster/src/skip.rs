//! Tests that this machine cannot run.

use std::{env, fs::File, io::Write};

/// Reports a skipped test in the file that `PRECINTO_SKIPS` names, from which `make test` prints
/// its summary.
pub fn skip(test: &str, reason: &str) {
    eprintln!("SKIPPED {test}: {reason}");
    if let Some(path) = env::var_os("PRECINTO_SKIPS") {
        let line = format!("rust:{test}\t{}\n", reason.replace('\n', " "));
        let file = File::options().create(true).append(true).open(path);
        file.and_then(|mut it| it.write_all(line.as_bytes()))
            .expect("the list of skips is writable");
    }
}
