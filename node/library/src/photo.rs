//! Tells the real format of a photo's file, and whether the file says where the photo was taken.
//!
//! The node calls these functions in its own process for every filed photo, so they decode nothing
//! and allocate nothing. An Exif library would load every directory of an untrusted file.

use memchr::memmem;

/// The first bytes of an Exif block, in the little-endian and the big-endian byte order.
const EXIF_HEADERS: [&[u8]; 2] = [b"II*\0", b"MM\0*"];

/// Maximum number of Exif blocks that are read for each byte order. A file has one for each image
/// that it embeds.
const MAX_BLOCKS: usize = 16;

/// The tag of the directory that has the position, and the tag of the latitude in that directory.
const GPS_TAG: u64 = 0x8825;
const LATITUDE_TAG: u64 = 2;

/// Size of a directory's entry: a tag, a type, a count, and a value or the value's offset.
const ENTRY_BYTES: usize = 12;

/// Returns the usual extension of the image format that a file's first bytes show.
pub fn photo_format(file: &[u8]) -> Option<&'static str> {
    match (image::guess_format(file), file.get(4..12)) {
        (Ok(image::ImageFormat::Jpeg), _) => Some("jpeg"),
        (Ok(format), _) => format.extensions_str().first().copied(),
        (_, Some(b"ftypheic" | b"ftypheix" | b"ftyphevc" | b"ftypmif1" | b"ftypmsf1")) => {
            Some("heic")
        }
        _ => None,
    }
}

/// Whether an image file has a latitude in its Exif or XMP metadata. JPEG, PNG and HEIC files embed
/// the same Exif blocks, so the search ignores the file's own structure.
pub fn has_position(file: &[u8]) -> bool {
    let starts =
        EXIF_HEADERS.into_iter().flat_map(|it| memmem::find_iter(file, it).take(MAX_BLOCKS));
    starts.map(|start| Exif(&file[start..])).any(|it| it.has_latitude() == Some(true))
        || memmem::find(file, b":GPSLatitude").is_some()
}

/// The bytes from the start of an Exif block, to which all its offsets refer.
struct Exif<'a>(&'a [u8]);

impl Exif<'_> {
    fn number(&self, offset: usize, size: usize) -> Option<u64> {
        let bytes = self.0.get(offset..)?.get(..size)?.iter();
        let append = |number: u64, byte: &u8| number << 8 | u64::from(*byte);
        Some(if self.0[0] == b'I' { bytes.rfold(0, append) } else { bytes.fold(0, append) })
    }

    fn offset_at(&self, offset: usize) -> Option<usize> {
        self.number(offset, 4)?.try_into().ok()
    }

    /// Returns the offset of the value that has this tag in a directory.
    fn find(&self, directory: usize, tag: u64) -> Option<usize> {
        let count = usize::try_from(self.number(directory, 2)?).ok()?;
        let mut entries = (0..count).map(|index| directory + 2 + index * ENTRY_BYTES);
        self.offset_at(entries.find(|it| self.number(*it, 2) == Some(tag))? + 8)
    }

    fn has_latitude(&self) -> Option<bool> {
        let position = self.find(self.offset_at(4)?, GPS_TAG)?;
        let latitude = self.find(position, LATITUDE_TAG)?;
        // The degrees, minutes and seconds are fractions. A phone without a position writes zeros.
        Some((0..3).any(|part| self.number(latitude + 8 * part, 4).is_some_and(|it| it != 0)))
    }
}
