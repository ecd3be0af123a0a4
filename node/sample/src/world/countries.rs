//! Countries that trade with each other; administrations of some of them are members.

use precinto_protocol::aeo::Scheme;

/// A country.
#[derive(Debug)]
pub(crate) struct Country {
    /// ISO 3166-1.
    pub(crate) code: &'static str,
    /// Relative share of the country in all trade.
    pub(crate) weight: u64,
    /// HS subheadings of the country's exports.
    pub(crate) exports: &'static [&'static str],
    /// The identifier scheme of the country's operator register, and the template for its
    /// identifiers (see [`super::identifier::generate`]). The generated numbers are higher than any
    /// that the real register has issued.
    pub(crate) register: (Scheme, &'static str),
    /// Hours that local time is ahead of UTC.
    pub(crate) utc_offset_hours: i64,
    /// The customs offices. A country that cannot be a member has no offices.
    pub(crate) offices: &'static [Office],
}

/// A customs office: UN/LOCODE, and the mode of transport (UN/ECE Recommendation 19).
#[derive(Debug)]
pub(crate) struct Office(pub(crate) &'static str, pub(crate) &'static str);

impl Office {
    pub(crate) fn locode(&self) -> &'static str {
        self.0
    }

    pub(crate) fn transport_mode(&self) -> &'static str {
        self.1
    }
}

/// Modes of transport.
pub(crate) const SEA: &str = "1";
pub(crate) const AIR: &str = "4";
pub(crate) const ROAD: &str = "3";

/// Defines a country whose administration can be a member.
const fn member(
    code: &'static str,
    weight: u64,
    register: (Scheme, &'static str),
    utc_offset_hours: i64,
    exports: &'static [&'static str],
    offices: &'static [Office],
) -> Country {
    Country { code, weight, exports, register, utc_offset_hours, offices }
}

/// Defines a country that is only a trading partner.
const fn partner(
    code: &'static str,
    weight: u64,
    register: (Scheme, &'static str),
    exports: &'static [&'static str],
) -> Country {
    Country { code, weight, exports, register, utc_offset_hours: 0, offices: &[] }
}

/// All countries.
pub(crate) const COUNTRIES: &[Country] = &[
    member(
        "AR",
        7,
        (Scheme::ArCuit, "3089######?"),
        -3,
        &["020130", "120190", "220421", "870323", "410411"],
        &[Office("ARBUE", SEA), Office("AREZE", AIR), Office("ARMDZ", ROAD)],
    ),
    member(
        "BO",
        1,
        (Scheme::BoNit, "99#######"),
        -4,
        &["120190", "260300", "410411"],
        &[Office("BOLPB", ROAD), Office("BOSRZ", ROAD), Office("BOVVI", AIR)],
    ),
    member(
        "BR",
        12,
        (Scheme::BrCnpj, "99######0001??"),
        -3,
        &["090111", "120190", "170199", "470329", "640411", "870899"],
        &[Office("BRSSZ", SEA), Office("BRPNG", SEA), Office("BRVCP", AIR), Office("BRIGU", ROAD)],
    ),
    member(
        "CL",
        4,
        (Scheme::ClRut, "39######?"),
        -4,
        &["030214", "080440", "080610", "220421", "260300", "740311", "440711"],
        &[Office("CLSAI", SEA), Office("CLVAP", SEA), Office("CLSCL", AIR), Office("CLARI", ROAD)],
    ),
    member(
        "CO",
        3,
        (Scheme::CoNit, "999######?"),
        -5,
        &["060311", "080390", "090111", "080440"],
        &[Office("COCTG", SEA), Office("COBUN", SEA), Office("COBOG", AIR)],
    ),
    member(
        "CR",
        1,
        (Scheme::CrCedula, "3199######"),
        -6,
        &["080390", "090111", "901890"],
        &[Office("CRLIO", SEA), Office("CRSJO", AIR)],
    ),
    member(
        "EC",
        4,
        (Scheme::EcRuc, "1799######001"),
        -5,
        &["080390", "030617", "060311", "160414", "180100"],
        &[Office("ECGYE", SEA), Office("ECUIO", AIR)],
    ),
    member(
        "GT",
        1,
        (Scheme::GtNit, "99######?"),
        -6,
        &["080390", "090111", "170199", "610910"],
        &[Office("GTPRQ", SEA), Office("GTGUA", AIR)],
    ),
    member(
        "MX",
        7,
        (Scheme::MxRfc, "XX@991231##?"),
        -6,
        &["080440", "852872", "870323", "870899", "901890"],
        &[Office("MXZLO", SEA), Office("MXVER", SEA), Office("MXMEX", AIR), Office("MXNLD", ROAD)],
    ),
    member(
        "PE",
        3,
        (Scheme::PeRuc, "2099######?"),
        -5,
        &["080440", "080610", "090111", "260300", "610910"],
        &[Office("PECLL", SEA), Office("PELIM", AIR), Office("PETCQ", ROAD)],
    ),
    member(
        "PY",
        2,
        (Scheme::PyRuc, "8099####?"),
        -3,
        &["020130", "120190", "440711"],
        &[Office("PYASU", ROAD), Office("PYENO", ROAD)],
    ),
    member(
        "UY",
        2,
        (Scheme::UyRut, "2299####001?"),
        -3,
        &["020130", "040221", "100630", "410411", "470329"],
        &[Office("UYMVD", SEA), Office("UYMVD", AIR), Office("UYRVY", ROAD)],
    ),
    partner(
        "CN",
        24,
        (Scheme::Tin, "CN99##############"),
        &[
            "420222", "610910", "640411", "721049", "847130", "850760", "851713", "852872",
            "854143", "870899", "940360", "950300",
        ],
    ),
    partner(
        "DE",
        4,
        (Scheme::Eori, "DE99#####"),
        &["300490", "842952", "870323", "870899", "901890"],
    ),
    partner("ES", 3, (Scheme::Eori, "ESZ99######"), &["220421", "300490", "330300"]),
    partner("IN", 3, (Scheme::Tin, "IN99########"), &["300490", "610910", "401110"]),
    partner("KR", 3, (Scheme::Tin, "KR99########"), &["401110", "850760", "852872", "870323"]),
    partner(
        "US",
        16,
        (Scheme::Duns, "99#######"),
        &["310210", "330300", "630900", "842952", "847130", "870899", "901890"],
    ),
    partner("VN", 4, (Scheme::Tin, "VN99########"), &["640411", "851713", "854143", "940360"]),
];

impl Country {
    /// Returns the country with this code, if it is in the table.
    pub(crate) fn by_code(code: &str) -> Option<&'static Country> {
        COUNTRIES.iter().find(|country| country.code == code)
    }

    /// Returns the identifier scheme of the country's operator register.
    pub(crate) fn register_scheme(&self) -> Scheme {
        self.register.0
    }

    /// Returns whether trade between the two countries is duty-free. This holds if both can be
    /// members.
    pub(crate) fn has_free_trade_with(&self, other: &Country) -> bool {
        !self.offices.is_empty() && !other.offices.is_empty()
    }
}
