//! The ledger of each order, from which reports and the books are summed, and its tax by rate.

use rusqlite::types::Value;
use shop::Timestamp;
use shop::ids::{OrderId, PaymentId, RefundId};
use shop::ledger::{self, Movement, Reason};
use shop::order::Order;
use shop::payment::{Attempt, RefundOrigin, queries};
use shop::user::Scope;
use shopnode_api_types::report::{SalesFigures, TaxFigures, TaxGroup};

use super::orders::country;
use crate::ledger::{Change, Entry, Ledger, changes, refund_of};
use crate::packed::pack;
use crate::schema::{Kind, Rows, json, table};

pub(super) fn add_all(rows: &mut Rows, id: OrderId, order: &Order) {
    let recorded = ledger::entries(order);
    for (position, entry) in recorded.iter().enumerate() {
        if let Some(money) = entry.money {
            add_movement(rows, id, order, position, entry, money);
        }
    }
    for change in changes(order, &recorded) {
        add_change(rows, id, order, &change);
    }
    let Some(Ledger { groups, entries }) = Ledger::of(order, &recorded) else { return };
    let market = [order.currency.as_str(), country(order).unwrap_or_default()].concat();
    let taxed_from = taxed_from(order, &recorded);
    for (position, entry) in entries.iter().enumerate() {
        add_entry(rows, (id, position), order, entry, &market, &groups, taxed_from);
    }
    for (position, group) in groups.iter().enumerate() {
        let sum = |at: usize| entries.iter().map(|entry| entry.taxes[position].values()[at]).sum();
        let figures = TaxFigures::of(std::array::from_fn(sum));
        if figures != TaxFigures::default() {
            add_tax(rows, id, order, position, group, figures);
        }
    }
}

/// Returns when an order was first paid or shipped, which is when it would get an invoice. A canceled shipment counts too, so
/// that its period keeps its tax.
fn taxed_from(order: &Order, recorded: &[ledger::Entry]) -> Option<Timestamp> {
    let payments = recorded.iter().filter(|entry| entry.reason == Reason::Payment && entry.money.is_some());
    payments.map(|entry| entry.at).chain(order.fulfilments.iter().map(|shipment| shipment.shipped_at)).min()
}

table! {
    /// The entries of each order's ledger. Ids sort by time, so the primary key finds the sales of a period.
    LEDGER {
        name: "ledger",
        owner: &["order_id"],
        key: &["order_id", "entry"],
        indexes: &["(at) WHERE entry > 0", "(at) WHERE is_test", "(taxed_at) WHERE taxed_at IS NOT NULL"],
    }
    fn add_entry(
        key: (OrderId, usize), order: &Order, entry: &Entry<'_>, market: &str, groups: &[TaxGroup],
        taxed_from: Option<Timestamp>,
    ) {
        order_id TEXT = key.0,
        /// 0 for the sale
        entry INTEGER = key.1,
        /// Unix milliseconds
        at INTEGER = entry.at.millis(),
        /// Packed like the next columns: one item, under the currency and the country
        figures BLOB = pack([(market, entry.figures.values())]),
        products BLOB = pack_products(entry),
        taxes BLOB = pack_taxes(entry, groups),
        promotions BLOB = pack_promotions(entry),
        services BLOB = pack(entry.services.iter().map(|(group, amounts)| (tax_key(&groups[*group]), *amounts))),
        is_test INTEGER = order.is_test(),
        /// When its tax is owed if the order has no invoices. Null until the order is paid or shipped
        taxed_at INTEGER = taxed_from.map(|from| from.max(entry.at).millis()),
    }
}

table! {
    /// The entries that change the sale, for the books. Amounts are with tax.
    SALE_CHANGES { name: "sale_changes", owner: &["order_id"], key: &["order_id", "entry"], indexes: &["(at)"] }
    fn add_change(id: OrderId, order: &Order, change: &Change<'_>) {
        order_id TEXT = id,
        entry INTEGER = change.position,
        at TEXT = change.at,
        reason TEXT = json(&change.reason),
        currency TEXT = order.currency,
        total INTEGER = change.total,
        /// The part of `total` that is not for gift cards
        goods INTEGER = ledger::total(&change.goods),
        /// The part of `total` that is a refund
        refunded INTEGER = change.refunded.of(change.total),
    }
}

table! {
    /// The entries that move money.
    MOVEMENTS { name: "movements", owner: &["order_id"], key: &["order_id", "entry"], indexes: &["(at)"] }
    fn add_movement(id: OrderId, order: &Order, position: usize, entry: &ledger::Entry, money: Movement) {
        order_id TEXT = id,
        entry INTEGER = position,
        at TEXT = entry.at,
        /// `payment`, `refund` or `dispute`
        reason TEXT = json(&entry.reason),
        /// The refund, or else the payment
        id TEXT = match entry.reason {
            Reason::Refund => RefundId::of(id, money.ordinal).to_string(),
            _ => PaymentId::of(id, money.ordinal).to_string(),
        },
        currency TEXT = order.currency,
        amount INTEGER = money.amount,
        is_store_credit INTEGER = match entry.reason {
            Reason::Refund => refund_of(order, entry).is_some_and(|it| it.is_store_credit(order)),
            _ => queries::attempt(order, PaymentId::of(id, money.ordinal)).is_some_and(Attempt::is_store_credit),
        },
        /// As `reason`, or `provider_refund`. What an exchange takes from one order is a negative `payment`, as it pays for the other
        source TEXT = match refund_of(order, entry) {
            Some(refund) if refund.to_order().is_some() => Some("payment".to_owned()),
            Some(refund) if refund.origin == RefundOrigin::Provider => Some("provider_refund".to_owned()),
            _ => json(&entry.reason),
        },
    }
}

pub(super) fn pack_products(entry: &Entry<'_>) -> Value {
    pack(entry.products.iter().map(|(product, figures)| {
        (product.as_ref().map_or(&[][..], |product| &product.0[..]), figures.values())
    }))
}

pub(super) fn pack_taxes(entry: &Entry<'_>, groups: &[TaxGroup]) -> Value {
    let used = groups.iter().zip(&entry.taxes).filter(|(_, figures)| **figures != TaxFigures::default());
    pack(used.map(|(group, figures)| (tax_key(group), figures.values())))
}

pub(super) fn pack_promotions(entry: &Entry<'_>) -> Value {
    pack(
        entry
            .promotions
            .iter()
            .map(|&(name, discounts)| (name, SalesFigures { discounts, ..entry.figures }.values())),
    )
}

/// The name comes last, because it is the only field that may contain the separator.
pub(super) fn tax_key(TaxGroup { country, area, name, percent, reason }: &TaxGroup) -> String {
    let [country, area, reason, name] =
        [country, area, reason, name].map(|text| text.as_deref().unwrap_or_default());
    format!("{country}\n{area}\n{percent}\n{reason}\n{name}")
}

/// Returns the group that a key in the column `taxes` stands for.
pub(crate) fn tax_group(key: &[u8]) -> Option<TaxGroup> {
    let mut fields = str::from_utf8(key).ok()?.splitn(5, '\n');
    let mut next = || fields.next().filter(|text| !text.is_empty()).map(str::to_owned);
    Some(TaxGroup {
        country: next(),
        area: next(),
        percent: next()?.parse().ok()?,
        reason: next(),
        name: next(),
    })
}

table! {
    /// The tax of each order by rate, and its untaxed amounts by reason. Only confirmed orders have rows, also test
    /// orders, which reports may leave out. An amount that bears several taxes is in the row of each.
    ORDER_TAXES {
        name: "order_taxes",
        kind: Kind::Public(Scope::OrdersRead),
        owner: &["order_id"],
        key: &["order_id", "position"],
    }
    fn add_tax(id: OrderId, order: &Order, position: usize, group: &TaxGroup, figures: TaxFigures) {
        order_id TEXT = id,
        /// Tells the rows of an order apart
        position INTEGER = position,
        /// The country that levies the tax. For untaxed amounts, the buyer's country
        country TEXT = group.country.as_ref(),
        /// The jurisdiction that levies the tax, such as `DE` or `US-CA`. For untaxed amounts, the buyer's US state
        area TEXT = group.area.as_ref(),
        /// The name of the tax
        name TEXT = group.name.as_ref(),
        /// The rate, such as 19 or 8.875
        percent REAL = group.percent.millionths() as f64 / 10_000.0,
        /// Why no tax was charged, such as `export` or `reverse_charge`. Null for a tax
        reason TEXT = group.reason.as_ref(),
        currency TEXT = order.currency,
        /// Products and shipping, after discounts and without tax. What is taken off without a refund lowers it
        sales INTEGER = figures.sales,
        sales_tax INTEGER = figures.sales_tax,
        /// What the buyer has paid and gets back, without tax
        refunds INTEGER = figures.refunds,
        refunds_tax INTEGER = figures.refunds_tax,
        /// `sales - refunds`
        net INTEGER = figures.net,
        /// `sales_tax - refunds_tax`
        tax INTEGER = figures.tax,
        /// `orders.is_test`
        is_test_order INTEGER = order.is_test(),
    }
}
