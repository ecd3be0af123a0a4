//! A member's agreements, with the fields that each one withholds from a given version of a record.
//!
//! An agreement lists the fields that it withholds, so a field added by a later schema would be
//! shared although nobody decided to share it. The photos of a control result therefore count as
//! withheld unless the agreement has [`Share::WITH_PHOTOS`]. A result whose schema has no photos is
//! still delivered whole.
//!
//! In general, a record is delivered under the one agreement that withholds the fewest fields.
//! Whether photos are delivered must not depend on that count, so they are added if any agreement
//! that covers the result shares them.

use std::{ops::Deref, sync::OnceLock};

use precinto_protocol::{
    agreements::{Agreement, Grant, Share},
    records::Version,
};
use precinto_records::{Facts, RecordType, Schema};

/// The agreements that a member has signed. The type dereferences to the agreements as they apply
/// to records that cannot have photos.
#[derive(Default)]
pub(in crate::node) struct SignedAgreements {
    all: Vec<Agreement>,
    /// Whether each agreement shares photos.
    shares_photos: Vec<bool>,
    for_photos: OnceLock<Vec<Agreement>>,
    with_photos: OnceLock<Vec<Agreement>>,
}

/// Whether a version is a control result whose schema has photos.
pub(in crate::node) fn can_have_photos(version: &Version<Facts>) -> bool {
    matches!(version.facts, Facts::Control(_)) && Schema::has_photos(version.schema)
}

/// Whether a grant includes photos. The grant must come from the agreements that
/// [`SignedAgreements::of`] returned.
pub(in crate::node) fn shares_photos(grant: &Grant<'_>) -> bool {
    !grant.share.withholds(Share::PHOTOS)
}

fn of_results(agreement: &mut Agreement) -> Option<&mut Share> {
    agreement.terms.shares.iter_mut().find(|it| it.record_type == RecordType::ControlResult)
}

impl SignedAgreements {
    pub(super) fn new(mut all: Vec<Agreement>) -> SignedAgreements {
        let shares_photos = all.iter_mut().map(|it| of_results(it).is_some_and(Share::take_photos));
        SignedAgreements {
            shares_photos: shares_photos.collect(),
            all,
            ..SignedAgreements::default()
        }
    }

    /// Returns the agreements, each with the fields that it withholds from `version`.
    pub(in crate::node) fn of(&self, version: &Version<Facts>) -> &[Agreement] {
        if can_have_photos(version) { self.for_photos() } else { &self.all }
    }

    /// Returns the agreements with photos removed from their withheld fields. They apply to a
    /// result if any covering agreement shares its photos.
    pub(in crate::node) fn with_photos(&self) -> &[Agreement] {
        self.with_photos.get_or_init(|| {
            let mut all = self.all.clone();
            for share in all.iter_mut().filter_map(of_results) {
                share.withheld.retain(|it| it != Share::PHOTOS);
            }
            all
        })
    }

    /// Returns the agreements as they apply to a control result that can have photos.
    fn for_photos(&self) -> &[Agreement] {
        self.for_photos.get_or_init(|| {
            let mut all = self.all.clone();
            let others = all.iter_mut().zip(&self.shares_photos).filter(|(_, shares)| !**shares);
            for share in others.filter_map(|(agreement, _)| of_results(agreement)) {
                if !share.withholds(Share::PHOTOS) {
                    share.withheld.push(Share::PHOTOS.into());
                }
            }
            all
        })
    }
}

impl Deref for SignedAgreements {
    type Target = [Agreement];

    fn deref(&self) -> &[Agreement] {
        &self.all
    }
}
