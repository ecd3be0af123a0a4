//! Builds a new version of a scan that includes an adjudicator's decision.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::{
    edit::{
        Drawn, EditError, group_into_objects, replace_annotations_of_author, set_answers,
        with_taxonomy,
    },
    labels::LabelTableName,
    matching::{Annotation, FINAL_PREFIX, authors, entries, is_final, stated_annotator_count},
    proposals::edit_answers,
};

/// An adjudicator's decision on a scan.
#[derive(Clone, Copy, Debug)]
pub struct Decision<'a> {
    /// Pseudonym of the adjudicator.
    pub adjudicator: &'a str,
    /// Role of the adjudicator.
    pub role: &'a str,
    /// Time of the decision (RFC 3339).
    pub decided_at: &'a str,
    /// The table of labels to use, if it changes or the scan has none yet.
    pub taxonomy: Option<&'a LabelTableName>,
    /// The adjudicator's ruling on the objects in the scan.
    pub ruling: Ruling<'a>,
    /// Reason for the decision.
    pub reason: Option<&'a str>,
}

/// The content of a decision.
#[derive(Clone, Copy, Debug)]
pub enum Ruling<'a> {
    /// All final shapes of the scan. They replace any shapes that the adjudicator drew earlier.
    Shapes(&'a [Drawn]),
    /// A choice among the annotators' shapes, for every object on which they disagree.
    Choice {
        /// Ids of the annotations that are correct.
        accept: &'a [String],
        /// Ids of the annotations that mark no real object.
        reject: &'a [String],
    },
}

/// Records a decision, which replaces an earlier one.
///
/// # Errors
/// If fewer than two other people have annotated the scan, or the decision is incomplete or
/// contradictory.
pub fn adjudicate(source: &Value, decision: &Decision<'_>) -> Result<Value, EditError> {
    edit_answers(source, |answered| with_decision(answered, decision))
}

fn with_decision(source: &Value, decision: &Decision<'_>) -> Result<Value, EditError> {
    let mut other_annotators = authors(source);
    let total_count = other_annotators.len().max(stated_annotator_count(source));
    let other_count = total_count - usize::from(other_annotators.remove(decision.adjudicator));
    let mut document = match decision.ruling {
        Ruling::Shapes(_) if other_count < 2 => return Err(EditError::NoThirdPerson),
        Ruling::Shapes(shapes) => {
            with_shapes(source, decision, shapes, &other_annotators, other_count)?
        }
        Ruling::Choice { accept, reject } => with_choice(source, decision, accept, reject)?,
    };
    if other_count < 2 {
        return Err(EditError::NoThirdPerson);
    }
    if let Some(adjudication) = document.get_mut("adjudication") {
        adjudication["role"] = decision.role.into();
        if let Some(reason) = decision.reason {
            adjudication["reason"] = reason.into();
        }
        adjudication["decided"] = source["adjudication"]["decided"].clone();
        // An unchanged decision keeps its original time, so that it creates no new version.
        if document != *source {
            document["adjudication"]["decided"] = decision.decided_at.into();
        }
    }
    Ok(document)
}

/// Returns the annotators' annotations, without the shapes of an adjudicator.
fn annotator_annotations(document: &Value) -> impl Iterator<Item = &Value> {
    entries(&document["annotations"]).filter(|it| !is_final(document, it))
}

/// Makes the adjudicator's shapes the consensus. `annotator_count` is the number of annotators
/// apart from the adjudicator. `other_annotators` has their pseudonyms. That set can have fewer
/// entries than `annotator_count`, because a record might not name the annotators who drew nothing.
fn with_shapes(
    source: &Value,
    decision: &Decision<'_>,
    shapes: &[Drawn],
    other_annotators: &BTreeSet<&str>,
    annotator_count: usize,
) -> Result<Value, EditError> {
    let mut document = with_taxonomy(source, decision.taxonomy, shapes)?;
    let others_annotations =
        annotator_annotations(source).filter(|it| it["author"] != decision.adjudicator);
    set_answers(
        &mut document,
        others_annotations.cloned().collect(),
        other_annotators,
        annotator_count,
    )?;
    let others_annotations = Vec::from_iter(entries(&document["annotations"]));
    let annotations = replace_annotations_of_author(
        &others_annotations,
        decision.adjudicator,
        shapes,
        FINAL_PREFIX,
    )?;
    if annotations.is_empty() {
        // Everyone agrees that the scan shows no object.
        return Ok(document);
    }
    document["annotations"] = annotations.into();
    document["adjudication"] = json!({ "by": decision.adjudicator });

    let draft = document.clone();
    let matching = group_into_objects(&draft)?;
    let mut contested = Vec::new();
    for object in &matching.objects {
        let object_annotations = matching.annotations_of(object);
        let accepted = object_annotations.iter().copied().find(|it| it.is_final);
        let is_disputed = !object.unanimous
            || object_annotations.iter().any(|it| !has_accepted_label(it, accepted));
        contested.extend(
            object_annotations.iter().filter(|it| is_disputed && !it.is_final).map(|it| it.id),
        );
        set_reviews(&mut document, &object.annotation_indexes, &object_annotations, accepted);
    }
    let final_annotations = matching.annotations.iter().filter(|it| it.is_final);
    document["consensus"] = final_annotations.map(|it| it.id).collect();
    document["adjudication"]["contested"] = contested.into();
    Ok(document)
}

/// For each disputed object, accepts one annotation or rejects them all.
fn with_choice(
    source: &Value,
    decision: &Decision<'_>,
    accept: &[String],
    reject: &[String],
) -> Result<Value, EditError> {
    let matching = group_into_objects(source)?;
    if matching.annotations.iter().any(|it| it.is_final) {
        return Err(EditError::HasFinalShapes);
    }
    let disputed = matching.objects.iter().filter(|it| !it.unanimous);
    let disputed = Vec::from_iter(disputed.flat_map(|it| matching.annotations_of(it)));
    if disputed.is_empty() {
        return Err(EditError::NothingToDecide);
    }
    if let Some(own_annotation) = disputed.iter().find(|it| it.author == Some(decision.adjudicator))
    {
        return Err(EditError::OwnAnnotation(own_annotation.id.into()));
    }
    let disputed_ids: BTreeSet<&str> = disputed.iter().map(|it| it.id).collect();
    let accept = BTreeSet::from_iter(accept.iter().map(String::as_str));
    let reject = BTreeSet::from_iter(reject.iter().map(String::as_str));
    if let Some(id) = accept.union(&reject).find(|it| !disputed_ids.contains(**it)) {
        return Err(EditError::NotDisputed(id.chars().take(64).collect()));
    }
    let mut document = with_taxonomy(source, decision.taxonomy, &[])?;
    let mut consensus = Vec::new();
    for object in &matching.objects {
        let object_annotations = matching.annotations_of(object);
        let chosen: Vec<_> =
            object_annotations.iter().copied().filter(|it| accept.contains(it.id)).collect();
        let accepted =
            match (&chosen[..], object_annotations.iter().any(|it| reject.contains(it.id))) {
                _ if object.unanimous => object.majority.map(|index| &matching.annotations[index]),
                ([one], false) => Some(*one),
                ([], true) => None,
                _ => {
                    let ids = Vec::from_iter(object_annotations.iter().map(|it| it.id));
                    return Err(EditError::Undecided(ids.join(", ")));
                }
            };
        set_reviews(&mut document, &object.annotation_indexes, &object_annotations, accepted);
        consensus.extend(accepted.map(|it| it.id));
    }
    document["consensus"] = consensus.into();
    let contested = Vec::from_iter(disputed.iter().map(|it| it.id));
    document["adjudication"] = json!({ "by": decision.adjudicator, "contested": contested });
    Ok(document)
}

/// Whether an annotation has the same label as the annotation that was accepted for its object.
fn has_accepted_label(annotation: &Annotation<'_>, accepted: Option<&Annotation<'_>>) -> bool {
    accepted.is_some_and(|it| it.label == annotation.label)
}

/// Accepts or rejects the annotations of one object, which are at `positions` in the document.
fn set_reviews(
    document: &mut Value,
    positions: &[usize],
    object_annotations: &[&Annotation<'_>],
    accepted: Option<&Annotation<'_>>,
) {
    for (position, annotation) in positions.iter().zip(object_annotations) {
        let review = if has_accepted_label(annotation, accepted) { "accepted" } else { "rejected" };
        document["annotations"][position]["review"] = review.into();
    }
}
