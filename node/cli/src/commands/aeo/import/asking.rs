//! Asks a person about the columns that the import does not understand. No list of status words is complete.

use std::io::{self, BufRead, IsTerminal, Read};

use precinto_import::aeo::UnknownColumn;

use crate::{exit::Failure, output};

/// Longest reply, in bytes.
const MAX_REPLY_BYTES: u64 = 4096;

/// Asks whether each column may be ignored, if the command runs on a terminal.
///
/// # Errors
/// Unless every reply is yes.
pub(super) fn confirm(columns: &[UnknownColumn]) -> anyhow::Result<()> {
    let is_person =
        io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal();
    if is_person { ask(columns, io::stdin().lock()) } else { Ok(()) }
}

fn ask(columns: &[UnknownColumn], mut replies: impl BufRead) -> anyhow::Result<()> {
    for UnknownColumn { heading, samples } in columns {
        output::notice(format_args!(
            "The column {heading:?} is not read. Its first values are {samples:?}.\n\
             If it marks an operator as suspended, that operator would become valid. Ignore the column? [y/N]"
        ));
        let mut reply = String::new();
        Read::take(&mut replies, MAX_REPLY_BYTES).read_line(&mut reply)?;
        if !matches!(reply.trim().to_lowercase().as_str(), "y" | "yes") {
            let message = format!("nothing was imported: the column {heading:?} needs a decision");
            let hint =
                format!("assign it to a field with --mapping, or use --ignore-column {heading:?}");
            return Err(Failure::failed("not-agreed", message, hint).into());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_column_needs_a_yes() {
        let columns =
            ["Tel", "Obs"].map(|it| UnknownColumn { heading: it.into(), samples: Vec::new() });
        assert!(ask(&columns, &b"y\nYes\n"[..]).is_ok());
        for replies in ["y\n", "y\n\n", "y\nno\n"] {
            assert!(ask(&columns, replies.as_bytes()).unwrap_err().to_string().contains("Obs"));
        }
    }
}
