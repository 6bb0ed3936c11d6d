//! Composes the email of one notification, from the live theme's templates and texts.
//!
//! What happened comes from the events of the command that caused it. What is paid and due comes from the order as
//! it is now, so that a delayed email asks for no money that has arrived since.

mod kinds;
mod money;
mod page;
mod parts;
mod sample;
#[cfg(test)]
mod tests;
mod words;

use shop::Money;
use shop::broker::queries;
use shop::email::{EmailSettings, Kind, Notification, email_settings, recipient_key};
use shop::event::Event;
use shop::ids::{OrderId, RefundId};
use shop::order::{Deliveries, Order, Orders, Personal, Status};
use shop::settings::{Settings, settings};
use shop::storefront::{StorefrontSettings, storefront};
use shopnode_base::language::Language;
use shopnode_integrations::email::templates::{Rendered, harmless};
use shopnode_integrations::email::{Mail, message_id};
use shopnode_theme::{Frame, Locale, Theme, Themes, format};
use storage::{Fault, Read, View};

use self::page::Page;
pub use self::sample::sample;
use self::words::Words;

/// What an email needs besides the state.
pub struct Site<'a> {
    pub themes: &'a Themes,
    /// The part of `Message-ID` after the `@`.
    pub domain: &'a str,
    /// The shop's public address. Without it, an email has no links and no images.
    pub base: Option<&'a str>,
    /// The token that opens the order's page. `None`: the node does not serve that page.
    pub token: Option<&'a str>,
}

/// An email, or why there is none to send.
type Composed<T> = Result<Result<T, &'static str>, Fault>;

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
    settings: Settings,
    email_settings: EmailSettings,
    /// The events of the command that caused the email; none once the feed has trimmed them.
    events: Vec<Event>,
    at: shop::Timestamp,
}

/// An email before its templates are rendered.
struct Draft {
    to: String,
    frame: Frame,
    page: Page,
}

pub fn mail(view: &View<'_>, seq: u64, notification: &Notification, site: &Site<'_>) -> Composed<Mail> {
    let theme = site.themes.live(view)?;
    Ok(draft(view, seq, notification, site, &theme)?.and_then(|Draft { to, frame, page }| {
        let render = |template| {
            theme.render(template, &frame, &page).map_err(|error| {
                tracing::error!(%error, "an email's template failed");
                "the email's template failed"
            })
        };
        let (text, html) = (render("emails/order.txt")?, render("emails/order.html")?);
        Ok(Mail {
            to,
            message_id: message_id(&format!("{}.{seq}", notification.order), site.domain),
            date_s: notification.created_at.millis() / 1_000,
            content: Rendered { subject: page.subject, text, html },
        })
    }))
}

/// Composes an email for staff to read. It has no links, because the customer's link can pay and cancel the order.
///
/// # Errors
/// When the state cannot be read.
pub fn for_staff(view: &View<'_>, seq: u64, notification: &Notification, themes: &Themes) -> Composed<Mail> {
    mail(view, seq, notification, &Site { themes, domain: "", base: None, token: None })
}

fn draft(
    view: &View<'_>,
    seq: u64,
    notification: &Notification,
    site: &Site<'_>,
    theme: &Theme,
) -> Composed<Draft> {
    const ERASED: &str = "the order's personal data was erased";
    let Some(order) = view.get::<Orders>(&notification.order)? else { return Ok(Err(ERASED)) };
    let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) else {
        return Ok(Err(ERASED));
    };
    let (settings, storefront) = (settings(view)?, storefront(view)?.settings);
    let (to, language) = match notification.kind {
        Kind::NewOrder(key) => {
            match storefront.order_emails.iter().find(|address| recipient_key(address) == key) {
                Some(address) => (address.clone(), None),
                None => return Ok(Err("the recipient was removed from `order_emails`")),
            }
        }
        _ => (personal.email.clone(), personal.details.language.as_deref()),
    };
    let frame = frame(view, &settings, storefront, language, site.base.unwrap_or_default())?;
    let seq = match queries::event_at(view, seq)?.map(|cause| cause.event) {
        Some(Event::Order(shop::order::Event::EmailResent(resent))) => resent.original_seq.unwrap_or(seq),
        _ => seq,
    };
    let batch = queries::batches_after(view, seq.saturating_sub(1))?.next().transpose()?;
    let facts = Facts {
        view,
        site,
        theme,
        frame: &frame,
        id: notification.order,
        order: &order,
        personal,
        deliveries: Deliveries::of(view, &order)?,
        settings,
        email_settings: email_settings(view)?.settings,
        events: batch.filter(|(first, _)| *first <= seq).map(|(_, batch)| batch.events).unwrap_or_default(),
        at: notification.created_at,
    };
    let has_ended = matches!(order.status, Status::Canceled | Status::Expired);
    let page = match notification.kind {
        Kind::Confirmed => Some(facts.confirmed()?),
        Kind::Shipped(ordinal) => facts.fulfilled(ordinal)?,
        Kind::Refunded(ordinal) => facts.refunded(RefundId::of(facts.id, ordinal))?,
        Kind::Canceled => Some(facts.canceled()?),
        Kind::PartlyCanceled => Some(facts.partly_canceled()?),
        Kind::Edited(ordinal) => facts.edited(ordinal)?,
        Kind::PaymentReminder if order.awaits_prepayment() => Some(facts.reminder()?),
        Kind::PaymentUnderWay if !has_ended => Some(facts.under_way()?),
        Kind::PaymentReminder | Kind::PaymentUnderWay => None,
        Kind::PaymentLink => facts.payment_link()?,
        Kind::NewOrder(_) => Some(facts.new_order()?),
    };
    let Some(page) = page else { return Ok(Err("the email no longer applies to the order")) };
    Ok(Ok(Draft { to, frame, page: Page { kind: notification.kind.as_str(), ..page } }))
}

/// Reads the frame in the language with this tag, or else in the shop's default language.
fn frame(
    view: &View<'_>,
    settings: &Settings,
    mut storefront: StorefrontSettings,
    tag: Option<&str>,
    base: &str,
) -> Result<Frame, Fault> {
    let primary = tag.and_then(|tag| tag.split('-').next()).unwrap_or_default();
    let language = Language::ALL.into_iter().find(|language| language.tag().eq_ignore_ascii_case(primary));
    // An order from the API may have a language that the storefront lacks. Its email links to the default language.
    let missing = language.filter(|language| !storefront.languages.iter().any(|tag| tag == language.tag()));
    if let Some(language) = missing {
        storefront.languages = vec![language.tag().to_owned()];
    }
    let mut frame = Frame::read(view, settings, &storefront, Locale { language, currency: None }, base)?;
    let details = [&mut frame.email, &mut frame.phone, &mut frame.vat_id].into_iter().flatten();
    for text in details.chain(&mut frame.address).chain([&mut frame.name]) {
        *text = harmless(text);
    }
    Ok(frame)
}

impl Facts<'_> {
    /// Begins the email with the theme's texts for `event`, and the merchant's own.
    fn begin(&self, event: &str, amount: i64, lead: String) -> Page {
        let link = self.site.base.zip(self.site.token).filter(|_| self.frame.has_storefront);
        let url = link.map(|(base, token)| format!("{base}{}", self.frame.order_path(self.id, token)));
        let words = self.words();
        let mut page = Page {
            logo: parts::logo(self.frame, self.site.base),
            button: url.map(|url| self.row("view_order", url)),
            ..words.begin(event, Money::new(amount, self.order.currency), lead)
        };
        if let Some(own) = words.own(&self.email_settings, event) {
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

    fn money(&self, minor: i64) -> String {
        format::money(Money::new(minor, self.order.currency), self.frame.language)
    }
}
