//! The X-ray library: gallery, report, scans with their reviews, and annotation.

pub(crate) mod annotating;
pub(crate) mod catalogue;
pub(crate) mod scans;
pub(crate) mod scores;
