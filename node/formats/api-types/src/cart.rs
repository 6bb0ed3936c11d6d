//! Carts in the HTTP API.

use serde::{Deserialize, Serialize};
use shop::actor::Caller;
use shop::cart::queries::Offer;
use shop::cart::{AddItem, Cart, ChangeItem, CreateCart, Item, ReplaceItems, State};
use shop::catalog::{Backorder, FilledField, LineFieldValues, Quantities, Sku};
use shop::ids::{CartId, CartItemId, ClientId, OrderId};
use shop::money::{Currency, Money};
use shop::order::quantities::{Buyer, Violation};
use shop::order::{Recipient, totals};
use shop::pricing::public_price;
use shop::private::Private;
use shop::rejection::Rejection;
use shop::time::Timestamp;
use storage::{Fault, ReadBytes};
use utoipa::ToSchema;

use crate::Checks;
use crate::order::LineInput;
use crate::pricing::QuoteView;

/// The body of `POST /store/v1/carts`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CartInput {
    pub currency: Currency,
    #[serde(default)]
    #[schema(max_items = 500)]
    pub items: Vec<LineInput>,
}

impl CartInput {
    /// Returns the command that creates the cart. `owner` is the calling client, or `None` for a guest.
    pub fn command(self, owner: Option<ClientId>) -> Result<CreateCart, Rejection> {
        let mut checks = Checks::new();
        let items = LineInput::all(&mut checks, "/items", self.items, 0);
        checks.finish()?;
        Ok(CreateCart { owner, currency: self.currency, items })
    }
}

/// The body of `PATCH /store/v1/carts/{id}` (a merge patch, RFC 7396). It replaces all items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CartPatch {
    #[schema(max_items = 500)]
    pub items: Vec<LineInput>,
}

impl CartPatch {
    /// Returns the command that replaces the items. `revision` comes from `If-Match`.
    pub fn command(
        self,
        cart: CartId,
        caller: Caller,
        revision: Option<u64>,
    ) -> Result<ReplaceItems, Rejection> {
        let mut checks = Checks::new();
        let items = LineInput::all(&mut checks, "/items", self.items, 0);
        checks.finish()?;
        Ok(ReplaceItems { cart, caller, revision, items })
    }
}

/// Returns the command for the body of `POST /store/v1/carts/{id}/items`, a [`LineInput`]. It adds to what is
/// in the cart.
pub fn add_item(
    input: LineInput,
    cart: CartId,
    caller: Caller,
    revision: Option<u64>,
) -> Result<AddItem, Rejection> {
    let mut checks = Checks::new();
    let item = input.read(&mut checks, "");
    checks.finish()?;
    Ok(AddItem { cart, caller, revision, item })
}

/// The body of `PATCH /store/v1/carts/{id}/items/{item}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ItemPatch {
    #[serde(deserialize_with = "shop::input::whole")]
    #[schema(minimum = 1, maximum = 10000)]
    pub quantity: u32,
}

impl ItemPatch {
    /// Returns the command that changes the item. `revision` comes from `If-Match`. Apply checks the bounds
    /// of the quantity.
    pub fn command(
        self,
        cart: CartId,
        item: CartItemId,
        caller: Caller,
        revision: Option<u64>,
    ) -> ChangeItem {
        ChangeItem { cart, caller, revision, item, quantity: self.quantity }
    }
}

/// A cart with current prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CartView {
    pub id: CartId,
    pub status: CartStatus,
    /// The order that was placed from the cart.
    pub order_id: Option<OrderId>,
    pub currency: Currency,
    pub items: Vec<ItemView>,
    /// The total of the sellable items, including discounts, shipping and tax. Null if it is out of range.
    pub total: Option<Money>,
    /// The breakdown of `total`. Its lines are the sellable items.
    pub quote: Option<QuoteView>,
    pub client_id: Option<ClientId>,
    /// The token for all later requests to this cart. Returned only in the response to a guest's
    /// `POST /store/v1/carts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub cart_token: Option<Private<String>>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// The cart's revision, which is also its ETag.
    pub revision: u64,
}

/// The status of a cart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CartStatus {
    Open,
    Placed,
}

/// A cart item: a quantity of one SKU.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemView {
    pub id: CartItemId,
    pub sku: Sku,
    pub quantity: u32,
    /// Whether the item can be bought now in the cart's currency: it is for sale and in stock.
    pub sellable: bool,
    pub title: Option<String>,
    pub unit_price: Option<Money>,
    pub subtotal: Option<Money>,
    /// Changes since the item was added to the cart, and what the shopper can do about them. Empty if nothing
    /// has changed.
    pub problems: Vec<ItemProblem>,
    /// The quantities that this buyer can choose for the item, given the other items and the stock. Omitted if no
    /// rule restricts them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quantities: Option<Quantities>,
    /// The expected shipping date. Omitted unless the item is a pre-order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ships_from: Option<shop::calendar::Date>,
    /// Whether the item buys gift cards. Omitted if false.
    #[serde(default, skip_serializing_if = "shop::extended::is_default")]
    pub is_gift_card: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Recipient>)]
    pub recipient: Option<Private<Recipient>>,
    /// What the buyer has entered for the line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FilledField>,
}

/// A change that the shopper should see before placing the order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemProblem {
    pub code: ItemProblemCode,
    /// A human-readable description of the change, and what the shopper can do.
    #[schema(example = "Only 3 are left: reduce the quantity.")]
    pub detail: String,
    /// For a broken quantity rule: its minimum, maximum, step or limit per customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quantity: Option<u32>,
    /// For `fewer_left` and `customer_limit_exceeded`: the number of units left, in whole packs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left: Option<i64>,
    /// For `price_changed`: the unit price when the item was added to the cart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Money>,
    /// For `price_changed`: the current unit price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now: Option<Money>,
}

/// The type of change. Future releases may add values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ItemProblemCode {
    /// The item is sold out. An order with it is rejected with `out_of_stock`.
    SoldOut,
    /// Fewer units are left than the cart contains. An order for the full quantity is rejected with
    /// `out_of_stock`.
    FewerLeft,
    PriceChanged,
    /// The product's `available_from` is still ahead. An order with it is rejected with `sku_not_sellable`.
    NotReleased,
    /// The item is no longer for sale. An order with it is rejected with `sku_not_sellable`.
    NotSoldAnyMore,
    /// An order with the item is rejected with the same code, as for the next four.
    QuantityBelowMinimum,
    QuantityAboveMaximum,
    QuantityNotMultiple,
    CustomerRequired,
    CustomerLimitExceeded,
    /// The item's values do not suit its product's fields, or have no price in the cart's currency. An order with it is rejected
    /// with `invalid_value`.
    FieldsChanged,
}

impl CartView {
    /// Returns the items that can be bought now.
    pub fn sellable(&self) -> Vec<LineInput> {
        let sellable = self.items.iter().filter(|item| item.sellable);
        sellable
            .map(|item| LineInput {
                sku: item.sku.clone(),
                quantity: item.quantity,
                recipient: None,
                fields: LineFieldValues::of(&item.fields),
            })
            .collect()
    }

    /// Shows the quantities that a buyer can choose, and the rules that the items break.
    pub fn show_quantities(
        &mut self,
        read: &dyn ReadBytes,
        offers: &[Offer],
        buyer: Buyer<'_>,
    ) -> Result<(), Fault> {
        for (item, offer) in self.items.iter_mut().zip(offers).filter(|(item, _)| item.sellable) {
            let Some(record) = offer.sku.as_ref().filter(|record| record.has_quantity_rules()) else {
                continue;
            };
            let Some(left) = buyer.stock(read, &item.sku, record)? else { continue };
            item.problems.retain(|problem| problem.code != ItemProblemCode::FewerLeft);
            if left < offer.units_in_cart {
                item.problems.insert(0, ItemProblem::of_stock(left > 0, left.into()));
            }
            item.sellable = left > 0;
        }
        self.total = total(&self.items, self.currency);
        let sellable = self.items.iter().zip(offers).enumerate().filter(|(_, (item, _))| item.sellable);
        let lines = Vec::from_iter(
            sellable.filter_map(|(at, (item, offer))| Some((at, (item.quantity, offer.sku.as_ref()?)))),
        );
        for &(at, (_, record)) in &lines {
            let others = lines.iter().filter(|(other, _)| *other != at).map(|(_, line)| *line);
            let choices = buyer.choices(read, record, others)?;
            if choices != Quantities::ANY {
                let item = &mut self.items[at];
                let in_other_lines = offers[at].units_in_cart - item.quantity;
                let stock = buyer.stock(read, &item.sku, record)?;
                item.quantities =
                    Some(choices.within(stock.map(|units| units.saturating_sub(in_other_lines)), 0));
            }
            let mut violation = buyer.violation(read, record, lines.iter().map(|(_, line)| *line))?;
            if let Some(Violation::Limit { left, .. }) = &mut violation {
                *left = Quantities::of(&record.details, buyer.group).round_down(*left);
            }
            self.items[at].problems.extend(violation.map(ItemProblem::of));
        }
        Ok(())
    }

    /// Shows the prices of a quote for [`CartView::sellable`].
    pub fn show(&mut self, quote: Option<QuoteView>) {
        let lines = quote.iter().flat_map(|quote| &quote.pricing.lines);
        for (item, line) in self.items.iter_mut().filter(|item| item.sellable).zip(lines) {
            item.unit_price = Some(Money::new(line.unit_price, self.currency));
            item.subtotal = Some(Money::new(line.subtotal, self.currency));
        }
        self.total = quote.as_ref().map(|quote| quote.total);
        self.quote = quote;
    }

    /// Makes the view of a cart, without a token. `offers` comes from
    /// [`queries::offers`](shop::cart::queries::offers).
    pub fn of(id: CartId, cart: &Cart, offers: &[Offer], now: Timestamp) -> Self {
        let items = cart.items.iter().zip(offers);
        let items: Vec<ItemView> =
            items.map(|(item, offer)| ItemView::of(item, offer, cart.currency, now)).collect();
        let total = total(&items, cart.currency);
        let (status, order_id) = match cart.state {
            State::Open => (CartStatus::Open, None),
            State::Placed { order, .. } => (CartStatus::Placed, Some(order)),
        };
        Self {
            id,
            status,
            order_id,
            currency: cart.currency,
            items,
            total,
            client_id: cart.owner,
            quote: None,
            cart_token: None,
            created_at: cart.created_at,
            updated_at: cart.updated_at,
            revision: cart.revision,
        }
    }
}

fn total(items: &[ItemView], currency: Currency) -> Option<Money> {
    let mut sums = items.iter().filter(|item| item.sellable).map(|item| item.subtotal);
    Some(Money::new(sums.try_fold(0, |sum, part| totals::sum(sum, part?.amount))?, currency))
}

impl ItemProblem {
    fn of_stock(is_orderable: bool, left: i64) -> Self {
        let (code, detail) = match is_orderable {
            true => (ItemProblemCode::FewerLeft, format!("Only {left} are left: reduce the quantity.")),
            false => {
                let detail = "This item is sold out. Remove it from the cart, or try again later.";
                (ItemProblemCode::SoldOut, detail.to_owned())
            }
        };
        Self { code, detail, quantity: None, left: is_orderable.then_some(left), before: None, now: None }
    }

    fn of(violation: Violation) -> Self {
        use ItemProblemCode as Code;

        let (code, quantity, detail) = match violation {
            Violation::Minimum(min) => (Code::QuantityBelowMinimum, min, format!("Order at least {min}.")),
            Violation::Maximum(max) => (Code::QuantityAboveMaximum, max, format!("Order at most {max}.")),
            Violation::Step(step) => {
                (Code::QuantityNotMultiple, step, format!("Order a multiple of {step}."))
            }
            Violation::NoCustomer { limit } => (
                Code::CustomerRequired,
                limit,
                format!("The limit is {limit} per customer. Sign in to order."),
            ),
            Violation::Limit { limit, left } => (
                Code::CustomerLimitExceeded,
                limit,
                format!("The limit is {limit} per customer. You have {left} left."),
            ),
        };
        let left = if let Violation::Limit { left, .. } = violation { Some(left.into()) } else { None };
        Self { code, detail, quantity: Some(quantity), left, before: None, now: None }
    }
}

impl ItemView {
    fn of(item: &Item, offer: &Offer, currency: Currency, now: Timestamp) -> Self {
        let sku = offer.sku.as_ref();
        let unit_price = sku
            .and_then(|sku| public_price(sku, currency, now))
            .map(|price| Money::new(price + offer.filled.surcharge, currency));
        let subtotal = unit_price.and_then(|price| totals::subtotal(price.amount, item.quantity));
        let problems = problems(offer, unit_price, currency, now);
        let is_barred = |problem: &ItemProblem| {
            matches!(
                problem.code,
                ItemProblemCode::SoldOut
                    | ItemProblemCode::NotReleased
                    | ItemProblemCode::NotSoldAnyMore
                    | ItemProblemCode::FieldsChanged
            )
        };
        Self {
            id: item.id,
            sku: item.sku.clone(),
            quantity: item.quantity,
            sellable: !problems.iter().any(is_barred),
            title: sku.map(|sku| sku.title.clone()),
            unit_price,
            subtotal: subtotal.map(|amount| Money::new(amount, currency)),
            problems,
            quantities: None,
            ships_from: sku
                .and_then(|sku| sku.terms.ships_from)
                .filter(|_| Some(now) < offer.pre_order_until),
            is_gift_card: sku.is_some_and(|sku| sku.is_gift_card),
            recipient: offer.recipient.clone(),
            fields: offer.filled.fields.clone(),
        }
    }
}

fn problems(offer: &Offer, price: Option<Money>, currency: Currency, now: Timestamp) -> Vec<ItemProblem> {
    let problem = |code, detail: String| ItemProblem {
        code,
        detail,
        quantity: None,
        left: None,
        before: None,
        now: None,
    };
    let (Some(availability), Some(price)) = (offer.availability, price) else {
        let detail = "This item is no longer for sale. Remove it from the cart.".to_owned();
        return vec![problem(ItemProblemCode::NotSoldAnyMore, detail)];
    };
    if offer.sku.as_ref().is_some_and(|sku| !sku.is_on_sale(now)) {
        let detail = "This item is not on sale yet. Remove it from the cart, or wait for its release.";
        return vec![problem(ItemProblemCode::NotReleased, detail.to_owned())];
    }
    if let Some(error) = offer.filled.errors.first() {
        let detail =
            format!("This item cannot be ordered as it is: {}. Remove it, and add it again.", error.detail);
        return vec![problem(ItemProblemCode::FieldsChanged, detail)];
    }
    let mut problems = Vec::new();
    let has_no_end = offer.sku.as_ref().is_some_and(|sku| sku.backorder == Backorder::Allow);
    if !availability.orderable || (!has_no_end && availability.units < i64::from(offer.units_in_cart)) {
        problems.push(ItemProblem::of_stock(availability.orderable, availability.units));
    }
    if let Some(then) = offer.price_then.filter(|then| *then != price.amount) {
        let before = Money::new(then, currency);
        let detail =
            format!("The unit price has changed from {before} to {price} since you added this item.");
        let before = Some(before);
        let now = Some(price);
        problems.push(ItemProblem { before, now, ..problem(ItemProblemCode::PriceChanged, detail) });
    }
    problems
}
