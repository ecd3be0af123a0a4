//! Boxes and polygons, and their intersection over union (IoU).

use serde_json::Value;

/// A closed outline, in pixels.
pub(crate) struct Shape {
    corners: Vec<(f64, f64)>,
    /// Left, top, right and bottom edge.
    bounds: [f64; 4],
}

/// The remaining work budget, in computation steps, for comparing the shapes of one document.
pub(crate) struct Budget(pub(crate) usize);

impl Budget {
    /// Takes steps from the budget; `None` if too few remain.
    pub(crate) fn spend(&mut self, steps: usize) -> Option<()> {
        self.0 = self.0.checked_sub(steps)?;
        Some(())
    }
}

/// A side that is not horizontal.
struct Edge {
    /// Horizontal position at `top`.
    x: f64,
    top: f64,
    bottom: f64,
    /// Change in `x` for each pixel of `y`.
    slope: f64,
    /// 0 for the first of two shapes, 1 for the second.
    shape: usize,
}

impl Edge {
    fn x_at(&self, y: f64) -> f64 {
        self.x + (y - self.top) * self.slope
    }

    /// Returns the vertical position at which two edges cross.
    fn crossing(&self, other: &Edge) -> Option<f64> {
        let top = self.top.max(other.top);
        let bottom = self.bottom.min(other.bottom);
        let y = top + (other.x_at(top) - self.x_at(top)) / (self.slope - other.slope);
        (top < y && y < bottom).then_some(y)
    }
}

impl Shape {
    /// Reads the `shape` of an annotation; `None` if a coordinate is missing or invalid.
    pub(crate) fn read(shape: &Value) -> Option<Shape> {
        let number = |object: &Value, name: &str| {
            object[name].as_str()?.parse::<f64>().ok().filter(|it| it.is_finite())
        };
        let corner = |object: &Value| number(object, "x").zip(number(object, "y"));
        let corners: Vec<(f64, f64)> = match shape["polygon"].as_array() {
            Some(points) => points.iter().map(corner).collect::<Option<_>>()?,
            None => {
                let rectangle = &shape["box"];
                let (x, y) = corner(rectangle)?;
                let right = x + number(rectangle, "width")?;
                let bottom = y + number(rectangle, "height")?;
                vec![(x, y), (right, y), (right, bottom), (x, bottom)]
            }
        };
        let &(x, y) = corners.first()?;
        let bounds = corners.iter().fold([x, y, x, y], |[left, top, right, bottom], &(x, y)| {
            [left.min(x), top.min(y), right.max(x), bottom.max(y)]
        });
        Some(Shape { corners, bounds })
    }

    /// Returns the shape's smallest x coordinate.
    pub(crate) fn left(&self) -> f64 {
        self.bounds[0]
    }

    /// Returns the IoU of two shapes under the even-odd rule; `None` if the budget is too small.
    ///
    /// Horizontal cuts at every corner and crossing divide the shapes into trapezoids.
    pub(crate) fn iou(&self, other: &Shape, budget: &mut Budget) -> Option<f64> {
        let [left, top, right, bottom] = self.bounds;
        let [other_left, other_top, other_right, other_bottom] = other.bounds;
        if left >= other_right || other_left >= right || top >= other_bottom || other_top >= bottom
        {
            return Some(0.0);
        }
        budget.spend((self.corners.len() + other.corners.len()).pow(2))?;
        let edges: Vec<Edge> = self.edges(0).chain(other.edges(1)).collect();
        let mut cuts: Vec<f64> = edges.iter().flat_map(|it| [it.top, it.bottom]).collect();
        for (index, edge) in edges.iter().enumerate() {
            cuts.extend(edges[..index].iter().filter_map(|other| edge.crossing(other)));
        }
        budget.spend(cuts.len() * edges.len())?;
        cuts.sort_unstable_by(f64::total_cmp);
        cuts.dedup();
        let mut intersection = 0.0;
        let mut union = 0.0;
        let mut sides = Vec::new();
        for strip in cuts.windows(2) {
            let top = strip[0];
            let bottom = strip[1];
            let spanning_edges = edges.iter().filter(|it| it.top <= top && bottom <= it.bottom);
            sides.clear();
            sides.extend(spanning_edges.map(|it| (it.x_at(top.midpoint(bottom)), it.shape)));
            sides.sort_unstable_by(|a, b| a.0.total_cmp(&b.0));
            // Sweep the strip from left to right. Each side enters or leaves its shape.
            let mut inside = [false; 2];
            for pair in sides.windows(2) {
                let (left_x, shape) = pair[0];
                let (right_x, _) = pair[1];
                inside[shape] ^= true;
                let area = (right_x - left_x) * (bottom - top);
                intersection += if inside == [true; 2] { area } else { 0.0 };
                union += if inside == [false; 2] { 0.0 } else { area };
            }
        }
        Some(if union > 0.0 { intersection / union } else { 0.0 })
    }

    fn edges(&self, shape: usize) -> impl Iterator<Item = Edge> {
        let sides = self.corners.iter().zip(self.corners.iter().cycle().skip(1));
        sides.filter(|(a, b)| a.1 != b.1).map(move |(&a, &b)| {
            let ((x, top), (bottom_x, bottom)) = if a.1 < b.1 { (a, b) } else { (b, a) };
            Edge { x, top, bottom, slope: (bottom_x - x) / (bottom - top), shape }
        })
    }
}
