//! Writes greyscale images as uncompressed PNG (ISO/IEC 15948). Compression would save little,
//! because the images are noisy. It would also make the files depend on the version of the
//! compression library.

/// Maximum size of an uncompressed deflate block (RFC 1951), in bytes.
const MAX_BLOCK_BYTES: usize = 65_535;

/// Encodes a PNG file with 8 or 16 bits per pixel. `pixels` is row by row and big-endian, and must
/// not be empty.
pub(super) fn encode_greyscale(width: u32, height: u32, bit_depth: u8, pixels: &[u8]) -> Vec<u8> {
    let mut header = [width.to_be_bytes(), height.to_be_bytes()].concat();
    // Bit depth, greyscale, the standard compression and filter methods, and no interlacing.
    header.extend([bit_depth, 0, 0, 0, 0]);
    // Each row starts with its filter type, 0 (none).
    let row_bytes = width as usize * usize::from(bit_depth / 8);
    let rows = pixels.chunks(row_bytes).flat_map(|row| [&[0], row].concat());
    let mut file = b"\x89PNG\r\n\x1a\n".to_vec();
    append_chunk(&mut file, b"IHDR", &header);
    append_chunk(&mut file, b"IDAT", &zlib(&rows.collect::<Vec<u8>>()));
    append_chunk(&mut file, b"IEND", &[]);
    file
}

fn append_chunk(file: &mut Vec<u8>, name: &[u8; 4], content: &[u8]) {
    file.extend((content.len() as u32).to_be_bytes());
    let begin = file.len();
    file.extend(name);
    file.extend(content);
    let checksum = crc32(&file[begin..]);
    file.extend(checksum.to_be_bytes());
}

/// A zlib stream (RFC 1950) of uncompressed blocks.
fn zlib(content: &[u8]) -> Vec<u8> {
    let mut stream = vec![0x78, 0x01];
    let blocks = content.chunks(MAX_BLOCK_BYTES);
    let last = blocks.len() - 1;
    for (number, block) in blocks.enumerate() {
        let length = block.len() as u16;
        stream.push(u8::from(number == last));
        stream.extend(length.to_le_bytes());
        stream.extend((!length).to_le_bytes());
        stream.extend(block);
    }
    stream.extend(adler32(content).to_be_bytes());
    stream
}

fn crc32(content: &[u8]) -> u32 {
    let add_bit =
        |checksum: u32, _| (checksum >> 1) ^ if checksum & 1 == 1 { 0xedb8_8320 } else { 0 };
    let add_byte = |checksum: u32, byte: &u8| (0..8).fold(checksum ^ u32::from(*byte), add_bit);
    !content.iter().fold(u32::MAX, add_byte)
}

fn adler32(content: &[u8]) -> u32 {
    const PRIME: u32 = 65_521;
    let (low, high) = content.iter().fold((1, 0), |(low, high), byte| {
        let low = (low + u32::from(*byte)) % PRIME;
        (low, (high + low) % PRIME)
    });
    high << 16 | low
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crc32_and_adler32_match_known_test_vectors() {
        assert_eq!(crc32(b"123456789"), 0xcbf4_3926);
        assert_eq!(adler32(b"Wikipedia"), 0x11e6_0398);
    }
}
