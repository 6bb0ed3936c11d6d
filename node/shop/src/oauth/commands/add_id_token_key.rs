use serde::{Deserialize, Serialize};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::oauth::id_token_key::MAX_KEYS;
use crate::oauth::{IdTokenKey, IdTokenKeys, id_token_keys};
use crate::rejection::{Halt, Rejection};

/// How long a retired key is kept, in log time: 30 days. Until then a person can sign out with an old ID token.
const RETIRED_KEPT_MILLIS: u64 = 30 * 24 * 60 * 60 * 1_000;

/// Adds a key pair that signs ID tokens, and removes those that were retired long ago.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddIdTokenKey {
    /// Its name in tokens and in the key set (RFC 7517, `kid`).
    pub key_id: String,
    pub modulus: Vec<u8>,
    pub exponent: Vec<u8>,
    /// Sealed by the nodes' seal key.
    pub sealed_private_key: Vec<u8>,
}

impl Execute for AddIdTokenKey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let known = id_token_keys(&*ctx.tx)?;
        let mut kept = known.len();
        for (key_id, key) in known {
            if key_id == self.key_id {
                return Err(Rejection::new(
                    Code::AlreadyExists,
                    format!("signing key {key_id} already exists"),
                )
                .into());
            }
            if key.retired_at.is_some_and(|retired_at| ctx.now.since(retired_at) >= RETIRED_KEPT_MILLIS) {
                ctx.tx.delete::<IdTokenKeys>(&key_id)?;
                kept -= 1;
            }
        }
        if kept >= MAX_KEYS {
            let detail = format!(
                "the limit has been reached: there are {kept} signing keys, and retired keys are deleted after 30 days"
            );
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let key = IdTokenKey {
            modulus: self.modulus.clone(),
            exponent: self.exponent.clone(),
            sealed_private_key: self.sealed_private_key.clone(),
            created_at: ctx.now,
            retired_at: None,
        };
        ctx.tx.put::<IdTokenKeys>(&self.key_id, &key)?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{AddIdTokenKey, MAX_KEYS, RETIRED_KEPT_MILLIS};
    use crate::oauth::commands::fixtures::grant_bench;
    use crate::oauth::{RetireIdTokenKey, id_token_keys};

    fn add(number: usize) -> AddIdTokenKey {
        let modulus = vec![1; 256];
        let exponent = vec![1, 0, 1];
        AddIdTokenKey { key_id: format!("k{number:02}"), modulus, exponent, sealed_private_key: vec![2; 60] }
    }

    #[test]
    fn keys_are_bounded_and_long_retired_ones_go() {
        let mut harness = grant_bench();
        for number in 0..MAX_KEYS {
            harness.ok(add(number));
        }
        assert_eq!(harness.refused(add(0)).code.as_str(), "already_exists");
        assert_eq!(harness.refused(add(99)).code.as_str(), "limit_reached");
        harness.ok(RetireIdTokenKey { key_id: "k00".into() });
        assert_eq!(harness.refused(add(99)).code.as_str(), "limit_reached");
        harness.pass_millis(RETIRED_KEPT_MILLIS);
        harness.ok(add(99));
        let ids: Vec<String> =
            id_token_keys(&harness.view()).unwrap().into_iter().map(|(id, _)| id).collect();
        assert_eq!((ids.len(), ids[0].as_str(), ids[MAX_KEYS - 1].as_str()), (MAX_KEYS, "k01", "k99"));
        assert_eq!(harness.refused(RetireIdTokenKey { key_id: "x".into() }).code.as_str(), "not_found");
    }
}
