//! Exports authorizations as a WCO XML message.

use precinto_protocol::aeo::{AeoType, Date, Scheme, Standing};

use super::{
    ANY_ROLE, MAX_NAME_CHARS, REGISTERED, REVOKED, ROLES, SUSPENDED, TYPES, VALID,
    country_of_scheme, truncate_chars,
};
use crate::{
    Error, Notice,
    aeo::{Holder, RecordedAuthorization},
    problem::Examples,
};

/// Builds a message piece by piece, and tracks the values that the format cannot represent.
#[derive(Default)]
pub struct Writer {
    roles_without_code: Examples,
    statuses_without_code: Examples,
    /// The authorizations whose holder's name or address was shortened.
    truncated_authorizations: Examples,
}

impl Writer {
    /// The end of a message.
    pub const END: &'static str = "</AIP>\n";

    /// Returns the start of a message between the customs administrations of two countries, written
    /// at `time_ms`.
    ///
    /// # Errors
    /// `bad-character` if XML cannot hold a country's code.
    pub fn start(from: &str, to: &str, time_ms: u64) -> Result<String, Error> {
        let office = |name: &str, country: &str| {
            let id = element("ID", country)?;
            Ok::<String, Error>(format!("  <{name}><TypeCode>5</TypeCode>{id}</{name}>\n"))
        };
        Ok(format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
             <AIP xmlns=\"urn:wco:datamodel:WCO:AEO_MasterData:4\" xmlns:ds=\"urn:wco:datamodel:WCO:AEO_MasterData_DS:4\">\n  \
             <FunctionCode>9</FunctionCode>\n  {}\n  <TypeCode>10</TypeCode>\n{}{}",
            element("FunctionalReferenceID", &format!("{from}-{to}-{time_ms}"))?,
            office("MasterDataRecipient", to)?,
            office("MasterDataSender", from)?,
        ))
    }

    /// Returns one `MasterDataParty` element for each role of an authorization.
    ///
    /// # Errors
    /// `bad-character` if a value has a character that XML cannot hold.
    pub fn parties(
        &mut self,
        number: &str,
        recorded: &RecordedAuthorization,
        identifier: &(Scheme, String),
        holder: Option<&Holder>,
    ) -> Result<String, Error> {
        let mut is_truncated = false;
        let mut truncated_element = |name: &str, text: &str, max_chars: usize| {
            is_truncated |= truncate_chars(text, max_chars) != text;
            element(name, truncate_chars(text, max_chars))
        };
        let name =
            truncated_element("Name", holder.map_or("", |it| it.name.as_str()), MAX_NAME_CHARS)?;
        let (id, country) = identification(identifier)?;
        let mut trailing_elements = vec![country];
        if let Some(holder) = holder.filter(|it| !it.city.is_empty()) {
            trailing_elements.push(format!(
                "<Address><TypeCode>{REGISTERED}</TypeCode>{}{}{}{}</Address>",
                truncated_element("CityName", &holder.city, 35)?,
                element("CountryCode", &holder.country)?,
                truncated_element("Line", &holder.street, 256)?,
                truncated_element("PostcodeID", &holder.postcode, 17)?,
            ));
        }
        let other_identifiers =
            holder.iter().flat_map(|it| &it.identifiers).filter(|it| *it != identifier);
        for (sequence, other) in (1_u32..).zip(other_identifiers) {
            let (id, country) = identification(other)?;
            trailing_elements.push(format!(
                "<AdditionalIdentifier><SequenceNumeric>{sequence}</SequenceNumeric>{id}{country}</AdditionalIdentifier>"
            ));
        }
        trailing_elements.push(document(number, recorded)?);
        let mut parties = String::new();
        for role in &recorded.terms.roles {
            let role = match ROLES.iter().find(|it| it.1 == *role) {
                Some((code, _)) => format!("<RoleCode>{code}</RoleCode>"),
                None => {
                    self.roles_without_code.add(format_args!("{number} ({role})"));
                    format!("<RoleCode name=\"{role}\">{ANY_ROLE}</RoleCode>")
                }
            };
            parties += "  <MasterDataParty>\n";
            for line in [&name, &id, &role]
                .into_iter()
                .chain(&trailing_elements)
                .filter(|it| !it.is_empty())
            {
                parties.extend(["    ", line.as_str(), "\n"]);
            }
            parties += "  </MasterDataParty>\n";
        }
        if is_truncated {
            self.truncated_authorizations.add(number);
        }
        if matches!(recorded.standing, Standing::Withdrawn | Standing::Annulled) {
            self.statuses_without_code.add(format_args!("{number} ({})", recorded.standing));
        }
        Ok(parties)
    }

    /// Returns warnings about the information that the export lost.
    pub fn notices(&self) -> Vec<Notice> {
        let roles_message =
            "these roles have no code, and are written as DFW with their name in an attribute";
        let notices = [
            self.roles_without_code.notice("roles-without-code", roles_message),
            self.statuses_without_code.notice(
                "statuses-without-code",
                "these statuses have no code, and are written as revoked",
            ),
            self.truncated_authorizations.notice(
                "shortened-values",
                "the name or address is shortened to the message's limit for",
            ),
        ];
        notices.into_iter().flatten().collect()
    }
}

/// Returns two XML elements: the identifier, and its issuing country.
fn identification((scheme, value): &(Scheme, String)) -> Result<(String, String), Error> {
    let prefix = value.get(..2).filter(|_| matches!(scheme, Scheme::Tin | Scheme::Eori));
    let country =
        country_of_scheme(*scheme).unwrap_or_else(|| prefix.unwrap_or_default().to_owned());
    Ok((
        format!("<ID schemeID=\"{scheme}\">{}</ID>", escaped(value)?),
        element("IdentificationIssuingCountryCode", &country)?,
    ))
}

/// Returns the `AdditionalDocument` element: the authorization's dates, number, status and type.
fn document(number: &str, recorded: &RecordedAuthorization) -> Result<String, Error> {
    let date = |name: &str, day: Date| {
        let day = day.to_string().replace('-', "");
        format!(
            "\n      <{name}><ds:DateTimeString formatCode=\"102\">{day}</ds:DateTimeString></{name}>"
        )
    };
    let status = match recorded.standing {
        // These three share one code. The receiver distinguishes them by the validity dates.
        Standing::NotYetValid | Standing::Valid | Standing::Expired => VALID,
        Standing::Suspended => SUSPENDED,
        Standing::Revoked | Standing::Withdrawn | Standing::Annulled => REVOKED,
    };
    let [security, simplifications, both] = TYPES.map(|it| it.0);
    let types = match recorded.terms.types[..] {
        [AeoType::S] => security,
        [AeoType::C] => simplifications,
        _ => both,
    };
    Ok(format!(
        "<AdditionalDocument>{}{}\n      {}\n      <StatusCode>{status}</StatusCode>\n      <TypeCode>{types}</TypeCode>\n    </AdditionalDocument>",
        date("EffectiveDateTime", recorded.valid_from),
        recorded.terms.valid_until.map(|it| date("ExpirationDateTime", it)).unwrap_or_default(),
        element("ID", number)?,
    ))
}

/// Returns an element with a text, or an empty string if the text is empty.
fn element(name: &str, text: &str) -> Result<String, Error> {
    Ok(if text.is_empty() { String::new() } else { format!("<{name}>{}</{name}>", escaped(text)?) })
}

fn escaped(text: &str) -> Result<String, Error> {
    let mut result = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => result += "&amp;",
            '<' => result += "&lt;",
            '>' => result += "&gt;",
            '"' => result += "&quot;",
            '\'' => result += "&apos;",
            // An XML parser would turn a literal carriage return into a line feed.
            '\r' => result += "&#13;",
            '\t' | '\n' | ' '..='\u{fffd}' | '\u{10000}'.. => result.push(character),
            _ => {
                let message =
                    format!("XML cannot hold the character U+{:04X}", u32::from(character));
                return Err(Error::new(
                    "bad-character",
                    message,
                    "correct the operator's aeo record",
                ));
            }
        }
    }
    Ok(result)
}
