//! The ways to pay that the storefront offers.

use serde::Serialize;
use shop::Money;
use shop::payment::Provider;
use shop::payment::offline::{self, OfflineKind};
use shopnode_api_types::payment::PaymentInput;
use shopnode_app::payments::online::online_methods;
use shopnode_gateway::{Call, Problem};

use super::visit::Visit;

#[derive(Debug, Serialize)]
pub struct PaymentMethod {
    /// The value of the form's field.
    pub value: String,
    title: String,
    hint: String,
    #[serde(skip)]
    pub input: PaymentInput,
}

/// Returns the methods with which this visitor can pay an amount, the providers' pages first. Downloads alone have no
/// parcel to pay for, and wait for the money with every method.
pub fn methods(
    visit: &Visit,
    call: &Call,
    country: Option<&str>,
    amount: Money,
    is_download: bool,
) -> Result<Vec<PaymentMethod>, Problem> {
    let method = |provider: Provider, name: &str, title, hint| PaymentMethod {
        value: format!("{}:{name}", provider.as_str()),
        title,
        hint,
        input: PaymentInput { provider, method: Some(name.to_owned()), capture: None },
    };
    let hosted = online_methods(&call.app, amount).into_iter().map(|online| {
        let hint = match online.provider {
            Provider::Stripe => visit.text("payment", "stripe_hint"),
            _ if online.is_test => visit.text("payment", "sandbox_hint"),
            _ => visit.text("payment", "connected_hint"),
        };
        let title =
            online.title.map_or_else(|| visit.text("payment", "online"), |it| visit.frame.translate(&it));
        method(online.provider, &online.method, title, hint)
    });
    let actor = call.principal.actor();
    let offered =
        call.app.read_now(|view| Ok(offline::offered(view, &visit.settings, actor, country, amount)?))?.value;
    let offered = offered.into_iter().filter(|it| !is_download || it.kind != OfflineKind::CashOnDelivery);
    let offered = offered.map(|offline| {
        let hint = match offline.kind {
            OfflineKind::Prepayment => "prepayment_hint",
            OfflineKind::Invoice => "invoice_hint",
            OfflineKind::CashOnDelivery => "cash_on_delivery_hint",
        };
        method(
            Provider::Manual,
            offline.id.as_str(),
            visit.frame.translate(&offline.title),
            if is_download { visit.text("downloads", "unpaid") } else { visit.text("payment", hint) },
        )
    });
    Ok(hosted.chain(offered).collect())
}
