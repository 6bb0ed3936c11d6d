//! What has happened to an order, for staff: its timeline, its notes and its emails.

use shop::email::Notifications;
use shop::ids::OrderId;
use shop::order::{Order, history, notes, queries};
use shop::user::{ApiKeys, Clients};
use shop::{Actor, Code, Private, staff};
use shopnode_api_types::email::NotificationText;
use shopnode_api_types::order::{NoteView, TimelineStepView};
use shopnode_base::terms::STORE;
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_workers::email::{Links, for_staff};
use storage::{Fault, Read, View};

/// Returns what colleagues call an actor. A member's email address takes the scope `staff:write`, so only its start is shown.
fn name_of(view: &View<'_>, actor: Actor) -> Result<Option<String>, Fault> {
    Ok(match actor {
        Actor::Staff(id) => staff::member(view, id)?.map(|member| {
            let staff::Personal { name, email } = member.personal.into_inner();
            name.unwrap_or_else(|| email.split('@').next().unwrap_or_default().to_owned())
        }),
        Actor::Client(id) => view.get::<Clients>(&id)?.map(|client| client.name),
        Actor::ApiKey(id) => view.get::<ApiKeys>(&id)?.map(|key| key.name),
        Actor::System | Actor::Guest | Actor::Worker | Actor::Provider | Actor::Customer(_) => None,
    })
}

/// Returns an order's timeline, oldest step first.
///
/// # Errors
/// When the state cannot be read.
pub fn timeline(view: &View<'_>, id: OrderId, order: &Order) -> Result<Vec<TimelineStepView>, Fault> {
    let named = |step: &queries::Step| {
        Ok(TimelineStepView { actor_name: name_of(view, step.actor)?, ..TimelineStepView::of(STORE.0, step) })
    };
    history::steps(view, id, order)?.iter().map(named).collect()
}

/// Returns an order's notes, oldest first.
///
/// # Errors
/// When the state cannot be read.
pub fn notes_of(view: &View<'_>, id: OrderId) -> Result<Vec<NoteView>, Fault> {
    let named = |note: notes::Note| name_of(view, note.author).map(|name| NoteView::of(note, name));
    notes::notes(view, id)?.notes.into_iter().map(named).collect()
}

/// Composes an email from its order and the theme as they are now. The shop does not store what it sent.
///
/// # Errors
/// `not_found`, `conflict` if it can no longer be composed, and as [`Call::read`].
pub async fn read_email(call: &Call, seq: u64) -> Result<ReadResult<NotificationText>, Problem> {
    let app = call.app.clone();
    call.read(move |view| {
        let missing = || Problem::new(Code::NotFound, format!("there is no notification {seq}"));
        let notification = view.get::<Notifications>(&seq)?.ok_or_else(missing)?;
        let console = app.http.console_base();
        let links =
            Links { base: &app.public_base, console: &console, has_order_pages: app.storefront.is_none() };
        let is_public = app.http.public_url.is_some() || app.is_trial();
        let mail = for_staff(view, seq, &notification, &app.themes, is_public.then_some(&links))?
            .map_err(|why| Problem::new(Code::Conflict, why))?;
        Ok(NotificationText {
            notification: (seq, &notification).into(),
            to: Private(mail.to),
            subject: mail.content.subject,
            text: Private(mail.content.text),
        })
    })
    .await
}
