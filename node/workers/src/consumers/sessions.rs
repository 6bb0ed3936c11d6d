//! Records when each member of a consumer group last sent a heartbeat. Nothing here is replicated.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use shop::broker::{MAX_GROUPS, MAX_MEMBERS};
use shopnode_api_types::broker::SESSION_SECONDS;
use tokio::time::Instant;

/// A member without a heartbeat for this long is silent.
pub const SESSION: Duration = Duration::from_secs(SESSION_SECONDS as u64);
/// A node that has not checked for this long may have missed heartbeats.
const LATE: Duration = Duration::from_secs(5);
/// The most members that a cluster can have.
const MOST: usize = MAX_GROUPS * MAX_MEMBERS;

/// A group and one of its members.
pub type MemberOf = (String, String);

/// The heartbeats that a node remembers while it leads.
#[derive(Debug, Default)]
pub struct Sessions {
    heartbeats: BTreeMap<MemberOf, Instant>,
    checked_at: Option<Instant>,
}

impl Sessions {
    /// Records a heartbeat.
    pub fn record(&mut self, member: MemberOf, now: Instant) {
        if self.heartbeats.len() < MOST || self.heartbeats.contains_key(&member) {
            self.heartbeats.insert(member, now);
        }
    }

    /// Forgets all heartbeats when another node leads.
    pub fn forget(&mut self) {
        *self = Self::default();
    }

    /// Returns which of the `members` are silent. A node that has just become leader, or was paused, has missed
    /// heartbeats. It therefore starts every session at its first check.
    pub fn silent(&mut self, members: &[MemberOf], now: Instant) -> Vec<MemberOf> {
        let checked_at = self.checked_at.replace(now);
        if checked_at.is_none_or(|at| now.duration_since(at) > LATE) {
            self.heartbeats.clear();
        }
        let known: BTreeSet<&MemberOf> = members.iter().collect();
        self.heartbeats.retain(|member, _| known.contains(member));
        let mut silent = Vec::new();
        for member in members {
            let heard = *self.heartbeats.entry(member.clone()).or_insert(now);
            if now.duration_since(heard) > SESSION {
                silent.push(member.clone());
            }
        }
        silent
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::Instant;

    use super::{LATE, MemberOf, SESSION, Sessions};

    fn member(name: &str) -> MemberOf {
        ("g".into(), name.into())
    }

    /// Checks every second up to `seconds`, and returns the members that are silent then.
    fn check(sessions: &mut Sessions, members: &[MemberOf], from: Instant, seconds: u64) -> Vec<String> {
        let mut silent = Vec::new();
        for second in 0..=seconds {
            silent = sessions.silent(members, from + Duration::from_secs(second));
        }
        silent.into_iter().map(|(_, name)| name).collect()
    }

    #[test]
    fn a_member_without_heartbeats_is_silent_after_a_session() {
        let mut sessions = Sessions::default();
        let begin = Instant::now();
        let members = [member("a"), member("b")];
        let session = SESSION.as_secs();
        assert!(check(&mut sessions, &members, begin, session - 1).is_empty());
        sessions.record(member("b"), begin + SESSION - Duration::from_secs(1));
        let on = begin + SESSION;
        assert_eq!(check(&mut sessions, &members, on, 1), ["a"]);
        // A member that left and came back starts a new session.
        assert!(check(&mut sessions, &members[1..], on + Duration::from_secs(2), 0).is_empty());
        assert!(check(&mut sessions, &members, on + Duration::from_secs(3), 0).is_empty());
    }

    #[test]
    fn a_node_that_missed_heartbeats_calls_no_member_silent() {
        let mut sessions = Sessions::default();
        let begin = Instant::now();
        let members = [member("a")];
        let second = Duration::from_secs(1);
        check(&mut sessions, &members, begin, SESSION.as_secs());
        // This process was paused, for longer than a session.
        let back = begin + SESSION * 3;
        assert!(check(&mut sessions, &members, back, SESSION.as_secs()).is_empty());
        assert_eq!(check(&mut sessions, &members, back + SESSION + second, 0), ["a"]);
        // Another node led for a while.
        sessions.forget();
        assert!(check(&mut sessions, &members, back + SESSION + second * 2, 0).is_empty());
        assert!(LATE < SESSION);
    }
}
