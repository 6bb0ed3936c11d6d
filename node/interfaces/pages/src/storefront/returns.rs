//! Returns on an order's page: requesting one, its state, and canceling it.

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::calendar::Calendar;
use shop::ids::{OrderId, ReturnId};
use shop::order::Order;
use shop::returns::{self, Reason, Status, texts};
use shop::{Code, Private};
use shopnode_api_types::returns::{RequestReturnInput, ReturnLineInput, ReturnMessageInput};
use shopnode_app::returns::{cancel_return, request_return};
use shopnode_gateway::{Call, Problem};
use storage::{Fault, View};

use super::content::not_found;
use super::order::{Choice, Link, Opened};
use super::summary::Line;
use super::visit::{Head, Visit};
use crate::form::Form;

#[derive(Serialize)]
struct ReturnPage {
    head: Head,
    number: u64,
    order_url: String,
    /// Makes each filled-in form a request of its own, and a second click none.
    nonce: String,
    /// Empty if nothing can be returned.
    lines: Vec<Choice>,
    /// The names of texts in `[return_reason]`.
    reasons: [Reason; Reason::ALL.len()],
    note: String,
    /// The name of a text in `[returns]`.
    problem: Option<&'static str>,
}

/// A return on its order's page.
#[derive(Serialize)]
pub(super) struct Shown {
    id: ReturnId,
    number: String,
    status: Status,
    is_withdrawal: bool,
    /// The quantity and the name of each line.
    lines: Vec<(u32, String)>,
    /// What staff wrote with this status.
    message: Option<Private<String>>,
    /// How and where to send the items, once the return is approved.
    instructions: Option<String>,
    address: Vec<String>,
    may_cancel: bool,
}

/// Returns the units of each line for which the holder of the order's link can request a return.
pub(super) fn requestable(visit: &Visit, view: &View<'_>, order: &Order) -> Result<Vec<u32>, Fault> {
    // An API client's order is returned through that client.
    let is_own = order.owner.is_none() && order.personal.is_some();
    let days = if is_own { returns::settings(view)?.settings.window_days } else { 0 };
    let calendar = Calendar::at(view, visit.app.health.active_version())?;
    Ok((0..)
        .zip(&order.lines)
        .map(|(position, _)| order.requestable_units(position, &calendar, days, visit.now))
        .collect())
}

/// Returns an order's returns, newest first. `lines` are the order's.
pub(super) fn shown(
    visit: &Visit,
    view: &View<'_>,
    id: OrderId,
    order: &Order,
    lines: &[Line],
) -> Result<Vec<Shown>, Fault> {
    let settings = returns::settings(view)?.settings;
    let mut all = Vec::new();
    for (id, one) in order.returns_with_ids(id) {
        // A download is not sent back, and does not arrive.
        let travels = |line: &&returns::Line| {
            !(one.status.is_open() && order.lines[usize::from(line.line)].is_download())
        };
        if !one.lines.iter().any(|line| travels(&line)) {
            continue;
        }
        let line = |line: &returns::Line| {
            let units = if one.received_at.is_some() { line.received } else { line.quantity };
            Some((units, lines.get(usize::from(line.line)).filter(|_| units > 0)?.name()))
        };
        let is_approved = one.status == Status::Approved;
        let address = match &settings.address {
            _ if !is_approved => Vec::new(),
            Some(address) => address.lines().map(str::to_owned).collect(),
            None => visit.frame.address.clone(),
        };
        all.push(Shown {
            id,
            number: returns::number(order.number, id),
            status: one.status,
            is_withdrawal: one.withdrawn_at.is_some(),
            lines: one.lines.iter().filter(travels).filter_map(line).collect(),
            message: texts::get(view, id)?.message(one.status).cloned(),
            instructions: settings
                .instructions
                .as_ref()
                .filter(|_| is_approved)
                .map(|text| visit.frame.translate(text)),
            address,
            may_cancel: one.status.is_awaited() && order.owner.is_none(),
        });
    }
    all.reverse();
    Ok(all)
}

pub async fn show(visit: Visit, call: Call, link: Link) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    page(&visit, &opened, &Form::default(), None).await
}

pub async fn request(visit: Visit, call: Call, link: Link, form: Form) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    match submit(&opened, &form).await {
        Ok(()) => Ok(opened.redirect("#returns")),
        Err(problem) => page(&visit, &opened, &form, Some(problem)).await,
    }
}

async fn submit(opened: &Opened, form: &Form) -> Result<(), Problem> {
    let mut lines = Vec::new();
    for (line, _) in (0..).zip(&opened.order.lines) {
        let units = format!("units-{line}");
        let reason = form.text(&format!("reason-{line}"));
        let reason = Reason::ALL.into_iter().find(|known| known.as_str() == reason);
        let quantity = if form.optional(&units).is_some() { form.parse(&units)? } else { 0 };
        if quantity > 0 {
            // The form has one note, and a return has them on its lines.
            let note = form
                .optional("note")
                .filter(|_| lines.is_empty())
                .map(|note| Private(note.replace("\r\n", "\n")));
            lines.push(ReturnLineInput { line, quantity, reason, note });
        }
    }
    request_return(&form.keyed(&opened.call), opened.id, RequestReturnInput { lines }, form.fingerprint())
        .await
        .map(drop)
}

pub async fn cancel(visit: Visit, call: Call, link: Link, form: Form) -> Result<Response, Problem> {
    let Some(opened) = Opened::read(&visit, &call, link).await? else { return not_found(&visit).await };
    let id = form.parse::<ReturnId>("return").ok().filter(|id| id.order() == opened.id);
    let Some(id) = id else { return not_found(&visit).await };
    match cancel_return(&opened.call, id, ReturnMessageInput { message: None }, form.fingerprint()).await {
        // The page shows what has become of it meanwhile.
        Err(problem) if problem.code() != Code::Conflict => Err(problem),
        _ => Ok(opened.redirect("#returns")),
    }
}

async fn page(
    visit: &Visit,
    opened: &Opened,
    form: &Form,
    problem: Option<Problem>,
) -> Result<Response, Problem> {
    let units = visit.app.read_now(|view| Ok(requestable(visit, view, &opened.order)?))?.value;
    let mut lines = opened.choices(form, units).await?;
    let is_single = lines.len() == 1 && problem.is_none();
    for line in &mut lines {
        line.reason = Some(form.text(&format!("reason-{}", line.position)).to_owned());
        line.chosen = line.chosen.max(is_single.into());
    }
    let name = |problem: &Problem| match problem.code() {
        _ if problem.status().is_server_error() => "try_again",
        Code::InvalidValue if lines.iter().all(|line| line.chosen == 0) => "choose",
        Code::InvalidValue => "check",
        _ => "refused",
    };
    let page = ReturnPage {
        head: visit.head(&visit.path),
        number: opened.order.number,
        order_url: opened.url(),
        nonce: form.nonce(&opened.call)?,
        problem: problem.as_ref().map(name),
        lines,
        reasons: Reason::ALL,
        note: form.text("note").to_owned(),
    };
    visit.personal(problem.map_or(StatusCode::OK, |problem| problem.status()), "pages/return.html", &page)
}
