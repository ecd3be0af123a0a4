//! Plans the scans of the demo network: each review state and each kind of image occurs at every
//! member.

use super::cargo::{BRICKS, CARTONS, Object, PISTOL};

/// The annotation state of a scan. If the annotators disagree, they do so about the hidden object,
/// or about the first pallet if there is none.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Review {
    Unannotated,
    /// One annotator, not reviewed.
    Proposed,
    /// One annotator, reviewed by a second person.
    Accepted,
    /// Two annotators drew the same objects with slightly different boxes.
    Agreed,
    /// The second annotator gave one object another label.
    Mislabelled,
    /// The second annotator missed one object.
    Missed,
    /// Like `Mislabelled`, but a third person then ruled that the first annotator was right.
    Adjudicated,
}

/// A special feature of a scan. An ordinary scan has one 8-bit view, annotated with boxes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Feature {
    Polygon,
    TwoViews,
    SixteenBits,
}

/// Content of one demo scan.
#[derive(Clone, Copy)]
pub(crate) struct Plan {
    /// The object that is hidden in the cargo, if any.
    pub(crate) object: Option<&'static Object>,
    pub(crate) review: Review,
    pub(crate) feature: Option<Feature>,
    pub(crate) scanner: &'static str,
}

/// Returns the plan of a scan, by the member's country code and the scan's index. The plans repeat
/// after 24 scans.
pub(crate) fn plan(country: &str, index: u64) -> Plan {
    let [common, occasional, rare] = match country {
        "UY" => [CARTONS, PISTOL, BRICKS],
        "CL" => [PISTOL, BRICKS, CARTONS],
        _ => [BRICKS, PISTOL, CARTONS],
    };
    // The number in the scan's reference.
    let number = index % 24 + 1;
    // The guided tour of the demo uses Uruguay's first pistol scan, which must be number 5 and have
    // one annotator.
    let object = match number {
        4 | 9 | 10 | 15 | 17 | 19 | 23 => Some(common),
        5 | 7 | 16 | 24 => Some(occasional),
        8 => Some(rare),
        _ => None,
    };
    let review = match number {
        2 | 13 | 19 => Review::Agreed,
        5 | 11 => Review::Proposed,
        9 => Review::Adjudicated,
        16 => Review::Mislabelled,
        17 | 18 => Review::Missed,
        22..=24 => Review::Unannotated,
        _ => Review::Accepted,
    };
    let feature = match number {
        7 => Some(Feature::Polygon),
        10 => Some(Feature::TwoViews),
        15 => Some(Feature::SixteenBits),
        _ => None,
    };
    let scanner = if index % 3 == 2 { "sample mobile" } else { "sample portal" };
    Plan { object, review, feature, scanner }
}
