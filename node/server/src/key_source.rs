//! The sources of a key: a key file of the node, an environment variable, or a program.

use std::{
    fmt,
    fs::File,
    io::{ErrorKind, Read},
    os::unix::process::CommandExt,
    process::{Child, Command, Stdio},
    str::FromStr,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use rustix::process::{Pid, Signal, kill_process_group};
use zeroize::Zeroizing;

use crate::keyfile;

/// Timeout for a program to print its key.
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(30);

/// Size limit in bytes for a program's output.
const MAX_OUTPUT_BYTES: usize = 4096;

/// Length of a key in hexadecimal characters.
const KEY_CHARACTERS: usize = 64;

/// The source of a key.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum KeySource {
    /// A key file that the node generates in its key directory.
    File,
    /// An environment variable of the node's process.
    Variable(String),
    /// The output of a program, such as the client of a key management service. Holds the program's
    /// name and arguments.
    Program(Vec<String>),
}

impl FromStr for KeySource {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<KeySource, Self::Err> {
        let words: Vec<&str> = text.split_whitespace().collect();
        match words[..] {
            ["file"] => Ok(KeySource::File),
            ["variable", name] => Ok(KeySource::Variable(name.into())),
            ["program", _, ..] => {
                Ok(KeySource::Program(words[1..].iter().map(|it| (*it).into()).collect()))
            }
            _ => Err("expected \"file\", \"variable NAME\" or \"program PATH ARGUMENT...\""),
        }
    }
}

impl fmt::Display for KeySource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            KeySource::File => f.write_str("a file"),
            KeySource::Variable(name) => write!(f, "the variable {name}"),
            KeySource::Program(words) => write!(f, "the program {}", words[0]),
        }
    }
}

impl KeySource {
    /// Reads the key from the environment variable, or runs the program that prints it. Returns
    /// `None` for [`KeySource::File`].
    ///
    /// # Errors
    /// If the source supplies no key.
    pub fn fetch(&self) -> anyhow::Result<Option<Zeroizing<[u8; 32]>>> {
        let text = match self {
            KeySource::File => return Ok(None),
            KeySource::Variable(name) => std::env::var(name).map_err(Into::into),
            KeySource::Program(words) => run_program(words, PROGRAM_TIMEOUT),
        };
        let key = text.and_then(|text| keyfile::parse(&Zeroizing::new(text)));
        key.map(Some).with_context(|| format!("cannot get the key from {self}"))
    }

    /// Returns the source as a value of `node.toml`.
    pub fn setting(&self) -> toml::Value {
        match self {
            KeySource::File => "file".into(),
            KeySource::Variable(name) => format!("variable {name}").into(),
            KeySource::Program(words) => format!("program {}", words.join(" ")).into(),
        }
    }
}

/// Whether this process has a controlling terminal, as a person's command does.
pub(crate) fn has_terminal() -> bool {
    File::open("/dev/tty").is_ok()
}

/// Runs a program, and returns its standard output.
fn run_program(command_line: &[String], timeout: Duration) -> anyhow::Result<String> {
    let mut program = Command::new(&command_line[0]);
    program.args(&command_line[1..]).stdin(Stdio::null()).stdout(Stdio::piped());
    // Give the program its own process group, so that a timeout also kills its child processes.
    // They would otherwise pile up, because a node runs the program repeatedly. On a terminal, the
    // program must stay in this process's group instead, so that it can ask for a PIN.
    let has_own_group = !has_terminal();
    if has_own_group {
        program.process_group(0);
    }
    let mut child = program.spawn()?;
    let output = read_output(&mut child, timeout);
    if child.try_wait()?.is_none() {
        if has_own_group {
            let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
        }
        child.kill()?;
        child.wait()?;
    }
    output
}

/// Reads a program's output until the program ends. The program may have started a background agent
/// that keeps the pipe open. The output therefore also counts as complete once it is as long as a
/// key.
fn read_output(child: &mut Child, timeout: Duration) -> anyhow::Result<String> {
    let pipe = child.stdout.take().context("cannot read the program's output")?;
    rustix::io::ioctl_fionbio(&pipe, true)?;
    let mut pipe = pipe.take(MAX_OUTPUT_BYTES as u64);
    let mut output = Zeroizing::new(Vec::with_capacity(MAX_OUTPUT_BYTES));
    let deadline = Instant::now() + timeout;
    loop {
        let status = child.try_wait()?;
        let is_complete = match pipe.read_to_end(&mut output) {
            Ok(_) => true,
            Err(error) if error.kind() == ErrorKind::WouldBlock => output.len() >= KEY_CHARACTERS,
            Err(error) => return Err(error.into()),
        };
        ensure!(output.len() < MAX_OUTPUT_BYTES, "the program printed more than a key");
        if let Some(status) = status {
            ensure!(status.success(), "the program failed with {status}");
            if is_complete {
                return Ok(String::from_utf8_lossy(&output).into_owned());
            }
        }
        let seconds = timeout.as_secs();
        ensure!(Instant::now() < deadline, "the program did not finish within {seconds} seconds");
        sleep(Duration::from_millis(10));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_script(script: &str, timeout: Duration) -> anyhow::Result<String> {
        run_program(&["sh", "-c", script].map(String::from), timeout)
    }

    #[test]
    fn the_time_and_the_output_of_a_program_are_bounded() {
        for (script, timeout, cause) in [
            ("exec sleep 600", Duration::from_millis(50), "did not finish"),
            ("exec yes", PROGRAM_TIMEOUT, "more than a key"),
        ] {
            let error = run_script(script, timeout).unwrap_err();
            assert!(error.to_string().contains(cause), "{error:#}");
        }
    }

    #[test]
    fn an_agent_that_keeps_the_output_open_does_not_delay_the_key() {
        let key = "ab".repeat(32);
        let script = format!("echo {key}; while sleep 1 && echo; do :; done 2>/dev/null &");
        assert_eq!(run_script(&script, PROGRAM_TIMEOUT).unwrap().trim(), key);
    }
}
