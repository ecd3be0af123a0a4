//! The orientation, the position and the format of photos.

use image::{
    ExtendedColorType, GrayImage, ImageEncoder, Luma,
    codecs::{jpeg::JpegEncoder, png::PngEncoder},
};
use precinto_library::{PreviewSize, has_position, photo_format, photo_preview, preview};

/// Returns an Exif block with an orientation, and with a latitude of whole degrees.
fn exif(is_big_endian: bool, orientation: u32, degrees: u32) -> Vec<u8> {
    let main = [(42, 2), (8, 4), (2, 2)];
    let orientation = [(0x112, 2), (3, 2), (1, 4), (orientation, 2), (0, 2)];
    let pointer = [(0x8825, 2), (4, 2), (1, 4), (38, 4), (0, 4)];
    let position = [(1, 2), (2, 2), (5, 2), (3, 4), (56, 4), (0, 4)];
    let latitude = [degrees, 1, 0, 1, 0, 1].map(|it| (it, 4));
    let mut block = Vec::from(if is_big_endian { *b"MM" } else { *b"II" });
    for (number, size) in [&main[..], &orientation, &pointer, &position, &latitude].concat() {
        let bytes = &mut number.to_le_bytes()[..size];
        if is_big_endian {
            bytes.reverse();
        }
        block.extend_from_slice(bytes);
    }
    block
}

/// Returns a JPEG and a PNG file of 64 by 32 pixels, whose first stored corner is white.
fn files(exif: &[u8]) -> [Vec<u8>; 2] {
    fn write(mut encoder: impl ImageEncoder, exif: &[u8]) {
        let image = GrayImage::from_fn(64, 32, |x, y| Luma([if x.max(y) < 16 { 255 } else { 0 }]));
        encoder.set_exif_metadata(exif.into()).expect("the format has Exif");
        encoder.write_image(&image, 64, 32, ExtendedColorType::L8).expect("the image is valid");
    }
    let mut jpeg = Vec::new();
    write(JpegEncoder::new(&mut jpeg), exif);
    let mut png = Vec::new();
    write(PngEncoder::new(&mut png), exif);
    [jpeg, png]
}

/// Returns a preview's size, and its white corner, counted clockwise from the top left.
fn shape(png: &[u8]) -> (u32, u32, Option<usize>) {
    let image = image::load_from_memory(png).expect("a preview is an image").into_luma8();
    let (width, height) = image.dimensions();
    let corners = [(0, 0), (width - 1, 0), (width - 1, height - 1), (0, height - 1)];
    (width, height, corners.into_iter().position(|it| image[it].0[0] > 128))
}

#[test]
fn a_photo_is_turned_upright_and_a_scan_is_not() {
    let size = PreviewSize { width: 16, keeps_16_bits: false };
    for (orientation, corner) in (1..=8).zip([0, 1, 2, 3, 0, 1, 2, 3]) {
        let height = if orientation > 4 { 32 } else { 8 };
        for file in files(&exif(orientation % 3 == 0, orientation, 0)) {
            let photo = shape(&photo_preview(&file, size).unwrap());
            assert_eq!(photo, (16, height, Some(corner)), "{orientation}");
            assert_eq!(shape(&preview(&file, size, None).unwrap()), (16, 8, Some(0)));
        }
    }
}

#[test]
fn a_position_is_found_in_exif_and_xmp_unless_it_is_blank() {
    for is_big_endian in [false, true] {
        for degrees in [0, 34] {
            let block = exif(is_big_endian, 1, degrees);
            assert_eq!(files(&block).map(|it| has_position(&it)), [degrees > 0; 2]);
            assert!((0..60).all(|length| !has_position(&block[..length])));
        }
    }
    assert!(has_position(br#"<rdf:Description exif:GPSLatitude="34,54.12S"/>"#));
}

#[test]
fn the_format_follows_from_the_content() {
    assert_eq!(files(&exif(true, 1, 0)).map(|it| photo_format(&it)), [Some("jpeg"), Some("png")]);
    assert_eq!(photo_format(b"\0\0\0\x18ftypheic\0\0\0\0"), Some("heic"));
    assert_eq!(photo_format(b"%PDF-1.7"), None);
}
