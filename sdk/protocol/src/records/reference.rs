//! Public facts of reference data: images and spectra for training people and models.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::Category;
use crate::names::named;

/// Name of the contract.
pub const CONTRACT: &str = "reference-data";

named! {
    /// The technique with which the goods were examined.
    pub enum Modality {
        /// X-ray or gamma-ray images.
        XRay = 0, "x-ray";
        /// Spectra of a substance (infrared, Raman, gamma).
        Spectrum = 1, "spectrum";
    }
}

named! {
    /// The origin of the data. Each origin has its own bias.
    pub enum Nature {
        /// Recorded during real operations.
        Real = 0, "real";
        /// Computed, or composed of other images.
        Synthetic = 1, "synthetic";
        /// Recorded from goods that were arranged for this purpose.
        Staged = 2, "staged";
    }
}

named! {
    /// The review level of the annotations, which indicates their reliability.
    pub enum Annotation {
        /// The data has no annotations.
        None = 0, "none";
        /// Annotated by one person, or by software.
        Proposed = 1, "proposed";
        /// Reviewed by a second person at the member that owns the data.
        Reviewed = 2, "reviewed";
        /// Agreed by annotators of at least two members. Only the method `agree` records this
        /// level.
        Agreed = 3, "agreed";
    }
}

named! {
    /// The uses that are permitted to a holder of the data.
    pub enum Licence {
        /// Any use.
        Open = 0, "open";
        /// Research and teaching, without redistribution.
        Research = 1, "research";
        /// The work of customs administrations, including the models that they train.
        Customs = 2, "customs";
        /// Only the uses that an agreement with the owner permits.
        Agreement = 3, "agreement";
    }
}

/// The public facts of reference data.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReferenceFacts {
    /// The technique with which the goods were examined.
    #[n(0)]
    pub modality: Modality,
    /// The origin of the data.
    #[n(1)]
    pub nature: Nature,
    /// Number of images or spectra, at least 1.
    #[n(2)]
    pub images: u16,
    /// The categories of irregular goods that the data shows: sorted, unique; empty if it shows
    /// none.
    #[n(3)]
    pub categories: Vec<Category>,
    /// The review level of the annotations.
    #[n(4)]
    pub annotation: Annotation,
    /// The permitted uses of the data.
    #[n(5)]
    pub licence: Licence,
}
