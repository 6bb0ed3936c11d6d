//! Composes the email of one notification, from the live theme's templates and texts.
//!
//! What happened comes from the events of the command that caused it. What is paid and due comes from the order as
//! it is now, so that a delayed email asks for no money that has arrived since.

mod common;
mod downloads;
mod kinds;
mod late_payments;
mod letterhead;
mod links;
mod money;
pub mod notice;
mod page;
mod parts;
mod pre_orders;
mod returns;
mod sample;
#[cfg(test)]
mod tests;
mod withdrawal;
mod withheld;
mod words;

use std::sync::Arc;

use shop::Money;
use shop::broker::queries;
use shop::calendar::Calendar;
use shop::command::Trace;
use shop::email::{EmailSettings, Kind, Notification};
use shop::event::{Batch, Event};
use shop::ids::{OrderId, RefundId};
use shop::order::{Deliveries, Order, Orders, Personal, Status};
use shop::settings::Settings;
use shopnode_auth::GuestTokens;
use shopnode_documents::Document;
use shopnode_integrations::email::templates::Rendered;
use shopnode_integrations::email::{Mail, message_id};
use shopnode_theme::{Frame, Theme, Themes, format};
use storage::{Fault, Read, View};

pub use self::common::Common;
pub use self::letterhead::{Highlights, Letterhead, with_letterhead};
use self::page::Page;
pub use self::sample::sample;
use self::words::Words;
use crate::context::trace_of;

/// What an email needs besides the state.
pub struct Site<'a> {
    pub themes: &'a Themes,
    /// The part of `Message-ID` after the `@`.
    pub domain: &'a str,
    /// The shop's public address. Without it, an email has no links and no images.
    pub base: Option<&'a str>,
    /// The same for links to the console.
    pub console: Option<&'a str>,
    /// Makes the token that opens the order's page, from its link generation. `None`: the node does not serve that page.
    pub token: Option<&'a dyn Fn(u32) -> String>,
    /// Signs the links to files, which also work with a merchant's own storefront.
    pub downloads: Option<&'a GuestTokens>,
    /// Whether files are listed although `downloads` cannot sign their links.
    pub lists_unsigned_files: bool,
}

/// What staff read in place of a buyer's token.
const HIDDEN: &str = "…";

/// Where the links of emails lead.
pub struct Links<'a> {
    pub base: &'a str,
    pub console: &'a str,
    pub has_order_pages: bool,
}

/// An email, or why there is none to send.
pub type Composed<T> = Result<Result<T, &'static str>, Fault>;

/// What an email may tell.
struct Facts<'a> {
    view: &'a View<'a>,
    site: &'a Site<'a>,
    theme: &'a Theme,
    frame: &'a Frame,
    id: OrderId,
    order: &'a Order,
    personal: &'a Personal,
    deliveries: Deliveries,
    settings: &'a Settings,
    email_settings: &'a EmailSettings,
    /// The events of the command that caused the email; none once the feed has trimmed them.
    events: Vec<Event>,
    /// The time of those events.
    caused_at: Option<shop::Timestamp>,
    at: shop::Timestamp,
}

/// An email before its templates are rendered, which needs no view.
pub struct Draft {
    to: String,
    theme: Arc<Theme>,
    frame: Arc<Frame>,
    page: Page,
    /// The invoices and credit notes to attach.
    pub documents: Vec<Document>,
    /// The order's trace.
    pub trace: Option<Trace>,
    /// The log entry that caused the email.
    pub index: Option<u64>,
}

impl Draft {
    /// Returns the email without its attachments.
    pub fn render(self, seq: u64, notification: &Notification, domain: &str) -> Result<Mail, &'static str> {
        let Draft { to, theme, frame, mut page, .. } = self;
        let render = |template, page: &Page| {
            theme.render(template, &frame, page).map_err(|error| {
                tracing::error!(%error, "an email's template failed");
                "the email's template failed"
            })
        };
        let both = |page: &Page| {
            Ok::<_, &'static str>((render("emails/order.txt", page)?, render("emails/order.html", page)?))
        };
        let (mut text, mut html) = both(&page)?;
        // A theme's older templates do not show `downloads`, and the buyer has paid for them.
        let token = page.downloads.first().and_then(|link| link.value.rsplit('/').nth(1));
        if token.is_some_and(|token| !text.contains(token) || !html.contains(token)) {
            page.paragraphs
                .extend(page.downloads.drain(..).map(|link| format!("{}: {}", link.label, link.value)));
            (text, html) = both(&page)?;
        }
        Ok(Mail {
            to,
            message_id: message_id(&format!("{}.{seq}", notification.order), domain),
            date_s: notification.created_at.millis() / 1_000,
            content: Rendered { subject: page.subject, text, html },
            attachments: Vec::new(),
            headers: Default::default(),
        })
    }
}

pub fn mail(view: &View<'_>, seq: u64, notification: &Notification, site: &Site<'_>) -> Composed<Mail> {
    let drafted = draft(view, seq, notification, site, &mut Common::read(view, site.themes)?)?;
    Ok(drafted.and_then(|draft| draft.render(seq, notification, site.domain)))
}

/// Composes an email for staff to read. Its links have no tokens, because the customer's link can pay and cancel the order.
///
/// # Errors
/// When the state cannot be read.
pub fn for_staff(
    view: &View<'_>,
    seq: u64,
    notification: &Notification,
    themes: &Themes,
    links: Option<&Links<'_>>,
) -> Composed<Mail> {
    let hidden: &dyn Fn(u32) -> String = &|_| HIDDEN.to_owned();
    let site = Site {
        themes,
        domain: "",
        base: links.map(|links| links.base),
        console: links.map(|links| links.console),
        token: links.is_some_and(|links| links.has_order_pages).then_some(hidden),
        downloads: None,
        lists_unsigned_files: true,
    };
    mail(view, seq, notification, &site)
}

pub fn draft(
    view: &View<'_>,
    seq: u64,
    notification: &Notification,
    site: &Site<'_>,
    common: &mut Common,
) -> Composed<Draft> {
    if let Kind::WithdrawalReceived(id) | Kind::NewWithdrawal(id, _) = notification.kind {
        return withdrawal::draft(view, seq, notification, id, site, common);
    }
    const ERASED: &str = "the order's personal data was erased";
    let Some(order) = view.get::<Orders>(&notification.order)? else { return Ok(Err(ERASED)) };
    let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) else {
        return Ok(Err(ERASED));
    };
    let (to, language) = match notification.kind {
        Kind::NewOrder(key) | Kind::NewReturn(_, key) => match common.merchant(key) {
            Some(address) => (address, None),
            None => return Ok(Err("the recipient was removed from `order_emails`")),
        },
        _ => (personal.email.clone(), personal.details.language.as_deref()),
    };
    let frame = common.frame(view, language, site.base.unwrap_or_default())?;
    let legal =
        if notification.kind == Kind::Confirmed { common.legal_texts(view, &frame)? } else { Vec::new() };
    let mut original_seq = seq;
    let mut batch = batch_of(view, seq)?;
    let index = batch.as_ref().map(|(_, batch)| batch.index);
    let cause = batch.as_ref().and_then(|(first, batch)| batch.events.get((seq - first) as usize));
    if let Some(Event::Order(shop::order::Event::EmailResent(resent))) = cause {
        original_seq = resent.original_seq.unwrap_or(seq);
        batch = batch_of(view, original_seq)?;
    }
    let documents = super::documents::attached(view, original_seq, batch.as_ref(), notification)?;
    let unlinked = (!order.is_paid_with_money()).then(|| links::fields_without_links(personal));
    let facts = Facts {
        view,
        site,
        theme: &common.theme,
        frame: &frame,
        id: notification.order,
        order: &order,
        personal: unlinked.as_ref().unwrap_or(personal),
        deliveries: Deliveries::of(view, &order)?,
        settings: &common.settings,
        email_settings: &common.email_settings,
        caused_at: batch.as_ref().map(|(_, batch)| batch.at),
        events: batch.map(|(_, batch)| batch.events).unwrap_or_default(),
        at: notification.created_at,
    };
    let has_ended = matches!(order.status, Status::Canceled | Status::Expired);
    let page = match notification.kind {
        Kind::Confirmed => Some(facts.confirmed(legal)?),
        Kind::Shipped(ordinal) => facts.fulfilled(ordinal)?,
        Kind::Refunded(ordinal) => facts.refunded(RefundId::of(facts.id, ordinal))?,
        Kind::Canceled => Some(facts.canceled()?),
        Kind::PartlyCanceled => Some(facts.partly_canceled()?),
        Kind::Edited(ordinal) => facts.edited(ordinal)?,
        Kind::Adjusted => facts.adjusted()?,
        Kind::PaymentReminder
            if order.awaits_prepayment() || order.payment_due_at(&Calendar::read(view)?).is_some() =>
        {
            Some(facts.reminder()?)
        }
        Kind::PaymentUnderWay if !has_ended => Some(facts.payment_pending()?),
        Kind::PaymentReminder | Kind::PaymentUnderWay => None,
        Kind::PaymentFailed(_) => facts.payment_failed()?,
        Kind::Expired => facts.expired()?,
        Kind::PaymentReceived(ordinal) => facts.payment_received(ordinal)?,
        Kind::PreOrderMoved(product) => facts.pre_order_moved(product)?,
        Kind::DownloadReleased(product) => facts.download_released(product)?,
        Kind::PaymentLink => facts.payment_link()?,
        Kind::Return(ordinal, status) => facts.returned(ordinal, status)?,
        Kind::NewReturn(ordinal, _) => facts.new_return(ordinal)?,
        Kind::WithdrawalReceived(_) | Kind::NewWithdrawal(..) => None,
        Kind::NewOrder(_) => Some(facts.new_order()?),
        Kind::Invoice(_) | Kind::CreditNote(_) => None,
    };
    let Some(page) = facts.with_documents(page, &documents) else {
        return Ok(Err("the email no longer applies to the order"));
    };
    let mut page = Page { kind: notification.kind.as_str(), ..page };
    facts.add_downloads(&mut page, notification.kind)?;
    Ok(Ok(Draft {
        to,
        theme: common.theme.clone(),
        frame,
        page,
        documents,
        trace: trace_of(view, &order)?,
        index,
    }))
}

/// Returns the batch with this event and the number of its first event; `None` once the feed has trimmed it.
fn batch_of(view: &View<'_>, seq: u64) -> Result<Option<(u64, Batch)>, Fault> {
    let next = queries::batches_after(view, seq.saturating_sub(1))?.next().transpose()?;
    Ok(next.filter(|(first, _)| *first <= seq))
}

impl Facts<'_> {
    /// Begins the email with the theme's texts for `event`, and the merchant's own.
    fn begin(&self, event: &str, amount: i64, lead: String) -> Page {
        let link = self.site.base.zip(self.site.token).filter(|_| self.frame.has_storefront);
        let url = link.map(|(base, token)| {
            format!("{base}{}", self.frame.order_path(self.id, &token(self.order.link_generation)))
        });
        let words = self.words();
        let mut page = Page {
            logo: parts::logo(self.frame, self.site.base),
            button: url.map(|url| self.row("view_order", url)),
            ..words.begin(event, Money::new(amount, self.order.currency), lead)
        };
        if let Some(own) = words.own(self.email_settings, event) {
            let address = self.personal.billing_address.as_ref().or(self.personal.shipping_address.as_ref());
            words.add_own(&mut page, own, address.map_or("", |address| &address.name));
        }
        page
    }

    fn words(&self) -> Words<'_> {
        Words { theme: self.theme, frame: self.frame, number: self.order.number }
    }

    fn say(&self, name: &str, values: &[(&str, &str)]) -> String {
        self.words().say(name, values)
    }

    /// Says a text with a `{deadline}`. Themes may still have `{day}, {time} UTC` instead, so those two stay in UTC.
    fn say_deadline(&self, name: &str, at: shop::Timestamp) -> String {
        let utc = at.to_string();
        let texts = &self.frame.texts;
        let deadline = format::deadline(at, self.settings.time_zone.as_deref(), texts);
        let day = texts.date(&utc);
        let time = utc.get(11..16).unwrap_or_default();
        let amount = self.money(self.order.due());
        self.say(name, &[("deadline", &deadline), ("day", &day), ("time", time), ("amount", &amount)])
    }

    fn money(&self, minor: i64) -> String {
        self.frame.texts.money(Money::new(minor, self.order.currency))
    }
}
