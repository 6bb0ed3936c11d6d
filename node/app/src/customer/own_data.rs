//! Keeps other people's data out of a person's export.

use shop::ids::OrderId;
use shop::order::{Order, Recipient};
use shop::user::is_same_email;
use shop::{Private, Timestamp};
use shopnode_api_types::order::{DraftView, OrderView};
use shopnode_api_types::payment::WarningView;
use shopnode_api_types::withdrawal::WithdrawalView;
use storage::{Fault, View};

pub(super) fn order(id: OrderId, order: &Order) -> OrderView {
    // The balance and its warnings are questions for staff.
    let mut view =
        OrderView { balance: None, warnings: WarningView::all(id, order), ..OrderView::for_staff(id, order) };
    view.refunds.iter_mut().for_each(|refund| refund.goodwill_sends = None);
    view.lines.iter_mut().filter_map(|line| line.recipient.as_mut()).for_each(hide);
    view
}

pub(super) fn draft(mut view: DraftView) -> DraftView {
    view.content.lines.iter_mut().filter_map(|line| line.recipient.as_mut()).for_each(hide);
    view
}

/// The message stays, because the buyer has written it.
fn hide(Private(recipient): &mut Private<Recipient>) {
    recipient.name = None;
    recipient.email = None;
}

/// Returns the withdrawals from a person's orders, without what was declared under neither `email` nor the order's address.
pub(super) fn withdrawals(
    view: &View<'_>,
    orders: &[OrderView],
    email: Option<&str>,
    now: Timestamp,
) -> Result<Vec<WithdrawalView>, Fault> {
    let mut all = Vec::new();
    for order in orders {
        let own = [email, order.email.as_ref().map(|email| email.reveal().as_str())];
        let is_own = |other: &str| own.into_iter().flatten().any(|own| is_same_email(own, other));
        for mut found in crate::withdrawals::of_buyer(view, std::iter::once(order.id), now)? {
            if found.declaration.take_if(|declared| !is_own(declared.email.reveal())).is_some() {
                found.note = None;
            }
            all.push(found);
        }
    }
    Ok(all)
}

/// Returns a withdrawal without what it says about somebody else's order.
pub(super) fn without_order(view: WithdrawalView) -> WithdrawalView {
    WithdrawalView {
        order_id: None,
        order_number: None,
        proof: None,
        seems_late: false,
        seems_business: false,
        seems_personalized: false,
        to_cancel: Vec::new(),
        cancel_refund: None,
        cancel_payout: None,
        return_ids: Vec::new(),
        ..view
    }
}
