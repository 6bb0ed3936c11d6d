//! Shares the process's file descriptors between connections and storage. A node whose storage cannot open a file has to stop,
//! so clients must never take the last one.

use shopnode_base::config::Config;

/// The descriptors that connections leave to storage, peers and outside services. A low limit leaves them half of it.
const RESERVED: u64 = 1_024;
/// The maximum number of concurrent requests to a storefront.
const MAX_STOREFRONT_CONNECTIONS: u64 = 4_096;

/// Raises the soft limit of open files to the hard one, and lowers `http.connections` to what that allows.
pub fn fit(config: &mut Config) {
    let limit = raise_limit();
    let connections = share(limit, config);
    if connections < u64::from(config.http.connections) {
        tracing::warn!(
            limit,
            connections,
            "the open file limit allows fewer connections than http.connections: raise the limit (`ulimit \
             -n`, LimitNOFILE=)"
        );
        config.http.connections = connections as u32;
    }
}

/// Returns `http.connections` as [`fit`] leaves it.
pub fn connections(config: &Config) -> u32 {
    share(raise_limit(), config).min(config.http.connections.into()) as u32
}

/// Returns the maximum number of connections to a storefront.
pub fn storefront_connections(config: &Config) -> usize {
    share(raise_limit(), config).min(MAX_STOREFRONT_CONNECTIONS) as usize
}

/// Returns the descriptors for each port that clients connect to, and for the storefront.
fn share(limit: u64, config: &Config) -> u64 {
    let others = [config.http.tls.redirect_listen.is_some(), !config.edge.upstream.addresses.is_empty()];
    let users = 1 + others.into_iter().map(u64::from).sum::<u64>();
    ((limit - RESERVED.min(limit / 2)) / users).max(1)
}

/// Returns the limit that holds afterwards.
#[allow(unsafe_code, reason = "getrlimit(2) and setrlimit(2) have no safe wrappers in std")]
fn raise_limit() -> u64 {
    let mut limit = libc::rlimit { rlim_cur: libc::RLIM_INFINITY, rlim_max: libc::RLIM_INFINITY };
    // SAFETY: it writes only to `limit`, which outlives the call. If it fails, no limit is known.
    unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) };
    let raised = libc::rlimit { rlim_cur: limit.rlim_max, ..limit };
    // SAFETY: it only reads `raised`, which outlives the call.
    if limit.rlim_cur < limit.rlim_max
        && unsafe { libc::setrlimit(libc::RLIMIT_NOFILE, &raw const raised) } == 0
    {
        return raised.rlim_cur;
    }
    limit.rlim_cur
}

#[cfg(test)]
mod tests {
    use shopnode_base::config::Config;

    use super::share;

    #[test]
    fn all_connections_together_leave_the_reserve() {
        let mut config = Config::default();
        assert_eq!([128, 65_536].map(|limit| share(limit, &config)), [64, 64_512]);
        config.http.tls.redirect_listen = Some(([127, 0, 0, 1], 0).into());
        config.edge.upstream.addresses = vec!["http://storefront.example".to_owned()];
        assert_eq!(share(4_096, &config), 1_024);
    }
}
