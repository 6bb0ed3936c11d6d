//! `[payments]`, `[mail]` and `[sms]`: the external services that a shop calls.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::secret_file::SecretFile;
use super::server::{check_url, is_loopback};
use super::unset;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Payments {
    /// The limit of one call to a provider. After that its result is unknown, and the node looks it up.
    pub timeout_ms: u64,
    pub stripe: ProviderAccount,
    pub paypal: PayPal,
    pub sandbox: Sandbox,
}

impl Default for Payments {
    fn default() -> Payments {
        Payments {
            timeout_ms: 20_000,
            stripe: ProviderAccount::default(),
            paypal: PayPal::default(),
            sandbox: Sandbox::default(),
        }
    }
}

/// An account at a card processor. It is enabled when it has a key.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ProviderAccount {
    #[serde(with = "unset")]
    pub base_url: Option<Url>,
    #[serde(with = "unset")]
    pub key_file: Option<SecretFile>,
    #[serde(with = "unset")]
    pub webhook_secret_file: Option<SecretFile>,
    /// The key that identifies the shop to the provider's library in the browser.
    #[serde(with = "unset")]
    pub publishable_key: Option<String>,
}

impl Default for ProviderAccount {
    fn default() -> ProviderAccount {
        ProviderAccount {
            base_url: Url::parse("https://api.stripe.com").ok(),
            key_file: None,
            webhook_secret_file: None,
            publishable_key: None,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PayPal {
    /// Replaces both of PayPal's addresses, the live one and the sandbox's.
    #[serde(with = "unset")]
    pub base_url: Option<Url>,
}

/// The test card processor. It uses the same protocol and never charges a card.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Sandbox {
    pub enabled: bool,
    #[serde(with = "unset")]
    pub base_url: Option<Url>,
    #[serde(with = "unset")]
    pub key_file: Option<SecretFile>,
    #[serde(with = "unset")]
    pub webhook_secret_file: Option<SecretFile>,
}

impl Payments {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("payments.timeout_ms", self.timeout_ms, 100..=120_000);
        check_url("payments.stripe.base_url", self.stripe.base_url.as_ref(), problems);
        check_url("payments.sandbox.base_url", self.sandbox.base_url.as_ref(), problems);
        let key = "payments.paypal.base_url";
        let url = self.paypal.base_url.as_ref();
        check_url(key, url, problems);
        if url.is_some_and(|url| url.scheme() != "https" && !is_loopback(url.authority())) {
            problems.value(key, "must be an https URL, or an address on this machine");
        }
        if self.stripe.key_file.is_some() {
            if self.stripe.base_url.is_none() {
                problems
                    .value("payments.stripe.base_url", "is required when payments.stripe.key_file is set");
            }
            if self.stripe.webhook_secret_file.is_none() {
                let problem = "is required when payments.stripe.key_file is set: webhook signatures cannot be \
                     verified without it";
                problems.value("payments.stripe.webhook_secret_file", problem);
            }
        }
        let is_public = |key: &String| {
            let word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
            key.starts_with("pk_") && key.len() <= 255 && key.bytes().all(word)
        };
        if !self.stripe.publishable_key.as_ref().is_none_or(is_public) {
            // The value is not shown, because it may be the secret key.
            problems.value("payments.stripe.publishable_key", "must be a key that starts with `pk_`");
        }
        if self.sandbox.enabled {
            let sandbox = &self.sandbox;
            let needed = [
                ("payments.sandbox.base_url", sandbox.base_url.is_some()),
                ("payments.sandbox.key_file", sandbox.key_file.is_some()),
                ("payments.sandbox.webhook_secret_file", sandbox.webhook_secret_file.is_some()),
            ];
            for (key, _) in needed.into_iter().filter(|(_, set)| !set) {
                problems.value(key, "must be set when payments.sandbox.enabled is true");
            }
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Mail {
    /// `smtp://HOST:PORT`. While it is unset, the shop sends no mail.
    #[serde(with = "unset")]
    pub smtp_url: Option<Url>,
    pub smtp_tls: SmtpTls,
    #[serde(with = "unset")]
    pub smtp_user: Option<String>,
    #[serde(with = "unset")]
    pub smtp_password_file: Option<SecretFile>,
    /// The limit of one message, from the connection to the server's answer.
    pub timeout_ms: u64,
    /// The sender's address (RFC 5322 `addr-spec`).
    pub from: String,
    /// The name by which the node greets the mail server (RFC 5321, section 4.1.1.1). Unset: the host's full name, or
    /// its address.
    #[serde(with = "unset")]
    pub hello_name: Option<String>,
    pub oauth: MailOAuth,
}

/// The OAuth client with which the shop signs in at the mail server (XOAUTH2). It is enabled when it has a token URL.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MailOAuth {
    #[serde(with = "unset")]
    pub token_url: Option<Url>,
    #[serde(with = "unset")]
    pub client_id: Option<String>,
    #[serde(with = "unset")]
    pub client_secret_file: Option<SecretFile>,
    /// Unset: the client credentials grant.
    #[serde(with = "unset")]
    pub refresh_token_file: Option<SecretFile>,
    #[serde(with = "unset")]
    pub scope: Option<String>,
}

/// The encryption of the connection to the mail server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SmtpTls {
    /// Plain text, for a mail catcher on this machine.
    None,
    /// Plain text at first, then STARTTLS, which must succeed (RFC 3207).
    #[default]
    Starttls,
    /// TLS from the first byte (RFC 8314).
    Tls,
}

impl Default for Mail {
    fn default() -> Mail {
        Mail {
            smtp_url: None,
            smtp_tls: SmtpTls::default(),
            smtp_user: None,
            smtp_password_file: None,
            timeout_ms: 20_000,
            from: "shop@localhost".to_owned(),
            hello_name: None,
            oauth: MailOAuth::default(),
        }
    }
}

impl Mail {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("mail.timeout_ms", self.timeout_ms, 100..=120_000);
        if let Some(url) = &self.smtp_url
            && (url.scheme() != "smtp" || url.host_str().is_none_or(str::is_empty))
        {
            problems.value("mail.smtp_url", format_args!("must be smtp://HOST:PORT, got {url}"));
        }
        if self.oauth != MailOAuth::default() {
            self.check_oauth(problems);
        } else if self.smtp_user.is_some() != self.smtp_password_file.is_some() {
            problems.value(
                "mail.smtp_user",
                "and mail.smtp_password_file must be set together: set both or neither",
            );
        }
        if self.smtp_user.is_some() && self.smtp_tls == SmtpTls::None {
            problems
                .value("mail.smtp_tls", "is `none`, which would send the password or token in plain text");
        }
        let parts = self.from.split_once('@');
        if parts.is_none_or(|(local, domain)| local.is_empty() || domain.is_empty()) {
            problems.value(
                "mail.from",
                format_args!("must be an email address such as shop@example.com, got `{}`", self.from),
            );
        }
        if let Some(name) = &self.hello_name
            && name.contains(|c: char| c.is_control() || c.is_whitespace() || "/@_".contains(c))
        {
            let problem =
                "must be a fully qualified host name, or an IP address in brackets such as [192.0.2.1]";
            problems.value("mail.hello_name", problem);
        }
    }

    fn check_oauth(&self, problems: &mut Problems<'_>) {
        let url = self.oauth.token_url.as_ref();
        check_url("mail.oauth.token_url", url, problems);
        let is_remote = |url: &Url| !is_loopback(&format!("{}:0", url.host_str().unwrap_or_default()));
        if url.is_some_and(|url| url.scheme() == "http" && is_remote(url)) {
            problems.value(
                "mail.oauth.token_url",
                "must start with https://, because the client secret is sent to it",
            );
        }
        let needed = [
            ("mail.smtp_user", self.smtp_user.is_some()),
            ("mail.oauth.token_url", url.is_some()),
            ("mail.oauth.client_id", self.oauth.client_id.is_some()),
            ("mail.oauth.client_secret_file", self.oauth.client_secret_file.is_some()),
        ];
        for (key, _) in needed.into_iter().filter(|(_, set)| !set) {
            problems.value(key, "must be set when [mail.oauth] is used");
        }
        if self.smtp_password_file.is_some() {
            problems.value("mail.smtp_password_file", "must not be set when [mail.oauth] is used");
        }
    }
}

/// An account at an SMS provider with Twilio's Messages API. It is enabled when `account` is set.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Sms {
    #[serde(with = "unset")]
    pub account: Option<String>,
    #[serde(with = "unset")]
    pub token_file: Option<SecretFile>,
    /// The sender: a number of the account, or a name.
    #[serde(with = "unset")]
    pub from: Option<String>,
    /// The id of a messaging service, which chooses the sender's number. It replaces `from`.
    #[serde(with = "unset")]
    pub messaging_service: Option<String>,
    #[serde(with = "unset")]
    pub base_url: Option<Url>,
    /// The limit of one request. After that its result is unknown, and the node looks it up.
    pub timeout_ms: u64,
}

impl Default for Sms {
    fn default() -> Sms {
        Sms {
            account: None,
            token_file: None,
            from: None,
            messaging_service: None,
            base_url: Url::parse("https://api.twilio.com").ok(),
            timeout_ms: 10_000,
        }
    }
}

impl Sms {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        problems.range("sms.timeout_ms", self.timeout_ms, 100..=30_000);
        check_url("sms.base_url", self.base_url.as_ref(), problems);
        if self.account.is_some() != self.token_file.is_some() {
            problems.value("sms.account", "and sms.token_file must be set together: set both or neither");
        }
        let Some(account) = &self.account else { return };
        if account.len() > 64 || !account.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            problems
                .value("sms.account", "must be an account id, such as AC followed by 32 hexadecimal digits");
        }
        if self.from.is_some() == self.messaging_service.is_some() {
            problems.value("sms.from", "or sms.messaging_service must be set, but not both");
        }
        if self.base_url.is_none() {
            problems.value("sms.base_url", "is required when sms.account is set");
        }
    }
}
