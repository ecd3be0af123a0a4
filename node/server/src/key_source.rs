//! The sources of a key: a key file of the node, an environment variable, or a program.

use std::{
    fmt,
    io::Read,
    process::{Command, Stdio},
    str::FromStr,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use zeroize::Zeroizing;

use crate::keyfile;

/// Timeout for a program to print its key.
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(30);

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
            KeySource::Program(words) => run_program(words),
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

/// Runs a program, and returns its standard output.
fn run_program(command_line: &[String]) -> anyhow::Result<String> {
    let mut program = Command::new(&command_line[0]);
    program.args(&command_line[1..]).stdin(Stdio::null()).stdout(Stdio::piped());
    let mut child = program.spawn()?;
    let deadline = Instant::now() + PROGRAM_TIMEOUT;
    let status = loop {
        if let Some(status) = child.try_wait()? {
            break status;
        }
        if Instant::now() > deadline {
            child.kill()?;
            child.wait()?;
            bail!("the program did not finish within {} seconds", PROGRAM_TIMEOUT.as_secs());
        }
        sleep(Duration::from_millis(10));
    };
    ensure!(status.success(), "the program failed with {status}");
    let mut text = String::new();
    child.stdout.take().context("cannot read the program's output")?.read_to_string(&mut text)?;
    Ok(text)
}
