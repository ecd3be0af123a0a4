//! Builds a new version of a scan that includes one annotator's *answer*: the shapes that the
//! annotator drew, which may be none.
//!
//! The functions check only what they need. The caller validates the result as a record.
//!
//! Here, *agreement* measures how closely the annotators' shapes overlap, and the *consensus* lists
//! the annotations on which the majority or an adjudicator has settled.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::{
    labels::LabelTableName,
    matching::{Matching, authors, entries, stated_annotator_count},
    proposals::edit_answers,
    shape::Shape,
};

/// Maximum number of annotations in one record, as set by its schema.
pub const MAX_ANNOTATIONS: usize = 5_000;

/// A labelled shape.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = DrawnAnnotation)]
pub struct Drawn {
    /// Index of the image in the record.
    pub image: u32,
    /// Label from the record's taxonomy.
    #[schema(example = "weapon.pistol")]
    pub label: String,
    /// A box or a polygon, as in a record (schemas/records/reference-data/1.json).
    #[schema(value_type = Object)]
    pub shape: Value,
    /// A program's confidence in its proposal, as a decimal number from 0 to 1.
    #[schema(example = "0.87")]
    pub confidence: Option<String>,
}

/// The reason why a scan cannot be changed as requested.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// The record holds spectra instead of images.
    #[error("the record has no images")]
    NoImages,
    /// Neither the record nor the request names a table of labels.
    #[error("taxonomy: is required, because the record names no table of labels")]
    NoTaxonomy,
    /// The record would exceed [`MAX_ANNOTATIONS`].
    #[error("annotations: a record can have at most {MAX_ANNOTATIONS} annotations")]
    TooMany,
    /// The comparison exceeded its budget.
    #[error("annotations: too many shapes overlap to compare them; use fewer shapes or corners")]
    TooComplex,
    /// Every object is unanimous.
    #[error("the annotators do not disagree: there is nothing to adjudicate")]
    NothingToDecide,
    /// The decision names an annotation that does not belong to a disputed object.
    #[error("{0:?} is not the id of an annotation on which the annotators disagree")]
    NotDisputed(String),
    /// The decision on an object is missing or contradictory.
    #[error("accept exactly one of these annotations, or reject them: {0}")]
    Undecided(String),
    /// The adjudicator is a party to the disagreement.
    #[error("you are the author of annotation {0}: a different person must adjudicate")]
    OwnAnnotation(String),
    /// Fewer than two people have answered, apart from the adjudicator.
    #[error("an adjudicator is a third person: two other people must annotate the scan first")]
    NoThirdPerson,
    /// Choosing among the annotators' shapes would discard the shapes that an earlier adjudicator
    /// drew.
    #[error("an adjudicator has drawn the final shapes: send new ones as `annotations`")]
    HasFinalShapes,
    /// Only a new adjudication changes the shapes of an adjudicated scan.
    #[error("the scan is adjudicated and takes no further answers: adjudicate it again instead")]
    Adjudicated,
    /// A person's shape has a confidence, which suggests that a program drew it.
    #[error("annotations: only a program's proposal has a confidence: name the program in `tool`")]
    ConfidenceOfPerson,
}

/// Replaces the answer of `author`, and recomputes agreement, reviews and consensus. An empty
/// `drawn` means that the author saw no object. If the answer is unchanged, only the table of
/// labels is updated.
///
/// # Errors
/// If the scan is adjudicated or has no images, the taxonomy is missing, or a limit is exceeded.
pub fn annotate(
    source: &Value,
    author: &str,
    taxonomy: Option<&LabelTableName>,
    drawn: &[Drawn],
) -> Result<Value, EditError> {
    edit_answers(source, |answered| with_answer(answered, author, taxonomy, drawn))
}

fn with_answer(
    source: &Value,
    author: &str,
    taxonomy: Option<&LabelTableName>,
    drawn: &[Drawn],
) -> Result<Value, EditError> {
    let mut document = with_taxonomy(source, taxonomy, drawn)?;
    let old_annotations = Vec::from_iter(entries(&source["annotations"]));
    let annotations = replace_annotations_of_author(&old_annotations, author, drawn, "a")?;
    let mut annotators = authors(source);
    let is_new_annotator = annotators.insert(author) && source["adjudication"]["by"] != author;
    if !is_new_annotator && annotations.iter().eq(old_annotations.iter().copied()) {
        return Ok(document);
    }
    if source.get("adjudication").is_some() {
        return Err(EditError::Adjudicated);
    }
    // A new author does not always raise the record's count of annotators. A record without an
    // `answers` list counts the annotators who drew nothing, but does not name them. The author
    // might therefore be counted already.
    let count = annotators.len().max(stated_annotator_count(source));
    set_answers(&mut document, annotations, &annotators, count)?;
    Ok(document)
}

/// Returns a copy of a scan. If `taxonomy` is specified, it becomes the copy's table of labels.
pub(crate) fn with_taxonomy(
    source: &Value,
    taxonomy: Option<&LabelTableName>,
    drawn: &[Drawn],
) -> Result<Value, EditError> {
    source.get("images").ok_or(EditError::NoImages)?;
    let mut document = source.clone();
    if let Some(taxonomy) = taxonomy {
        document["taxonomy"] = json!(taxonomy);
    }
    if document.get("taxonomy").is_none() && !drawn.is_empty() {
        return Err(EditError::NoTaxonomy);
    }
    Ok(document)
}

/// Returns all annotations, with those of `author` replaced by `drawn`. An unchanged annotation
/// keeps its position, id, method and confidence. The id of a new annotation begins with `prefix`.
pub(crate) fn replace_annotations_of_author(
    old_annotations: &[&Value],
    author: &str,
    drawn: &[Drawn],
    prefix: &'static str,
) -> Result<Vec<Value>, EditError> {
    if old_annotations.iter().filter(|it| it["author"] != author).count() + drawn.len()
        > MAX_ANNOTATIONS
    {
        return Err(EditError::TooMany);
    }
    if drawn.iter().any(|it| it.confidence.is_some()) {
        return Err(EditError::ConfidenceOfPerson);
    }
    let mut new_shapes: Vec<&Drawn> = drawn.iter().collect();
    // If the author drew an old shape again, the old annotation stays, and the shape is removed
    // from `new_shapes`.
    let mut is_kept = |old: &Value| {
        let is_same = |drawing: &&Drawn| {
            old["image"] == drawing.image
                && old["label"] == drawing.label
                && old["shape"] == drawing.shape
        };
        old["author"] != author
            || new_shapes.iter().position(is_same).map(|index| new_shapes.remove(index)).is_some()
    };
    let mut annotations: Vec<Value> =
        old_annotations.iter().copied().filter(|it| is_kept(it)).cloned().collect();
    let ids = unused_ids(old_annotations, prefix);
    annotations.extend(new_shapes.into_iter().zip(ids).map(|(drawing, id)| {
        json!({
            "id": id, "image": drawing.image, "label": drawing.label, "shape": drawing.shape,
            "author": author, "method": "person", "review": "proposed",
        })
    }));
    Ok(annotations)
}

/// Returns unused annotation ids, each consisting of `prefix` and a number.
fn unused_ids(
    annotations: &[&Value],
    prefix: &'static str,
) -> impl Iterator<Item = String> + use<> {
    let used = annotations.iter().filter_map(|it| it["id"].as_str());
    let used = BTreeSet::from_iter(used.map(str::to_owned));
    (1..).map(move |it: u32| format!("{prefix}{it}")).filter(move |it| !used.contains(it))
}

/// Stores the answers of `count` annotators, recomputes their agreement and consensus, and removes
/// any adjudication.
pub(crate) fn set_answers(
    document: &mut Value,
    mut annotations: Vec<Value>,
    annotators: &BTreeSet<&str>,
    count: usize,
) -> Result<(), EditError> {
    let fields = document.as_object_mut().ok_or(EditError::NoImages)?;
    for name in ["annotations", "answers", "agreement", "consensus", "adjudication"] {
        fields.remove(name);
    }
    let authors_with_shapes =
        BTreeSet::from_iter(annotations.iter().filter_map(|it| it["author"].as_str()));
    let mut needs_answers_list = annotators.iter().any(|it| !authors_with_shapes.contains(it));
    if count > 1 {
        sort(&mut annotations);
    }
    if !annotations.is_empty() {
        document["annotations"] = annotations.into();
        needs_answers_list |= count > 1 && add_agreement_and_consensus(document, count)?;
    }
    // Add the `answers` list only if an annotator drew nothing, or if only a minority drew some
    // object. Without the list, the record fits an older schema, so nodes of earlier releases can
    // receive it.
    if needs_answers_list {
        let answer = |author| json!({ "author": author, "review": "proposed" });
        document["answers"] = annotators.iter().map(answer).collect();
    }
    Ok(())
}

/// Sorts annotations by their content. [`Matching`] breaks ties by position in this list, so the
/// order must not depend on who answered first.
fn sort(annotations: &mut [Value]) {
    annotations.sort_by_cached_key(|annotation| {
        let left = Shape::read(&annotation["shape"]).map(|shape| shape.left() as u64);
        let texts = ["shape", "label", "author"].map(|name| annotation[name].to_string());
        (annotation["image"].as_u64(), left, texts)
    });
}

/// Adds the agreement and the consensus of several annotators, and accepts the unanimous objects.
/// Returns whether any object was drawn by only a minority of them.
fn add_agreement_and_consensus(
    document: &mut Value,
    annotator_count: usize,
) -> Result<bool, EditError> {
    document["agreement"] = json!({ "measure": "mean-iou", "annotators": annotator_count });
    let source = document.clone();
    let matching = group_into_objects(&source)?;
    let overlap = format!("{:.4}", matching.overlap().unwrap_or(0.0));
    document["agreement"]["value"] = overlap.trim_end_matches('0').trim_end_matches('.').into();
    let majority = matching.objects.iter().filter_map(|it| it.majority);
    document["consensus"] = majority.map(|index| matching.annotations[index].id).collect();
    for object in &matching.objects {
        let review = if object.unanimous { "accepted" } else { "proposed" };
        object
            .annotation_indexes
            .iter()
            .for_each(|index| document["annotations"][index]["review"] = review.into());
    }
    Ok(matching.objects.iter().any(|it| matching.is_drawn_by_minority(it)))
}

/// Groups a document's annotations into objects. Fails if too many shapes overlap to compare them.
pub(crate) fn group_into_objects(document: &Value) -> Result<Matching<'_>, EditError> {
    Some(Matching::of(document)).filter(|it| !it.truncated).ok_or(EditError::TooComplex)
}
