//! Prompts the user about columns and remarks that the import does not recognize. Such text might
//! state a status, such as a suspension, in words that the import does not know.

use std::io::{self, BufRead, IsTerminal, Read};

use precinto_import::aeo::UnknownColumn;

use crate::{exit::Failure, output};

/// Longest reply, in bytes.
const MAX_REPLY_BYTES: u64 = 4096;

/// Asks whether each column may be ignored, if the command runs on a terminal.
///
/// # Errors
/// If any reply is not yes.
pub(super) fn confirm_ignored_columns(columns: &[UnknownColumn]) -> anyhow::Result<()> {
    if is_interactive() { ask_columns(columns, io::stdin().lock()) } else { Ok(()) }
}

/// Asks whether to grant rows that duplicate a partner's authorizations, if the command runs on a
/// terminal.
///
/// # Errors
/// If the reply is not yes.
pub(super) fn confirm_partner_duplicates(row_count: usize) -> anyhow::Result<()> {
    if row_count == 0 || !is_interactive() {
        return Ok(());
    }
    output::notice(format_args!(
        "Grant these {row_count} authorizations in your own administration's name? [y/N]"
    ));
    if read_confirmation(&mut io::stdin().lock())? {
        return Ok(());
    }
    let hint = "import only your own administration's list";
    Err(Failure::failed(
        "not-agreed",
        "nothing was imported: rows repeat a partner's authorizations",
        hint,
    )
    .into())
}

/// Asks whether each remark is harmless, if the command runs on a terminal. Returns whether every
/// reply is yes.
pub(super) fn confirm_harmless_remarks(remarks: &[String]) -> io::Result<bool> {
    if is_interactive() { ask_remarks(remarks, io::stdin().lock()) } else { Ok(false) }
}

fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal() && io::stderr().is_terminal()
}

fn read_confirmation(replies: &mut impl BufRead) -> io::Result<bool> {
    let mut reply = String::new();
    replies.take(MAX_REPLY_BYTES).read_line(&mut reply)?;
    Ok(matches!(reply.trim().to_lowercase().as_str(), "y" | "yes"))
}

fn ask_remarks(remarks: &[String], mut replies: impl BufRead) -> io::Result<bool> {
    for remark in remarks {
        output::notice(format_args!(
            "The remark {remark:?} may state a status.\n\
             If it marks an operator as suspended, the import would miss that, and that operator would become valid. Is the remark harmless? [y/N]"
        ));
        if !read_confirmation(&mut replies)? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn ask_columns(columns: &[UnknownColumn], mut replies: impl BufRead) -> anyhow::Result<()> {
    for UnknownColumn { heading, samples } in columns {
        output::notice(format_args!(
            "The column {heading:?} is not read. Its first values are {samples:?}.\n\
             If it marks an operator as suspended, the import would miss that, and that operator would become valid. Ignore the column? [y/N]"
        ));
        if !read_confirmation(&mut replies)? {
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
    fn every_unknown_column_needs_confirmation() {
        let columns =
            ["Tel", "Obs"].map(|it| UnknownColumn { heading: it.into(), samples: Vec::new() });
        assert!(ask_columns(&columns, &b"y\nYes\n"[..]).is_ok());
        for replies in ["y\n", "y\n\n", "y\nno\n"] {
            assert!(
                ask_columns(&columns, replies.as_bytes()).unwrap_err().to_string().contains("Obs")
            );
        }
    }
}
