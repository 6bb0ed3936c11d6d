use serde::{Deserialize, Serialize};
use storage::Read;

use crate::cluster::{Event, JoinTokens, NodeInfo, Nodes, Outcome, Redeemed, Standing, TokenState, node};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::JoinTokenId;
use crate::rejection::{Halt, Rejection};

/// Makes a machine a node of the cluster. A repetition with the same key gets the same id, as after a lost
/// response, even when the token has expired. With another key it is rejected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedeemJoinToken {
    pub token: JoinTokenId,
    /// SHA-256 of the secret that the machine sent with the token.
    pub secret_sha256: [u8; 32],
    pub info: NodeInfo,
    /// SHA-256 of the new node's SubjectPublicKeyInfo.
    pub key_sha256: [u8; 32],
}

impl Execute for RedeemJoinToken {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let refuse = |code, detail: String| Err(Halt::from(Rejection::new(code, detail)));
        // A client that does not know the secret learns nothing about the token.
        let known = ctx.tx.get::<JoinTokens>(&self.token)?;
        let Some(mut token) = known.filter(|token| token.secret_sha256 == self.secret_sha256) else {
            return refuse(Code::TokenUnknown, format!("there is no join token {}", self.token));
        };
        if let Some(redeemed) = token.redeemed {
            if redeemed.key_sha256 != self.key_sha256 {
                return refuse(Code::TokenUsed, format!("node {} used this token", redeemed.node));
            }
            let record = ctx.tx.get::<Nodes>(&redeemed.node)?;
            if record.is_none_or(|record| record.standing == Standing::Removed) {
                return refuse(Code::NodeRemoved, format!("node {} was removed", redeemed.node));
            }
            return Ok(Outcome::Node { id: redeemed.node }.into());
        }
        match token.state(ctx.now) {
            TokenState::Open => {}
            TokenState::Revoked => return refuse(Code::TokenRevoked, "this token was revoked".into()),
            TokenState::Expired | TokenState::Used => {
                return refuse(Code::TokenExpired, format!("this token expired at {}", token.expires_at));
            }
        }
        let id = node::add(ctx.tx, ctx.now, &self.info, self.key_sha256)??;
        token.redeemed = Some(Redeemed { node: id, key_sha256: self.key_sha256 });
        ctx.tx.put::<JoinTokens>(&self.token, &token)?;
        ctx.emit(crate::Event::Cluster(Event::NodeJoined { node: id }));
        Ok(Outcome::Node { id }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::RedeemJoinToken;
    use crate::cluster::commands::fixtures::{first, id_of, redeem, token};
    use crate::cluster::{SetNodeStanding, Standing, join_token, node};
    use crate::ids::JoinTokenId;
    use crate::testing::Harness;

    #[test]
    fn the_same_key_gets_the_same_id_and_no_other_gets_any() {
        let mut harness = Harness::new();
        first(&mut harness);
        let token = token(&mut harness, 60_000);
        assert_eq!(id_of(harness.ok(redeem(token, 2))), 2);
        harness.pass_millis(120_000);
        let digest = harness.store.digest();
        assert_eq!(id_of(harness.ok(redeem(token, 2))), 2, "an answer may be lost");
        assert_eq!(harness.refused(redeem(token, 3)).code.as_str(), "token_used");
        assert_eq!(digest, harness.store.digest());
        assert_eq!(node(&harness.view(), 2).unwrap().unwrap().name, "node-2");
        assert_eq!(join_token(&harness.view(), token).unwrap().unwrap().redeemed.unwrap().node, 2);
    }

    #[test]
    fn what_does_not_open() {
        let mut harness = Harness::new();
        first(&mut harness);
        let token = token(&mut harness, 60_000);
        let check = |harness: &mut Harness, command: RedeemJoinToken, code: &str| {
            assert_eq!(harness.refused(command).code.as_str(), code);
        };
        check(&mut harness, redeem(JoinTokenId([7; 16]), 2), "token_unknown");
        check(&mut harness, RedeemJoinToken { secret_sha256: [8; 32], ..redeem(token, 2) }, "token_unknown");
        check(&mut harness, redeem(token, 1), "already_exists");
        harness.pass_millis(60_000);
        check(&mut harness, redeem(token, 2), "token_expired");
    }

    #[test]
    fn ids_are_never_given_again() {
        let mut harness = Harness::new();
        first(&mut harness);
        let second = token(&mut harness, 60_000);
        let third = token(&mut harness, 60_000);
        harness.ok(redeem(second, 2));
        harness.ok(SetNodeStanding { id: 2, standing: Standing::Removed });
        assert_eq!(harness.refused(redeem(second, 2)).code.as_str(), "node_removed");
        assert_eq!(
            harness.refused(redeem(third, 2)).code.as_str(),
            "already_exists",
            "a key is one node's permanently"
        );
        assert_eq!(id_of(harness.ok(redeem(third, 3))), 3);
    }
}
