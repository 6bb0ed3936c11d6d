//! The codes of errors of `shopnode join`, besides those of the HTTP API. `shopctl explain` has a page for
//! each.

/// A code that a binary writes to its own log or terminal. No HTTP response has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LocalCode {
    pub code: &'static str,
    /// One line that says what happened.
    pub title: &'static str,
    /// What the reader of the error can do.
    pub advice: &'static str,
}

pub(super) const fn page(code: &'static str, title: &'static str, advice: &'static str) -> LocalCode {
    LocalCode { code, title, advice }
}

/// All of these codes. Append only: the codes are a contract.
pub const JOIN_CODES: &[LocalCode] = &[
    page(
        "join_unreachable",
        "The specified node is unreachable",
        "Nothing was sent. Check HOST:PORT (the cluster's UDP port, not the HTTP port), the firewalls, and that the node is running. Then run the command again.",
    ),
    page(
        "join_pin_mismatch",
        "The remote node claims to belong to the token's cluster, but failed verification",
        "Nothing was sent. This may be a man-in-the-middle attack: check the address. A token created before `shopctl authority rotate` pins the old certificate authority: create a new token.",
    ),
    page(
        "join_wrong_cluster",
        "The remote node reports a different cluster than the join token",
        "Nothing was sent. Specify a node of the cluster that created the token, or create a token in the remote node's cluster.",
    ),
    page(
        "join_busy",
        "The node has received too many join requests",
        "The request was not processed. Run the command again in a moment.",
    ),
    page(
        "join_lost",
        "The connection was lost during the join",
        "Run the command again with the same token and directory. A machine that was already enrolled gets the same id.",
    ),
    page("join_too_large", "The request is too large", "Shorten the node's name, zone or addresses."),
    page(
        "join_unavailable",
        "The cluster cannot accept the new node right now",
        "The cluster may be electing a leader or may have lost quorum. Run the command again with the same token. See `shopctl status` for details.",
    ),
    page(
        "join_bad_request",
        "The remote node could not parse the request",
        "The shopnode versions may be incompatible. Install the cluster's version on this machine.",
    ),
    page(
        "join_bad_answer",
        "The remote node's response could not be parsed",
        "The shopnode versions may be incompatible. Install the cluster's version on this machine, and run the command again.",
    ),
    page(
        "token_malformed",
        "The join token is invalid or truncated",
        "Copy the entire token, starting with `shopnode-join_`. An altered character is detected before anything is sent.",
    ),
    page(
        "token_newer",
        "The join token was created by a newer version of shopnode",
        "Install the cluster's version on this machine first.",
    ),
    page(
        "join_address_unreachable",
        "The cluster cannot reach this machine at the address that it advertises",
        "No node was added, and the token is still valid. Correct --cluster, cluster.listen or cluster.advertise, or allow UDP traffic to that port, and run the command again. If the address only works once the node runs, pass --skip-address-check.",
    ),
];

#[cfg(test)]
mod tests {
    use shop::Code;

    use super::JOIN_CODES;

    #[test]
    fn each_is_there_once_and_not_among_those_of_the_api_but_where_it_means_the_same() {
        for (at, page) in JOIN_CODES.iter().enumerate() {
            assert!(JOIN_CODES[..at].iter().all(|other| other.code != page.code), "{}", page.code);
            assert_eq!(Code::find(page.code), None, "{}", page.code);
            assert!(!page.title.ends_with('.') && page.advice.ends_with('.'), "{}", page.code);
        }
    }
}
