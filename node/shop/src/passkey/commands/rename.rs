use serde::{Deserialize, Serialize};
use storage::Read;

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::PasskeyId;
use crate::passkey::{Owner, Passkeys};
use crate::private::Private;
use crate::rejection::{Halt, Rejection};

/// Gives a passkey another name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenamePasskey {
    pub owner: Owner,
    pub id: PasskeyId,
    pub name: Private<String>,
}

impl Execute for RenamePasskey {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let key = (self.owner, self.id);
        let Some(mut passkey) = ctx.tx.get::<Passkeys>(&key)? else {
            return Err(Rejection::new(Code::NotFound, format!("there is no passkey {}", self.id)).into());
        };
        if passkey.name != self.name {
            passkey.name = self.name.clone();
            ctx.tx.put::<Passkeys>(&key, &passkey)?;
        }
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::RenamePasskey;
    use crate::passkey::commands::fixtures::added;
    use crate::passkey::{Owner, RemovePasskey, passkeys_of};
    use crate::private::Private;
    use crate::user::commands::fixtures::{sign_in_bench, signed_in};

    #[test]
    fn a_person_renames_and_removes_only_their_own() {
        let mut harness = sign_in_bench();
        let ada = Owner::Customer(signed_in(&mut harness, 1).0);
        let eve = Owner::Customer(signed_in(&mut harness, 2).0);
        let id = added(&mut harness, ada, 1);
        let rename = |owner| RenamePasskey { owner, id, name: Private("Key ring".into()) };
        assert_eq!(harness.refused(rename(eve)).code.as_str(), "not_found");
        harness.ok(RemovePasskey { owner: eve, id });
        harness.ok(rename(ada));
        let kept = passkeys_of(&harness.view(), ada).unwrap();
        assert_eq!((kept.len(), kept[0].1.name.reveal().as_str()), (1, "Key ring"));
        harness.ok(RemovePasskey { owner: ada, id });
        harness.ok(RemovePasskey { owner: ada, id });
        assert_eq!(harness.refused(rename(ada)).code.as_str(), "not_found");
        let kinds = harness.event_kinds();
        assert_eq!(kinds[kinds.len() - 2..], ["shopnode.passkey.added.v1", "shopnode.passkey.removed.v1"]);
    }
}
