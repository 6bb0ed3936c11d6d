//! `shopctl token`: the tokens with which machines join the cluster.

use shop::ids::JoinTokenId;
use shopnode_operations as op;

use super::lookup;
use crate::paging::PAGING;
use crate::verb::{Layout, Verb};

pub const NOUN: Verb = noun! {
    /// Create, list and revoke cluster join tokens
    "token":

    /// Create a join token. It is printed once and lets one machine join
    "create"(
        /// Lifetime, 1m to 24h (default: 1h)
        --expires_in "TIME": Option<u64> = parse_lifetime => "expires_in_seconds",
    ) => change(op::CreateJoinToken).says("created token {id}").shows(&[CREATED]);
    /// List join tokens and their states
    "list"(..PAGING) => list(op::ListJoinTokens, &LIST);
    ..lookup::get(op::ListJoinTokens);
    /// Revoke an unused join token
    "revoke"(id: JoinTokenId => path) => change(op::RevokeJoinToken).says("revoked token {$id}");
};

const LIST: Layout = table! {
    "ID": text("id"),
    "STATE": word("state"),
    "NODE": text("node") | dash(),
    "CREATED": time("created_at"),
    "EXPIRES": time("expires_at"),
};

const CREATED: Layout = details! {
    "id": text("id"),
    "token": text("token"),
    "expires": time("expires_at"),
    "use": fixed("echo TOKEN | shopnode join HOST:PORT --data DIR"),
};

/// Reads a lifetime like `90s`, `30m` or `12h`, in seconds.
fn parse_lifetime(text: &str) -> Result<u64, String> {
    let wrong = || "expected a duration such as 90s, 30m or 12h".to_owned();
    let unit = match text.chars().last() {
        Some('s') => 1,
        Some('m') => 60,
        Some('h') => 3_600,
        _ => return Err(wrong()),
    };
    let count: u64 = text[..text.len() - 1].parse().map_err(|_| wrong())?;
    count.checked_mul(unit).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {

    use super::parse_lifetime;

    #[test]
    fn times_have_a_unit() {
        assert_eq!(parse_lifetime("90s"), Ok(90));
        assert_eq!(parse_lifetime("12h"), Ok(43_200));
        for wrong in ["", "m", "90", "1d", "-1m", "1.5h", "99999999999999999999h"] {
            assert!(parse_lifetime(wrong).is_err(), "{wrong}");
        }
    }
}
