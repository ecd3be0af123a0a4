//! Draws a container from the side or from above: pallets with cartons, and an object that may be
//! hidden in one of them.

use super::canvas::{Area, Canvas, HEIGHT, WIDTH};
use crate::{
    irregularity::{CIGARETTES, COCAINE_AMONG_CARTONS, FIREARMS, Irregularity},
    rng::Rng,
    world::goods::Class,
};

/// A hidden object, with its irregularity and its annotation label. Each part has an area relative
/// to the object's corner, and the percentage of radiation that it lets through.
pub(crate) struct Object {
    pub(crate) irregularity: &'static Irregularity,
    label: &'static str,
    /// The wrong label that an annotator gives this object by mistake.
    pub(crate) mistaken_for: &'static str,
    /// Corners of the object's outline.
    pub(crate) outline: &'static [(u32, u32)],
    width: u32,
    height: u32,
    parts: &'static [(Area, u32)],
}

/// A labelled area of the image.
pub(crate) struct Mark {
    pub(crate) label: &'static str,
    pub(crate) area: Area,
    /// `None` for a pallet.
    pub(crate) object: Option<&'static Object>,
}

const fn area(x: u32, y: u32, width: u32, height: u32) -> Area {
    Area { x, y, width, height }
}

pub(crate) const OBJECTS: &[&Object] = &[BRICKS, PISTOL, CARTONS];

pub(super) const BRICKS: &Object = &Object {
    irregularity: COCAINE_AMONG_CARTONS,
    label: "narcotics.bricks",
    mistaken_for: "tobacco.cartons",
    outline: &[(0, 0), (35, 0), (35, 23), (0, 23)],
    width: 35,
    height: 23,
    parts: &[
        (area(0, 0, 11, 7), 50),
        (area(12, 0, 11, 7), 52),
        (area(24, 0, 11, 7), 50),
        (area(0, 8, 11, 7), 51),
        (area(12, 8, 11, 7), 50),
        (area(24, 8, 11, 7), 52),
        (area(0, 16, 11, 7), 50),
        (area(12, 16, 11, 7), 51),
        (area(24, 16, 11, 7), 50),
    ],
};

pub(super) const PISTOL: &Object = &Object {
    irregularity: FIREARMS,
    label: "weapon.pistol",
    mistaken_for: "tool.drill",
    outline: &[(0, 0), (24, 0), (24, 6), (14, 6), (14, 10), (8, 10), (8, 17), (0, 17)],
    width: 24,
    height: 17,
    parts: &[(area(0, 0, 24, 6), 12), (area(1, 6, 7, 11), 18), (area(9, 6, 5, 4), 45)],
};

/// Smuggled cigarette cartons, as opposed to the cartons of the declared load.
pub(super) const CARTONS: &Object = &Object {
    irregularity: CIGARETTES,
    label: "tobacco.cartons",
    mistaken_for: "narcotics.bricks",
    outline: &[(0, 0), (44, 0), (44, 30), (0, 30)],
    width: 44,
    height: 30,
    parts: &[
        (area(0, 0, 44, 30), 74),
        (area(0, 9, 44, 2), 60),
        (area(0, 19, 44, 2), 60),
        (area(10, 0, 2, 30), 60),
        (area(21, 0, 2, 30), 60),
        (area(32, 0, 2, 30), 60),
    ],
};

/// The area of the container, and the position of its floor.
const CONTAINER: Area = area(20, 24, WIDTH - 40, HEIGHT - 56);
const FLOOR_Y: u32 = CONTAINER.y + CONTAINER.height;

/// The number of pallets, and the sizes of a pallet and a carton in pixels.
const PALLET_COUNT: u32 = 8;
const PALLET_WIDTH: u32 = 68;
/// Distance from one pallet's left edge to the next pallet's, in pixels.
const PALLET_STEP: u32 = 74;
const PALLET_HEIGHT: u32 = 8;
const CARTON_WIDTH: u32 = 17;
const CARTON_HEIGHT: u32 = 14;

/// Draws a container with goods of a class, and hides `object`, if any, in one pallet's load.
pub(crate) fn draw(
    class: Class,
    object: Option<&'static Object>,
    rng: &mut Rng,
) -> (Canvas, Vec<Mark>) {
    let mut canvas = Canvas::new();
    draw_container(&mut canvas);
    let hiding_pallet = rng.below(u64::from(PALLET_COUNT)) as u32;
    let mut marks = Vec::new();
    for number in 0..PALLET_COUNT {
        let layers = rng.between(7, 12) as u32;
        let height = layers * CARTON_HEIGHT;
        let load = area(
            CONTAINER.x + 6 + number * PALLET_STEP,
            FLOOR_Y - PALLET_HEIGHT - height,
            PALLET_WIDTH,
            height,
        );
        draw_load(&mut canvas, load, class, rng);
        marks.push(Mark {
            label: "cargo.pallet",
            area: Area { height: height + PALLET_HEIGHT, ..load },
            object: None,
        });
        if let Some(object) = object.filter(|_| number == hiding_pallet) {
            marks.push(draw_hidden_object(&mut canvas, load, object, rng));
        }
    }
    (canvas, marks)
}

/// Draws the top view that matches a side view: each of the side view's `marks` keeps its distance
/// from the doors.
pub(crate) fn draw_from_above(class: Class, marks: &[Mark], rng: &mut Rng) -> (Canvas, Vec<Mark>) {
    let mut canvas = Canvas::new();
    let floor = Area { y: 56, height: 144, ..CONTAINER };
    canvas.attenuate(floor, 80);
    for y in [floor.y, floor.y + floor.height - 4] {
        canvas.attenuate(Area { y, height: 4, ..floor }, 50);
    }
    let draw_mark = |mark: &Mark| {
        let load = Area { y: floor.y + 9, height: 9 * CARTON_HEIGHT, ..mark.area };
        match mark.object {
            Some(object) => draw_hidden_object(&mut canvas, load, object, rng),
            None => {
                draw_cartons(&mut canvas, load, class, rng);
                Mark { area: load, ..*mark }
            }
        }
    };
    let marks = marks.iter().map(draw_mark).collect();
    (canvas, marks)
}

/// Draws the container's corrugated walls, its frame, and the chassis below.
fn draw_container(canvas: &mut Canvas) {
    canvas.attenuate(CONTAINER, 90);
    for x in (CONTAINER.x..CONTAINER.x + CONTAINER.width).step_by(8) {
        canvas.attenuate(Area { x, width: 3, ..CONTAINER }, 94);
    }
    canvas.attenuate(Area { height: 4, ..CONTAINER }, 55);
    canvas.attenuate(Area { width: 5, ..CONTAINER }, 50);
    canvas.attenuate(Area { x: CONTAINER.x + CONTAINER.width - 5, width: 5, ..CONTAINER }, 50);
    canvas.attenuate(Area { y: FLOOR_Y, height: 7, ..CONTAINER }, 35);
    canvas.attenuate(area(CONTAINER.x + 40, FLOOR_Y + 7, CONTAINER.width - 80, 6), 25);
}

fn draw_cartons(canvas: &mut Canvas, load: Area, class: Class, rng: &mut Rng) {
    let transmission_percent = match class {
        Class::Consumer => 76,
        Class::Fresh => 62,
        Class::Industrial => 54,
        Class::Food => 48,
    };
    let width = CARTON_WIDTH;
    let height = CARTON_HEIGHT;
    for y in (load.y..load.y + load.height).step_by(height as usize) {
        for x in (load.x..load.x + load.width).step_by(width as usize) {
            canvas.attenuate(area(x, y, width, height), transmission_percent + rng.below(5) as u32);
            canvas.attenuate(area(x, y, width, 1), 85);
            canvas.attenuate(area(x, y, 1, height), 85);
        }
    }
}

fn draw_load(canvas: &mut Canvas, load: Area, class: Class, rng: &mut Rng) {
    draw_cartons(canvas, load, class, rng);
    // The pallet: boards on blocks.
    let pallet_top = load.y + load.height;
    canvas.attenuate(area(load.x, pallet_top, load.width, 2), 70);
    for x in [load.x, load.x + load.width / 2 - 4, load.x + load.width - 8] {
        canvas.attenuate(area(x, pallet_top + 2, 8, PALLET_HEIGHT - 2), 65);
    }
}

/// Draws an object at a random position in a load.
fn draw_hidden_object(
    canvas: &mut Canvas,
    load: Area,
    object: &'static Object,
    rng: &mut Rng,
) -> Mark {
    let Object { label, width, height, .. } = *object;
    let x = load.x + rng.below(u64::from(load.width - width) + 1) as u32;
    let y = load.y + rng.below(u64::from(load.height - height) + 1) as u32;
    for (part, transmission_percent) in object.parts {
        canvas.attenuate(Area { x: x + part.x, y: y + part.y, ..*part }, *transmission_percent);
    }
    Mark { label, area: area(x, y, width, height), object: Some(object) }
}
