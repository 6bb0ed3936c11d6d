//! The advice that a command carries: whether it counts, and what it does to the price.

use serde::{Deserialize, Serialize};

use super::{Advice, AdviceCart, AdviceResult, Adviser, LiveRate, OnFailure};
use crate::catalog::Slug;
use crate::codes::Code;
use crate::detail;
use crate::money::{Currency, Money};
use crate::order::{PlaceOrder, Wanted};
use crate::pricing::shipping::ShippingMethod;
use crate::pricing::{Breakdown, Priced, Rules};
use crate::rejection::{Halt, Rejection};
use crate::time::Timestamp;

/// The result of one call. Only a node creates it: no request has a field for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GivenAdvice {
    pub extension: Slug,
    /// The hash of the cart that the extension was shown.
    pub cart: [u8; 32],
    pub expires_at: Timestamp,
    /// `None` if the call failed.
    pub advice: Option<Advice>,
}

impl GivenAdvice {
    /// Returns advice with the live rate that an order has paid, for pricing it again. [`check`] does not accept it.
    pub(crate) fn of_order(pricing: &Breakdown, currency: Currency) -> Option<Self> {
        let (source, charge) = pricing.live_rate().zip(pricing.shipping.as_ref())?;
        let rate = LiveRate {
            name: charge.method.clone(),
            title: charge.title.clone().unwrap_or_default(),
            price: Money::new(charge.price, currency),
            min_days: None,
            max_days: None,
            service: None,
            carrier: None,
        };
        Some(Self {
            extension: source.extension.clone(),
            cart: [0; 32],
            expires_at: Timestamp::from_millis(0),
            advice: Some(Advice { rates: vec![rate], ..Advice::default() }),
        })
    }
}

/// Returns the position of the first rate whose name an earlier extension has used.
pub fn colliding_rate(advice: &Advice, earlier: &[GivenAdvice]) -> Option<usize> {
    let taken = || earlier.iter().flat_map(|given| &given.advice).flat_map(|advice| &advice.rates);
    advice.rates.iter().position(|rate| taken().any(|other| other.name == rate.name))
}

/// Rejects an order unless each extension was asked about this very cart a short while ago. A merchant may accept orders
/// while an extension is down. We must still have tried to call it.
pub(crate) fn check(
    rules: &Rules,
    cart: &AdviceCart,
    all: &[GivenAdvice],
    now: Timestamp,
) -> Result<(), Halt> {
    for adviser in &rules.advisers {
        let hash = cart.shown_to(adviser).hash()?;
        let is_current = |given: &GivenAdvice| {
            given.cart == hash
                && now < given.expires_at
                && given.advice.as_ref().is_none_or(|advice| advice.check(cart).is_ok())
        };
        if !find(all, adviser).is_some_and(is_current) {
            let detail = format!("the order has no current advice from the extension `{}`", adviser.name);
            return Err(Rejection::new(Code::AdviceUnavailable, detail).into());
        }
    }
    Ok(())
}

/// Tells staff the way out if only a live rate could deliver their draft.
pub(crate) fn explain_to_staff(order: &PlaceOrder, rules: &Rules, mut priced: Priced) -> Priced {
    if matches!(order.wanted, Wanted::Agreed(_)) && rules.expects_live_rates {
        for obstacle in priced.obstacles.iter_mut().filter(|obstacle| obstacle.code == Code::NoDelivery) {
            let detail = detail!(
                "a draft has no live rates: enter a price for shipping, or choose a method that serves the address"
            );
            *obstacle = Rejection::at(Code::NoDelivery, "/shipping_price", detail);
        }
    }
    priced
}

fn find<'a>(all: &'a [GivenAdvice], adviser: &Adviser) -> Option<&'a GivenAdvice> {
    all.iter().find(|given| given.extension == adviser.name)
}

/// The advice for a cart that is being priced.
pub(crate) struct Advised<'a> {
    responses: Vec<(&'a Adviser, Option<&'a Advice>)>,
    pub rates: Vec<ShippingMethod>,
    /// As [`Rules::expects_live_rates`].
    pub expects_live_rates: bool,
    /// Whether an extension has rates, but was not asked.
    pub is_awaited: bool,
}

impl<'a> Advised<'a> {
    pub fn of(rules: &'a Rules, all: &'a [GivenAdvice]) -> Self {
        let mut responses = Vec::new();
        let mut rates = Vec::new();
        for adviser in &rules.advisers {
            let Some(GivenAdvice { advice, .. }) = find(all, adviser) else { continue };
            responses.push((adviser, advice.as_ref()));
            rates.extend(
                advice.iter().flat_map(|advice| &advice.rates).map(|rate| rate.method(&adviser.name)),
            );
        }
        let is_awaited = responses.is_empty() && rules.has_live_rates();
        Self { responses, rates, is_awaited, expects_live_rates: rules.expects_live_rates }
    }

    pub fn hides(&self, method: &ShippingMethod) -> bool {
        let mut all = self.responses.iter().filter_map(|(_, advice)| *advice);
        all.any(|advice| advice.hidden_shipping_methods.contains(&method.name))
    }

    /// Adds what each extension did, and puts refusals and failures before the other obstacles.
    pub fn record(&self, rules: &Rules, priced: &mut Priced) {
        let chosen = priced.breakdown.shipping.as_ref().map(|charge| &charge.method);
        let is_own =
            |name: &&Slug| rules.shipping.iter().flat_map(|it| &it.methods).any(|it| it.name == **name);
        let mut refusal = None;
        let mut failure = None;
        let none = Advice::default();
        for &(adviser, response) in &self.responses {
            let advice = response.unwrap_or(&none);
            refusal = refusal.or(advice.refusal.as_ref());
            if response.is_none() {
                // The shop cannot know that nobody delivers to this address.
                let before = priced.obstacles.len();
                priced.obstacles.retain(|it| !adviser.settings.shipping_rates || it.code != Code::NoDelivery);
                if priced.obstacles.len() < before || adviser.settings.on_failure == OnFailure::Reject {
                    failure = Some(format!("the extension `{}` gave no valid response", adviser.name));
                }
            }
            priced.breakdown.advice.push(AdviceResult {
                extension: adviser.name.clone(),
                title: adviser.title.clone(),
                has_failed: response.is_none(),
                gave_rate: advice.rates.iter().any(|rate| Some(&rate.name) == chosen),
                hidden_shipping_methods: advice
                    .hidden_shipping_methods
                    .iter()
                    .filter(is_own)
                    .cloned()
                    .collect(),
                hidden_payment_methods: advice.hidden_payment_methods.clone(),
            });
        }
        let refusal = refusal.map(|message| Rejection::new(Code::OrderRefused, message.clone()));
        if let Some(first) = refusal.or(failure.map(|detail| Rejection::new(Code::AdviceUnavailable, detail)))
        {
            priced.obstacles.insert(0, first);
        }
    }
}
