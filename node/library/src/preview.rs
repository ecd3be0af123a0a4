//! Previews of PNG, TIFF and JPEG images.

use std::{io::Cursor, ops::RangeInclusive};

use image::{
    DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits,
    codecs::png::{CompressionType, FilterType, PngEncoder},
    metadata::Orientation,
};

/// Maximum file size for a preview, in bytes.
pub const MAX_FILE_BYTES: u64 = 128 * 1024 * 1024;

/// Maximum number of pixels in a scan that gets a preview.
pub const MAX_PIXELS: u64 = 64_000_000;

/// The same limit for a photo. The sensors that are sold as 64 megapixels have slightly more.
const MAX_PHOTO_PIXELS: u64 = 1 << 26;

/// Maximum size of the decoded pixels, in bytes.
const MAX_DECODED_BYTES: u64 = 256 * 1024 * 1024;

/// Valid widths of a preview, in pixels.
pub const WIDTHS: RangeInclusive<u32> = 16..=8192;

/// Maximum ratio of a preview's height to the requested width, so that thumbnails of tall images
/// stay small.
const MAX_HEIGHT_RATIO: u32 = 4;

/// Maximum factor by which one step shrinks a side. `thumbnail` sums each block of 16-bit pixels in
/// 32 bits, so a larger factor could overflow.
const MAX_REDUCTION: u32 = 200;

/// A bit depth still fits an image if at most one sample in this many is out of range, for example
/// because of defective detector cells.
const MIN_SAMPLES_PER_OUTLIER: usize = 100;

/// The requested width and bit depth of a preview.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PreviewSize {
    /// Maximum width in pixels.
    pub width: u32,
    /// Whether to keep the 16-bit values of a grey image, instead of reducing them to 8 bits.
    pub keeps_16_bits: bool,
}

/// The reason why a file has no preview.
#[derive(Debug, thiserror::Error)]
pub enum PreviewError {
    /// The file is not PNG, TIFF or JPEG.
    #[error("only PNG, TIFF and JPEG files have previews")]
    Format,
    /// The file or the image exceeds a limit.
    #[error(
        "the image exceeds the limits of a preview: a file of 128 MiB, 64 megapixels, 256 MiB of pixels"
    )]
    TooLarge,
    /// The file is damaged, or is a variant that the decoder does not support.
    #[error("failed to decode the image: {0}")]
    Decode(#[from] ImageError),
}

/// Returns a PNG preview of a scan. Any orientation tag is ignored, because annotations refer to
/// the stored pixels.
///
/// The highest value of the record's `bit_depth` becomes white. With `size.keeps_16_bits`, a
/// 16-bit grey image keeps its values instead.
///
/// # Errors
/// If the file has another format, is damaged, or exceeds a limit.
pub fn preview(
    file: &[u8],
    size: PreviewSize,
    bit_depth: Option<u8>,
) -> Result<Vec<u8>, PreviewError> {
    let mut image = DynamicImage::from_decoder(decoder(file, MAX_PIXELS)?)?;
    match &mut image {
        DynamicImage::ImageLuma16(samples) if !size.keeps_16_bits => {
            stretch_to_16_bits(samples, 1, bit_depth)
        }
        DynamicImage::ImageLumaA16(samples) if !size.keeps_16_bits => {
            stretch_to_16_bits(samples, 2, bit_depth)
        }
        DynamicImage::ImageRgb16(samples) => stretch_to_16_bits(samples, 3, bit_depth),
        DynamicImage::ImageRgba16(samples) => stretch_to_16_bits(samples, 4, bit_depth),
        _ => {}
    }
    encode(image, size)
}

/// Returns a PNG preview of a photo, which is turned upright as its orientation tag says.
///
/// # Errors
/// As [`preview`].
pub fn photo_preview(file: &[u8], size: PreviewSize) -> Result<Vec<u8>, PreviewError> {
    let mut decoder = decoder(file, MAX_PHOTO_PIXELS)?;
    // Viewers also show a photo whose metadata is damaged.
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let mut image = DynamicImage::from_decoder(decoder)?;
    image.apply_orientation(orientation);
    encode(image, size)
}

fn encode(mut image: DynamicImage, size: PreviewSize) -> Result<Vec<u8>, PreviewError> {
    let max_height = size.width.saturating_mul(MAX_HEIGHT_RATIO);
    while image.width() > size.width || image.height() > max_height {
        let [min_width, min_height] = [image.width(), image.height()].map(|it| it / MAX_REDUCTION);
        image = image.thumbnail(size.width.max(min_width), max_height.max(min_height));
    }
    let image: DynamicImage = match image.color() {
        color if color.has_color() => image.into_rgb8().into(),
        color if size.keeps_16_bits && color.bytes_per_pixel() > color.channel_count() => {
            image.into_luma16().into()
        }
        _ => image.into_luma8().into(),
    };
    let mut png = Vec::new();
    image.write_with_encoder(PngEncoder::new_with_quality(
        &mut png,
        CompressionType::Fast,
        FilterType::Sub,
    ))?;
    Ok(png)
}

fn decoder(file: &[u8], max_pixels: u64) -> Result<impl ImageDecoder, PreviewError> {
    let format = image::guess_format(file).ok();
    let format =
        format.filter(|it| [ImageFormat::Png, ImageFormat::Tiff, ImageFormat::Jpeg].contains(it));
    let mut reader =
        ImageReader::with_format(Cursor::new(file), format.ok_or(PreviewError::Format)?);
    let mut limits = Limits::default();
    // Allow twice the size, because the TIFF decoder also counts its intermediate buffer against
    // this limit.
    limits.max_alloc = Some(2 * MAX_DECODED_BYTES);
    reader.limits(limits);
    let decoder = reader.into_decoder()?;
    let (width, height) = decoder.dimensions();
    if u64::from(width) * u64::from(height) > max_pixels
        || decoder.total_bytes() > MAX_DECODED_BYTES
    {
        return Err(PreviewError::TooLarge);
    }
    Ok(decoder)
}

/// Stretches samples from the detector's range to the full 16-bit range. Values outside the
/// detector's range are clipped.
fn stretch_to_16_bits(samples: &mut [u16], channels: usize, bit_depth: Option<u8>) {
    let (black, white) = black_and_white_levels(samples, channels, bit_depth);
    for sample in samples {
        let value = u32::from((*sample).clamp(black, white) - black);
        *sample = (value * u32::from(u16::MAX) / u32::from(white - black)) as u16;
    }
}

/// Returns the values of black and white. They follow from the record's `bit_depth`, unless the
/// samples contradict it.
fn black_and_white_levels(samples: &[u16], channels: usize, bit_depth: Option<u8>) -> (u16, u16) {
    // Ignore saturated samples and the alpha channel, which say nothing about the depth.
    let colour_channels = if channels < 3 { 1 } else { 3 };
    let fits = |&(black, white): &(u16, u16)| {
        let values = samples.chunks_exact(channels).flat_map(|it| &it[..colour_channels]);
        let outliers = values
            .filter(|value| !(black..=white).contains(value) && ![0, u16::MAX].contains(value));
        outliers.count() * MIN_SAMPLES_PER_OUTLIER <= samples.len() / channels * colour_channels
    };
    let bottom_range = |bits: u8| (0, u16::MAX >> (16 - bits));
    // If zero is white in a TIFF file, the decoder inverts all 16 bits, which moves the samples to
    // the top of the range.
    let top_range = |bits: u8| (u16::MAX - bottom_range(bits).1, u16::MAX);
    let candidates = match bit_depth {
        Some(bits @ 1..16) => {
            vec![bottom_range(bits), top_range(bits), bottom_range(12), bottom_range(14)]
        }
        // Many records state the file's 16 bits instead of the detector's depth. Use the 12-bit
        // range if the samples fit it, because a 12-bit image would look black in the 16-bit range.
        Some(16) => vec![bottom_range(12)],
        _ => vec![bottom_range(12), bottom_range(14)],
    };
    candidates.into_iter().find(fits).unwrap_or((0, u16::MAX))
}
