//! Annotations of a scan, with the agreement, consensus and adjudication of simulated annotators.

use serde::Serialize;

use crate::{
    rng::Rng,
    sample::Sample,
    xray::{Area, Feature, Mark, Plan, Review, View},
};

/// The fixed-point value of a 100 % overlap, measured as intersection over union (IoU).
const FULL_OVERLAP: u64 = 1_000_000_000_000;

/// The fields of a record that annotators fill in.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize)]
pub(super) struct Annotations {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    annotations: Vec<Annotation>,
    agreement: Option<AnnotatorAgreement>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    consensus: Vec<String>,
    adjudication: Option<Adjudication>,
}

#[derive(Serialize)]
struct Annotation {
    id: String,
    image: usize,
    label: &'static str,
    shape: Shape,
    author: String,
    method: &'static str,
    tool: &'static str,
    review: &'static str,
}

#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
enum Shape {
    Box { x: String, y: String, width: String, height: String },
    Polygon(Vec<Point>),
}

#[derive(Serialize)]
struct Point {
    x: String,
    y: String,
}

#[derive(Serialize)]
struct AnnotatorAgreement {
    measure: &'static str,
    value: String,
    annotators: u32,
}

#[derive(Serialize)]
struct Adjudication {
    by: String,
    role: &'static str,
    decided: String,
    contested: [String; 2],
    reason: &'static str,
}

impl Annotations {
    /// Returns annotations by a single author, whose boxes match the drawn objects exactly.
    pub(super) fn by_single_author(
        views: &[View],
        author: &str,
        review: &'static str,
    ) -> Annotations {
        let annotation = |(index, (image, mark)): (usize, (usize, &Mark))| Annotation {
            id: format!("a{}", index + 1),
            image,
            label: mark.label,
            shape: rectangle(mark.area),
            author: author.into(),
            method: "tool",
            tool: "precinto sample",
            review,
        };
        let annotations = marks(views).enumerate().map(annotation).collect();
        Annotations { annotations, ..Annotations::default() }
    }

    /// Returns the annotations of a demo scan. `entered` is the record's time of entry, in Unix
    /// seconds.
    pub(super) fn from_plan(
        sample: &Sample,
        plan: Plan,
        views: &[View],
        author: &str,
        entered: u64,
        rng: &mut Rng,
    ) -> Annotations {
        let review = if plan.review == Review::Proposed { "proposed" } else { "accepted" };
        let mut single_author = Annotations::by_single_author(views, author, review);
        if plan.feature == Some(Feature::Polygon) {
            let pairs = single_author.annotations.iter_mut().zip(marks(views));
            for (annotation, (_, mark)) in pairs.filter(|(_, (_, mark))| mark.object.is_some()) {
                annotation.shape = polygon(mark);
            }
        }
        match plan.review {
            Review::Unannotated => Annotations::default(),
            Review::Proposed | Review::Accepted => single_author,
            review => single_author.with_second_annotator(sample, review, views, entered, rng),
        }
    }

    /// Adds a second annotator, whose boxes enclose the first annotator's boxes. The consensus
    /// consists of the first annotator's shapes, except for a shape that is still contested.
    fn with_second_annotator(
        mut self,
        sample: &Sample,
        review: Review,
        views: &[View],
        entered: u64,
        rng: &mut Rng,
    ) -> Annotations {
        // Any dispute is about the first mark that is not a pallet, or else about the first mark.
        // Only a pallet's mark has no `object`.
        let disputed_index = marks(views).position(|(_, mark)| mark.object.is_some()).unwrap_or(0);
        let object_count = self.annotations.len() as u64;
        let mut overlap_sum = 0;
        for (index, (image, mark)) in marks(views).enumerate() {
            let area = enclose(mark.area, rng);
            let first = &mut self.annotations[index];
            let mut second = Annotation {
                id: format!("b{}", index + 1),
                image,
                shape: rectangle(area),
                author: sample.pseudonym("annotator", 0),
                ..*first
            };
            let is_contested = index == disputed_index && review != Review::Agreed;
            if is_contested {
                second.label = mark.object.map_or(mark.label, |it| it.mistaken_for);
            }
            if is_contested && review != Review::Adjudicated {
                first.review = "proposed";
                second.review = "proposed";
            } else {
                self.consensus.push(first.id.clone());
            }
            if is_contested && review == Review::Adjudicated {
                second.review = "rejected";
                self.adjudication = Some(Adjudication {
                    by: sample.pseudonym("annotator", 1),
                    role: "officer",
                    decided: sample.calendar.format_time(entered),
                    contested: [first.id.clone(), second.id.clone()],
                    reason: "The first label matches the object that was drawn into this synthetic image.",
                });
            }
            if !(is_contested && review == Review::Missed) {
                // The second box encloses the first, so their IoU is the ratio of their areas.
                overlap_sum += FULL_OVERLAP * pixel_count(mark.area) / pixel_count(area);
                self.annotations.push(second);
            }
        }
        let value = format_overlap(overlap_sum / object_count);
        self.agreement = Some(AnnotatorAgreement { measure: "mean-iou", value, annotators: 2 });
        self
    }
}

/// Lists the marks (labelled areas) of all views, each with the index of its view.
fn marks(views: &[View]) -> impl Iterator<Item = (usize, &Mark)> {
    views.iter().enumerate().flat_map(|(image, view)| view.marks.iter().map(move |it| (image, it)))
}

/// Enlarges an area by up to 2 pixels on each side, and by at least 1 on the right.
fn enclose(area: Area, rng: &mut Rng) -> Area {
    let [left, top, right, bottom] = [0, 0, 1, 0].map(|least| rng.between(least, 2) as u32);
    Area {
        x: area.x - left,
        y: area.y - top,
        width: area.width + left + right,
        height: area.height + top + bottom,
    }
}

fn pixel_count(area: Area) -> u64 {
    u64::from(area.width * area.height)
}

/// Formats an overlap between 0 and 1, both excluded, with at most four decimals.
fn format_overlap(overlap: u64) -> String {
    let step = FULL_OVERLAP / 10_000;
    format!("0.{:04}", (overlap + step / 2) / step).trim_end_matches('0').into()
}

fn rectangle(area: Area) -> Shape {
    let [x, y, width, height] = [area.x, area.y, area.width, area.height].map(|it| it.to_string());
    Shape::Box { x, y, width, height }
}

fn polygon(mark: &Mark) -> Shape {
    let point = |(x, y): &(u32, u32)| Point {
        x: (mark.area.x + x).to_string(),
        y: (mark.area.y + y).to_string(),
    };
    Shape::Polygon(mark.object.iter().flat_map(|it| it.outline).map(point).collect())
}
