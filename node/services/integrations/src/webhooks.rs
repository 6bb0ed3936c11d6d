//! Sends requests to the merchant's webhook endpoints, by "Delivery success and failure" of Standard Webhooks 1.0.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use reqwest::header::{HeaderValue, RETRY_AFTER};
use reqwest::{Method, RequestBuilder, Url};
use shopnode_base::config::{Cidr, Config, Outbound};

use crate::guarded::{GuardedClient, RequestError};

const TIMEOUT: Duration = Duration::from_secs(15);
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);
const MAX_URL_BYTES: usize = 2_048;
/// A connection can be used again only if its response was read to the end.
const MAX_RESPONSE_BYTES: usize = 64 << 10;
const EXCERPT_CHARS: usize = 200;
const MAX_RETRY_AFTER: Duration = Duration::from_secs(3_600);

#[derive(Debug)]
pub struct WebhookClient {
    http: GuardedClient,
    networks: Vec<Cidr>,
}

#[derive(Debug, Default)]
pub struct Attempt {
    pub status: Option<u16>,
    pub took: Duration,
    /// `None` for a success.
    pub error: Option<String>,
    pub retry_after: Duration,
}

impl WebhookClient {
    pub fn new(config: &Config) -> Self {
        let networks = config.webhooks.allow_networks.clone();
        let settings = Outbound { enabled: config.outbound.enabled, allowed_networks: networks.clone() };
        Self { http: GuardedClient::new(settings), networks }
    }

    /// Returns an endpoint's URL as it is stored. Its host need not exist yet. Each request checks its addresses again.
    ///
    /// # Errors
    /// Why the shop would not send to it.
    pub async fn check(&self, typed: &str) -> Result<String, String> {
        let url = Url::parse(typed.trim()).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.filter(|url| url.as_str().len() <= MAX_URL_BYTES);
        let url = url.ok_or(format!("expected an https URL of at most {MAX_URL_BYTES} characters"))?;
        if !url.username().is_empty() || url.password().is_some() {
            return Err(
                "the URL must not contain a user name or password: set an Authorization header instead"
                    .to_owned(),
            );
        }
        drop(self.http.request(Method::POST, url.clone()).map_err(explain)?);
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let addresses = match host.parse::<IpAddr>() {
            Ok(address) => vec![address],
            Err(_) => match tokio::time::timeout(LOOKUP_TIMEOUT, self.http.addresses(host)).await {
                Ok(Err(RequestError::UnknownHost)) | Err(_) => Vec::new(),
                Ok(found) => found.map_err(explain)?,
            },
        };
        let is_listed = |address: &IpAddr| self.networks.iter().any(|network| network.contains(*address));
        if url.scheme() == "http" && (addresses.is_empty() || !addresses.iter().all(is_listed)) {
            return Err("use https: http is only for hosts in webhooks.allow_networks".to_owned());
        }
        Ok(url.into())
    }

    /// `secret` is the name and the value of a further header.
    pub async fn post(
        &self,
        url: &str,
        headers: [(&'static str, String); 4],
        secret: Option<(&str, &[u8])>,
        body: Vec<u8>,
    ) -> Attempt {
        let began = Instant::now();
        let attempt = self.try_post(url, headers, secret, body).await;
        let attempt =
            attempt.unwrap_or_else(|error| Attempt { error: Some(explain(error)), ..Attempt::default() });
        Attempt { took: began.elapsed(), ..attempt }
    }

    /// Begins a request that reaches only allowed addresses, and follows no redirect.
    pub(crate) fn request(
        &self,
        url: &str,
        headers: [(&'static str, String); 4],
    ) -> Result<RequestBuilder, RequestError> {
        let request = self.http.request(Method::POST, url.parse().map_err(|_| RequestError::InvalidUrl)?)?;
        Ok(headers.into_iter().fold(request, |request, (name, value)| request.header(name, value)))
    }

    async fn try_post(
        &self,
        url: &str,
        headers: [(&'static str, String); 4],
        secret: Option<(&str, &[u8])>,
        body: Vec<u8>,
    ) -> Result<Attempt, RequestError> {
        let mut request = self.request(url, headers)?;
        if let Some((name, value)) = secret
            && let Ok(mut value) = HeaderValue::from_bytes(value)
        {
            value.set_sensitive(true);
            request = request.header(name, value);
        }
        let mut response = request.body(body).timeout(TIMEOUT).send().await?;
        let status = response.status();
        let mut text = Vec::new();
        while text.len() < MAX_RESPONSE_BYTES
            && let Ok(Some(chunk)) = response.chunk().await
        {
            text.extend_from_slice(&chunk);
        }
        let mut attempt = Attempt { status: Some(status.as_u16()), ..Attempt::default() };
        if status.is_redirection() {
            attempt.error = Some(format!("{status}: redirects are not followed, so use the final URL"));
        } else if !status.is_success() {
            let mut excerpt = shop::input::line(&String::from_utf8_lossy(&text));
            // An error page may quote the credentials, with or without their scheme.
            for word in String::from_utf8_lossy(secret.unwrap_or_default().1).split_whitespace() {
                excerpt = excerpt.replace(word, "*");
            }
            let excerpt = String::from_iter(excerpt.chars().filter(|c| !c.is_control()).take(EXCERPT_CHARS));
            attempt.error =
                Some(if excerpt.is_empty() { status.to_string() } else { format!("{status}: {excerpt}") });
            let seconds =
                response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
            attempt.retry_after = Duration::from_secs(seconds.unwrap_or(0)).min(MAX_RETRY_AFTER);
        }
        Ok(attempt)
    }
}

pub(crate) fn explain(error: RequestError) -> String {
    match error {
        RequestError::NotPublic => {
            "the host has no public address: to allow it, add its network to webhooks.allow_networks"
                .to_owned()
        }
        other => other.to_string().chars().take(EXCERPT_CHARS).collect(),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    use http::StatusCode;

    use super::{Duration, GuardedClient, Outbound, WebhookClient};

    /// Knows only `erp.test`, which is this machine.
    fn client(networks: &[&str]) -> WebhookClient {
        let networks = Vec::from_iter(networks.iter().map(|network| network.parse().unwrap()));
        let hosts = [("erp.test".to_owned(), vec![[127, 0, 0, 1].into()])].into();
        let settings = Outbound { enabled: true, allowed_networks: networks.clone() };
        WebhookClient { http: GuardedClient::with_hosts(settings, hosts), networks }
    }

    #[tokio::test]
    async fn a_private_address_gets_requests_only_if_its_network_is_listed() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let requests = Arc::new(AtomicU32::new(0));
        let port = listener.local_addr().unwrap().port();
        let counted = requests.clone();
        let busy = move || async move {
            counted.fetch_add(1, Ordering::Relaxed);
            (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "7")], "slow\ndown")
        };
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(busy)).into_future());
        let strict = client(&[]);
        let open = client(&["127.0.0.0/8"]);
        let headers = || ["a", "b", "c", "d"].map(|name| (name, String::new()));
        for host in ["erp.test", "127.0.0.1", "0x7f.1"] {
            let url = format!("http://{host}:{port}/");
            assert!(strict.check(&url).await.unwrap_err().contains("webhooks.allow_networks"));
            assert!(
                strict
                    .post(&url, headers(), None, Vec::new())
                    .await
                    .error
                    .unwrap()
                    .contains("webhooks.allow_networks")
            );
            assert!(open.check(&url).await.is_ok());
        }
        assert_eq!(requests.load(Ordering::Relaxed), 0);
        let attempt = open.post(&format!("http://erp.test:{port}/"), headers(), None, Vec::new()).await;
        assert_eq!(attempt.error.unwrap(), "429 Too Many Requests: slow down");
        assert_eq!((attempt.retry_after, requests.load(Ordering::Relaxed)), (Duration::from_secs(7), 1));
        let secret = Some(("Authorization", "Bearer down".as_bytes()));
        let quoted = open.post(&format!("http://erp.test:{port}/"), headers(), secret, Vec::new()).await;
        assert_eq!(quoted.error.unwrap(), "429 Too Many Requests: slow *");

        assert_eq!(open.check(" https://Later.test").await.unwrap(), "https://later.test/");
        for url in ["http://later.test/", "https://ada:secret@later.test/", "ftp://erp.test/", "erp.test"] {
            assert!(open.check(url).await.is_err(), "{url}");
        }
    }
}
