use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Read, ReadBytes, Since};

use crate::advice::{self, AdviceCart};
use crate::cart::{self, Carts};
use crate::catalog::{Backorder, LineFieldValues, Sku, SkuRecord, Skus, release};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::extended::extended;
use crate::ids::{CartId, ClientId, CustomerId, OrderId};
use crate::inventory::{self, Claim, Demand, Held};
use crate::metadata::{self, Holder};
use crate::money::{Currency, Money};
use crate::order::fields::FilledLines;
use crate::order::guest_orders::list_new;
use crate::order::quantities::Buyer;
use crate::order::record::Draft;
use crate::order::{
    self, Agreement, Hold, Line, MAX_QUANTITY, Order, OrderChanged, Orders, OrdersByCustomer, OrdersByStatus,
    Personal, Placed, Recipient, Status, customer_units, gift_cards, guest_holds,
};
use crate::outcome::Outcome;
use crate::payment::{self, Choice, Provider, gift_card, offline, pay_later};
use crate::pricing::promotion::uses;
use crate::pricing::tax::transactions;
use crate::pricing::{self, Checkout, Occasion, Priced, PricedLine, Proof, Rules, Shopper};
use crate::private::Private;
use crate::rejection::{At, Halt, Rejection};
use crate::settings::{Hidden, SettingsTable};
use crate::tables::Present;
use crate::time::Timestamp;
use crate::{Detail, detail, guard};

/// Places an order: prices it, reserves its stock and its promotions, gives it a number, opens its payment,
/// closes its cart. It does all of this or nothing.
///
/// Rejected with the first of these that applies: `cart_changed`, `customer_group_required`, a wrong field, an obstacle of its quote,
/// `total_changed`, `sku_not_sellable`, `in_waiting_room`, `out_of_stock`, `amount_not_chargeable`, `gift_card_not_usable`, `limit_reached`.
/// In a shop that takes advice, `sku_not_sellable` and `advice_unavailable` come before the obstacles.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlaceOrder {
    pub wanted: Wanted,
    /// The client that places the order; `None`: a guest.
    pub owner: Option<ClientId>,
    /// The customer that the order is for: one of the owner's.
    pub customer: Option<CustomerId>,
    pub personal: Private<Personal>,
    /// The total that the customer was shown.
    pub expected_total: Option<Money>,
    /// How the order is paid. Without it, the order waits for a payment attempt. A free order needs none.
    pub payment: Option<Choice>,
    pub checkout: Checkout,
}

extended!(PlaceOrder: wanted owner customer personal expected_total [payment: checkout]);

/// The source of the order's lines. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wanted {
    Lines {
        currency: Currency,
        lines: Vec<LineRequest>,
    },
    /// The items of a cart, if it still has this revision.
    Cart {
        cart: CartId,
        revision: Option<u64>,
    },
    /// The lines of a draft order. Only [`PlaceDraft`](super::PlaceDraft) sets it, so it is never in the log.
    Agreed(Box<Agreement>),
}

/// One line of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineRequest {
    pub sku: Sku,
    /// Units, `1..=MAX_QUANTITY`.
    pub quantity: u32,
    #[serde(with = "Since::<9>")]
    pub recipient: Option<Private<Recipient>>,
    #[serde(with = "Since::<10>")]
    pub fields: LineFieldValues,
}

/// The ordered items, from the request or from a cart.
struct Ordered {
    cart: Option<(CartId, cart::Cart)>,
    currency: Currency,
    lines: Vec<LineRequest>,
}

impl Execute for PlaceOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let ordered = self.ordered(&*ctx.tx, ctx.active_version)?;
        if let Some((id, _)) = &ordered.cart {
            cart::unpaid::replace_order(ctx, *id)?;
        }
        let occasion = Occasion { now: ctx.now, active_version: ctx.active_version, actor: ctx.actor };
        let shopper = self.shopper(&*ctx.tx, occasion)?;
        let settings = ctx.settings.get::<SettingsTable>(&*ctx.tx)?;
        if matches!(shopper.proof, Proof::Nobody | Proof::SignIn) {
            settings.hidden_from(shopper.terms.group.as_ref()).require(Hidden::Prices)?;
        }
        let offline_method = match &self.payment {
            Some(choice) if self.is_by_hand() => {
                pay_later::check(ctx, &settings, &choice.method, "/payment")?
            }
            _ => None,
        };

        let (records, filled) = self.records(&*ctx.tx, &ordered)?;
        let mut personal = Personal { recipients: ordered.recipients(), ..self.personal.reveal().clone() };
        filled.store(&mut personal, 0)?;
        personal.fill_checkout(&settings.checkout_fields, &self.wanted)?;
        let (known, rules) = (ordered.known(&records), ctx.rules.get(&*ctx.tx)?);
        if let Some(cart) = self.advice_cart(&*ctx.tx, &rules, occasion)? {
            advice::check(&rules, &cart, &self.checkout.advice, ctx.now)?;
        }
        let agreed = self.agreed_rules(&rules);
        let applied = agreed.as_ref().unwrap_or(&*rules);
        let priced =
            pricing::quote(&*ctx.tx, applied, occasion, ordered.currency, &known, &shopper, &self.checkout)?;
        let Priced { totals, breakdown, obstacles, tax_question, .. } =
            order::pickup_point::check(self, advice::explain_to_staff(self, applied, priced));
        personal.pickup_point.take_if(|_| breakdown.shipping.is_none());
        if breakdown.lines.len() == ordered.lines.len() {
            let broken = self.quantity_obstacles(&*ctx.tx, &shopper, &known)?;
            obstacles.into_iter().chain(broken).next().map_or(Ok(()), Err)?;
            self.check_total(Money::new(totals.total, ordered.currency))?;
        }
        check_sellable(&ordered, &records, ctx.now)?;
        check_gift_cards(&ordered, &records)?;

        let id = OrderId::fresh(&mut ctx.ids);
        let certain = totals.total == 0 || self.is_by_hand();
        let held_until = ctx.now.plus_millis(u64::from(settings.hold_minutes) * 60_000);
        let mut order = Order {
            number: ctx.next_order_number(),
            status: if certain { Status::Open } else { Status::PendingPayment },
            revision: 1,
            owner: self.owner,
            customer: self.customer,
            cart: ordered.cart.as_ref().map(|(id, _)| *id),
            currency: ordered.currency,
            lines: known.into_iter().zip(&breakdown.lines).map(line).collect(),
            totals,
            promotion_uses: uses::of_order(&*ctx.tx, &rules, &breakdown, &shopper)?,
            pricing: breakdown.for_order(),
            hold: if certain { Hold::Committed } else { Hold::Active { expires_at: held_until } },
            edits: Vec::new(),
            returns: Vec::new(),
            exchange_of: None,
            has_withdrawal: false,
            guest_holds: Vec::new(),
            limited_products: Default::default(),
            is_claimed: false,
            link_generation: 0,
            adjustments: Vec::new(),
            ledger: Vec::new(),
            is_test_exchange: false,
            paid_lines: 0,
            withdrawal_waived_at: None,
            location_evidence: None,
            cancel_wanted: false,
            cancel_reason: None,
            attempts: Vec::new(),
            refunds: Vec::new(),
            fulfilments: Vec::new(),
            labels: Vec::new(),
            history: vec![ctx.first_seq()],
            created_at: ctx.now,
            updated_at: ctx.now,
            personal: Some(Private(personal)),
        };
        customer_units::mark(&mut order, records.iter().flatten());
        release::drop_past_dates(&*ctx.tx, &mut order.lines, ctx.now)?;
        if let Some(ticket) = &self.checkout.ticket {
            guard::use_ticket(ctx, ticket, guard::Buyer { customer: order.customer, cart: order.cart })?;
        }
        order.mark_services(0, records.iter().flatten(), ctx.active_version);
        if self.checkout.waives_withdrawal && order.lines.iter().any(Line::is_download) {
            order.withdrawal_waived_at = Some(ctx.now);
        }
        // The first order of an exchange has counted these uses.
        order.promotion_uses.retain(|(name, _)| !applied.kept.values().any(|kept| kept.has(name)));
        claim_stock(ctx, id, &mut order, &records, if certain { Claim::Commit } else { Claim::Hold })?;
        let choice = self.payment.as_ref().filter(|_| order.totals.total > 0);
        let by_gift_card = choice.filter(|choice| choice.provider == Provider::GiftCard);
        if let Some(choice) = choice.filter(|_| by_gift_card.is_none()) {
            advice::check_payment(order.pricing.as_deref(), choice, "/payment/provider")?;
            payment::open(ctx, &settings, &mut order, choice, "/payment/provider")?;
            if let Some(method) = offline_method {
                offline::begin(ctx, id, &mut order, method, "/payment/method")?;
            }
        }
        if by_gift_card.is_none() {
            guest_holds::count(ctx, &settings, &mut order)?;
        }
        emit_placed(ctx, id, &order, certain);
        if let Some((cart_id, cart)) = ordered.cart {
            cart::ItemInputs::default().store(ctx, cart_id)?;
            ctx.tx.put::<Carts>(&cart_id, &cart.placed_as(id, ctx.now))?;
        }
        crate::ledger::record(ctx, &mut order, 0);
        order::size::check(&order)?;
        store(ctx, id, &order)?;
        transactions::placed(ctx, id, &order, tax_question.is_some())?;
        if let Some(choice) = by_gift_card {
            let mut draft = Draft::load(ctx, id)?;
            gift_card::pay(ctx, &mut draft, &choice.method, "/payment/method")?;
            guest_holds::count(ctx, &settings, &mut draft.order)?;
            return Ok(order::Outcome::of(draft.save(ctx)?));
        }
        // A free order has no payment that would deliver its files.
        if order::downloads::is_grant_due(&order) {
            return Ok(order::Outcome::of(Draft::load(ctx, id)?.save(ctx)?));
        }
        Ok(order::Outcome::of((id, order.into_response())))
    }
}

impl PlaceOrder {
    /// Prices the order as it would be placed now, or says which lines cannot be sold. Stock is not looked at.
    pub fn quote(&self, read: &dyn ReadBytes, rules: &Rules, occasion: Occasion) -> Result<Priced, Halt> {
        let ordered = self.ordered(read, occasion.active_version)?;
        let (records, filled) = self.records(read, &ordered)?;
        check_sellable(&ordered, &records, occasion.now)?;
        check_gift_cards(&ordered, &records)?;
        let (known, shopper) = (ordered.known(&records), self.shopper(read, occasion)?);
        let mut priced = pricing::quote(
            read,
            self.agreed_rules(rules).as_ref().unwrap_or(rules),
            occasion,
            ordered.currency,
            &known,
            &shopper,
            &self.checkout,
        )?;
        priced.obstacles.extend(self.quantity_obstacles(read, &shopper, &known)?);
        priced.obstacles.extend(filled.obstacles);
        Ok(order::pickup_point::check(self, advice::explain_to_staff(self, rules, priced)))
    }

    /// Returns what extensions are asked about this order, or `None` if it takes no advice.
    pub fn advice_cart(
        &self,
        read: &dyn ReadBytes,
        rules: &Rules,
        occasion: Occasion,
    ) -> Result<Option<AdviceCart>, Halt> {
        if !rules.takes_advice() || matches!(self.wanted, Wanted::Agreed(_)) {
            return Ok(None);
        }
        let ordered = self.ordered(read, occasion.active_version)?;
        let (records, _) = self.records(read, &ordered)?;
        check_sellable(&ordered, &records, occasion.now)?;
        let (known, shopper) = (ordered.known(&records), self.shopper(read, occasion)?);
        AdviceCart::of(read, rules, occasion, self, ordered.currency, &known, shopper).map(Some)
    }

    fn quantity_obstacles(
        &self,
        read: &dyn ReadBytes,
        shopper: &Shopper<'_>,
        lines: &[(&LineRequest, &SkuRecord)],
    ) -> Result<Vec<Rejection>, Halt> {
        let replaced = match &self.wanted {
            Wanted::Agreed(agreement) if agreement.overrides_quantity_rules => return Ok(Vec::new()),
            Wanted::Agreed(agreement) => agreement.replaced.as_deref(),
            Wanted::Lines { .. } | Wanted::Cart { .. } => None,
        };
        Ok(Buyer { replaced, ..Buyer::of(shopper) }.obstacles(read, lines)?)
    }

    /// Returns the record by which each line is priced, and the checked values of its fields.
    fn records(
        &self,
        read: &dyn ReadBytes,
        ordered: &Ordered,
    ) -> Result<(Vec<Option<SkuRecord>>, FilledLines), Halt> {
        let (mut records, agreed) = match &self.wanted {
            Wanted::Agreed(agreement) => (agreement.records(read)?, &agreement.lines[..]),
            Wanted::Lines { .. } | Wanted::Cart { .. } => (read_skus(read, &ordered.lines)?, &[][..]),
        };
        let currency = |at: usize| {
            agreed.get(at).is_none_or(|line| line.unit_price.is_none()).then_some(ordered.currency)
        };
        let filled =
            FilledLines::read(read, &ordered.lines, records.iter_mut().map(Option::as_mut), currency)?;
        Ok((records, filled))
    }

    fn agreed_rules(&self, rules: &Rules) -> Option<Rules> {
        let Wanted::Agreed(agreement) = &self.wanted else { return None };
        let destination = self.personal.reveal().shipping_address.as_ref();
        Some(agreement.rules(rules, &self.checkout, destination))
    }

    fn is_by_hand(&self) -> bool {
        self.payment.as_ref().is_some_and(|choice| choice.provider == Provider::Manual)
    }

    fn ordered(&self, read: &dyn ReadBytes, active_version: u32) -> Result<Ordered, Halt> {
        let ordered = match &self.wanted {
            Wanted::Lines { currency, lines } => {
                Ordered { cart: None, currency: *currency, lines: lines.clone() }
            }
            Wanted::Cart { cart, revision } => self.ordered_from_cart(read, *cart, *revision)?,
            Wanted::Agreed(agreement) => {
                Ordered { cart: None, currency: agreement.currency, lines: agreement.requests() }
            }
        };
        let most = order::max_lines(active_version);
        if !(1..=most).contains(&ordered.lines.len()) {
            let detail = format!("an order must have 1 to {most} lines");
            return Err(Rejection::at(Code::InvalidValue, "/lines", detail).into());
        }
        let wrong = ordered.lines.iter().position(|line| !(1..=MAX_QUANTITY).contains(&line.quantity));
        if let Some(line) = wrong {
            let detail = format!("a line's quantity must be 1 to {MAX_QUANTITY}");
            let pointer = format!("/lines/{line}/quantity");
            return Err(Rejection::at(Code::InvalidValue, pointer, detail).into());
        }
        Ok(ordered)
    }

    fn ordered_from_cart(
        &self,
        read: &dyn ReadBytes,
        id: CartId,
        revision: Option<u64>,
    ) -> Result<Ordered, Halt> {
        let Some(cart) = cart::queries::get(read, id)?.filter(|cart| cart.owner == self.owner) else {
            return Err(Rejection::new(Code::NotFound, format!("there is no cart {id}")).into());
        };
        if let cart::State::Placed { order, .. } = cart.state {
            let detail = format!("cart {id} was already placed as order {order}");
            return Err(Rejection::new(Code::Conflict, detail).into());
        }
        if let Some(expected) = revision
            && expected != cart.revision
        {
            let detail = format!("cart {id} has revision {}, not {expected}", cart.revision);
            return Err(Rejection::new(Code::CartChanged, detail).into());
        }
        let inputs = cart::ItemInputs::of(read, id)?;
        let lines = cart.items.iter().map(|item| inputs.line(item)).collect();
        Ok(Ordered { currency: cart.currency, lines, cart: Some((id, cart)) })
    }

    fn shopper(&self, read: &dyn ReadBytes, occasion: Occasion) -> Result<Shopper<'_>, Halt> {
        let personal = self.personal.reveal();
        // Staff may draft an order for the customer of any client.
        let owner = match (&self.wanted, self.customer) {
            (Wanted::Agreed(_), Some(id)) => {
                crate::user::customer(read, id, None)?.and_then(|found| found.owner)
            }
            _ => self.owner,
        };
        let [destination, residence] = personal.places();
        Ok(Shopper {
            email: Some(personal.email.as_str()).filter(|email| !email.is_empty()),
            proof: Proof::of(occasion, self.owner),
            active_version: occasion.active_version,
            destination,
            residence,
            ..Shopper::of(read, owner, self.customer)?
        })
    }

    fn check_total(&self, total: Money) -> Result<(), Rejection> {
        match self.expected_total {
            Some(expected) if expected != total => {
                let detail = detail!("the total is {total}, not {expected}", total, expected);
                Err(Rejection::at(Code::TotalChanged, "/expected_total", detail))
            }
            Some(_) | None => Ok(()),
        }
    }
}

impl Ordered {
    fn recipients(&self) -> BTreeMap<u16, Recipient> {
        let lines = (0..=u16::MAX).zip(&self.lines);
        lines.filter_map(|(position, line)| Some((position, line.recipient.clone()?.into_inner()))).collect()
    }

    /// Returns the lines whose SKUs exist.
    fn known<'a>(&'a self, records: &'a [Option<SkuRecord>]) -> Vec<(&'a LineRequest, &'a SkuRecord)> {
        self.lines.iter().zip(records).filter_map(|(line, record)| Some((line, record.as_ref()?))).collect()
    }
}

fn read_skus(read: &dyn ReadBytes, lines: &[LineRequest]) -> Result<Vec<Option<SkuRecord>>, Halt> {
    lines.iter().map(|line| read.get::<Skus>(&line.sku).map_err(Halt::from)).collect()
}

pub(super) fn line(((wanted, record), priced): ((&LineRequest, &SkuRecord), &PricedLine)) -> Line {
    Line {
        sku: wanted.sku.clone(),
        product: record.product,
        variant: record.variant,
        title: record.title.clone(),
        options: record.options.clone(),
        quantity: wanted.quantity,
        unit_price: priced.unit_price,
        subtotal: priced.subtotal,
        discount: priced.discount,
        tax: priced.tax,
        total: priced.total,
        allocations: Vec::new(),
        is_service: false,
        downloads: record.details.downloads.clone(),
        gift_cards: record.is_gift_card.then(Vec::new),
        ships_from: record.terms.ships_from,
    }
}

fn check_sellable(ordered: &Ordered, records: &[Option<SkuRecord>], now: Timestamp) -> Result<(), Rejection> {
    let refuse = |(position, detail): (usize, Detail)| At {
        pointer: format!("/lines/{position}"),
        code: Code::SkuNotSellable,
        detail,
    };
    let lines = ordered.lines.iter().zip(records).enumerate();
    let errors = lines.filter_map(|(position, (wanted, record))| match record {
        None => Some((position, detail!("{sku} is not known", sku = wanted.sku))),
        Some(record) if !record.sellable => {
            Some((position, detail!("{sku} is not for sale", sku = wanted.sku)))
        }
        Some(record) if !record.is_on_sale(now) => Some((position, release::not_released(&wanted.sku))),
        Some(record) if record.price_in(ordered.currency).is_none() => {
            Some((position, detail!("{sku} has no price in this currency", sku = wanted.sku)))
        }
        Some(_) => None,
    });
    let errors = errors.map(refuse).collect();
    Rejection::of_all(Code::SkuNotSellable, "some lines cannot be sold", errors).map_or(Ok(()), Err)
}

/// Checks the lines of gift cards. All SKUs exist.
fn check_gift_cards(ordered: &Ordered, records: &[Option<SkuRecord>]) -> Result<(), Rejection> {
    let lines = || ordered.lines.iter().zip(records.iter().flatten());
    for (position, (line, record)) in lines().enumerate() {
        if line.recipient.is_some() && !record.is_gift_card {
            return Err(gift_cards::needless_recipient(&format!("/lines/{position}")));
        }
        // Only a draft can set such a price.
        if record.is_gift_card && record.price_in(ordered.currency).is_some_and(|price| price.amount == 0) {
            let detail = detail!("a gift card is worth its price, which must be more than 0");
            return Err(Rejection::at(Code::InvalidValue, format!("/lines/{position}/unit_price"), detail));
        }
    }
    let cards = lines().filter(|(_, record)| record.is_gift_card);
    gift_cards::check_units(cards.map(|(line, _)| line.quantity), "/lines")
}

fn claim_stock(
    ctx: &mut Ctx<'_, '_>,
    id: OrderId,
    order: &mut Order,
    records: &[Option<SkuRecord>],
    claim: Claim,
) -> Result<(), Halt> {
    let backorder =
        |record: &Option<SkuRecord>| record.as_ref().map_or(Backorder::Refuse, |record| record.backorder);
    let lines = order.lines.iter().zip(records);
    let demands: Vec<Demand<'_>> = lines
        .map(|(line, record)| Demand {
            sku: &line.sku,
            quantity: line.stock_units(),
            backorder: if storage::planted!("stock-not-checked") {
                Backorder::Allow
            } else {
                backorder(record)
            },
        })
        .collect();
    match inventory::claim(ctx, id, &demands, claim)? {
        Held::All(allocations) => {
            for (line, allocations) in order.lines.iter_mut().zip(allocations) {
                line.allocate(allocations);
            }
            Ok(())
        }
        Held::Short(shortages) => {
            let errors = shortages.into_iter().map(|shortage| At {
                pointer: format!("/lines/{}", shortage.line),
                code: Code::OutOfStock,
                detail: detail!("{count} are available", count = shortage.available),
            });
            let mut rejection = Rejection::new(Code::OutOfStock, "some lines exceed the available stock");
            rejection.errors = errors.collect();
            Err(rejection.into())
        }
    }
}

fn emit_placed(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &Order, certain: bool) {
    ctx.emit(Event::Order(order::Event::Placed(Placed {
        order_id: id,
        number: order.number,
        total: order.total(),
        lines: order.lines.len() as u32,
        customer_id: order.customer,
    })));
    if certain {
        let told = OrderChanged { order_id: id, number: order.number };
        ctx.emit(Event::Order(order::Event::Confirmed(told)));
    }
}

fn store(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &Order) -> Result<(), Halt> {
    ctx.tx.insert::<OrdersByStatus>(&(order.status.key(), id), &Present)?;
    if order.owner.is_some() || order.customer.is_some() {
        ctx.tx.insert::<OrdersByCustomer>(&(order.owner, order.customer, id), &Present)?;
    }
    list_new(ctx, id, order)?;
    pay_later::relist(ctx, id, None, order.pay_by())?;
    uses::count(ctx.tx, &order.promotion_uses, None, order.status)?;
    customer_units::count(ctx.tx, &customer_units::Share::new(), order)?;
    let metadata = order.personal.as_ref().map(|personal| &personal.reveal().details.metadata);
    metadata::relist(ctx.tx, Holder::Order, id.0, None, metadata)?;
    ctx.tx.insert::<Orders>(&id, order)?;
    Ok(())
}
