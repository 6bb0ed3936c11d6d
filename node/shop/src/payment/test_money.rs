//! Keeps test money apart from real money, while the setting `separate_test_orders` is on.

use storage::{Fault, ReadBytes};

use crate::codes::Code;
use crate::detail;
use crate::invoice::invoicing;
use crate::order::Order;
use crate::payment::State;
use crate::rejection::{Halt, Rejection};
use crate::version::TEST_MONEY_SINCE;

/// Returns whether the shop keeps test money apart.
pub fn is_separate(read: &dyn ReadBytes, active_version: u32) -> Result<bool, Fault> {
    Ok(active_version >= TEST_MONEY_SINCE && invoicing(read)?.settings.separate_test_orders)
}

/// Rejects a further payment of the other kind of money. The books leave a test order out as a whole, and would lose its
/// real part.
pub fn check_payment(
    read: &dyn ReadBytes,
    active_version: u32,
    order: &Order,
    is_test: bool,
) -> Result<(), Halt> {
    // The mode of an open attempt may not be known yet, and no other can begin before it ends.
    let is_decided = order.open_attempt().is_none()
        && (order.is_test_exchange
            || order
                .attempts
                .iter()
                .any(|attempt| !matches!(attempt.state, State::Declined | State::Canceled)));
    if !is_decided || order.is_test() == is_test || !is_separate(read, active_version)? {
        return Ok(());
    }
    let detail = if is_test {
        "this order has a real payment, so it cannot take a test payment: pay in another way"
    } else {
        detail!(
            "this is a test order, so it cannot take a real payment: pay with a test card, or place a new order"
        )
    };
    Err(Rejection::new(Code::Conflict, detail).into())
}

#[cfg(test)]
mod tests {
    use crate::actor::Caller;
    use crate::order::PlaceOrder;
    use crate::order::testing::{Desk, card, edit, lines};
    use crate::payment::gift_card::GiftCode;
    use crate::payment::{CaptureMode, Choice, IssueGiftCard, MarkPaid, OpenAttempt, Provider};
    use crate::{Currency, Money, VERSIONS};

    #[test]
    fn an_order_takes_test_money_or_real_money() {
        let mut desk = Desk::new();
        desk.harness.active_version = VERSIONS.most;
        let code = GiftCode { hash: "real".into(), ending: "WXYZ".into() };
        desk.harness.ok(IssueGiftCard { code, amount: Money::new(500, Currency::EUR), expires_at: None });
        let gift_card = Choice { provider: Provider::GiftCard, method: "real".into(), capture: None };
        let pay = |order, choice| OpenAttempt { order, caller: Caller::Staff, choice };

        let test = desk.place(lines(&[("TEA-1", 1)]));
        desk.pay(test);
        desk.harness.ok(edit(test, &[("POT-1", 1)], &[]));
        assert!(desk.harness.refused(pay(test, gift_card.clone())).detail.contains("is a test order"));
        assert!(desk.harness.refused(MarkPaid { order: test }).detail.contains("is a test order"));
        desk.harness.ok(pay(test, card(CaptureMode::Automatic)));

        let real = desk.place(PlaceOrder { payment: Some(gift_card), ..lines(&[("POT-1", 1)]) });
        let rest = pay(real, card(CaptureMode::Automatic));
        assert!(desk.harness.refused(rest.clone()).detail.contains("has a real payment"));
        desk.mix_test_money();
        desk.harness.ok(rest);
    }
}
