//! The way from a period's sales to its documents, and on to its money.

use serde::{Deserialize, Serialize};
use shop::Currency;
use utoipa::ToSchema;

use crate::report::Period;

/// Declares the differences in the order in which they are listed.
macro_rules! differences {
    ($($(#[doc = $doc:literal])* $variant:ident = $name:literal,)*) => {
        /// A reason why the sales, the documents and the money of a period differ.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
        #[serde(rename_all = "snake_case")]
        #[schema(as = BooksDifference)]
        pub enum Difference {
            $($(#[doc = $doc])* $variant,)*
        }

        impl Difference {
            pub const NAMES: &[&str] = &[$($name),*];

            pub const fn as_str(self) -> &'static str {
                Self::NAMES[self as usize]
            }
        }
    };
}

differences! {
    /// Orders from another system, which has their documents and their money.
    Imported = "imported",
    /// Gift cards are invoiced, but become sales only when they are spent.
    GiftCardsSold = "gift_cards_sold",
    /// The sales of orders for which invoices were off.
    NoInvoice = "no_invoice",
    SoldNotInvoiced = "sold_not_invoiced",
    EarlierSalesInvoiced = "earlier_sales_invoiced",
    /// Earlier sales that were canceled or lowered before they were invoiced.
    EarlierSalesCanceled = "earlier_sales_canceled",
    /// Invoices of orders that are not confirmed, and credit notes that wait. Negative once that is over.
    InvoicedNotSold = "invoiced_not_sold",
    /// The sales of `no_invoice` again. From here on, they count as if they were invoiced.
    DueWithoutInvoice = "due_without_invoice",
    NotPaid = "not_paid",
    EarlierDebtsPaid = "earlier_debts_paid",
    EarlierDebtsCredited = "earlier_debts_credited",
    EarlierDebtsWrittenOff = "earlier_debts_written_off",
    PaidInAdvance = "paid_in_advance",
    /// Earlier payments in advance that were invoiced or canceled.
    EarlierAdvancesSettled = "earlier_advances_settled",
    /// Refunds that have failed, that staff have to send, or that wait for an answer or a dispute.
    RefundsOwed = "refunds_owed",
    EarlierRefundsSettled = "earlier_refunds_settled",
    /// Refunds at the provider that no credit explains yet.
    UnexplainedRefunds = "unexplained_refunds",
    EarlierRefundsExplained = "earlier_refunds_explained",
    /// What disputes have taken without lowering the sale, such as money that was refunded already.
    DisputesWithoutCredit = "disputes_without_credit",
    /// What was paid with, or refunded to, gift cards and exchanges.
    StoreCredit = "store_credit",
}

impl Difference {
    /// Returns whether it lies between the sales and the documents. The others lie between those and the money.
    pub fn leads_to_documents(self) -> bool {
        self < Self::DueWithoutInvoice
    }
}

/// Leads from the sales to the documents, and on to the money. A difference that no order has is left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = BooksReconciliation)]
pub struct Reconciliation {
    /// The `total` of the sales report.
    pub sales: i64,
    /// With `sales`, they add up to `documents.total`.
    pub to_documents: Vec<DifferenceLine>,
    /// With `documents.total`, they add up to `money.received`.
    pub to_money: Vec<DifferenceLine>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DifferenceLine {
    pub difference: Difference,
    pub amount: i64,
    /// The number of orders behind it.
    pub orders: u64,
}

/// The orders behind the differences of a period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DifferenceOrders {
    pub period: Period,
    /// Imported orders come first, and then the oldest order.
    pub data: Vec<DifferenceOrder>,
    /// Whether `limit` has left rows out.
    pub has_more: bool,
}

/// One order's part of a difference.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DifferenceOrder {
    pub difference: Difference,
    /// For `imported`, the id of a past order.
    pub order_id: String,
    pub order_number: String,
    pub currency: Currency,
    pub amount: i64,
}
