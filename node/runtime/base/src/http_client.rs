//! Creates HTTP clients that need the system's CA certificates only for https. By default a client cannot be built without
//! them, whatever it will call.

use std::sync::LazyLock;

use reqwest::{Client, ClientBuilder};

static HAS_SYSTEM_ROOTS: LazyLock<bool> = LazyLock::new(|| Client::builder().build().is_ok());

/// Returns the builder of a client for `url`.
pub fn builder(url: &str) -> ClientBuilder {
    if goes_without_roots(url) { Client::builder().tls_certs_only([]) } else { Client::builder() }
}

/// Returns whether `url` is plain HTTP and the system has no CA certificates. Where it has some they stay in use, because the
/// way to the server may lead through a proxy with https.
pub fn goes_without_roots(url: &str) -> bool {
    url.starts_with("http://") && !*HAS_SYSTEM_ROOTS
}
