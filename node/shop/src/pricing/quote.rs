//! Reads from the state what [`price`] needs: the customer's terms, the promotions with their uses, the products' labels.

use std::collections::{BTreeMap, BTreeSet};

use storage::{Fault, Read, ReadBytes};

use super::collections::Goods;
use super::promotion::{Candidate, Promotion, PromotionStatus, by_code, uses};
use super::{Area, Basket, Checkout, Item, Priced, Rules, price};
use crate::actor::Actor;
use crate::catalog::{SkuRecord, Slug, indexed_product};
use crate::codes::Code;
use crate::ids::{ClientId, CustomerId, ProductId};
use crate::money::Currency;
use crate::order::LineRequest;
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;
use crate::user::{CustomerTerms, Customers};
use crate::version::{PROVEN_EMAIL_SINCE, WHOLE_COLLECTIONS_SINCE};

/// When a cart is priced, by which rules, and at whose request.
#[derive(Debug, Clone, Copy)]
pub struct Occasion {
    pub now: Timestamp,
    pub active_version: u32,
    pub actor: Actor,
}

/// Who answers for the shopper's email address.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Proof {
    /// Staff, who may see all orders. Below [`PROVEN_EMAIL_SINCE`], everybody is trusted like this.
    #[default]
    Staff,
    Client,
    /// A customer who is signed in has proven the account's address, and not the one in the order.
    SignIn,
    /// A guest can type anybody's address.
    Nobody,
}

impl Proof {
    pub fn of(occasion: Occasion, owner: Option<ClientId>) -> Self {
        match occasion.actor {
            _ if occasion.active_version < PROVEN_EMAIL_SINCE => Self::Staff,
            Actor::Guest => Self::Nobody,
            Actor::Customer(_) => Self::SignIn,
            _ if owner.is_some() => Self::Client,
            _ => Self::Staff,
        }
    }
}

/// Who buys, as far as it is known.
#[derive(Debug, Clone, Default)]
pub struct Shopper<'a> {
    /// The client that asks; `None`: a guest, or a customer who is signed in.
    pub owner: Option<ClientId>,
    pub customer: Option<CustomerId>,
    /// The address in the order.
    pub email: Option<&'a str>,
    pub account_email: Option<String>,
    pub proof: Proof,
    /// Decides whether other spellings of the address count.
    pub active_version: u32,
    pub destination: Option<Area>,
    pub residence: Option<Area>,
    pub terms: CustomerTerms,
}

impl Shopper<'_> {
    /// Returns the email address by which earlier orders and uses may be looked up and counted.
    pub(super) fn proven_email(&self) -> Option<&str> {
        match self.proof {
            Proof::Staff | Proof::Client => self.email,
            Proof::SignIn => self.account_email.as_deref(),
            Proof::Nobody => None,
        }
    }

    /// Returns a shopper with the terms of this customer. Another client's customer is `not_found`.
    pub fn of(
        read: &dyn ReadBytes,
        owner: Option<ClientId>,
        customer: Option<CustomerId>,
    ) -> Result<Self, Halt> {
        let shopper = Self { owner, customer, ..Self::default() };
        let Some(id) = customer else { return Ok(shopper) };
        match read.get::<Customers>(&id)? {
            Some(found) if found.owner == owner && found.erased_at.is_none() => {
                let personal = found.personal.map(|personal| personal.into_inner());
                let (account_email, terms) =
                    personal.map(|personal| (personal.email, personal.terms)).unzip();
                Ok(Self { account_email, terms: terms.unwrap_or_default(), ..shopper })
            }
            _ => {
                Err(Rejection::at(Code::NotFound, "/customer_id", format!("there is no customer {id}"))
                    .into())
            }
        }
    }
}

/// Prices lines as an order would be priced now. It leaves out lines without a price in the currency.
pub fn quote(
    read: &dyn ReadBytes,
    rules: &Rules,
    Occasion { now, active_version, .. }: Occasion,
    currency: Currency,
    lines: &[(&LineRequest, &SkuRecord)],
    shopper: &Shopper<'_>,
    checkout: &Checkout,
) -> Result<Priced, Halt> {
    let terms = &shopper.terms;
    let mut entered = Vec::<Promotion>::new();
    let mut spare = Vec::new();
    let mut unknown = Vec::new();
    for (position, code) in checkout.codes.iter().enumerate() {
        match by_code(read, code)?.filter(|promotion| !promotion.paused) {
            Some(promotion) if entered.contains(&promotion) => {}
            // A promotion applies once, so a second one of its single-use codes stays unused.
            Some(promotion) if entered.iter().any(|other| other.name == promotion.name) => {
                spare.push(promotion)
            }
            Some(promotion) => entered.push(promotion),
            None => unknown.push(Rejection::at(
                Code::CouponNotApplicable,
                format!("/codes/{position}"),
                "there is no such code",
            )),
        }
    }
    let running = rules.automatic.iter().filter(|promotion| promotion.not_running(now).is_none());
    let candidate = |promotion| Ok(Candidate { promotion, barred: uses::bar(read, promotion, shopper)? });
    let mut candidates = running.chain(&entered).map(candidate).collect::<Result<Vec<_>, Fault>>()?;
    candidates.extend(
        spare.iter().map(|promotion| Candidate { promotion, barred: Some(PromotionStatus::BetterOffer) }),
    );

    let promotions = candidates.iter().map(|candidate| candidate.promotion);
    let products = lines.iter().map(|(_, record)| record.product);
    let labels = Labels::read(read, rules, now, active_version, currency, promotions, products)?;
    let items = lines.iter().filter_map(|(line, record)| {
        let (categories, tags) = labels.of(record.product);
        let base_price = record.price_in(currency)?.amount;
        Some(Item {
            sku: &line.sku,
            quantity: line.quantity,
            base_price,
            surcharge: record.terms.surcharge,
            details: &record.details,
            is_gift_card: record.is_gift_card,
            categories,
            tags,
        })
    });
    let basket = Basket {
        now,
        active_version,
        currency,
        items: items.collect(),
        destination: shopper.destination.as_ref(),
        residence: shopper.residence.as_ref(),
        group: terms.group.as_ref(),
        exemptions: &terms.tax_exemptions,
        checkout,
    };
    let mut priced = price(&basket, rules, &candidates)?;
    priced.obstacles.append(&mut unknown);
    Ok(priced)
}

/// The categories and tags of products.
pub(super) struct Labels(BTreeMap<ProductId, (Vec<Slug>, Vec<String>)>);

impl Labels {
    /// Reads the products only if a promotion asks for their labels, because their records are large.
    pub(super) fn read<'a>(
        read: &dyn ReadBytes,
        rules: &Rules,
        now: Timestamp,
        active_version: u32,
        currency: Currency,
        promotions: impl Iterator<Item = &'a Promotion> + Clone,
        products: impl Iterator<Item = ProductId>,
    ) -> Result<Self, Fault> {
        let mut labels = BTreeMap::new();
        if promotions.clone().any(Promotion::needs_labels) {
            let selections = promotions
                .filter(|_| active_version >= WHOLE_COLLECTIONS_SINCE)
                .flat_map(Promotion::selections);
            let named: BTreeSet<&Slug> = selections.flat_map(|goods| &goods.categories).collect();
            for id in products {
                if !labels.contains_key(&id)
                    && let Some(product) = indexed_product(read, id)?
                {
                    let mut categories: Vec<Slug> = product.categories().cloned().collect();
                    let goods = Goods { read, id, product: &product, currency, now, active_version };
                    for &slug in &named {
                        if !categories.contains(slug) && rules.collections.has(slug, &goods)? {
                            categories.push(slug.clone());
                        }
                    }
                    labels.insert(id, (categories, product.tags.clone()));
                }
            }
        }
        Ok(Self(labels))
    }

    pub(super) fn of(&self, product: ProductId) -> (&[Slug], &[String]) {
        self.0.get(&product).map_or((&[], &[]), |(categories, tags)| (categories, tags))
    }
}
