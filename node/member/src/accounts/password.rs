//! The rules for passwords, and their hashing.

use std::sync::Arc;

use argon2::{
    Algorithm, Argon2, Params, Version,
    password_hash::{PasswordHasher, PasswordVerifier, phc::PasswordHash},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use zeroize::Zeroizing;

use super::{AccountError, account::random_bytes};

/// Memory of one hash, KiB: the first of the settings that the OWASP Password Storage Cheat Sheet
/// recommends for Argon2id (m=19 MiB, t=2, p=1).
const MEMORY_KIB: u32 = 19 * 1024;
/// Number of passes that Argon2 makes over its memory.
const PASSES: u32 = 2;
/// Argon2's degree of parallelism.
const LANES: u32 = 1;
const SALT_BYTES: usize = 16;

/// Maximum concurrent hashes. Logins can therefore use at most 38 MiB and two cores.
const MAX_RUNNING_HASHES: usize = 2;

/// Maximum hashes that are running or queued; further logins are refused with `overloaded`. A hash
/// takes about 30 ms, so the last login in the queue waits less than a second.
const MAX_PENDING_HASHES: usize = 32;

/// Minimum length of a password, in characters. NIST SP 800-63B requires 8 with a second factor and
/// 15 without. This node also throttles login attempts.
pub(super) const MIN_PASSWORD_CHARS: usize = 12;

/// Longest password, in bytes. The limit allows a passphrase, and bounds the work of hashing.
pub(super) const MAX_PASSWORD_BYTES: usize = 128;

/// The commonest passwords that are long enough (from published lists), in lower case.
#[rustfmt::skip]
const COMMON_PASSWORDS: &[&str] = &[
    "123456789012", "1234567890123", "12345678901234", "123456789123", "1234567891011",
    "987654321987", "112233445566", "123123123123", "121212121212", "qwertyuiop12",
    "qwertyuiop123", "1q2w3e4r5t6y", "1qaz2wsx3edc", "qazwsxedcrfv", "zaq12wsxcde3",
    "asdfghjkl123", "abcdefghijkl", "abcdefgh1234", "password1234", "password12345",
    "passwordpassword", "password123!", "passw0rd1234", "p@ssw0rd1234", "contrasena123",
    "contraseña12", "contraseña123", "administrator", "administrador", "administrator1",
    "admin1234567", "adminadmin12", "adminadminadmin", "letmein12345", "welcome12345",
    "welcome123456", "changeme1234", "iloveyou1234", "superman1234", "football1234",
    "futbol123456", "brasil123456", "uruguay12345", "argentina123", "customs12345",
    "aduana123456", "aduanas12345", "trustno1trustno1", "q1w2e3r4t5y6", "1234qwerasdf",
];

/// Checks that `password` is acceptable for the account `name`.
///
/// # Errors
/// `WeakPassword`, with the rule that the password breaks.
pub(super) fn check(name: &str, password: &str) -> Result<(), AccountError> {
    let weak = |rule: String| Err(AccountError::WeakPassword(rule));
    let characters = password.chars().count();
    if characters < MIN_PASSWORD_CHARS || password.len() > MAX_PASSWORD_BYTES {
        return weak(format!(
            "a password must have at least {MIN_PASSWORD_CHARS} characters and at most {MAX_PASSWORD_BYTES} bytes"
        ));
    }
    let lowercase = Zeroizing::new(password.to_lowercase());
    if lowercase.contains(&name.to_lowercase()) {
        return weak("a password must not contain the account's name".into());
    }
    let mut distinct_chars: Vec<char> = lowercase.chars().collect();
    distinct_chars.sort_unstable();
    distinct_chars.dedup();
    if COMMON_PASSWORDS.contains(&lowercase.as_str()) || distinct_chars.len() < 4 {
        return weak("this password is too easy to guess".into());
    }
    Ok(())
}

/// Hashes and checks passwords on threads that may block, with limited concurrency.
pub(super) struct Hasher {
    running: Arc<Semaphore>,
    /// Limits the hashes that are queued or running. A hash keeps this permit while it runs.
    waiting: Arc<Semaphore>,
}

impl Hasher {
    pub(super) fn new() -> Hasher {
        Hasher {
            running: Arc::new(Semaphore::new(MAX_RUNNING_HASHES)),
            waiting: Arc::new(Semaphore::new(MAX_PENDING_HASHES)),
        }
    }

    /// Reserves a slot in the queue.
    ///
    /// # Errors
    /// `Busy` if the queue is full.
    pub(super) fn reserve(&self) -> Result<Reservation<'_>, AccountError> {
        let waiting = self.waiting.clone().try_acquire_owned().map_err(|_| AccountError::Busy)?;
        Ok(Reservation { hasher: self, waiting })
    }
}

/// A slot in the queue for one hash.
pub(super) struct Reservation<'a> {
    hasher: &'a Hasher,
    waiting: OwnedSemaphorePermit,
}

impl Reservation<'_> {
    /// A new hash of `password`, as a PHC string.
    pub(super) async fn hash(self, password: Zeroizing<String>) -> String {
        self.run(move || hash(&password)).await
    }

    /// Whether `password` matches the stored hash. Without a stored hash, the check takes the same
    /// time and fails.
    pub(super) async fn matches(self, password: Zeroizing<String>, stored: Option<String>) -> bool {
        let has_password = stored.is_some();
        let stored = stored.unwrap_or_else(dummy_hash);
        self.run(move || verify(&password, &stored) && has_password).await
    }

    async fn run<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> T {
        let permit = self.hasher.running.clone().acquire_owned().await;
        let permit = permit.expect("the semaphore is never closed");
        // The blocking task owns the permits, so a cancelled request does not free them while its
        // hash is still running.
        let work = move || {
            let output = work();
            drop((permit, self.waiting));
            output
        };
        tokio::task::spawn_blocking(work).await.expect("hashing does not panic")
    }
}

fn argon2() -> Argon2<'static> {
    let params = Params::new(MEMORY_KIB, PASSES, LANES, None);
    let params = params.expect("the constants are in Argon2's ranges");
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
}

fn hash(password: &str) -> String {
    let salt = random_bytes::<SALT_BYTES>();
    let hashed = argon2().hash_password_with_salt(password.as_bytes(), &salt);
    hashed.expect("length and salt are within Argon2's ranges").to_string()
}

/// Returns a dummy hash whose salt and output are zero. Passwords for unknown accounts are checked
/// against it, so that the response time does not reveal whether an account exists.
fn dummy_hash() -> String {
    let salt = "A".repeat(22);
    let output = "A".repeat(43);
    format!("$argon2id$v=19$m={MEMORY_KIB},t={PASSES},p={LANES}${salt}${output}")
}

/// Checks a password, with the Argon2 parameters of the stored hash.
fn verify(password: &str, stored: &str) -> bool {
    // No stored password exceeds the limit, so a longer one cannot match and is not hashed.
    if password.len() > MAX_PASSWORD_BYTES {
        return false;
    }
    PasswordHash::new(stored)
        .is_ok_and(|stored| argon2().verify_password(password.as_bytes(), &stored).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_are_argon2id_with_owasps_parameters_and_a_salt_of_their_own() {
        let one = hash("correct horse battery");
        let two = hash("correct horse battery");
        assert!(one.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{one}");
        assert_ne!(one, two);
        assert!(verify("correct horse battery", &one));
        assert!(!verify("correct horse batterz", &one));
        assert!(!verify("correct horse battery", "not a hash"));
    }

    #[test]
    fn the_dummy_hash_costs_as_much_as_a_real_hash() {
        let lengths = |phc_string: &str| phc_string.split('$').map(str::len).collect::<Vec<_>>();
        let dummy_hash = dummy_hash();
        let real = hash("correct horse battery");
        assert_eq!(lengths(&dummy_hash), lengths(&real));
        assert!(dummy_hash.split('$').take(4).eq(real.split('$').take(4)), "{dummy_hash}");
        // The error must be `PasswordInvalid`. Argon2 returns any other error before it computes
        // the hash, so the check would be faster than for a real account.
        let checked = argon2().verify_password(b"x", &PasswordHash::new(&dummy_hash).unwrap());
        assert_eq!(checked, Err(argon2::password_hash::Error::PasswordInvalid));
    }

    #[test]
    fn a_password_is_refused_if_too_short_too_long_guessable_or_containing_the_name() {
        let long = "ab1 ".repeat(33);
        for bad in
            ["", "short", "elevenchars", &long, "Password1234", "abababababab", "I am OLGA, hello"]
        {
            assert!(check("olga", bad).is_err(), "{bad:?}");
        }
        for good in ["correct horse battery", "ñandú en la pampa", "x9!kQ2#mZ7@p"] {
            check("olga", good).unwrap();
        }
    }

    #[tokio::test]
    async fn logins_beyond_the_bound_are_refused_not_queued() {
        let hasher = Hasher::new();
        let all_permits = hasher.waiting.try_acquire_many(MAX_PENDING_HASHES as u32).unwrap();
        assert!(matches!(hasher.reserve(), Err(AccountError::Busy)));
        drop(all_permits);
        let reservation = hasher.reserve().unwrap();
        assert!(!reservation.matches(Zeroizing::new("x".into()), None).await);
    }

    #[test]
    fn the_longest_and_the_least_varied_passwords_are_accepted() {
        let longest = "abcd".repeat(32);
        check("olga", &longest).unwrap();
        assert!(check("olga", &format!("{longest}a")).is_err());
        assert!(check("olga", "abcabcABCABC").is_err());
        assert!(check("olga", "ñandúñandúñ").is_err(), "the minimum counts characters");
    }

    #[test]
    fn a_password_above_the_limit_matches_no_hash() {
        let cheap =
            Argon2::new(Algorithm::Argon2id, Version::V0x13, Params::new(8, 1, 1, None).unwrap());
        for (bytes, expected) in [(128, true), (129, false)] {
            let password = "a".repeat(bytes);
            let stored = cheap.hash_password_with_salt(password.as_bytes(), &[7; 16]).unwrap();
            assert_eq!(verify(&password, &stored.to_string()), expected);
        }
    }
}
