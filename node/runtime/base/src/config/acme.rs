//! `[http.tls.acme]`: a CA that issues the certificate for clients by ACME (RFC 8555).

use std::fmt::{self, Display};
use std::str::FromStr;

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::secret_file::SecretFile;
use super::unset;

/// The production directory of Let's Encrypt (<https://letsencrypt.org/docs/acme-protocol-updates/>).
const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
/// The most names of one certificate at Let's Encrypt (<https://letsencrypt.org/docs/rate-limits/>).
const MAX_NAMES: usize = 100;

/// The authority, and what to order from it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Acme {
    /// Whether the node orders its certificate. The operator thereby agrees to the authority's terms.
    pub enabled: bool,
    #[serde(with = "unset")]
    pub directory_url: Option<Url>,
    /// The email address at which the CA reaches the operator.
    #[serde(with = "unset")]
    pub contact: Option<String>,
    /// The names of the certificate. Empty: the host of `http.public_url`.
    pub names: Vec<String>,
    /// How the shop proves that it controls the names. Unset: see [`Acme::challenge`].
    #[serde(with = "unset")]
    pub challenge: Option<ChallengeKind>,
    /// The roots that the authority's own certificate is checked with (PEM). Unset: those of the system.
    #[serde(with = "unset")]
    pub root_file: Option<SecretFile>,
}

/// A way to prove the control of a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChallengeKind {
    /// The authority asks by plain HTTP at port 80 (RFC 8555, section 8.3).
    Http01,
    /// The authority asks by TLS at port 443 (RFC 8737).
    TlsAlpn01,
}

impl ChallengeKind {
    pub fn as_str(self) -> &'static str {
        match self {
            ChallengeKind::Http01 => "http-01",
            ChallengeKind::TlsAlpn01 => "tls-alpn-01",
        }
    }
}

impl Display for ChallengeKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for ChallengeKind {
    type Err = String;

    fn from_str(text: &str) -> Result<ChallengeKind, String> {
        let known = [ChallengeKind::Http01, ChallengeKind::TlsAlpn01];
        known
            .into_iter()
            .find(|kind| kind.as_str() == text)
            .ok_or_else(|| format!("expected http-01 or tls-alpn-01, found {text:?}"))
    }
}

impl Default for Acme {
    fn default() -> Acme {
        Acme {
            enabled: false,
            directory_url: LETS_ENCRYPT.parse().ok(),
            contact: None,
            names: Vec::new(),
            challenge: None,
            root_file: None,
        }
    }
}

impl Acme {
    /// Returns the names to order, as the DNS has them, sorted.
    pub fn ordered_names(&self, public_url: Option<&Url>) -> Vec<String> {
        let mut names: Vec<String> = match self.names.as_slice() {
            [] => public_url.and_then(Url::domain).map(str::to_owned).into_iter().collect(),
            names => names.iter().filter_map(|name| dns_name(name)).collect(),
        };
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Returns how to prove the control of the names. A node with a port for plain HTTP uses that one.
    pub fn challenge(&self, has_redirect: bool) -> ChallengeKind {
        let usual = if has_redirect { ChallengeKind::Http01 } else { ChallengeKind::TlsAlpn01 };
        self.challenge.unwrap_or(usual)
    }

    pub(super) fn check(&self, public_url: Option<&Url>, problems: &mut Problems<'_>) {
        let section = "http.tls.acme";
        for name in self.names.iter().filter(|name| dns_name(name).is_none()) {
            let text =
                "is not a host name like shop.example; for wildcards and IP addresses, use certificate files";
            problems.value(&format!("{section}.names"), format_args!("contains {name:?}, which {text}"));
        }
        if self.names.len() > MAX_NAMES {
            let count = self.names.len();
            problems.value(
                &format!("{section}.names"),
                format_args!("has {count} names, but the maximum is {MAX_NAMES}"),
            );
        }
        if let Some(contact) = &self.contact
            && !is_mail_address(contact)
        {
            problems.value(
                &format!("{section}.contact"),
                format_args!("must be an email address, got {contact:?}"),
            );
        }
        // RFC 8555, section 6.1.
        if self.directory_url.as_ref().is_some_and(|url| url.scheme() != "https" || !url.has_host()) {
            problems.value(&format!("{section}.directory_url"), "must start with https://");
        }
        if !self.enabled {
            return;
        }
        let enabled = format!("{section}.enabled");
        if self.directory_url.is_none() {
            problems.value(
                &enabled,
                format_args!("requires {section}.directory_url: the URL of the CA's ACME directory"),
            );
        }
        match public_url.filter(|url| url.scheme() == "https").map(Url::domain) {
            None => problems
                .value(&enabled, "requires an https URL in http.public_url: clients connect to that URL"),
            Some(None) if self.names.is_empty() => {
                problems.value(
                    &enabled,
                    "requires a host name in http.public_url, not an IP address: CAs issue certificates \
                     for host names",
                );
            }
            Some(Some(host)) if !self.ordered_names(public_url).iter().any(|name| name == host) => {
                let text = format!(
                    "must include {host}, the host of http.public_url: clients would reject the \
                     certificate otherwise"
                );
                problems.value(&format!("{section}.names"), text);
            }
            Some(_) => {}
        }
    }
}

/// Returns a host name as the DNS has it; `None` if the text is anything else.
fn dns_name(text: &str) -> Option<String> {
    let url = Url::parse(&format!("https://{text}/")).ok()?;
    let is_host_alone = !text.contains(['/', ':', '@', '?', '#', '*', '\\']);
    let name = url.domain().filter(|_| is_host_alone)?;
    (!name.ends_with('.')).then(|| name.to_owned())
}

fn is_mail_address(text: &str) -> bool {
    let is_plain = |part: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_ascii_graphic() && !matches!(c, ',' | '?' | ':' | '@'))
    };
    text.split_once('@').is_some_and(|(local, domain)| is_plain(local) && is_plain(domain))
}

#[cfg(test)]
mod tests {
    use reqwest::Url;

    use super::{Acme, ChallengeKind};

    #[test]
    fn the_names_are_those_of_the_dns() {
        let public: Url = "https://müller.example:8443/".parse().unwrap();
        let check = |names: &[&str], expect: &[&str]| {
            let acme =
                Acme { names: names.iter().map(|name| (*name).to_owned()).collect(), ..Acme::default() };
            assert_eq!(acme.ordered_names(Some(&public)), expect, "{names:?}");
        };
        check(&[], &["xn--mller-kva.example"]);
        check(&["www.Shop.example", "shop.example", "SHOP.example"], &["shop.example", "www.shop.example"]);
        check(&["*.shop.example", "192.0.2.1", "[::1]", "shop.example:443", "a/b", "", "a b"], &[]);
    }

    #[test]
    fn the_usual_challenge_follows_from_the_ports() {
        let check = |challenge, has_redirect, expect| {
            assert_eq!(Acme { challenge, ..Acme::default() }.challenge(has_redirect), expect);
        };
        check(None, true, ChallengeKind::Http01);
        check(None, false, ChallengeKind::TlsAlpn01);
        check(Some(ChallengeKind::Http01), false, ChallengeKind::Http01);
        check(Some(ChallengeKind::TlsAlpn01), true, ChallengeKind::TlsAlpn01);
    }
}
