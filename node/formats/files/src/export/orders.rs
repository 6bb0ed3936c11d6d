//! Orders, their lines and their payments, and gift cards.

use serde::{Deserialize, Serialize};
use shop::catalog::FilledField;
use shop::ids::{GiftCardId, OrderId, PaymentId};
use shop::order::{Line, Order, Orders};
use shop::payment::gift_card::{GiftCard, GiftCards};
use shop::payment::{Attempt, State};
use shop::pricing::promotion::PromotionStatus;
use storage::Read;
use utoipa::{IntoParams, ToSchema};

use super::sheet::{columns, json, plain, text, truth};
use super::{Cell, Context, Sheet};

pub const ORDERS: Sheet<OrderId> = Sheet {
    name: "orders",
    header: ORDER,
    rows: |view, id, context| {
        Ok(view.get::<Orders>(id)?.iter().map(|order| order_row(*id, order, context)).collect())
    },
};

columns! {
    ORDER, fn order_row(id: OrderId, order: &Order, context: &Context) {
        let amount = |minor| Cell::amount(minor, order.currency);
        let personal = order.personal.as_ref().map(|personal| personal.reveal());
        let billing = personal.and_then(|personal| personal.billing_address.as_ref());
        let address = personal.and_then(|personal| personal.shipping_address.as_ref()).or(billing);
        let pricing = order.pricing.as_deref();
        let promotions = pricing.into_iter().flat_map(|pricing| &pricing.promotions);
        let applied = promotions.filter(|promotion| promotion.status == PromotionStatus::Applied);
        let tracking = order.fulfilments.iter().filter_map(|fulfilment| fulfilment.tracking.as_ref());
        let taxed_in = || Some(pricing?.taxes.first()?.area.country());
    }
    "number" => Cell::plain(order.number),
    "id" => Cell::plain(id),
    "created_at" => Cell::time(order.created_at, &context.zone),
    "status" => Cell::plain(order.status.as_str()),
    "payment_status" => json(&order.payment_status()),
    "fulfilment_status" => json(&order.fulfilment_status()),
    "currency" => Cell::plain(order.currency),
    "subtotal" => amount(order.totals.subtotal),
    "discount" => amount(order.totals.discount),
    "shipping" => amount(order.totals.shipping),
    "tax" => amount(order.totals.tax),
    "tax_in_prices" => amount(order.totals.tax_in_prices()),
    "total" => amount(order.totals.total),
    "captured" => amount(order.captured()),
    "refunded" => amount(order.refunding()),
    "promotions" => list(applied.map(|promotion| promotion.name.to_string())),
    "shipping_method" => text(pricing.and_then(|pricing| Some(pricing.shipping.as_ref()?.method.as_str()))),
    "tracking_numbers" => list(tracking.map(|tracking| tracking.number.clone())),
    "customer_id" => plain(order.customer),
    "email" [CustomersRead] => text(personal.map(|personal| &personal.email)),
    "phone" [CustomersRead] => text(personal.and_then(|personal| personal.phone.as_ref().or_else(|| address?.phone.as_ref()))),
    "name" [CustomersRead] => text(address.map(|address| &address.name)),
    "company" [CustomersRead] =>
        text(personal.and_then(|personal| personal.details.company.as_ref().or_else(|| address?.company.as_ref()))),
    "vat_id" [CustomersRead] => text(personal.and_then(|personal| personal.details.vat_id.as_ref())),
    "line1" [CustomersRead] => text(address.map(|address| &address.line1)),
    "line2" [CustomersRead] => text(address.and_then(|address| address.line2.as_ref())),
    "district" [CustomersRead] => text(address.and_then(|address| address.district.as_ref())),
    "postal_code" [CustomersRead] => text(address.and_then(|address| address.postal_code.as_ref())),
    "city" [CustomersRead] => text(address.map(|address| &address.city)),
    "region" [CustomersRead] => text(address.and_then(|address| address.region.as_ref())),
    "country" => text(address.map(|address| address.country.as_str()).or_else(taxed_in)),
    "billing_name" [CustomersRead] => text(billing.map(|address| &address.name)),
    "billing_line1" [CustomersRead] => text(billing.map(|address| &address.line1)),
    "billing_line2" [CustomersRead] => text(billing.and_then(|address| address.line2.as_ref())),
    "billing_postal_code" [CustomersRead] => text(billing.and_then(|address| address.postal_code.as_ref())),
    "billing_city" [CustomersRead] => text(billing.map(|address| &address.city)),
    "billing_region" [CustomersRead] => text(billing.and_then(|address| address.region.as_ref())),
    "billing_country" [CustomersRead] => text(billing.map(|address| &address.country)),
    "note" [CustomersRead] => text(personal.and_then(|personal| personal.details.note.as_ref())),
    "purchase_order" [CustomersRead] => text(personal.and_then(|personal| personal.details.purchase_order.as_ref())),
    "ships_from" => plain(order.lines.iter().filter_map(|line| line.ships_from).max()),
    "checkout_fields" [CustomersRead] => Cell::text(FilledField::join(order.checkout_fields())),
    "withdrawal_waived_at" => order.withdrawal_waived_at.map_or_else(Cell::default, |at| Cell::time(at, &context.zone)),
    "evidence_billing_country" => text(order.location_evidence.as_ref().and_then(|it| it.billing_country.as_ref())),
    "evidence_card_country" => text(order.location_evidence.as_ref().and_then(|it| it.card_country.as_ref())),
    "pickup_point_id" [CustomersRead] => text(order.pickup_point().map(|point| &point.id)),
    "pickup_point" [CustomersRead] => text(order.pickup_point().map(ToString::to_string).as_ref()),
    "post_number" [CustomersRead] => text(order.pickup_point().and_then(|point| point.post_number.as_ref())),
}

fn list(items: impl Iterator<Item = String>) -> Cell {
    Cell::text(items.collect::<Vec<_>>().join(", "))
}

/// A line repeats no amount of its order, so that every column can be summed.
pub const ORDER_LINES: Sheet<OrderId> = Sheet {
    name: "order-lines",
    header: LINE,
    rows: |view, id, context| {
        let Some(order) = view.get::<Orders>(id)? else { return Ok(Vec::new()) };
        Ok((0..)
            .zip(&order.lines)
            .map(|(position, line)| line_row(*id, &order, position, line, context))
            .collect())
    },
};

columns! {
    LINE, fn line_row(id: OrderId, order: &Order, position: u16, line: &Line, context: &Context) {
        let amount = |minor| Cell::amount(minor, order.currency);
    }
    "order_number" => Cell::plain(order.number),
    "order_id" => Cell::plain(id),
    "created_at" => Cell::time(order.created_at, &context.zone),
    "status" => Cell::plain(order.status.as_str()),
    "payment_status" => json(&order.payment_status()),
    "fulfilment_status" => json(&order.fulfilment_status()),
    "sku" => Cell::text(line.sku.as_str()),
    "title" => Cell::text(&line.title),
    "options" => Cell::text(&line.options),
    "quantity" => Cell::plain(line.quantity),
    "shipped" => Cell::plain(line.shipped()),
    "canceled" => Cell::plain(order.canceled_units(line)),
    "currency" => Cell::plain(order.currency),
    "unit_price" => amount(line.unit_price),
    "subtotal" => amount(line.subtotal),
    "discount" => amount(line.discount),
    "tax" => amount(line.tax),
    "total" => amount(line.total),
    "customer_id" => plain(order.customer),
    "email" [CustomersRead] => text(order.personal.as_ref().map(|personal| &personal.reveal().email)),
    "ships_from" => plain(line.ships_from),
    "fields" [CustomersRead] => Cell::text(FilledField::join(order.line_fields(position))),
}

/// The query of `GET /admin/v1/exports/payments`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PaymentsExportQuery {
    /// Only payments with this status.
    pub status: Option<State>,
}

pub const PAYMENTS: Sheet<PaymentId> = Sheet {
    name: "payments",
    header: PAYMENT,
    rows: |view, id, context| {
        let Some(order) = view.get::<Orders>(&id.order())? else { return Ok(Vec::new()) };
        let attempt = order.attempts.get(usize::from(id.ordinal().saturating_sub(1)));
        Ok(attempt.into_iter().map(|attempt| payment_row(*id, &order, attempt, context)).collect())
    },
};

columns! {
    PAYMENT, fn payment_row(id: PaymentId, order: &Order, attempt: &Attempt, context: &Context) {
        let amount = |minor| Cell::amount(minor, order.currency);
    }
    "id" => Cell::plain(id),
    "order_number" => Cell::plain(order.number),
    "order_id" => Cell::plain(id.order()),
    "created_at" => Cell::time(attempt.created_at, &context.zone),
    "provider" => Cell::plain(attempt.provider_name()),
    "provider_id" => text(attempt.object.as_ref()),
    "status" => Cell::plain(attempt.state.as_str()),
    "failure_code" => text(attempt.failure.as_ref()),
    "currency" => Cell::plain(order.currency),
    "amount" => amount(attempt.amount),
    "authorized" => amount(attempt.authorized),
    "captured" => amount(attempt.captured),
}

pub const GIFT_CARDS: Sheet<GiftCardId> = Sheet {
    name: "gift-cards",
    header: GIFT_CARD,
    rows: |view, id, context| {
        Ok(view.get::<GiftCards>(id)?.iter().map(|card| card_row(*id, card, context)).collect())
    },
};

columns! {
    GIFT_CARD, fn card_row(id: GiftCardId, card: &GiftCard, context: &Context) {}
    "id" => Cell::plain(id),
    "code_ending" => Cell::text(&card.code.ending),
    "created_at" => Cell::time(id.created_at(), &context.zone),
    "expires_at" => card.expires_at.map(|at| Cell::time(at, &context.zone)).unwrap_or_default(),
    "disabled" => truth(card.is_disabled),
    "currency" => Cell::plain(card.amount.currency),
    "amount" => Cell::amount(card.amount.amount, card.amount.currency),
    "balance" => Cell::amount(card.balance.amount, card.balance.currency),
}
