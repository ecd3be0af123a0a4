//! Simulates an X-ray detector: each object in the beam lets only part of the radiation through.

use crate::rng::Rng;

/// Size of an image, in pixels.
pub(crate) const WIDTH: u32 = 640;
pub(crate) const HEIGHT: u32 = 256;

/// Intensity of the unattenuated beam.
const FULL_INTENSITY: u32 = 1 << 16;

/// A rectangle, in pixels from the top left corner.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Area {
    pub(crate) x: u32,
    pub(crate) y: u32,
    pub(crate) width: u32,
    pub(crate) height: u32,
}

/// The remaining beam intensity at each pixel.
pub(crate) struct Canvas(Vec<u32>);

impl Canvas {
    /// Creates an empty canvas.
    pub(crate) fn new() -> Canvas {
        Canvas(vec![FULL_INTENSITY; (WIDTH * HEIGHT) as usize])
    }

    /// Adds an object that lets `percent` of the radiation through.
    pub(crate) fn attenuate(&mut self, area: Area, percent: u32) {
        for row in area.y..area.y + area.height {
            let begin = (row * WIDTH + area.x) as usize;
            for intensity in &mut self.0[begin..begin + area.width as usize] {
                *intensity = *intensity * percent / 100;
            }
        }
    }

    /// Returns the pixels with 8 bits each, with the noise of a detector.
    pub(crate) fn pixels(&self, rng: &mut Rng) -> Vec<u8> {
        let pixel = |intensity: &u32| (intensity * 245 / FULL_INTENSITY) as u8 + rng.below(9) as u8;
        self.0.iter().map(pixel).collect()
    }

    /// Returns the pixels with 16 bits each, big-endian, with the noise of a detector.
    pub(crate) fn pixels_16(&self, rng: &mut Rng) -> Vec<u8> {
        let pixel = |intensity: &u32| {
            (intensity * 62_000 / FULL_INTENSITY) as u16 + rng.below(2_300) as u16
        };
        self.0.iter().map(pixel).flat_map(u16::to_be_bytes).collect()
    }
}
