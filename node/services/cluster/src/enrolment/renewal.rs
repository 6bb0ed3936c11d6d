//! Decides when a node's certificate is renewed, and when it has expired.

use net::{Identity, Validity, validity_of};
use shop::Timestamp;

/// How long an authority must be known before nodes use certificates that it signed, in milliseconds. A node that has
/// not applied the authority's record yet would reject such a certificate, and with it the peer that sends the record.
const KNOWN_FOR_MS: u64 = 10_000;

/// The status of a node's certificate in relation to the current signing authority.
#[derive(Debug, Clone, Copy)]
pub struct CertificateStatus {
    pub validity: Validity,
    /// Whether the signing authority issued it.
    pub is_of_signer: bool,
    /// Whether this node already trusts the signing authority.
    pub is_signer_trusted: bool,
    /// When the signing authority was added.
    pub signer_added_ms: u64,
}

impl CertificateStatus {
    /// Returns whether to renew the certificate: half of its lifetime is over, another authority signs now, or it is
    /// not valid. One that was signed while the clock was ahead is not valid yet.
    pub fn is_due(&self, now_ms: u64) -> bool {
        let is_valid = (self.validity.from_ms..self.validity.until_ms).contains(&now_ms);
        let is_outdated = if self.is_of_signer {
            now_ms >= self.validity.half_life_ms()
        } else {
            now_ms >= self.signer_added_ms.saturating_add(KNOWN_FOR_MS)
        };
        self.is_signer_trusted && (is_outdated || !is_valid)
    }
}

/// The expiry of a certificate that other nodes no longer accept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Expired {
    pub at: Timestamp,
}

/// Returns the expiry of a node's certificate if it has expired.
///
/// # Errors
/// When the certificate cannot be parsed.
pub fn expired(identity: &Identity, now_ms: u64) -> Result<Option<Expired>, net::IdentityError> {
    let until_ms = validity_of(identity.certificate())?.until_ms;
    Ok((until_ms <= now_ms).then_some(Expired { at: Timestamp::from_millis(until_ms) }))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use net::{Authority, ClusterId, Validity};
    use shop::Timestamp;

    use super::{CertificateStatus, KNOWN_FOR_MS, expired};

    const FROM_MS: u64 = 1_800_000_000_000;
    const HALF_MS: u64 = FROM_MS + 1_000_000;

    fn status() -> CertificateStatus {
        let validity = Validity { from_ms: FROM_MS, until_ms: FROM_MS + 2_000_000 };
        CertificateStatus { validity, is_of_signer: true, is_signer_trusted: true, signer_added_ms: 0 }
    }

    fn check(status: CertificateStatus, now_ms: u64, expect: bool) {
        assert_eq!(status.is_due(now_ms), expect, "{status:?} at {now_ms}");
    }

    #[test]
    fn half_of_its_time_is_enough() {
        check(status(), FROM_MS, false);
        check(status(), HALF_MS - 1, false);
        check(status(), HALF_MS, true);
        check(status(), FROM_MS + 3_000_000, true);
    }

    #[test]
    fn what_a_clock_that_was_ahead_has_signed_is_replaced() {
        check(status(), FROM_MS - 1, true);
        let future_signer = CertificateStatus { signer_added_ms: u64::MAX, ..status() };
        check(future_signer, FROM_MS - 1, true);
        check(future_signer, HALF_MS, true);
        check(CertificateStatus { is_of_signer: false, ..future_signer }, FROM_MS + 2_000_000, true);
    }

    #[test]
    fn another_authority_is_taken_at_once_but_not_before_the_others_know_it() {
        let other = CertificateStatus { is_of_signer: false, signer_added_ms: FROM_MS, ..status() };
        check(other, FROM_MS + KNOWN_FOR_MS - 1, false);
        check(other, FROM_MS + KNOWN_FOR_MS, true);
        check(CertificateStatus { is_signer_trusted: false, ..other }, FROM_MS + KNOWN_FOR_MS, false);
        check(CertificateStatus { is_signer_trusted: false, ..status() }, HALF_MS, false);
    }

    #[test]
    fn it_has_expired_when_its_time_is_over() {
        let life = Duration::from_secs(3_600);
        let validity = Validity::starting(FROM_MS, life);
        let authority = Authority::generate(ClusterId([1; 16]), validity).unwrap();
        let identity = authority.issue(7, validity).unwrap();
        let until_ms = FROM_MS + 3_600_000;
        assert_eq!(expired(&identity, until_ms - 1).unwrap(), None);
        let told = expired(&identity, until_ms).unwrap().unwrap();
        assert_eq!(told.at, Timestamp::from_millis(until_ms));
    }
}
