//! The credits of an order. A credit lowers the sale, and never fails. A [refund](super::Refund) only moves money.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::order::Order;
use crate::payment::{OutsideRefund, Purpose};
use crate::replay::refunds::opening;
use crate::version::BALANCE_SINCE;
use crate::{Code, Rejection};

/// Limits the credits that need no item: plain amounts and answers.
const MAX_CREDITS: usize = 1_000;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Oldest first.
    pub credits: Vec<Credit>,
    /// The refunds from the provider's dashboard, oldest first.
    pub outside: Vec<OutsideRefund>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credit {
    pub source: CreditSource,
    /// Its removed units have left the order's total, so they do not lower the sale again.
    pub purpose: Purpose,
    /// The number of returns that the order had. Its units may be theirs.
    pub returns: u8,
}

/// Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CreditSource {
    /// A cancellation, an adjustment or a refund in the shop.
    Request,
    /// The return at this position.
    Return(u8),
    /// Money that has gone back at the provider, or its rounding. Such a credit cannot be refused.
    Provider,
    /// What a lost dispute had taken off the sale before active version 12. It lasts while the dispute stays lost.
    Dispute,
}

impl Order {
    /// Returns the order as a command at this active version finds it.
    pub fn at_version(&self, active_version: u32) -> Cow<'_, Self> {
        if self.account.is_some() || active_version < BALANCE_SINCE {
            return Cow::Borrowed(self);
        }
        Cow::Owned(Self { account: Some(Box::new(opening::account(self))), ..self.clone() })
    }

    pub(crate) fn credits(&self) -> &[Credit] {
        self.account.as_ref().map_or(&[], |account| &account.credits)
    }

    pub(crate) fn account_mut(&mut self) -> &mut Account {
        self.account.get_or_insert_default()
    }

    /// Lowers the sale for something that staff have entered. Refunds from the dashboard may have been for it.
    pub(crate) fn credit(&mut self, source: CreditSource, purpose: Purpose) {
        self.use_outside_refunds(purpose.total());
        self.append_credit(source, purpose);
    }

    pub(crate) fn append_credit(&mut self, source: CreditSource, purpose: Purpose) {
        let returns = self.returns.len() as u8;
        self.account_mut().credits.push(Credit { source, purpose, returns });
    }

    pub(super) fn check_room_for_credit(&self) -> Result<(), Rejection> {
        if self.credits().len() >= MAX_CREDITS {
            let detail = format!("an order can have at most {MAX_CREDITS} credits");
            return Err(Rejection::new(Code::LimitReached, detail));
        }
        Ok(())
    }

    /// Returns the minor units that the buyer pays for the order after all credits.
    pub(crate) fn sale(&self) -> i64 {
        if self.is_ended() {
            return 0;
        }
        let amounts = self.credits().iter().map(|credit| match credit.source {
            CreditSource::Dispute => credit.amount().min(self.lost()),
            _ => credit.amount(),
        });
        (self.totals.total - amounts.sum::<i64>()).max(0)
    }
}

impl Credit {
    /// Returns the minor units that it takes off the order's total.
    pub(crate) fn amount(&self) -> i64 {
        let removed = self.purpose.lines.iter().filter(|line| line.is_removed);
        self.purpose.total() - removed.map(|line| line.amount).sum::<i64>()
    }
}
