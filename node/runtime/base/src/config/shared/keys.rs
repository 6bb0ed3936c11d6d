//! The keys that the cluster can store. An API key can change them, so none is a path, a command, an address of the
//! machine or a list of allowed networks.

use reqwest::Url;
use shop::cluster::SharedValue;

use crate::config::{Config, SecretFile};

/// The addresses of payment providers are missing on purpose: keys that were entered in the console are sent there.
pub(super) const PLAIN: &[&str] = &[
    "alerts.chat_format",
    "alerts.owners",
    "alerts.pager_format",
    "alerts.urgent_only",
    "backup.continuous",
    "backup.every_hours",
    "backup.keep",
    "backup.keep_days",
    "backup.keep_months",
    "backup.keep_weeks",
    "backup.prove_every_hours",
    "backup.s3.checksums",
    "backup.s3.endpoint",
    "backup.s3.path_style",
    "backup.s3.region",
    "backup.s3.url",
    "backup.upload_every_s",
    "balance.refuse_when_cut_off",
    "http.console_url",
    "http.public_url",
    "http.tls.acme.challenge",
    "http.tls.acme.contact",
    "http.tls.acme.directory_url",
    "http.tls.acme.enabled",
    "http.tls.acme.names",
    "http.tls.hsts_max_age_s",
    "mail.from",
    "mail.oauth.client_id",
    "mail.oauth.scope",
    "mail.oauth.token_url",
    "mail.smtp_tls",
    "mail.smtp_url",
    "mail.smtp_user",
    "mail.timeout_ms",
    "payments.stripe.publishable_key",
    "payments.timeout_ms",
    "sign_in.client_id",
    "sign_in.issuer",
    "sign_in.name",
    "sms.account",
    "sms.base_url",
    "sms.from",
    "sms.messaging_service",
    "sms.timeout_ms",
    "staff_sign_in.client_id",
    "staff_sign_in.issuer",
    "staff_sign_in.name",
    "staff_sign_in.only",
    "storage.private_files_gb",
    "tax.timeout_ms",
    "tax.vies_url",
    "telemetry.keep_ratio",
    "telemetry.notify",
    "telemetry.notify_after_s",
];

type SecretField = fn(&mut Config) -> &mut Option<SecretFile>;

/// For these, the cluster stores the content of the file, sealed.
pub const SECRETS: &[(&str, SecretField)] = &[
    ("alerts.chat_url_file", |config| &mut config.alerts.chat_url_file),
    ("alerts.heartbeat_url_file", |config| &mut config.alerts.heartbeat_url_file),
    ("alerts.pager_url_file", |config| &mut config.alerts.pager_url_file),
    ("backup.passphrase_file", |config| &mut config.backup.passphrase_file),
    ("backup.s3.credentials_file", |config| &mut config.backup.s3.credentials_file),
    ("mail.oauth.client_secret_file", |config| &mut config.mail.oauth.client_secret_file),
    ("mail.oauth.refresh_token_file", |config| &mut config.mail.oauth.refresh_token_file),
    ("mail.smtp_password_file", |config| &mut config.mail.smtp_password_file),
    ("payments.stripe.key_file", |config| &mut config.payments.stripe.key_file),
    ("payments.stripe.webhook_secret_file", |config| &mut config.payments.stripe.webhook_secret_file),
    ("sign_in.client_secret_file", |config| &mut config.sign_in.client_secret_file),
    ("sms.token_file", |config| &mut config.sms.token_file),
    ("staff_sign_in.client_secret_file", |config| &mut config.staff_sign_in.client_secret_file),
];

/// The keys of one account at an outside service. A node takes them either from its file or from the cluster, so that a
/// secret of the one never goes to a server of the other.
pub(super) struct Account {
    /// Keys and sections.
    keys: &'static [&'static str],
    /// The keys that say where secrets and data go.
    pub destinations: &'static [&'static str],
    /// A local key that does the same job.
    alternative: Option<&'static str>,
    /// A secret outside `keys` that protects what is sent.
    passphrase: Option<&'static str>,
}

const fn account(keys: &'static [&'static str], destinations: &'static [&'static str]) -> Account {
    Account { keys, destinations, alternative: None, passphrase: None }
}

pub(super) const ACCOUNTS: &[Account] = &[
    Account {
        alternative: Some("backup.directory"),
        passphrase: Some("backup.passphrase_file"),
        ..account(&["backup.s3"], &["backup.s3.url", "backup.s3.endpoint"])
    },
    Account { alternative: Some("http.tls.certificate_file"), ..account(&["http.tls.acme"], &[]) },
    account(
        &["mail.smtp_url", "mail.smtp_tls", "mail.smtp_user", "mail.smtp_password_file", "mail.oauth"],
        &["mail.smtp_url", "mail.oauth.token_url"],
    ),
    account(&["payments.stripe"], &[]),
    account(&["sign_in"], &["sign_in.issuer"]),
    account(&["sms"], &["sms.base_url"]),
    account(&["staff_sign_in"], &["staff_sign_in.issuer"]),
];

impl Account {
    pub fn has(&self, key: &str) -> bool {
        self.keys.iter().any(|section| is_below(key, section))
    }

    pub fn uses_secret(&self, key: &str) -> bool {
        (self.has(key) && is_secret(key)) || self.passphrase == Some(key)
    }

    fn is_chosen_by(&self, key: &str) -> bool {
        (self.has(key) && is_secret(key)) || self.destinations.contains(&key) || self.alternative == Some(key)
    }
}

pub fn is_shareable(key: &str) -> bool {
    PLAIN.contains(&key) || is_secret(key)
}

pub fn has_shareable(section: &str) -> bool {
    PLAIN.iter().chain(SECRETS.iter().map(|(key, _)| key)).any(|key| is_below(key, section))
}

pub fn is_secret(key: &str) -> bool {
    SECRETS.iter().any(|(secret, _)| *secret == key)
}

/// Returns whether `key` is `section` itself or one of its keys.
pub fn is_below(key: &str, section: &str) -> bool {
    key.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Returns whether a node that sets `local` itself goes without the cluster's value of `shared`.
pub fn is_replaced(shared: &str, local: &str) -> bool {
    shared == local || ACCOUNTS.iter().any(|account| account.has(shared) && account.is_chosen_by(local))
}

/// Returns the value as a URL if nodes connect to it.
pub fn server_url(key: &str, value: Option<&SharedValue>) -> Option<Url> {
    let Some(SharedValue::Text(text)) = value else { return None };
    let is_only_a_name =
        ["http.public_url", "http.console_url", "mail.oauth.scope", "backup.s3.url"].contains(&key);
    Url::parse(text).ok().filter(|url| url.has_host() && !is_only_a_name)
}

/// Binds a sealed value to its key.
pub fn seal_place(key: &str) -> String {
    format!("config {key}")
}
