//! The forms of an order that move no money.

use axum::response::Response;
use serde_json::{Value, json};
use shop::ids::{FulfilmentId, OrderId};
use shop::order::{DeleteNote, DeliverFulfilment, ResendEmail, Tracking};
use shop::private::Private;
use shop::{Code, detail};
use shopnode_api_types::from_value;
use shopnode_api_types::order::{FulfilmentInput, FulfilmentLineInput, NoteInput, OrderView, TrackingInput};
use shopnode_app::orders::corrections::correct_contact;
use shopnode_app::orders::shipments::ship_order;
use shopnode_gateway::{PathId, Problem, expected_revision};

use super::detail::{current, submit};
use crate::kit::{Form, Page};

/// Reads the fields of `tracking`. The carrier may be filled in already, so it alone is no tracking.
fn tracking(form: &Form, url: &str) -> Result<Option<Tracking>, Problem> {
    let carrier = form.text("tracking/carrier");
    let number = form.text("tracking/number");
    let missing =
        |pointer: &str| Err(Problem::at(Code::InvalidValue, pointer, detail!("fill in this field")));
    match (carrier, number, url) {
        (_, "", "") => Ok(None),
        (_, "", _) => missing("/tracking/number"),
        ("", _, _) => missing("/tracking/carrier"),
        _ => {
            let url = (!url.is_empty()).then(|| url.to_owned());
            Ok(Some(Tracking { carrier: carrier.to_owned(), number: number.to_owned(), url }))
        }
    }
}

/// Takes the lines that have units out of a form's JSON.
pub fn take_lines(typed: &mut Value) -> Result<Vec<FulfilmentLineInput>, Problem> {
    let rows = typed["lines"].as_array_mut().map(std::mem::take).unwrap_or_default();
    let mut lines = Vec::new();
    for row in rows.into_iter().filter(|row| !row["quantity"].is_null() && row["quantity"] != 0) {
        let field = format!("/lines/@{}/quantity", row["line"]);
        let wrong = |_| Problem::at(Code::InvalidValue, field, detail!("enter a whole number"));
        lines.push(from_value::<FulfilmentLineInput>(row).map_err(wrong)?);
    }
    if lines.is_empty() {
        return Err(Problem::new(Code::InvalidValue, detail!("choose at least one item")));
    }
    Ok(lines)
}

/// Lines without units were left out, so the positions in an error are not those of the form.
pub fn at_typed_line(problem: Problem, lines: &[FulfilmentLineInput]) -> Problem {
    let is_wrong =
        |at: &usize| problem.errors().iter().any(|error| error.pointer == format!("/lines/{at}/quantity"));
    match (0..lines.len()).find(is_wrong) {
        Some(at) => {
            let field = format!("/lines/@{}/quantity", lines[at].line);
            Problem::at(Code::InvalidValue, field, detail!("fewer units are left to ship"))
        }
        None => problem,
    }
}

pub async fn ship(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let shipped = async {
        let lines = take_lines(&mut form.json()?)?;
        let input = FulfilmentInput {
            lines: Some(lines.clone()),
            tracking: tracking(&form, form.text("tracking/url"))?,
            allow_test_order: !form.text("allow_test_order").is_empty(),
            allow_unpaid: !form.text("allow_unpaid").is_empty(),
        };
        let executed = ship_order(&form.call, id, input, form.fingerprint);
        executed.await.map_err(|problem| at_typed_line(problem, &lines))?;
        Ok("shipped")
    };
    submit(page, id, &form, shipped).await
}

pub async fn set_tracking(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let saved = async {
        let parcel: FulfilmentId = form.parse("parcel")?;
        let order = OrderView::of(id, &current(&form.call, id).await?);
        let old = order.fulfilments.into_iter().find(|found| found.id == parcel);
        let old = old.ok_or_else(|| Problem::new(Code::NotFound, "the order has no such shipment"))?.tracking;
        let number = form.text("tracking/number");
        let url = form.text("tracking/url");
        let is_same = |old: &Tracking| old.number == number && old.carrier == form.text("tracking/carrier");
        // The old link would lead to another parcel.
        let is_outdated = old.as_ref().is_some_and(|old| !is_same(old) && old.url.as_deref() == Some(url));
        let tracking = tracking(&form, if is_outdated { "" } else { url })?;
        let seen = expected_revision(&form.call.headers)?.revision(order.revision);
        if seen != order.revision && !old.as_ref().map_or(number.is_empty(), is_same) {
            return Err(Problem::new(Code::PreconditionFailed, "the order has changed"));
        }
        let input = TrackingInput { notify: tracking.is_some() && !form.text("notify").is_empty(), tracking };
        form.call.execute(input.command(parcel)?, form.fingerprint).await?;
        Ok("saved")
    };
    submit(page, id, &form, saved).await
}

pub async fn deliver(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let delivered = async {
        form.call.execute(DeliverFulfilment { fulfilment: form.parse("parcel")? }, form.fingerprint).await?;
        Ok("saved")
    };
    submit(page, id, &form, delivered).await
}

pub async fn correct(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let corrected = async {
        let OrderView { email, phone, shipping_address, billing_address, .. } =
            OrderView::of(id, &current(&form.call, id).await?);
        let contact = json!({
            "email": email, "phone": phone, "shipping_address": shipping_address, "billing_address": billing_address,
        });
        correct_contact(&form.call, id, form.patch(&contact)?, form.fingerprint).await.map_err(
            |problem| {
                // After a conflict, the form offers to keep the amounts. That does not help if the address itself is refused.
                let of_address = problem.errors().iter().find(|error| error.pointer.ends_with("_address"));
                let detail =
                    of_address.filter(|_| problem.code() == Code::Conflict).map(|error| error.detail.clone());
                detail.map_or(problem, |detail| Problem::new(Code::InvalidValue, detail))
            },
        )?;
        if form.is_changed("email") && !form.text("_resend").is_empty() {
            form.mark_partly_saved();
            let resend = ResendEmail { order: id, notification: None };
            form.step("resend")?.execute(resend, form.fingerprint).await?;
            return Ok("resent");
        }
        Ok("saved")
    };
    submit(page, id, &form, corrected).await
}

pub async fn note(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let noted = async {
        if !form.text("delete").is_empty() {
            form.call
                .execute(DeleteNote { order: id, note: form.parse("delete")? }, form.fingerprint)
                .await?;
            return Ok("deleted");
        }
        let input = NoteInput { text: Private(form.text("text").to_owned()) };
        form.call.execute(input.command(id)?, form.fingerprint).await?;
        Ok("noted")
    };
    submit(page, id, &form, noted).await
}

pub async fn resend(page: Page, PathId(id): PathId<OrderId>, form: Form) -> Response {
    let queued = async {
        let notification = if form.text("email").is_empty() { None } else { Some(form.parse("email")?) };
        form.call.execute(ResendEmail { order: id, notification }, form.fingerprint).await?;
        Ok("resent")
    };
    submit(page, id, &form, queued).await
}
