//! Finds what was taken away after the restored point by comparing two states. That covers side effects, such as the sessions
//! that a new password ends, and the most important revocations in a stretch whose log has expired.

use shop::cluster::{ChangeSharedConfig, shared_config};
use shop::oauth::Grant;
use shop::payment::gift_card::{GiftCard, GiftCards};
use shop::payment::{DisableGiftCard, RenewGiftCard};
use shop::pricing::PutPromotion;
use shop::pricing::promotion::Promotions;
use shop::staff::Member;
use shop::user::{self, AccountMails, ApiKey, Client, Customer};
use shop::{Command, Timestamp, oauth, staff, webhook};
use shopnode_base::config::shared::withdrawn;
use storage::{Fault, Read, Span, Table, View};

use super::later::Later;
use super::narrow::pause;
use super::report::Section;
use super::rules::{Revocable, decide};

/// How a later state relates to the restored one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lineage {
    /// It follows on the same timeline, so whatever it lacks was deleted.
    Same,
    /// Its timeline began later, possibly from an earlier moment.
    Later,
    /// Its cluster ran at the same time, so its secrets may be the older ones.
    Parallel,
}

impl Later {
    pub fn compare_access(&mut self, then: &View<'_>, end: &View<'_>, lineage: Lineage) -> Result<(), Fault> {
        self.compare_accounts(then, end)?;
        self.compare_members(then, end, lineage)?;
        self.compare_subscribers(then, end, lineage)?;
        self.compare_promotions(then, end, lineage)?;
        if lineage == Lineage::Same {
            for id in gone::<staff::Members>(then, end)? {
                self.add(staff::RemoveMember { by: user::Scopes::EVERY, id });
            }
            for id in gone::<webhook::Endpoints>(then, end)? {
                self.add(webhook::DeleteWebhook { id });
            }
        }
        if lineage == Lineage::Parallel {
            return Ok(());
        }
        self.compare_config(then, end)?;
        self.account_mails.extend(gone::<AccountMails>(then, end)?);
        self.sign_in_codes.extend(gone::<user::SignInCodes>(then, end)?);
        self.compare_gift_cards(then, end)?;
        self.compare_sessions(then, end)
    }

    pub fn add(&mut self, command: impl Into<Command>) {
        self.repeat.push((command.into(), Timestamp::default()));
    }

    fn compare_config(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let changes = withdrawn(&shared_config(then)?, &shared_config(end)?);
        for (key, _) in changes.iter().filter(|(_, value)| value.is_none()) {
            self.report.add(Section::Config, "removed", key);
        }
        if !changes.is_empty() {
            self.add(ChangeSharedConfig { if_revision: None, changes });
        }
        Ok(())
    }

    fn compare_promotions(&mut self, then: &View<'_>, end: &View<'_>, lineage: Lineage) -> Result<(), Fault> {
        for record in then.scan::<Promotions>(Span::all()) {
            let (name, first) = record?;
            let command = match end.get::<Promotions>(&name)? {
                Some(last) => {
                    first.narrowed(&last).map(|promotion| Command::from(PutPromotion { promotion }))
                }
                None => pause(first).filter(|_| lineage == Lineage::Same),
            };
            if let Some(command) = command {
                self.add(command);
            }
        }
        Ok(())
    }

    fn compare_gift_cards(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for id in gone::<GiftCards>(end, then)? {
            let Some(card) = end.get::<GiftCards>(&id)? else { continue };
            self.report.note(
                Section::GiftCards,
                id,
                format!("issued later, and gone; it had {}", card.balance),
            );
        }
        each_changed::<GiftCards>(then, end, |id, first, last| {
            // `spent.rs` keeps the balance, and what a refund of the purchase has taken.
            decide! {
                let GiftCard { balance: _, purchase: _, code, is_disabled } = last;
                discard: amount, expires_at, orders, is_test_refund, discarded
            }
            // The end decides: a card that was disabled and then renewed works, with its new code.
            if first.code != code {
                let disable = Command::from(DisableGiftCard { id });
                let earlier = self.repeat.iter().take(self.timeline_start);
                self.timeline_start = earlier.filter(|(command, _)| *command != disable).count();
                self.repeat.retain(|(command, _)| *command != disable);
                self.add(RenewGiftCard { id, code, expires_at: None });
            }
            if is_disabled {
                self.add(DisableGiftCard { id });
            }
        })
    }

    fn compare_accounts(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        each_changed::<user::Customers>(then, end, |id, first, last| {
            decide! { let Customer { personal, updated_at } = last; discard: owner, created_at, erased_at, revision }
            match personal {
                None if first.personal.is_some() => {
                    self.add(user::EraseCustomer { id, client: None, orders_after: None })
                }
                Some(personal) if updated_at > first.updated_at => {
                    self.add(user::UpdateCustomer { id, client: None, if_revision: 0, personal })
                }
                _ => {}
            }
        })?;
        // No command changes the scopes or the secret of a client or a key.
        each_changed::<user::Clients>(then, end, |id, first, last| {
            decide! { let Client { revoked_at } = last; discard: name, scopes, secret_hash, keys, created_at, api_version }
            if first.revoked_at.is_none() && revoked_at.is_some() {
                self.add(user::RevokeClient { id });
            }
        })?;
        each_changed::<user::ApiKeys>(then, end, |id, first, last| {
            decide! {
                let ApiKey { revoked_at } = last;
                discard: name, client, secret_sha256, scopes, created_at, expires_at
            }
            if first.revoked_at.is_none() && revoked_at.is_some() {
                self.add(user::RevokeApiKey { id });
            }
        })
    }

    fn compare_members(&mut self, then: &View<'_>, end: &View<'_>, lineage: Lineage) -> Result<(), Fault> {
        each_changed::<staff::Members>(then, end, |id, first, last| {
            // A new role or invitation is repeated from the log, or derived in `gap.rs`.
            decide! {
                let Member { role: _, invited_at: _, disabled_at, credentials, invitation } = last;
                discard: personal, joined_at
            }
            if first.disabled_at.is_none() && disabled_at.is_some() {
                self.add(staff::SetStanding { by: user::Scopes::EVERY, id, is_disabled: true });
            }
            if lineage != Lineage::Parallel {
                self.credentials.extend(first.credentials.and(credentials).map(|new| (id, new)));
                self.invitations.extend((first.invitation != invitation).then_some(id));
            }
        })
    }

    fn compare_sessions(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        for (customer, id) in gone::<user::SessionsByCustomer>(then, end)? {
            self.report.note(Section::Sessions, id, customer);
            self.add(user::EndSessions { customer, which: user::WhichSessions::One(id) });
        }
        for (member, id) in gone::<staff::SessionsByMember>(then, end)? {
            self.report.note(Section::Sessions, id, member);
            self.add(staff::EndSessions { member, which: staff::WhichSessions::One(id) });
        }
        for record in then.scan::<oauth::Grants>(Span::all()) {
            let (id, first) = record?;
            // A refresh token that was replaced must not work again.
            let is_same = |last: Grant| {
                decide! {
                    let Grant { ended_at, number } = last;
                    discard: person, client, scopes, signed_in_at, refreshed_at, expires_at
                }
                ended_at.is_none() && number == first.number
            };
            if first.ended_at.is_none() && !end.get::<oauth::Grants>(&id)?.is_some_and(is_same) {
                self.report.note(Section::Sessions, id, format!("the app {}", first.client));
                self.add(oauth::EndGrant { id, client: first.client });
            }
        }
        Ok(())
    }
}

/// Visits the records that both states have, with different values.
pub fn each_changed<T: Table<Value: PartialEq>>(
    then: &View<'_>,
    end: &View<'_>,
    mut visit: impl FnMut(T::Key, T::Value, T::Value),
) -> Result<(), Fault> {
    for record in then.scan::<T>(Span::all()) {
        let (key, first) = record?;
        if let Some(last) = end.get::<T>(&key)?.filter(|last| *last != first) {
            visit(key, first, last);
        }
    }
    Ok(())
}

/// Returns the keys that `from` has and `to` lacks.
pub fn gone<T: Table>(from: &View<'_>, to: &View<'_>) -> Result<Vec<T::Key>, Fault> {
    let mut found = Vec::new();
    for record in from.scan::<T>(Span::all()) {
        let (key, _) = record?;
        if !to.contains::<T>(&key)? {
            found.push(key);
        }
    }
    Ok(found)
}
