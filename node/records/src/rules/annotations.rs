//! Validation rules for annotations: each must mark a part of an existing image, and the consensus
//! must be valid.

use std::collections::BTreeMap;

use super::{
    check_not_before, check_not_in_future, check_reference_exists, check_unique,
    reference_data::{check_positive, decimal_field},
};
use crate::{
    decimal,
    json_node::JsonNode,
    problem::{Fault, Problems, quoted},
};

pub(super) fn check(record: &JsonNode<'_>, now_ms: u64, problems: &mut Problems) {
    let images: Vec<JsonNode<'_>> = record.entries("images").collect();
    for annotation in record.entries("annotations") {
        let index = annotation.number("image").and_then(|index| usize::try_from(index).ok());
        match index.map(|index| images.get(index)) {
            Some(Some(image)) => check_shape(&annotation, image, problems),
            Some(None) => {
                let hint = format!(
                    "is not a valid image index: the record has {} images, numbered from 0",
                    images.len()
                );
                problems.add(annotation.pointer_to("image"), Fault::Dangling, hint);
            }
            None => {}
        }
    }
    check_answers(record, problems);
    check_consensus(record, now_ms, problems);
}

/// Checks the optional `answers` list, which has one entry per annotator. No annotator may appear
/// twice, because the number of entries is used as the number of annotators. The author of every
/// annotation must be listed, unless the author is the adjudicator.
fn check_answers(record: &JsonNode<'_>, problems: &mut Problems) {
    if record.field("answers").is_none() {
        return;
    }
    let listed_authors = check_unique(record.entries("answers"), "author", problems);
    let adjudicator = record.field("adjudication").and_then(|it| it.text("by"));
    for annotation in record.entries("annotations") {
        if annotation.text("author") != adjudicator {
            check_reference_exists(
                annotation.field("author"),
                &listed_authors,
                "answers",
                problems,
            );
        }
    }
}

/// Checks that an annotation's box or polygon has an area and is inside the image.
fn check_shape(annotation: &JsonNode<'_>, image: &JsonNode<'_>, problems: &mut Problems) {
    let Some(shape) = annotation.field("shape") else { return };
    let image_size = image.number("width").zip(image.number("height"));
    let Some((width, height)) = image_size else { return };
    let is_inside =
        |x: u128, y: u128| x <= decimal::from_integer(width) && y <= decimal::from_integer(height);
    let outside_hint = format!("is outside the image, which is {width} by {height} pixels");
    let corner = |node: &JsonNode<'_>| decimal_field(node, "x").zip(decimal_field(node, "y"));
    if let Some(rectangle) = shape.field("box") {
        check_positive(&rectangle, "width", problems);
        check_positive(&rectangle, "height", problems);
        if let Some((x, y)) = corner(&rectangle)
            && let Some((box_width, box_height)) =
                decimal_field(&rectangle, "width").zip(decimal_field(&rectangle, "height"))
            && !is_inside(x + box_width, y + box_height)
        {
            problems.add(rectangle.pointer, Fault::OutsideImage, outside_hint.as_str());
        }
    }
    let points: Vec<JsonNode<'_>> = shape.entries("polygon").collect();
    let mut corners = Vec::new();
    for point in &points {
        match corner(point) {
            Some((x, y)) if is_inside(x, y) => corners.push((x as i128, y as i128)),
            Some(_) => problems.add(&*point.pointer, Fault::OutsideImage, outside_hint.as_str()),
            None => {}
        }
    }
    if corners.len() > 2 && corners.len() == points.len() && are_on_one_line(&corners) {
        let hint = "has no area: all corners are on one line";
        problems.add(shape.pointer_to("polygon"), Fault::OutOfRange, hint);
    }
}

/// Returns whether all points are collinear. On an unrealistically large image, a product of
/// coordinates can overflow; the points then count as not collinear.
fn are_on_one_line(points: &[(i128, i128)]) -> bool {
    let (x, y) = points[0];
    let from_first = points.iter().map(|point| (point.0 - x, point.1 - y));
    let mut offsets = from_first.filter(|it| *it != (0, 0));
    let Some((dx, dy)) = offsets.next() else { return true };
    offsets.all(|offset| {
        // Two offsets are parallel if their cross product is zero.
        let products = dx.checked_mul(offset.1).zip(dy.checked_mul(offset.0));
        products.is_some_and(|(left, right)| left == right)
    })
}

/// Checks that the consensus and the adjudication refer to existing annotations and agree with
/// their review status. Also checks the adjudication's time, and that the adjudicator drew none of
/// the contested annotations.
fn check_consensus(record: &JsonNode<'_>, now_ms: u64, problems: &mut Problems) {
    let ids = check_unique(record.entries("annotations"), "id", problems);
    let by_id = record.entries("annotations").filter_map(|entry| Some((entry.text("id")?, entry)));
    let by_id: BTreeMap<&str, JsonNode<'_>> = by_id.collect();
    let find_annotation = |id: &JsonNode<'_>| by_id.get(id.value.as_str()?);
    for id in record.entries("consensus") {
        if find_annotation(&id).is_some_and(|it| it.text("review") == Some("rejected")) {
            problems.add(id.pointer.as_str(), Fault::Contradiction, "this annotation was rejected");
        }
        check_reference_exists(Some(id), &ids, "annotations", problems);
    }
    let Some(adjudication) = record.field("adjudication") else { return };
    check_not_in_future(&adjudication, "decided", now_ms, problems);
    check_not_before(
        adjudication.field("decided"),
        ("captured", record.text("captured")),
        problems,
    );
    for id in adjudication.entries("contested") {
        if let Some(contested) = find_annotation(&id) {
            if contested.text("review") == Some("proposed") {
                let hint = "must be accepted or rejected, because the annotation was adjudicated";
                problems.add(contested.pointer_to("review"), Fault::Contradiction, hint);
            }
            if contested.text("author") == adjudication.text("by") {
                let id = quoted(id.value.as_str().unwrap_or_default());
                let hint = format!("is the author of {id}: a different person must adjudicate");
                problems.add(adjudication.pointer_to("by"), Fault::Contradiction, hint);
            }
        }
        check_reference_exists(Some(id), &ids, "annotations", problems);
    }
}
