use serde::{Deserialize, Serialize};
use shop::catalog::{FilledField, Sku};
use shop::ids::{CartId, ClientId, CustomerId, FulfilmentId, OrderId, ProductId, ReturnId, VariantId};
use shop::ledger::Reason;
use shop::money::{Currency, Money};
use shop::order::{
    CancelReason, Fulfilment, FulfilmentStatus, Hold, Line, LocationEvidence, Order, PaymentStatus,
    Recipient, ReturnStatus, Status, Tracking,
};
use shop::pricing::Breakdown;
use shop::private::Private;
use shop::time::Timestamp;
use shop::user::{Address, BuyerDetails, InternalDetails};
use utoipa::ToSchema;

use super::OrderAdjustmentView;
use crate::payment::{AttemptView, BalanceView, RefundView, WarningView};
use crate::user::AddressWarning;

/// An order. `email`, `phone`, `details` and the addresses are empty after an erasure, and in responses to
/// write requests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderView {
    pub id: OrderId,
    /// The human-readable order number. Numbers are sequential and have no gaps.
    #[schema(example = 1001)]
    pub number: u64,
    pub status: Status,
    pub payment_status: PaymentStatus,
    pub fulfilment_status: FulfilmentStatus,
    pub return_status: ReturnStatus,
    /// The return for which this order is the exchange. Its value is a `manual` payment whose `method` is this id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchange_of: Option<ReturnId>,
    /// What returns and adjustments have taken off the amount to pay, because the order was unpaid. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credited: Option<Money>,
    /// Later changes of the price, which `total` and `tax` do not include. Only staff see write-offs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub adjustments: Vec<OrderAdjustmentView>,
    /// What is written off and still unpaid. Returned only when staff read or adjust the order. Omitted if 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written_off: Option<Money>,
    /// Whether the order will be canceled as soon as the payment in flight finishes.
    pub cancel_requested: bool,
    /// Why staff canceled the order. Returned only when staff read the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancel_reason: Option<CancelReason>,
    /// Whether the order is paid through the sandbox or in Stripe's test mode, so that no real money moves.
    #[serde(default)]
    pub is_test: bool,
    pub currency: Currency,
    pub lines: Vec<LineView>,
    pub subtotal: Money,
    pub discount: Money,
    pub tax: Money,
    /// The shipping cost, after shipping discounts.
    pub shipping: Money,
    /// `subtotal − discount + shipping + tax − tax_in_prices`.
    pub total: Money,
    /// The tax included in gross prices. It equals `tax` unless the buyer owes a different tax. Omitted for
    /// net prices.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub tax_in_prices: Option<Money>,
    /// The refund due to an EU consumer who withdraws from the whole order: the total minus the surcharge for
    /// a more expensive delivery method. Omitted if it equals the total.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub withdrawal_value: Option<Money>,
    /// When the buyer agreed to lose the right of withdrawal for the order's downloads. Omitted if they have not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withdrawal_waived_at: Option<Timestamp>,
    /// Omitted unless the order has downloads or other services.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location_evidence: Option<Box<LocationEvidence>>,
    /// What is left to pay after an edit has raised the total of a paid order. Omitted otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance_due: Option<Money>,
    /// The money that is not settled. Returned only to staff. Omitted if all its amounts are 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceView>,
    /// The price breakdown. Omitted if the total is the sum of base prices.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub pricing: Option<Box<Breakdown>>,
    /// The latest payment attempt.
    pub payment_attempt: Option<AttemptView>,
    pub payment_attempts: Vec<AttemptView>,
    pub refunds: Vec<RefundView>,
    pub fulfilments: Vec<FulfilmentView>,
    /// The shipping labels, oldest first. Returned only when staff read the order. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<crate::label::LabelView>,
    /// The latest `ships_from` of the lines that are still to be shipped. Omitted if none is a pre-order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ships_from: Option<shop::calendar::Date>,
    /// When the stock hold expires. Set only while the order is unpaid, no payment is in flight, and no restore holds the order.
    pub held_until: Option<Timestamp>,
    /// When the order will be canceled if it is still unpaid. Set only for orders with the provider `manual`
    /// of which nothing has shipped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pay_by: Option<Timestamp>,
    /// Whether the order must be paid before it can be fulfilled. Omitted if false.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub awaits_prepayment: bool,
    /// Reasons why the shop might not receive or keep the payment. Check them before you ship or refund,
    /// because warnings block neither.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<WarningView>,
    /// Postal codes that do not match their country or state. Omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub address_warnings: Vec<AddressWarning>,
    pub client_id: Option<ClientId>,
    pub customer_id: Option<CustomerId>,
    pub cart_id: Option<CartId>,
    #[schema(value_type = Option<String>)]
    pub email: Option<Private<String>>,
    #[schema(value_type = Option<Address>)]
    pub shipping_address: Option<Private<Address>>,
    /// Where the parcel goes instead of `shipping_address`. Omitted for other deliveries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<shop::order::PickupPoint>)]
    pub pickup_point: Option<Private<Box<shop::order::PickupPoint>>>,
    #[schema(value_type = Option<Address>)]
    pub billing_address: Option<Private<Address>>,
    /// The token for reading and paying the order. Returned only when a guest places the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub order_token: Option<Private<String>>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    pub revision: u64,
    #[schema(value_type = Option<String>)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub phone: Option<Private<String>>,
    #[schema(value_type = BuyerDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub details: Private<BuyerDetails>,
    /// What the buyer has entered into the checkout fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checkout_fields: Vec<FilledField>,
    #[schema(value_type = InternalDetails)]
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub internal: Private<InternalDetails>,
}

impl OrderView {
    /// Makes the view for staff, which has the internal details.
    pub fn for_staff(id: OrderId, order: &Order) -> Self {
        let internal = order.personal.as_ref().map(|personal| personal.reveal().internal.clone());
        let cancel_reason = order.cancel_reason.filter(|_| order.cancel_wanted);
        Self {
            internal: Private(internal.unwrap_or_default()),
            cancel_reason,
            adjustments: OrderAdjustmentView::all(order).collect(),
            written_off: Some(Money::new(order.bad_debt(), order.currency)).filter(|debt| debt.amount > 0),
            labels: crate::label::LabelView::all(id, order),
            ..Self::with_balance(id, order)
        }
    }

    /// Makes the view for staff who have changed the order.
    pub fn with_balance(id: OrderId, order: &Order) -> Self {
        let mut view = Self { balance: BalanceView::of(order), ..Self::of(id, order) };
        view.warnings.extend(WarningView::of_balance(id, order));
        for (position, refund) in view.refunds.iter_mut().enumerate() {
            if refund.unassigned || refund.class.is_some() {
                let amount = order.payout_of_goodwill(position).refunded();
                refund.goodwill_sends = (amount > 0).then(|| Money::new(amount, order.currency));
            }
        }
        view
    }

    /// Makes the view that the order's customer may see, without a token.
    pub fn of(id: OrderId, order: &Order) -> Self {
        let money = |amount| Money::new(amount, order.currency);
        let surcharge =
            order.pricing.as_ref().and_then(|pricing| Some(pricing.shipping.as_ref()?.surcharge()));
        let attempts = AttemptView::all(id, order);
        let personal = order.personal.as_ref().map(Private::reveal);
        let address = |address: Option<&Option<Address>>| address.cloned().flatten().map(Private);
        Self {
            id,
            number: order.number,
            status: order.status,
            payment_status: order.payment_status(),
            fulfilment_status: order.fulfilment_status(),
            return_status: order.return_status(),
            exchange_of: order.exchange_of,
            credited: Some(order.credited()).filter(|credited| *credited > 0).map(money),
            adjustments: OrderAdjustmentView::all(order).filter(|it| it.reason != Reason::WriteOff).collect(),
            written_off: None,
            cancel_requested: order.cancel_wanted
                && !matches!(order.status, Status::Canceled | Status::Expired),
            is_test: order.is_test(),
            cancel_reason: None,
            currency: order.currency,
            lines: order.lines.iter().enumerate().map(|(at, line)| LineView::of(at, line, order)).collect(),
            subtotal: money(order.totals.subtotal),
            discount: money(order.totals.discount),
            tax: money(order.totals.tax),
            shipping: money(order.totals.shipping),
            total: order.total(),
            tax_in_prices: Some(order.totals.tax_in_prices()).filter(|tax| *tax != 0).map(money),
            withdrawal_value: surcharge
                .filter(|extra| *extra > 0)
                .map(|extra| money(order.totals.total - extra)),
            withdrawal_waived_at: order.withdrawal_waived_at,
            location_evidence: order.location_evidence.clone(),
            balance_due: order.balance_due(),
            balance: None,
            pricing: order.pricing.clone(),
            phone: personal.and_then(|personal| personal.phone.clone()).map(Private),
            details: Private(personal.map(|personal| personal.details.clone()).unwrap_or_default()),
            internal: Private::default(),
            checkout_fields: order.checkout_fields().to_vec(),
            payment_attempt: order.latest_attempt().and_then(|(position, _)| attempts.get(position).cloned()),
            payment_attempts: attempts,
            refunds: RefundView::all(id, order),
            fulfilments: FulfilmentView::all(id, order),
            labels: Vec::new(),
            ships_from: order
                .lines
                .iter()
                .filter(|line| line.outstanding() > 0)
                .filter_map(|line| line.ships_from)
                .max(),
            held_until: match order.hold {
                Hold::Active { expires_at } if !order.is_pinned() && order.restore_hold.is_none() => {
                    Some(expires_at)
                }
                Hold::Active { .. } | Hold::Committed | Hold::Released | Hold::Expired => None,
            },
            pay_by: order.pay_by(),
            awaits_prepayment: order.awaits_prepayment(),
            warnings: WarningView::all(id, order),
            address_warnings: personal.map(AddressWarning::of_order).unwrap_or_default(),
            client_id: order.owner,
            customer_id: order.customer,
            cart_id: order.cart,
            email: personal.map(|personal| Private(personal.email.clone())),
            pickup_point: personal.and_then(|personal| personal.pickup_point.clone()).map(Private),
            shipping_address: address(personal.map(|personal| &personal.shipping_address)),
            billing_address: address(personal.map(|personal| &personal.billing_address)),
            order_token: None,
            created_at: order.created_at,
            updated_at: order.updated_at,
            revision: order.revision,
        }
    }
}

/// An order line, as it was when it was ordered. After a partial cancellation, its subtotal, discount,
/// tax and total exclude the canceled units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LineView {
    /// The zero-based index of the line in the order.
    pub line: u16,
    pub sku: Sku,
    pub product_id: ProductId,
    pub variant_id: VariantId,
    pub title: String,
    /// The variant's option values; null if it has none.
    pub options: Option<String>,
    pub quantity: u32,
    /// The number of units that were shipped.
    pub shipped: u32,
    /// The number of units that were canceled, with the order or separately.
    #[serde(default)]
    #[schema(required = true)]
    pub canceled: u32,
    /// For a pre-order, the shipping date that was expected when it was placed. Otherwise omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ships_from: Option<shop::calendar::Date>,
    pub unit_price: Money,
    pub subtotal: Money,
    pub discount: Money,
    pub tax: Money,
    pub total: Money,
    /// Whether the line buys gift cards. `shipped` then counts the issued cards. Omitted if false.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub is_gift_card: bool,
    /// Whether the line delivers only files. `shipped` then counts the paid units. Omitted if false.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub is_download: bool,
    /// The gift cards that were issued for the line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gift_card_ids: Vec<shop::ids::GiftCardId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Recipient>)]
    pub recipient: Option<Private<Recipient>>,
    /// What the buyer has entered for the line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FilledField>,
}

impl LineView {
    fn of(position: usize, line: &Line, order: &Order) -> Self {
        let money = |amount| Money::new(amount, order.currency);
        let position = u16::try_from(position).unwrap_or(u16::MAX);
        Self {
            line: position,
            sku: line.sku.clone(),
            product_id: line.product,
            variant_id: line.variant,
            title: line.title.clone(),
            options: (!line.options.is_empty()).then(|| line.options.clone()),
            quantity: line.quantity,
            shipped: line.shipped(),
            canceled: order.canceled_units(line),
            ships_from: line.ships_from,
            unit_price: money(line.unit_price),
            subtotal: money(line.subtotal),
            discount: money(line.discount),
            tax: money(line.tax),
            total: money(line.total),
            is_gift_card: line.is_gift_card(),
            is_download: line.is_download(),
            gift_card_ids: line.issued_cards().to_vec(),
            recipient: order.recipient(position).cloned().map(Private),
            fields: order.line_fields(position).to_vec(),
        }
    }
}

/// A shipment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FulfilmentView {
    pub id: FulfilmentId,
    pub lines: Vec<FulfilmentLineView>,
    pub tracking: Option<Tracking>,
    pub shipped_at: Timestamp,
    pub delivered_at: Option<Timestamp>,
    /// How far the parcel has come. Omitted unless the shop has bought its label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parcel_status: Option<shop::label::ParcelStatus>,
}

/// The quantity of one order line in a shipment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FulfilmentLineView {
    /// The zero-based index of the line in the order.
    pub line: u16,
    pub sku: Sku,
    pub quantity: u32,
}

impl FulfilmentLineView {
    pub(crate) fn all(lines: &[(u16, u32)], order: &Order) -> Vec<Self> {
        let view = |&(line, quantity): &(u16, u32)| {
            Some(Self { line, sku: order.lines.get(usize::from(line))?.sku.clone(), quantity })
        };
        lines.iter().filter_map(view).collect()
    }
}

impl FulfilmentView {
    fn all(id: OrderId, order: &Order) -> Vec<Self> {
        let ordinals = order.shipments();
        ordinals.map(|(ordinal, found)| Self::of(FulfilmentId::of(id, ordinal), found, order)).collect()
    }

    fn of(id: FulfilmentId, fulfilment: &Fulfilment, order: &Order) -> Self {
        Self {
            id,
            lines: FulfilmentLineView::all(&fulfilment.lines, order),
            tracking: fulfilment.tracking.clone(),
            shipped_at: fulfilment.shipped_at,
            delivered_at: fulfilment.delivered_at,
            parcel_status: order.parcel_status(id.ordinal()),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use shop::order::testing::{Desk, lines};

    use super::OrderView;

    #[test]
    fn an_order_has_four_statuses() {
        let mut desk = Desk::new();
        let id = desk.place(lines(&[("TEA-1", 1)]));
        let body = serde_json::to_value(OrderView::of(id, &desk.order(id))).unwrap();
        let statuses = ["status", "payment_status", "fulfilment_status", "return_status"];
        let said = statuses.map(|name| body[name].clone());
        assert_eq!(said, ["pending_payment", "processing", "unfulfilled", "none"].map(|word| json!(word)));
    }
}
