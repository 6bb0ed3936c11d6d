//! The emails that visitors ask for. They use the built-in templates, because a theme's own expect an order, and would
//! leave out the link that unsubscribes.

use std::sync::Arc;

use serde::Serialize;
use shop::cart::{self, ItemInputs};
use shop::catalog::{IndexedProduct, Skus, Variant, indexed_product};
use shop::ids::{CartId, NoticeId};
use shop::inventory::queries::is_orderable;
use shop::settings::Hidden;
use shop::subscriber::{Content, EmailKey, Notice, Status, queries};
use shop::user::application::Applications;
use shopnode_auth::{LinkAction, SubscriptionLinks};
use shopnode_integrations::email::templates::{Rendered, harmless, one_line};
use shopnode_integrations::email::{Headers, Mail, message_id};
use shopnode_theme::{Frame, Theme, ThemeError, Themes};
use storage::{Fault, Read, View};

use super::page::{Block, Item, Page, Row};
use super::words::Words;
use super::{Common, parts};

/// An email before its templates are rendered, which needs no view.
pub struct Draft {
    to: String,
    reply_to: Option<String>,
    frame: Arc<Frame>,
    page: NoticePage,
}

#[derive(Serialize)]
struct NoticePage {
    #[serde(flatten)]
    page: Page,
    #[serde(skip_serializing_if = "Option::is_none")]
    unsubscribe: Option<Row>,
}

/// Returns `None` if the notice no longer applies. `base` is the shop's public address.
pub fn draft(
    view: &View<'_>,
    id: NoticeId,
    notice: &Notice,
    themes: &Themes,
    base: &str,
    links: &SubscriptionLinks,
    now: shop::Timestamp,
) -> Result<Option<Draft>, Fault> {
    if !queries::still_applies(view, notice, now)? {
        return Ok(None);
    }
    let mut common = Common::read(view, themes)?;
    let kind = notice.content.kind();
    let email = notice.email.reveal();
    let is_for_merchant =
        matches!(notice.content, Content::ContactMessage { .. } | Content::BusinessApplication(_));
    let frame = common.frame(view, (!is_for_merchant).then_some(notice.language.as_str()), base)?;
    let words = Words { theme: &common.theme, frame: &frame, number: 0 };
    let say = |part: &str| words.say(&format!("{kind}_{part}"), &[("email", email)]);
    let button = |value| Some(Row { label: say("button"), value });
    let mut page = Page {
        kind,
        heading: say("heading"),
        paragraphs: vec![say("text")],
        logo: parts::logo(&frame, Some(base)),
        ..Page::default()
    };
    let mut subject = page.heading.clone();
    let mut items = Vec::new();
    match &notice.content {
        Content::Confirmation(consent) => {
            page.button = button(links.url(base, LinkAction::Confirm, &id));
            page.place = Some(Block { heading: say("consent"), lines: vec![one_line(&consent.wording)] });
        }
        Content::BackInStock { .. } if queries::hidden_from(view, email)? == Hidden::Products => {
            return Ok(None);
        }
        Content::CheckoutReminder { .. } if queries::hidden_from(view, email)? != Hidden::Nothing => {
            return Ok(None);
        }
        Content::BackInStock { product, variant } => {
            let Some(product) = indexed_product(view, *product)? else { return Ok(None) };
            let Some(variant) = product.variant_by_id(*variant) else { return Ok(None) };
            let item = item(&frame, &product, variant, 0);
            subject = words.say("back_in_stock_subject", &[("title", &item.title)]);
            page.button =
                button(format!("{base}{}?variant={}", frame.path("products", &product.slug), variant.id));
            let date = shop::catalog::release::pre_order(view, product.details.ships_from, now)?;
            page.paragraphs.extend(date.map(|date| words.pre_order(&item.title, date)));
            items.push(item);
        }
        Content::CheckoutReminder { cart, .. } => {
            items = orderable_items(view, &frame, *cart, now)?;
            if items.is_empty() {
                return Ok(None);
            }
            page.button = button(links.url(&format!("{base}{}", frame.root), LinkAction::RestoreCart, &id));
        }
        Content::BusinessApplication(customer) => {
            let Some(application) = view.get::<Applications>(customer)? else { return Ok(None) };
            let business = application.business.into_inner();
            let stated = [&business.vat_id, &business.phone, &business.message].into_iter().flatten();
            let lines = stated.flat_map(|text| text.lines()).map(one_line).collect();
            page.place = Some(Block { heading: harmless(&business.company), lines });
        }
        Content::BusinessApproved(_) => page.button = button(format!("{base}/account/business")),
        Content::BusinessDeclined(customer) => {
            let reason = view.get::<Applications>(customer)?.and_then(|found| found.decision?.reason);
            page.paragraphs.extend(reason.iter().flat_map(|reason| reason.reveal().lines()).map(one_line));
        }
        Content::ContactMessage { name, message } => {
            let heading = harmless(name.reveal());
            subject = words.say("contact_message_subject", &[("name", &heading)]);
            page.place = Some(Block { heading, lines: message.reveal().lines().map(one_line).collect() });
        }
    }
    page.subject = words.say("subject", &[("shop", &frame.name), ("subject", &subject)]);
    let mut unsubscribe = None;
    if !items.is_empty() {
        page.lists.push(Block { heading: say("items"), lines: items });
        if let Some(button) = &mut page.button {
            button.value += &format!("&utm_source={kind}&utm_medium=email");
        }
        // A subscriber's link outlasts the notice.
        let known =
            queries::subscriber(view, &EmailKey::of(email))?.filter(|(_, it)| it.status() != Status::Pending);
        let id = known.map_or(id.to_string(), |(id, _)| id.to_string());
        let value = links.url(base, LinkAction::Unsubscribe, &id);
        unsubscribe = Some(Row { label: words.say("unsubscribe", &[]), value });
    }
    let to = if is_for_merchant { frame.email.clone().unwrap_or_default() } else { email.clone() };
    let reply_to = is_for_merchant.then(|| email.clone());
    Ok(Some(Draft { to, reply_to, frame, page: NoticePage { page, unsubscribe } }))
}

impl Draft {
    pub fn render(self, id: NoticeId, domain: &str, date_s: u64) -> Result<Mail, ThemeError> {
        let Self { to, reply_to, frame, page } = self;
        let render = |template| Theme::built_in().render(template, &frame, &page);
        let text = render("emails/order.txt")?;
        let html = render("emails/order.html")?;
        Ok(Mail {
            to,
            message_id: message_id(&id.to_string(), domain),
            date_s,
            content: Rendered { subject: page.page.subject, text, html },
            attachments: Vec::new(),
            headers: Headers { reply_to, unsubscribe_url: page.unsubscribe.map(|row| row.value) },
        })
    }
}

/// Leaves out items with a recipient or with fields, as the link does.
fn orderable_items(
    view: &View<'_>,
    frame: &Frame,
    cart: CartId,
    now: shop::Timestamp,
) -> Result<Vec<Item>, Fault> {
    let mut items = Vec::new();
    let inputs = ItemInputs::of(view, cart)?;
    for line in cart::queries::get(view, cart)?.into_iter().flat_map(|cart| cart.items) {
        if !inputs.has(line.id)
            && is_orderable(view, &line.sku, now)?
            && let Some(sku) = view.get::<Skus>(&line.sku)?
            && let Some(product) = indexed_product(view, sku.product)?
            && let Some(variant) = product.variant(&line.sku)
        {
            items.push(item(frame, &product, variant, line.quantity));
        }
    }
    Ok(items)
}

/// The templates show no `quantity` of 0.
fn item(frame: &Frame, product: &IndexedProduct, variant: &Variant, quantity: u32) -> Item {
    let translation = frame.translation(&product.details.translations);
    let translate = |value: &String| {
        translation.and_then(|it| it.texts.get(value).cloned()).unwrap_or_else(|| frame.translate(value))
    };
    let options = variant.options.iter().filter(|_| product.variants.len() > 1).map(translate);
    Item {
        fields: Vec::new(),
        title: harmless(translation.and_then(|it| it.title.as_ref()).unwrap_or(&product.title)),
        options: harmless(&Vec::from_iter(options).join(" / ")),
        sku: harmless(variant.sku.as_str()),
        image: parts::picture(Some(&frame.base), product, &variant.sku),
        quantity,
        total: None,
    }
}
