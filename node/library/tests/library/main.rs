//! Tests of the X-ray library's logic.

mod annotating;
mod catalogue;
mod consensus;
mod deciding;
mod findings;
mod labels;
mod order;
mod photos;
mod previews;
mod proposals;
