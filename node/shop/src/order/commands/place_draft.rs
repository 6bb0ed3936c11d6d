use serde::{Deserialize, Serialize};

use crate::actor::Caller;
use crate::catalog::Slug;
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::ids::{DraftId, OrderId};
use crate::money::Money;
use crate::order::drafts::{self, Drafts, PlacedDrafts};
use crate::order::record::Draft;
use crate::order::{self, RequestPayment, Status, lifecycle};
use crate::outcome::Outcome;
use crate::payment::{self, CaptureMode, Choice, MarkPaid, OpenAttempt, Provider};
use crate::pricing::tax::{ExternalTax, VatCheck};
use crate::rejection::{Halt, Rejection};
use crate::settings::settings;

/// Turns a draft into an order, and removes the draft. So a draft never becomes two orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceDraft {
    pub id: DraftId,
    /// The revision for which the tax services were asked.
    pub if_revision: u64,
    pub expected_total: Option<Money>,
    pub settlement: Settlement,
    pub vat_check: Option<VatCheck>,
    pub outside_tax: Option<ExternalTax>,
}

/// How the order of a draft is paid. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Settlement {
    /// The buyer pays on the order's page.
    Link { days: u16, send_email: bool },
    /// The shop has the money.
    Paid,
    /// The order is confirmed, and paid outside the shop, optionally with one of its offline methods.
    Later { method: Option<Slug> },
}

impl Execute for PlaceDraft {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut place = drafts::open(&*ctx.tx, self.id, Some(self.if_revision))?.content.order();
        if place.personal.reveal().email.is_empty() {
            return Err(Rejection::at(
                Code::InvalidValue,
                "/email",
                detail!("an order needs an email address"),
            )
            .into());
        }
        place.expected_total = self.expected_total;
        place.checkout.vat_check.clone_from(&self.vat_check);
        place.checkout.outside_tax.clone_from(&self.outside_tax);
        let (id, is_due) = match place.execute(ctx)? {
            Outcome::Order(order::Outcome::Order(id, order)) => (id, order.status == Status::PendingPayment),
            _ => return Err(Rejection::new(Code::Internal, "the draft has not become an order").into()),
        };
        ctx.tx.delete::<Drafts>(&self.id)?;
        ctx.tx.insert::<PlacedDrafts>(&self.id, &id)?;
        if is_due {
            self.settlement.apply(ctx, id)?;
        }
        Ok(order::Outcome::of(Draft::load(ctx, id)?.unchanged()))
    }
}

impl Settlement {
    pub(crate) fn apply(&self, ctx: &mut Ctx<'_, '_>, order: OrderId) -> Result<Outcome, Halt> {
        let by_hand = |method: String| Choice {
            provider: Provider::Manual,
            method,
            capture: Some(CaptureMode::Manual),
        };
        match self {
            &Self::Link { days, send_email } => RequestPayment { order, days, send_email }.execute(ctx),
            Self::Paid => MarkPaid { order }.execute(ctx),
            Self::Later { method: Some(method) } => {
                OpenAttempt { order, caller: Caller::Staff, choice: by_hand(method.to_string()) }.execute(ctx)
            }
            // Staff may give credit even in a shop whose checkout does not.
            Self::Later { method: None } => {
                let mut draft = Draft::load(ctx, order)?;
                let settings = settings(&*ctx.tx)?;
                payment::open(ctx, &settings, &mut draft.order, &by_hand(String::new()), "")?;
                lifecycle::confirm(ctx, &mut draft)?;
                Ok(order::Outcome::of(draft.save(ctx)?))
            }
        }
    }
}
