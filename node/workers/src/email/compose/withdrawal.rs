//! The emails about a withdrawal. They need no order. Anybody can name any recipient, so an acknowledgement repeats what
//! was typed only to a trusted address.

use shop::Money;
use shop::calendar::Calendar;
use shop::email::{Kind, Notification};
use shop::ids::WithdrawalId;
use shop::order::Orders;
use shop::withdrawal::{Declaration, queries, refund_by};
use shopnode_api_types::settings::local_time;
use shopnode_api_types::withdrawal::number_in;
use shopnode_theme::format;
use storage::{Read, View};

use super::links::without_links;
use super::page::{Block, Page, Row};
use super::words::Words;
use super::{Common, Composed, Draft, Site, batch_of, parts};
use crate::context::trace_of_order;

pub(super) fn draft(
    view: &View<'_>,
    seq: u64,
    notification: &Notification,
    id: WithdrawalId,
    site: &Site<'_>,
    common: &mut Common,
) -> Composed<Draft> {
    let Some((declared, found)) =
        queries::get(view, id)?.and_then(|found| Some((found.declaration.clone()?.0, found)))
    else {
        return Ok(Err("the withdrawal's personal data was erased"));
    };
    let kind = notification.kind;
    let (to, language) = match kind {
        Kind::NewWithdrawal(_, key) => match common.merchant(key) {
            Some(address) => (address, None),
            None => return Ok(Err("the recipient was removed from `order_emails`")),
        },
        _ => (declared.email.clone(), declared.language.as_deref()),
    };
    let frame = common.frame(view, language, site.base.unwrap_or_default())?;
    let Common { theme, settings, email_settings, .. } = &*common;
    let order = found.matched().map(|order| view.get::<Orders>(&order)).transpose()?.flatten();
    let is_quoted = matches!(kind, Kind::NewWithdrawal(..))
        || found.has_trusted_address
        || order.as_ref().is_some_and(|order| order.is_paid_by(&declared.email));
    let declared = if is_quoted { declared } else { Declaration::default() };
    let words = Words { theme, frame: &frame, number: number_in(&declared.contract).unwrap_or(0) };
    let event = kind.as_str();
    let zone = settings.time_zone.as_deref();
    let time = format::moment(id.created_at(), zone, &frame.texts);
    let mut page = words.begin(event, Money::new(0, settings.currency), words.say(event, &[("time", &time)]));
    if let Some(own) = words.own(email_settings, event) {
        words.add_own(&mut page, own, &without_links(&declared.name));
    }
    if let Kind::NewWithdrawal(..) = kind {
        let state = match found.matched() {
            None => "notice_unmatched",
            Some(_) if !found.is_accepted => "notice_review",
            Some(_) if found.keeps.is_empty() => "notice_returning",
            Some(_) => "notice_cancel",
        };
        let last = refund_by(&Calendar::read(view)?, id.created_at());
        let day = frame.texts.date(&local_time(last, zone));
        page.paragraphs.extend([words.say(state, &[]), words.say("notice_refund_by", &[("day", &day)])]);
        let link = |base| format!("{base}/console/withdrawals/{id}");
        page.button =
            site.console.map(|base| Row { label: words.say("open_console", &[]), value: link(base) });
    } else {
        page.paragraphs.push(words.say("withdrawal_next", &[]));
        page.paragraphs.extend((!is_quoted).then(|| words.say("withdrawal_not_quoted", &[])));
    }
    // Only somebody with a right to the order can have chosen its lines.
    let chosen = declared.lines.iter().filter_map(|(position, units)| {
        let line = order.as_ref()?.lines.get(usize::from(*position))?;
        Some(format!("{units} x {} {}", line.title, line.options).trim().to_owned())
    });
    page.place = is_quoted.then(|| declaration(&words, &declared, &Vec::from_iter(chosen), &time));
    let page = Page { kind: event, logo: parts::logo(&frame, site.base), ..page };
    let trace = trace_of_order(view, notification.order)?;
    let index = batch_of(view, seq)?.map(|(_, batch)| batch.index);
    Ok(Ok(Draft { to, theme: theme.clone(), frame, page, documents: Vec::new(), trace, index }))
}

/// Returns the content of a declaration, with its date and time (Directive 2011/83/EU, Article 11a(4)).
pub(super) fn declaration(
    words: &Words<'_>,
    declared: &Declaration,
    lines: &[String],
    time: &str,
) -> Block<String> {
    let items = declared
        .items
        .as_deref()
        .map(without_links)
        .or_else(|| (!lines.is_empty()).then(|| lines.join(", ")));
    let name = without_links(&declared.name);
    let contract = without_links(&declared.contract);
    let values = [
        ("name", name.as_str()),
        ("contract", &contract),
        ("items", items.as_deref().unwrap_or_default()),
        ("email", &declared.email),
        ("time", time),
    ];
    let extent = if items.is_some() { "declared_part" } else { "declared_whole" };
    let texts = [extent, "declared_contract", "declared_name", "declared_email", "declared_at"];
    Block { heading: words.say("declaration", &[]), lines: texts.map(|text| words.say(text, &values)).into() }
}
