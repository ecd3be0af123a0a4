//! Proofs as QR codes, in a text encoding that is compact in a QR code and that scanners read
//! without loss.

use std::path::Path;

use anyhow::Context;
use precinto_protocol::proof::{ProofBundle, ProofError, question::ProofFile};
use qrcode::{EcLevel, QrCode, QrResult, Version, bits::Bits, render::svg};

use crate::{exit::Failure, output};

/// Prefix of a proof's text in a QR code.
pub(crate) const PREFIX: &str = "PRECINTO:";

/// Minimum width and height of the image, in pixels.
const MIN_SIDE_PIXELS: u32 = 600;

/// Largest proof that fits in a QR code, in bytes.
const MAX_BYTES: usize = 2_858;

/// Writes a proof as a QR code. If the proof is too large, first omits the operator's details, such
/// as its name. If it is still too large, also omits the seals, which gives the short proof.
///
/// # Errors
/// If the shortened proof is still too large.
pub fn write_proof(mut proof: ProofFile, file: &Path) -> anyhow::Result<()> {
    if proof.encode().len() > MAX_BYTES && !proof.details.is_empty() {
        proof = proof.without_details();
        output::notice(format_args!(
            "{} omits the operator's name, which does not fit",
            file.display()
        ));
    }
    let full_proof = proof.encode();
    if full_proof.len() <= MAX_BYTES || proof.bundle.seals.is_empty() {
        return write(&full_proof, file);
    }
    proof.bundle = proof.bundle.short();
    let short_proof = proof.encode();
    write(&short_proof, file)?;
    output::notice(format_args!(
        "{} holds the short proof ({} bytes), because the whole proof does not fit. Its verifier needs a current \
         trust file: precinto trust --output FILE",
        file.display(),
        short_proof.len()
    ));
    Ok(())
}

/// Writes a proof as a QR code in an SVG image.
///
/// # Errors
/// If the proof does not fit into a QR code.
fn write(proof: &[u8], file: &Path) -> anyhow::Result<()> {
    let text = format!("{PREFIX}{}", base45::encode(proof));
    // The version of a QR code is its size. Use the smallest one that holds the text.
    let code = (1..=40).find_map(|version| encode(&text, version).ok()).ok_or_else(|| {
        let message = format!("a proof of {} bytes does not fit in a QR code", proof.len());
        Failure::failed("too-large-for-qr", message, "send the proof file instead")
    })?;
    let image =
        code.render::<svg::Color<'_>>().min_dimensions(MIN_SIDE_PIXELS, MIN_SIDE_PIXELS).build();
    std::fs::write(file, image).with_context(|| format!("cannot write {}", file.display()))
}

/// Encodes `text` as a single alphanumeric segment, because the library's automatic segmentation
/// can need more space.
fn encode(text: &str, version: i16) -> QrResult<QrCode> {
    let mut bits = Bits::new(Version::Normal(version));
    bits.push_alphanumeric_data(text.as_bytes())?;
    bits.push_terminator(EcLevel::L)?;
    QrCode::with_bits(bits, EcLevel::L)
}

/// Decodes scanned text into a proof; `None` if `bytes` are not such a text. A proof that spans
/// several QR codes has one line for each code, and the lines are joined before decoding.
pub fn read(bytes: &[u8]) -> Option<Vec<u8>> {
    let text = std::str::from_utf8(bytes).ok()?.trim().strip_prefix(PREFIX)?;
    base45::decode(text.replace(['\r', '\n'], "")).ok()
}

/// Decodes a file that holds the text of scanned QR codes. Returns any other file unchanged.
///
/// # Errors
/// If a code is missing, repeated, misread or out of order.
pub fn decode_if_scanned(file: Vec<u8>) -> Result<Vec<u8>, Failure> {
    let text = file.trim_ascii();
    let is_base45 = |byte: &u8| {
        byte.is_ascii_digit() || byte.is_ascii_uppercase() || b" $%*+-./:\r\n".contains(byte)
    };
    // Only the first QR code has the prefix. If that code is missing, recognize the text by its
    // Base45 alphabet.
    let is_scanned =
        text.starts_with(PREFIX.as_bytes()) || (!text.is_empty() && text.iter().all(is_base45));
    let is_broken = |content: &[u8]| {
        matches!(ProofBundle::decode(content), Err(ProofError::Encoding(_) | ProofError::Damaged))
    };
    match read(&file) {
        Some(content) if !is_broken(&content) => Ok(content),
        None if !is_scanned => Ok(file),
        _ => Err(Failure::failed(
            "proof-refused",
            "PROVES NOTHING: the scanned text is not a whole proof: a QR code is missing, repeated, misread or \
             out of order",
            "scan each code once, in the order of their numbers, and put each text on a new line",
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn qr_text_decodes_to_the_proof_and_other_input_is_refused() {
        let proof = b"\x83any bytes\0\xff";
        let text = format!("{PREFIX}{}\n", base45::encode(proof));
        assert_eq!(read(text.as_bytes()).as_deref(), Some(&proof[..]));
        for other in [&b"PRECINTO:\xc3\xa9"[..], b"\x83", b"precinto:00", b""] {
            assert_eq!(read(other), None);
        }
    }

    #[test]
    fn the_texts_of_several_codes_must_be_complete_and_in_order() {
        use base64ct::{Base64, Encoding};

        let vectors: serde_json::Value =
            serde_json::from_str(include_str!("../../../../schemas/vectors/proof.json")).unwrap();
        let proof = Base64::decode_vec(vectors["accepted"][0]["bundle"].as_str().unwrap()).unwrap();
        let text = format!("{PREFIX}{}", base45::encode(&proof));
        let parts: Vec<&[u8]> = text.as_bytes().chunks(text.len().div_ceil(3)).collect();
        let scan = |order: &[usize]| {
            decode_if_scanned(
                order.iter().map(|index| parts[*index]).collect::<Vec<_>>().join(&b"\r\n"[..]),
            )
        };
        assert_eq!(scan(&[0, 1, 2]).unwrap(), proof);
        assert_eq!(decode_if_scanned(proof.clone()).unwrap(), proof);
        for order in [&[0][..], &[0, 1], &[0, 2], &[1, 2], &[0, 2, 1], &[1, 0, 2], &[0, 1, 2, 2]] {
            assert!(
                scan(order).unwrap_err().to_string().contains("a QR code is missing"),
                "{order:?}"
            );
        }
    }

    #[test]
    fn a_proof_is_written_as_svg_only_up_to_the_size_limit() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("proof.svg");
        // Zeros become runs of digits, which must not be split off as numeric segments.
        let mixed = [0, 0, 0, 0, 0, 0, 255, 255].into_iter().cycle().take(MAX_BYTES);
        write(&mixed.collect::<Vec<u8>>(), &file).unwrap();
        assert!(std::fs::read_to_string(&file).unwrap().contains("<svg"));
        assert!(write(&[7; MAX_BYTES + 1], &file).is_err());
    }
}
