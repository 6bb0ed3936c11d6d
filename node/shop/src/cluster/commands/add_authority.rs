use serde::{Deserialize, Serialize};
use storage::Read;

use crate::cluster::event::hex;
use crate::cluster::{Authorities, Authority, Event, MAX_CERTIFICATE_BYTES, MAX_SEALED_BYTES, authorities};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// The maximum number of authorities that are trusted at the same time.
const MAX_TRUSTED: usize = 2;
/// The maximum number of stored authorities, retired ones included. The oldest retired ones are deleted
/// first.
const MAX_AUTHORITIES: usize = 16;

/// Adds a certificate authority, which is trusted and signs from now on. The proposing node has checked that
/// the bytes are a certificate with this fingerprint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddAuthority {
    /// SHA-256 of the authority's SubjectPublicKeyInfo.
    pub fingerprint: [u8; 32],
    /// The authority's certificate: X.509, DER.
    pub certificate_der: Vec<u8>,
    /// The authority's private key, sealed by the nodes' seal key.
    pub sealed_key: Vec<u8>,
}

impl Execute for AddAuthority {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if self.certificate_der.is_empty()
            || self.certificate_der.len() > MAX_CERTIFICATE_BYTES
            || self.sealed_key.len() > MAX_SEALED_BYTES
        {
            return Err(Rejection::new(
                Code::InvalidValue,
                "the certificate authority is empty or too large",
            )
            .into());
        }
        if ctx.tx.get::<Authorities>(&self.fingerprint)?.is_some() {
            let detail = format!("certificate authority {} already exists", hex(&self.fingerprint));
            return Err(Rejection::new(Code::AlreadyExists, detail).into());
        }
        let known = authorities(&*ctx.tx)?;
        let trusted = known.iter().filter(|(_, authority)| authority.retired_at.is_none()).count();
        if trusted >= MAX_TRUSTED {
            let detail = "two certificate authorities are already trusted: retire one first";
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        if known.len() >= MAX_AUTHORITIES
            && let Some((oldest, _)) = known.iter().find(|(_, authority)| authority.retired_at.is_some())
        {
            ctx.tx.delete::<Authorities>(oldest)?;
        }
        let authority = Authority {
            certificate_der: self.certificate_der.clone(),
            sealed_key: self.sealed_key.clone(),
            added_at: ctx.now,
            retired_at: None,
        };
        ctx.tx.insert::<Authorities>(&self.fingerprint, &authority)?;
        ctx.emit(crate::Event::Cluster(Event::AuthorityAdded { fingerprint: self.fingerprint }));
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{AddAuthority, MAX_AUTHORITIES};
    use crate::cluster::{RetireAuthority, authorities, trusted_authorities};
    use crate::testing::Harness;

    fn add(byte: u8) -> AddAuthority {
        AddAuthority { fingerprint: [byte; 32], certificate_der: vec![byte; 9], sealed_key: vec![byte; 60] }
    }

    #[test]
    fn one_takes_the_place_of_another() {
        let mut harness = Harness::new();
        harness.ok(add(2));
        assert_eq!(harness.refused(add(2)).code.as_str(), "already_exists");
        let only = RetireAuthority { fingerprint: [2; 32] };
        assert_eq!(harness.refused(only.clone()).code.as_str(), "conflict");
        harness.ok(add(1));
        assert_eq!(harness.refused(add(3)).code.as_str(), "limit_reached");
        let trusted = |harness: &Harness| {
            let all = trusted_authorities(&harness.view()).unwrap();
            all.iter().map(|(fingerprint, _)| fingerprint[0]).collect::<Vec<_>>()
        };
        assert_eq!(trusted(&harness), [2, 1], "the newest is last");
        for _ in 0..2 {
            harness.ok(only.clone());
        }
        assert_eq!(trusted(&harness), [1]);
    }

    #[test]
    fn retired_ones_are_forgotten() {
        let mut harness = Harness::new();
        harness.ok(add(0));
        for byte in 1..40 {
            harness.ok(add(byte));
            harness.ok(RetireAuthority { fingerprint: [byte - 1; 32] });
        }
        assert_eq!(authorities(&harness.view()).unwrap().len(), MAX_AUTHORITIES);
    }

    #[test]
    fn sizes_are_bounded() {
        for command in [
            AddAuthority { certificate_der: Vec::new(), ..add(1) },
            AddAuthority { certificate_der: vec![0; 4_097], ..add(1) },
            AddAuthority { sealed_key: vec![0; 1_025], ..add(1) },
        ] {
            assert_eq!(Harness::new().refused(command).code.as_str(), "invalid_value");
        }
    }
}
