//! The rates that the node keeps in memory: one set for each window in use.
//!
//! Each set has its own lock and makes its own passes, so loading a long window never delays the
//! scores of the active model.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_analytics::Window;

/// Maximum number of windows in memory.
const MAX_WINDOWS: usize = 3;

/// A window that nobody has requested for this long is dropped.
const MAX_IDLE: Duration = Duration::from_secs(3600);

/// The value of each loaded window.
pub(super) struct Windows<T>(Mutex<State<T>>);

struct State<T> {
    /// Each value with the time of its last request.
    loaded: BTreeMap<Window, (Arc<T>, Instant)>,
    /// The window of the active model, which is never dropped.
    active: Option<Window>,
}

impl<T> Default for Windows<T> {
    fn default() -> Self {
        Windows(Mutex::new(State { loaded: BTreeMap::new(), active: None }))
    }
}

impl<T> Windows<T> {
    /// Returns the value of a window. Creates it if needed, in place of the least recently used.
    pub(super) fn get_or_create(&self, window: Window, create: impl FnOnce() -> Arc<T>) -> Arc<T> {
        let State { loaded, active } = &mut *self.0.lock();
        if !loaded.contains_key(&window) && loaded.len() == MAX_WINDOWS {
            let others = loaded.iter().filter(|(other, _)| Some(**other) != *active);
            let oldest = others.min_by_key(|(_, (_, used_at))| *used_at).map(|(other, _)| *other);
            oldest.and_then(|it| loaded.remove(&it));
        }
        let (value, used_at) = loaded.entry(window).or_insert_with(|| (create(), Instant::now()));
        *used_at = Instant::now();
        value.clone()
    }

    /// Returns the shortest loaded window that is at least as long as `window`.
    pub(super) fn covering(&self, window: Window) -> Option<Window> {
        self.0.lock().loaded.range(window..).next().map(|(longer, _)| *longer)
    }

    pub(super) fn active(&self) -> Option<Window> {
        self.0.lock().active
    }

    /// Records the window of the active model, and drops the others that are idle at `now`.
    pub(super) fn keep(&self, active: Option<Window>, now: Instant) {
        let mut state = self.0.lock();
        state.active = active;
        state.loaded.retain(|window, (_, used_at)| {
            Some(*window) == active || now.saturating_duration_since(*used_at) < MAX_IDLE
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn loaded(windows: &Windows<()>) -> String {
        Vec::from_iter(windows.0.lock().loaded.keys().map(Window::to_string)).join(" ")
    }

    #[test]
    fn three_windows_stay_loaded_and_the_active_one_is_never_dropped() {
        let windows = Windows::default();
        let request = |text: &str| drop(windows.get_or_create(text.parse().unwrap(), Arc::default));
        windows.keep(Some(Window::Months(12)), Instant::now());
        ["12", "all", "3", "all", "24"].into_iter().for_each(request);
        assert_eq!(loaded(&windows), "12 24 all");
        let covering = [3, 12, 13, 25].map(|it| windows.covering(Window::Months(it)).unwrap());
        assert_eq!(covering.map(|it| it.to_string()), ["12", "12", "24", "all"]);

        windows.keep(Some(Window::Months(12)), Instant::now() + MAX_IDLE / 2);
        assert_eq!(loaded(&windows), "12 24 all");
        windows.keep(Some(Window::Months(12)), Instant::now() + MAX_IDLE);
        assert_eq!(loaded(&windows), "12");
        assert_eq!(windows.covering(Window::All), None);
    }
}
