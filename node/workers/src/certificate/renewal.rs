//! Decides when a certificate is renewed: when the CA suggests it (ARI, RFC 9773), else by its age.

use std::time::{Duration, Instant};

use instant_acme::{Account, CertificateIdentifier, Error};
use net::validity_of;
use rustls::pki_types::CertificateDer;
use sha2::{Digest, Sha256};
use shop::Timestamp;
use shop::certificate::Certificate;

use super::sealed::chain_of;

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;
/// Certificates that live shorter are renewed after half of their life, the others after two thirds. Let's Encrypt
/// recommends both (<https://letsencrypt.org/docs/integration-guide/#when-to-renew>).
const SHORT_LIFE_MILLIS: u64 = 10 * DAY_MILLIS;
/// A certificate is kept at least this long. So an authority or a clock that is wrong about times does not cause one
/// order after the other.
const MIN_MILLIS: u64 = DAY_MILLIS / 4;

/// How soon the authority may be asked again at the earliest and at the latest (RFC 9773, section 4.3.2).
const ASK_AGAIN: (Duration, Duration) = (Duration::from_secs(60), Duration::from_secs(24 * 60 * 60));
/// When it is asked again after a failure (RFC 9773, section 4.3.3).
const ASK_AGAIN_AFTER_FAILURE: Duration = Duration::from_secs(6 * 60 * 60);

/// What the authority says about the renewal of a certificate.
pub struct Suggestion {
    saved_at: Timestamp,
    /// `None`: it does not say.
    pub at: Option<Timestamp>,
    pub ask_again: Instant,
}

impl Suggestion {
    /// Returns the suggestion of an authority that does not answer, or does not know such questions.
    pub fn none(certificate: &Certificate) -> Suggestion {
        let ask_again = Instant::now() + ASK_AGAIN_AFTER_FAILURE;
        Suggestion { saved_at: certificate.saved_at, at: None, ask_again }
    }

    /// Asks the authority.
    ///
    /// # Errors
    /// When it does not answer, or does not know such questions.
    pub async fn ask(account: &Account, certificate: &Certificate) -> Result<Suggestion, Error> {
        let leaf = leaf_of(certificate).ok_or(Error::Str("a certificate"))?;
        let id = CertificateIdentifier::try_from(&leaf).map_err(|error| Error::Other(error.into()))?;
        let (info, again) = account.renewal_info(&id).await?;
        let window = info.suggested_window;
        let at = within(window.start.unix_timestamp(), window.end.unix_timestamp(), &leaf);
        let ask_again = Instant::now() + again.clamp(ASK_AGAIN.0, ASK_AGAIN.1);
        Ok(Suggestion { saved_at: certificate.saved_at, at: Some(at), ask_again })
    }

    /// Returns whether this is about the present certificate.
    pub fn is_for(&self, current: Option<&Certificate>) -> bool {
        current.is_some_and(|current| current.saved_at == self.saved_at)
    }
}

/// Returns the identifier by which a new order names the certificate that it replaces.
pub fn identifier(certificate: &Certificate) -> Option<CertificateIdentifier<'static>> {
    let leaf = leaf_of(certificate)?;
    CertificateIdentifier::try_from(&leaf).ok().map(CertificateIdentifier::into_owned)
}

fn leaf_of(certificate: &Certificate) -> Option<CertificateDer<'static>> {
    chain_of(&certificate.chain).ok()?.into_iter().next()
}

/// Chooses a time in the window, in seconds since 1970. It follows from the certificate, so every node chooses the
/// same (RFC 9773, section 4.2, wants a random one).
fn within(start_s: i64, end_s: i64, leaf: &[u8]) -> Timestamp {
    let hash = Sha256::digest(leaf);
    let part = u64::from(u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]));
    let start = start_s.max(0) as u64;
    let end = end_s.max(start_s).max(0) as u64;
    let offset = u128::from(end - start) * u128::from(part) / u128::from(u32::MAX);
    Timestamp::from_millis((start + offset as u64).saturating_mul(1_000))
}

/// Returns when to renew a certificate. One that cannot be read is renewed at once.
pub fn renew_at(certificate: &Certificate, suggested: Option<Timestamp>) -> Timestamp {
    let validity = leaf_of(certificate).and_then(|leaf| validity_of(&leaf).ok());
    let Some(validity) = validity else { return certificate.saved_at };
    let life = validity.until_ms.saturating_sub(validity.from_ms);
    let used = if life < SHORT_LIFE_MILLIS { life / 2 } else { life / 3 * 2 };
    let by_age = Timestamp::from_millis(validity.from_ms + used);
    suggested
        .map_or(by_age, |at| at.min(by_age))
        .max(certificate.saved_at.plus_millis(MIN_MILLIS.min(life / 3)))
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};
    use shop::Timestamp;
    use shop::certificate::Certificate;

    use super::{identifier, renew_at, within};

    /// Returns a certificate that is valid from the first day of 2030 for `days` days.
    fn certificate(days: u8) -> Certificate {
        let mut params = CertificateParams::new(["shop.example".to_owned()]).unwrap();
        params.not_before = date_time_ymd(2030, 1, 1);
        params.not_after = date_time_ymd(2030, 1 + days / 30, 1 + days % 30);
        let chain = params.self_signed(&KeyPair::generate().unwrap()).unwrap().pem();
        let saved_at = "2030-01-01T00:00:00Z".parse().unwrap();
        Certificate { directory: String::new(), names: Vec::new(), chain, sealed_key: Vec::new(), saved_at }
    }

    #[test]
    fn a_certificate_is_renewed_by_its_age_or_as_the_authority_suggests() {
        let check = |certificate: &Certificate, suggested: Option<&str>, expect: &str| {
            let suggested = suggested.map(|at| at.parse().unwrap());
            assert_eq!(renew_at(certificate, suggested).to_string(), expect, "{suggested:?}");
        };
        // To the first of April there are 90 days.
        let long = certificate(90);
        let short = certificate(6);
        check(&long, None, "2030-03-02T00:00:00.000Z");
        check(&short, None, "2030-01-04T00:00:00.000Z");
        check(&long, Some("2030-02-01T00:00:00Z"), "2030-02-01T00:00:00.000Z");
        check(&long, Some("2030-03-20T00:00:00Z"), "2030-03-02T00:00:00.000Z");
        // The authority has revoked it, or is wrong.
        check(&long, Some("2029-12-31T00:00:00Z"), "2030-01-01T06:00:00.000Z");
        let damaged = Certificate { chain: String::new(), ..long };
        check(&damaged, None, "2030-01-01T00:00:00.000Z");
    }

    #[test]
    fn the_chosen_time_is_in_the_window_and_the_same_on_every_node() {
        let mut chosen = Vec::new();
        for leaf in 0..64u8 {
            let at = within(1_000, 2_000, &[leaf]);
            assert_eq!(at, within(1_000, 2_000, &[leaf]));
            assert!((1_000_000..=2_000_000).contains(&at.millis()), "{at}");
            chosen.push(at);
        }
        chosen.sort_unstable();
        chosen.dedup();
        assert!(chosen.len() > 32, "orders spread over the window: {chosen:?}");
        assert_eq!(within(-5, -9, &[1]), Timestamp::from_millis(0));
    }

    #[test]
    fn a_certificate_without_an_issuer_s_key_has_no_identifier() {
        assert!(identifier(&certificate(90)).is_none());
    }
}
