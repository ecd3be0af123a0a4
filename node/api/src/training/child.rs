//! The process of a training job, as its parent sees it. `node/cli/src/job.rs` is the other side.
//!
//! * Standard input carries one line with the API's address and the token. The child exits when the
//!   stream ends.
//! * Standard error carries lines of JSON with `progress`, and with `error` at the end. Other lines
//!   are ignored.
//! * Standard output carries the registered model, as JSON.

use std::{env, io, process::Stdio, time::Duration};

use serde::Deserialize;
use serde_json::Value;
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader},
    process::{Child, Command},
    time::sleep,
};

use super::{TrainingError, TrainingProgress, TrainingStep};

/// The environment variable that tells the binary that a node started it as a job.
pub const JOB_VARIABLE: &str = "PRECINTO_NODE_JOB";

/// Maximum size of each output stream, in bytes. An hour of progress lines has about 1 MiB.
const MAX_OUTPUT_BYTES: u64 = 8 << 20;

const FAILURE_HINT: &str =
    "Check `precinto model list`, and run `precinto model train` on another machine.";

/// The result of a job.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Outcome {
    /// The job added a model with this name, such as `risk/1`, to the member's model registry.
    Registered(String),
    Failed(TrainingError),
    Cancelled,
}

impl Outcome {
    /// Returns a failure that the command did not report itself.
    pub(super) fn failed(message: impl Into<String>) -> Outcome {
        Outcome::with_code("training-failed", message.into())
    }

    fn with_code(code: &str, message: String) -> Outcome {
        Outcome::Failed(TrainingError { code: code.into(), message, hint: FAILURE_HINT.into() })
    }
}

/// A line of the standard error.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Report {
    Progress { label: String, done: u64, total: Option<u64> },
    Error(TrainingError),
}

/// Returns the command that trains with these options.
pub(super) fn command(options: &[String]) -> Command {
    // Use `/proc/self/exe`, which points to the running binary even after an upgrade has replaced
    // its file.
    let binary = match cfg!(target_os = "linux") {
        true => "/proc/self/exe".into(),
        false => env::current_exe().unwrap_or_default(),
    };
    let mut command = Command::new(binary);
    command.arg0("precinto").args(["--json", "model", "train"]).args(options);
    // Do not pass on the node's environment, which can contain the vault key.
    command.env_clear().envs(env::vars_os().filter(|(name, _)| name == "LD_LIBRARY_PATH"));
    command.env(JOB_VARIABLE, "1");
    command
}

/// Runs the command until it ends, `time_limit` has passed, or `cancelled` completes. Dropping the
/// future kills the process. `access_line` has the API's address and the token, and is written to
/// the child's standard input.
pub(super) async fn run(
    mut command: Command,
    access_line: &str,
    time_limit: Duration,
    cancelled: impl Future<Output = ()>,
    on_progress: impl FnMut(TrainingProgress),
) -> Outcome {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = match command.kill_on_drop(true).spawn() {
        Ok(child) => child,
        Err(error) => {
            return Outcome::failed(format!("failed to start the training process: {error}"));
        }
    };
    let outcome = tokio::select! {
        biased;
        outcome = await_outcome(&mut child, access_line, on_progress) => outcome.unwrap_or_else(|error| {
            Outcome::failed(format!("failed to read the output of the training process: {error}"))
        }),
        () = cancelled => Outcome::Cancelled,
        () = sleep(time_limit) => {
            let message = format!("training did not finish within {} minutes", time_limit.as_secs() / 60);
            Outcome::with_code("training-timeout", message)
        }
    };
    // Fails only if the process has already ended.
    let _ = child.kill().await;
    outcome
}

async fn await_outcome(
    child: &mut Child,
    access_line: &str,
    on_progress: impl FnMut(TrainingProgress),
) -> io::Result<Outcome> {
    let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
    let (Some(mut input), Some(output), Some(reports)) = pipes else {
        unreachable!("`run` pipes all three standard streams of the child")
    };
    // The write fails if the child has already exited. Its output and exit status then give the
    // cause.
    let _ = input.write_all(access_line.as_bytes()).await;
    let (output, error) =
        tokio::try_join!(read_output(output), read_reports(reports, on_progress))?;
    let status = child.wait().await?;
    let output: Value = serde_json::from_slice(&output).unwrap_or_default();
    Ok(match (output["card"]["reference"].as_str(), error) {
        (Some(model), _) if status.success() => Outcome::Registered(model.into()),
        (_, Some(error)) => Outcome::Failed(error),
        _ => Outcome::failed(format!(
            "the training process ended without a result ({status}); the host may lack memory"
        )),
    })
}

async fn read_output(stream: impl AsyncRead + Unpin) -> io::Result<Vec<u8>> {
    let mut stream = stream.take(MAX_OUTPUT_BYTES);
    let mut output = Vec::new();
    stream.read_to_end(&mut output).await?;
    check_output_limit(stream.limit()).map(|()| output)
}

/// Passes the progress to `on_progress`, and returns the command's error.
async fn read_reports(
    stream: impl AsyncRead + Unpin,
    mut on_progress: impl FnMut(TrainingProgress),
) -> io::Result<Option<TrainingError>> {
    let mut stream = BufReader::new(stream).take(MAX_OUTPUT_BYTES);
    let mut line = Vec::new();
    let mut error = None;
    while stream.read_until(b'\n', &mut line).await? > 0 {
        match serde_json::from_slice(&line) {
            Ok(Report::Progress { label, done, total }) => {
                if let Some(step) = step_for_label(&label) {
                    on_progress(TrainingProgress { step, done, total });
                }
            }
            Ok(Report::Error(reported)) => error = Some(reported),
            Err(_) => {}
        }
        line.clear();
    }
    check_output_limit(stream.limit()).map(|()| error)
}

fn check_output_limit(remaining_bytes: u64) -> io::Result<()> {
    let exceeded = || io::Error::other(format!("more than {} MiB", MAX_OUTPUT_BYTES >> 20));
    if remaining_bytes > 0 { Ok(()) } else { Err(exceeded()) }
}

/// Maps the label of one of the command's progress bars to a training step.
fn step_for_label(label: &str) -> Option<TrainingStep> {
    match label {
        "Receiving" => Some(TrainingStep::Waiting),
        "Reading" => Some(TrainingStep::Reading),
        "Training" => Some(TrainingStep::Training),
        "Uploading" => Some(TrainingStep::Registering),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use super::*;

    const LONG_TIME_LIMIT: Duration = Duration::from_secs(600);

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    async fn failure(script: &str, time_limit: Duration) -> (String, String) {
        match run(shell(script), "access\n", time_limit, pending(), drop).await {
            Outcome::Failed(error) => (error.code, error.message),
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn progress_and_the_result_reach_the_job() {
        let script = r#"read access
            echo 'A notice' >&2
            echo '{"progress":{"label":"Reading","done":3,"total":null}}' >&2
            echo '{"progress":{"label":"Downloading","done":1,"total":1}}' >&2
            echo '{"progress":{"label":"Training","done":1,"total":4}}' >&2
            echo "{\"card\":{\"reference\":\"$access\"}}""#;
        let mut seen = Vec::new();
        let report = |it: TrainingProgress| seen.push((it.step, it.done, it.total));
        let outcome = run(shell(script), "risk/1\n", LONG_TIME_LIMIT, pending(), report).await;
        assert_eq!(outcome, Outcome::Registered("risk/1".into()));
        assert_eq!(seen, [(TrainingStep::Reading, 3, None), (TrainingStep::Training, 1, Some(4))]);
    }

    #[tokio::test]
    async fn child_failures_timeouts_and_excess_output_are_reported_with_the_cause() {
        let failing_script =
            r#"echo '{"error":{"detail":"none","code":"no-results","exit":1}}' >&2; exit 1"#;
        assert_eq!(
            failure(failing_script, LONG_TIME_LIMIT).await,
            ("no-results".into(), "none".into())
        );
        assert_eq!(failure("exec cat", Duration::ZERO).await.0, "training-timeout");
        for (script, cause) in [
            ("exit 0", "without a result"),
            ("kill -KILL $$", "SIGKILL"),
            ("exec cat /dev/zero", "more than 8 MiB"),
            ("exec cat /dev/zero >&2", "more than 8 MiB"),
        ] {
            let (code, message) = failure(script, LONG_TIME_LIMIT).await;
            assert!(code == "training-failed" && message.contains(cause), "{script}: {message}");
        }
        assert_eq!(
            run(shell("exec cat"), "", LONG_TIME_LIMIT, async {}, drop).await,
            Outcome::Cancelled
        );
    }
}
