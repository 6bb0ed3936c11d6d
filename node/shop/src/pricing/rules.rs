//! The merchant's rules that every cart needs. They are decoded once for each change, not for each order.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes, Span};

use super::promotion::{AutomaticPromotions, Promotion, Promotions};
use super::shipping::{Shipping, ShippingTable};
use super::tax::{Tax, TaxTable};
use super::{Checkout, KeptPrice, LazyCollections};
use crate::advice::Adviser;
use crate::ctx::Ctx;
use crate::invoice::{ExchangeRate, invoicing};
use crate::providers::{Connection, connections};
use crate::table;
use crate::time::Timestamp;

table!(
    /// The last change of promotions, collections, tax, shipping, exchange rates, or an extension that gives advice.
    RulesChanged: () => RulesStamp,
    audit: None, secrets: None, files: None, personal: None;
);

/// The log entry of a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RulesStamp {
    pub index: u64,
    pub at: Timestamp,
}

storage::versioned!(RulesStamp, 1);

#[derive(Debug, Clone, Default)]
pub struct Rules {
    pub tax: Option<TaxTable>,
    pub shipping: Option<ShippingTable>,
    /// The promotions that need no code and are not paused.
    pub automatic: Vec<Promotion>,
    pub collections: LazyCollections,
    /// The prices that lines of an exchange or an edit take over, by position. The shop's own rules have none.
    pub kept: BTreeMap<usize, KeptPrice>,
    pub advisers: Vec<Adviser>,
    /// Whether an extension offers rates, or did until it was switched off. An empty table is then no free shipping.
    pub expects_live_rates: bool,
    /// The rates of the invoice settings, by which a parcel is valued.
    pub exchange_rates: Vec<ExchangeRate>,
    /// Whether the buyer imports the order that an edit adds lines to. The shop's own rules leave that to the cart's value.
    pub is_imported: Option<bool>,
}

impl Rules {
    /// Returns whether the shopper has chosen to pick the order up at the shop.
    pub fn is_pickup(&self, checkout: &Checkout) -> bool {
        let mut methods = self.shipping.iter().flat_map(|table| &table.methods);
        methods.any(|method| {
            method.pickup_at.is_some() && checkout.shipping_method.as_ref() == Some(&method.name)
        })
    }

    /// Returns whether a cart without codes may cost a shopper more after earlier orders.
    pub fn depend_on_earlier_orders(&self) -> bool {
        self.automatic
            .iter()
            .any(|promotion| promotion.first_order || promotion.max_uses_per_customer.is_some())
    }
}

/// The rules that were read last. Each use compares their stamp with that of the state.
#[derive(Debug, Default)]
pub struct RulesCache(Mutex<(Option<RulesStamp>, Arc<Rules>)>);

impl RulesCache {
    pub fn get(&self, read: &dyn ReadBytes) -> Result<Arc<Rules>, Fault> {
        let stamp = read.get::<RulesChanged>(&())?;
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if kept.0 != stamp {
            *kept = (stamp, Arc::new(Rules::read(read)?));
        }
        Ok(Arc::clone(&kept.1))
    }
}

impl Rules {
    fn read(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut automatic = Vec::new();
        for entry in read.scan::<AutomaticPromotions>(Span::all()) {
            automatic.extend(read.get::<Promotions>(&entry?.0)?);
        }
        let connections = connections(read)?;
        Ok(Self {
            tax: read.get::<Tax>(&())?,
            shipping: read.get::<Shipping>(&())?,
            automatic,
            collections: LazyCollections::default(),
            kept: BTreeMap::new(),
            exchange_rates: invoicing(read)?.settings.exchange_rates,
            is_imported: None,
            expects_live_rates: connections.iter().any(Connection::has_offered_rates),
            advisers: connections.into_iter().filter_map(Adviser::of).collect(),
        })
    }
}

/// Ends all cached rules. Every command that changes one calls it.
pub(crate) fn changed(ctx: &mut Ctx<'_, '_>) -> Result<(), Fault> {
    ctx.tx.put::<RulesChanged>(&(), &RulesStamp { index: ctx.index, at: ctx.now })
}
