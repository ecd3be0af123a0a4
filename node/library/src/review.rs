//! The review of a scan: which annotations form the consensus, and which objects are still
//! undecided.
//!
//! The Python converters apply the same rule offline. Both are tested against
//! `schemas/vectors/consensus.json`.

use std::collections::BTreeSet;

use precinto_protocol::records::{self, ReferenceFacts};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::{
    matching::{Annotation, Matching, Object, authors, entries},
    proposals::{Split, split},
};

/// The values of `goods.confirmed` which say that the content of the cargo is known.
const CONFIRMATION_METHODS: [&str; 3] = ["opened", "laboratory", "arranged"];

/// Progress of a scan's annotation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ReviewState {
    /// Nobody has examined the scan.
    None,
    /// One person has annotated the scan, and nobody has reviewed it.
    Proposed,
    /// An object has no majority, and awaits an adjudicator.
    Contested,
    /// The annotators agree (possibly that the scan shows no object), or a second person has
    /// reviewed every annotation.
    Reviewed,
    /// An adjudicator has decided the disagreements.
    Adjudicated,
}

impl ReviewState {
    /// Returns the name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            ReviewState::None => "none",
            ReviewState::Proposed => "proposed",
            ReviewState::Contested => "contested",
            ReviewState::Reviewed => "reviewed",
            ReviewState::Adjudicated => "adjudicated",
        }
    }
}

/// The annotations of one object: shapes of different annotators with an IoU of at least 0.5.
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
pub struct ScanObject {
    /// Index of the image in the record.
    pub image: u64,
    /// Ids of the annotations.
    pub annotations: Vec<String>,
    /// Mean IoU over all pairs of annotators; a pair counts 0 if one of them drew nothing.
    pub overlap: f64,
    /// Whether all annotators gave the same label. Always true with one annotator.
    pub unanimous: bool,
    /// Whether a majority, a reviewer or an adjudicator has decided on the object.
    pub settled: bool,
    /// Id of the accepted annotation; absent if the object was rejected or is not settled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consensus: Option<String>,
}

/// The comparison of a scan's annotations.
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
pub struct ScanReview {
    /// Progress of the annotation.
    pub state: ReviewState,
    /// Number of annotators, including those who drew nothing. The adjudicator is not among them.
    pub annotators: usize,
    /// Pseudonyms of the annotators, as listed in the record.
    pub authors: Vec<String>,
    /// Whether the scan is known to show no threat. This is true if `goods.irregularities` is an
    /// empty list; a scan with an accepted or unsettled object also needs `goods.confirmed`. If the
    /// record has no such list, the scan is clean only if a completed review found no object.
    /// A scan with an open finding is never clean.
    pub clean: bool,
    /// Whether a control of the cargo found something that images can show, and no person has
    /// linked or dismissed that result.
    pub open_finding: bool,
    /// Ids of the annotations that a program has proposed. They belong to no object.
    pub proposals: Vec<String>,
    /// Mean overlap of the objects; absent without a second annotator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlap: Option<f64>,
    /// Ids of the accepted annotations.
    pub consensus: Vec<String>,
    /// The annotated objects.
    pub objects: Vec<ScanObject>,
    /// Whether the scan has too many overlapping shapes to compare. Shapes that were not compared
    /// count as separate objects.
    pub truncated: bool,
}

impl ScanReview {
    /// Reviews a whole reference-data document, without regard to control results.
    pub fn of(document: &Value) -> ScanReview {
        let parts = split(document);
        ScanReview::from_matching(&parts, &Matching::of(&parts.answered), None)
    }

    /// Reviews a partner's copy, which lacks the `withheld` fields. `facts` are the record's public
    /// facts on the ledger. They show whether the original has annotations or irregularities.
    pub fn from_partial_copy(
        document: &Value,
        facts: &ReferenceFacts,
        withheld: &[String],
    ) -> ScanReview {
        let parts = split(document);
        let matching = Matching::from_partial_copy(&parts.answered, withheld);
        ScanReview::from_matching(&parts, &matching, Some(facts))
    }

    /// Applies the outcome of the [join](crate::ScanCargo::join) with the control results.
    #[must_use]
    pub fn with_open_finding(self, open_finding: bool) -> ScanReview {
        ScanReview { open_finding, clean: self.clean && !open_finding, ..self }
    }

    pub(crate) fn from_matching(
        Split { answered: document, proposals }: &Split<'_>,
        matching: &Matching<'_>,
        facts: Option<&ReferenceFacts>,
    ) -> ScanReview {
        let stated_consensus: Option<BTreeSet<&str>> =
            document.get("consensus").map(|it| entries(it).filter_map(Value::as_str).collect());
        let mut consensus = Vec::new();
        let mut objects = Vec::new();
        for object in &matching.objects {
            let annotations = matching.annotations_of(object);
            let accepted_annotations =
                accepted_annotations(matching, object, stated_consensus.as_ref())
                    .filter(|accepted| accepted.iter().all(|annotation| annotation.is_complete()));
            let ids: Vec<String> =
                accepted_annotations.iter().flatten().map(|it| it.id.into()).collect();
            objects.push(ScanObject {
                image: annotations[0].image.unwrap_or(0),
                annotations: annotations.iter().map(|it| it.id.into()).collect(),
                overlap: object.overlap,
                unanimous: object.unanimous,
                settled: accepted_annotations.is_some(),
                consensus: ids.first().cloned(),
            });
            consensus.extend(ids);
        }
        let annotations_withheld = objects.is_empty()
            && proposals.is_empty()
            && facts.is_some_and(|it| it.annotation != records::Annotation::None);
        let state = match objects.iter().all(|it| it.settled) {
            _ if annotations_withheld => ReviewState::None,
            _ if objects.is_empty() => state_without_objects(document),
            false if matching.annotator_count > 1 => ReviewState::Contested,
            false => ReviewState::Proposed,
            true if document.get("adjudication").is_some() => ReviewState::Adjudicated,
            true => ReviewState::Reviewed,
        };
        let may_have_objects =
            annotations_withheld || objects.iter().any(|it| it.consensus.is_some() || !it.settled);
        let clean = facts.is_none_or(|it| it.categories.is_empty())
            && is_clean(&document["goods"], state, may_have_objects);
        ScanReview {
            state,
            annotators: matching.annotator_count,
            authors: authors(document).into_iter().map(str::to_owned).collect(),
            clean,
            open_finding: false,
            proposals: proposals.iter().filter_map(|it| Some(it["id"].as_str()?.into())).collect(),
            overlap: matching.overlap(),
            consensus,
            objects,
            truncated: matching.truncated,
        }
    }
}

/// Returns the state of a scan on which nobody drew a shape.
fn state_without_objects(document: &Value) -> ReviewState {
    match Vec::from_iter(entries(&document["answers"]))[..] {
        [] => ReviewState::None,
        [only] if only["review"] != "accepted" => ReviewState::Proposed,
        _ => ReviewState::Reviewed,
    }
}

/// Decides [`ScanReview::clean`]. An annotated object may be a pistol or a harmless pallet, so its
/// presence proves nothing.
fn is_clean(goods: &Value, state: ReviewState, may_have_objects: bool) -> bool {
    let is_decided = matches!(state, ReviewState::Reviewed | ReviewState::Adjudicated);
    let is_confirmed = CONFIRMATION_METHODS.iter().any(|it| goods["confirmed"] == *it);
    match goods["irregularities"].as_array() {
        Some(irregularities) => irregularities.is_empty() && (is_confirmed || !may_have_objects),
        None => is_decided && !may_have_objects,
    }
}

/// Returns the accepted annotations of an object, one for each label; `None` if the object is
/// undecided. The record's stated consensus takes precedence, then the reviews, then the majority.
/// An empty list means that the object was rejected.
fn accepted_annotations<'m, 'a>(
    matching: &'m Matching<'a>,
    object: &Object,
    stated_consensus: Option<&BTreeSet<&str>>,
) -> Option<Vec<&'m Annotation<'a>>> {
    let mut candidates = matching.annotations_of(object);
    // If only a minority drew the object, a record without an `answers` list discards it. In a
    // record with that list, the object stays undecided until an adjudicator rules.
    let is_outvoted = !matching.has_answers && matching.is_drawn_by_minority(object);
    candidates.retain(|it| it.review != Some("rejected"));
    if candidates.is_empty() {
        return Some(candidates);
    }
    if let Some(stated_consensus) = stated_consensus {
        let mut labels = BTreeSet::new();
        candidates.retain(|annotation| {
            stated_consensus.contains(annotation.id) && labels.insert(annotation.label)
        });
        return (!candidates.is_empty() || is_outvoted).then_some(candidates);
    }
    candidates.retain(|it| it.review == Some("accepted"));
    if !candidates.is_empty() {
        let votes = |annotation: &Annotation<'_>| {
            candidates.iter().filter(|other| other.label == annotation.label).count()
        };
        return candidates.iter().find(|it| 2 * votes(it) > candidates.len()).map(|it| vec![*it]);
    }
    let majority = object.majority.map(|index| &matching.annotations[index]);
    match majority.filter(|it| matching.annotator_count > 1 && it.review != Some("rejected")) {
        Some(annotation) => Some(vec![annotation]),
        None => is_outvoted.then(Vec::new),
    }
}
