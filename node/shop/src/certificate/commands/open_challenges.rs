use serde::{Deserialize, Serialize};

use crate::certificate::{Challenges, PendingChallenges};
use crate::command::Execute;
use crate::lease::Fence;
use crate::{Ctx, Halt, Outcome};

/// Lets every node respond to these challenges, and no others, until the next order or certificate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenChallenges {
    pub fence: Fence,
    pub challenges: Challenges,
}

impl Execute for OpenChallenges {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        ctx.tx.put::<PendingChallenges>(&(), &self.challenges)?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::OpenChallenges;
    use crate::certificate::commands::fixtures::{begin, fence, harness};
    use crate::certificate::{Challenge, Challenges, queries};

    #[test]
    fn a_challenge_is_answered_by_its_token_and_its_name_until_the_next_order() {
        let mut harness = harness();
        let challenge = |name: &str, token: &str| Challenge {
            name: name.into(),
            token: token.into(),
            key_authorization: format!("{token}.thumbprint"),
        };
        let challenges = Challenges(vec![challenge("shop.example", "a"), challenge("www.shop.example", "b")]);
        harness.ok(OpenChallenges { fence: fence(), challenges });
        let answer = Some("b.thumbprint".to_owned());
        assert_eq!(queries::answer_to_token(&harness.view(), "b").unwrap(), answer);
        assert_eq!(queries::answer_for_name(&harness.view(), "WWW.shop.example").unwrap(), answer);
        assert_eq!(queries::answer_to_token(&harness.view(), "shop.example").unwrap(), None);
        assert_eq!(queries::answer_for_name(&harness.view(), "example").unwrap(), None);
        harness.ok(begin());
        assert_eq!(queries::answer_to_token(&harness.view(), "b").unwrap(), None);
    }
}
