//! The clients of Stripe, the mail server and connected services, which change while the node runs. Each follows its record in the state,
//! unless the configuration file has the same setting.

mod adapters;

use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};
use secrecy::SecretString;
use shop::email::EmailSender;
use shop::providers::{MailSecurity, MailServer, StripeConnection};
use shopnode_base::config::{Config, Mail};
use shopnode_base::secrets::SealKey;
use shopnode_telemetry::Metrics;

use crate::advice::AdviceCache;
use crate::configured;
use crate::email::{Mailer, MailerConfig, Security};
use crate::guarded::GuardedClient;
use crate::stripe::Stripe;
use crate::stripe::webhook::SigningSecrets;
use crate::webhooks::WebhookClient;

/// The places for which Stripe's secrets are sealed.
pub const STRIPE_KEY: &str = "stripe key";
pub const STRIPE_WEBHOOK_SECRET: &str = "stripe webhook secret";

pub struct Connections {
    pub config: Config,
    pub webhooks: Arc<WebhookClient>,
    pub advice: AdviceCache,
    pub points: crate::point_cache::PointCache,
    seal: Arc<SealKey>,
    /// The client with the key in the configuration file.
    pub configured_stripe: Option<Arc<Stripe>>,
    configured_mailer: Option<MailerConfig>,
    stripe: Latest<StripeConnection, Stripe>,
    mailer: Latest<(Option<MailServer>, EmailSender), Mailer>,
    clients: adapters::Clients,
    pub(crate) metrics: Option<Metrics>,
}

/// The client for the latest settings. Making one loads the system's CA certificates.
struct Latest<S, C>(Mutex<Option<(S, Arc<C>)>>);

impl<S: PartialEq, C> Latest<S, C> {
    fn get(&self, settings: S, make: impl FnOnce(&S) -> Result<C>) -> Result<Arc<C>> {
        let mut latest = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, client)) = latest.as_ref().filter(|(known, _)| *known == settings) {
            return Ok(client.clone());
        }
        let client = Arc::new(make(&settings)?);
        *latest = Some((settings, client.clone()));
        Ok(client)
    }
}

impl Connections {
    /// # Errors
    /// When a secret of the configuration cannot be read, or a setting is invalid. The text names the key.
    pub fn new(config: &Config, seal: Arc<SealKey>) -> Result<Self> {
        let key = config.payments.stripe.key_file.as_ref().map(configured::secret);
        let key = key.transpose().context("payments.stripe.key_file")?;
        let connections = Self {
            config: config.clone(),
            webhooks: Arc::new(WebhookClient::new(config)),
            advice: AdviceCache::default(),
            points: Default::default(),
            seal,
            configured_stripe: key
                .map(|key| configured::stripe(config, key, None))
                .transpose()?
                .map(Arc::new),
            configured_mailer: configured::mail_server(&config.mail)?,
            stripe: Latest(Mutex::default()),
            mailer: Latest(Mutex::default()),
            clients: adapters::Clients::default(),
            metrics: None,
        };
        connections.mailer(None, EmailSender::default())?;
        Ok(connections)
    }

    /// Counts the calls to extensions.
    #[must_use]
    pub fn with_metrics(self, metrics: Metrics) -> Self {
        Self { metrics: Some(metrics), ..self }
    }

    /// Returns the client with the stored key.
    ///
    /// # Errors
    /// When the key cannot be opened, or `payments.stripe.base_url` is unusable.
    pub fn stripe(&self, stored: StripeConnection) -> Result<Arc<Stripe>> {
        self.stripe.get(stored, |stored| {
            let key = self.open(STRIPE_KEY, &stored.sealed_key)?;
            configured::stripe(&self.config, key, stored.publishable_key.clone())
        })
    }

    /// # Errors
    /// When the secret cannot be opened.
    pub fn webhook_secret(&self, sealed: &[u8]) -> Result<SigningSecrets> {
        Ok(SigningSecrets { current: self.open(STRIPE_WEBHOOK_SECRET, sealed)?, previous: None })
    }

    /// Returns the sender's address in the configuration file, unless it is the default.
    pub fn configured_sender(&self) -> Option<&str> {
        Some(self.config.mail.from.as_str()).filter(|from| *from != Mail::default().from)
    }

    /// Returns the client of the mail server, if there is one.
    ///
    /// # Errors
    /// When the password cannot be opened, or the sender is invalid.
    pub fn mailer(&self, stored: Option<MailServer>, sender: EmailSender) -> Result<Option<Arc<Mailer>>> {
        let stored = stored.filter(|_| self.configured_mailer.is_none());
        if stored.is_none() && self.configured_mailer.is_none() {
            return Ok(None);
        }
        let mailer = self.mailer.get((stored, sender), |(stored, sender)| {
            let mut config = match stored {
                Some(server) => self.stored_mailer(server)?,
                None => self.configured_mailer.clone().context("no mail server")?,
            };
            if let (None, Some(address)) = (self.configured_sender(), &sender.address) {
                config.from.clone_from(address);
            }
            config.from_name = sender.name.clone();
            config.reply_to = sender.reply_to.clone();
            Mailer::new(&config).context("mail")
        });
        mailer.map(Some)
    }

    fn stored_mailer(&self, server: &MailServer) -> Result<MailerConfig> {
        let security = match server.security {
            MailSecurity::Starttls => Security::StartTls,
            MailSecurity::Tls => Security::Tls,
            MailSecurity::None => Security::Plain,
        };
        let mut config = configured::server_at(&self.config.mail, server.host.clone(), server.port, security);
        config.user.clone_from(&server.user);
        let password = server.sealed_password.as_ref().map(|sealed| self.open(&server.login(), sealed));
        config.password = password.transpose()?;
        // Staff choose this host, so it must not lead into the node's own network.
        config.guard = Some(Arc::new(GuardedClient::new(self.config.outbound.clone())));
        Ok(config)
    }

    fn open(&self, place: &str, sealed: &[u8]) -> Result<SecretString> {
        Ok(SecretString::from(str::from_utf8(&self.seal.open(place, sealed)?)?))
    }
}
