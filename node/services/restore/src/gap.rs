//! Derives the commands of a stretch whose log is gone from the state after it. They are narrowed like those from a log.

use shop::meta::MetaAccount;
use shop::settings::{UpdateSettings, settings};
use shop::user::Scopes;
use shop::webhook::Endpoint;
use shop::{Command, catalog, oauth, order, passkey, providers, staff, storefront, user, webhook};
use storage::{Fault, Read, Span, View};

use super::access::{Lineage, each_changed, gone};
use super::later::Later;
use super::narrow::put_storefront;
use super::rules::decide;

impl Later {
    /// Adds what [`Later::compare_access`] leaves to the log.
    pub fn compare_across_gap(
        &mut self,
        then: &View<'_>,
        end: &View<'_>,
        lineage: Lineage,
    ) -> Result<(), Fault> {
        each_changed::<order::Orders>(then, end, |id, first, last| {
            self.compare_contact(id, &first, &last, lineage);
            self.compare_progress(id, &first, &last);
        })?;
        if lineage == Lineage::Parallel {
            return Ok(());
        }
        self.compare_staff(then, end)?;
        self.compare_settings(then, end)?;
        self.compare_images(then, end)?;
        self.compare_token_salt(then, end)?;
        if lineage == Lineage::Same {
            self.find_deleted(then, end)?;
        }
        self.compare_signing_keys(then, end)
    }

    fn compare_images(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for record in end.scan::<catalog::DeletedImages>(Span::all()) {
            let (hash, deletion) = record?;
            if deletion != catalog::ImageDeletion::Expired
                && !then.contains::<catalog::DeletedImages>(&hash)?
            {
                self.add(catalog::DeleteImage { hashes: vec![hash] });
            }
        }
        Ok(())
    }

    fn compare_token_salt(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let Some(last) = end.get::<user::TokenSalts>(&())? else { return Ok(()) };
        if then.get::<user::TokenSalts>(&())?.is_none_or(|first| first.renewed_at < last.renewed_at) {
            self.add(user::RenewTokenSalt { salt: last.salt });
        }
        Ok(())
    }

    fn compare_staff(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let by = Scopes::EVERY;
        for record in end.scan::<staff::Roles>(Span::all()) {
            let (name, staff::Role { scopes, updated_at: _ }) = record?;
            self.add(staff::PutRole { by, name, scopes });
        }
        let staff::Settings { refund_limit_minor } = staff::settings(end)?;
        self.add(staff::SetRefundLimit { minor: refund_limit_minor });
        each_changed::<staff::Members>(then, end, |id, first, last| {
            self.add(staff::AssignRole { by, id, role: last.role });
            if last.credentials.is_none() && last.invited_at > first.invited_at {
                // Each invitation needs its own hash, and nobody knows a secret for this one.
                let mut secret_sha256 = [0; 32];
                secret_sha256[..16].copy_from_slice(&id.0);
                self.add(staff::ResetMember { by, id, secret_sha256, mail: None });
            }
        })
    }

    fn compare_settings(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        self.add(UpdateSettings { if_revision: None, settings: settings(end)? });
        self.add(put_storefront(storefront::storefront(end)?));
        for definition in catalog::fields(end)? {
            self.add(catalog::PutField { replaces: None, definition });
        }
        each_changed::<webhook::Endpoints>(then, end, |id, first, last| {
            decide! {
                let Endpoint { url, events, is_enabled, sealed_secret, header } = last;
                discard: description, previous_secret, revision
            }
            self.add(webhook::RotateWebhookSecret { id, sealed_secret, overlap_millis: 0 });
            self.add(webhook::UpdateWebhook {
                id,
                if_revision: None,
                url: Some(url),
                events: Some(events),
                description: None,
                is_enabled: Some(is_enabled),
                header: (first.header != header).then_some(header),
            });
        })?;
        each_changed::<providers::StripeTable>(then, end, |(), _, last| {
            let providers::StripeRecord { connection, updated_at: _, revision: _ } = last;
            self.add(providers::SetStripe { if_revision: 0, connection, is_overridden: false });
        })?;
        each_changed::<providers::ConnectionTable>(then, end, |_, _, last| {
            self.add(providers::SetConnection { if_revision: None, connection: Box::new(last) });
        })?;
        each_changed::<shop::meta::MetaAccountTable>(then, end, |(), first, last| {
            let MetaAccount { sealed_token, revision: _, accepted_at: _, failure: _ } = last;
            if first.sealed_token != sealed_token {
                self.add(shop::meta::SetMetaToken { sealed_token });
            }
        })?;
        each_changed::<providers::MailServerTable>(then, end, |(), _, last| {
            let providers::MailServerRecord { server, updated_at: _, revision: _ } = last;
            self.add(providers::SetMailServer { if_revision: 0, server });
        })?;
        each_changed::<storefront::ServicesTable>(then, end, |(), _, last| {
            let storefront::Services { list, updated_at: _, revision: _ } = last;
            self.add(storefront::SetServices { if_revision: None, list });
        })?;
        each_changed::<oauth::Apps>(then, end, |client, _, app| self.add(oauth::SetApp { client, app }))
    }

    fn find_deleted(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for name in gone::<providers::ConnectionTable>(then, end)?.iter().flat_map(|name| name.parse()) {
            self.add(providers::RemoveConnection { name });
        }
        for name in gone::<staff::Roles>(then, end)? {
            self.add(staff::DeleteRole { by: Scopes::EVERY, name });
        }
        for (owner, id) in gone::<passkey::Passkeys>(then, end)? {
            self.add(passkey::RemovePasskey { owner, id });
        }
        for (member, account) in gone::<staff::StaffAccountsByMember>(then, end)? {
            self.add(staff::UnlinkAccount { member, account });
        }
        for (customer, account) in gone::<user::OutsideAccountsByCustomer>(then, end)? {
            self.add(user::UnlinkAccount { customer, account });
        }
        for (person, client) in gone::<oauth::Consents>(then, end)? {
            self.add(oauth::ForgetApp { person, client });
        }
        let mut keys = gone::<user::SigningKeys>(then, end)?;
        keys.extend(gone::<oauth::IdTokenKeys>(then, end)?);
        // The log before the gap may add a key that was removed within it.
        for (command, _) in &self.repeat {
            let key_id = match command {
                Command::User(user::Command::AddSigningKey(add)) => &add.key_id,
                Command::Grant(oauth::Command::AddIdTokenKey(add)) => &add.key_id,
                _ => continue,
            };
            if !end.contains::<user::SigningKeys>(key_id)? && !end.contains::<oauth::IdTokenKeys>(key_id)? {
                keys.push(key_id.clone());
            }
        }
        for key_id in keys {
            self.add(user::RemoveSigningKey { key_id });
        }
        Ok(())
    }

    /// The successors of retired keys are added, because the shop could otherwise sign nothing.
    fn compare_signing_keys(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for record in end.scan::<user::SigningKeys>(Span::all()) {
            let (key_id, user::SigningKey { public_key, sealed_private_key, retired_at, created_at: _ }) =
                record?;
            if retired_at.is_some() {
                self.add(user::RetireSigningKey { key_id });
            } else if !then.contains::<user::SigningKeys>(&key_id)? {
                self.add(user::AddSigningKey { key_id, public_key, sealed_private_key });
            }
        }
        for record in end.scan::<oauth::IdTokenKeys>(Span::all()) {
            let (
                key_id,
                oauth::IdTokenKey { modulus, exponent, sealed_private_key, retired_at, created_at: _ },
            ) = record?;
            if retired_at.is_some() {
                self.add(oauth::RetireIdTokenKey { key_id });
            } else if !then.contains::<oauth::IdTokenKeys>(&key_id)? {
                self.add(oauth::AddIdTokenKey { key_id, modulus, exponent, sealed_private_key });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use shop::ids::PasskeyId;
    use shop::{Command, Private, passkey, staff, user, webhook};
    use shopnode_base::terms::STORE;

    use super::{Later, Lineage};
    use crate::narrow::narrow;
    use crate::narrow::tests::{ADA, AT, HOOK, State, assign, endpoint, member, put_role, role, rotate};

    fn state(assigned: &str, scopes: &str, secret: u8) -> State {
        let key = user::SigningKey {
            public_key: [secret; 32],
            sealed_private_key: vec![secret],
            created_at: AT,
            retired_at: None,
        };
        State::empty()
            .with::<staff::Members>(ADA, member(assigned))
            .with::<staff::Roles>("packer".into(), role(scopes))
            .with::<webhook::Endpoints>(HOOK, endpoint(secret))
            .with::<user::SigningKeys>(secret.to_string(), key)
    }

    #[test]
    fn links_that_were_ended_stay_ended() {
        let stored = user::StoredSalt { salt: [7; 32], renewed_at: AT };
        let then = State::empty();
        let end = State::empty().with::<user::TokenSalts>((), stored);
        let then = then.0.view().in_scope(STORE);
        let end = end.0.view().in_scope(STORE);
        let renewal = Command::from(user::RenewTokenSalt { salt: [7; 32] });
        for (first, is_repeated) in [(&then, true), (&end, false)] {
            let mut later = Later::default();
            later.compare_across_gap(first, &end, Lineage::Same).unwrap();
            assert_eq!(later.repeat.iter().any(|(command, _)| *command == renewal), is_repeated);
        }
    }

    #[test]
    fn a_later_state_shows_what_was_taken_away() {
        let owner = passkey::Owner::Staff(ADA);
        let id = PasskeyId([3; 16]);
        let lost = passkey::Passkey {
            credential: vec![1],
            party: "example.com".into(),
            public_key: vec![1],
            counter: 0,
            is_backed_up: false,
            transports: Vec::new(),
            name: Private("phone".to_owned()),
            last_used_at: None,
        };
        let then = state("manager", "orders:read stock:read", 1).with::<passkey::Passkeys>((owner, id), lost);
        let end = state("packer", "orders:read catalog:read", 2);
        let then = then.0.view().in_scope(STORE);
        let end = end.0.view().in_scope(STORE);
        let repeated = |lineage| {
            let mut later = Later::default();
            later.compare_across_gap(&then, &end, lineage).unwrap();
            Vec::from_iter(
                later.repeat.into_iter().filter_map(|(command, _)| narrow(command, 0, &then).unwrap()),
            )
        };
        let mut expected: Vec<Command> = vec![
            put_role("packer", "orders:read").into(),
            assign("packer").into(),
            rotate(2, 0).into(),
            passkey::RemovePasskey { owner, id }.into(),
            user::RemoveSigningKey { key_id: "1".into() }.into(),
            user::AddSigningKey { key_id: "2".into(), public_key: [2; 32], sealed_private_key: vec![2] }
                .into(),
        ];
        assert_eq!(repeated(Lineage::Same), expected);
        // Another timeline may never have had what it lacks.
        expected.drain(3..5);
        assert_eq!(repeated(Lineage::Later), expected);
        assert!(repeated(Lineage::Parallel).is_empty());
    }
}
