//! Throttles logins per account and per source address, with exponential backoff.
//!
//! An attempt counts as failed until it succeeds, so concurrent attempts cannot avoid the delay. A
//! successful login clears only that account's failures. An attacker therefore cannot reset the
//! delay by logging in to their own account. Unknown names are throttled like known ones.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    sync::Arc,
    time::{Duration, Instant},
};

/// The rule for each account. The first failures cause no delay, because people mistype.
const ACCOUNT_RULE: Rule = Rule { free_attempts: 5, max_delay: Duration::from_secs(60) };

/// The rule for each source address, which several people may share. The delay may grow longer than
/// an account's, because a person can still log in from another address.
const SOURCE_RULE: Rule = Rule { free_attempts: 20, max_delay: Duration::from_mins(15) };

/// First delay; it doubles with every further failure.
const FIRST_DELAY: Duration = Duration::from_secs(1);

/// Time after which a failure no longer counts. Together with the delays, this limits the stored
/// failures of an account or address to about 70.
const FAILURE_LIFETIME: Duration = Duration::from_hours(1);

/// Maximum number of tracked accounts and addresses, each a few kilobytes at most. At the limit,
/// the entry whose last failure is the oldest is dropped.
const MAX_TRACKED_KEYS: usize = 4_096;

struct Rule {
    /// Number of attempts that are admitted without a delay.
    free_attempts: usize,
    max_delay: Duration,
}

impl Rule {
    /// Returns the delay that follows this number of failures.
    fn delay(&self, failures: usize) -> Duration {
        let Some(doublings) = failures.checked_sub(self.free_attempts) else {
            return Duration::ZERO;
        };
        // 2^10 seconds already exceed the maximum delay of both rules.
        FIRST_DELAY.saturating_mul(1 << doublings.min(10)).min(self.max_delay)
    }
}

/// The account or address for which failures are counted.
#[derive(PartialEq, Eq, PartialOrd, Ord, Clone)]
enum Key {
    Account(Arc<str>),
    Source(IpAddr),
    /// Single sign-on attempts from an address. They are counted separately from password attempts,
    /// so that a failing provider does not lock out local accounts.
    Sso(IpAddr),
}

impl Key {
    fn rule(&self) -> Rule {
        match self {
            Key::Account(_) => ACCOUNT_RULE,
            Key::Source(_) | Key::Sso(_) => SOURCE_RULE,
        }
    }
}

struct Failure {
    at: Instant,
    /// The account name that was tried; `None` for single sign-on.
    account: Option<Arc<str>>,
}

/// The recent failures of each key, oldest first.
#[derive(Default)]
pub(super) struct Throttle(BTreeMap<Key, Vec<Failure>>);

impl Throttle {
    /// Begins a login attempt.
    ///
    /// # Errors
    /// The remaining delay, if the attempt comes too early. Such an attempt does not count.
    pub(super) fn begin(
        &mut self,
        account: &str,
        source: IpAddr,
        now: Instant,
    ) -> Result<(), Duration> {
        self.admit_attempt(&keys(account, source), Some(&truncate_name(account)), now)
    }

    /// Begins an attempt to finish a single sign-on login.
    pub(super) fn begin_sso(&mut self, source: IpAddr, now: Instant) -> Result<(), Duration> {
        self.admit_attempt(&[Key::Sso(source_network(source))], None, now)
    }

    /// Removes the single sign-on attempt that began at `started_at`.
    pub(super) fn record_sso_success(&mut self, source: IpAddr, started_at: Instant) {
        self.remove_failures(&Key::Sso(source_network(source)), |failure| failure.at == started_at);
    }

    /// Records an attempt as a failure under each of `keys`. If a key is still throttled, records
    /// nothing and returns the longest remaining delay as the error.
    fn admit_attempt(
        &mut self,
        keys: &[Key],
        account: Option<&Arc<str>>,
        now: Instant,
    ) -> Result<(), Duration> {
        for key in keys {
            self.remove_failures(key, |failure| {
                now.saturating_duration_since(failure.at) >= FAILURE_LIFETIME
            });
        }
        let wait =
            keys.iter().filter_map(|key| self.remaining_delay(key, now)).max().unwrap_or_default();
        if !wait.is_zero() {
            return Err(wait);
        }
        for key in keys {
            self.evict_if_full(key);
            let failure = Failure { at: now, account: account.cloned() };
            self.0.entry(key.clone()).or_default().push(failure);
        }
        Ok(())
    }

    /// Clears the failures recorded for `account`, including the current attempt. Also removes them
    /// from the count for `source`.
    pub(super) fn record_success(&mut self, account: &str, source: IpAddr) {
        let name = Some(truncate_name(account));
        for key in keys(account, source) {
            self.remove_failures(&key, |failure| failure.account == name);
        }
    }

    /// Clears the failures from `source` in which the user mistyped the name `account` by one
    /// character. If the mistyped name belongs to another account, the failure still counts.
    pub(super) fn clear_misspelled_attempts(
        &mut self,
        account: &str,
        source: IpAddr,
        account_exists: impl Fn(&str) -> bool,
    ) {
        let normalize = |name: &str| name.trim().to_lowercase();
        let is_typo = |name: &str| {
            strsim::osa_distance(&normalize(name), &normalize(account)) <= 1
                && !account_exists(name)
        };
        self.remove_failures(&Key::Source(source_network(source)), |failure| {
            failure.account.as_deref().is_some_and(is_typo)
        });
    }

    fn remove_failures(&mut self, key: &Key, matches: impl Fn(&Failure) -> bool) {
        let Some(failures) = self.0.get_mut(key) else { return };
        failures.retain(|failure| !matches(failure));
        if failures.is_empty() {
            self.0.remove(key);
        }
    }

    fn remaining_delay(&self, key: &Key, now: Instant) -> Option<Duration> {
        let failures = self.0.get(key)?;
        let elapsed = now.saturating_duration_since(failures.last()?.at);
        key.rule().delay(failures.len()).checked_sub(elapsed)
    }

    fn evict_if_full(&mut self, key: &Key) {
        if self.0.len() >= MAX_TRACKED_KEYS && !self.0.contains_key(key) {
            let oldest =
                self.0.iter().min_by_key(|(_, failures)| failures.last().map(|failure| failure.at));
            if let Some(oldest) = oldest.map(|(key, _)| key.clone()) {
                self.0.remove(&oldest);
            }
        }
    }
}

fn source_network(source: IpAddr) -> IpAddr {
    // One IPv6 subscriber has a whole /64 network, so that network counts as one source.
    match source.to_canonical() {
        IpAddr::V6(address) => {
            IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 64)))
        }
        v4 => v4,
    }
}

fn keys(account: &str, source: IpAddr) -> [Key; 2] {
    [Key::Account(truncate_name(account)), Key::Source(source_network(source))]
}

/// Truncates a name that is too long for an account.
fn truncate_name(account: &str) -> Arc<str> {
    account.chars().take(super::account::MAX_NAME_BYTES).collect::<String>().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn source(last: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, last])
    }

    #[test]
    fn delays_double_up_to_the_maximum_without_affecting_other_accounts() {
        let mut throttle = Throttle::default();
        let mut now = Instant::now();
        for _ in 0..ACCOUNT_RULE.free_attempts {
            throttle.begin("ana", source(1), now).unwrap();
        }
        for expected in [1, 2, 4, 8, 16, 32, 60, 60] {
            // From another address each time: only the account is slowed down.
            let from = source(10 + expected);
            let wait = throttle.begin("ana", from, now).unwrap_err();
            assert_eq!(wait, u32::from(expected) * SECOND);
            throttle.begin("beto", source(2), now).unwrap();
            throttle.record_success("beto", source(2));
            now += wait;
            throttle.begin("ana", from, now).unwrap();
        }
    }

    #[test]
    fn a_source_that_tries_many_names_is_slowed_down_whatever_succeeds_in_between() {
        let mut throttle = Throttle::default();
        let now = Instant::now();
        for n in 0..SOURCE_RULE.free_attempts {
            throttle.begin(&format!("name{n}"), source(1), now).unwrap();
            if n % 5 == 0 {
                let own_login = throttle.begin("own", source(1), now);
                own_login.unwrap();
                throttle.record_success("own", source(1));
            }
        }
        assert!(throttle.begin("another", source(1), now).is_err());
        assert!(throttle.begin("another", source(2), now).is_ok());
        assert!(throttle.begin("third", source(1), now + FAILURE_LIFETIME).is_ok());
    }

    #[test]
    fn an_office_with_corrected_typos_and_occasional_wrong_names_never_waits() {
        let mut throttle = Throttle::default();
        let mut now = Instant::now();
        for n in 0..2_000 {
            let name = format!("desk{n}");
            if n % 10 == 0 {
                throttle.begin(&format!("dsek{n}"), source(1), now).unwrap();
            }
            throttle.begin(&name, source(1), now).unwrap();
            throttle.begin(&name, source(1), now).unwrap();
            throttle.record_success(&name, source(1));
            now += 30 * SECOND;
        }
    }

    #[test]
    fn a_corrected_typo_is_not_counted_unless_it_names_an_existing_account() {
        for (typed, account_exists, is_forgiven) in [
            ("dsek", false, true),
            (" DESK", false, true),
            ("dsek", true, false),
            ("root", false, false),
        ] {
            let mut throttle = Throttle::default();
            let now = Instant::now();
            for n in 0..SOURCE_RULE.free_attempts {
                throttle.begin(&format!("{typed}{n}"), source(1), now).unwrap();
                throttle
                    .clear_misspelled_attempts(&format!("desk{n}"), source(1), |_| account_exists);
            }
            assert_eq!(throttle.begin("next", source(1), now).is_ok(), is_forgiven, "{typed}");
        }
    }

    #[test]
    fn successful_logins_neither_extend_nor_shorten_the_delays_of_guesses() {
        let admitted_guesses = |logins_per_second: usize| {
            let mut throttle = Throttle::default();
            let start = Instant::now();
            let mut accepted = Vec::new();
            for second in 0..3 * 3_600 {
                let now = start + second * SECOND;
                for _ in 0..logins_per_second {
                    if throttle.begin("own", source(1), now).is_ok() {
                        throttle.record_success("own", source(1));
                    }
                }
                if throttle.begin(&format!("name{second}"), source(1), now).is_ok() {
                    accepted.push(second);
                }
            }
            accepted
        };
        let without_logins = admitted_guesses(0);
        assert_eq!(without_logins, admitted_guesses(2));
        assert!(without_logins.len() <= 3 * 34, "{}", without_logins.len());
    }

    #[test]
    fn a_successful_single_sign_on_leaves_the_delay_unchanged() {
        let mut throttle = Throttle::default();
        let now = Instant::now();
        for _ in 0..SOURCE_RULE.free_attempts {
            throttle.begin_sso(source(1), now).unwrap();
        }
        let later = now + SECOND;
        throttle.begin_sso(source(1), later).unwrap();
        throttle.record_sso_success(source(1), later);
        throttle.begin_sso(source(1), later).unwrap();
        assert_eq!(throttle.begin_sso(source(1), later), Err(2 * SECOND));
    }

    #[test]
    fn a_successful_login_resets_the_account_throttle() {
        let mut throttle = Throttle::default();
        let now = Instant::now();
        for _ in 0..ACCOUNT_RULE.free_attempts {
            throttle.begin("ana", source(1), now).unwrap();
        }
        throttle.record_success("ana", source(1));
        throttle.begin("ana", source(1), now).unwrap();
    }

    #[test]
    fn an_ipv6_network_is_one_source_and_the_table_is_bounded() {
        let one = "2001:db8::1".parse().unwrap();
        let two = "2001:db8::ffff:2".parse().unwrap();
        assert!(keys("a", one) == keys("a", two));
        let mut throttle = Throttle::default();
        let now = Instant::now();
        for n in 0..MAX_TRACKED_KEYS as u32 {
            let from = IpAddr::from((0x0a00_0000 + n).to_be_bytes());
            throttle.begin(&format!("n{n}"), from, now).unwrap();
        }
        assert!(throttle.0.len() <= MAX_TRACKED_KEYS);
    }

    #[test]
    fn the_delay_of_an_address_grows_to_fifteen_minutes() {
        let mut throttle = Throttle::default();
        let mut now = Instant::now();
        for _ in 0..20 {
            throttle.begin_sso(source(1), now).unwrap();
        }
        throttle.begin("ana", source(1), now).expect("passwords are counted separately");
        for expected in [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 900, 900] {
            assert_eq!(throttle.begin_sso(source(1), now), Err(expected * SECOND));
            now += expected * SECOND;
            throttle.begin_sso(source(1), now).unwrap();
        }
    }

    #[test]
    fn a_failure_counts_for_one_hour() {
        for (seconds, expected) in [(3_599, Err(2 * SECOND)), (3_600, Ok(()))] {
            let mut throttle = Throttle::default();
            let start = Instant::now();
            for _ in 0..5 {
                throttle.begin("ana", source(1), start).unwrap();
            }
            let now = start + seconds * SECOND;
            throttle.begin("ana", source(1), now).unwrap();
            assert_eq!(throttle.begin("ana", source(1), now), expected);
        }
    }

    #[test]
    fn a_source_is_an_ipv4_address_or_an_ipv6_network() {
        for (address, expected) in
            [("2001:db8:1:3:8000::5", "2001:db8:1:3::"), ("::ffff:192.0.2.1", "192.0.2.1")]
        {
            assert_eq!(source_network(address.parse().unwrap()).to_string(), expected);
        }
    }

    #[test]
    fn only_a_new_key_evicts_the_oldest_entry_of_a_full_table() {
        let mut throttle = Throttle::default();
        let start = Instant::now();
        let now = start + SECOND;
        throttle.begin_sso(source(1), start).unwrap();
        for n in 1..MAX_TRACKED_KEYS as u32 {
            throttle.begin_sso(IpAddr::from(n.to_be_bytes()), now).unwrap();
        }
        for (address, keeps_oldest) in [(IpAddr::from([0, 0, 0, 1]), true), (source(2), false)] {
            throttle.begin_sso(address, now).unwrap();
            assert_eq!(throttle.0.contains_key(&Key::Sso(source(1))), keeps_oldest);
            assert_eq!(throttle.0.len(), MAX_TRACKED_KEYS);
        }
    }
}
