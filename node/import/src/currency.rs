//! Recognizes currency codes in column headings, as in `Value (USD)` and `per EUR`.

use precinto_tabular::fold;

/// The ISO 4217 codes. They distinguish a currency in a heading from a word such as `FOB`, and are
/// not used to validate cells.
const CODES: &str = "AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD BTN BWP BYN BZD \
    CAD CDF CHF CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD \
    HNL HTG HUF IDR ILS INR IQD IRR ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL \
    MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN PGK PHP PKR PLN PYG QAR RON RSD \
    RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP STN SVC SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD \
    UYU UZS VES VND VUV WST XAF XCD XCG XDR XOF XPF YER ZAR ZMW ZWG";

/// Returns the currency code that equals `word`, ignoring case.
pub(crate) fn find_code(word: &str) -> Option<&'static str> {
    CODES.split(' ').find(|code| code.eq_ignore_ascii_case(word))
}

/// Splits a heading into words, in lower case and without accents.
pub(crate) fn words(heading: &str) -> Vec<String> {
    let is_separator = |it: char| it.is_whitespace() || it.is_ascii_punctuation();
    heading.split(is_separator).map(fold).filter(|it| !it.is_empty()).collect()
}
