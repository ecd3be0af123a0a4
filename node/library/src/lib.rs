//! The X-ray library: agreement between annotators, the catalogue with its report, and previews.
//!
//! # Mental model
//! ```text
//! annotate, adjudicate --> document --> ScanReview --> Catalogue --> ScanPage, LibraryReport
//! control results --> ScanCargo::join --> ScanResults --> ScanReview, Catalogue
//! image file --> preview
//! ```
//! A *scan* is a reference-data record with images. Overlapping shapes from different annotators
//! form one *object*. A [`ScanReview`] states which annotation is accepted for each object, so the
//! gallery, the report and the training set share one definition of consensus. [`LabelTables`]
//! decides for all three whether the labels of two tables are the same class.
//!
//! # Invariants
//! * Any JSON value can be reviewed: a sharing agreement may withhold any field of a partner's
//!   document.
//! * The work for one document and the memory for one image are bounded.
//! * The order in which annotators submit their shapes changes neither the review nor the accepted
//!   shapes.
//! * A program's proposals change no review, and only an adjudication changes an adjudicated scan.
//! * [`annotate`] and [`adjudicate`] group shapes as the Python package `precinto.annotations`
//!   does.
//!
//! # What this crate must never depend on
//! Storage, network, clocks and randomness.
#![forbid(unsafe_code)]

mod adjudication;
mod catalogue;
mod edit;
mod findings;
mod labels;
mod matching;
mod photo;
mod practice;
mod preview;
mod proposals;
mod report;
mod review;
mod scores;
mod shape;

pub use adjudication::{Decision, Ruling, adjudicate};
pub use catalogue::{Catalogue, ScanCover, ScanFilter, ScanKey, ScanOrder, ScanOutline, ScanPage};
pub use edit::{Drawn, EditError, MAX_ANNOTATIONS, annotate};
pub use findings::{
    FindingState, FoundResult, MARK, NearbyResult, ScanCargo, ScanFinding, ScanResults, is_hs_code,
};
pub use labels::{
    LabelTable, LabelTableName, LabelTables, Labelling, PublishedLabels, ScanLabels, ScanTable,
};
pub use photo::{has_position, photo_format};
pub use preview::{
    MAX_FILE_BYTES, MAX_PIXELS, PreviewError, PreviewSize, WIDTHS, photo_preview, preview,
};
pub use proposals::propose;
pub use report::{
    AnnotatorAgreement, LabelCount, LibraryCount, LibraryReport, PartnerImages, UnsharedImages,
    threats,
};
pub use review::{ReviewState, ScanObject, ScanReview};
pub use scores::{ScanScore, ScanScores, StoredScore, images_key};
