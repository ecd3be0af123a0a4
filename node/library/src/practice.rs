//! Chooses the scans on which an officer practises.

use precinto_protocol::hash::sha256;

use crate::{
    catalogue::{Scan, ScanCover, ScanKey, ScanOutline},
    review::{ReviewState, ScanReview},
};

/// The share of a draw that shows a threat, in percent. It varies between draws, so that an officer
/// cannot count on a number of threats.
const THREAT_PERCENTS: [usize; 5] = [10, 15, 20, 25, 30];

/// Whether an answer can be checked: the review is complete, and marks any threat that the scan
/// has.
pub(crate) fn has_right_answer(review: &ScanReview, outline: &ScanOutline) -> bool {
    matches!(review.state, ReviewState::Reviewed | ReviewState::Adjudicated)
        && !review.truncated
        && (review.clean || !review.consensus.is_empty())
        && outline.cover.as_ref().is_some_and(ScanCover::has_preview)
}

type Entry<'a> = (&'a ScanKey, &'a Scan);

/// Draws up to `limit` scans, mostly clean ones, in a random order. Also returns the number of
/// scans that are fit for practice.
pub(crate) fn draw(mut scans: Vec<Entry<'_>>, seed: u64, limit: usize) -> (Vec<Entry<'_>>, usize) {
    scans.retain(|(_, it)| it.has_right_answer && it.permits_practice && !it.outline.open_finding);
    let total = scans.len();
    let shuffle = |scans: &mut Vec<Entry<'_>>, round: u8| {
        scans.sort_by_cached_key(|(key, _)| sha256(&[&seed.to_le_bytes(), &[round], &key.id.0]));
    };
    shuffle(&mut scans, 0);
    let (mut clean, mut threats): (Vec<_>, Vec<_>) =
        scans.iter().partition(|it| it.1.outline.clean);
    let percent = THREAT_PERCENTS[(seed % THREAT_PERCENTS.len() as u64) as usize];
    // If clean scans are scarce, threats fill up to a third of the draw.
    let wanted = (limit * percent / 100).max(limit.saturating_sub(clean.len()));
    threats.truncate(wanted.min((clean.len() / 2).max(1)));
    clean.truncate(limit - threats.len());
    clean.extend(threats);
    // The first order would put the threats first or last, depending on their number.
    shuffle(&mut clean, 1);
    (clean, total)
}
