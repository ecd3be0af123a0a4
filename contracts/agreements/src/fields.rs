//! Validation of the fields of an agreement.

use alloc::{format, vec::Vec};

use precinto_contract::{
    Result, bad_argument, check_member, check_name, check_set, check_validity,
};
use precinto_protocol::{
    agreements::{MAX_ID_BYTES, Share, Terms},
    cbor,
    commitment::{MAX_POINTER_BYTES, RecordType},
    identity::MemberId,
};

/// Maximum number of parties to one agreement. It is twice the number of members of CADENA, the
/// largest network in `network-configs/`.
pub const MAX_PARTIES: usize = 16;

/// Maximum number of withheld fields per record type. Parties that need to withhold more should
/// reconsider which records they share.
pub const MAX_WITHHELD: usize = 64;

/// Maximum size of the encoded terms, in bytes. The agreement with the status of all its parties
/// must fit into an event; otherwise a party could not suspend or leave it.
pub const MAX_TERMS_BYTES: usize = 3 * 1024;

/// Maximum retention period for received records, in days (100 years).
const MAX_KEEP_DAYS: u32 = 36_525;

pub(crate) fn check_id(field: &str, id: &str) -> Result<()> {
    check_name(field, id, MAX_ID_BYTES)
}

pub(crate) fn check_parties(parties: &[MemberId]) -> Result<()> {
    if !(2..=MAX_PARTIES).contains(&parties.len()) {
        return Err(bad_argument("parties", "must list 2 to 16 members"));
    }
    check_set("parties", 2, parties)?;
    parties.iter().try_for_each(|party| check_member("parties", party))
}

pub(crate) fn check_terms(terms: &Terms) -> Result<()> {
    let types: Vec<_> = terms.shares.iter().map(|it| it.record_type).collect();
    if types.is_empty() && terms.text.is_none() {
        return Err(bad_argument("terms.shares", "must not be empty, unless terms.text is set"));
    }
    check_set("terms.shares", 0, &types)?;
    check_set("terms.purposes", 1, &terms.purposes)?;
    terms.shares.iter().try_for_each(check_share)?;
    check_validity("terms.", terms.valid_from, terms.valid_until)?;
    if cbor::encode(terms).len() > MAX_TERMS_BYTES {
        return Err(bad_argument(
            "terms",
            "must be at most 3072 bytes: withhold a parent such as /lines/*/checked, not each field in it",
        ));
    }
    if !terms.keep_days.is_none_or(|days| (1..=MAX_KEEP_DAYS).contains(&days)) {
        return Err(bad_argument("terms.keep_days", "must be 1 to 36525"));
    }
    if terms.two_persons == Some(false) {
        return Err(bad_argument("terms.two_persons", "must be true or omitted"));
    }
    terms.replaces.as_ref().map_or(Ok(()), |id| check_id("terms.replaces", id))
}

fn check_share(share: &Share) -> Result<()> {
    let Share { record_type, withheld, chapters, categories, aeo_types, aeo_roles } = share;
    let field = |name: &str| format!("terms.shares ({record_type}): {name}");
    let (allows_chapter_filter, allows_category_filter) = match record_type {
        RecordType::ControlResult => (true, true),
        RecordType::ReferenceData => (false, true),
        RecordType::Aeo | RecordType::ReferenceTable | RecordType::Document => (false, false),
        RecordType::Model => {
            return Err(bad_argument("terms.shares", "models cannot be shared as records"));
        }
    };
    if withheld.len() > MAX_WITHHELD || !withheld.iter().all(|it| is_pointer(it)) {
        let rule = "must be at most 64 JSON pointers, such as /author or /lines/*/value";
        return Err(bad_argument(&field("withheld"), rule));
    }
    check_set(&field("withheld"), 0, withheld)?;
    check_set(&field("chapters"), 0, chapters)?;
    check_set(&field("categories"), 0, categories)?;
    check_set(&field("aeo_types"), 0, aeo_types)?;
    check_set(&field("aeo_roles"), 0, aeo_roles)?;
    if !chapters.is_empty() && !allows_chapter_filter
        || !chapters.iter().all(|it| (1..=97).contains(it))
    {
        return Err(bad_argument(&field("chapters"), "must be 1 to 97; only for control results"));
    }
    if !categories.is_empty() && !allows_category_filter {
        return Err(bad_argument(&field("categories"), "not allowed for this record type"));
    }
    if *record_type != RecordType::Aeo && !(aeo_types.is_empty() && aeo_roles.is_empty()) {
        return Err(bad_argument(&field("aeo_types"), "allowed only for operator details"));
    }
    Ok(())
}

fn is_pointer(text: &str) -> bool {
    let mut names = text.split('/');
    text.len() <= MAX_POINTER_BYTES
        && names.next() == Some("")
        && text.len() > 1
        && names.all(|it| !it.is_empty())
}
