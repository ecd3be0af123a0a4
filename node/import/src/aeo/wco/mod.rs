//! XML messages that follow the structure of the WCO Data Model's package *AEO Master Data*.
//!
//! This module is untested against messages from other systems, so it claims no conformance.
//! docs/reference/IMPORTS.md describes the elements, and their codes from UN/EDIFACT D.24A.
//! A *party* (`MasterDataParty`) is an operator in one role, and one `AdditionalDocument` is one
//! authorization. The message has no elements for the fields `consent` and `publish`.

mod read;
mod write;

use precinto_protocol::aeo::{Scheme, SupplyChainRole};
pub use read::Message;
pub use write::Writer;

/// Codes of document types (UN/EDIFACT code list 1001), each with the AEO types that it stands for.
const TYPES: [(&str, &str); 3] = [("878", "AEOS"), ("879", "AEOC"), ("891", "AEOC+AEOS")];

/// Codes of statuses (list 1373).
const VALID: &str = "10";
const SUSPENDED: &str = "40";
const REVOKED: &str = "41";

/// Codes of roles (list 3035).
const ROLES: [(&str, SupplyChainRole); 10] = [
    ("MF", SupplyChainRole::Manufacturer),
    ("IM", SupplyChainRole::Importer),
    ("EX", SupplyChainRole::Exporter),
    ("CB", SupplyChainRole::Broker),
    ("FW", SupplyChainRole::Forwarder),
    ("CS", SupplyChainRole::Consolidator),
    ("CA", SupplyChainRole::Carrier),
    ("GT", SupplyChainRole::RailOperator),
    ("WH", SupplyChainRole::WarehouseKeeper),
    ("TR", SupplyChainRole::TerminalOperator),
];

/// The generic role code for an AEO. An export uses it for roles that have no code, and names the
/// role in the attribute `name`.
const ANY_ROLE: &str = "DFW";

/// The address type code for a registered address.
const REGISTERED: &str = "4";

/// Maximum length of a party's name, in characters.
pub(super) const MAX_NAME_CHARS: usize = 70;

/// Whether `sender` identifies the member: by its id, by its country, or by the country and an
/// agency, as in `UY-DNA`.
pub fn is_sent_by(sender: &str, member: &str, country: &str) -> bool {
    let first_word = sender.split(|it: char| !it.is_alphabetic()).next().unwrap_or_default();
    sender.eq_ignore_ascii_case(member) || crate::country(first_word) == Some(country)
}

/// Returns the country code of a national tax identifier scheme.
fn country_of_scheme(scheme: Scheme) -> Option<String> {
    let (country, _) = scheme.name().split_once('-').filter(|_| scheme != Scheme::UsMid)?;
    Some(country.to_ascii_uppercase())
}

/// Truncates a text to at most `characters` characters.
pub(super) fn truncate_chars(text: &str, characters: usize) -> &str {
    text.char_indices().nth(characters).map_or(text, |(offset, _)| text[..offset].trim_end())
}
