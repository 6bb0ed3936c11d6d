//! Orders, with their lines, shipments and promotions.

use rusqlite::types::Value;
use shop::ids::{FulfilmentId, OrderId};
use shop::order::{Fulfilment, Line, Order, Orders, Personal};
use shop::pricing::promotion::{PromotionResult, PromotionStatus};
use shop::user::{Address, Scope};

use super::lists::{self, ORDER_MARKS, ORDER_WORDS};
use super::payments::{self, PAYMENTS, REFUNDS};
use super::returns::{self, RETURN_LINES, RETURNS};
use super::sales::{self, LEDGER, MOVEMENTS, ORDER_TAXES, SALE_CHANGES};
use crate::record::Projected;
use crate::schema::{Cell, Kind, Rows, Table, json, table};

impl Projected for Orders {
    const TABLES: &'static [&'static Table] = &[
        &ORDERS,
        &ORDER_LINES,
        &PAYMENTS,
        &REFUNDS,
        &FULFILMENTS,
        &RETURNS,
        &RETURN_LINES,
        &PROMOTION_USES,
        &ORDER_TAXES,
        &LEDGER,
        &SALE_CHANGES,
        &MOVEMENTS,
        &ORDER_WORDS,
        &ORDER_MARKS,
    ];

    fn owner(id: &OrderId) -> Vec<Value> {
        vec![id.cell()]
    }

    fn rows(&id: &OrderId, order: &Order, rows: &mut Rows) {
        let personal = order.personal.as_ref().map(|personal| personal.reveal());
        add_order(rows, id, order, personal, address(order));
        for (position, line) in order.lines.iter().enumerate() {
            add_line(rows, id, order, position, line);
        }
        lists::index_order(rows, id, order);
        payments::add_all(rows, id, order);
        returns::add_all(rows, id, order);
        sales::add_all(rows, id, order);
        for (ordinal, fulfilment) in order.shipments() {
            add_fulfilment(rows, FulfilmentId::of(id, ordinal), fulfilment);
        }
        let promotions = order.pricing.iter().flat_map(|pricing| &pricing.promotions);
        for promotion in promotions.filter(|promotion| promotion.status == PromotionStatus::Applied) {
            add_promotion_use(rows, id, order, promotion);
        }
    }
}

/// Returns the shipping address, or else the billing address.
pub(crate) fn address(order: &Order) -> Option<&Address> {
    let personal = order.personal.as_ref()?.reveal();
    personal.shipping_address.as_ref().or(personal.billing_address.as_ref())
}

/// Returns the country of an order. After an erasure, only its tax tells it.
pub(crate) fn country(order: &Order) -> Option<&str> {
    let taxed_in = || Some(order.pricing.as_ref()?.taxes.first()?.area.country());
    address(order).map(|address| address.country.as_str()).or_else(taxed_in)
}

table! {
    /// One row for each order. Its amounts exclude units that were canceled separately. The address is the shipping address,
    /// or else the billing address.
    ORDERS {
        name: "orders",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["id"],
        key: &["number"],
        // `lists` refers to these by their position.
        indexes: &[
            "(id)",
            "(created_at)",
            "(customer_id) WHERE customer_id IS NOT NULL",
            // What lists filter by, in a fraction of the table's pages. With `total` second, a lookup stays one seek.
            "(number, total, currency, status, payment_status, fulfilment_status, country)",
            "(currency, status, payment_status, fulfilment_status, number, country, total)",
            "(country)",
            "(total, number, currency)",
            "(updated_at, number)",
        ],
    }
    fn add_order(id: OrderId, order: &Order, personal: Option<&Personal>, address: Option<&Address>) {
        id TEXT = id,
        number INTEGER = order.number,
        /// `pending_payment`, `open`, `completed`, `canceled` or `expired`
        status TEXT = order.status.as_str(),
        /// `none`, `processing`, `authorized`, `partially_paid`, `paid`, `partially_refunded`, `refunded` or `disputed`
        payment_status TEXT = json(&order.payment_status()),
        /// `unfulfilled`, `partial`, `fulfilled` or `delivered`
        fulfilment_status TEXT = json(&order.fulfilment_status()),
        currency TEXT = order.currency,
        /// `subtotal - discount + shipping + tax - tax_in_prices`
        total INTEGER = order.totals.total,
        created_at TEXT = order.created_at,
        /// ISO 3166-1 alpha-2. After an erasure, the country whose tax applied
        country TEXT = country(order),
        subtotal INTEGER = order.totals.subtotal,
        discount INTEGER = order.totals.discount,
        shipping INTEGER = order.totals.shipping,
        tax INTEGER = order.totals.tax,
        /// The tax that gross prices include
        tax_in_prices INTEGER = order.totals.tax_in_prices(),
        /// The sum of all captured payments
        captured INTEGER = order.captured(),
        /// The sum of all refunds that have not failed
        refunded INTEGER = order.refunding(),
        shipping_method TEXT = order.pricing.as_ref().and_then(|pricing| Some(&pricing.shipping.as_ref()?.method)),
        /// 1 if the order is paid with test money
        is_test INTEGER = order.is_test(),
        customer_id TEXT = order.customer,
        /// The API client that placed the order
        client_id TEXT = order.owner,
        updated_at TEXT = order.updated_at,
        email TEXT [CustomersRead] = personal.map(|personal| &personal.email),
        phone TEXT [CustomersRead] =
            personal.and_then(|personal| personal.phone.as_ref().or(address?.phone.as_ref())),
        name TEXT [CustomersRead] = address.map(|address| &address.name),
        company TEXT [CustomersRead] =
            personal.and_then(|personal| personal.details.company.as_ref().or(address?.company.as_ref())),
        vat_id TEXT [CustomersRead] = personal.and_then(|personal| personal.details.vat_id.as_ref()),
        line1 TEXT [CustomersRead] = address.map(|address| &address.line1),
        line2 TEXT [CustomersRead] = address.and_then(|address| address.line2.as_ref()),
        postal_code TEXT [CustomersRead] = address.and_then(|address| address.postal_code.as_ref()),
        city TEXT [CustomersRead] = address.map(|address| &address.city),
        region TEXT [CustomersRead] = address.and_then(|address| address.region.as_ref()),
        /// `none`, `requested`, `approved`, `received`, `closed` or `rejected`
        return_status TEXT = json(&order.return_status()),
        /// What returns and adjustments have taken off the amount that was due. Negative if units were canceled after a refunded adjustment
        credited INTEGER = order.credited(),
        /// The return for which this order is the exchange
        exchange_of TEXT = order.exchange_of,
        /// The buyer's purchase order number
        purchase_order TEXT [CustomersRead] = personal.and_then(|personal| personal.details.purchase_order.as_ref()),
        /// What is written off and still unpaid
        written_off INTEGER = order.bad_debt(),
        /// What goes back only if the unexplained refunds were goodwill, or if the open disputes are won
        waiting INTEGER = order.open_balance().map_or(0, |balance| balance.waiting),
        /// The refunds at the payment provider of which staff have yet to say what they were for
        unexplained INTEGER = order.open_balance().map_or(0, |balance| balance.unexplained),
    }
}

table! {
    /// The lines of each order, as they were when it was placed. Their amounts exclude units that were canceled separately.
    ORDER_LINES {
        name: "order_lines",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["order_id"],
        key: &["order_id", "line"],
    }
    fn add_line(id: OrderId, order: &Order, position: usize, line: &Line) {
        order_id TEXT = id,
        /// The position in the order, from 0
        line INTEGER = position,
        sku TEXT = &line.sku,
        product_id TEXT = line.product,
        variant_id TEXT = line.variant,
        title TEXT = &line.title,
        options TEXT = Some(&line.options).filter(|options| !options.is_empty()),
        /// The units that were ordered
        quantity INTEGER = line.quantity,
        shipped INTEGER = line.shipped(),
        canceled INTEGER = order.canceled_units(line),
        currency TEXT = order.currency,
        unit_price INTEGER = line.unit_price,
        subtotal INTEGER = line.subtotal,
        discount INTEGER = line.discount,
        tax INTEGER = line.tax,
        total INTEGER = line.total,
    }
}

table! {
    /// Shipments.
    FULFILMENTS {
        name: "fulfilments",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["order_id"],
        key: &["order_id", "id"],
    }
    fn add_fulfilment(id: FulfilmentId, fulfilment: &Fulfilment) {
        id TEXT = id,
        order_id TEXT = id.order(),
        /// The number of units in the shipment
        quantity INTEGER = fulfilment.lines.iter().map(|(_, units)| units).sum::<u32>(),
        carrier TEXT = fulfilment.tracking.as_ref().map(|tracking| &tracking.carrier),
        tracking_number TEXT = fulfilment.tracking.as_ref().map(|tracking| &tracking.number),
        shipped_at TEXT = fulfilment.shipped_at,
        delivered_at TEXT = fulfilment.delivered_at,
    }
}

table! {
    /// The promotions that applied to each order when it was placed, whatever its status is now.
    PROMOTION_USES {
        name: "promotion_uses",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["order_id"],
        key: &["order_id", "promotion"],
    }
    fn add_promotion_use(id: OrderId, order: &Order, promotion: &PromotionResult) {
        order_id TEXT = id,
        /// The promotion's name
        promotion TEXT = &promotion.name,
        /// Null for an automatic promotion
        code TEXT = promotion.code.as_ref(),
        currency TEXT = order.currency,
        discount INTEGER = promotion.amount,
        created_at TEXT = order.created_at,
    }
}
