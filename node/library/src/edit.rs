//! New versions of a scan: one annotator's shapes, or an adjudicator's decision.
//!
//! The functions check only what they need. The caller validates the result as a record.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use crate::matching::{Matching, entries, stated_annotators};

/// Annotations of one record, as its schema limits them.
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
}

/// A version of a published table of labels.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LabelTableName {
    /// Name of the table.
    #[schema(example = "cargo-labels")]
    pub table: String,
    /// Label of the version.
    #[schema(example = "2026-1")]
    pub version: String,
}

/// An adjudicator's decision on every object that is not unanimous.
#[derive(Clone, Copy, Debug)]
pub struct Decision<'a> {
    /// Pseudonym of the adjudicator.
    pub by: &'a str,
    /// Role of the adjudicator.
    pub role: &'a str,
    /// Time of the decision (RFC 3339).
    pub decided: &'a str,
    /// Ids of the annotations that hold.
    pub accept: &'a [String],
    /// Ids of annotations at whose place there is nothing.
    pub reject: &'a [String],
    /// Reason for the decision.
    pub reason: Option<&'a str>,
}

/// The reason why a scan cannot be changed as requested.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// The record has spectra.
    #[error("the record has no images")]
    NoImages,
    /// Neither the record nor the request names a table of labels.
    #[error("taxonomy: is required, because the record names no table of labels")]
    NoTaxonomy,
    /// The request names another table than the record.
    #[error("taxonomy: differs from the table of labels that the record names")]
    OtherTaxonomy,
    /// The record would exceed [`MAX_ANNOTATIONS`].
    #[error("annotations: a record can have at most {MAX_ANNOTATIONS} annotations")]
    TooMany,
    /// The comparison exceeded its budget.
    #[error("annotations: too many shapes overlap to compare them; use fewer shapes or corners")]
    TooComplex,
    /// Every object is unanimous.
    #[error("the annotators do not disagree: there is nothing to adjudicate")]
    NothingToDecide,
    /// The decision names an annotation of no disputed object.
    #[error("{0:?} is not the id of an annotation on which the annotators disagree")]
    NotDisputed(String),
    /// The decision on an object is missing or contradictory.
    #[error("accept exactly one of these annotations, or reject them: {0}")]
    Undecided(String),
    /// The adjudicator is a party to the disagreement.
    #[error("you are the author of annotation {0}: a different person must adjudicate")]
    OwnAnnotation(String),
}

/// Replaces the annotations of `author`, and computes agreement, reviews and consensus again. An
/// adjudication no longer applies, and is removed. Unchanged shapes leave the document as it is.
///
/// # Errors
/// If the record has no images, the taxonomy is missing or differs, or a limit is exceeded.
pub fn annotate(
    document: &Value,
    author: &str,
    taxonomy: Option<&LabelTableName>,
    drawn: &[Drawn],
) -> Result<Value, EditError> {
    let fields = document.as_object().filter(|it| it.contains_key("images"));
    let mut fields = fields.ok_or(EditError::NoImages)?.clone();
    match (fields.get("taxonomy"), taxonomy.map(|it| json!(it))) {
        (Some(present), Some(named)) if *present != named => return Err(EditError::OtherTaxonomy),
        (None, Some(named)) => drop(fields.insert("taxonomy".into(), named)),
        (None, None) if !drawn.is_empty() => return Err(EditError::NoTaxonomy),
        _ => {}
    }
    let before: Vec<&Value> = entries(&document["annotations"]).collect();
    if before.iter().filter(|it| it["author"] != author).count() + drawn.len() > MAX_ANNOTATIONS {
        return Err(EditError::TooMany);
    }
    let annotations = replace(&before, author, drawn);
    let mut authors: BTreeSet<_> = annotations.iter().map(|it| it["author"].as_str()).collect();
    let counted = authors.len().max(stated_annotators(document));
    authors.insert(Some(author));
    let annotators = counted.max(authors.len());
    if annotations.iter().eq(before) && (annotators == counted || annotations.is_empty()) {
        return Ok(document.clone());
    }
    for name in ["annotations", "agreement", "consensus", "adjudication"] {
        fields.remove(name);
    }
    if !annotations.is_empty() {
        fields.insert("annotations".into(), annotations.into());
        if annotators > 1 {
            return compared(fields, annotators);
        }
    }
    Ok(fields.into())
}

/// Returns the annotations of the other authors, and those of `author`. An unchanged annotation keeps
/// its position, id, method and confidence.
fn replace(before: &[&Value], author: &str, drawn: &[Drawn]) -> Vec<Value> {
    let mut new: Vec<&Drawn> = drawn.iter().collect();
    let mut is_kept = |old: &Value| {
        let is_same = |it: &&Drawn| {
            old["image"] == it.image && old["label"] == it.label && old["shape"] == it.shape
        };
        old["author"] != author || new.iter().position(is_same).map(|at| new.remove(at)).is_some()
    };
    let mut annotations: Vec<Value> =
        before.iter().copied().filter(|it| is_kept(it)).cloned().collect();
    let used: BTreeSet<&str> = before.iter().filter_map(|it| it["id"].as_str()).collect();
    let ids = (1..).map(|it: u32| format!("a{it}")).filter(|it| !used.contains(it.as_str()));
    annotations.extend(new.into_iter().zip(ids).map(|(it, id)| {
        json!({
            "id": id, "image": it.image, "label": it.label, "shape": it.shape,
            "author": author, "method": "person", "review": "proposed",
        })
    }));
    annotations
}

/// Adds the agreement and the consensus of several annotators, and accepts the unanimous objects.
fn compared(fields: Map<String, Value>, annotators: usize) -> Result<Value, EditError> {
    let mut source = Value::from(fields);
    source["agreement"] = json!({ "measure": "mean-iou", "annotators": annotators });
    let (matching, mut document) = (matching(&source)?, source.clone());
    let overlap = format!("{:.4}", matching.overlap().unwrap_or(0.0));
    document["agreement"]["value"] = overlap.trim_end_matches('0').trim_end_matches('.').into();
    let majority = matching.objects.iter().filter_map(|it| it.majority);
    document["consensus"] = majority.map(|at| matching.annotations[at].id).collect();
    for object in &matching.objects {
        let review = if object.unanimous { "accepted" } else { "proposed" };
        object.members.iter().for_each(|at| document["annotations"][at]["review"] = review.into());
    }
    Ok(document)
}

/// Decides every object that is not unanimous, and records the decision.
///
/// # Errors
/// If the decision is incomplete or contradictory, or the adjudicator drew a disputed shape.
pub fn adjudicate(source: &Value, decision: &Decision<'_>) -> Result<Value, EditError> {
    let matching = matching(source)?;
    let disputed = matching.objects.iter().filter(|it| !it.unanimous);
    let disputed: Vec<_> = disputed.flat_map(|it| matching.members(it)).collect();
    if disputed.is_empty() {
        return Err(EditError::NothingToDecide);
    }
    if let Some(own) = disputed.iter().find(|it| it.author == Some(decision.by)) {
        return Err(EditError::OwnAnnotation(own.id.into()));
    }
    let known: BTreeSet<&str> = disputed.iter().map(|it| it.id).collect();
    let [accept, reject] = [decision.accept, decision.reject]
        .map(|ids| BTreeSet::from_iter(ids.iter().map(String::as_str)));
    if let Some(id) = accept.union(&reject).find(|it| !known.contains(**it)) {
        return Err(EditError::NotDisputed(id.chars().take(64).collect()));
    }
    let (mut document, mut consensus) = (source.clone(), Vec::new());
    for object in &matching.objects {
        let members = matching.members(object);
        let chosen: Vec<_> = members.iter().copied().filter(|it| accept.contains(it.id)).collect();
        let holds = match (&chosen[..], members.iter().any(|it| reject.contains(it.id))) {
            _ if object.unanimous => object.majority.map(|at| &matching.annotations[at]),
            ([one], false) => Some(*one),
            ([], true) => None,
            _ => {
                return Err(EditError::Undecided(
                    Vec::from_iter(members.iter().map(|it| it.id)).join(", "),
                ));
            }
        };
        for (at, annotation) in object.members.iter().zip(members) {
            let is_right = holds.is_some_and(|it| it.label == annotation.label);
            document["annotations"][at]["review"] =
                if is_right { "accepted" } else { "rejected" }.into();
        }
        consensus.extend(holds.map(|it| it.id));
    }
    document["consensus"] = consensus.into();
    let Decision { by, role, decided, reason, .. } = *decision;
    let contested = Vec::from_iter(disputed.iter().map(|it| it.id));
    document["adjudication"] =
        json!({ "by": by, "role": role, "decided": decided, "contested": contested });
    if let Some(reason) = reason {
        document["adjudication"]["reason"] = reason.into();
    }
    Ok(document)
}

fn matching(document: &Value) -> Result<Matching<'_>, EditError> {
    Some(Matching::of(document)).filter(|it| !it.truncated).ok_or(EditError::TooComplex)
}
