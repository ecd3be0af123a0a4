//! Names and addresses of a member's authorized operators.

use precinto_protocol::aeo::Scheme;
use serde_json::json;

use crate::{sample::Sample, world::identifier::generate};

/// A synthetic company that holds an authorization.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Company {
    /// Scheme of the identifier.
    pub scheme: &'static str,
    /// Identifier in the national tax or company register of the member's country.
    pub identifier: String,
    /// D-U-N-S number. Only the additional companies have one, not those that
    /// [`Sample::authorizations`] lists.
    pub duns: Option<String>,
    /// Authorization number.
    pub number: String,
    /// Legal name.
    pub name: String,
    /// The `aeo` record: a JSON document without line breaks.
    pub record: String,
}

/// Parts of company names and addresses in one language.
struct Words {
    brands: [&'static str; 31],
    /// Lines of business, with which a company name starts.
    trades: [&'static str; 14],
    broker: &'static str,
    streets: [&'static str; 6],
    /// The company's foreign trade department, which its record names as the contact.
    office: &'static str,
}

#[rustfmt::skip]
const SPANISH: Words = Words {
    brands: [
        "Ñandú Azul", "Peñalumbre", "Río Zafiro", "Cóndor de Ámbar", "Bahía Tornasol", "Ombú Dorado",
        "Jacarandá Austral", "Cañaluna", "Albarracín y Oyarzún", "Colibrí de Plata", "Montañaclara",
        "Ibáñez Quiroval", "Maracuyá del Faro", "Viñasombra", "Guayacán Boreal", "Delfín Cobrizo",
        "Muñoz Etchevarne", "Arrayán Nevado", "Tucán de Jade", "Océano Índigo", "Piñalbar",
        "Yacaré Celeste", "Volcán Sereno", "Güemes y Larrañaga", "Halcón de Sal", "Brújula Carmesí",
        "Vicuña del Alba", "Farallón Quieto", "Alelí del Puerto", "Cigüeña Real", "Trébol de Ónix",
    ],
    trades: [
        "Frigorífico", "Logística", "Química", "Metalúrgica", "Textiles", "Agrícola", "Electrónica",
        "Farmacéutica", "Maderas", "Pesquera", "Cerámicas", "Importadora", "Plásticos", "Alimentos",
    ],
    broker: "Despachos",
    streets: [
        "Avenida de los Ñandúes", "Calle del Astillero", "Camino de la Estación", "Avenida Océano",
        "Calle de los Álamos", "Pasaje del Malecón",
    ],
    office: "Oficina de comercio exterior",
};

#[rustfmt::skip]
const PORTUGUESE: Words = Words {
    brands: [
        "Sabiá de Âmbar", "Ipê Celeste", "Maré Lilás", "Jequitibá do Farol", "Araçá Dourado",
        "Gavião de Prata", "Conceição e Brandão", "Tuiuiú Austral", "Açaí da Aurora", "Ribeirão Safira",
        "Guará de Jade", "Magalhães Taveirós", "Cajá do Porto", "Chapadão Sereno", "Tamanduá Boreal",
        "Jatobá Índigo", "Falcão de Sal", "Bússola Carmim", "Maracujá Nevado", "Assunção e Simões",
        "Igarapé Cobreado", "Carcará Azul", "Três Garças", "Pinhão Real", "Lençol de Ônix",
        "Cambará do Cais", "Sertão Turquesa", "Jaçanã Veloz", "Guaraná da Névoa", "Estação Coral",
        "Butiá Solar",
    ],
    trades: [
        "Frigorífico", "Logística", "Química", "Metalúrgica", "Têxtil", "Agrícola", "Eletrônica",
        "Farmacêutica", "Madeiras", "Calçados", "Cerâmica", "Importação", "Plásticos", "Autopeças",
    ],
    broker: "Despachos",
    streets: [
        "Avenida dos Sabiás", "Rua do Estaleiro", "Estrada da Estação", "Avenida Oceânica",
        "Rua dos Ipês", "Travessa do Armazém",
    ],
    office: "Departamento de comércio exterior",
};

/// Returns the language, the legal forms and some cities of a country.
fn locale(country: &str) -> (&'static Words, [&'static str; 2], &'static [&'static str]) {
    const COMMON_LEGAL_FORMS: [&str; 2] = ["S.A.", "S.R.L."];
    match country {
        "AR" => (&SPANISH, COMMON_LEGAL_FORMS, &["Buenos Aires", "Córdoba", "Neuquén"]),
        "BO" => (&SPANISH, COMMON_LEGAL_FORMS, &["La Paz", "Potosí", "Cochabamba"]),
        "BR" => (&PORTUGUESE, ["S.A.", "Ltda."], &["São Paulo", "Paranaguá", "Itajaí", "Santos"]),
        "CL" => (&SPANISH, ["SpA", "Ltda."], &["Santiago", "Valparaíso", "Concepción", "Arica"]),
        "CO" => (&SPANISH, ["S.A.S.", "Ltda."], &["Bogotá", "Medellín", "Cartagena"]),
        "CR" => (&SPANISH, COMMON_LEGAL_FORMS, &["San José", "Limón"]),
        "EC" => (&SPANISH, ["S.A.", "Cía. Ltda."], &["Quito", "Guayaquil"]),
        "GT" => (&SPANISH, COMMON_LEGAL_FORMS, &["Ciudad de Guatemala", "Cobán"]),
        "MX" => (&SPANISH, ["S.A. de C.V.", "S. de R.L."], &["Querétaro", "Mérida", "Veracruz"]),
        "PE" => (&SPANISH, ["S.A.C.", "E.I.R.L."], &["Lima", "Callao", "Huánuco", "Arequipa"]),
        "PY" => (&SPANISH, COMMON_LEGAL_FORMS, &["Asunción", "Encarnación"]),
        "UY" => (&SPANISH, COMMON_LEGAL_FORMS, &["Montevideo", "Paysandú", "Tacuarembó", "Rivera"]),
        _ => (&SPANISH, COMMON_LEGAL_FORMS, &["Puerto Nuevo"]),
    }
}

const BENEFITS: [&str; 4] =
    ["lower-risk-score", "fewer-controls", "priority-control", "contact-officer"];

/// See [`Sample::companies`].
pub(crate) fn companies(sample: &Sample, additional: usize) -> Vec<Company> {
    let (scheme, template) = sample.country.register;
    let operators = sample.world.operators(sample.country);
    let authorized_operators = operators.iter().filter(|it| it.aeo_number.is_some()).enumerate();
    let mut companies: Vec<Company> = authorized_operators
        .map(|(index, operator)| {
            company(sample, index, operator.identifier.clone(), None, operator.is_broker)
        })
        .collect();
    for index in companies.len()..companies.len() + additional {
        let mut rng = sample.rng("company-identifier", index as u64);
        let is_unused = |candidate: &str| {
            let taken = operators.iter().map(|it| &it.identifier);
            !taken.chain(companies.iter().map(|it| &it.identifier)).any(|taken| taken == candidate)
        };
        let identifier = generate(&mut rng, template, |candidate| {
            scheme.normalize(candidate).is_ok() && is_unused(candidate)
        });
        // The prefix 98 avoids collisions with the operators of `sample.world`, whose D-U-N-S
        // numbers start with 99.
        let duns = generate(&mut rng, "98#######", |it| Scheme::Duns.normalize(it).is_ok());
        companies.push(company(sample, index, identifier, Some(duns), false));
    }
    companies
}

fn company(
    sample: &Sample,
    index: usize,
    identifier: String,
    duns: Option<String>,
    is_broker: bool,
) -> Company {
    let country = sample.country.code;
    let scheme = sample.country.register_scheme().name();
    let (words, legal_forms, cities) = locale(country);
    let mut rng = sample.rng("company", index as u64);
    // When the brands run out, reuse each with the next line of business, so that names stay
    // unique.
    let round = index / words.brands.len();
    let position = index % words.brands.len();
    let first_brand = sample.rng("first-brand", 0).below(words.brands.len() as u64) as usize;
    let brand = words.brands[(first_brand + position) % words.brands.len()];
    let first_trade = sample.rng("trade", position as u64).below(words.trades.len() as u64);
    let trade = words.trades[(first_trade as usize + round) % words.trades.len()];
    let trade = if is_broker { words.broker } else { trade };
    let name = format!("{trade} {brand} {}", rng.pick(&legal_forms));
    let number = format!("{country}-OEA-{:04}", index + 1);

    let mut names = vec![json!({ "kind": "legal", "name": name })];
    if rng.chance_per_mille(300) {
        names.push(json!({ "kind": "trading", "name": brand }));
    }
    let kinds = &["registered", "site"][..rng.between(1, 2) as usize];
    let address = |kind| {
        let street = format!("{} {}", rng.pick(&words.streets), rng.between(100, 4_999));
        json!({ "kind": kind, "street": street, "city": rng.pick(cities), "country": country })
    };
    let addresses: Vec<_> = kinds.iter().map(address).collect();
    let mut identifiers = vec![json!({ "scheme": scheme, "value": identifier })];
    identifiers.extend(duns.iter().map(|it| json!({ "scheme": Scheme::Duns.name(), "value": it })));
    let email = format!("comex@{}.example", number.to_lowercase());
    let record = json!({
        "number": number,
        "names": names,
        "addresses": addresses,
        "contacts": [{ "name": words.office, "email": email }],
        "identifiers": identifiers,
        "benefits": BENEFITS[..rng.between(2, 4) as usize],
    });
    Company { scheme, identifier, duns, number, name, record: record.to_string() }
}
