//! The payment providers and the mail server as they are now: from the configuration file, or else from the state.

use std::sync::{Arc, Mutex, PoisonError};

use shop::email::email_settings;
use shop::providers::{Connection, StripeConnection, connections, mail_server, stripe};
use shopnode_api_types::payment::Providers;
use shopnode_base::terms::STORE;
use shopnode_cluster::replica::changes::{CONNECTIONS, STRIPE, Slot};
use shopnode_integrations::email::Mailer;
use shopnode_integrations::payment::PaymentProvider;
use shopnode_integrations::stripe::Stripe;
use shopnode_integrations::stripe::webhook::SigningSecrets;
use storage::{Fault, View};

use super::app::App;

/// The stored providers, as they were last read. Every order asks for them.
#[derive(Default)]
pub struct ProviderCache {
    stripe: Mutex<Option<Cached<Option<StripeConnection>>>>,
    connected: Mutex<Option<Cached<Arc<[Connection]>>>>,
}

struct Cached<T> {
    /// The count of replaced states, and the applied index, before the state was read.
    states: u64,
    index: u64,
    value: T,
}

impl App {
    /// Returns the card processors that an order may choose.
    pub fn providers(&self) -> Providers {
        let configured = self.configured_providers;
        let of_file = self.connections.configured_stripe.as_ref().map(|stripe| stripe.is_live());
        let is_live = of_file.or_else(|| Some(self.stored_stripe()?.account.is_live));
        let connections = self.connected();
        let offers = |is_live| {
            connections
                .iter()
                .any(|it| it.is_offered && it.payments.is_some() && it.account.is_live == is_live)
        };
        Providers {
            has_live_connection: offers(true),
            has_test_connection: offers(false),
            stripe: configured.stripe || is_live.is_some(),
            has_test_key: is_live == Some(false),
            ..configured
        }
    }

    /// Returns whether the shop runs with the sandbox, as under `shopnode dev`. Nothing that it sells is real.
    pub fn is_trial(&self) -> bool {
        self.configured_providers.sandbox
    }

    /// Returns a provider by the name that orders carry.
    pub fn payment_provider(&self, name: &str) -> Option<Arc<dyn PaymentProvider>> {
        match self.configured_payments.get(name) {
            None if name == "stripe" => Some(self.stripe()?),
            found => found.cloned(),
        }
    }

    pub fn stripe(&self) -> Option<Arc<Stripe>> {
        let stored = || usable(self.connections.stripe(self.stored_stripe()?));
        self.connections.configured_stripe.clone().or_else(stored)
    }

    pub fn stripe_webhook_secret(&self) -> Option<SigningSecrets> {
        let stored =
            || usable(self.connections.webhook_secret(&self.stored_stripe()?.sealed_webhook_secret?));
        self.webhooks.stripe.clone().or_else(stored)
    }

    /// Returns whether the shop has a mail server.
    pub fn sends_email(&self) -> bool {
        let stored = || usable(mail_server(&self.state()).map_err(Into::into))?.server;
        self.connections.config.mail.smtp_url.is_some() || stored().is_some()
    }

    /// Returns whether customers can sign in: as staff can, and with a code by email.
    pub fn customers_sign_in(&self) -> bool {
        self.staff_sign_in && self.sends_email()
    }

    /// Returns the client of the mail server, if the shop has one. It may block while it loads certificates.
    ///
    /// # Errors
    /// When the stored server cannot be used. Emails must then wait, instead of being dropped.
    pub fn mailer(&self, view: &View<'_>) -> Result<Option<Arc<Mailer>>, Fault> {
        let mailer =
            self.connections.mailer(mail_server(view)?.server, email_settings(view)?.settings.sender);
        mailer.map_err(|error| Fault::corrupt("the mail server's settings", format!("{error:#}")))
    }

    /// Returns the connected services, offered or not. It reads the state only after one has changed.
    pub fn connected(&self) -> Arc<[Connection]> {
        self.cached(&self.provider_cache.connected, CONNECTIONS, |view| Ok(connections(view)?.into()))
            .unwrap_or_default()
    }

    pub fn connection(&self, name: &str) -> Option<Connection> {
        self.connected().iter().find(|connection| connection.name.as_str() == name).cloned()
    }

    fn stored_stripe(&self) -> Option<StripeConnection> {
        self.cached(&self.provider_cache.stripe, STRIPE, |view| Ok(stripe(view)?.connection))?
    }

    fn cached<T: Clone>(
        &self,
        cache: &Mutex<Option<Cached<T>>>,
        tag: &str,
        read: fn(&View<'_>) -> Result<T, Fault>,
    ) -> Option<T> {
        let cache = || cache.lock().unwrap_or_else(PoisonError::into_inner);
        let changes = self.core.changes();
        let states = changes.states();
        let changed_at = changes.last(Slot::of(tag));
        if let Some(cached) =
            cache().as_ref().filter(|cached| cached.states == states && cached.index >= changed_at)
        {
            return Some(cached.value.clone());
        }
        let index = self.core.applied();
        let value = usable(read(&self.state()).map_err(Into::into))?;
        *cache() = Some(Cached { states, index, value: value.clone() });
        Some(value)
    }

    fn state(&self) -> View<'_> {
        self.core.store().view().in_scope(STORE)
    }
}

fn usable<T>(found: anyhow::Result<T>) -> Option<T> {
    let log = |error| tracing::error!(error = format!("{error:#}"), "a provider's settings cannot be used");
    found.map_err(log).ok()
}
