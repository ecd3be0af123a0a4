//! The child's side: applies the limits, and runs one job.

use std::{
    any::type_name,
    io::{self, BufWriter, Write},
    os::{fd::AsFd, unix::net::UnixStream},
    process::exit,
};

use rustix::process::{self, Resource, Rlimit};
use serde::Serialize;

use crate::{Job, Limits, read_frame, write_frame};

/// Longest name of a job, in bytes.
const MAX_NAME_BYTES: u64 = 1024;

/// A kind of job that [`serve`] accepts.
pub struct Entry {
    name: &'static str,
    run: fn(UnixStream) -> io::Result<()>,
}

impl Entry {
    /// Returns the entry of `J`. The type's name identifies the job, because both processes run the
    /// same binary.
    pub fn of<J: Job>() -> Entry {
        Entry { name: type_name::<J>(), run: run::<J> }
    }
}

/// Sends the child's messages to the parent. The child exits if the parent no longer reads them.
pub struct Output(BufWriter<UnixStream>);

impl Output {
    /// Sends a message for [`Child::read_message`](crate::Child::read_message).
    pub fn send_message(&mut self, message: &impl Serialize) {
        self.send_bytes(
            &serde_json::to_vec(message).expect("the maps in a message must have string keys"),
        );
    }

    /// Sends a message for [`Child::read_bytes`](crate::Child::read_bytes).
    pub fn send_bytes(&mut self, bytes: &[u8]) {
        if write_frame(&mut self.0, &[bytes]).is_err() {
            exit(1);
        }
    }

    /// Sends the buffered messages immediately. Use it in a job that computes for a long time
    /// between messages.
    pub fn flush(&mut self) {
        if self.0.flush().is_err() {
            exit(1);
        }
    }
}

/// Runs the job that arrives on the standard input, which is a socket, and ends the process.
pub fn serve(entries: &[Entry]) -> ! {
    let run_job = || {
        let mut socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
        let name = read_frame(&mut socket, MAX_NAME_BYTES)?;
        let entry = entries.iter().find(|entry| entry.name.as_bytes() == name);
        (entry.ok_or(io::ErrorKind::Unsupported)?.run)(socket)
    };
    exit(run_job().is_err().into())
}

fn run<J: Job>(mut socket: UnixStream) -> io::Result<()> {
    apply_limits(J::LIMITS)?;
    let mut next_frame = || read_frame(&mut socket, J::LIMITS.memory_mib << 20);
    let job = serde_json::from_slice::<J>(&next_frame()?)?;
    let file = next_frame()?;
    let mut output = Output(BufWriter::with_capacity(64 << 10, socket));
    job.run(&file, &mut output);
    output.0.flush()
}

fn apply_limits(limits: Limits) -> io::Result<()> {
    for (resource, limit) in [
        (Resource::Data, limits.memory_mib << 20),
        (Resource::Cpu, limits.cpu_seconds),
        (Resource::Core, 0),
    ] {
        let inherited = process::getrlimit(resource);
        let soft_limit = Some(limit.min(inherited.current.unwrap_or(u64::MAX)));
        process::setrlimit(resource, Rlimit { current: soft_limit, ..inherited })?;
    }
    #[cfg(target_os = "linux")]
    {
        // Make this process the first that the kernel kills when memory runs out. Ignore errors,
        // because some containers forbid the write.
        let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
        // The `Resource::Core` limit of zero is not enough to prevent core dumps: the kernel still
        // starts a handler such as systemd-coredump.
        process::set_dumpable_behavior(process::DumpableBehavior::NotDumpable)?;
        process::set_parent_process_death_signal(Some(process::Signal::KILL))?;
    }
    Ok(())
}
