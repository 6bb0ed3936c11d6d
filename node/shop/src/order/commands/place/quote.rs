//! Reads what is ordered, and prices it. Nothing here changes the state.

use std::collections::BTreeMap;

use storage::{Read, ReadBytes};

use super::{LineRequest, PlaceOrder, Wanted};
use crate::advice::{self, AdviceCart};
use crate::cart;
use crate::catalog::{SkuRecord, Skus, release};
use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::CartId;
use crate::money::{Currency, Money};
use crate::order::fields::FilledLines;
use crate::order::quantities::Buyer;
use crate::order::{self, Line, MAX_QUANTITY, Recipient, Totals, gift_cards};
use crate::pricing::promotion::uses::{self, Counter};
use crate::pricing::{self, Breakdown, Occasion, Priced, PricedLine, Proof, Rules, Shopper};
use crate::rejection::{At, Halt, Rejection};
use crate::time::Timestamp;
use crate::version::REQUOTE_SINCE;
use crate::{Detail, detail};

/// The ordered items, from the request or from a cart.
pub(super) struct Ordered {
    pub cart: Option<(CartId, cart::Cart)>,
    pub currency: Currency,
    lines: Vec<LineRequest>,
}

/// A price that nothing stands in the way of.
pub(super) struct FinalPrice {
    pub lines: Vec<Line>,
    pub totals: Totals,
    pub breakdown: Breakdown,
    pub promotion_uses: Vec<Counter>,
    /// Whether the external tax provider's response is missing.
    pub lacks_tax_response: bool,
}

pub(super) fn occasion(ctx: &Ctx<'_, '_>) -> Occasion {
    Occasion { now: ctx.now, active_version: ctx.active_version, actor: ctx.actor }
}

impl PlaceOrder {
    /// Prices the order, and rejects it at the first obstacle.
    pub(super) fn final_price(
        &self,
        ctx: &Ctx<'_, '_>,
        shopper: &Shopper<'_>,
        ordered: &Ordered,
        records: &[Option<SkuRecord>],
    ) -> Result<FinalPrice, Halt> {
        let read = &*ctx.tx;
        let occasion = occasion(ctx);
        let rules = ctx.rules.get(read)?;
        if let Some(cart) = self.advice_cart(read, &rules, occasion)? {
            advice::check(&rules, &cart, &self.checkout.advice, ctx.now)?;
        }
        let known = ordered.known(records);
        let agreed = self.agreed_rules(&rules, occasion.active_version);
        let applied = agreed.as_ref().unwrap_or(&*rules);
        let priced =
            pricing::quote(read, applied, occasion, ordered.currency, &known, shopper, &self.checkout)?;
        let Priced { totals, breakdown, obstacles, tax_question, .. } =
            order::pickup_point::check(self, advice::explain_to_staff(self, applied, priced));

        // A line without a price is the cause of other obstacles, and is reported instead.
        if breakdown.lines.len() == ordered.lines.len() {
            let broken = self.quantity_obstacles(read, shopper, &known)?;
            obstacles.into_iter().chain(broken).next().map_or(Ok(()), Err)?;
            self.check_total(Money::new(totals.total, ordered.currency))?;
        }
        check_sellable(ordered, records, ctx.now)?;
        check_gift_cards(ordered, records)?;

        let mut promotion_uses = uses::of_order(read, &rules, &breakdown, shopper)?;
        // The first order of an exchange has counted these uses.
        promotion_uses.retain(|(name, _)| !applied.kept.values().any(|kept| kept.has(name)));
        let lines = known.into_iter().zip(&breakdown.lines).map(line).collect();
        Ok(FinalPrice {
            lines,
            totals,
            breakdown,
            promotion_uses,
            lacks_tax_response: tax_question.is_some(),
        })
    }

    /// Prices the order as it would be placed now, or says which lines cannot be sold. Stock is not looked at.
    pub fn quote(&self, read: &dyn ReadBytes, rules: &Rules, occasion: Occasion) -> Result<Priced, Halt> {
        let ordered = self.ordered(read, occasion.active_version)?;
        let (records, filled) = self.records(read, &ordered, occasion.active_version)?;
        check_sellable(&ordered, &records, occasion.now)?;
        check_gift_cards(&ordered, &records)?;
        let known = ordered.known(&records);
        let shopper = self.shopper(read, occasion)?;
        let mut priced = pricing::quote(
            read,
            self.agreed_rules(rules, occasion.active_version).as_ref().unwrap_or(rules),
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
        let (records, _) = self.records(read, &ordered, occasion.active_version)?;
        check_sellable(&ordered, &records, occasion.now)?;
        let known = ordered.known(&records);
        let shopper = self.shopper(read, occasion)?;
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
    pub(super) fn records(
        &self,
        read: &dyn ReadBytes,
        ordered: &Ordered,
        active_version: u32,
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
        if let Wanted::Agreed(agreement) = &self.wanted
            && active_version >= REQUOTE_SINCE
        {
            agreement.separate_surcharges(read, &mut records)?;
        }
        Ok((records, filled))
    }

    fn agreed_rules(&self, rules: &Rules, active_version: u32) -> Option<Rules> {
        let Wanted::Agreed(agreement) = &self.wanted else { return None };
        let destination = self.personal.reveal().shipping_address.as_ref();
        Some(agreement.rules(rules, &self.checkout, destination, active_version))
    }

    pub(super) fn ordered(&self, read: &dyn ReadBytes, active_version: u32) -> Result<Ordered, Halt> {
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

    pub(super) fn shopper(&self, read: &dyn ReadBytes, occasion: Occasion) -> Result<Shopper<'_>, Halt> {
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
    pub(super) fn recipients(&self) -> BTreeMap<u16, Recipient> {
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

pub(crate) fn line(((wanted, record), priced): ((&LineRequest, &SkuRecord), &PricedLine)) -> Line {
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
