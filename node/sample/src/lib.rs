//! Synthetic data for demonstrations, tests and benchmarks: realistic AEOs, declarations, control
//! results and X-ray images. The data describes no real operator, container or person.
//!
//! # Mental model
//! A seed determines a *world*: countries, goods, operators and containers. [`Options`] select a
//! member and a period, and a [`Sample`] generates the data that this member enters in that period.
//! Each consignment has a ground truth and a declaration. Some declarations are selected for
//! control: mostly the most suspicious of several, and some at random. A control examines goods,
//! images or documents, and finds only what that kind of check can reveal. The control result has
//! the identifiers and the lines of its declaration. A sample thus has the properties that make
//! real control results hard to learn from: few findings (2 to 5 %), selection bias, false
//! suspicions, undetected irregularities, late entries, and findings that are corrected later.
//!
//! About a fifth of the declarations have 2 to 4 lines, each with other goods of the same exporter.
//! At most one line is misdeclared, at any position, and the finding and the ground truth name that
//! line. Hidden goods concern the whole consignment and name no line.
//!
//! # Planted patterns
//! Of 1,000 ordinary consignments, 12 are irregular, or 4 if an AEO is involved. A sample also
//! contains the patterns below. [`Sample::planted_patterns`] returns their details, such as the
//! identifiers of the exporters.
//!
//! * `cocaine-with-bananas`: one exporter in Ecuador, by way of Panama. Every member sees it, but
//!   seldom; 35 % are irregular.
//! * `cheap-smartphones`: from China, at half the usual price. Every member sees it; 50 % are
//!   undervalued.
//! * `solar-modules-of-another-origin`: from Viet Nam, only in the second half of the period. Every
//!   member sees it; 35 % were made in China.
//! * `innocent-coffee`: from Colombia, often suspected of drugs. Every member sees it; 1.2 % are
//!   irregular, which is the ordinary rate.
//! * `forged-shoes`: one exporter in China. Only Brazil sees it; 35 % are irregular.
//! * `pistols-with-car-parts`: one exporter in the United States. Only Chile sees it; 35 % are
//!   irregular.
//! * `wine-without-certificate`: from Spain. Only Peru sees it; 35 % are irregular.
//! * `cigarettes-with-boards`: one exporter in Paraguay. Only Uruguay sees it; 35 % are irregular.
//!
//! Each pattern covers 8 of 1,000 consignments at an affected member's border. Controls detect
//! three quarters of a pattern's irregularities. The exporters also trade other goods, which have
//! the ordinary rate.
//!
//! Each member also has repeat offenders in its own country, which [`Sample::repeat_offenders`]
//! lists. The rates below apply to any goods and any type of irregularity, unless the consignment
//! belongs to a pattern. The selection of controls does not target the offenders.
//!
//! | repeat offenders | share of the member's consignments | irregular |
//! |---|---|---|
//! | six importers | about 2 % together | 15 % |
//! | one declarant | about 6 % | 5 % |
//!
//! # Conveyances
//! [`Sample::with_conveyances`] adds plates for road freight, vessels and seal numbers for sea
//! freight, and a transport document and a firm's name for all modes. Every declaration has them.
//! A control result has those of its declaration only if its finding is serious, and so does the
//! scan that led to the result. The members share the trucks and the vessels. No value says
//! anything about the risk of a consignment.
//!
//! # The demo's operation
//! [`Sample::operation`] and [`Sample::arrivals`] continue a sample with two days on which 16 % of
//! the declarations come from exporters of the other members' patterns. Half of those are
//! irregular. These figures are chosen to show what pooling can do, and are no estimate.
//!
//! # Shapes
//! Plain samples are complete and uniform, but real data is not. [`Sample::with_shapes`] adds the
//! distortions (*shapes*) below. Their magnitudes are plausible assumptions, not measurements, and
//! must never be adjusted to suit a model. No shape changes which declarations are irregular.
//!
//! * `unequal-hit-rates`: Bolivia, Chile, Guatemala, Paraguay and Uruguay select no better than
//!   chance. Brazil, Colombia and Mexico get a tip-off for a third of their targeted controls,
//!   which tells them which of ten declarations are irregular. In a sample with ten declarations
//!   for each control, the hit rate is about 2 % in the first group and 8 % in the second; the
//!   other members keep their 4 %. Random controls stay random.
//! * `national-currencies`: Amounts are in the member's currency, at the fixed rates of
//!   [`Sample::exchange_rates`]. Every finding on value, origin, HS code or mass states the amount
//!   `recovered`: a fifth of the line's value, or a twentieth if the finding is minor. Plain
//!   samples state an amount only in corrections that confirm a major finding.
//! * `documentary-checks`: For a third of the goods, which the seed selects for all members, a
//!   check of documents replaces 80 % of the inspections and scans. Such a check finds no hidden
//!   goods.
//! * `absent-fields`: Importer, exporter, declarant, departure, place, origin, net mass, the
//!   amounts, and the last two digits of the HS code are each absent from 5 % of the declarations
//!   and from their results, independently of each other and of the ground truth.
//! * `late-entry`: Every result is entered at the start (UTC) of the day after the period ends.
//! * `details-with-findings`: Uruguay's results without a finding have no lines. Other members are
//!   not affected.
//!
//! # Invariants
//! * Within a release, the same options generate the same bytes on every machine. The crate uses no
//!   clock, no floats, and no library behaviour that may change.
//! * Every record is valid under its newest schema, check digits included.
//! * Memory does not grow with the sample.
//!
//! # What this crate must never depend on
//! Storage, network, clocks, and randomness other than its own seeded generator.
#![forbid(unsafe_code)]

mod calendar;
mod company;
mod consignment;
mod control;
mod declaration;
mod document;
mod irregularity;
mod offender;
mod operation;
mod pattern;
mod rng;
mod sample;
mod shape;
mod trade_document;
mod world;
mod write;
mod xray;

use std::{io, path::PathBuf};

use precinto_protocol::aeo::Date;

pub use company::Company;
pub use offender::RepeatOffender;
pub use pattern::PlantedPattern;
pub use sample::{Options, Sample};
pub use shape::Shape;
pub use trade_document::TradeDocument;
pub use write::{Manifest, write, write_demo, write_sample};
pub use xray::Scan;

/// An error in generating or writing a sample.
#[derive(Debug, thiserror::Error)]
pub enum SampleError {
    /// The member id does not start with the code of a supported country.
    #[error("no trade is known of the country of {0:?}: ids of members begin with it, as uy-dna")]
    UnknownMember(String),
    /// The period contains no day.
    #[error("no day is from {from} on and before {until}")]
    EmptyTime {
        /// The first day.
        from: Date,
        /// The day after the last day of the period.
        until: Date,
    },
    /// There are fewer declarations than controls. Each control needs its own declaration.
    #[error("there are fewer declarations than control results")]
    TooFewDeclarations,
    /// The output directory is not empty.
    #[error("{} is not empty", .0.display())]
    NotEmpty(PathBuf),
    /// A file operation failed.
    #[error("{}: {error}", .folder.display())]
    Files {
        /// The output directory.
        folder: PathBuf,
        /// The I/O error.
        error: io::Error,
    },
}

impl SampleError {
    /// The stable code of this error.
    pub fn code(&self) -> &'static str {
        match self {
            SampleError::UnknownMember(_) => "unknown-member",
            SampleError::EmptyTime { .. } => "empty-time",
            SampleError::TooFewDeclarations => "too-few-declarations",
            SampleError::NotEmpty(_) => "not-empty",
            SampleError::Files { .. } => "files",
        }
    }
}
