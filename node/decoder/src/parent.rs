//! The parent's side: starts a child, reads its messages, and ends it.

use std::{
    any::type_name,
    env,
    io::{self, BufReader, BufWriter, Write},
    net::Shutdown,
    os::{
        fd::OwnedFd,
        unix::{
            net::UnixStream,
            process::{CommandExt, ExitStatusExt},
        },
    },
    process::{self, Command, Stdio},
    time::Duration,
};

use rustix::process::Signal;
use serde::de::DeserializeOwned;
use tokio::{sync::Semaphore, task::spawn_blocking};

use crate::{Failure, Job, Limits, read_frame, write_frame};

/// Timeout for one read or write on the socket, in case the child gets no processor time.
const SOCKET_TIMEOUT: Duration = Duration::from_secs(120);

/// Exit code of a Rust process after a panic.
const PANIC_EXIT_CODE: i32 = 101;

/// Starts child processes.
pub struct Decoder {
    arguments: &'static [&'static str],
    slots: Semaphore,
}

impl Decoder {
    /// Creates a decoder that runs `slots` jobs at a time. When the running binary is started with
    /// `arguments`, it must call [`serve`](crate::serve).
    pub const fn new(arguments: &'static [&'static str], slots: usize) -> Decoder {
        Decoder { arguments, slots: Semaphore::const_new(slots) }
    }

    /// Waits for a slot, starts a job, and calls `read` on a blocking thread. Dropping the future
    /// ends the child.
    ///
    /// # Errors
    /// If the child cannot be started, or `read` fails.
    pub async fn run<T: Send + 'static, E: From<Failure> + Send + 'static>(
        &'static self,
        job: impl Job,
        file: Vec<u8>,
        read: impl FnOnce(&mut Child) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E> {
        self.run_on_parts(job, vec![file], read).await
    }

    /// Like [`run`](Self::run), for a file in several parts. The parts are joined only in the
    /// child.
    ///
    /// # Errors
    /// If the child cannot be started, or `read` fails.
    pub async fn run_on_parts<T: Send + 'static, E: From<Failure> + Send + 'static>(
        &'static self,
        job: impl Job,
        file: Vec<impl AsRef<[u8]> + Send + 'static>,
        read: impl FnOnce(&mut Child) -> Result<T, E> + Send + 'static,
    ) -> Result<T, E> {
        let slot = self.slots.acquire().await.expect("the semaphore is never closed");
        let sockets = UnixStream::pair().map_err(Failure::from)?;
        let _shutdown_on_drop = ShutdownGuard(sockets.0.try_clone().map_err(Failure::from)?);
        let task = spawn_blocking(move || {
            let _slot = slot;
            read(&mut Child::spawn_with_sockets(sockets, self.arguments, &job, file)?)
        });
        task.await.map_err(|error| Failure::from(io::Error::other(error)))?
    }
}

/// Shuts down the socket when dropped. This wakes the thread that waits for the child, and that
/// thread then kills the child.
struct ShutdownGuard(UnixStream);

impl Drop for ShutdownGuard {
    fn drop(&mut self) {
        let _ = self.0.shutdown(Shutdown::Both);
    }
}

/// A running job. Its methods block, and dropping it ends the process.
pub struct Child {
    process: process::Child,
    socket: BufReader<UnixStream>,
    limits: Limits,
    received_bytes: usize,
}

impl Child {
    /// Starts a job outside a [`Decoder`], for a caller that blocks and bounds its own concurrency.
    ///
    /// # Errors
    /// If the child cannot be started.
    pub fn start(arguments: &[&str], job: &impl Job, file: Vec<u8>) -> Result<Child, Failure> {
        Child::spawn_with_sockets(UnixStream::pair()?, arguments, job, vec![file])
    }

    fn spawn_with_sockets<J: Job>(
        (parent_socket, child_socket): (UnixStream, UnixStream),
        arguments: &[&str],
        job: &J,
        file: Vec<impl AsRef<[u8]>>,
    ) -> Result<Child, Failure> {
        parent_socket.set_read_timeout(Some(SOCKET_TIMEOUT))?;
        parent_socket.set_write_timeout(Some(SOCKET_TIMEOUT))?;
        // `/proc/self/exe` leads to the running binary even after an upgrade has replaced its file.
        let binary =
            if cfg!(target_os = "linux") { "/proc/self/exe".into() } else { env::current_exe()? };
        let process = Command::new(binary)
            .arg0("precinto")
            .args(arguments)
            .env_clear()
            .envs(env::vars_os().filter(|(name, _)| name == "LD_LIBRARY_PATH"))
            // Make jemalloc release unused address space, which would otherwise count against the
            // memory limit.
            .env("MALLOC_CONF", "retain:false,background_thread:false")
            .stdin(OwnedFd::from(child_socket))
            .stdout(Stdio::null())
            // Discard the child's error output, because a panic message could quote the file.
            .stderr(Stdio::null())
            .spawn()?;
        let mut child = Child {
            process,
            socket: BufReader::new(parent_socket),
            limits: J::LIMITS,
            received_bytes: 0,
        };
        let job = serde_json::to_vec(job).map_err(io::Error::from)?;
        let send = |socket: &UnixStream| {
            let mut writer = BufWriter::new(socket);
            write_frame(&mut writer, &[type_name::<J>()])?;
            write_frame(&mut writer, &[job])?;
            write_frame(&mut writer, &file)?;
            writer.flush()
        };
        send(child.socket.get_ref()).map_err(|error| child.diagnose_failure(error))?;
        Ok(child)
    }

    /// Returns the next message, which [`Output::send_message`](crate::Output::send_message) sent.
    ///
    /// # Errors
    /// If the child has ended without the message, or the message is too large.
    pub fn read_message<T: DeserializeOwned>(&mut self) -> Result<T, Failure> {
        serde_json::from_slice(&self.read_bytes()?).map_err(|_| Failure::Crashed)
    }

    /// Returns the next message, which [`Output::send_bytes`](crate::Output::send_bytes) sent.
    ///
    /// # Errors
    /// As for [`Child::read_message`].
    pub fn read_bytes(&mut self) -> Result<Vec<u8>, Failure> {
        let frame = read_frame(&mut self.socket, self.limits.message_mib << 20);
        frame
            .map_err(|error| self.diagnose_failure(error))
            .inspect(|bytes| self.received_bytes += bytes.len())
    }

    /// Returns the size of all messages so far, in bytes.
    pub fn received_bytes(&self) -> usize {
        self.received_bytes
    }

    /// Determines the cause of a socket error. Ends the child if its exit status is needed for
    /// that.
    fn diagnose_failure(&mut self, error: io::Error) -> Failure {
        if error.kind() == io::ErrorKind::FileTooLarge {
            return Failure::Output(self.limits.message_mib);
        }
        // If the child closed the socket, its exit status is already set, because the socket stays
        // open until the child exits. Killing the child here therefore cannot hide the real cause.
        let Ok(status) = self.kill_and_wait() else { return error.into() };
        match status.signal().and_then(Signal::from_named_raw) {
            // A Rust process aborts when an allocation fails.
            Some(Signal::ABORT) => Failure::Memory(self.limits.memory_mib),
            Some(Signal::XCPU) => Failure::Time(self.limits.cpu_seconds),
            Some(Signal::SEGV) => Failure::Crashed,
            _ if status.code() == Some(PANIC_EXIT_CODE) => Failure::Crashed,
            _ => io::Error::other(format!("{error} ({status})")).into(),
        }
    }

    fn kill_and_wait(&mut self) -> io::Result<process::ExitStatus> {
        self.process.kill()?;
        self.process.wait()
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        let _ = self.kill_and_wait();
    }
}
