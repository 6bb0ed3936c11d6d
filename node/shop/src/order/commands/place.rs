//! Places an order. [`PlaceOrder::execute`] lists the steps.

mod quote;

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Since};

pub(super) use self::quote::line;
use self::quote::{FinalPrice, Ordered, occasion};
use crate::cart::{self, Carts};
use crate::catalog::{Backorder, LineFieldValues, Sku, SkuRecord, release};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::event::Event;
use crate::extended::extended;
use crate::ids::{CartId, ClientId, CustomerId, OrderId};
use crate::inventory::{self, Claim, Demand, Held};
use crate::money::{Currency, Money};
use crate::order::fields::FilledLines;
use crate::order::record::{self, Draft};
use crate::order::{
    self, Agreement, Hold, Line, Order, Personal, Placed, Recipient, Status, customer_units, guest_holds,
};
use crate::outcome::Outcome;
use crate::payment::offline::{self, OfflineMethod};
use crate::payment::{self, Choice, Provider, gift_card, pay_later};
use crate::pricing::tax::transactions;
use crate::pricing::{Checkout, Proof, Shopper};
use crate::private::Private;
use crate::rejection::{At, Halt, Rejection};
use crate::settings::{Hidden, Settings, SettingsTable};
use crate::user::Customers;
use crate::version::BILL_SINCE;
use crate::version::PROMPT_INVOICES_SINCE;
use crate::{advice, detail, guard};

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

impl Execute for PlaceOrder {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let settings = ctx.settings.get::<SettingsTable>(&*ctx.tx)?;
        let ordered = self.ordered(&*ctx.tx, ctx.active_version)?;
        replace_unpaid_order(ctx, &ordered)?;
        let shopper = self.admit_shopper(ctx, &settings)?;
        let offline_method = self.offline_method(ctx, &settings)?;
        let (records, line_fields) = self.records(&*ctx.tx, &ordered, ctx.active_version)?;
        let mut personal = self.personal_data(&settings, &ordered, line_fields)?;
        self.name_company(ctx, &mut personal)?;
        let price = self.final_price(ctx, &shopper, &ordered, &records)?;
        let lacks_tax_response = price.lacks_tax_response;

        let id = OrderId::fresh(&mut ctx.ids);
        let mut order = self.new_order(ctx, &settings, &ordered, price, personal);
        self.record_terms(ctx, &mut order, &records)?;
        self.use_ticket(ctx, &order)?;
        claim_stock(ctx, id, &mut order, &records)?;
        self.open_payment(ctx, &settings, id, &mut order, offline_method)?;

        emit_placed(ctx, id, &mut order);
        close_cart(ctx, ordered, id)?;
        record::insert(ctx, id, &mut order)?;
        transactions::placed(ctx, id, &order, lacks_tax_response)?;
        self.settle_at_once(ctx, &settings, id, order).map(order::Outcome::of)
    }
}

impl PlaceOrder {
    /// Returns who orders, unless the shop hides its prices from them.
    fn admit_shopper(&self, ctx: &Ctx<'_, '_>, settings: &Settings) -> Result<Shopper<'_>, Halt> {
        let shopper = self.shopper(&*ctx.tx, occasion(ctx))?;
        if matches!(shopper.proof, Proof::Nobody | Proof::SignIn) {
            settings.hidden_from(shopper.terms.group.as_ref()).require(Hidden::Prices)?;
        }
        Ok(shopper)
    }

    fn offline_method<'a>(
        &self,
        ctx: &Ctx<'_, '_>,
        settings: &'a Settings,
    ) -> Result<Option<&'a OfflineMethod>, Halt> {
        let Some(choice) = self.payment_by(Provider::Manual) else { return Ok(None) };
        pay_later::check(ctx, settings, &choice.method, "/payment")
    }

    fn personal_data(
        &self,
        settings: &Settings,
        ordered: &Ordered,
        line_fields: FilledLines,
    ) -> Result<Personal, Halt> {
        let mut personal = Personal { recipients: ordered.recipients(), ..self.personal.reveal().clone() };
        line_fields.store(&mut personal, 0)?;
        personal.fill_checkout(&settings.checkout_fields, &self.wanted)?;
        Ok(personal)
    }

    /// An invoice has to name the business whose VAT ID it shows (Directive 2006/112/EC, Article 226, points 4 and 5).
    fn name_company(&self, ctx: &Ctx<'_, '_>, personal: &mut Personal) -> Result<(), Fault> {
        let address = personal.billing_address.as_ref().or(personal.shipping_address.as_ref());
        let is_named = personal.details.company.is_some() || address.is_some_and(|it| it.company.is_some());
        if ctx.active_version < BILL_SINCE || is_named || personal.details.vat_id.is_none() {
            return Ok(());
        }
        let Some(customer) = self.customer else { return Ok(()) };
        if let Some(Private(account)) = ctx.tx.get::<Customers>(&customer)?.and_then(|found| found.personal)
            && account.details.vat_id == personal.details.vat_id
        {
            personal.details.company = account.details.company;
        }
        Ok(())
    }

    fn new_order(
        &self,
        ctx: &mut Ctx<'_, '_>,
        settings: &Settings,
        ordered: &Ordered,
        price: FinalPrice,
        mut personal: Personal,
    ) -> Order {
        personal.pickup_point.take_if(|_| price.breakdown.shipping.is_none());
        let is_confirmed = price.totals.total == 0 || self.payment_by(Provider::Manual).is_some();
        let held_until = ctx.now.plus_millis(u64::from(settings.hold_minutes) * 60_000);
        Order {
            number: ctx.next_order_number(),
            status: if is_confirmed { Status::Open } else { Status::PendingPayment },
            revision: 1,
            owner: self.owner,
            customer: self.customer,
            cart: ordered.cart.as_ref().map(|(id, _)| *id),
            currency: ordered.currency,
            lines: price.lines,
            totals: price.totals,
            promotion_uses: price.promotion_uses,
            pricing: price.breakdown.for_order(),
            hold: if is_confirmed { Hold::Committed } else { Hold::Active { expires_at: held_until } },
            edits: Vec::new(),
            returns: Vec::new(),
            exchange_of: None,
            has_withdrawal: false,
            restore_hold: None,
            guest_holds: Vec::new(),
            limited_products: Default::default(),
            is_claimed: false,
            link_generation: 0,
            adjustments: Vec::new(),
            ledger: Vec::new(),
            is_test_exchange: false,
            paid_lines: 0,
            is_confirmation_due: false,
            account: None,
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
        }
    }

    /// Records the terms of the sale: limits per customer, shipping dates, services, and a waived right of withdrawal.
    fn record_terms(
        &self,
        ctx: &Ctx<'_, '_>,
        order: &mut Order,
        records: &[Option<SkuRecord>],
    ) -> Result<(), Halt> {
        customer_units::mark(order, records.iter().flatten());
        release::drop_past_dates(&*ctx.tx, &mut order.lines, ctx.now)?;
        order.mark_services(0, records.iter().flatten(), ctx.active_version);
        if self.checkout.waives_withdrawal && order.lines.iter().any(Line::is_download) {
            order.withdrawal_waived_at = Some(ctx.now);
        }
        Ok(())
    }

    /// Uses up the ticket of the waiting room.
    fn use_ticket(&self, ctx: &mut Ctx<'_, '_>, order: &Order) -> Result<(), Halt> {
        let Some(ticket) = &self.checkout.ticket else { return Ok(()) };
        guard::use_ticket(ctx, ticket, guard::Buyer { customer: order.customer, cart: order.cart })
    }

    /// Opens any payment except that by gift card, and counts the stock that a guest holds meanwhile.
    fn open_payment(
        &self,
        ctx: &mut Ctx<'_, '_>,
        settings: &Settings,
        id: OrderId,
        order: &mut Order,
        offline_method: Option<&OfflineMethod>,
    ) -> Result<(), Halt> {
        if self.gift_card(order).is_some() {
            return Ok(());
        }
        if let Some(choice) = self.payment.as_ref().filter(|_| order.totals.total > 0) {
            advice::check_payment(order.pricing.as_deref(), choice, "/payment/provider")?;
            payment::open(ctx, settings, order, choice, "/payment/provider")?;
            if choice.provider == Provider::Manual {
                offline::begin(ctx, settings, id, order, offline_method, "/payment/method")?;
            }
        }
        guest_holds::count(ctx, settings, order)
    }

    /// Takes the steps that wait for no provider: a gift card pays, a free order gets its downloads, and one that
    /// has nothing to ship gets its invoice.
    fn settle_at_once(
        &self,
        ctx: &mut Ctx<'_, '_>,
        settings: &Settings,
        id: OrderId,
        order: Order,
    ) -> Result<(OrderId, Order), Halt> {
        if let Some(choice) = self.gift_card(&order) {
            let mut draft = Draft::load(ctx, id)?;
            gift_card::pay(ctx, &mut draft, &choice.method, "/payment/method")?;
            guest_holds::count(ctx, settings, &mut draft.order)?;
            draft.save(ctx)
        } else if order::downloads::is_grant_due(&order)
            || (ctx.active_version >= PROMPT_INVOICES_SINCE
                && order.status == Status::Open
                && order.awaits_payment_to_deliver())
        {
            Draft::load(ctx, id)?.save(ctx)
        } else {
            Ok((id, order.into_response()))
        }
    }

    fn gift_card(&self, order: &Order) -> Option<&Choice> {
        self.payment_by(Provider::GiftCard).filter(|_| order.totals.total > 0)
    }

    fn payment_by(&self, provider: Provider) -> Option<&Choice> {
        self.payment.as_ref().filter(|choice| choice.provider == provider)
    }
}

/// Ends the unpaid order of an earlier checkout with this cart.
fn replace_unpaid_order(ctx: &mut Ctx<'_, '_>, ordered: &Ordered) -> Result<(), Halt> {
    ordered.cart.as_ref().map_or(Ok(()), |(id, _)| cart::unpaid::replace_order(ctx, *id))
}

fn claim_stock(
    ctx: &mut Ctx<'_, '_>,
    id: OrderId,
    order: &mut Order,
    records: &[Option<SkuRecord>],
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
    let claim = if order.hold == Hold::Committed { Claim::Commit } else { Claim::Hold };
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

fn emit_placed(ctx: &mut Ctx<'_, '_>, id: OrderId, order: &mut Order) {
    ctx.emit(Event::Order(order::Event::Placed(Placed {
        order_id: id,
        number: order.number,
        total: order.total(),
        lines: order.lines.len() as u32,
        customer_id: order.customer,
    })));
    if order.status == Status::Open {
        order::lifecycle::emit_opened(ctx, id, order);
    }
}

fn close_cart(ctx: &mut Ctx<'_, '_>, ordered: Ordered, order: OrderId) -> Result<(), Halt> {
    let Some((id, cart)) = ordered.cart else { return Ok(()) };
    cart::ItemInputs::default().store(ctx, id)?;
    Ok(ctx.tx.put::<Carts>(&id, &cart.placed_as(order, ctx.now))?)
}
