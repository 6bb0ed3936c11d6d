//! Creates the clients of the external services from the configuration.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::Url;
use secrecy::SecretString;
use shopnode_base::config::{
    Config, Mail as MailSettings, MailOAuth, SecretFile, SignIn, Sms as SmsSettings, SmtpTls, VIES_URL,
};

use crate::email::{MailerConfig, OAuthConfig, Security};
use crate::openid::{OpenId, OpenIdConfig};
use crate::payment::PaymentProvider;
use crate::sms::{Sender, Twilio, TwilioConfig};
use crate::stripe::webhook::{SigningSecrets, WebhookSecrets};
use crate::stripe::{Stripe, StripeConfig};
use crate::tax::TaxServices;
use crate::vies::Vies;

/// The standard port for mail submission with STARTTLS (RFC 6409), and the one with TLS from the first byte (RFC 8314).
const SUBMISSION: u16 = 587;
const SUBMISSIONS: u16 = 465;
/// How long ago members of staff may have signed in at the company's provider: 15 minutes. A sign-in here counts as recent, and the
/// provider would let everybody pass who finds an open browser.
const STAFF_MAX_AGE_S: u64 = 15 * 60;

/// Returns the sandbox, if it is enabled.
///
/// # Errors
/// When its key cannot be read or its URL is invalid. The text names the key.
pub fn sandbox(config: &Config) -> Result<Option<Arc<dyn PaymentProvider>>> {
    let sandbox = &config.payments.sandbox;
    let (true, Some(base_url), Some(key_file)) = (sandbox.enabled, &sandbox.base_url, &sandbox.key_file)
    else {
        return Ok(None);
    };
    let key = secret(key_file).context("payments.sandbox.key_file")?;
    Ok(Some(Arc::new(Stripe::new(account(config, "sandbox", base_url, key)).context("payments.sandbox")?)))
}

/// Returns a client of Stripe with these keys. A publishable key in the configuration wins.
///
/// # Errors
/// When the URL is invalid.
pub fn stripe(config: &Config, key: SecretString, publishable_key: Option<String>) -> Result<Stripe> {
    let settings = &config.payments.stripe;
    let base_url = settings.base_url.as_ref().context("payments.stripe.base_url is not set")?;
    let publishable_key = settings.publishable_key.clone().or(publishable_key);
    Stripe::new(StripeConfig { publishable_key, ..account(config, "stripe", base_url, key) })
        .context("payments.stripe")
}

fn account(config: &Config, name: &str, base_url: &Url, key: SecretString) -> StripeConfig {
    let mut account = StripeConfig::new(name, base_url.as_str(), key);
    account.total_timeout = Duration::from_millis(config.payments.timeout_ms);
    // After a payment is confirmed at the bank, the shopper's browser returns to the shop's public address. Without
    // one, the provider's own library confirms the payment. A repeated call must have the same bytes under the same
    // key, whichever node sends it. This node's own address must therefore not be part of it.
    account.return_url = config.http.public_url.as_ref().map(ToString::to_string);
    account
}

/// Returns VIES, if it is configured, and the limits of calls about tax.
///
/// # Errors
/// When the URL is invalid.
pub fn tax(config: &Config) -> Result<TaxServices> {
    let is_default = config.tax.vies_url.as_ref().is_some_and(|url| url.as_str() == VIES_URL);
    let vies = match config.tax.vies_url.clone().map(Vies::new).transpose() {
        // A machine without CA certificates must still start, because nobody has asked for VIES there.
        Err(error) if is_default => {
            tracing::warn!(%error, "VAT IDs are not checked: install the package ca-certificates");
            None
        }
        vies => vies.context("tax.vies_url")?,
    };
    Ok(TaxServices::new(vies, Duration::from_millis(config.tax.timeout_ms)))
}

/// Returns the signing secrets of the providers' webhooks.
///
/// # Errors
/// When a secret cannot be read. The text names the key.
pub fn webhooks(config: &Config) -> Result<WebhookSecrets> {
    let read = |name: &str, file: Option<&SecretFile>| {
        let current = file.map(secret).transpose();
        let current = current.with_context(|| format!("payments.{name}.webhook_secret_file"))?;
        anyhow::Ok(current.map(|current| SigningSecrets { current, previous: None }))
    };
    let stripe = &config.payments.stripe;
    let sandbox = &config.payments.sandbox;
    let sandbox_file = sandbox.webhook_secret_file.as_ref().filter(|_| sandbox.enabled);
    Ok(WebhookSecrets {
        stripe: read("stripe", stripe.webhook_secret_file.as_ref())?,
        sandbox: read("sandbox", sandbox_file)?,
    })
}

/// Returns the outside provider with whose accounts customers sign in, if one is configured.
///
/// # Errors
/// When the secret cannot be read. The text names the key.
pub fn open_id(config: &Config) -> Result<Option<OpenId>> {
    provider("sign_in", &config.sign_in, config.http.public_base() + "/login/provider/back", None)
}

/// Returns the company's provider, with whose accounts members of staff sign in, if one is configured.
///
/// # Errors
/// As [`open_id`].
pub fn staff_open_id(config: &Config) -> Result<Option<OpenId>> {
    let settings = config.staff_sign_in.provider();
    let back = config.http.console_base() + "/console/login/provider/back";
    provider("staff_sign_in", &settings, back, Some(STAFF_MAX_AGE_S))
}

/// Returns the provider of a section. It sends people back to the page at `back`.
fn provider(
    section: &'static str,
    settings: &SignIn,
    back: String,
    max_age_s: Option<u64>,
) -> Result<Option<OpenId>> {
    let (Some(issuer), Some(file)) = (&settings.issuer, &settings.client_secret_file) else {
        return Ok(None);
    };
    let provider = OpenIdConfig {
        issuer: issuer.clone(),
        name: settings.name.clone().unwrap_or_default(),
        client_id: settings.client_id.clone().unwrap_or_default(),
        client_secret: secret(file).with_context(|| format!("{section}.client_secret_file"))?,
        redirect_uri: back,
        max_age_s,
    };
    OpenId::new(provider).map(Some).context(section)
}

/// Returns the mail server, if one is configured.
///
/// # Errors
/// When a secret cannot be read.
pub fn mail_server(settings: &MailSettings) -> Result<Option<MailerConfig>> {
    let Some(url) = &settings.smtp_url else { return Ok(None) };
    let host = host(url);
    let (security, usual_port) = match settings.smtp_tls {
        SmtpTls::None => (Security::Plain, 25),
        SmtpTls::Starttls => (Security::StartTls, SUBMISSION),
        SmtpTls::Tls => (Security::Tls, SUBMISSIONS),
    };
    let mut mailer = server_at(settings, host, url.port().unwrap_or(usual_port), security);
    mailer.user.clone_from(&settings.smtp_user);
    mailer.password =
        settings.smtp_password_file.as_ref().map(secret).transpose().context("mail.smtp_password_file")?;
    mailer.oauth = mail_oauth(&settings.oauth)?;
    Ok(Some(mailer))
}

/// Returns a mail server with the settings that apply to any.
pub(crate) fn server_at(
    settings: &MailSettings,
    host: String,
    port: u16,
    security: Security,
) -> MailerConfig {
    let mut mailer = MailerConfig::new(host, port, security, settings.from.as_str());
    mailer.total_timeout = Duration::from_millis(settings.timeout_ms);
    mailer.hello_name.clone_from(&settings.hello_name);
    mailer
}

fn mail_oauth(settings: &MailOAuth) -> Result<Option<OAuthConfig>> {
    let (Some(token_url), Some(client_id), Some(secret_file)) =
        (&settings.token_url, &settings.client_id, &settings.client_secret_file)
    else {
        return Ok(None);
    };
    let refresh_token = settings.refresh_token_file.as_ref().map(secret).transpose();
    Ok(Some(OAuthConfig {
        token_url: token_url.clone(),
        client_id: client_id.clone(),
        client_secret: secret(secret_file).context("mail.oauth.client_secret_file")?,
        refresh_token: refresh_token.context("mail.oauth.refresh_token_file")?,
        scope: settings.scope.clone(),
    }))
}

/// Returns the host in the form for name lookups. For the scheme `smtp`, the URL standard leaves non-ASCII names
/// escaped and IPv6 addresses in brackets.
fn host(url: &Url) -> String {
    let written = url.host_str().unwrap_or_default();
    let known = Url::parse(&format!("https://{written}")).ok();
    let host = known.as_ref().and_then(Url::host_str).unwrap_or(written);
    host.trim_matches(['[', ']']).to_owned()
}

/// Returns the client of the SMS provider, if an account is configured.
///
/// # Errors
/// When the token cannot be read or the URL is invalid.
pub fn sms(settings: &SmsSettings) -> Result<Option<Arc<Twilio>>> {
    let (Some(account), Some(token_file), Some(base_url)) =
        (&settings.account, &settings.token_file, &settings.base_url)
    else {
        return Ok(None);
    };
    let sender = match (&settings.from, &settings.messaging_service) {
        (Some(number), _) => Sender::From(number.clone()),
        (None, Some(service)) => Sender::MessagingService(service.clone()),
        (None, None) => return Ok(None),
    };
    let twilio = Twilio::new(TwilioConfig {
        base_url: base_url.clone(),
        account: account.clone(),
        token: secret(token_file).context("sms.token_file")?,
        sender,
        total_timeout: Duration::from_millis(settings.timeout_ms),
    });
    Ok(Some(Arc::new(twilio.context("sms")?)))
}

pub(crate) fn secret(file: &SecretFile) -> Result<SecretString> {
    Ok(SecretString::from(file.read_line()?.as_str()))
}

#[cfg(test)]
mod tests {
    use reqwest::Url;

    use super::host;

    #[test]
    fn the_host_of_a_mail_server_is_one_that_can_be_looked_up() {
        let check = |url: &str, expect: &str| assert_eq!(host(&Url::parse(url).unwrap()), expect, "{url}");
        check("smtp://mail.example.com:25", "mail.example.com");
        check("smtp://mail.müller.example", "mail.xn--mller-kva.example");
        check("smtp://[::1]:2525", "::1");
        check("smtp://127.0.0.1:25", "127.0.0.1");
        check("smtp://mail_catcher:25", "mail_catcher");
    }
}
