//! The flags that select and sort orders.

use shop::ids::CustomerId;
use shop::money::{Currency, Money};
use shop::order::{FulfilmentStatus, PaymentStatus, Status};
use shop::private::Private;
use shop::time::Timestamp;
use shopnode_api_types::AnyOf;
use shopnode_api_types::order::{OrderSort, OrdersQuery, OrdersView, RefundFilter};
use shopnode_api_types::pricing::read_time;

use crate::failure::Failure;
use crate::subcommands::payment::amount;
use crate::subcommands::words::word;

#[derive(Debug, clap::Args)]
pub struct OrderFilters {
    /// Search by number, name, company, email address, SKU, postal code or tracking number
    #[arg(long, short = 'q', value_name = "WORDS")]
    search: Option<String>,
    /// Only orders that wait for staff: to_ship, unpaid or payment_problems
    #[arg(long, value_parser = word::<OrdersView>)]
    view: Option<OrdersView>,
    /// Filter by status: pending_payment, open, completed, canceled or expired
    #[arg(long, value_parser = word::<Status>)]
    status: Option<Status>,
    /// Filter by payment status, separated by commas: none, processing, authorized, partially_paid, paid,
    /// partially_refunded, refunded or disputed
    #[arg(long, value_name = "STATUS", value_delimiter = ',', value_parser = word::<PaymentStatus>)]
    payment_status: Vec<PaymentStatus>,
    /// Filter by fulfilment status, separated by commas: unfulfilled, partial, fulfilled or delivered
    #[arg(long, value_name = "STATUS", value_delimiter = ',', value_parser = word::<FulfilmentStatus>)]
    fulfilment_status: Vec<FulfilmentStatus>,
    /// Only orders that are still owed money because a refund failed
    #[arg(long)]
    refund_failed: bool,
    /// Only orders with a refund that staff must send, because the payment was manual
    #[arg(long, conflicts_with = "refund_failed")]
    refund_to_send: bool,
    /// Only orders with at least this total, e.g. 100EUR
    #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
    min_total: Option<Money>,
    /// Only orders with at most this total, e.g. 12.50EUR
    #[arg(long, value_name = "MONEY", value_parser = amount::parse)]
    max_total: Option<Money>,
    /// Only orders in this currency, e.g. EUR
    #[arg(long, value_name = "CODE")]
    currency: Option<Currency>,
    /// Only orders to this country, e.g. DE
    #[arg(long, value_name = "CODE")]
    country: Option<String>,
    /// Only orders of the customer with this id. To find orders by email address, use --search
    #[arg(long, value_name = "ID")]
    customer: Option<CustomerId>,
    /// Only orders placed at or after this time, e.g. 2026-01-31 (00:00 UTC) or 2026-01-31T09:00:00+01:00
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    from: Option<Timestamp>,
    /// Only orders placed before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Timestamp>,
    /// Only orders last changed at or after this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    updated_from: Option<Timestamp>,
    /// Only orders last changed before this time
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    updated_until: Option<Timestamp>,
    /// Sort by created_at, updated_at, number or total. A leading minus sorts in descending order (default: -created_at)
    #[arg(long, value_name = "FIELD", allow_hyphen_values = true, value_parser = word::<OrderSort>)]
    sort: Option<OrderSort>,
}

impl OrderFilters {
    pub fn query(self) -> Result<OrdersQuery, Failure> {
        let totals = [self.min_total, self.max_total].into_iter().flatten();
        let mut currencies = totals.map(|total| total.currency).chain(self.currency);
        let currency = currencies.next();
        if currencies.any(|other| Some(other) != currency) {
            return Err(Failure::Usage(
                "--min-total, --max-total and --currency must have the same currency".into(),
            ));
        }
        let refund = self.refund_failed.then_some(RefundFilter::Failed);
        Ok(OrdersQuery {
            q: self.search.map(Private),
            view: self.view,
            status: self.status,
            payment_status: AnyOf::unless_empty(self.payment_status),
            fulfilment_status: AnyOf::unless_empty(self.fulfilment_status),
            refund: refund.or(self.refund_to_send.then_some(RefundFilter::ToSend)),
            min_total: self.min_total.map(|total| total.amount),
            max_total: self.max_total.map(|total| total.amount),
            currency,
            country: self.country,
            customer_id: self.customer,
            from: self.from,
            until: self.until,
            updated_from: self.updated_from,
            updated_before: self.updated_until,
            sort: self.sort,
            ..OrdersQuery::default()
        })
    }
}
