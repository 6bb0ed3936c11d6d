//! The checkout's form, read and priced: the order that the button would place.

use serde::Serialize;
use shop::bill::Bill;
use shop::calendar::Calendar;
use shop::cart::unpaid::without_holds;
use shop::catalog::{Filled, Slug, sku};
use shop::order::quantities::Violation;
use shop::payment::{Provider, gift_card};
use shop::pricing::promotion::{MAX_CODES, PromotionStatus};
use shop::user::{Address, BuyerDetails};
use shop::{Currency, Halt, Money, Private};
use shopnode_api_types::order::PlaceCartInput;
use shopnode_api_types::payment::PaymentInput;
use shopnode_api_types::payment::gift_card::{hash_of, test_obstacle};
use shopnode_api_types::pricing::{CartQuery, PlaceInput, QuoteInput, QuoteView};
use shopnode_app::pricing::quotes::quote_for_cart;
use shopnode_gateway::Problem;

use super::advice;
use super::delivery::{self, Delivery};
use super::estimate::assumed_place;
use super::fields::{self, BILLING, HOUSE_NUMBER, MAIN};
use super::points::{self, Points};
use super::waiver::{self, Waiver};
use crate::form::Form;
use crate::storefront::bill::BillView;
use crate::storefront::cart::OwnCart;
use crate::storefront::line_fields;
use crate::storefront::payment::{PaymentMethod, methods};
use crate::storefront::summary::{method_title, pickup_area};
use crate::storefront::visit::Visit;

pub struct Draft {
    pub form: Form,
    pub currency: Currency,
    pub is_delivered: bool,
    pub delivery: Delivery,
    pub waiver: Option<Waiver>,
    pub codes: Vec<Code>,
    pub quote: QuoteView,
    pub bill: BillView,
    pub shipping_methods: Vec<ShippingChoice>,
    pub points: Option<Points>,
    pub payment_methods: Vec<PaymentMethod>,
    /// The checkout fields, once the shopper has tried to order.
    pub filled: Filled,
    /// The names of wrong fields, with the name of a text in `[wrong]`.
    pub errors: Vec<(String, &'static str)>,
    /// The name of a text in `[problem]`.
    pub problem: Option<&'static str>,
}

/// A discount code or a gift card that counts.
#[derive(Debug, Serialize)]
pub struct Code {
    value: String,
    label: String,
    /// The balance of a gift card.
    #[serde(skip)]
    balance: Option<i64>,
}

#[derive(Debug, Serialize)]
pub struct ShippingChoice {
    value: Slug,
    title: String,
    price: Money,
    min_days: Option<u16>,
    max_days: Option<u16>,
    is_chosen: bool,
    is_pickup: bool,
    pickup_address: Option<String>,
}

/// What the quote is asked for. Input that the quote rejects is dropped from it, and gets an error at its field.
pub(super) struct Question {
    pub codes: Vec<Code>,
    pub shipping_method: Option<Slug>,
    wants_pickup: Option<bool>,
    vat_id: Option<String>,
    has_details: bool,
    errors: Vec<(String, &'static str)>,
}

impl Draft {
    /// Returns `None` if the cart has no price whatever the form says, as when its total is too large.
    pub async fn read(visit: &Visit, cart: &OwnCart, form: Form) -> Result<Option<Draft>, Problem> {
        let currency = cart.view.currency;
        let form = fields::with_regions(fields::with_countries(visit, currency, form));
        let kinds = cart.call.app.read_now(|view| {
            let records =
                cart.view.items.iter().map(|item| sku(view, &item.sku)).collect::<Result<Vec<_>, _>>()?;
            let mut details = records.iter().flatten().filter(|it| !it.is_gift_card).map(|it| &it.details);
            let has_download = details.clone().any(|it| !it.needs_shipping && !it.downloads.is_empty());
            Ok((details.any(|it| it.needs_shipping), has_download))
        });
        let (is_delivered, has_download) = kinds?.value;
        let mut question = Question::read(visit, &form, cart)?;
        let call = cart.call.local();
        // Each round drops at least one of the question's few parts.
        let mut quote = loop {
            let quoted = Box::pin(quote_for_cart(
                &call,
                advice::with_buyer(visit, &form, question.input(cart, &form, is_delivered)),
                Some(cart.view.id),
            ))
            .await;
            match quoted {
                Ok(quote) if !question.drop_unusable(visit, &quote.value) => break quote.value,
                Err(problem) if !question.drop_invalid(&problem) => {
                    let has_price = cart.priced(visit, assumed_place(visit)).await?.quote.is_some();
                    return if has_price { Err(problem) } else { Ok(None) };
                }
                _ => {}
            }
        };
        let mut points = None;
        if quote.pricing.shipping.as_ref().is_some_and(|charge| charge.needs_point()) {
            if quote
                .shipping_options
                .iter()
                .any(|option| option.needs_point && points::can_offer(visit, option))
            {
                let input = advice::with_buyer(visit, &form, question.input(cart, &form, is_delivered));
                let read = Box::pin(Points::read(visit, cart, &form, input, &mut quote)).await?;
                question.errors.extend(read.is_refused.then(|| (points::FIELD.to_owned(), "point_refused")));
                points = Some(read);
            } else {
                question.errors.push(("shipping_method".to_owned(), "no_delivery"));
            }
        }
        let mut amounts = quote.bill();
        let bill = with_gift_cards(visit, &quote, &mut amounts, &question.codes)?;
        let is_net_shipping = visit.rules.tax.as_ref().is_some_and(|table| table.net_shipping);
        let chosen = quote.pricing.shipping.as_ref().map(|charge| &charge.method);
        // Shoppers would count the days from today.
        let ships_now = cart.view.items.iter().all(|item| item.ships_from.is_none());
        let offered = quote.shipping_options.iter().filter(|option| points::can_offer(visit, option));
        let shipping_methods = offered.map(|option| ShippingChoice {
            value: option.method.clone(),
            title: method_title(visit, option.title.as_deref(), option.is_pickup),
            price: amounts.money(amounts.shipping_price(option.price.amount, is_net_shipping)),
            min_days: option.min_days.filter(|_| ships_now),
            max_days: option.max_days.filter(|_| ships_now),
            is_chosen: Some(&option.method) == chosen,
            is_pickup: option.is_pickup,
            pickup_address: option.pickup_address.clone().or_else(|| pickup_area(visit, &option.method)),
        });
        let mut errors = question.errors;
        let delivery = Delivery::of(visit, &form, &quote).with_requirements(&call, &form, &quote).await;
        if delivery.is_refused {
            errors.push(("shipping_method".to_owned(), "no_delivery"));
        }
        let has_wrong_code = errors.iter().any(|(field, _)| field == "code");
        Ok(Some(Draft {
            payment_methods: advice::without_hidden(
                methods(
                    visit,
                    &cart.call,
                    Some(form.text("country")),
                    bill.due,
                    has_download && !is_delivered,
                )?,
                Some(&quote.pricing),
            ),
            shipping_methods: shipping_methods.collect(),
            points,
            waiver: has_download.then(|| Waiver::read(visit, &form, bill.total)),
            form: if has_wrong_code { form } else { form.with("code", "") },
            currency,
            is_delivered,
            delivery,
            codes: question.codes,
            filled: Filled::default(),
            quote,
            bill,
            errors,
            problem: cart.is_blocked().then_some("cart_blocked"),
        }))
    }

    pub fn payment(&self) -> Option<&PaymentMethod> {
        let chosen = self.payment_methods.iter().find(|method| method.value == self.form.text("payment"));
        chosen.or(self.payment_methods.first())
    }

    pub fn code_values(&self) -> Vec<String> {
        self.codes.iter().map(|code| code.value.clone()).collect()
    }

    pub fn hidden(&self, cart: &OwnCart) -> Vec<(&'static str, String)> {
        let codes = self.code_values().join("\t");
        let totals = format!("{} {}", self.bill.total, self.bill.due);
        let mut hidden = vec![
            ("cart", format!("{} {}", cart.view.id, cart.view.revision)),
            ("totals", totals),
            ("codes", codes),
        ];
        if self.form.has(HOUSE_NUMBER) || self.errors.iter().any(|(_, text)| *text == HOUSE_NUMBER) {
            hidden.push((HOUSE_NUMBER, "asked".to_owned()));
        }
        hidden
    }

    /// Returns the order and the payments that follow its first, if the form is complete and the shopper has seen all of it.
    /// Otherwise the draft has the errors.
    pub fn order(&mut self, visit: &Visit, cart: &OwnCart) -> Option<(PlaceCartInput, Vec<PaymentInput>)> {
        let form = &self.form;
        let has_billing = self.is_delivered && fields::is_filled(form, BILLING);
        let mut missing = Vec::from_iter(form.optional("email").is_none().then(|| "email".to_owned()));
        // The tax of a download beside the goods can still depend on where the buyer lives.
        let undecided = delivery::undecided_fields(&self.quote);
        let is_needed =
            |name: &String| !self.delivery.is_pickup || name == "name" || undecided.contains(&name.as_str());
        missing.extend(fields::missing(form, MAIN).into_iter().filter(is_needed));
        missing.extend(self.delivery.missing(form));
        missing.extend(fields::missing(form, BILLING).into_iter().filter(|_| has_billing));
        let mut errors = Vec::from_iter(missing.into_iter().map(|name| (name, "required")));
        if form.check_email_domain("email").is_err() {
            errors.push(("email".to_owned(), "email"));
        }
        errors.extend(fields::wrong_postal_code(form, MAIN));
        errors.extend(fields::wrong_postal_code(form, BILLING).filter(|_| has_billing));
        let payment = self.payment_methods.iter().find(|method| method.value == form.text("payment"));
        if payment.is_none() && self.bill.due.amount > 0 {
            errors.push(("payment".to_owned(), "payment"));
        }
        if self.waiver.is_some_and(|waiver| waiver.is_missing) {
            errors.push((waiver::FIELD.to_owned(), waiver::FIELD));
        }
        let chosen =
            self.shipping_methods.iter().find(|method| method.is_chosen).map(|method| method.value.clone());
        if chosen.as_ref().is_some_and(|method| method.as_str() != form.text("shipping_method")) {
            errors.push(("shipping_method".to_owned(), "shipping_method"));
        }
        let point = self.points.as_ref().filter(|points| !points.is_refused).map(Points::input);
        if let Some(Err(field)) = point {
            errors.push((field.to_owned(), field));
        }
        let cards = self.codes.iter().filter(|code| code.balance.is_some()).zip(&self.bill.gift_cards);
        let cards = cards.filter(|(_, taken)| taken.amount.amount != 0);
        let mut payments: Vec<_> = cards
            .map(|(card, _)| PaymentInput {
                provider: Provider::GiftCard,
                method: Some(card.value.clone()),
                capture: None,
            })
            .chain(payment.filter(|_| self.bill.due.amount > 0).map(|method| method.input.clone()))
            .collect();
        let main = fields::address(form, MAIN);
        let billing = has_billing.then(|| fields::address(form, BILLING));
        errors.extend(fields::doubtful_street(form, MAIN, &main));
        errors.extend(billing.as_ref().and_then(|address| fields::doubtful_street(form, BILLING, address)));
        let (shipping_address, billing_address) =
            if self.is_delivered { (Some(main), billing) } else { (None, Some(main)) };
        let text = |name| form.optional(name).map(str::to_owned);
        let language = Some(visit.frame.language.tag().to_owned());
        let input = PlaceCartInput {
            email: Private(form.text("email").to_owned()),
            shipping_address: shipping_address.map(Private),
            billing_address: billing_address.map(Private),
            customer_id: None,
            expected_total: Some(self.bill.total),
            payment: (!payments.is_empty()).then(|| payments.remove(0)),
            codes: promotion_codes(&self.codes),
            shipping_method: chosen,
            pickup_point: point.and_then(Result::ok),
            waive_withdrawal: self.waiver.is_some_and(|waiver| waiver.is_given),
            is_pickup: self.delivery.is_pickup,
            checkout_fields: line_fields::values(form),
            phone: None,
            details: Private(BuyerDetails {
                vat_id: text("vat_id"),
                purchase_order: text("purchase_order"),
                note: text("note"),
                language,
                ..BuyerDetails::default()
            }),
        };
        let changed =
            self.hidden(cart).into_iter().find(|(name, now)| *name != "codes" && form.text(name) != now);
        self.errors.retain(|error| !errors.contains(error));
        errors.append(&mut self.errors);
        self.errors = errors;
        self.filled = Filled::of(&visit.settings.checkout_fields, &input.checkout_fields, None);
        if let Err(problem) = shopnode_app::carts::check_order(&cart.call, cart.view.id, input.clone()) {
            self.refuse(&problem);
        }
        self.problem = self.problem.or(advice::problem(&self.quote));
        // The page has this field first.
        self.errors.sort_by_key(|(field, _)| field != "email");
        self.problem = self.problem.or(line_fields::problem(&self.filled, "fields")).or(match changed {
            _ if !self.errors.is_empty() => Some("fields"),
            Some(("cart", _)) => Some("cart_changed"),
            Some(_) => Some("total_changed"),
            None => None,
        });
        self.problem.is_none().then_some((input, payments))
    }

    /// Shows why the shop has not placed the order.
    pub fn refuse(&mut self, problem: &Problem) {
        let is_at = |part| problem.errors().iter().any(|error| error.pointer.contains(part));
        let (problem_text, field_text) = match problem.code() {
            shop::Code::TotalChanged => ("total_changed", None),
            _ if is_at("/checkout_fields/") => ("fields_changed", None),
            _ if is_at("/fields/") => ("cart_blocked", None),
            shop::Code::CartChanged | shop::Code::PreconditionFailed => ("cart_changed", None),
            shop::Code::OutOfStock | shop::Code::SkuNotSellable => ("cart_blocked", None),
            code if Violation::CODES.contains(&code) => ("cart_blocked", None),
            shop::Code::NoDelivery => ("fields", Some("no_delivery")),
            shop::Code::GiftCardNotUsable => ("gift_card", None),
            shop::Code::AmountNotChargeable | shop::Code::ProviderNotEnabled => ("fields", Some("payment")),
            shop::Code::InvalidValue | shop::Code::CouponNotApplicable => ("fields", Some("")),
            shop::Code::LimitReached
                if problem.errors().iter().any(|error| error.pointer.starts_with("/lines/")) =>
            {
                ("guest_limit", None)
            }
            shop::Code::PaymentInProgress => ("earlier_payment", None),
            shop::Code::AdviceUnavailable => ("advice_unavailable", None),
            shop::Code::RateLimited => ("too_often", None),
            _ if problem.status().is_server_error() => ("try_again", None),
            _ => ("refused", None),
        };
        self.problem = Some(problem_text);
        let Some(field_text) = field_text else { return };
        for error in problem.errors() {
            let (field, text) = field_at(&error.pointer, self.is_delivered);
            if self.errors.iter().all(|(known, _)| *known != field) {
                self.errors.push((field, if field_text.is_empty() { text } else { field_text }));
            }
        }
        if self.errors.is_empty() {
            self.problem = Some("refused");
        }
    }
}

/// Takes the gift cards among the codes off the quote's bill, and shows it.
pub(super) fn with_gift_cards(
    visit: &Visit,
    quote: &QuoteView,
    bill: &mut Bill,
    codes: &[Code],
) -> Result<BillView, Problem> {
    let cards = codes.iter().filter_map(|code| Some((&code.label, code.balance?)));
    let version = visit.app.health.active_version();
    let mut is_minimum_due = false;
    for (_, balance) in cards.clone() {
        let due = bill.money(bill.balance.due);
        let minimum =
            visit.app.read_now(|view| Ok(gift_card::minimum_payment(view, version, visit.now, due)?))?;
        let taken = bill.plan_gift_card(balance, minimum.value);
        is_minimum_due = taken < balance && bill.balance.due > 0;
    }
    let mut shown = BillView::of(visit, bill, Some(&quote.pricing));
    for (row, (label, _)) in shown.gift_cards.iter_mut().zip(cards) {
        row.title.clone_from(label);
    }
    Ok(BillView {
        is_estimate: quote.tax_is_estimate || !quote.obstacles.is_empty(),
        is_minimum_due,
        ..shown
    })
}

/// Returns the form's field for a place in the order, and the name of the text for a wrong value there.
fn field_at(pointer: &str, is_delivered: bool) -> (String, &'static str) {
    let mut parts = pointer.split('/').skip(1);
    let first = parts.next().unwrap_or_default();
    let second = parts.next();
    let field = match first {
        "billing_address" if is_delivered => format!("{BILLING}{}", second.unwrap_or("country")),
        "billing_address" | "shipping_address" | "details" => second.unwrap_or("country").to_owned(),
        "codes" => "code".to_owned(),
        points::FIELD if second == Some(points::POST_NUMBER) => {
            return (points::POST_NUMBER.to_owned(), points::POST_NUMBER);
        }
        points::FIELD => return (first.to_owned(), "point_refused"),
        _ => first.to_owned(),
    };
    let own = ["email", "phone", "postal_code", "vat_id", "code"]
        .into_iter()
        .find(|name| field.trim_start_matches(BILLING) == *name);
    (field, own.unwrap_or("value"))
}

fn promotion_codes(codes: &[Code]) -> Vec<String> {
    codes.iter().filter(|code| code.balance.is_none()).map(|code| code.value.clone()).collect()
}

impl Question {
    pub fn read(visit: &Visit, form: &Form, cart: &OwnCart) -> Result<Question, Problem> {
        let buys_gift_cards = cart.view.items.iter().any(|item| item.is_gift_card);
        let mut question = Question {
            codes: Vec::new(),
            shipping_method: form.text("shipping_method").parse().ok(),
            wants_pickup: delivery::wants_pickup(visit, form, cart.view.currency),
            vat_id: form.optional("vat_id").map(str::to_owned),
            has_details: true,
            errors: Vec::new(),
        };
        if question.vat_id.take_if(|id| !fields::is_plausible_tax_id(form, id)).is_some() {
            question.errors.push(("vat_id".to_owned(), "vat_id"));
        }
        let typed = form.text("codes").split('\t').chain([form.text("code")]).map(str::trim);
        for typed in typed.filter(|code| !code.is_empty() && *code != form.text("remove")).take(MAX_CODES + 1)
        {
            match Code::read(visit, typed, cart)? {
                Ok(code) if code.balance.is_some() && buys_gift_cards => {
                    question.errors.push(("code".to_owned(), "gift_card_for_gift_card"))
                }
                Ok(code) if question.codes.iter().any(|known| known.value == code.value) => {}
                Ok(_) if question.codes.len() == MAX_CODES => {
                    question.errors.push(("code".to_owned(), "too_many_codes"))
                }
                Ok(code) => question.codes.push(code),
                Err(text) => question.errors.push(("code".to_owned(), text)),
            }
        }
        Ok(question)
    }

    fn input(&self, cart: &OwnCart, form: &Form, is_delivered: bool) -> QuoteInput {
        let place = |prefix| {
            let Address { country, region, postal_code, .. } = fields::address(form, prefix);
            let [region, postal_code] = [region, postal_code].map(|part| part.filter(|_| self.has_details));
            PlaceInput { country, region, postal_code, ..PlaceInput::default() }
        };
        let billing = fields::is_filled(form, BILLING).then(|| place(BILLING));
        let (shipping_address, billing_address) =
            if is_delivered { (Some(place(MAIN)), billing) } else { (None, Some(place(MAIN))) };
        QuoteInput {
            shipping_address,
            billing_address,
            shipping_method: self.shipping_method.clone(),
            codes: promotion_codes(&self.codes),
            email: form
                .optional("email")
                .and_then(|typed| shop::user::normalize_email(typed).ok())
                .map(Private),
            vat_id: self.vat_id.clone().map(Private),
            ..CartQuery::default().input(cart.view.currency, cart.view.sellable())
        }
    }

    /// Drops a code that does not apply, or a shipping method that the address does not have or the shopper no longer wants.
    /// Returns whether there was one.
    pub fn drop_unusable(&mut self, visit: &Visit, quote: &QuoteView) -> bool {
        let is_offered = |method: &Slug| {
            quote
                .shipping_options
                .iter()
                .any(|option| option.method == *method && points::can_offer(visit, option))
        };
        if self.shipping_method.take_if(|method| !is_offered(method)).is_some() {
            return true;
        }
        if let Some(wants_pickup) =
            self.wants_pickup.take().filter(|wanted| *wanted != delivery::is_pickup(quote))
        {
            let first = quote.shipping_options.iter().find(|option| wants_pickup && option.is_pickup);
            if first.is_some() || !wants_pickup {
                self.shipping_method = first.map(|option| option.method.clone());
                return true;
            }
        }
        let refusal = |code: &Code| {
            let is_it = |known: &String| known.to_uppercase() == code.value;
            match quote.pricing.promotions.iter().find(|promotion| promotion.code.as_ref().is_some_and(is_it))
            {
                _ if code.balance.is_some() => None,
                Some(promotion) => status_text(promotion.status),
                None => Some("code"),
            }
        };
        let refused = self.codes.iter().enumerate().find_map(|(at, code)| Some((at, refusal(code)?)));
        let Some((at, text)) = refused else { return false };
        self.codes.remove(at);
        self.errors.push(("code".to_owned(), text));
        true
    }

    /// Drops input that is malformed. Returns whether there was any.
    fn drop_invalid(&mut self, problem: &Problem) -> bool {
        let Some(error) = problem.errors().first().filter(|_| problem.code() == shop::Code::InvalidValue)
        else {
            return false;
        };
        let code = error
            .pointer
            .strip_prefix("/codes/")
            .and_then(|at| promotion_codes(&self.codes).into_iter().nth(at.parse().ok()?));
        let is_dropped = match code {
            Some(value) => {
                self.codes.retain(|code| code.value != value);
                true
            }
            None if error.pointer.ends_with("/vat_id") => self.vat_id.take().is_some(),
            None => std::mem::take(&mut self.has_details),
        };
        self.errors.push(field_at(&error.pointer, true));
        is_dropped
    }
}

impl Code {
    /// Returns a gift card if one has this code, or else a discount code, or the name of the text for a card that cannot pay.
    fn read(visit: &Visit, typed: &str, cart: &OwnCart) -> Result<Result<Code, &'static str>, Problem> {
        let value = shop::input::code(typed).to_uppercase();
        let found = visit.app.read_now(|view| {
            let view = &without_holds(view, Some(cart.view.id))?;
            match hash_of(typed, "").map(|hash| gift_card::by_code(view, &hash, "")) {
                Ok(Ok((_, card))) => Ok(Some((card, Calendar::at(view, visit.app.health.active_version())?))),
                Ok(Err(Halt::Rejected(_))) | Err(_) => Ok(None),
                Ok(Err(fault)) => Err(fault.into()),
            }
        });
        Ok(match found?.value {
            None => Ok(Code { label: value.clone(), value, balance: None }),
            Some(_) if test_obstacle(typed, visit.app.providers()).is_some() => Err("test_gift_card"),
            Some((card, _)) if card.balance.currency != cart.view.currency => Err("gift_card_currency"),
            Some((card, calendar))
                if card.balance.amount <= 0 || card.obstacle(&calendar, visit.now).is_some() =>
            {
                Err("gift_card")
            }
            Some((card, _)) => Ok(Code {
                value: value.replace(['-', ' '], ""),
                label: format!("{} …{}", visit.text("bill", "gift_card"), card.code.ending),
                balance: Some(card.balance.amount),
            }),
        })
    }
}

/// Returns the name of the text that says why a code does not apply.
fn status_text(status: PromotionStatus) -> Option<&'static str> {
    use PromotionStatus as Status;

    Some(match status {
        Status::Applied => return None,
        Status::BetterOffer | Status::NoSaving => "code_better_offer",
        Status::NotStarted | Status::Ended | Status::UsedUp | Status::Held => "code_expired",
        Status::SubtotalTooLow | Status::TooFewUnits => "code_minimum",
        Status::NotFirstOrder | Status::UsedByCustomer => "code_used",
        Status::SignInRequired => "code_sign_in",
        Status::OtherShippingMethod => "code_shipping_method",
        Status::OtherCurrency | Status::OtherGroup | Status::OtherArea | Status::NoEligibleGoods => {
            "code_not_applicable"
        }
    })
}
