//! Reduces a later command to what it took away. What it granted may be the very mistake that the restore undoes.

use shop::pricing::promotion::{Promotion, Promotions};
use shop::pricing::{Command as Pricing, DeleteCodes, DeletePromotion, PutPromotion};
use shop::providers::{self, Connection, MailServer, SetConnection, SetMailServer, SetStripe};
use shop::staff::{self, Command as Staff};
use shop::storefront::{self, Access, Storefront, UpdateStorefront};
use shop::user::{self, Command as User, Scopes};
use shop::webhook::{self, Command as Webhook};
use shop::{Command, broker, oauth};
use storage::{Fault, Read, View};

/// Returns the command to submit in this state; `None` if it takes nothing away. `age_millis` have passed since the first time.
pub fn narrow(command: Command, age_millis: u64, state: &View<'_>) -> Result<Option<Command>, Fault> {
    Ok(match command {
        // The restore follows the pages of an erasure by itself.
        Command::User(User::EraseCustomer(erase)) if erase.orders_after.is_some() => None,
        Command::User(User::UpdateCustomer(update)) => {
            state.get::<user::Customers>(&update.id)?.and_then(|customer| of_customer(update, customer))
        }
        Command::Pricing(
            Pricing::DeletePromotion(DeletePromotion { name }) | Pricing::DeleteCodes(DeleteCodes { name }),
        ) => state.get::<Promotions>(&name)?.and_then(pause),
        Command::Staff(command) => of_staff(command, state)?,
        Command::Grant(oauth::Command::SetApp(set)) => {
            state.get::<oauth::Apps>(&set.client)?.and_then(|app| of_app(set, &app))
        }
        Command::Webhook(Webhook::RotateWebhookSecret(rotate)) => {
            // A second rotation to the same secret would end the overlap of the first.
            let is_done = state
                .get::<webhook::Endpoints>(&rotate.id)?
                .is_some_and(|endpoint| endpoint.sealed_secret == rotate.sealed_secret);
            let overlap_millis = rotate.overlap_millis.saturating_sub(age_millis);
            (!is_done).then(|| webhook::RotateWebhookSecret { overlap_millis, ..rotate }.into())
        }
        Command::Webhook(Webhook::UpdateWebhook(update)) => {
            state.get::<webhook::Endpoints>(&update.id)?.and_then(|endpoint| of_endpoint(update, &endpoint))
        }
        Command::Broker(broker::Command::SetConnection(SetConnection { connection: later, .. })) => {
            providers::connection(state, later.name.as_str())?
                .and_then(|now| of_connection(&now, Some(*later)))
        }
        Command::Broker(broker::Command::RemoveConnection(remove)) => {
            providers::connection(state, remove.name.as_str())?.and_then(|now| of_connection(&now, None))
        }
        // Only a removal, or a new secret for the same account: another one would get the shop's money or its emails.
        Command::Broker(broker::Command::SetStripe(set)) => {
            let now = providers::stripe(state)?;
            let is_same = now
                .connection
                .zip(set.connection.as_ref())
                .is_some_and(|(old, new)| old.account.is_same(&new.account));
            (is_same || set.connection.is_none())
                .then(|| SetStripe { if_revision: now.revision, ..set }.into())
        }
        Command::Broker(broker::Command::SetMailServer(set)) => {
            let now = providers::mail_server(state)?;
            let is_same = now.server.zip(set.server.as_ref()).is_some_and(|(old, new)| {
                MailServer { sealed_password: new.sealed_password.clone(), ..old } == *new
            });
            (is_same || set.server.is_none())
                .then(|| SetMailServer { if_revision: now.revision, ..set }.into())
        }
        Command::Meta(shop::meta::Command::SetMetaToken(set)) => {
            shop::meta::account(state)?.sealed_token.is_some().then(|| set.into())
        }
        Command::Storefront(storefront::Command::UpdateStorefront(update)) => {
            of_storefront(&update, storefront::storefront(state)?)
        }
        Command::Storefront(storefront::Command::SetServices(set)) => {
            let (list, removed): (Vec<_>, Vec<_>) =
                storefront::services(state)?.list.into_iter().partition(|service| set.list.contains(service));
            (!removed.is_empty()).then(|| storefront::SetServices { if_revision: None, list }.into())
        }
        command => Some(command),
    })
}

/// Takes new credentials for the same account, and what was switched off. An account that the shop has left is no longer
/// offered, but stays for the work that was unfinished at the restored moment.
fn of_connection(now: &Connection, later: Option<Connection>) -> Option<Command> {
    let mut connection = Box::new(now.clone());
    connection.sees_personal_data &= later.as_ref().is_none_or(|later| later.sees_personal_data);
    match later.filter(|later| now.is_same_account(later)) {
        Some(later) => {
            connection.is_offered &= later.is_offered;
            connection.sealed = later.sealed;
        }
        None => connection.is_offered = false,
    }
    (*connection != *now).then(|| SetConnection { if_revision: None, connection }.into())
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
            if storefront::storefront(end)?.settings.access == Access::Open {
                update.settings.access = Access::Open;
            }
            true
        }
        Command::Storefront(storefront::Command::SetServices(set)) => {
            set.list = storefront::services(end)?.list;
            true
        }
        Command::Pricing(Pricing::DeletePromotion(delete)) => !end.contains::<Promotions>(&delete.name)?,
        _ => true,
    })
}

/// Keeps removals, a withdrawn consent, and a new email address, because the old one could sign in.
fn of_customer(update: user::UpdateCustomer, customer: user::Customer) -> Option<Command> {
    let (before, later) = (customer.personal?, update.personal.reveal());
    let mut personal = before.clone();
    personal.0.email.clone_from(&later.email);
    repeat_removals(&mut personal.0, later);
    let (consent, wanted) = (&mut personal.0.internal.marketing, &later.internal.marketing);
    for (consent, wanted) in [(&mut consent.email, wanted.email), (&mut consent.sms, wanted.sms)] {
        if wanted == Some(false) || *consent == Some(true) {
            *consent = wanted;
        }
    }
    (personal != before)
        .then(|| user::UpdateCustomer { if_revision: customer.revision, personal, ..update }.into())
}

fn repeat_removals(personal: &mut user::Personal, later: &user::Personal) {
    let user::Personal { name, phone, addresses, details, terms, internal, .. } = personal;
    for (text, last) in [
        (name, &later.name),
        (phone, &later.phone),
        (&mut details.company, &later.details.company),
        (&mut details.vat_id, &later.details.vat_id),
        (&mut details.note, &later.details.note),
        (&mut internal.note, &later.internal.note),
    ] {
        if last.as_deref().is_none_or(str::is_empty) && text.is_some() {
            text.clone_from(last);
        }
    }
    // A corrected address looks like a removed one, and the customer must not lose both versions.
    if addresses.iter().any(|address| !later.addresses.contains(address)) {
        addresses.clone_from(&later.addresses);
    }
    if later.terms.group.is_none() {
        terms.group = None;
    }
    terms.tax_exemptions.retain(|old| later.terms.tax_exemptions.iter().any(|new| new.area == old.area));
}

/// A paused promotion gives nothing away if its code has leaked, and is not lost if it was ended by mistake.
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

/// Keeps a replaced password, and one that closed an open storefront.
fn of_storefront(update: &UpdateStorefront, now: Storefront) -> Option<Command> {
    let (mut settings, password) = (Box::new(now.settings), update.password);
    let is_replaced = now.password.zip(password).is_some_and(|(old, new)| old != new);
    let closes = settings.access == Access::Open && update.settings.access == Access::Password;
    if closes {
        settings.access = Access::Password;
    }
    (is_replaced || closes).then(|| UpdateStorefront { if_revision: None, settings, password }.into())
}

fn of_app(set: oauth::SetApp, before: &oauth::App) -> Option<Command> {
    let mut app = before.clone();
    app.redirect_uris.retain(|uri| set.app.redirect_uris.contains(uri));
    app.post_logout_redirect_uris.retain(|uri| set.app.post_logout_redirect_uris.contains(uri));
    app.is_public &= set.app.is_public;
    app.is_own &= set.app.is_own;
    app.requires_pkce |= set.app.requires_pkce;
    (app != *before).then(|| oauth::SetApp { app, ..set }.into())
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
