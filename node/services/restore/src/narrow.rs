//! Reduces a later command to what it took away. One that replaces a record is subject to that record's [rule](crate::rules).

use shop::catalog::{self, PutField};
use shop::pricing::promotion::{Promotion, Promotions};
use shop::pricing::{Command as Pricing, DeleteCodes, DeletePromotion, PutPromotion};
use shop::providers::{self, Connection, SetConnection, SetMailServer, SetStripe};
use shop::settings::{self, UpdateSettings};
use shop::staff::{self, Command as Staff};
use shop::storefront::{self, Storefront, UpdateStorefront};
use shop::user::{self, Command as User, Scopes};
use shop::webhook::{self, Command as Webhook};
use shop::{Command, Private, broker, oauth, order};
use storage::{Fault, Read, View};

use super::contacts::of_contact;
use super::rules::Revocable;

/// Returns the command to submit in this state; `None` if it takes nothing away. `age_millis` have passed since the first time.
pub fn narrow(command: Command, age_millis: u64, state: &View<'_>) -> Result<Option<Command>, Fault> {
    Ok(match command {
        // The restore follows the pages of an erasure by itself.
        Command::User(User::EraseCustomer(erase)) if erase.orders_after.is_some() => None,
        // The sweep of the restored shop decides again, by its own orders and periods.
        Command::Order(order::Command::AnonymizeOrders(_)) => None,
        Command::User(User::UpdateCustomer(update)) => {
            state.get::<user::Customers>(&update.id)?.and_then(|customer| of_customer(update, customer))
        }
        Command::Order(order::Command::CorrectContact(correct)) => {
            state.get::<order::Orders>(&correct.order)?.and_then(|order| of_contact(correct, &order))
        }
        Command::Broker(broker::Command::UpdateSettings(update)) => {
            let kept = settings::settings(state)?.narrowed(&update.settings);
            kept.map(|settings| UpdateSettings { if_revision: None, settings }.into())
        }
        Command::Catalog(catalog::Command::PutField(put)) => {
            let Some(now) = state.get::<catalog::Fields>(&put.definition.key)? else { return Ok(None) };
            let kept = now.definition.narrowed(&put.definition);
            kept.map(|definition| PutField { replaces: Some(now.revision), definition }.into())
        }
        Command::Pricing(
            Pricing::DeletePromotion(DeletePromotion { name }) | Pricing::DeleteCodes(DeleteCodes { name }),
        ) => state.get::<Promotions>(&name)?.and_then(pause),
        Command::Staff(command) => of_staff(command, state)?,
        Command::Grant(oauth::Command::SetApp(oauth::SetApp { client, app })) => {
            let kept = state.get::<oauth::Apps>(&client)?.and_then(|now| now.narrowed(&app));
            kept.map(|app| oauth::SetApp { client, app }.into())
        }
        Command::Webhook(Webhook::RotateWebhookSecret(rotate)) => {
            let webhook::RotateWebhookSecret { id, sealed_secret, overlap_millis } = rotate;
            // A second rotation to the same secret would end the overlap of the first.
            let is_done =
                state.get::<webhook::Endpoints>(&id)?.is_some_and(|now| now.sealed_secret == sealed_secret);
            let overlap_millis = overlap_millis.saturating_sub(age_millis);
            (!is_done).then(|| webhook::RotateWebhookSecret { id, sealed_secret, overlap_millis }.into())
        }
        Command::Webhook(Webhook::UpdateWebhook(update)) => {
            state.get::<webhook::Endpoints>(&update.id)?.and_then(|endpoint| of_endpoint(update, &endpoint))
        }
        Command::Broker(broker::Command::SetConnection(SetConnection { connection: later, .. })) => {
            providers::connection(state, later.name.as_str())?.and_then(|now| of_connection(&now, &later))
        }
        Command::Broker(broker::Command::RemoveConnection(remove)) => {
            providers::connection(state, remove.name.as_str())?
                .and_then(|now| of_connection(&now, &Connection { is_offered: false, ..now.clone() }))
        }
        Command::Broker(broker::Command::SetStripe(SetStripe { connection, is_overridden, .. })) => {
            let now = providers::stripe(state)?;
            let kept = now.connection.narrowed(&connection);
            kept.map(|connection| SetStripe { if_revision: now.revision, connection, is_overridden }.into())
        }
        Command::Broker(broker::Command::SetMailServer(set)) => {
            let now = providers::mail_server(state)?;
            let kept = now.server.narrowed(&set.server);
            kept.map(|server| SetMailServer { if_revision: now.revision, server }.into())
        }
        Command::Meta(shop::meta::Command::SetMetaToken(set)) => {
            shop::meta::account(state)?.sealed_token.is_some().then(|| set.into())
        }
        Command::Storefront(storefront::Command::UpdateStorefront(update)) => {
            let later =
                Storefront { settings: *update.settings, password: update.password, ..Storefront::default() };
            storefront::storefront(state)?.narrowed(&later).map(put_storefront)
        }
        Command::Storefront(storefront::Command::SetServices(set)) => {
            let (list, removed): (Vec<_>, Vec<_>) =
                storefront::services(state)?.list.into_iter().partition(|service| set.list.contains(service));
            (!removed.is_empty()).then(|| storefront::SetServices { if_revision: None, list }.into())
        }
        command => Some(command),
    })
}

fn of_connection(now: &Connection, later: &Connection) -> Option<Command> {
    Some(SetConnection { if_revision: None, connection: Box::new(now.narrowed(later)?) }.into())
}

pub fn put_storefront(Storefront { settings, password, .. }: Storefront) -> Command {
    UpdateStorefront { if_revision: None, settings: Box::new(settings), password }.into()
}

/// Removes from a command what was reversed by the `end` of its timeline. Returns false if that is all of it.
pub fn still_holds(command: &mut Command, then: &View<'_>, end: &View<'_>) -> Result<bool, Fault> {
    Ok(match command {
        Command::Staff(Staff::SetStanding(set)) => {
            staff::member(end, set.id)?.is_none_or(|last| last.disabled_at.is_some())
        }
        Command::Staff(Staff::AssignRole(assign)) => {
            let both = staff::member(then, assign.id)?.zip(staff::member(end, assign.id)?);
            both.is_none_or(|(first, last)| first.role != last.role)
        }
        Command::Staff(Staff::PutRole(put)) => {
            put.scopes = staff::scopes_of(end, &put.name)?.unwrap_or(put.scopes);
            true
        }
        Command::Staff(Staff::SetRefundLimit(limit)) => {
            limit.minor == staff::settings(end)?.refund_limit_minor
        }
        Command::Webhook(Webhook::UpdateWebhook(update)) => {
            if let Some(last) = end.get::<webhook::Endpoints>(&update.id)? {
                update.url = update.url.take().and(Some(last.url));
                update.events = update.events.take().and(Some(last.events));
                update.is_enabled = update.is_enabled.and(Some(last.is_enabled));
            }
            true
        }
        Command::Storefront(storefront::Command::UpdateStorefront(update)) => {
            *update.settings = storefront::storefront(end)?.settings;
            true
        }
        Command::Broker(broker::Command::UpdateSettings(update)) => {
            update.settings = settings::settings(end)?;
            true
        }
        Command::Catalog(catalog::Command::PutField(put)) => {
            if let Some(last) = catalog::field(end, &put.definition.key)? {
                put.definition = last;
            }
            true
        }
        Command::Catalog(catalog::Command::DeleteImage(delete)) => {
            for hash in std::mem::take(&mut delete.hashes) {
                if end.contains::<catalog::DeletedImages>(&hash)? {
                    delete.hashes.push(hash);
                }
            }
            !delete.hashes.is_empty()
        }
        Command::Storefront(storefront::Command::SetServices(set)) => {
            set.list = storefront::services(end)?.list;
            true
        }
        Command::Pricing(Pricing::DeletePromotion(delete)) => !end.contains::<Promotions>(&delete.name)?,
        _ => true,
    })
}

fn of_customer(update: user::UpdateCustomer, customer: user::Customer) -> Option<Command> {
    let personal = Private(customer.personal?.0.narrowed(update.personal.reveal())?);
    Some(user::UpdateCustomer { if_revision: customer.revision, personal, ..update }.into())
}

pub fn pause(promotion: Promotion) -> Option<Command> {
    (!promotion.paused).then(|| PutPromotion { promotion: Promotion { paused: true, ..promotion } }.into())
}

fn of_staff(command: Staff, state: &View<'_>) -> Result<Option<Command>, Fault> {
    Ok(match command {
        Staff::SetStanding(standing) if !standing.is_disabled => None,
        // The link may have been used, so the new invitation gets a hash whose secret nobody knows.
        Staff::ResetMember(reset) => Some(
            staff::ResetMember { mail: None, secret_sha256: reset.secret_sha256.map(|byte| !byte), ..reset }
                .into(),
        ),
        Staff::SetRefundLimit(limit) => {
            (limit.minor < staff::settings(state)?.refund_limit_minor).then(|| limit.into())
        }
        Staff::PutRole(put) => match staff::scopes_of(state, &put.name)? {
            Some(now) if put.scopes.covers(now) => None,
            Some(now) => Some(staff::PutRole { scopes: put.scopes.intersection(now), ..put }.into()),
            // Nobody has it, but a member may be moved down to it next.
            None => Some(put.into()),
        },
        Staff::AssignRole(assign) => {
            let Some(member) = staff::member(state, assign.id)? else { return Ok(None) };
            let scopes = |role| staff::scopes_of(state, role).map(Option::<Scopes>::unwrap_or_default);
            match (scopes(&member.role)?, scopes(&assign.role)?) {
                (old, new) if new.covers(old) => None,
                (old, new) if old.covers(new) => Some(assign.into()),
                // Each role has a right that the other lacks, so an owner has to decide.
                _ => Some(staff::SetStanding { by: Scopes::EVERY, id: assign.id, is_disabled: true }.into()),
            }
        }
        command => Some(command.into()),
    })
}

/// An endpoint that has moved is disabled: the old URL must get no more events, and nobody has vouched for the new one. So is
/// one whose events were replaced by others.
fn of_endpoint(update: webhook::UpdateWebhook, endpoint: &webhook::Endpoint) -> Option<Command> {
    let has_moved = update.url.is_some_and(|url| url != endpoint.url);
    let events = update.events.filter(|events| !endpoint.events.iter().all(|old| covers(events, old)));
    let has_others = events.iter().flatten().any(|new| !covers(&endpoint.events, new));
    let is_enabled = (has_moved || has_others || update.is_enabled == Some(false)).then_some(false);
    let events = events.filter(|_| !has_others);
    let header = update.header.filter(|_| !has_moved);
    (is_enabled.is_some() || events.is_some() || header.is_some()).then(|| {
        webhook::UpdateWebhook {
            id: update.id,
            if_revision: None,
            url: None,
            events,
            description: None,
            is_enabled,
            header,
        }
        .into()
    })
}

/// Returns whether one of the patterns chooses every event that `other` does.
fn covers(patterns: &[String], other: &str) -> bool {
    patterns.iter().any(|pattern| {
        pattern == other || pattern.strip_suffix('*').is_some_and(|start| other.starts_with(start))
    })
}

#[cfg(test)]
pub(super) mod tests;
