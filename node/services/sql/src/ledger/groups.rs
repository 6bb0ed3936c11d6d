//! Finds the rows of the tax report in which a posting or a document counts.
//!
//! A pot for Vancouver bears GST and PST, so its net amount is in the row of each. A pot for Austin bears no tax if the shop is
//! not registered there. It is in the row "US-TX, not registered", which shows how close the shop is to that state's threshold.

use shop::input;
use shop::invoice::{Invoice, LineKind, Tax};
use shop::ledger::Posting;
use shop::order::Order;
use shop::pricing::Area;
use shop::pricing::tax::{TaxLine, TaxReason};
use shop::user::Address;
use shopnode_api_types::report::TaxGroup;

use crate::schema::json;
use crate::tables::{address, country};

pub(super) struct Groups<'a> {
    order: &'a Order,
    /// The order's own taxes come first, in their positions.
    pub all: Vec<TaxGroup>,
}

impl<'a> Groups<'a> {
    pub fn of(order: &'a Order) -> Self {
        let group = |tax: &TaxLine| TaxGroup {
            country: if tax.area.is_everywhere() { country(order) } else { Some(tax.area.country()) }
                .map(str::to_owned),
            area: Some(tax.area.to_string()),
            name: Some(tax.name.clone()),
            percent: tax.percent,
            reason: None,
        };
        Self { order, all: order.pricing.iter().flat_map(|pricing| &pricing.taxes).map(group).collect() }
    }

    /// Returns the position of each group of a posting, with its tax.
    pub fn taxes_of(&mut self, posting: &Posting) -> Vec<(usize, i64)> {
        let rates = self.order.pricing.as_ref().map_or(0, |pricing| pricing.taxes.len());
        let positions = posting.class.taxes.iter().map(|at| usize::from(*at));
        if !posting.taxes.is_empty() && positions.clone().all(|at| at < rates) {
            return positions.zip(posting.taxes.iter().copied()).collect();
        }
        let group = self.without_rate(posting.class.reason);
        let known = self.all.iter().position(|known| *known == group);
        let at = known.unwrap_or(self.all.len());
        self.all.extend(known.is_none().then_some(group));
        vec![(at, posting.tax())]
    }

    fn without_rate(&self, reason: Option<TaxReason>) -> TaxGroup {
        let pricing = self.order.pricing.as_deref();
        let check = pricing.and_then(|pricing| pricing.vat_check.as_ref()).filter(|_| is_by_vat_id(reason));
        let is_of_line =
            pricing.is_some_and(|pricing| pricing.lines.iter().any(|line| line.tax_reason == reason));
        let country = check.map(|check| check.country.as_str()).or(country(self.order));
        untaxed(reason, country, address(self.order), is_of_line)
    }
}

/// Returns the row for one tax of a document's group, or for the group if it has no tax.
pub(crate) fn document_group(invoice: &Invoice, position: usize, tax: Option<&Tax>) -> TaxGroup {
    let destination = invoice.destination.as_deref();
    if let Some(tax) = tax {
        return TaxGroup {
            country: if tax.area.is_everywhere() { destination } else { Some(tax.area.country()) }
                .map(str::to_owned),
            area: Some(tax.area.to_string()),
            name: Some(tax.name.clone()),
            percent: tax.percent,
            reason: None,
        };
    }
    let reason = invoice.groups.get(position).and_then(|group| group.reason);
    let buyer = invoice.buyer.as_ref().map(|buyer| buyer.reveal());
    let vat_id = buyer.and_then(|buyer| buyer.vat_id.as_deref()).filter(|_| is_by_vat_id(reason));
    let issuer = vat_id.and_then(|id| input::country(id.get(..2)?));
    let address = buyer.and_then(|buyer| buyer.shipping_address.as_ref().or(buyer.address.as_ref()));
    let is_of_line = invoice
        .lines
        .iter()
        .any(|line| usize::from(line.group) == position && line.kind != LineKind::Shipping);
    untaxed(reason, issuer.or(destination), address, is_of_line)
}

fn is_by_vat_id(reason: Option<TaxReason>) -> bool {
    matches!(reason, Some(TaxReason::IntraCommunitySupply | TaxReason::ReverseCharge))
}

/// `is_of_line` is false if only shipping has this reason.
fn untaxed(
    reason: Option<TaxReason>,
    country: Option<&str>,
    address: Option<&Address>,
    is_of_line: bool,
) -> TaxGroup {
    let in_us = address.filter(|address| address.country == "US").map(Area::of);
    TaxGroup {
        country: country.map(str::to_owned),
        area: in_us
            .filter(|place| place.country() == "US" && !place.lacks_region())
            .map(|place| format!("US-{}", place.region())),
        reason: match reason {
            None => Some("tax_not_set_up".into()),
            Some(TaxReason::ExemptGoods) if !is_of_line => Some("exempt_shipping".into()),
            Some(_) => json(&reason),
        },
        ..TaxGroup::default()
    }
}
