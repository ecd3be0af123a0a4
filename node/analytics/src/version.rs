//! The feature versions, and the rules in which they differ.
//!
//! A model scores with the version that it was trained on, so the rules of a released version never
//! change. Each rule that differs between versions is a method of [`Version`]. There are two
//! exceptions: version 1 has its own code in `version1.rs`, and `history.rs` counts each control
//! result separately for versions 1 and 2. Later versions count all of a member's results about one
//! consignment as one case.

/// The feature version with which new models are trained, unless they have a window.
pub const FEATURE_VERSION: u64 = 3;

/// The feature version of a model with a [`Window`](crate::Window), which is the newest. It has the
/// rules of version 3. The number makes an earlier release refuse the model, instead of scoring it
/// with all results.
pub const WINDOW_FEATURE_VERSION: u64 = 4;

/// A feature version from 1 to [`WINDOW_FEATURE_VERSION`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Version(pub(crate) u64);

impl Default for Version {
    fn default() -> Version {
        Version(FEATURE_VERSION)
    }
}

impl Version {
    /// Whether results under different identifiers of one firm are counted together. Otherwise each
    /// identifier has its own rates.
    pub(crate) fn links_firms(self) -> bool {
        self.0 >= 3
    }

    /// Whether the money at stake is scaled by the share of the value that earlier findings
    /// recovered.
    pub(crate) fn estimates_recovery(self) -> bool {
        self.0 >= 3
    }
}
