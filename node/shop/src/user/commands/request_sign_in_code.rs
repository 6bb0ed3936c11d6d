use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::{AccountMailId, SignInCodeId};
use crate::rejection::Halt;
use crate::tables::Present;
use crate::user::sign_in::{
    CODE_MILLIS, MAX_CODES_OF_STRANGERS, MAX_CODES_PER_HOUR, NETWORK_BYTES, recent_codes,
};
use crate::user::{AccountMail, AccountMails, SignInCode, SignInCodes, SignInCodesByAddress};

/// Stores a new code and the email that contains it. Only the newest code of a device is valid. Above the
/// limit the command stores nothing, and the newest code stays valid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestSignInCode {
    /// The tag of the email address.
    pub address: [u8; 32],
    /// The device that requests the code.
    pub device: [u8; 16],
    /// Whether the device has signed in to this address before.
    pub is_known: bool,
    /// The tag of the code, the address and the device.
    pub tag: [u8; 32],
    /// The address and the code, sealed.
    pub mail: Vec<u8>,
}

impl Execute for RequestSignInCode {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let recent = recent_codes(&*ctx.tx, self.address, ctx.now)?;
        let count =
            |counts: &dyn Fn(&SignInCode) -> bool| recent.iter().filter(|(_, code)| counts(code)).count();
        let is_over_limit = if self.is_known {
            count(&|code| code.device == self.device) >= MAX_CODES_PER_HOUR
        } else {
            let network = &self.device[..NETWORK_BYTES];
            count(&|code| !code.is_known && code.device.starts_with(network)) >= MAX_CODES_PER_HOUR
                || count(&|code| !code.is_known) >= MAX_CODES_OF_STRANGERS
        };
        if is_over_limit {
            return Ok(crate::Outcome::Done);
        }
        let id = SignInCodeId::fresh(&mut ctx.ids);
        let code = SignInCode {
            address: self.address,
            device: self.device,
            is_known: self.is_known,
            tag: self.tag,
            wrong_tries: 0,
        };
        ctx.tx.insert::<SignInCodes>(&id, &code)?;
        ctx.tx.insert::<SignInCodesByAddress>(&(self.address, id), &Present)?;
        let mail = AccountMail { sealed: self.mail.clone(), expires_at: ctx.now.plus_millis(CODE_MILLIS) };
        ctx.tx.insert::<AccountMails>(&AccountMailId(id.0), &mail)?;
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::RequestSignInCode;
    use crate::testing::Harness;
    use crate::user::account_mails;
    use crate::user::commands::fixtures::{request_code, sign_in_bench};
    use crate::user::sign_in::{MAX_CODES_OF_STRANGERS, MAX_CODES_PER_HOUR, NETWORK_BYTES};

    const HOUR: u64 = 60 * 60 * 1_000;

    fn mails(harness: &Harness) -> usize {
        account_mails(&harness.view(), 1_000).unwrap().len()
    }

    #[test]
    fn the_devices_of_a_network_share_a_limit_and_leave_the_owner_theirs() {
        let mut harness = sign_in_bench();
        let request = |network: u8, device: u8| {
            let mut id = [device; 16];
            id[..NETWORK_BYTES].fill(network);
            RequestSignInCode { device: id, ..request_code(1, 1, 1) }
        };
        for device in 0..20 {
            harness.ok(request(1, device));
        }
        assert_eq!(mails(&harness), MAX_CODES_PER_HOUR);
        harness.ok(request(2, 1));
        assert_eq!(mails(&harness), MAX_CODES_PER_HOUR + 1, "another network has a limit of its own");
        for network in 3..100 {
            harness.ok(request(network, 1));
        }
        assert_eq!(mails(&harness), MAX_CODES_OF_STRANGERS);
        for _ in 0..20 {
            harness.ok(RequestSignInCode { is_known: true, ..request(1, 99) });
        }
        assert_eq!(mails(&harness), MAX_CODES_OF_STRANGERS + MAX_CODES_PER_HOUR);
        harness.ok(request_code(2, 1, 1));
        assert_eq!(
            mails(&harness),
            MAX_CODES_OF_STRANGERS + MAX_CODES_PER_HOUR + 1,
            "so has another address"
        );
        harness.pass_millis(HOUR);
        harness.ok(request(1, 1));
        assert_eq!(account_mails(&harness.view(), 1_000).unwrap().last().unwrap().1.sealed, [1]);
    }
}
