//! Rejection codes, in addition to the SDK's (`bad-arguments`, `unknown-method`, `corrupt-state`).
//! Clients depend on them, so a code never changes its meaning.

/// A document with this digest was issued before, by whichever member.
pub const DOCUMENT_EXISTS: &str = "document-exists";
/// No document with this digest was issued.
pub const UNKNOWN_DOCUMENT: &str = "unknown-document";
/// Only the member that issued the document may do this.
pub const NOT_THE_ISSUER: &str = "not-the-issuer";
/// The document is revoked, for ever.
pub const DOCUMENT_REVOKED: &str = "document-revoked";
/// Another document took its place.
pub const DOCUMENT_REPLACED: &str = "document-replaced";
/// Its title was given up to the issuer: the document can only be replaced.
pub const DOCUMENT_SURRENDERED: &str = "document-surrendered";

/// The document is no title: it has no holder.
pub const NO_TITLE: &str = "no-title";
/// The title was handed over since: the number of this hand-over is not the next one.
pub const STALE_TRANSFER: &str = "stale-transfer";
/// Who signed the hand-over does not hold the title.
pub const NOT_THE_HOLDER: &str = "not-the-holder";
/// The next holder's signature is missing, or his key is none.
pub const NOT_ACCEPTED: &str = "hand-over-not-accepted";
/// A title is out: only once its holder has surrendered it can another document take its place.
pub const TITLE_OUTSTANDING: &str = "title-outstanding";

/// The document is no ATA carnet: no goods move under it.
pub const NOT_A_CARNET: &str = "not-a-carnet";
/// The general list has no item of this number.
pub const UNKNOWN_ITEM: &str = "unknown-item";
/// The day of the movement is before the carnet's first, or that of an export or import is after
/// its last.
pub const OUTSIDE_VALIDITY: &str = "outside-validity";
/// Goods are exported and re-imported by the member that issued the carnet, imported and
/// re-exported by the others.
pub const WRONG_COUNTRY: &str = "wrong-country";
/// More is exported than is at home.
pub const EXPORT_EXCEEDS_LIST: &str = "export-exceeds-list";
/// Nothing of the item had been exported and was on its way on that day.
pub const IMPORT_BEFORE_EXPORT: &str = "import-before-export";
/// More is imported than is on its way.
pub const IMPORT_EXCEEDS_EXPORT: &str = "import-exceeds-export";
/// Nothing of the item had been imported into the member's country on that day, or all has left it.
pub const RE_EXPORT_BEFORE_IMPORT: &str = "re-export-before-import";
/// More is re-exported than is in the member's country.
pub const RE_EXPORT_EXCEEDS_IMPORT: &str = "re-export-exceeds-import";
/// Nothing of the item was on its way back on that day: it was not exported, or not re-exported
/// from where it was imported.
pub const RE_IMPORT_BEFORE_EXPORT: &str = "re-import-before-export";
/// More is re-imported than is on its way back.
pub const RE_IMPORT_EXCEEDS_EXPORT: &str = "re-import-exceeds-export";
/// The member has already recorded this crossing or this voucher.
pub const MOVEMENT_REPEATED: &str = "movement-repeated";
/// The carnet has no movement of this number.
pub const UNKNOWN_MOVEMENT: &str = "unknown-movement";
/// The movement is another member's, is already cancelled, or its goods have moved on.
pub const MOVEMENT_NOT_CANCELLABLE: &str = "movement-not-cancellable";
