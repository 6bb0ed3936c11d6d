//! Names why the sale, the documents and the money of one order differ in a period.
//!
//! An order of 50.00 is placed and paid in December, and invoiced in January. At the turn of the year, 50.00 are open twice: as
//! not invoiced, and as paid in advance. Each difference is how one such amount has changed, so together they add up exactly.

use shopnode_api_types::books::Difference;

use super::account::{Account, History};

/// What is open at one moment. No amount is negative, and:
///
/// - `documents = sale − uninvoiced + unsold`
/// - `money = documents − unpaid + prepaid + to_refund − unexplained − disputed`
struct Open {
    uninvoiced: i64,
    unsold: i64,
    unpaid: i64,
    prepaid: i64,
    to_refund: i64,
    unexplained: i64,
    disputed: i64,
}

impl Open {
    fn of(account: Account, is_without_invoice: bool) -> Self {
        let Account { sale, money, .. } = account;
        let documents = if is_without_invoice { sale } else { account.documents };
        let to_refund = if account.is_sale { (money - sale).max(0) } else { 0 };
        // What the shop lacks of the sale was never paid, or has left again without lowering the sale.
        let missing = (sale - money).max(0);
        let gone = missing - (sale - account.refunded - account.payments).clamp(0, missing);
        let disputed = (account.charged_back - account.disputes).clamp(0, gone);
        let unexplained = (-account.provider_refunds).clamp(0, gone - disputed);
        let due = documents - money + to_refund - unexplained - disputed;
        Self {
            uninvoiced: (sale - documents).max(0),
            unsold: (documents - sale).max(0),
            unpaid: due.max(0),
            prepaid: (-due).max(0),
            to_refund,
            unexplained,
            disputed,
        }
    }
}

/// Returns what each difference adds on the way from the order's sales to the money received, unless that is nothing.
pub(super) fn of(history: &History) -> impl Iterator<Item = (Difference, i64)> + use<> {
    let History { before, during, is_without_invoice, .. } = *history;
    let [start, end] = [before, before.plus(during)].map(|account| Open::of(account, is_without_invoice));
    let risen = |amount: fn(&Open) -> i64| (amount(&end) - amount(&start)).max(0);
    let fallen = |amount: fn(&Open) -> i64| (amount(&start) - amount(&end)).max(0);

    let without_invoice = if is_without_invoice { during.sale } else { 0 };
    let caught_up = fallen(|open| open.uninvoiced);
    let invoiced = during.invoices.clamp(0, caught_up);
    let settled = fallen(|open| open.unpaid);
    let written_off = (-during.written_off).clamp(0, settled);
    let paid = during.payments.clamp(0, settled - written_off);
    let lines = [
        (Difference::GiftCardsSold, during.sale - during.goods),
        (Difference::NoInvoice, -without_invoice),
        (Difference::SoldNotInvoiced, -risen(|open| open.uninvoiced)),
        (Difference::EarlierSalesInvoiced, invoiced),
        (Difference::EarlierSalesCanceled, caught_up - invoiced),
        (Difference::InvoicedNotSold, end.unsold - start.unsold),
        (Difference::DueWithoutInvoice, without_invoice),
        (Difference::NotPaid, -risen(|open| open.unpaid)),
        (Difference::EarlierDebtsPaid, paid),
        (Difference::EarlierDebtsCredited, settled - written_off - paid),
        (Difference::EarlierDebtsWrittenOff, written_off),
        (Difference::PaidInAdvance, risen(|open| open.prepaid)),
        (Difference::EarlierAdvancesSettled, -fallen(|open| open.prepaid)),
        (Difference::RefundsOwed, risen(|open| open.to_refund)),
        (Difference::EarlierRefundsSettled, -fallen(|open| open.to_refund)),
        (Difference::UnexplainedRefunds, -risen(|open| open.unexplained)),
        (Difference::EarlierRefundsExplained, fallen(|open| open.unexplained)),
        (Difference::DisputesWithoutCredit, start.disputed - end.disputed),
        (Difference::StoreCredit, -during.store_credit),
    ];
    lines.into_iter().filter(|(_, amount)| *amount != 0)
}
