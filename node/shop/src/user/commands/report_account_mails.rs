use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::AccountMailId;
use crate::lease::Fence;
use crate::oauth::MisuseNotices;
use crate::rejection::Halt;
use crate::user::AccountMails;

/// Removes emails about accounts that were sent, or given up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportAccountMails {
    pub fence: Fence,
    /// At most 100.
    pub mails: Vec<AccountMailId>,
}

impl Execute for ReportAccountMails {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        self.fence.check(&*ctx.tx)?;
        for id in &self.mails {
            ctx.tx.delete::<AccountMails>(id)?;
            ctx.tx.delete::<MisuseNotices>(id)?;
        }
        Ok(crate::Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::ReportAccountMails;
    use crate::email::QUEUE;
    use crate::lease::Fence;
    use crate::user::account_mails;
    use crate::user::commands::fixtures::{request_code, sign_in, sign_in_bench};

    #[test]
    fn a_mail_that_was_sent_is_gone_and_its_code_is_good() {
        let mut harness = sign_in_bench();
        harness.lease(QUEUE);
        harness.ok(request_code(1, 1, 1));
        let mails = vec![account_mails(&harness.view(), 9).unwrap()[0].0];
        let fence = |epoch| Fence { queue: QUEUE.into(), epoch };
        let stale = ReportAccountMails { fence: fence(0), mails: mails.clone() };
        assert_eq!(harness.refused(stale).code.as_str(), "stale_epoch");
        harness.ok(ReportAccountMails { fence: fence(1), mails });
        assert!(account_mails(&harness.view(), 9).unwrap().is_empty());
        harness.ok(sign_in(1, 1, 1));
    }
}
