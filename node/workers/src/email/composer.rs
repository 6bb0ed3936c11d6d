//! Composes the emails of all running jobs on one blocking thread at a time.
//!
//! A thread for each email would cost two hand-overs.

use std::sync::Arc;
use std::time::{Duration, Instant};

use shop::broker::queries::last_seq;
use shop::command::Trace;
use shop::email::{Notification, Notifications, State, was_sent_before_restore};
use shopnode_documents::Error;
use shopnode_integrations::email::Mail as Letter;
use storage::{Read, View};
use tokio::sync::{mpsc, oneshot};

use super::compose::{self, Common, Site};
use crate::Mail;
use crate::context::{WorkerContext, WorkerError};

/// The most requests that wait, and that one hand-over to the thread takes.
const MAX_REQUESTS: usize = 256;
/// How long emails share what was read of the shop.
const SHARED_FOR: Duration = Duration::from_millis(100);

/// A pending notification with its email.
pub struct Prepared {
    pub notification: Notification,
    /// The email, or why there is none to send.
    pub letter: Result<Letter, &'static str>,
    pub trace: Option<Trace>,
    /// The log entry that caused the email.
    pub index: Option<u64>,
    /// The recipient has it already, from before the shop was restored.
    pub was_sent: bool,
}

type Request = (u64, oneshot::Sender<Result<Option<Prepared>, WorkerError>>);

/// Its task ends when it is dropped.
pub struct Composer(mpsc::Sender<Request>);

struct Shared {
    common: Common,
    read_at: Instant,
    /// The last event at that time. A later email must show the settings that were changed before its event.
    last_seq: u64,
}

impl Composer {
    pub fn start(context: &WorkerContext, mail: &Mail) -> Self {
        let (sender, mut requests) = mpsc::channel::<Request>(MAX_REQUESTS);
        let sources = Arc::new((context.clone(), mail.clone()));
        tokio::spawn(async move {
            let mut batch = Vec::new();
            let mut shared = None;
            while requests.recv_many(&mut batch, MAX_REQUESTS).await > 0 {
                let batch = std::mem::take(&mut batch);
                let sources = sources.clone();
                let composing = tokio::task::spawn_blocking(move || {
                    for (seq, reply) in batch {
                        // The job may have been aborted.
                        let _ = reply.send(prepare(&sources.0, &sources.1, &mut shared, seq));
                    }
                    shared
                });
                shared = composing.await.unwrap_or_default();
            }
        });
        Self(sender)
    }

    /// Returns `None` if the notification is no longer pending.
    pub async fn prepare(&self, seq: u64) -> Result<Option<Prepared>, WorkerError> {
        let (reply, prepared) = oneshot::channel();
        self.0.send((seq, reply)).await.map_err(|_| WorkerError::Interrupted)?;
        prepared.await.map_err(|_| WorkerError::Interrupted)?
    }
}

fn prepare(
    context: &WorkerContext,
    mail: &Mail,
    shared: &mut Option<Shared>,
    seq: u64,
) -> Result<Option<Prepared>, WorkerError> {
    let query = |view: &View<'_>| {
        let found = view.get::<Notifications>(&seq)?;
        let Some(notification) = found.filter(|found| matches!(found.state, State::Pending { .. })) else {
            return Ok(None);
        };
        let current = match shared.take() {
            Some(known) if seq <= known.last_seq && known.read_at.elapsed() < SHARED_FOR => known,
            earlier => Shared {
                common: Common::read(view, &mail.themes)?.after(earlier.map(|earlier| earlier.common)),
                read_at: Instant::now(),
                last_seq: last_seq(view)?,
            },
        };
        let order = notification.order;
        let token =
            mail.guests.as_ref().map(|guests| move |generation: u32| guests.for_link(order, generation));
        let site = Site {
            themes: &mail.themes,
            domain: &mail.domain,
            downloads: mail.downloads.as_ref(),
            lists_unsigned_files: false,
            base: mail.is_public.then_some(mail.public_base.as_str()),
            console: mail.is_public.then_some(mail.console_base.as_str()),
            token: token.as_ref().map(|token| token as &dyn Fn(u32) -> String),
        };
        let draft = compose::draft(view, seq, &notification, &site, &mut shared.insert(current).common)?;
        Ok(Some((was_sent_before_restore(view, &notification)?, notification, draft)))
    };
    let Some((was_sent, notification, draft)) = context.read_blocking(query)? else { return Ok(None) };
    let (trace, index) = draft.as_ref().map(|draft| (draft.trace, draft.index)).unwrap_or_default();
    let documents = draft.as_ref().map_or(&[][..], |draft| &draft.documents);
    let attachments = match super::documents::render(documents, &*mail.fonts) {
        // The email stays pending.
        Err(Error::FontUnavailable(..)) => return Err(WorkerError::Interrupted),
        Err(Error::FontLost(_)) => Err("no reachable node has a font of the invoice"),
        rendered => rendered.map_err(|_| "the invoice could not be rendered"),
    };
    let letter = draft.and_then(|draft| {
        Ok(Letter { attachments: attachments?, ..draft.render(seq, &notification, &mail.domain)? })
    });
    Ok(Some(Prepared { notification, letter, trace, index, was_sent }))
}
