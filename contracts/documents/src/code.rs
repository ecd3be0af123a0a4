//! Rejection codes, in addition to the SDK's (`bad-arguments`, `unknown-method`, `corrupt-state`).
//! Clients depend on them, so a code never changes its meaning.

/// A member has already issued a document with this digest.
pub const DOCUMENT_EXISTS: &str = "document-exists";
/// No document with this digest was issued.
pub const UNKNOWN_DOCUMENT: &str = "unknown-document";
/// Only the member that issued the document may do this.
pub const NOT_THE_ISSUER: &str = "not-the-issuer";
/// The document is permanently revoked.
pub const DOCUMENT_REVOKED: &str = "document-revoked";
/// The document was replaced by another one.
pub const DOCUMENT_REPLACED: &str = "document-replaced";
/// The title was surrendered to the issuer, so the document can only be replaced or made void.
pub const DOCUMENT_SURRENDERED: &str = "document-surrendered";

/// The document is not a document of title (one that gives the right to the goods), so it has no
/// holder.
pub const NO_TITLE: &str = "no-title";
/// The transfer's number is not the next one, because the title was transferred in the meantime.
pub const STALE_TRANSFER: &str = "stale-transfer";
/// The transfer is not signed by the title's current holder.
pub const NOT_THE_HOLDER: &str = "not-the-holder";
/// The next holder has not signed the transfer, or their key is invalid.
pub const NOT_ACCEPTED: &str = "hand-over-not-accepted";
/// The document cannot be replaced until its holder has surrendered the title.
pub const TITLE_OUTSTANDING: &str = "title-outstanding";

/// The document is not an ATA carnet, so no goods can move under it.
pub const NOT_A_CARNET: &str = "not-a-carnet";
/// The carnet's general list has no item with this number.
pub const UNKNOWN_ITEM: &str = "unknown-item";
/// The movement is before the carnet's first day, or it is an export or import after the last day.
pub const OUTSIDE_VALIDITY: &str = "outside-validity";
/// The wrong member recorded the movement. The issuer records exports and re-imports; other members
/// record imports and re-exports.
pub const WRONG_COUNTRY: &str = "wrong-country";
/// The export has more pieces than are in the issuer's country.
pub const EXPORT_EXCEEDS_LIST: &str = "export-exceeds-list";
/// No piece of the item was exported and en route on the day of the import, and the country that
/// the pieces left is not certain.
pub const IMPORT_BEFORE_EXPORT: &str = "import-before-export";
/// The import has more pieces than are en route.
pub const IMPORT_EXCEEDS_EXPORT: &str = "import-exceeds-export";
/// No piece of the item was in the member's country on that day, or all pieces have since left.
pub const RE_EXPORT_BEFORE_IMPORT: &str = "re-export-before-import";
/// The re-export has more pieces than are in the member's country.
pub const RE_EXPORT_EXCEEDS_IMPORT: &str = "re-export-exceeds-import";
/// No piece of the item was en route home on that day, and the country that the pieces left is not
/// certain.
pub const RE_IMPORT_BEFORE_EXPORT: &str = "re-import-before-export";
/// The re-import has more pieces than are en route home.
pub const RE_IMPORT_EXCEEDS_EXPORT: &str = "re-import-exceeds-export";
/// The member has already recorded this crossing or this voucher.
pub const MOVEMENT_REPEATED: &str = "movement-repeated";
/// The carnet has no movement with this number.
pub const UNKNOWN_MOVEMENT: &str = "unknown-movement";
/// The movement cannot be cancelled: another member recorded it, it is already cancelled, or later
/// movements depend on it.
pub const MOVEMENT_NOT_CANCELLABLE: &str = "movement-not-cancellable";
