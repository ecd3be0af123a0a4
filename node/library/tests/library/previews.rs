//! Previews.

use std::io::Cursor;

use image::{DynamicImage, ImageBuffer, ImageFormat, Luma, RgbaImage};
use precinto_library::{PreviewError, PreviewSize, preview};

fn encode(image: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    image.into().write_to(&mut file, format).expect("the format supports the image");
    file.into_inner()
}

fn shown(file: &[u8], width: u32, deep: bool) -> DynamicImage {
    let png = preview(file, PreviewSize { width, deep }).expect("the file has a preview");
    image::load_from_memory_with_format(&png, ImageFormat::Png).expect("a preview is a PNG")
}

#[test]
fn sixteen_bits_are_stretched_or_kept() {
    let ramp = ImageBuffer::from_fn(3, 1, |x, _| Luma([1000 + 51 * x as u16]));
    for format in [ImageFormat::Png, ImageFormat::Tiff] {
        let file = encode(ramp.clone(), format);
        assert_eq!(shown(&file, 16, false).as_luma8().unwrap().as_raw(), &[0, 127, 255]);
        assert_eq!(shown(&file, 16, true).as_luma16(), Some(&ramp));
    }
}

#[test]
fn large_images_are_reduced_in_proportion() {
    let size = |image: DynamicImage| (image.width(), image.height());
    let colour = |width, height| encode(RgbaImage::new(width, height), ImageFormat::Png);
    assert_eq!(size(shown(&colour(640, 256), 320, false)), (320, 128));
    assert_eq!(size(shown(&colour(16, 256), 16, false)), (4, 64));
    // One step would add 120,000 of these pixels, which overflows 32 bits.
    let white = encode(ImageBuffer::from_pixel(9600, 200, Luma([u16::MAX])), ImageFormat::Png);
    assert_eq!(shown(&white, 16, true).into_luma16().into_raw(), [u16::MAX; 16]);
}

#[test]
fn other_damaged_and_oversized_files_are_refused() {
    let refusal = |file: &[u8]| preview(file, PreviewSize { width: 320, deep: false }).unwrap_err();
    assert!(matches!(refusal(b""), PreviewError::Format));
    assert!(matches!(refusal(b"\xff\xd8\xff\xe0 JFIF"), PreviewError::Format));
    let grey = ImageBuffer::from_fn(64, 64, |x, y| Luma([(x * y) as u8]));
    let png = encode(grey.clone(), ImageFormat::Png);
    assert!(matches!(refusal(&png[..png.len() / 2]), PreviewError::Decode(_)));

    // The TIFF entries for width, height and rows per strip: tag, type LONG, count 1, value.
    let mut tiff = encode(grey, ImageFormat::Tiff);
    for tag in [0x00, 0x01, 0x16] {
        let at = tiff.windows(8).rposition(|it| it == [tag, 1, 4, 0, 1, 0, 0, 0]).unwrap();
        tiff[at + 8..at + 12].copy_from_slice(&9000u32.to_le_bytes());
    }
    assert!(matches!(refusal(&tiff), PreviewError::TooLarge), "{}", refusal(&tiff));
}
