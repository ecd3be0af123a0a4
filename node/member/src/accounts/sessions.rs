//! Login sessions. They are only in memory, so a restart of the node ends them all.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use precinto_protocol::hash::Hash;

use super::account::{new_token, token_digest};

/// Maximum sessions of one account: enough for a person with several machines. At the limit, a new
/// login ends the account's least recently used session.
const MAX_PER_ACCOUNT: usize = 8;

/// Maximum number of sessions at the node. Each takes a few hundred bytes. At the limit, a new
/// login ends the least recently used session.
const MAX_SESSIONS: usize = 10_000;

/// The time limits of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionLimits {
    /// Maximum time without a request.
    pub idle: Duration,
    /// Maximum time since the login.
    pub absolute: Duration,
}

impl Default for SessionLimits {
    /// Allows 30 idle minutes, and 12 hours in total, which covers a working day with overtime.
    fn default() -> SessionLimits {
        SessionLimits { idle: Duration::from_mins(30), absolute: Duration::from_secs(12 * 3600) }
    }
}

struct Session {
    account: String,
    started_at: Instant,
    last_used_at: Instant,
}

/// The sessions of a node, by token digest. The tokens themselves are not stored.
pub(super) struct Sessions {
    limits: SessionLimits,
    sessions: BTreeMap<Hash, Session>,
}

impl Sessions {
    pub(super) fn new(limits: SessionLimits) -> Sessions {
        Sessions { limits, sessions: BTreeMap::new() }
    }

    /// Begins a session. Returns its token and its maximum lifetime.
    pub(super) fn begin(&mut self, account: &str, now: Instant) -> (String, Duration) {
        let limits = self.limits;
        self.sessions.retain(|_, session| session.remaining(limits, now).is_some());
        let belongs_to_account = |session: &Session| session.account == account;
        if self.sessions.values().filter(|session| belongs_to_account(session)).count()
            >= MAX_PER_ACCOUNT
        {
            self.end_least_recently_used(belongs_to_account);
        } else if self.sessions.len() >= MAX_SESSIONS {
            self.end_least_recently_used(|_| true);
        }
        let token = new_token();
        let session = Session { account: account.to_owned(), started_at: now, last_used_at: now };
        self.sessions.insert(token_digest(&token), session);
        (token, limits.absolute)
    }

    fn end_least_recently_used(&mut self, is_candidate: impl Fn(&Session) -> bool) {
        let candidates = self.sessions.iter().filter(|(_, session)| is_candidate(session));
        let least_recent =
            candidates.min_by_key(|(_, session)| session.last_used_at).map(|(digest, _)| *digest);
        if let Some(digest) = least_recent {
            self.sessions.remove(&digest);
        }
    }

    /// Returns the account name and the maximum remaining lifetime of a valid session.
    pub(super) fn get(&self, digest: &Hash, now: Instant) -> Option<(String, Duration)> {
        let session = self.sessions.get(digest)?;
        Some((session.account.clone(), session.remaining(self.limits, now)?))
    }

    /// Like [`Sessions::get`], and also restarts the session's idle timer.
    pub(super) fn get_and_refresh(
        &mut self,
        digest: &Hash,
        now: Instant,
    ) -> Option<(String, Duration)> {
        let session = self.sessions.get_mut(digest)?;
        let Some(remaining) = session.remaining(self.limits, now) else {
            self.sessions.remove(digest);
            return None;
        };
        session.last_used_at = now;
        Some((session.account.clone(), remaining))
    }

    /// Ends one session.
    pub(super) fn end(&mut self, digest: &Hash) {
        self.sessions.remove(digest);
    }

    /// Ends all sessions of an account, apart from `except`.
    pub(super) fn end_all_except(&mut self, account: &str, except: Option<&Hash>) {
        self.sessions
            .retain(|digest, session| session.account != account || Some(digest) == except);
    }
}

impl Session {
    /// Returns the maximum remaining lifetime; `None` if the session has expired.
    fn remaining(&self, limits: SessionLimits, now: Instant) -> Option<Duration> {
        let idle = now.saturating_duration_since(self.last_used_at);
        let remaining =
            limits.absolute.checked_sub(now.saturating_duration_since(self.started_at))?;
        (idle < limits.idle && !remaining.is_zero()).then_some(remaining)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    fn sessions() -> (Sessions, Instant) {
        (Sessions::new(SessionLimits::default()), Instant::now())
    }

    #[test]
    fn a_session_ends_half_an_hour_after_its_last_use_and_after_twelve_hours_anyway() {
        let (mut sessions, start) = sessions();
        let (token, _) = sessions.begin("ana", start);
        let digest = token_digest(&token);
        let mut now = start;
        for _ in 0..24 {
            now += 29 * MINUTE;
            assert_eq!(sessions.get_and_refresh(&digest, now).unwrap().0, "ana");
        }
        assert!(sessions.get(&digest, now + MINUTE).is_some(), "the session is still valid");
        assert!(
            sessions.get_and_refresh(&digest, now + 30 * MINUTE).is_none(),
            "`get` must not restart the idle timer"
        );
        assert!(sessions.get_and_refresh(&digest, now).is_none(), "an expired session is removed");
        let (token, _) = sessions.begin("ana", start);
        let digest = token_digest(&token);
        for minute in (0..720).step_by(20) {
            assert!(sessions.get_and_refresh(&digest, start + minute * MINUTE).is_some());
        }
        assert!(
            sessions.get_and_refresh(&digest, start + 720 * MINUTE).is_none(),
            "the absolute time limit has passed"
        );
    }

    #[test]
    fn a_login_over_the_limit_evicts_the_accounts_least_recently_used_session() {
        let (mut sessions, start) = sessions();
        let (other_account_token, _) = sessions.begin("beto", start);
        let tokens: Vec<_> = (0..MAX_PER_ACCOUNT)
            .map(|n| sessions.begin("ana", start + n as u32 * MINUTE / 60).0)
            .collect();
        let now = start + MINUTE;
        assert!(sessions.get_and_refresh(&token_digest(&tokens[0]), now).is_some());
        sessions.begin("ana", now);
        assert!(sessions.get_and_refresh(&token_digest(&tokens[0]), now).is_some());
        assert!(sessions.get_and_refresh(&token_digest(&tokens[1]), now).is_none());
        assert!(sessions.get_and_refresh(&token_digest(&other_account_token), now).is_some());
    }

    #[test]
    fn ending_an_accounts_sessions_can_keep_the_current_one() {
        let (mut sessions, now) = sessions();
        let (current_token, _) = sessions.begin("ana", now);
        let (other_token, _) = sessions.begin("ana", now);
        sessions.end_all_except("ana", Some(&token_digest(&current_token)));
        assert!(sessions.get_and_refresh(&token_digest(&current_token), now).is_some());
        assert!(sessions.get_and_refresh(&token_digest(&other_token), now).is_none());
    }

    #[test]
    fn a_full_node_evicts_the_least_recently_used_session_of_any_account() {
        let (mut sessions, start) = sessions();
        let oldest = token_digest(&sessions.begin("ana", start).0);
        let now = start + MINUTE;
        sessions.sessions.extend((2..10_000_u16).map(|number| {
            let mut digest = Hash::ZERO;
            digest.0[..2].copy_from_slice(&number.to_be_bytes());
            (digest, Session { account: "other".into(), started_at: now, last_used_at: now })
        }));
        sessions.begin("beto", now);
        assert_eq!(sessions.get(&oldest, now), Some(("ana".into(), 719 * MINUTE)));
        sessions.begin("eva", now);
        assert_eq!(sessions.get(&oldest, now), None);
    }
}
