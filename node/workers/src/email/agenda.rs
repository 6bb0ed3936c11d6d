//! Finds the work of a pass in one read. Most passes find none, and each read costs two hand-overs between threads.

use shop::Timestamp;
use shop::email::{Item, Notification};
use shop::settings::{SetupStep, settings};
use shop::storefront::{Access, storefront};
use storage::{Fault, Read, Span, View};

use super::account::{self, Waiting};
use super::derive::{self, FailedRefund, NEWS_MILLIS};
use crate::Mail;
use crate::outbox::{BATCHES_PER_READ, Derived};

/// The most emails that one pass gives up.
const MAX_OUTDATED: usize = 100;

/// What follows from new events.
pub type News = (Derived<Item>, Vec<FailedRefund>);

pub struct Agenda {
    pub mail: Option<Mail>,
    pub account_emails: Vec<Waiting>,
    pub news: News,
    pub has_gift_cards: bool,
    pub has_reminders: bool,
    pub has_pre_order_check: bool,
    pub has_due_emails: bool,
    /// The emails that have waited for a mail server until they were no longer news.
    pub outdated: Vec<u64>,
    pub has_waitlist: bool,
    pub notices: Vec<shop::ids::NoticeId>,
}

impl Agenda {
    /// Takes the arguments of [`news`].
    pub fn read(
        view: &View<'_>,
        mail: Option<Mail>,
        seen: u64,
        now: Timestamp,
        version: u32,
    ) -> Result<Self, Fault> {
        let sends = mail.is_some();
        Ok(Self {
            account_emails: if sends { account::waiting(view)? } else { Vec::new() },
            news: news(view, mail.as_ref(), seen, now, version)?,
            has_gift_cards: sends && !shop::order::gift_cards::to_issue(view, 1)?.is_empty(),
            has_reminders: !shop::email::queries::due_reminders(view, now)?.is_empty(),
            has_pre_order_check: shop::email::pre_orders::due_check(view, now)?.is_some(),
            has_due_emails: sends && !shop::outbox::due::<Notification>(view, now, 1)?.is_empty(),
            outdated: if sends { Vec::new() } else { outdated(view, now)? },
            has_waitlist: sends && view.scan::<shop::subscriber::StockWaitlist>(Span::all()).next().is_some(),
            notices: if sends {
                shop::subscriber::queries::due(view, now, super::notices::MAX_IN_PIPELINE)?
            } else {
                Vec::new()
            },
            mail,
        })
    }
}

/// Reads events after `seen`. `mail` must come from the same view, so that no email is dropped whose event follows the
/// setting of a mail server.
pub fn news(
    view: &View<'_>,
    mail: Option<&Mail>,
    seen: u64,
    now: Timestamp,
    version: u32,
) -> Result<News, Fault> {
    if mail.is_some() || awaits_server(view)? {
        derive::after(view, seen, now, version, BATCHES_PER_READ)
    } else {
        derive::only_failed_refunds(view, seen, BATCHES_PER_READ)
    }
}

fn outdated(view: &View<'_>, now: Timestamp) -> Result<Vec<u64>, Fault> {
    let found = shop::outbox::due::<Notification>(view, now.minus_millis(NEWS_MILLIS), MAX_OUTDATED)?;
    Ok(found.into_iter().map(|(seq, _)| seq).collect())
}

/// An open storefront owes its buyers their emails, so they wait for a mail server, unless the merchant has chosen to have none.
fn awaits_server(view: &View<'_>) -> Result<bool, Fault> {
    let is_open = storefront(view)?.settings.access == Access::Open;
    Ok(is_open && !settings(view)?.skipped_setup_steps.contains(&SetupStep::Email))
}
