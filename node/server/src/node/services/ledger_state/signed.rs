//! A member's agreements, with the fields that each one withholds from a given version of a record.
//!
//! An agreement lists the fields that it withholds, so a field added by a later schema would be
//! shared although nobody decided to share it. The photos of a control result therefore count as
//! withheld unless the agreement has [`Share::WITH_PHOTOS`]. This does not affect results whose
//! schema has no photos.
//!
//! In general, a record is delivered under the one agreement that withholds the fewest fields.
//! Photos are an exception: they are delivered if any agreement that covers the result shares them.

use std::{ops::Deref, sync::OnceLock};

use precinto_protocol::{
    agreements::{Agreement, Grant, Share},
    records::Version,
};
use precinto_records::{Facts, RecordType, Schema};

/// The agreements that a member has signed. `Deref` gives the agreements for records that cannot
/// have photos. For any other record, use [`SignedAgreements::for_version`].
#[derive(Default)]
pub(in crate::node) struct SignedAgreements {
    all: Vec<Agreement>,
    /// Whether each agreement shares photos.
    shares_photos: Vec<bool>,
    /// Cache of [`Self::with_unshared_photos_withheld`].
    with_unshared_photos_withheld: OnceLock<Vec<Agreement>>,
    /// Cache of [`Self::with_photos`].
    with_photos: OnceLock<Vec<Agreement>>,
}

/// Whether a version is a control result whose schema has photos.
pub(in crate::node) fn can_have_photos(version: &Version<Facts>) -> bool {
    matches!(version.facts, Facts::Control(_)) && Schema::allows_photos(version.schema)
}

/// Whether a grant includes photos. The grant must come from the agreements that
/// [`SignedAgreements::for_version`] returned.
pub(in crate::node) fn shares_photos(grant: &Grant<'_>) -> bool {
    !grant.share.withholds(Share::PHOTOS)
}

/// Returns the agreement's terms for control results, if it shares them.
fn control_result_share(agreement: &mut Agreement) -> Option<&mut Share> {
    agreement.terms.shares.iter_mut().find(|it| it.record_type == RecordType::ControlResult)
}

impl SignedAgreements {
    pub(super) fn new(mut agreements: Vec<Agreement>) -> SignedAgreements {
        // `take_photos` removes the marker `WITH_PHOTOS`, and returns whether it was present.
        let shares_photos = agreements
            .iter_mut()
            .map(|it| control_result_share(it).is_some_and(Share::take_photos));
        SignedAgreements {
            shares_photos: shares_photos.collect(),
            all: agreements,
            ..SignedAgreements::default()
        }
    }

    /// Returns the agreements, each with the fields that it withholds from `version`.
    pub(in crate::node) fn for_version(&self, version: &Version<Facts>) -> &[Agreement] {
        if can_have_photos(version) { self.with_unshared_photos_withheld() } else { &self.all }
    }

    /// Returns a copy of the agreements in which none withholds photos. Use it for a result if any
    /// agreement that covers the result shares photos.
    pub(in crate::node) fn with_photos(&self) -> &[Agreement] {
        self.with_photos.get_or_init(|| {
            let mut agreements = self.all.clone();
            for share in agreements.iter_mut().filter_map(control_result_share) {
                share.withheld.retain(|it| it != Share::PHOTOS);
            }
            agreements
        })
    }

    /// Returns the agreements as they apply to a control result that can have photos.
    fn with_unshared_photos_withheld(&self) -> &[Agreement] {
        self.with_unshared_photos_withheld.get_or_init(|| {
            let mut agreements = self.all.clone();
            let without_photos =
                agreements.iter_mut().zip(&self.shares_photos).filter(|(_, shares)| !**shares);
            for share in without_photos.filter_map(|(agreement, _)| control_result_share(agreement))
            {
                if !share.withholds(Share::PHOTOS) {
                    share.withheld.push(Share::PHOTOS.into());
                }
            }
            agreements
        })
    }
}

impl Deref for SignedAgreements {
    type Target = [Agreement];

    fn deref(&self) -> &[Agreement] {
        &self.all
    }
}
