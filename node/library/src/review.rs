//! The review of a scan: which annotations hold, and which objects are still open.
//!
//! The Python converters apply the same rule offline; `schemas/vectors/consensus.json` holds both to it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::matching::{Annotation, Matching, Object, entries};

/// Progress of a scan's annotation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ReviewState {
    /// The scan has no annotations.
    None,
    /// One annotator has worked on the scan, and no second person.
    Proposed,
    /// An object has neither a majority nor a decision.
    Contested,
    /// The annotators agree, or a second person has reviewed every annotation.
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
    /// Whether a majority, a reviewer or an adjudicator has decided what is there.
    pub settled: bool,
    /// Id of the annotation that holds; absent if nothing is there, or the object is not settled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consensus: Option<String>,
}

/// The comparison of a scan's annotations.
#[derive(Clone, PartialEq, Debug, Serialize, ToSchema)]
pub struct ScanReview {
    /// Progress of the annotation.
    pub state: ReviewState,
    /// Number of annotators, including those who drew nothing.
    pub annotators: usize,
    /// Mean overlap of the objects; absent without a second annotator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overlap: Option<f64>,
    /// Ids of the annotations that hold.
    pub consensus: Vec<String>,
    /// The annotated objects.
    pub objects: Vec<ScanObject>,
    /// Whether the scan has too many overlapping shapes to compare. Shapes that were not compared
    /// count as separate objects.
    pub truncated: bool,
}

impl ScanReview {
    /// Reviews a reference-data document.
    pub fn of(document: &Value) -> ScanReview {
        ScanReview::of_matching(document, &Matching::of(document))
    }

    pub(crate) fn of_matching(document: &Value, matching: &Matching<'_>) -> ScanReview {
        let stated: Option<BTreeSet<&str>> =
            document.get("consensus").map(|it| entries(it).filter_map(Value::as_str).collect());
        let (mut consensus, mut objects) = (Vec::new(), Vec::new());
        for object in &matching.objects {
            let members = matching.members(object);
            let holding = holding(matching, object, stated.as_ref())
                .filter(|it| it.iter().all(|annotation| annotation.is_whole()));
            let ids: Vec<String> = holding.iter().flatten().map(|it| it.id.into()).collect();
            objects.push(ScanObject {
                image: members[0].image.unwrap_or(0),
                annotations: members.iter().map(|it| it.id.into()).collect(),
                overlap: object.overlap,
                unanimous: object.unanimous,
                settled: holding.is_some(),
                consensus: ids.first().cloned(),
            });
            consensus.extend(ids);
        }
        let state = match objects.iter().all(|it| it.settled) {
            _ if objects.is_empty() => ReviewState::None,
            false if matching.annotators > 1 => ReviewState::Contested,
            false => ReviewState::Proposed,
            true if document.get("adjudication").is_some() => ReviewState::Adjudicated,
            true => ReviewState::Reviewed,
        };
        let Matching { annotators, truncated, .. } = *matching;
        ScanReview { state, annotators, overlap: matching.overlap(), consensus, objects, truncated }
    }
}

/// Returns the annotations that hold for an object, one for each label; `None` if the object is open.
/// The consensus that the record states comes first, then the reviews, then the majority.
fn holding<'m, 'a>(
    matching: &'m Matching<'a>,
    object: &Object,
    stated: Option<&BTreeSet<&str>>,
) -> Option<Vec<&'m Annotation<'a>>> {
    let mut members = matching.members(object);
    let most_saw_nothing = 2 * members.len() < matching.annotators;
    members.retain(|it| it.review != Some("rejected"));
    if members.is_empty() {
        return Some(members);
    }
    if let Some(stated) = stated {
        let mut labels = BTreeSet::new();
        members.retain(|it| stated.contains(it.id) && labels.insert(it.label));
        return (!members.is_empty() || most_saw_nothing).then_some(members);
    }
    members.retain(|it| it.review == Some("accepted"));
    if !members.is_empty() {
        let votes = |it: &Annotation<'_>| members.iter().filter(|o| o.label == it.label).count();
        return members.iter().find(|it| 2 * votes(it) > members.len()).map(|it| vec![*it]);
    }
    let majority = object.majority.map(|at| &matching.annotations[at]);
    match majority.filter(|it| matching.annotators > 1 && it.review != Some("rejected")) {
        Some(annotation) => Some(vec![annotation]),
        None => most_saw_nothing.then(Vec::new),
    }
}
