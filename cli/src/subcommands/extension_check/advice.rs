//! Checks advice at the checkout.

use std::collections::BTreeSet;

use shop::Private;
use shop::advice::{Advice, AdviceAddress};
use shop::user::Address;
use shopnode_contract::advice::Advise;
use shopnode_contract::manifest::Manifest;
use shopnode_contract::shipping::{BuyLabel, ListServices};

use super::probe::Probe;
use super::report::{Checked, Report, Stop, ensure};
use super::requests::{rejects_live_mode, rejects_strangers};

/// Asks about carts with the destination and the currency of this parcel.
pub async fn check(probe: &Probe, report: &mut Report, manifest: &Manifest, parcel: &BuyLabel) {
    let Ok(example) = Advise::example() else { return report.skip("advice", "the example cart is invalid") };
    let Address { name, line1, city, region, postal_code, country, .. } = parcel.recipient.address.clone();
    let area = AdviceAddress { country, region, postal_code, ..AdviceAddress::default() };
    let [name, line1, city] = [name, line1, city].map(|text| Some(Private(text)));
    let cart = |address: Option<AdviceAddress>| {
        let mut call = example.clone();
        call.cart.subtotal.currency = parcel.value.currency;
        for line in &mut call.cart.lines {
            line.unit_price.currency = parcel.value.currency;
            line.needs_shipping = address.is_some();
            line.weight_grams = line.weight_grams.filter(|_| address.is_some());
        }
        call.cart.shipping_address = address;
        call.cart.billing_address = None;
        call.cart.email = None;
        call
    };
    let mut call = cart(Some(AdviceAddress { name, line1, city, ..area.clone() }));
    call.cart.email = parcel.recipient.email.clone().map(Private);
    let Some(advice) = report.add("checkout.advise", probe.get(&call).await) else {
        return report.skip("advice", "the other checks need valid advice");
    };
    report.add("advice.unauthorized", rejects_strangers(probe, &probe.request(&call)).await);
    report.add("advice.mode", rejects_live_mode(probe, &probe.request(&call)).await);
    report.add("advice.no_personal_data", probe.get(&cart(Some(area))).await);
    report.add("advice.no_address", probe.get(&cart(None)).await);
    if manifest.shipping_rates || !advice.rates.is_empty() {
        report.add("advice.rates", rates(probe, manifest, parcel, &call, &advice).await);
    }
}

async fn rates(
    probe: &Probe,
    manifest: &Manifest,
    parcel: &BuyLabel,
    call: &Advise,
    advice: &Advice,
) -> Checked {
    ensure(manifest.shipping_rates, "the manifest does not declare rates", "set shipping_rates")?;
    if advice.rates.is_empty() {
        return Err(Stop::Skipped("the cart got no rate: try --addresses or --currency".to_owned()));
    }
    let names = |advice: &Advice| BTreeSet::from_iter(advice.rates.iter().map(|rate| rate.name.clone()));
    ensure(
        names(advice) == names(&probe.get(call).await?),
        "the same cart got rates with other names, so the shopper's choice would be lost",
        "name a rate after its service, not after the ID of a quote",
    )?;
    let [from_country, to] = [&parcel.sender, &parcel.recipient].map(|party| party.address.country.clone());
    let services = match manifest.shipping {
        Some(_) => probe.get(&ListServices { from_country, to_country: Some(to) }).await?.services,
        None => Vec::new(),
    };
    let mut own =
        advice.rates.iter().filter(|rate| rate.carrier.is_none()).filter_map(|rate| rate.service.as_ref());
    ensure(
        own.all(|code| services.iter().any(|service| service.code == *code && !service.needs_point)),
        "a rate names a service whose label the shop could not buy",
        "use a code from service.list that needs no point, or name another carrier",
    )
}
