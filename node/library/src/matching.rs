//! Grouping of the annotators' shapes into objects.
//!
//! Each annotator's shape is one *vote* for its label. An adjudicator's shapes are *final*, and are
//! not votes.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::shape::{Budget, Shape};

/// Minimum intersection over union (IoU) at which two shapes mark the same object: 0.5, minus a
/// margin for rounding.
const MIN_IOU: f64 = 0.5 - 1e-9;

/// The work budget for one document: enough for 5,000 boxes, or for several hundred pairs of
/// polygons with 100 corners.
const MAX_STEPS: usize = 100_000_000;

/// Steps charged to the budget for each matching pair of shapes. This limits the memory that the
/// pairs use.
const STEPS_PER_MATCH: usize = 500;

/// The id prefix of an adjudicator's shapes.
pub(crate) const FINAL_PREFIX: &str = "final:";

/// An annotation of a document. A sharing agreement may have withheld any of its fields.
pub(crate) struct Annotation<'a> {
    pub(crate) id: &'a str,
    pub(crate) image: Option<u64>,
    pub(crate) label: Option<&'a str>,
    pub(crate) author: Option<&'a str>,
    pub(crate) review: Option<&'a str>,
    /// Whether the adjudicator drew the shape. Such a shape does not count as a vote.
    pub(crate) is_final: bool,
    shape: Option<Shape>,
}

impl Annotation<'_> {
    /// Whether the annotation has all the fields that training needs.
    pub(crate) fn is_complete(&self) -> bool {
        !self.id.is_empty() && self.image.is_some() && self.label.is_some() && self.shape.is_some()
    }
}

/// The annotations of one object, at most one by each annotator.
pub(crate) struct Object {
    /// Indexes into [`Matching::annotations`], ascending.
    pub(crate) annotation_indexes: Vec<usize>,
    /// Mean IoU over all pairs of annotators; a pair counts 0 if one of them drew nothing.
    pub(crate) overlap: f64,
    /// Whether all annotators gave the same label.
    pub(crate) unanimous: bool,
    /// Whether any annotator drew the object, and not the adjudicator alone.
    pub(crate) has_votes: bool,
    /// The annotation that represents the majority: it has the majority's label, and the best
    /// overlap with the other annotations. `None` if no label has a majority.
    pub(crate) majority: Option<usize>,
}

/// The annotations of a document, grouped into objects.
pub(crate) struct Matching<'a> {
    pub(crate) annotations: Vec<Annotation<'a>>,
    /// Number of annotators, including those who drew nothing.
    pub(crate) annotator_count: usize,
    /// Whether the document lists its annotators in `answers`. Without that list, an object that
    /// only a minority drew is discarded automatically. With the list, only an adjudicator can
    /// discard such an object.
    pub(crate) has_answers: bool,
    pub(crate) objects: Vec<Object>,
    /// Whether the work budget ran out before all pairs were compared.
    pub(crate) truncated: bool,
}

/// The IoU of each matching pair of annotations, the lower index first.
type Matches = BTreeMap<(usize, usize), f64>;

impl<'a> Matching<'a> {
    pub(crate) fn of(document: &'a Value) -> Matching<'a> {
        let annotations: Vec<Annotation<'a>> = entries(&document["annotations"])
            .map(|entry| Annotation {
                id: entry["id"].as_str().unwrap_or_default(),
                image: entry["image"].as_u64(),
                label: entry["label"].as_str(),
                author: entry["author"].as_str(),
                review: entry["review"].as_str(),
                is_final: is_final(document, entry),
                shape: Shape::read(&entry["shape"]),
            })
            .collect();
        let votes = annotations.iter().filter(|it| !it.is_final);
        let authors: BTreeSet<_> = votes.map(|it| it.author).collect();
        let answer_count = entries(&document["answers"]).count();
        let annotators = authors.len().max(answer_count).max(stated_annotator_count(document));
        let mut matches = Matches::new();
        let truncated = annotators > 1 && find_matching_pairs(&annotations, &mut matches).is_none();
        let object = |members| build_object(members, &annotations, annotators, &matches);
        let objects = group(annotations.len(), &matches).map(object).collect();
        Matching {
            annotations,
            annotator_count: annotators,
            has_answers: answer_count > 0,
            objects,
            truncated,
        }
    }

    /// Groups the annotations of a partner's copy, which lacks the `withheld` fields. If `answers`
    /// is withheld, the original is assumed to have that list.
    pub(crate) fn from_partial_copy(document: &'a Value, withheld: &[String]) -> Matching<'a> {
        let mut matching = Matching::of(document);
        matching.has_answers |= withheld.iter().any(|it| it.starts_with("/answers"));
        matching
    }

    /// Returns the objects that annotators drew. Returns nothing if there is only one annotator.
    pub(crate) fn compared_objects(&self) -> impl Iterator<Item = &Object> {
        self.objects.iter().filter(|it| it.has_votes && self.annotator_count > 1)
    }

    /// Returns the mean overlap of the compared objects; `None` if there is none.
    pub(crate) fn overlap(&self) -> Option<f64> {
        let sum: f64 = self.compared_objects().map(|it| it.overlap).sum();
        let count = self.compared_objects().count();
        (count > 0).then(|| sum / count as f64)
    }

    /// Whether fewer than half of the annotators drew an object.
    pub(crate) fn is_drawn_by_minority(&self, object: &Object) -> bool {
        let votes =
            object.annotation_indexes.iter().filter(|index| !self.annotations[**index].is_final);
        2 * votes.count() < self.annotator_count
    }

    /// Returns the annotations of an object.
    pub(crate) fn annotations_of(&self, object: &Object) -> Vec<&Annotation<'a>> {
        object.annotation_indexes.iter().map(|index| &self.annotations[*index]).collect()
    }
}

/// Returns the entries of a JSON array, and nothing for other values.
pub(crate) fn entries(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Whether an annotation is a shape of the document's adjudicator.
pub(crate) fn is_final(document: &Value, annotation: &Value) -> bool {
    let Some(adjudication) = document.get("adjudication") else { return false };
    let adjudicator_and_author = adjudication["by"].as_str().zip(annotation["author"].as_str());
    annotation["id"].as_str().is_some_and(|it| it.starts_with(FINAL_PREFIX))
        && adjudicator_and_author.is_none_or(|(adjudicator, author)| adjudicator == author)
}

/// Returns the annotators that a document names, without its adjudicator.
pub(crate) fn authors(document: &Value) -> BTreeSet<&str> {
    let votes = entries(&document["annotations"]).filter(|it| !is_final(document, it));
    votes.chain(entries(&document["answers"])).filter_map(|it| it["author"].as_str()).collect()
}

/// Returns the number of annotators that a document states, or 0.
pub(crate) fn stated_annotator_count(document: &Value) -> usize {
    document["agreement"]["annotators"].as_u64().map_or(0, |it| it.min(100) as usize)
}

/// Finds the matching pairs. Returns `None` if the work budget runs out.
fn find_matching_pairs(annotations: &[Annotation<'_>], matches: &mut Matches) -> Option<()> {
    let mut budget = Budget(MAX_STEPS);
    for (second, b) in annotations.iter().enumerate() {
        budget.spend(second)?;
        for (first, a) in annotations[..second].iter().enumerate() {
            if a.image == b.image
                && (a.author != b.author || a.author.is_none())
                && let Some((one, other)) = a.shape.as_ref().zip(b.shape.as_ref())
            {
                let overlap = one.iou(other, &mut budget)?;
                if overlap >= MIN_IOU {
                    budget.spend(STEPS_PER_MATCH)?;
                    matches.insert((first, second), overlap);
                }
            }
        }
    }
    Some(())
}

/// Groups the indexes of `count` annotations, one group for each object. Takes the matching pairs
/// in order of falling overlap, and merges the two groups of a pair if every annotation of one
/// group matches every annotation of the other.
fn group(count: usize, matches: &Matches) -> impl Iterator<Item = Vec<usize>> + use<> {
    let mut groups: Vec<Vec<usize>> = (0..count).map(|it| vec![it]).collect();
    let mut group_of: Vec<usize> = (0..count).collect();
    let mut best_first: Vec<_> = matches.iter().collect();
    best_first.sort_by(|(_, a_overlap), (_, b_overlap)| b_overlap.total_cmp(a_overlap));
    for (&(a, b), _) in best_first {
        let target = group_of[a].min(group_of[b]);
        let source = group_of[a].max(group_of[b]);
        let matches_whole_source =
            |a: &usize| groups[source].iter().all(|b| overlap(matches, *a, *b).is_some());
        if target != source && groups[target].iter().all(matches_whole_source) {
            let moved = std::mem::take(&mut groups[source]);
            moved.iter().for_each(|it| group_of[*it] = target);
            groups[target].extend(moved);
            groups[target].sort_unstable();
        }
    }
    groups.into_iter().filter(|it| !it.is_empty())
}

fn overlap(matches: &Matches, a: usize, b: usize) -> Option<f64> {
    matches.get(&(a.min(b), a.max(b))).copied()
}

/// Computes the overlap and the majority of one group. `members` are indexes into `annotations`.
fn build_object(
    members: Vec<usize>,
    annotations: &[Annotation<'_>],
    annotator_count: usize,
    matches: &Matches,
) -> Object {
    let vote_indexes =
        Vec::from_iter(members.iter().copied().filter(|index| !annotations[*index].is_final));
    // Use `fold`, because an empty `sum` of floats is -0, which is not a valid overlap in a record.
    let total_overlap = |a: &usize| {
        vote_indexes.iter().filter_map(|b| overlap(matches, *a, *b)).fold(0.0, |sum, it| sum + it)
    };
    let vote_count = |a: &usize| {
        vote_indexes.iter().filter(|b| annotations[**b].label == annotations[*a].label).count()
    };
    let ordered_pairs = annotator_count * annotator_count.saturating_sub(1);
    let majority_votes = vote_indexes.iter().filter(|it| 2 * vote_count(it) > annotator_count);
    Object {
        overlap: match ordered_pairs {
            0 => 1.0,
            pairs => (vote_indexes.iter().map(total_overlap).sum::<f64>() / pairs as f64).min(1.0),
        },
        unanimous: vote_indexes.first().is_some_and(|it| vote_count(it) >= annotator_count),
        has_votes: !vote_indexes.is_empty(),
        // Use `min_by` in reverse order, so that the first annotation wins a tie.
        majority: majority_votes
            .min_by(|a, b| total_overlap(b).total_cmp(&total_overlap(a)))
            .copied(),
        annotation_indexes: members,
    }
}
