//! The adapter for Stripe's HTTP API: for Stripe itself, or for a server that speaks the same protocol.
//!
//! Source: <https://docs.stripe.com/api>, pinned to `API_VERSION`. Requests are forms, answers are JSON.
//! Requests carry as little as possible (cards only, no description), so that compatible servers accept them.

mod account;
mod checkout;
pub(crate) mod client;
mod config;
mod disputes;
pub mod endpoints;
mod failure;
mod find;
mod objects;
mod pages;
mod payments;
mod refunds;
mod tax;
mod tax_items;
mod tax_transactions;
mod units;
pub mod webhook;

#[cfg(test)]
pub(crate) mod against_sandbox;
#[cfg(test)]
mod against_silence;
#[cfg(any(test, feature = "testing"))]
mod tax_sandbox;
#[cfg(any(test, feature = "testing"))]
pub mod testing;

use secrecy::{ExposeSecret, SecretString};
use shop::payment::Dispute;

use crate::payment::{
    Authorize, Call, Cancel, Capture, Confirm, CreateSession, Find, Found, HostedPayments, ListSince, Listed,
    Observed, ObservedDispute, ObservedRefund, ObservedSession, PaymentProvider, Refund, Retrieve,
};

pub(super) use config::is_loopback;
pub use config::{ConfigError, StripeConfig};
#[cfg(any(test, feature = "testing"))]
pub use tax_sandbox::TaxSandbox;

/// The API version whose objects this code reads. Every call carries it, so the account's own default does not
/// matter.
pub const API_VERSION: &str = "2025-03-31.basil";

/// A payment provider that speaks Stripe's protocol.
#[derive(Debug)]
pub struct Stripe {
    name: String,
    browser: payments::Browser,
    client: client::Client,
    is_live: bool,
}

impl Stripe {
    /// Creates the client. It sends nothing yet.
    pub fn new(config: StripeConfig) -> Result<Self, ConfigError> {
        let client = client::Client::new(&config)?;
        let is_live = config.api_key.expose_secret().trim().get(2..8) == Some("_live_");
        let browser =
            payments::Browser { return_url: config.return_url, publishable_key: config.publishable_key };
        Ok(Stripe { name: config.name, browser, client, is_live })
    }

    /// Returns whether the key charges real cards.
    pub fn is_live(&self) -> bool {
        self.is_live
    }
}

impl HostedPayments for Stripe {
    fn capture<'a>(&'a self, request: &'a Capture) -> Call<'a, Observed> {
        Box::pin(payments::capture(&self.client, request))
    }

    fn retrieve<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Observed> {
        Box::pin(payments::retrieve(&self.client, request))
    }

    fn refund<'a>(&'a self, request: &'a Refund) -> Call<'a, ObservedRefund> {
        Box::pin(refunds::refund(&self.client, request))
    }

    fn create_session<'a>(&'a self, request: &'a CreateSession) -> Call<'a, ObservedSession> {
        Box::pin(checkout::create(&self.client, request))
    }

    fn expire_session<'a>(&'a self, request: &'a Cancel) -> Call<'a, ObservedSession> {
        Box::pin(checkout::expire(&self.client, request))
    }

    fn retrieve_session<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedSession> {
        Box::pin(checkout::retrieve(&self.client, &request.provider_id, request.traceparent.as_deref()))
    }

    fn find_session<'a>(&'a self, request: &'a Find) -> Call<'a, Option<ObservedSession>> {
        Box::pin(find::find_session(&self.client, request))
    }

    fn disputes<'a>(&'a self, request: &'a Retrieve) -> Call<'a, Vec<Dispute>> {
        Box::pin(disputes::of_payment(&self.client, request))
    }

    fn cards(&self) -> Option<&dyn PaymentProvider> {
        Some(self)
    }
}

impl PaymentProvider for Stripe {
    fn name(&self) -> &str {
        &self.name
    }

    fn authorize<'a>(&'a self, request: &'a Authorize) -> Call<'a, Observed> {
        Box::pin(payments::authorize(&self.client, &self.browser, request))
    }

    fn confirm<'a>(&'a self, request: &'a Confirm) -> Call<'a, Observed> {
        Box::pin(payments::confirm(&self.client, &self.browser, request))
    }

    fn cancel<'a>(&'a self, request: &'a Cancel) -> Call<'a, Observed> {
        Box::pin(payments::cancel(&self.client, request))
    }

    fn find<'a>(&'a self, request: &'a Find) -> Call<'a, Found> {
        Box::pin(find::find(&self.client, request))
    }

    fn list_payments<'a>(&'a self, request: &'a ListSince) -> Call<'a, Listed<Observed>> {
        Box::pin(pages::since(&self.client, "/v1/payment_intents", request, objects::Intent::observed))
    }

    fn list_refunds<'a>(&'a self, request: &'a ListSince) -> Call<'a, Listed<ObservedRefund>> {
        Box::pin(pages::since(&self.client, "/v1/refunds", request, objects::RefundObject::observed))
    }

    fn list_disputes<'a>(&'a self, request: &'a ListSince) -> Call<'a, Listed<ObservedDispute>> {
        Box::pin(disputes::list(&self.client, request))
    }

    fn retrieve_dispute<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedDispute> {
        Box::pin(disputes::retrieve(&self.client, request))
    }

    fn retrieve_refund<'a>(&'a self, request: &'a Retrieve) -> Call<'a, ObservedRefund> {
        Box::pin(refunds::retrieve(&self.client, request))
    }

    fn client_secret<'a>(&'a self, request: &'a Retrieve) -> Call<'a, SecretString> {
        Box::pin(payments::client_secret(&self.client, request))
    }

    fn publishable_key(&self) -> Option<&str> {
        self.browser.publishable_key.as_deref()
    }
}
