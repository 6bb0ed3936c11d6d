//! Limits what forms send to one mailbox, and in the whole shop. That also bounds the notices of one address.

use serde::{Deserialize, Serialize};
use storage::Read;

use super::queries::Entry;
use super::{Content, DAY_MILLIS, HOUR_MILLIS};
use crate::{Code, Ctx, Halt, Rejection, Timestamp, table};

table!(
    /// How often each form was sent, by [`Content::kind`].
    FormCounts: String => FormCount,
    audit: None, secrets: None, files: None, personal: None;
);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormCount {
    /// The start of the hour that is counted.
    pub since: Timestamp,
    pub count: u32,
}
storage::versioned!(FormCount, 1);

pub(crate) struct Limits {
    pub shop_per_hour: u32,
    pub mailbox_per_day: usize,
    /// Of the notices that have not expired.
    pub mailbox_total: usize,
}

impl Limits {
    pub fn charge_shop(&self, ctx: &mut Ctx<'_, '_>, content: &Content) -> Result<(), Halt> {
        if Self::count(ctx, content, self.shop_per_hour)? {
            return Ok(());
        }
        let detail = "this form was sent too often in this shop: try again in an hour";
        Err(Rejection::new(Code::LimitReached, detail).into())
    }

    /// Counts a notice of this kind, and returns `false` instead if the hour has had enough.
    pub fn count(ctx: &mut Ctx<'_, '_>, content: &Content, per_hour: u32) -> Result<bool, Halt> {
        let key = content.kind().to_owned();
        let current = ctx.tx.get::<FormCounts>(&key)?.filter(|it| ctx.now.since(it.since) < HOUR_MILLIS);
        let FormCount { since, count } = current.unwrap_or(FormCount { since: ctx.now, count: 0 });
        if count < per_hour {
            ctx.tx.put::<FormCounts>(&key, &FormCount { since, count: count + 1 })?;
        }
        Ok(count < per_hour)
    }

    /// `earlier` are the notices of the mailbox.
    pub fn check_mailbox(
        &self,
        earlier: &[Entry],
        content: &Content,
        now: Timestamp,
    ) -> Result<(), Rejection> {
        let alike = earlier.iter().filter(|(_, notice)| notice.content.kind() == content.kind());
        let today = alike.clone().filter(|(id, _)| now.since(id.created_at()) < DAY_MILLIS);
        if today.count() < self.mailbox_per_day && alike.count() < self.mailbox_total {
            return Ok(());
        }
        Err(Rejection::new(
            Code::LimitReached,
            "this form was sent too often with this address: try again on another day",
        ))
    }
}
