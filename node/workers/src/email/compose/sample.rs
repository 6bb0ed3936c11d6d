//! Composes an email about an invented order, for previews and test emails.

use shop::Money;
use shop::withdrawal::Declaration;
use shopnode_api_types::email_settings::{EmailPreview, SampleEmail};
use shopnode_theme::{Themes, format};
use storage::{Fault, View};

use super::page::{Block, Item, Page, Row, Tracking};
use super::words::Words;
use super::{Common, parts, withdrawal};

const NUMBER: u64 = 1001;
const CUSTOMER: &str = "Ada Lovelace";
/// Noon of 31 January 2030.
const DECLARED_AT: u64 = 1_896_091_200_000;

/// Returns the email, or `None` if its template fails. Links and images start with `base`.
pub fn sample(
    view: &View<'_>,
    themes: &Themes,
    base: &str,
    wanted: &SampleEmail,
) -> Result<Option<EmailPreview>, Fault> {
    let mut common = Common::read(view, themes)?;
    let frame = common.frame(view, wanted.language.as_deref(), base)?;
    let Common { theme, settings, email_settings, .. } = &common;
    let event = wanted.kind.as_deref().unwrap_or("confirmed");
    let words = Words { theme, frame: &frame, number: NUMBER };
    let total = Money::new(2_500, settings.currency);
    let amount = frame.texts.money(total);
    let card = words.say("to_card", &[]);
    let day = frame.texts.date("2030-01-31");
    let at = shop::Timestamp::from_millis(DECLARED_AT);
    let zone = settings.time_zone.as_deref();
    let deadline = format::deadline(at, zone, &frame.texts);
    let values = [
        ("amount", &*amount),
        ("to", &card),
        ("email", "ada@example.com"),
        ("deadline", &deadline),
        ("day", &day),
        ("time", "12:00"),
        ("return", "1001-R1"),
    ];
    let say = |name: &str| words.say(name, &values);
    let row = |label: &str, value: &str| Row { label: say(label), value: value.to_owned() };
    let (kind, lead, list) = outline(event);
    let is_priced = list == "list_items" && !matches!(event, "pre_order_moved" | "download_released");
    let item = Item {
        fields: Vec::new(),
        title: frame.texts.get("sample", "product").to_owned(),
        options: String::new(),
        sku: "EXAMPLE-1".to_owned(),
        image: None,
        quantity: 2,
        total: is_priced.then_some(total),
    };
    let button = match event {
        "new_order" | "new_withdrawal" | "new_return" => "open_console",
        "payment_link" => "pay_now",
        "payment_failed" => "pay_balance",
        _ => "view_order",
    };
    let mut page = Page {
        kind,
        logo: parts::logo(&frame, Some(base)),
        button: Some(row(button, &format!("{base}/"))),
        tracking: (list == "list_shipped").then(|| Tracking {
            carrier: "DHL".to_owned(),
            number: "0034043416".to_owned(),
            url: None,
        }),
        lists: Vec::from_iter((!list.is_empty()).then(|| Block { heading: say(list), lines: vec![item] })),
        totals: if is_priced { vec![row("subtotal", &amount), row("total", &amount)] } else { Vec::new() },
        ..words.begin(event, total, say(lead))
    };
    if let Some(own) = wanted.text.as_ref().or_else(|| words.own(email_settings, event)) {
        words.add_own(&mut page, own, CUSTOMER);
    }
    page.paragraphs.extend((event == "confirmed").then(|| say("charged")));
    page.paragraphs.extend((event == "return_approved").then(|| say("return_send")));
    page.paragraphs
        .extend((event == "pre_order_moved").then(|| words.say("pre_order_date", &[("date", &day)])));
    if kind.contains("withdrawal") {
        let time = format::moment(at, zone, &frame.texts);
        let name = CUSTOMER.to_owned();
        let email = "ada@example.com".to_owned();
        let contract = NUMBER.to_string();
        let declared = Declaration { name, email, contract, ..Declaration::default() };
        page.paragraphs[0] = words.say(lead, &[("time", &time)]);
        page.place = Some(withdrawal::declaration(&words, &declared, &[], &time));
        page.button.take_if(|_| event != "new_withdrawal");
        page.lists.clear();
    }
    let render = |template| theme.render(template, &frame, &page).ok();
    let parts = render("emails/order.txt").zip(render("emails/order.html"));
    let Page { subject, heading, paragraphs, .. } = page;
    Ok(parts.map(|(text, html)| EmailPreview { subject, heading, paragraphs, text, html }))
}

/// Returns the kind of an email's notification, and the names of its first sentence and of its list.
fn outline(event: &str) -> (&'static str, &'static str, &'static str) {
    match event {
        "under_way" => ("payment_under_way", "under_way", "list_items"),
        "payment_link" => ("payment_link", "payment_link", "list_items"),
        "payment_failed" => ("payment_failed", "payment_failed", "list_items"),
        "expired" => ("order_expired", "expired", "list_canceled"),
        "payment_received" => ("payment_received", "paid", ""),
        "pre_order_moved" => ("pre_order_moved", "pre_order_moved", "list_items"),
        "download_released" => ("download_released", "download_released", "list_items"),
        "reminder" => ("payment_reminder", "reminder", "list_items"),
        "shipped" => ("order_shipped", "shipped_all", "list_shipped"),
        "partly_shipped" => ("order_shipped", "shipped_part", "list_shipped"),
        "ready" => ("order_shipped", "ready_all", "list_ready"),
        "partly_ready" => ("order_shipped", "ready_part", "list_ready"),
        "fulfilled" => ("order_shipped", "fulfilled_all", "list_fulfilled"),
        "partly_fulfilled" => ("order_shipped", "fulfilled_part", "list_fulfilled"),
        "refunded" => ("order_refunded", "refunded", "list_refunded"),
        "to_refund" => ("order_refunded", "will_refund", "list_refunded"),
        "canceled" => ("order_canceled", "canceled", "list_canceled"),
        "partly_canceled" => ("order_partly_canceled", "partly_canceled", "list_canceled"),
        "invoice" => ("invoice", "invoice", ""),
        "credit_note" => ("credit_note", "credit_note", ""),
        "new_order" => ("new_order", "notice_customer", "list_items"),
        "return_requested" => ("return_requested", "return_requested", "list_returned"),
        "return_approved" => ("return_approved", "return_approved", "list_returned"),
        "return_received" => ("return_received", "return_received", "list_received"),
        "return_closed" => ("return_closed", "return_closed", "list_received"),
        "return_rejected" => ("return_rejected", "return_rejected", "list_returned"),
        "return_canceled" => ("return_canceled", "return_canceled", "list_returned"),
        "new_return" => ("new_return", "new_return", "list_returned"),
        "withdrawal_received" => ("withdrawal_received", "withdrawal_received", "declaration"),
        "new_withdrawal" => ("new_withdrawal", "new_withdrawal", "declaration"),
        _ => ("order_confirmed", "received", "list_items"),
    }
}
