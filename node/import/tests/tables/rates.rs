//! The table `exchange-rates`, as the publisher and a partner's node read it.

use precinto_import::tables::{ExchangeRates, prepare};
use precinto_protocol::tables::TableKind;

use super::choices;

const RATES: (TableKind, &str, &str) = (TableKind::ExchangeRates, "exchange-rates", "2026-03");

/// Publishes a file, which must succeed. Returns the notice, and the rates that a node reads.
fn published(text: &str, columns: &[&str]) -> (String, Option<ExchangeRates>) {
    let publication = prepare(text.as_bytes(), RATES, &choices(None, columns)).unwrap();
    assert!(publication.table.refusal().is_none(), "{text}");
    let rates = ExchangeRates::read(text.as_bytes(), &publication.source("Bank").unwrap()).ok();
    let notice = publication.notices.last().unwrap();
    assert_eq!(notice.code, if rates.is_some() { "exchange-rates" } else { "no-exchange-rates" });
    (notice.detail.clone(), rates)
}

#[test]
fn the_heading_states_the_base_and_the_direction() {
    let in_base = [("JPY", 0.008), ("KWD", 3.2), ("USD", 1.0)].map(|(it, rate)| (it.into(), rate));
    let expected = ExchangeRates { base: "USD".into(), in_base: in_base.into() };
    for text in [
        "currency,per USD\nKWD,0.3125\nJPY,125\n",
        "currency,units_per_usd\nkwd,0.3125\njpy,125\nusd,1\n",
        "Currency,Code,USD per unit\nDinar,KWD,3.2\nYen,JPY,0.008\nYen,JPY,0.008\n",
        "Cotizaciones\n\nMoneda;Unidades;Cotización en USD\nKWD;1;3,200\nJPY;100;0,8\n\nFuente: BCU\n",
        "Moeda;Taxa em USD\nKWD;3,2\nJPY;0,008\nFonte: BCB;\n",
        "Devise\tPour 1 USD\nKWD\t0,3125\nJPY\t125\n",
        r#"[{"code":"KWD","in USD":3.2},{"code":"JPY","in USD":8e-3}]"#,
    ] {
        let (notice, rates) = published(text, &[]);
        assert_eq!(rates.as_ref(), Some(&expected), "{text}: {notice}");
        let understood = "3 currencies, including the base USD: 1 JPY = 0.008 USD, 1 KWD = 3.2 USD";
        assert!(notice.ends_with(understood), "{notice}");
    }
}

#[test]
fn the_chosen_columns_reach_partners() {
    let text = "Sigla,in UYU,in USD\nEUR,44,1.1\nRUB,N/A,\n";
    let (notice, rates) = published(text, &["Sigla", "in UYU"]);
    assert_eq!(rates.unwrap().in_base["EUR"], 44.0);
    assert!(notice.ends_with("1 EUR = 44 UYU; without a rate: RUB"), "{notice}");
}

#[test]
fn an_uncertain_table_is_published_but_not_used() {
    for (text, cause) in [
        ("currency,rate\nEUR,1.1\n", "no heading states the base currency"),
        ("currency,USD\nEUR,1.1\n", "no heading states the base currency"),
        ("currency,per 100 USD\nEUR,91\n", "no heading states the base currency"),
        ("currency,per day\nEUR,1.1\n", "no heading states the base currency"),
        (r#"{"base":"USD","rates":{"EUR":0.9}}"#, "risk models cannot use"),
        ("currency,in USD,per USD\nEUR,1.25,0.8\n", "both \"in USD\" and \"per USD\""),
        ("country,in USD\nJapan,0.008\n", "no single column has the currencies"),
        ("currency;per USD\nKRW;1.350\n", "line 2: per USD \"1.350\" is ambiguous"),
        ("currency,in USD\nEUR,1.1\nEUR,1.2\n", "line 3: currency \"EUR\" has another rate"),
        ("currency,in USD\nEUR,1\nUSD,0.9\n", "is the base currency, but its rate is not 1"),
        ("currency,per USD\nEUR,0\n", "is not between"),
        ("currency,in USD\n100 JPY,0.8\n", "is not a currency code"),
        ("currency,Nominal,in USD\nEUR,1,1.1\nJPY,100,0.8\n", "may be the number of units"),
        ("currency,units,per USD\nJPY,100,1.25\n", "can count either"),
        ("currency,in USD\nUSD,1\n", "has no rates"),
    ] {
        let (notice, rates) = published(text, &[]);
        assert!(rates.is_none() && notice.contains(cause), "{text}: {notice}");
    }
}
