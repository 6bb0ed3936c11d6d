//! Providers and apps. A provider gets new secrets only for the same account: another one would get the shop's money or
//! its emails.

use shop::oauth::App;
use shop::providers::{Connection, MailServer, StripeConnection};

use super::{Revocable, decide};

/// What was removed stays removed.
impl<T: Revocable> Revocable for Option<T> {
    fn keep_revocations(&mut self, later: &Self) {
        match (self.as_mut(), later) {
            (Some(restored), Some(later)) => restored.keep_revocations(later),
            _ => *self = None,
        }
    }
}

impl Revocable for StripeConnection {
    fn keep_revocations(&mut self, later: &Self) {
        let Self { account, sealed_key: _, sealed_webhook_secret: _, publishable_key: _ } = later;
        if self.account.is_same(account) {
            self.clone_from(later);
        }
    }
}

impl Revocable for MailServer {
    fn keep_revocations(&mut self, Self { host, port, security, user, sealed_password }: &Self) {
        if (host, port, security, user) == (&self.host, &self.port, &self.security, &self.user) {
            self.sealed_password.clone_from(sealed_password);
        }
    }
}

/// An account that the shop has left is no longer offered, but stays for the work that was unfinished at the restored moment.
impl Revocable for Connection {
    fn keep_revocations(&mut self, later: &Self) {
        decide! {
            let Self { is_offered, sees_personal_data, sealed } = later;
            discard: name, adapter, account, title, settings, payments, shipping, advice, failures, revision, updated_at
        }
        self.sees_personal_data &= sees_personal_data;
        self.is_offered &= *is_offered && self.is_same_account(later);
        if self.is_same_account(later) {
            self.sealed.clone_from(sealed);
        }
    }
}

impl Revocable for App {
    fn keep_revocations(&mut self, later: &Self) {
        let Self { redirect_uris, post_logout_redirect_uris, is_public, is_own, requires_pkce, audience: _ } =
            later;
        self.redirect_uris.retain(|uri| redirect_uris.contains(uri));
        self.post_logout_redirect_uris.retain(|uri| post_logout_redirect_uris.contains(uri));
        self.is_public &= is_public;
        self.is_own &= is_own;
        self.requires_pkce |= requires_pkce;
    }
}
