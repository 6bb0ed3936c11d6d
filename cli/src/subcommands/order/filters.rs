//! The flags that select and sort orders.

use shop::ids::CustomerId;
use shop::money::{Currency, Money};
use shop::order::{FulfilmentStatus, PaymentStatus, Status};
use shopnode_api_types::order::{OrderSort, OrdersView};
use shopnode_api_types::pricing::{Bound, date_or_time};

use crate::failure::Failure;
use crate::subcommands::input::word;
use crate::subcommands::payment::amount;
use crate::verb::{Arguments, Request};

/// A verb with these needs [`resolve_totals`].
pub const ORDER_FILTERS: Arguments = arguments! {
    /// Search by number, name, company, email address, SKU, postal code or tracking number
    --search "WORDS": Option<String> [Short('q')] => "q",
    /// Only orders that wait for staff: to_ship, unpaid or payment_problems
    --view: Option<OrdersView> = word => "view",
    /// Filter by status: pending_payment, open, completed, canceled or expired
    --status: Option<Status> = word => "status",
    /// Filter by payment status, separated by commas: none, processing, authorized, partially_paid, paid,
    /// partially_refunded, refunded or disputed
    --payment_status "STATUS": Vec<PaymentStatus> [Commas] = word => "payment_status",
    /// Filter by fulfilment status, separated by commas: unfulfilled, partial, fulfilled or delivered
    --fulfilment_status "STATUS": Vec<FulfilmentStatus> [Commas] = word => "fulfilment_status",
    /// Only orders that are still owed money because a refund failed
    --refund_failed: bool [Sends("failed")] => "refund",
    /// Only orders with a refund that staff must send, because the payment was manual
    --refund_to_send: bool [Excludes(&["refund_failed"]), Sends("to_send")] => "refund",
    /// Only orders whose money waits for a dispute, or that have a refund to classify
    --refund_waiting: bool [Excludes(&["refund_failed", "refund_to_send"]), Sends("waiting")] => "refund",
    /// Only orders with at least this total, e.g. 100EUR
    --min_total "MONEY": Option<Money> = amount::parse => "total[gte]",
    /// Only orders with at most this total, e.g. 12.50EUR
    --max_total "MONEY": Option<Money> = amount::parse => "total[lte]",
    /// Only orders in this currency, e.g. EUR
    --currency "CODE": Option<Currency> => "currency",
    /// Only orders to this country, e.g. DE
    --country "CODE": Option<String> => "country",
    /// Only orders of the customer with this id. To find orders by email address, use --search
    --customer "ID": Option<CustomerId> => "customer_id",
    /// Only orders placed from this day or time on, e.g. 2026-01-31 or 2026-01-31T09:00:00+01:00
    --from "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "created_at[gte]",
    /// Only orders placed up to and including this day, or before this time
    --until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "created_at[lt]",
    /// Only orders last changed from this day or time on
    --updated_from "TIME": Option<String> [Day(Bound::Start)] = date_or_time => "updated_at[gte]",
    /// Only orders last changed up to and including this day, or before this time
    --updated_until "TIME": Option<String> [Day(Bound::End)] = date_or_time => "updated_at[lt]",
    /// Sort by created_at, updated_at, number or total. A leading minus sorts in descending order (default: -created_at)
    --sort "FIELD": Option<OrderSort> [Hyphen] = word => "sort",
};

/// The API takes the bounds of the total in minor units, and one currency for both.
pub async fn resolve_totals(mut request: Request<'_>) -> Result<(), Failure> {
    for bound in ["total[gte]", "total[lte]"] {
        let Some(total) = request.take(bound) else { continue };
        if request.take("currency").is_some_and(|currency| currency != total["currency"]) {
            let advice = "--min-total, --max-total and --currency must have the same currency";
            return Err(Failure::Usage(advice.into()));
        }
        request.set(&[bound], total["amount"].clone());
        request.set(&["currency"], total["currency"].clone());
    }
    request.finish().await
}
