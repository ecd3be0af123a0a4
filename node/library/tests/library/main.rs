//! Tests of the X-ray library's logic.

mod annotating;
mod catalogue;
mod consensus;
mod deciding;
mod labels;
mod order;
mod photos;
mod previews;
