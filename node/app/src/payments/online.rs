//! Decides on which providers' pages a shopper can pay.

use shop::Money;
use shop::payment::{HOSTED_METHOD, Provider};
use shopnode_api_types::payment::OnlineMethodView;
use shopnode_gateway::App;

/// Returns the card processor, and then the connected providers that can charge the amount.
pub fn online_methods(app: &App, amount: Money) -> Vec<OnlineMethodView> {
    let providers = app.providers();
    let cards = if providers.stripe {
        Some((Provider::Stripe, providers.has_test_key))
    } else {
        // Nobody may pay with play money in a shop that takes real money.
        (providers.sandbox && providers.is_test_mode()).then_some((Provider::Sandbox, true))
    };
    let cards = cards.map(|(provider, is_test)| OnlineMethodView {
        provider,
        method: HOSTED_METHOD.to_owned(),
        title: None,
        is_test,
    });
    let connections = app.connected();
    let connected = (connections.iter())
        .filter(|it| it.is_offered && it.payments.as_ref().and_then(|rules| rules.charging(amount)).is_some())
        .map(|connection| OnlineMethodView {
            provider: Provider::Connected,
            method: connection.name.to_string(),
            title: Some(connection.title.clone()),
            is_test: !connection.account.is_live,
        });
    cards.into_iter().chain(connected).collect()
}
