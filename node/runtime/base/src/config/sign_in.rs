//! `[sign_in]` and `[staff_sign_in]`: the identity providers that customers and staff sign in with.

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::problems::Problems;
use super::secret_file::SecretFile;
use super::server::check_url;
use super::unset;

/// An account of the shop at an OpenID provider. It is enabled when it has an issuer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SignIn {
    #[serde(with = "unset")]
    pub issuer: Option<Url>,
    /// What the button calls the provider.
    #[serde(with = "unset")]
    pub name: Option<String>,
    #[serde(with = "unset")]
    pub client_id: Option<String>,
    #[serde(with = "unset")]
    pub client_secret_file: Option<SecretFile>,
}

/// The company's account at the OpenID provider of its staff. It is enabled when it has an issuer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StaffSignIn {
    #[serde(with = "unset")]
    pub issuer: Option<Url>,
    /// What the button calls the provider.
    #[serde(with = "unset")]
    pub name: Option<String>,
    #[serde(with = "unset")]
    pub client_id: Option<String>,
    #[serde(with = "unset")]
    pub client_secret_file: Option<SecretFile>,
    /// Whether passwords are off.
    pub only: bool,
}

impl SignIn {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        self.check_as("sign_in", problems);
    }

    /// Checks the settings in a section with this name.
    fn check_as(&self, section: &str, problems: &mut Problems<'_>) {
        let issuer = format!("{section}.issuer");
        check_url(&issuer, self.issuer.as_ref(), problems);
        let needed = [
            ("name", self.name.is_some()),
            ("client_id", self.client_id.is_some()),
            ("client_secret_file", self.client_secret_file.is_some()),
        ];
        for (key, _) in needed.into_iter().filter(|(_, set)| self.issuer.is_some() && !set) {
            problems.value(&format!("{section}.{key}"), format_args!("is required when {issuer} is set"));
        }
    }
}

impl StaffSignIn {
    /// Returns the provider's settings, which are the same as for customers.
    pub fn provider(&self) -> SignIn {
        let Self { issuer, name, client_id, client_secret_file, only: _ } = self.clone();
        SignIn { issuer, name, client_id, client_secret_file }
    }

    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        self.provider().check_as("staff_sign_in", problems);
        if self.only && self.issuer.is_none() {
            problems.value("staff_sign_in.only", "requires staff_sign_in.issuer");
        }
    }
}
