//! Removal of a command's temporary files when a signal ends the command.

use std::{fs, io, thread};

use precinto_server::temporary;
use signal_hook::{
    consts::{SIGHUP, SIGINT, SIGTERM},
    iterator::Signals,
    low_level::emulate_default_handler,
};

/// Starts a thread that removes the temporary files when a fatal signal arrives. The signal then
/// still terminates the process, as shells and systemd expect.
pub(crate) fn clean_up_on_signals() -> io::Result<()> {
    // Do not handle signals that are already ignored: a command run under `nohup` must keep
    // ignoring SIGHUP.
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|it| it.strip_prefix("SigIgn:"));
    let ignored_bits = mask.and_then(|it| u64::from_str_radix(it.trim(), 16).ok()).unwrap_or(0);
    let to_handle =
        [SIGHUP, SIGINT, SIGTERM].into_iter().filter(|it| ignored_bits & (1 << (it - 1)) == 0);
    let mut signals = Signals::new(to_handle)?;
    thread::Builder::new().name("signals".into()).spawn(move || {
        if let Some(signal) = signals.forever().next() {
            temporary::remove_all(|| drop(emulate_default_handler(signal)));
        }
    })?;
    Ok(())
}
