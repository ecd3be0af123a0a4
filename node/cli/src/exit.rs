//! Maps a command's error to an exit code and a message.

use std::{io, process::ExitCode};

use precinto_client::ClientError;
use precinto_protocol::proof::ProofError;
use serde::Serialize;

use super::output;

/// The explanation of the exit codes, for `--help` and docs/using/CLI.md.
pub const HELP: &str = "\
Exit codes:
  0  success
  1  refused or failed; trying again will not help
  2  invalid command line
  3  temporarily not possible, or the outcome is not known yet: try again
  4  not logged in, or permission denied
  5  the condition that --check tests is not met";

/// The exit code of an unsuccessful command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub enum Exit {
    /// The command was refused or failed, and a retry will not help.
    Failed = 1,
    /// The command line is invalid.
    Usage = 2,
    /// Not possible at the moment, or the outcome is not known yet.
    Retry = 3,
    /// Not logged in, or not allowed.
    Denied = 4,
    /// The condition that `--check` tests is not met.
    ConditionNotMet = 5,
}

/// An error with a stable code, an exit code, and a hint for the user.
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
    /// Creates a failure for an invalid command line, such as an argument that names an unknown
    /// member.
    pub fn usage(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Failure { message: message.into(), code, hint: hint.into(), exit: Exit::Usage, cause: None }
    }

    /// Creates a permanent failure, for which a retry will not help.
    pub fn failed(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Failure {
            message: message.into(),
            code,
            hint: hint.into(),
            exit: Exit::Failed,
            cause: None,
        }
    }

    /// Creates a failure that is temporary, or whose outcome is not known yet.
    pub fn retry(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Failure { message: message.into(), code, hint: hint.into(), exit: Exit::Retry, cause: None }
    }

    /// Creates the failure for a missing session at `url`. It has the same code as the node's error
    /// for an expired session.
    pub(crate) fn not_logged_in(url: &str) -> Self {
        let failure =
            Self::failed("unauthorized", format!("not logged in at {url}"), "run `precinto login`");
        Failure { exit: Exit::Denied, ..failure }
    }

    /// Attaches the reason why a proof was refused, so that a report can classify the refusal.
    pub(crate) fn with_cause(self, cause: ProofError) -> Self {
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

/// The condition of `--check` is not met. The result is already printed, so this error only sets
/// the exit code.
#[derive(Debug, thiserror::Error)]
#[error("the checked condition is not met")]
pub struct ConditionNotMet;

/// A check found problems. They are already printed, so this error only sets the exit code.
#[derive(Debug, thiserror::Error)]
#[error("the check found problems")]
pub struct ProblemsFound;

/// An error as it is printed.
#[derive(PartialEq, Eq, Debug, Serialize)]
struct ErrorReport {
    detail: String,
    code: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    hint: String,
    exit: u8,
    /// The id of a transaction that was rejected or has expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    transaction: Option<String>,
}

/// Prints an error on standard error, as text or as one line of JSON, and returns the exit code.
pub fn report(error: &anyhow::Error, json: bool) -> ExitCode {
    // Look for a broken pipe in the output only. A broken pipe inside a `ClientError` comes from
    // the connection to the node, and is a real failure.
    if error.chain().take_while(|cause| !cause.is::<ClientError>()).any(is_closed_pipe) {
        // The reading process, such as `head`, closed the pipe, which is not an error.
        return ExitCode::SUCCESS;
    }
    if error.is::<ConditionNotMet>() {
        return ExitCode::from(Exit::ConditionNotMet as u8);
    }
    if error.is::<ProblemsFound>() {
        return ExitCode::from(Exit::Failed as u8);
    }
    let error_report = describe(error);
    if json {
        let line = serde_json::json!({ "error": error_report });
        output::notice(format_args!("{line}"));
    } else {
        output::notice(format_args!("{}", first_line(error, &error_report)));
        if !error_report.hint.is_empty() {
            output::notice(format_args!("hint: {}", output::plain(&error_report.hint)));
        }
        if let Some(id) = &error_report.transaction {
            output::notice(format_args!("transaction: {id}"));
        }
        if let Some(path) =
            served_page(&error_report.hint).or_else(|| served_page(&error_report.detail))
        {
            output::notice(format_args!("manual: every node serves that page at {path}"));
        }
    }
    ExitCode::from(error_report.exit)
}

/// Formats the cause of an error. Text from a node or a contract stays on one line, so that it
/// cannot imitate further output. A local error can have several lines, such as an excerpt of a
/// file.
fn first_line(error: &anyhow::Error, report: &ErrorReport) -> String {
    let text = format!("error: {} [{}]", report.detail, report.code);
    let is_remote = error.chain().any(|it| it.is::<ClientError>()) || report.code == "rejected";
    if is_remote { output::plain(&text) } else { text }
}

/// Finds the first page of the documentation that `text` mentions, such as `docs/using/CLI.md`.
/// Returns the URL path at which nodes serve that page, such as `/manual/using/CLI.html`.
fn served_page(text: &str) -> Option<String> {
    let words = text.split(|c: char| c.is_whitespace() || c == '(');
    let page = words.filter_map(|it| it.strip_prefix("docs/")?.split_once(".md")).next()?.0;
    Some(format!("/manual/{page}.html"))
}

fn is_closed_pipe(error: &(dyn std::error::Error + 'static)) -> bool {
    error.downcast_ref::<io::Error>().is_some_and(|it| it.kind() == io::ErrorKind::BrokenPipe)
}

fn describe(error: &anyhow::Error) -> ErrorReport {
    let build_report = |detail: String, code: &str, hint: &str, exit: Exit| ErrorReport {
        detail,
        code: code.to_owned(),
        hint: hint.to_owned(),
        exit: exit as u8,
        transaction: None,
    };
    if let Some(failure) = error.downcast_ref::<Failure>() {
        return build_report(format!("{error:#}"), failure.code, &failure.hint, failure.exit);
    }
    match error.downcast_ref::<ClientError>() {
        Some(ClientError::Problem(problem)) => {
            let exit = match problem.status {
                _ if problem.retryable => Exit::Retry,
                401 | 403 => Exit::Denied,
                _ => Exit::Failed,
            };
            ErrorReport {
                transaction: problem.transaction.map(|id| id.to_string()),
                ..build_report(problem.detail.clone(), &problem.code, &problem.hint, exit)
            }
        }
        Some(tls) if tls.is_tls() => {
            let hint = "check the node's address and certificate; for a private CA, pass its PEM file with \
                        --ca-file or PRECINTO_CA_FILE";
            build_report(tls.summary(), "tls-failed", hint, Exit::Failed)
        }
        Some(transport @ ClientError::Transport(_)) => {
            let hint = "check that the node is running and that the address is correct. A command that changes \
                        data may still have taken effect: check before you repeat it";
            build_report(transport.summary(), "no-answer", hint, Exit::Retry)
        }
        Some(other) => {
            let exit = if other.retryable() { Exit::Retry } else { Exit::Failed };
            build_report(
                other.to_string(),
                "bad-answer",
                "check that this is the address of a Precinto node",
                exit,
            )
        }
        None => build_report(format!("{error:#}"), "failed", "", Exit::Failed),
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
    fn a_rejection_stays_on_one_line() {
        let shown = |error: anyhow::Error| first_line(&error, &describe(&error));
        let rejected = Failure::failed("rejected", "S1\u{1b}[4A\ncommitted", "");
        assert_eq!(shown(rejected.into()), "error: S1 [4A committed [rejected]");
        let refused = problem(409, false);
        let report = ErrorReport { detail: "a\nb".into(), ..describe(&refused) };
        assert_eq!(first_line(&refused, &report), "error: a b [some-code]");
        assert_eq!(shown(anyhow::anyhow!("line 1\n  ^")), "error: line 1\n  ^ [failed]");
    }

    #[test]
    fn each_kind_of_error_has_its_exit_code() {
        assert_eq!(describe(&problem(401, false)).exit, 4);
        assert_eq!(describe(&problem(403, false)).exit, 4);
        assert_eq!(describe(&problem(409, false)).exit, 1);
        assert_eq!(describe(&problem(429, true)).exit, 3);
        assert_eq!(describe(&Failure::usage("a", "b", "c").into()).exit, 2);
        assert_eq!(describe(&Failure::retry("a", "b", "c").into()).exit, 3);
        assert_eq!(describe(&anyhow::anyhow!("broken")).exit, 1);
    }

    #[test]
    fn an_error_report_has_the_context_the_code_and_the_hint() {
        let error_report = describe(&problem(409, false));
        assert_eq!(
            (error_report.detail.as_str(), error_report.code.as_str()),
            ("what", "some-code")
        );
        assert_eq!(error_report.hint, "how");
        let failure: anyhow::Error = Failure::failed("bad-rows", "3 rows are bad", "mend").into();
        let error_report = describe(&failure.context("list.csv"));
        assert_eq!(
            (error_report.detail.as_str(), error_report.code.as_str()),
            ("list.csv: 3 rows are bad", "bad-rows")
        );
        let io: Result<(), _> = Err(io::Error::other("gone"));
        let error_report = describe(&io.context("cannot read list.csv").unwrap_err());
        assert_eq!(error_report.detail, "cannot read list.csv: gone");
    }

    #[test]
    fn the_report_of_a_rejection_names_its_transaction() {
        let id = "07".repeat(32);
        let mut error = problem(422, false);
        assert_eq!(describe(&error).transaction, None);
        if let Some(ClientError::Problem(problem)) = error.downcast_mut() {
            problem.transaction = Some(id.parse().unwrap());
        }
        assert_eq!(describe(&error).transaction, Some(id));
    }

    #[test]
    fn a_page_in_a_hint_gets_its_served_path() {
        let path = served_page("upgrade the contract (docs/operating/UPGRADING.md).");
        assert_eq!(path.as_deref(), Some("/manual/operating/UPGRADING.html"));
        assert_eq!(served_page("cannot read my/docs/list.csv"), None);
    }
}
