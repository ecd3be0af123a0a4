//! Money, HS codes and firms, and the published tables and aliases that make them comparable.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
};

use minicbor::{Decode, Encode};
use precinto_protocol::{
    aeo::{Date, Scheme},
    hash::Hash,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::consignment::{Key, key};

/// Maximum number of successor codes, in later HS editions, under which one result is counted.
const MAX_SUCCESSORS: usize = 100;

/// An ISO 4217 code.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, Encode, Decode,
)]
#[serde(into = "String", try_from = "String")]
#[cbor(transparent)]
pub struct Currency(#[cbor(n(0), with = "minicbor::bytes")] [u8; 3]);

impl Currency {
    /// Reads three capital letters.
    pub fn parse(code: &str) -> Option<Currency> {
        let letters: [u8; 3] = code.as_bytes().try_into().ok()?;
        letters.iter().all(u8::is_ascii_uppercase).then_some(Currency(letters))
    }

    /// Returns the most frequent currency among the member's own amounts, or among all amounts if
    /// it has none. Each item is `(is_own, currency, count)`.
    pub(crate) fn most_used(
        values: impl Iterator<Item = (bool, Currency, i64)>,
    ) -> Option<Currency> {
        let mut counts: BTreeMap<Currency, (i64, i64)> = BTreeMap::new();
        for (is_own, currency, count) in values {
            let (own, all) = counts.entry(currency).or_default();
            *own += i64::from(is_own) * count;
            *all += count;
        }
        counts.into_iter().max_by_key(|(_, counts)| *counts).map(|(currency, _)| currency)
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&String::from_utf8_lossy(&self.0))
    }
}

impl From<Currency> for String {
    fn from(currency: Currency) -> String {
        currency.to_string()
    }
}

impl TryFrom<String> for Currency {
    type Error = String;

    fn try_from(code: String) -> Result<Currency, String> {
        Currency::parse(&code).ok_or_else(|| format!("{code:?} is not a currency"))
    }
}

/// An amount that is not negative.
#[derive(Clone, Copy, PartialEq, Debug, Encode, Decode)]
pub(crate) struct Money {
    #[n(0)]
    pub(crate) amount: f64,
    #[n(1)]
    pub(crate) currency: Currency,
}

impl Money {
    pub(crate) fn read(money: &Value) -> Option<Money> {
        let amount: f64 = money["amount"].as_str()?.parse().ok()?;
        let currency = Currency::parse(money["currency"].as_str()?)?;
        (amount >= 0.0 && amount.is_finite()).then_some(Money { amount, currency })
    }

    pub(crate) fn log_amount(self) -> f32 {
        self.amount.ln() as f32
    }
}

/// An HS chapter, heading or subheading.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
pub(crate) struct Hs {
    #[n(0)]
    number: u32,
    #[n(1)]
    digits: u8,
}

impl Hs {
    pub(crate) fn parse(code: &str) -> Option<Hs> {
        let is_code = matches!(code.len(), 2 | 4 | 6) && code.bytes().all(|it| it.is_ascii_digit());
        Some(Hs { number: code.parse().ok().filter(|_| is_code)?, digits: code.len() as u8 })
    }

    pub(crate) fn digits(self) -> u8 {
        self.digits
    }

    /// Returns the first `digits` digits; `None` if the code has fewer.
    pub(crate) fn prefix(self, digits: u8) -> Option<Hs> {
        let dropped = self.digits.checked_sub(digits)?;
        Some(Hs { number: self.number / 10_u32.pow(dropped.into()), digits })
    }
}

impl From<Hs> for String {
    fn from(Hs { number, digits }: Hs) -> String {
        format!("{number:0width$}", width = digits.into())
    }
}

/// An HS code, and the year of the last edition before the code changed. The year is needed because
/// the same digits can mean different goods after a change. For example, if HS 2022 changed a code
/// of HS 2017, the year is 2017. The year is `None` if no later edition changed the code.
pub(crate) type Code = (Hs, Option<u16>);

/// The exchange rates and the HS correlations that a member uses, as its node serves them.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct PublishedTables {
    /// The versions of the table `exchange-rates`.
    pub exchange_rates: Vec<ExchangeRates>,
    /// The correlation tables.
    pub correlations: Vec<Correlation>,
    /// The names of the table versions that cannot be used, each with the reason.
    pub unusable: Vec<String>,
}

/// One version of the exchange rates, valid from a given day.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ExchangeRates {
    /// The first day, `YYYY-MM-DD`.
    pub from: String,
    /// The currency in which the rates are stated.
    pub base: Option<String>,
    /// The value of one unit of each currency in `base`. Empty if the version cannot be used, so
    /// that no older rate applies.
    pub in_base: BTreeMap<String, f64>,
}

/// The changes between two HS editions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Correlation {
    /// The years of the older and of the newer edition.
    pub editions: [u16; 2],
    /// Maps a code of the older edition to the codes that replace it.
    pub changes: BTreeMap<String, BTreeSet<String>>,
}

/// See [`References::with_aliases`].
type Aliases = dyn Fn(Scheme, &str) -> Option<Hash> + Send + Sync;

/// [`PublishedTables`] and declared aliases, prepared for lookups.
#[derive(Default)]
pub struct References {
    aliases: Option<Arc<Aliases>>,
    /// The currency in which the newest exchange rates are stated.
    base: Option<Currency>,
    /// The value of each currency in a common unit, by the first day on which the rates apply.
    exchange_rates: BTreeMap<Date, BTreeMap<Currency, f64>>,
    /// Maps an edition to the next edition, and to the successors of each subheading that changed
    /// between the two.
    correlations: BTreeMap<u16, (u16, BTreeMap<Hs, Vec<Hs>>)>,
}

impl References {
    /// Indexes the tables. If two correlations start from the same edition, the one that leads to
    /// the nearer edition is used.
    pub fn new(tables: &PublishedTables) -> References {
        let versions = tables
            .exchange_rates
            .iter()
            .filter_map(|version| Some((Date::parse(&version.from)?, version)));
        let versions: BTreeMap<Date, &ExchangeRates> = versions.collect();
        let values = |version: &ExchangeRates| {
            let values =
                version.in_base.iter().filter(|(_, rate)| rate.is_normal() && **rate > 0.0);
            values.filter_map(|(code, value)| Some((Currency::parse(code)?, *value))).collect()
        };
        let mut references = References {
            base: versions.values().rev().find_map(|it| Currency::parse(it.base.as_ref()?)),
            exchange_rates: versions
                .iter()
                .map(|(from, version)| (*from, values(version)))
                .collect(),
            ..References::default()
        };
        tables.correlations.iter().for_each(|it| references.add_correlation(it));
        references
    }

    /// Adds the declared aliases. `aliases` maps a canonical identifier to its firm's id, or to
    /// `None` if the identifier has no alias. It must always return the same result for the same
    /// identifier.
    #[must_use]
    pub fn with_aliases(
        self,
        aliases: impl Fn(Scheme, &str) -> Option<Hash> + Send + Sync + 'static,
    ) -> References {
        References { aliases: Some(Arc::new(aliases)), ..self }
    }

    /// Adds the aliases of `other`. A change between these two references then examines no firm.
    #[must_use]
    pub fn with_aliases_of(self, other: &References) -> References {
        References { aliases: other.aliases.clone(), ..self }
    }

    /// Whether both references are known to have the same aliases.
    pub(crate) fn has_same_aliases(&self, other: &References) -> bool {
        match (&self.aliases, &other.aliases) {
            (Some(own), Some(other)) => Arc::ptr_eq(own, other),
            (own, other) => own.is_none() && other.is_none(),
        }
    }

    pub(crate) fn has_same_correlations(&self, other: &References) -> bool {
        self.correlations == other.correlations
    }

    /// Whether both references convert the amounts of a day in the same way.
    pub(crate) fn converts_alike(&self, other: &References, day: Date) -> bool {
        let [own, other] = [self, other].map(|it| {
            it.exchange_rates.range(..=day).next_back().map(|(_, rates)| (it.base, rates))
        });
        own == other
    }

    /// Returns the key of the firm with this canonical identifier.
    pub(crate) fn firm_key(&self, scheme: Scheme, identifier: &str) -> Key {
        self.aliased_firm_id(scheme, identifier)
            .map_or_else(|| key((scheme.name(), identifier)), key)
    }

    /// Returns the firm id for a canonical identifier; `None` if the identifier has no declared
    /// alias.
    pub(crate) fn aliased_firm_id(&self, scheme: Scheme, identifier: &str) -> Option<Hash> {
        self.aliases.as_ref()?(scheme, identifier)
    }

    fn add_correlation(&mut self, Correlation { editions: [older, newer], changes }: &Correlation) {
        if older >= newer
            || self.correlations.get(older).is_some_and(|(next_edition, _)| *next_edition <= *newer)
        {
            return;
        }
        let subheading = |code: &String| Hs::parse(code.get(..6)?);
        let mut changed: BTreeMap<Hs, Vec<Hs>> = BTreeMap::new();
        for (old, new) in changes.iter().filter_map(|(old, new)| Some((subheading(old)?, new))) {
            changed.entry(old).or_default().extend(new.iter().filter_map(subheading));
        }
        changed.retain(|old, new| new.iter().any(|it| it != old));
        self.correlations.insert(*older, (*newer, changed));
    }

    /// Converts an amount at the exchange rates valid on `day`; `None` if a rate is missing.
    pub(crate) fn convert(&self, money: Money, currency: Currency, day: Date) -> Option<Money> {
        if money.currency == currency {
            return Some(money);
        }
        let (_, values) = self.exchange_rates.range(..=day).next_back()?;
        let amount = money.amount * values.get(&money.currency)? / values.get(&currency)?;
        Some(Money { amount, currency })
    }

    /// Converts an amount into the base currency of the exchange rates.
    pub(crate) fn convert_to_base(&self, money: Money, day: Date) -> Option<Money> {
        self.convert(money, self.base?, day)
    }

    /// Whether correlation tables lead from one edition to a later one.
    pub(crate) fn correlates(&self, older: u16, newer: u16) -> bool {
        self.correlation_chain(Some(older)).any(|(_, (to, _))| *to == newer)
    }

    /// Returns the chain of correlation tables that starts at `edition`, oldest first.
    fn correlation_chain(
        &self,
        edition: Option<u16>,
    ) -> impl Iterator<Item = (&u16, &(u16, BTreeMap<Hs, Vec<Hs>>))> {
        let table_from = |edition: u16| self.correlations.get_key_value(&edition);
        std::iter::successors(edition.and_then(table_from), move |(_, (newer, _))| {
            table_from(*newer)
        })
    }

    /// Returns the code under which the goods of a subheading are looked up.
    pub(crate) fn lookup_code(&self, hs: Hs, edition: Option<u16>) -> Code {
        (
            hs,
            self.correlation_chain(edition)
                .find(|(_, (_, changes))| changes.contains_key(&hs))
                .map(|(older_edition, _)| *older_edition),
        )
    }

    /// Returns the codes under which a result is counted: the declared code, and its successors in
    /// later editions.
    pub(crate) fn code_and_successors(&self, hs: Hs, edition: Option<u16>) -> Vec<Code> {
        let mut codes = vec![self.lookup_code(hs, edition)];
        let mut next_index = 0;
        while let Some(&(hs, last_edition)) = codes.get(next_index) {
            next_index += 1;
            let Some((newer, changes)) = last_edition.and_then(|it| self.correlations.get(&it))
            else {
                continue;
            };
            for successor in changes[&hs].iter().map(|it| self.lookup_code(*it, Some(*newer))) {
                if codes.len() <= MAX_SUCCESSORS && !codes.contains(&successor) {
                    codes.push(successor);
                }
            }
        }
        codes
    }
}
