//! Paying later, with the provider `manual`: who may, and until when.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use crate::actor::Actor;
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::OrderId;
use crate::order::{Order, Status};
use crate::payment::Provider;
use crate::payment::offline::{OfflineKind, OfflineMethod};
use crate::rejection::{Halt, Rejection};
use crate::settings::Settings;
use crate::table;
use crate::tables::Present;
use crate::time::Timestamp;
use crate::user::Customers;
use crate::version::PAY_LATER_SINCE;

/// The `failure` of an attempt whose order was canceled because it was not paid in time.
pub const DEADLINE_PASSED: &str = "deadline_passed";

table!(
    /// Orders by [`Order::pay_by`]. They are not in the work queue, where they would delay others for days.
    PaymentDeadlines: (Timestamp, OrderId) => Present,
    audit: None, secrets: None, files: None, personal: None;
);

/// Who can pay later. API clients and staff always can. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ManualPayers {
    /// Everyone, including guests.
    Everyone,
    /// Customers who are signed in.
    Customers,
    /// Only API clients and staff.
    Clients,
}

impl Order {
    /// Returns when the order is canceled unless it is paid. An order of which something has shipped has no deadline.
    pub fn pay_by(&self) -> Option<Timestamp> {
        let (_, attempt) = self.open_attempt().filter(|(_, attempt)| attempt.provider == Provider::Manual)?;
        // An order is not canceled for what a part payment or an edit has left to pay.
        let is_further_payment = attempt.is_rest || (!self.edits.is_empty() && self.captured() > 0);
        // Nor while a label is bought or replaced.
        let has_begun =
            self.any_shipped() || !self.fulfilments.is_empty() || self.requested_label().is_some();
        let is_waiting = self.status == Status::Open && self.restore_hold.is_none();
        attempt.act_until.filter(|_| is_waiting && !has_begun && !is_further_payment)
    }
}

/// Rejects the provider `manual`, unless the command's sender may use it with this `method`. Returns the offline method
/// that it names. `pointer` is the place of the choice in the request.
pub(crate) fn check<'a>(
    ctx: &Ctx<'_, '_>,
    settings: &'a Settings,
    method: &str,
    pointer: &str,
) -> Result<Option<&'a OfflineMethod>, Halt> {
    let found = settings.offline_methods.iter().find(|offline| offline.id.as_str() == method);
    if found.is_none() && !method.is_empty() && ctx.active_version >= PAY_LATER_SINCE {
        let detail = "this shop has no such offline method: use an `id` from the setting `offline_methods`";
        return Err(Rejection::at(Code::InvalidValue, format!("{pointer}/method"), detail).into());
    }
    match refusal(&*ctx.tx, settings, ctx.actor, found.map(|offline| offline.kind))? {
        Some(detail) => {
            Err(Rejection::at(Code::ProviderNotEnabled, format!("{pointer}/provider"), detail).into())
        }
        None => Ok(found),
    }
}

/// Returns why `actor` may not pay later with a method of this kind, or without a method.
pub(super) fn refusal(
    read: &dyn ReadBytes,
    settings: &Settings,
    actor: Actor,
    kind: Option<OfflineKind>,
) -> Result<Option<&'static str>, Fault> {
    Ok(Some(match (settings.manual_payments_for, actor) {
        _ if !settings.manual_payments => {
            "this shop does not accept manual payments: see the setting `manual_payments`"
        }
        // Nothing ships before the money arrives, so the shop gives no credit.
        _ if kind == Some(OfflineKind::Prepayment) => return Ok(None),
        (Some(ManualPayers::Clients), Actor::Guest | Actor::Customer(_)) => {
            "shoppers cannot choose to pay later in this shop: use another payment method"
        }
        (Some(ManualPayers::Customers), Actor::Guest) => {
            "guests cannot pay later: sign in, or use another payment method"
        }
        (Some(ManualPayers::Customers), Actor::Customer(id))
            if !settings.manual_payment_groups.is_empty() =>
        {
            let personal = read.get::<Customers>(&id)?.and_then(|customer| customer.personal);
            let group = personal.and_then(|personal| personal.into_inner().terms.group);
            if group.is_some_and(|group| settings.manual_payment_groups.contains(&group)) {
                return Ok(None);
            }
            "this account is not approved to pay later: contact the shop, or use another payment method"
        }
        _ => return Ok(None),
    }))
}
