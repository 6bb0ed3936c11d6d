//! The books: the accountant's export, and the figures for the one-stop shop. `docs/books.md` defines them.

mod one_stop_shop;
mod query;
mod reconciliation;

use serde::{Deserialize, Serialize};
use shop::ids::{GiftCardId, OrderId, PaymentId, RefundId};
use shop::{Currency, Timestamp};
use utoipa::ToSchema;

pub use one_stop_shop::{OneStopShopAmounts, OneStopShopReport, OneStopShopRow, OneStopShopTotal, RateType};
pub use query::{
    BooksExportQuery, BooksFile, BooksQuery, DifferenceOrdersQuery, OneStopShopQuery, Quarter, Separator,
};
pub use reconciliation::{Difference, DifferenceLine, DifferenceOrder, DifferenceOrders, Reconciliation};

use crate::report::{Period, TaxBasis};

/// The summary of the books. Amounts are in minor units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BooksReport {
    pub period: Period,
    /// Whether the period has ended. Until then, its figures grow.
    pub is_over: bool,
    /// The orders with payments or refunds in the period that have no invoice, and get none automatically.
    pub orders_without_invoice: u64,
    /// The test documents, payments and refunds of the period. They are left out.
    pub test_records: u64,
    /// What `tax.owed` adds up.
    #[serde(default)]
    pub tax_basis: TaxBasis,
    /// One for each currency.
    pub data: Vec<BooksTotals>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BooksTotals {
    pub currency: Currency,
    pub documents: DocumentFigures,
    pub money: MoneyFigures,
    pub difference: DifferenceFigures,
    pub gift_cards: GiftCardFigures,
    #[serde(default)]
    pub tax: TaxOwedFigures,
    #[serde(default)]
    pub reconciliation: Reconciliation,
}

/// Declares a group of amounts, and the function that lists them with their names.
macro_rules! figures {
    ($(#[doc = $doc:literal])* $name:ident { $($(#[doc = $field_doc:literal])* $field:ident,)* }) => {
        $(#[doc = $doc])*
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        pub struct $name {
            $($(#[doc = $field_doc])* pub $field: i64,)*
        }

        impl $name {
            pub fn lines(&self) -> Vec<(&'static str, i64)> {
                vec![$((stringify!($field), self.$field)),*]
            }
        }
    };
}

figures! {
    /// The invoices and credit notes that are dated in the period.
    DocumentFigures {
        /// With tax.
        invoices,
        /// With tax. Negative.
        credit_notes,
        /// `invoices + credit_notes`
        total,
        /// The tax in `total`.
        tax,
    }
}

figures! {
    /// The tax that the shop owes for the period.
    TaxOwedFigures {
        /// The tax of the orders that count by their own dates, less that of any documents that they got later.
        without_invoice,
        /// The `tax` of the tax report: `documents.tax + without_invoice`.
        owed,
    }
}

figures! {
    /// The payments and refunds of the period. What an exchange moves from one order to the other is neither.
    MoneyFigures {
        payments,
        /// Negative. Less the refunds that have failed or were canceled in the period.
        refunds,
        /// `payments + refunds + lost_disputes`
        total,
        /// The part of `total` that was paid with, or refunded to, gift cards and exchanges.
        store_credit,
        /// Negative. Less the disputes that were won back in the period.
        lost_disputes,
        /// What reached the shop's accounts, before fees: `total − store_credit`.
        received,
    }
}

figures! {
    /// Why the total of the documents differs from that of the money, in short: `reconciliation` has each reason. Each figure
    /// is what it adds to the difference.
    DifferenceFigures {
        /// Invoices of the period that were not paid by its end.
        invoiced_not_paid,
        /// Negative: earlier invoices that were paid or credited in the period.
        earlier_invoices_settled,
        /// Negative: payments of the period that were not invoiced by its end.
        paid_not_invoiced,
        /// Negative: credit notes of the period that were not refunded by its end.
        credited_not_refunded,
        /// Earlier payments that were invoiced or refunded in the period.
        earlier_payments_settled,
        /// Refunds less payments of orders that have no invoice, and get none automatically.
        orders_without_invoice,
        /// The sum of these: `documents.total − money.total`.
        total,
    }
}

figures! {
    /// What the shop owes on gift cards. The figures before `closing` add up to it.
    GiftCardFigures {
        opening,
        sold,
        /// Cards that staff have issued.
        given,
        /// Refunds to a new card, or to the card that had paid.
        refunded_onto,
        /// Negative.
        redeemed,
        /// Negative: taken off a card because its price was refunded or lost in a dispute, or because a restore has discarded
        /// the orders that it paid for.
        revoked,
        /// Negative: the balances of cards that have expired or were disabled, less those of renewed cards.
        expired_or_disabled,
        closing,
    }
}

impl BooksTotals {
    /// Returns all amounts by group.
    pub fn groups(&self) -> [(&'static str, Vec<(&'static str, i64)>); 8] {
        let named = |lines: &[DifferenceLine]| {
            Vec::from_iter(lines.iter().map(|line| (line.difference.as_str(), line.amount)))
        };
        [
            ("sales", vec![("total", self.reconciliation.sales)]),
            ("to_documents", named(&self.reconciliation.to_documents)),
            ("documents", self.documents.lines()),
            ("to_money", named(&self.reconciliation.to_money)),
            ("money", self.money.lines()),
            ("difference", self.difference.lines()),
            ("tax", self.tax.lines()),
            ("gift_cards", self.gift_cards.lines()),
        ]
    }
}

/// Money that has reached or left the shop. It is small, because an export keeps all of its period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Movement {
    pub at: Timestamp,
    pub kind: MovementKind,
    /// Negative if it has left.
    pub amount: i64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MovementKind {
    Payment(PaymentId),
    Refund(RefundId),
    FailedRefund(RefundId),
    Dispute(PaymentId),
}

impl MovementKind {
    pub fn order(self) -> OrderId {
        match self {
            Self::Payment(id) | Self::Dispute(id) => id.order(),
            Self::Refund(id) | Self::FailedRefund(id) => id.order(),
        }
    }
}

/// One card's part of the liabilities.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GiftCardBalance {
    pub id: GiftCardId,
    pub code_ending: String,
    pub currency: Currency,
    pub figures: GiftCardFigures,
}
