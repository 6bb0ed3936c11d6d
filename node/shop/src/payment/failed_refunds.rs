//! The index of orders with a failed refund that no later refund covers. The customer still gets money back,
//! and staff have to decide how. The index is kept from version 8 on.
//!
//! [`IndexFailedRefunds`](super::IndexFailedRefunds) adds orders from before that version, step by step.
//! [`FailedRefundsIndexed`] stores its progress.

use crate::ids::OrderId;
use crate::payment::IndexProgress;
use crate::table;
use crate::tables::Present;

table!(
    /// Orders with money that should have been refunded and was not.
    FailedRefunds: OrderId => Present,
    audit: None, secrets: None, files: None, personal: None;

    /// The progress of the index. None: it has not begun.
    FailedRefundsIndexed: () => IndexProgress,
    audit: None, secrets: None, files: None, personal: None;
);
