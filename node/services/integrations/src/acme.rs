//! Speaks to a certificate authority by ACME (RFC 8555). The crate `instant-acme` owns the protocol; this module owns
//! how its requests travel, and what an authority's refusal means for the operator.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use instant_acme::{Account, AccountCredentials, BodyWrapper, BytesResponse, Error, HttpClient, NewAccount};
use reqwest::{Certificate, Url, redirect, retry};
use zeroize::Zeroizing;

use super::stripe::is_loopback;

/// The deadline of one request. The authority checks names between requests, not within one.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The largest response that is read: a chain of certificates has a few kilobytes.
const MAX_ANSWER_BYTES: usize = 256 * 1024;

/// How to reach the authority.
#[derive(Debug, Clone)]
pub struct AuthorityConfig {
    pub directory: Url,
    /// An email address.
    pub contact: Option<String>,
    /// The roots of the authority's own certificate (PEM). `None`: those of the system.
    pub roots: Option<Vec<u8>>,
}

/// A certificate authority.
pub struct Authority {
    directory: Url,
    contact: Option<String>,
    http: reqwest::Client,
}

impl fmt::Debug for Authority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authority").field("directory", &self.directory.as_str()).finish_non_exhaustive()
    }
}

impl Authority {
    /// Creates the client. It sends nothing yet.
    ///
    /// # Errors
    /// When the roots are not certificates.
    pub fn new(config: AuthorityConfig) -> reqwest::Result<Authority> {
        let mut builder = reqwest::Client::builder()
            .https_only(true)
            .connect_timeout(TIMEOUT / 3)
            .timeout(TIMEOUT)
            // Each request is signed for its own URL (RFC 8555, section 6.4), and has a nonce that is good once.
            .redirect(redirect::Policy::none())
            .retry(retry::never())
            .user_agent(concat!("shopnode/", env!("CARGO_PKG_VERSION")));
        if is_loopback(&config.directory) {
            builder = builder.no_proxy();
        }
        if let Some(roots) = &config.roots {
            builder = builder.tls_certs_only(Certificate::from_pem_bundle(roots)?);
        }
        Ok(Authority { directory: config.directory, contact: config.contact, http: builder.build()? })
    }

    /// Returns the URL of the authority's directory.
    pub fn directory(&self) -> &str {
        self.directory.as_str()
    }

    /// Opens an account that [`Authority::register`] returned.
    ///
    /// # Errors
    /// When the authority does not answer, or the bytes are no account.
    pub async fn open(&self, saved: &[u8]) -> Result<Account, Error> {
        let credentials: AccountCredentials = serde_json::from_slice(saved)?;
        Account::builder_with_http(Box::new(Http(self.http.clone()))).from_credentials(credentials).await
    }

    /// Makes an account with a new key, and agrees to the authority's terms. Returns it with the bytes to save.
    ///
    /// # Errors
    /// When the authority refuses it or does not answer.
    pub async fn register(&self) -> Result<(Account, Zeroizing<Vec<u8>>), Error> {
        let contact = self.contact.as_ref().map(|address| format!("mailto:{address}"));
        let contact: Vec<&str> = contact.iter().map(String::as_str).collect();
        let wanted =
            NewAccount { contact: &contact, terms_of_service_agreed: true, only_return_existing: false };
        let builder = Account::builder_with_http(Box::new(Http(self.http.clone())));
        let (account, credentials) = builder.create(&wanted, self.directory.to_string(), None).await?;
        Ok((account, Zeroizing::new(serde_json::to_vec(&credentials)?)))
    }
}

/// Sends the requests of `instant-acme`, each with a deadline and a bounded answer.
struct Http(reqwest::Client);

type Answer = Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>>;

impl HttpClient for Http {
    fn request(&self, request: http::Request<BodyWrapper<Bytes>>) -> Answer {
        let http = self.0.clone();
        Box::pin(async move {
            let failed = |error: reqwest::Error| Error::Other(Box::new(error));
            let request = reqwest::Request::try_from(request.map(reqwest::Body::wrap)).map_err(failed)?;
            let mut answer = http.execute(request).await.map_err(failed)?;
            let mut head = http::Response::new(());
            *head.status_mut() = answer.status();
            *head.headers_mut() = std::mem::take(answer.headers_mut());
            let mut body = Vec::new();
            while let Some(chunk) = answer.chunk().await.map_err(failed)? {
                if body.len() + chunk.len() > MAX_ANSWER_BYTES {
                    return Err(Error::Str("a response within the size limit"));
                }
                body.extend_from_slice(&chunk);
            }
            Ok(BytesResponse { parts: head.into_parts().0, body: Box::new(Bytes::from(body)) })
        })
    }
}

/// Returns the kind of an authority's refusal, without the common prefix (RFC 8555, section 6.7).
pub fn refusal(error: &Error) -> Option<&str> {
    match error {
        Error::Api(problem) => problem.r#type.as_deref()?.strip_prefix("urn:ietf:params:acme:error:"),
        _ => None,
    }
}

/// Returns what an operator can do about a refusal of this kind.
pub fn advice(refusal: Option<&str>) -> &'static str {
    match refusal {
        Some("connection" | "dns" | "incorrectResponse" | "tls" | "unauthorized") => {
            "the CA must be able to reach this shop under each name: check the DNS records, the firewall, \
             and that port 80 (http-01) or 443 (tls-alpn-01) is routed to these nodes"
        }
        Some("caa") => "a CAA record in the DNS forbids this CA: add the CA to the record",
        Some("rateLimited") => {
            "the CA's rate limit was reached: wait, and do not change the configuration in the meantime"
        }
        Some("rejectedIdentifier" | "unsupportedIdentifier") => {
            "the CA does not issue certificates for one of the names: correct http.tls.acme.names"
        }
        Some("invalidContact" | "unsupportedContact") => {
            "the CA rejected the email address: correct http.tls.acme.contact"
        }
        Some("externalAccountRequired") => {
            "the CA requires external account binding, which shopnode does not support: choose another CA"
        }
        Some(_) => "the CA rejected the order: see its error message for the reason",
        None => {
            "check http.tls.acme.directory_url, and that this node can reach it; a private CA requires \
             http.tls.acme.root_file"
        }
    }
}

#[cfg(test)]
mod tests {
    use instant_acme::{Error, Problem};

    use super::{Authority, AuthorityConfig, advice, refusal};

    #[test]
    fn a_refusal_comes_with_a_way_out() {
        let check = |kind: Option<&str>, expect: &str| {
            let text = serde_json::json!({"type": kind, "detail": "because"});
            let error = Error::Api(serde_json::from_value::<Problem>(text).unwrap());
            let advice = advice(refusal(&error));
            assert!(advice.contains(expect), "{kind:?}: {advice}");
        };
        check(Some("urn:ietf:params:acme:error:connection"), "firewall");
        check(Some("urn:ietf:params:acme:error:caa"), "CAA");
        check(Some("urn:ietf:params:acme:error:rateLimited"), "wait");
        check(Some("urn:ietf:params:acme:error:serverInternal"), "its error message");
        check(None, "directory_url");
        assert_eq!(refusal(&Error::Str("x")), None);
    }

    #[test]
    fn roots_must_be_certificates() {
        let with = |roots: &[u8]| {
            let directory = "https://acme.example/dir".parse().unwrap();
            Authority::new(AuthorityConfig { directory, contact: None, roots: Some(roots.to_vec()) })
        };
        let root = rcgen::generate_simple_self_signed(["acme.example".to_owned()]).unwrap();
        assert!(with(root.cert.pem().as_bytes()).is_ok());
        assert!(with(b"-----BEGIN CERTIFICATE-----\n*\n-----END CERTIFICATE-----\n").is_err());
    }
}
