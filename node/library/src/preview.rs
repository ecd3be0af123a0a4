//! Previews of PNG and TIFF images.

use std::{io::Cursor, ops::RangeInclusive};

use image::{
    DynamicImage, GrayImage, ImageBuffer, ImageDecoder, ImageError, ImageFormat, ImageReader,
    Limits, Luma,
    codecs::png::{CompressionType, FilterType, PngEncoder},
};

/// Size of a file that has a preview, in bytes.
pub const MAX_FILE_BYTES: u64 = 128 * 1024 * 1024;

/// Pixels of an image that has a preview.
pub const MAX_PIXELS: u64 = 64_000_000;

/// Size of the decoded pixels, in bytes.
const MAX_DECODED_BYTES: u64 = 256 * 1024 * 1024;

/// Valid widths of a preview, in pixels.
pub const WIDTHS: RangeInclusive<u32> = 16..=8192;

/// The ratio of height to requested width that a preview does not exceed, so that thumbnails of tall
/// images stay small.
const MAX_HEIGHT_RATIO: u32 = 4;

/// Reduction of a side in one step: `thumbnail` adds a block of 16-bit pixels in 32 bits.
const MAX_REDUCTION: u32 = 200;

/// The requested form of a preview.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PreviewSize {
    /// Maximum width in pixels.
    pub width: u32,
    /// Whether a 16-bit grey image keeps its values.
    pub deep: bool,
}

/// The reason why a file has no preview.
#[derive(Debug, thiserror::Error)]
pub enum PreviewError {
    /// The file is neither PNG nor TIFF.
    #[error("only PNG and TIFF files have previews")]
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

/// Returns a PNG of the stored pixels, ignoring any orientation tag, because annotations refer to the
/// stored pixels. Unless `size.deep` is set, 16-bit grey is stretched to the range of 8 bits.
///
/// # Errors
/// If the file has another format, is damaged, or exceeds a limit.
pub fn preview(file: &[u8], size: PreviewSize) -> Result<Vec<u8>, PreviewError> {
    let mut image = decode(file)?;
    let height = size.width.saturating_mul(MAX_HEIGHT_RATIO);
    while image.width() > size.width || image.height() > height {
        let [least_width, least_height] =
            [image.width(), image.height()].map(|it| it / MAX_REDUCTION);
        image = image.thumbnail(size.width.max(least_width), height.max(least_height));
    }
    let image: DynamicImage = match image.color() {
        color if color.has_color() => image.into_rgb8().into(),
        color if color.bytes_per_pixel() == color.channel_count() => image.into_luma8().into(),
        _ if size.deep => image.into_luma16().into(),
        _ => stretch(&image.into_luma16()).into(),
    };
    let mut png = Vec::new();
    image.write_with_encoder(PngEncoder::new_with_quality(
        &mut png,
        CompressionType::Fast,
        FilterType::Sub,
    ))?;
    Ok(png)
}

fn decode(file: &[u8]) -> Result<DynamicImage, PreviewError> {
    let format = image::guess_format(file).ok();
    let format = format.filter(|it| [ImageFormat::Png, ImageFormat::Tiff].contains(it));
    let mut reader =
        ImageReader::with_format(Cursor::new(file), format.ok_or(PreviewError::Format)?);
    let mut limits = Limits::default();
    // The TIFF decoder counts the pixels and its intermediate buffer.
    limits.max_alloc = Some(2 * MAX_DECODED_BYTES);
    reader.limits(limits);
    let decoder = reader.into_decoder()?;
    let (width, height) = decoder.dimensions();
    if u64::from(width) * u64::from(height) > MAX_PIXELS
        || decoder.total_bytes() > MAX_DECODED_BYTES
    {
        return Err(PreviewError::TooLarge);
    }
    Ok(DynamicImage::from_decoder(decoder)?)
}

/// Maps the darkest value to 0 and the brightest to 255: detectors often use only 12 or 14 of 16 bits.
fn stretch(image: &ImageBuffer<Luma<u16>, Vec<u16>>) -> GrayImage {
    let bounds = image.iter().fold((u16::MAX, 0), |(low, high), it| (low.min(*it), high.max(*it)));
    let (low, high) = if bounds.0 < bounds.1 { bounds } else { (0, u16::MAX) };
    GrayImage::from_fn(image.width(), image.height(), |x, y| {
        Luma([(u32::from(image[(x, y)].0[0] - low) * 255 / u32::from(high - low)) as u8])
    })
}
