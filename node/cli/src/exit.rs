//! Maps a command's error to an exit code and a message.

use std::{io, process::ExitCode};

use precinto_client::ClientError;
use precinto_protocol::proof::ProofError;
use serde::Serialize;

use super::output;

/// What the exit codes mean, as `--help` and docs/using/CLI.md tell it.
pub const HELP: &str = "\
Exit codes:
  0  success
  1  refused or failed; trying again will not help
  2  invalid command line
  3  temporarily not possible, or the outcome is not known yet: try again
  4  not logged in, or permission denied
  5  the condition that --check tests is not met";

/// How a command ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub enum Exit {
    /// Refused or failed, and would be again.
    Failed = 1,
    /// The command line cannot be right.
    Usage = 2,
    /// Not possible at the moment, or the outcome is not known yet.
    Retry = 3,
    /// Not logged in, or not allowed.
    Denied = 4,
    /// The answer is no, where one was asked for.
    Negative = 5,
}

/// An error that knows what its user can do about it.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    message: String,
    code: &'static str,
    hint: String,
    exit: Exit,
    cause: Option<Box<ProofError>>,
}

impl Failure {
    /// The command line cannot be right: something it names does not exist.
    pub fn usage(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Failure { message: message.into(), code, hint: hint.into(), exit: Exit::Usage, cause: None }
    }

    /// Refused or failed, and would be again.
    pub fn failed(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Failure {
            message: message.into(),
            code,
            hint: hint.into(),
            exit: Exit::Failed,
            cause: None,
        }
    }

    /// Not possible at the moment, or the outcome is not known yet.
    pub fn retry(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Failure { message: message.into(), code, hint: hint.into(), exit: Exit::Retry, cause: None }
    }

    /// There is no session at the node with this address. The code is the node's for a session that
    /// has ended.
    pub(crate) fn not_logged_in(url: &str) -> Self {
        let failed =
            Self::failed("unauthorized", format!("not logged in at {url}"), "run `precinto login`");
        Failure { exit: Exit::Denied, ..failed }
    }

    /// Keeps the reason why a proof was refused, for a report that sorts the refusals.
    pub(crate) fn because(self, cause: ProofError) -> Self {
        Failure { cause: Some(Box::new(cause)), ..self }
    }

    pub(crate) fn cause(&self) -> Option<&ProofError> {
        self.cause.as_deref()
    }

    pub(crate) fn code(&self) -> &'static str {
        self.code
    }

    pub(crate) fn hint(&self) -> &str {
        &self.hint
    }
}

/// The answer to `--check` is no. It was printed; there is nothing to add.
#[derive(Debug, thiserror::Error)]
#[error("the checked condition is not met")]
pub struct Negative;

/// Something is wrong with what was to be checked. It was printed; there is nothing to add.
#[derive(Debug, thiserror::Error)]
#[error("the check found problems")]
pub struct Found;

/// What is told of an error.
#[derive(PartialEq, Eq, Debug, Serialize)]
struct Told {
    detail: String,
    code: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    hint: String,
    exit: u8,
}

/// Tells of an error on standard error, as text or as one line of JSON; gives the exit code.
pub fn report(error: &anyhow::Error, json: bool) -> ExitCode {
    if error.chain().any(is_closed_pipe) {
        // Whoever read our output (`| head`) has seen enough.
        return ExitCode::SUCCESS;
    }
    if error.is::<Negative>() {
        return ExitCode::from(Exit::Negative as u8);
    }
    if error.is::<Found>() {
        return ExitCode::from(Exit::Failed as u8);
    }
    let told = tell(error);
    if json {
        let line = serde_json::json!({ "error": told });
        output::notice(format_args!("{line}"));
    } else {
        output::notice(format_args!("error: {} [{}]", told.detail, told.code));
        if !told.hint.is_empty() {
            output::notice(format_args!("hint: {}", told.hint));
        }
        if let Some(path) = served_page(&told.hint).or_else(|| served_page(&told.detail)) {
            output::notice(format_args!("manual: every node serves that page at {path}"));
        }
    }
    ExitCode::from(told.exit)
}

/// Returns the URL path of the first page of the manual that the text names.
fn served_page(text: &str) -> Option<String> {
    let words = text.split(|c: char| c.is_whitespace() || c == '(');
    let page = words.filter_map(|it| it.strip_prefix("docs/")?.split_once(".md")).next()?.0;
    Some(format!("/manual/{page}.html"))
}

fn is_closed_pipe(error: &(dyn std::error::Error + 'static)) -> bool {
    error.downcast_ref::<io::Error>().is_some_and(|it| it.kind() == io::ErrorKind::BrokenPipe)
}

fn tell(error: &anyhow::Error) -> Told {
    let of = |detail: String, code: &str, hint: &str, exit: Exit| Told {
        detail,
        code: code.to_owned(),
        hint: hint.to_owned(),
        exit: exit as u8,
    };
    if let Some(failure) = error.downcast_ref::<Failure>() {
        return of(format!("{error:#}"), failure.code, &failure.hint, failure.exit);
    }
    match error.downcast_ref::<ClientError>() {
        Some(ClientError::Problem(problem)) => {
            let exit = match problem.status {
                _ if problem.retryable => Exit::Retry,
                401 | 403 => Exit::Denied,
                _ => Exit::Failed,
            };
            of(problem.detail.clone(), &problem.code, &problem.hint, exit)
        }
        Some(tls) if tls.is_tls() => {
            let hint = "check the node's address and certificate; for a private CA, pass its PEM file with \
                        --ca-file or PRECINTO_CA_FILE";
            of(tls.summary(), "tls-failed", hint, Exit::Failed)
        }
        Some(transport @ ClientError::Transport(_)) => {
            let hint = "check that the node is running and that the address is correct. A command that changes \
                        data may still have taken effect: check before you repeat it";
            of(transport.summary(), "no-answer", hint, Exit::Retry)
        }
        Some(other) => {
            let exit = if other.retryable() { Exit::Retry } else { Exit::Failed };
            of(
                other.to_string(),
                "bad-answer",
                "check that this is the address of a Precinto node",
                exit,
            )
        }
        None => of(format!("{error:#}"), "failed", "", Exit::Failed),
    }
}

#[cfg(test)]
mod tests {
    use anyhow::Context;
    use precinto_client::Problem;

    use super::*;

    fn problem(status: u16, retryable: bool) -> anyhow::Error {
        let problem = Problem {
            title: "Title".into(),
            status,
            detail: "what".into(),
            code: "some-code".into(),
            hint: "how".into(),
            retryable,
            retry_after: None,
            transaction: None,
        };
        ClientError::from(Box::new(problem)).into()
    }

    #[test]
    fn each_kind_of_error_has_its_exit_code() {
        assert_eq!(tell(&problem(401, false)).exit, 4);
        assert_eq!(tell(&problem(403, false)).exit, 4);
        assert_eq!(tell(&problem(409, false)).exit, 1);
        assert_eq!(tell(&problem(429, true)).exit, 3);
        assert_eq!(tell(&Failure::usage("a", "b", "c").into()).exit, 2);
        assert_eq!(tell(&Failure::retry("a", "b", "c").into()).exit, 3);
        assert_eq!(tell(&anyhow::anyhow!("broken")).exit, 1);
    }

    #[test]
    fn what_code_and_hint_are_told_with_the_context() {
        let told = tell(&problem(409, false));
        assert_eq!((told.detail.as_str(), told.code.as_str()), ("what", "some-code"));
        assert_eq!(told.hint, "how");
        let failure: anyhow::Error = Failure::failed("bad-rows", "3 rows are bad", "mend").into();
        let told = tell(&failure.context("list.csv"));
        assert_eq!(
            (told.detail.as_str(), told.code.as_str()),
            ("list.csv: 3 rows are bad", "bad-rows")
        );
        let io: Result<(), _> = Err(io::Error::other("gone"));
        let told = tell(&io.context("cannot read list.csv").unwrap_err());
        assert_eq!(told.detail, "cannot read list.csv: gone");
    }

    #[test]
    fn a_page_in_a_hint_gets_its_served_path() {
        let path = served_page("upgrade the contract (docs/operating/UPGRADING.md).");
        assert_eq!(path.as_deref(), Some("/manual/operating/UPGRADING.html"));
        assert_eq!(served_page("cannot read my/docs/list.csv"), None);
    }
}
