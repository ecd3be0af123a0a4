//! Previews.

use std::{assert_matches, io::Cursor};

use image::{DynamicImage, ImageBuffer, ImageFormat, Luma, RgbaImage};
use precinto_library::{PreviewError, PreviewSize, preview};

fn encode(image: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    image.into().write_to(&mut file, format).expect("the format supports the image");
    file.into_inner()
}

fn shown(file: &[u8], width: u32, deep: bool) -> DynamicImage {
    with_depth(file, PreviewSize { width, keeps_16_bits: deep }, None)
}

fn with_depth(file: &[u8], size: PreviewSize, bit_depth: Option<u8>) -> DynamicImage {
    let png = preview(file, size, bit_depth).expect("the file has a preview");
    image::load_from_memory_with_format(&png, ImageFormat::Png).expect("a preview is a PNG")
}

#[test]
fn sixteen_bits_are_scaled_by_the_recorded_depth_or_kept() {
    let cases: [([u16; 3], _, [u8; 3]); 7] = [
        ([400, 3000, u16::MAX], Some(12), [25, 187, 255]),
        ([400, 3000, u16::MAX], Some(14), [6, 47, 255]),
        ([400, 3000, u16::MAX], None, [25, 187, 255]),
        ([400, 3000, 4095], Some(16), [25, 187, 255]),
        ([400, 3000, 8000], Some(16), [2, 12, 31]),
        // Twelve bits at the upper end of the word, and twelve inverted bits.
        ([6400, 48_000, 65_520], Some(12), [25, 187, 255]),
        ([61_840, 64_440, 0], Some(12), [25, 187, 0]),
    ];
    for (values, bit_depth, expected) in cases {
        let ramp = ImageBuffer::from_fn(3, 1, |x, _| Luma([values[x as usize]]));
        for format in [ImageFormat::Png, ImageFormat::Tiff] {
            let file = encode(ramp.clone(), format);
            let shown =
                |deep| with_depth(&file, PreviewSize { width: 16, keeps_16_bits: deep }, bit_depth);
            assert_eq!(shown(false).as_bytes(), expected, "{values:?} in {bit_depth:?} bits");
            assert_eq!(shown(true).as_luma16(), Some(&ramp));
        }
    }
}

#[test]
fn a_jpeg_is_shown_as_stored_whatever_its_orientation_tag() {
    let halves = ImageBuffer::from_fn(32, 16, |x, _| Luma([if x < 16 { 40u8 } else { 200 }]));
    let plain = encode(halves, ImageFormat::Jpeg);
    // An EXIF segment with the orientation 6.
    let exif =
        b"\xff\xe1\0\x22Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
    let image = shown(&[&plain[..2], exif, &plain[2..]].concat(), 32, false).into_luma8();
    assert_eq!(image.dimensions(), (32, 16));
    assert!(image[(4, 8)].0[0].abs_diff(40) < 3 && image[(28, 8)].0[0].abs_diff(200) < 3);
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
    let refusal = |file: &[u8]| {
        preview(file, PreviewSize { width: 320, keeps_16_bits: false }, None).unwrap_err()
    };
    assert_matches!(refusal(b""), PreviewError::Format);
    assert_matches!(refusal(b"\xff\xd8\xff\xe0 JFIF"), PreviewError::Decode(_));
    assert_matches!(refusal(b"GIF89a"), PreviewError::Format);
    let grey = ImageBuffer::from_fn(64, 64, |x, y| Luma([(x * y) as u8]));
    let png = encode(grey.clone(), ImageFormat::Png);
    assert_matches!(refusal(&png[..png.len() / 2]), PreviewError::Decode(_));

    // The frame header of a JPEG file has the height and the width.
    let mut jpeg = encode(grey.clone(), ImageFormat::Jpeg);
    let at = jpeg.windows(2).position(|it| it == [0xff, 0xc0]).unwrap();
    jpeg[at + 5..at + 9].copy_from_slice(&[9000u16.to_be_bytes(); 2].concat());
    assert!(matches!(refusal(&jpeg), PreviewError::TooLarge), "{}", refusal(&jpeg));

    // The TIFF entries for width, height and rows per strip: tag, type LONG, count 1, value.
    let mut tiff = encode(grey, ImageFormat::Tiff);
    for tag in [0x00, 0x01, 0x16] {
        let at = tiff.windows(8).rposition(|it| it == [tag, 1, 4, 0, 1, 0, 0, 0]).unwrap();
        tiff[at + 8..at + 12].copy_from_slice(&9000u32.to_le_bytes());
    }
    assert!(matches!(refusal(&tiff), PreviewError::TooLarge), "{}", refusal(&tiff));
}
