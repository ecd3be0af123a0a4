//! Watches whether `key_source` still opens the node's keys, as the next start requires.

use std::{
    sync::{Arc, Weak},
    thread::{Builder, sleep},
    time::{Duration, Instant},
};

use parking_lot::Mutex;

use crate::{
    key_check::{Caller, KeyCheck},
    secrets::Secrets,
};

/// Pause between two checks of the source. If the source is a program that hangs, this pause and
/// the program's timeout together still take less than a minute.
const CHECK_INTERVAL: Duration = Duration::from_secs(20);

/// Time after the last successful check during which a failure is tolerated. It allows for one
/// quick failure of a key service.
const FAILURE_GRACE: Duration = Duration::from_secs(30);

/// The monitor that decides whether the node lists the problem `key-source`.
#[derive(Clone)]
pub(in crate::node) struct KeyMonitor {
    check: KeyCheck,
    own_failure: Arc<Mutex<Option<String>>>,
}

impl KeyMonitor {
    /// Starts to watch the source of a node that has just opened its keys. Returns `None` if the
    /// keys are not encrypted.
    pub(in crate::node) fn start(secrets: &Secrets) -> Option<KeyMonitor> {
        let check = secrets.key_check().filter(|_| secrets.encrypts())?.clone();
        check.clear_failures(Caller::Service);
        let own_failure = Arc::new(Mutex::new(None));
        let result = Arc::downgrade(&own_failure);
        let watch = SourceWatch { secrets: secrets.clone(), last_success: Instant::now() };
        // The node never waits for this thread, so a program that hangs cannot delay a shutdown.
        let thread = Builder::new().name("key-source".into()).spawn(move || watch.run(&result));
        thread.expect("failed to start the thread that checks key_source");
        Some(KeyMonitor { check, own_failure })
    }

    /// Describes the failure of the node's own check, or else that of a command.
    pub(super) fn problem(&self) -> Option<String> {
        let own_failure = self.own_failure.lock().clone();
        own_failure.or_else(|| self.check.recorded_failure())
    }
}

/// The node's own periodic check.
struct SourceWatch {
    secrets: Secrets,
    last_success: Instant,
}

impl SourceWatch {
    fn run(mut self, result: &Weak<Mutex<Option<String>>>) {
        loop {
            sleep(CHECK_INTERVAL);
            let Some(result) = result.upgrade() else { return };
            let failure = self.check(FAILURE_GRACE);
            *result.lock() = failure;
        }
    }

    fn check(&mut self, grace: Duration) -> Option<String> {
        let Err(error) = self.secrets.verify_source() else {
            self.last_success = Instant::now();
            return None;
        };
        let cause = format!("{error:#}");
        tracing::warn!(%cause, "failed to open the node's keys with key_source");
        (self.last_success.elapsed() >= grace)
            .then(|| format!("this node could not start again: {cause}"))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// Returns the secrets that a new process would have.
    fn secrets_in(dir: &tempfile::TempDir) -> Secrets {
        let source = format!("program cat {}", dir.path().join("credential").display());
        let check = KeyCheck { keys: dir.path().into(), data: dir.path().into() };
        Secrets::new(source.parse().unwrap()).with_key_check(check)
    }

    #[test]
    fn a_changed_source_is_noticed_by_the_node_and_by_a_command() {
        let dir = tempfile::tempdir().unwrap();
        let supply =
            |byte: &str| fs::write(dir.path().join("credential"), byte.repeat(32)).unwrap();
        supply("01");
        let secrets = secrets_in(&dir);
        secrets.create(&dir.path().join("identity.key"), &[7; 32]).unwrap();
        let monitor = KeyMonitor::start(&secrets).unwrap();
        let mut watch = SourceWatch { secrets: secrets.clone(), last_success: Instant::now() };

        supply("02");
        assert_eq!(watch.check(Duration::MAX), None);
        assert!(watch.check(Duration::ZERO).unwrap().contains("identity.key"));
        assert_eq!(monitor.problem(), None);
        assert!(secrets_in(&dir).key().is_err());

        supply("01");
        assert_eq!(watch.check(Duration::ZERO), None);
        // The failure that the command recorded above must remain, although the node's own check
        // now succeeds. A running node keeps the credential with which it started, so its success
        // does not show that a new process could open the keys.
        assert!(monitor.problem().is_some(), "the node's own check may see an outdated credential");
        assert_eq!(KeyMonitor::start(&secrets).unwrap().problem(), None);
    }
}
