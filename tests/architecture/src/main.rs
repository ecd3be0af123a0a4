//! Prints the public API of the Rust SDK in a checkout: the file `rust.txt` of
//! `tests/compat/surface`.

use std::{
    env,
    io::{self, Write},
    path::Path,
};

use anyhow::{Context, Result};
use precinto_architecture_tests::{Hidden, sdk_api};

fn main() -> Result<()> {
    let checkout = env::args_os().nth(1).context("usage: precinto-rust-api CHECKOUT")?;
    for line in sdk_api(Path::new(&checkout), Hidden::Omitted)? {
        writeln!(io::stdout(), "{line}")?;
    }
    Ok(())
}
