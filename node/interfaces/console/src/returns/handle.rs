//! One form enters a return, receives it, and refunds or exchanges it. It leaves out the steps that are done.

use axum::response::Response;
use serde_json::{Map, Value, json};
use shop::bill::Bill;
use shop::ids::{OrderId, ReturnId};
use shop::inventory::queries::locations;
use shop::order::Order;
use shop::returns::{Status, number, texts};
use shop::user::Scope;
use shop::{Code, Money, detail};
use shopnode_api_types::from_value;
use shopnode_api_types::order::OrderView;
use shopnode_api_types::returns::ReturnPreview;
use shopnode_app::drafts::has_order_pages;
use shopnode_app::returns::{ReturnStep, handle_return, preview_return};
use shopnode_app::stock::item_of;
use shopnode_gateway::{PathId, Problem};

use crate::kit::{Form, Page, Screen, done, keyed};
use crate::line_fields::added_values;
use crate::order_changes::items::{Shelf, chosen, search};
use crate::order_changes::{image, quantity, read_order, review, summary};

pub async fn show_new(page: Page, PathId(order): PathId<OrderId>) -> Result<Screen, Problem> {
    Subject::read(&page, order, None).await?.screen(&page, None).await
}

pub async fn save_new(page: Page, PathId(order): PathId<OrderId>, form: Form) -> Result<Response, Problem> {
    Ok(Subject::read(&page, order, None).await?.save(&page, &form).await)
}

pub async fn show(page: Page, PathId(id): PathId<ReturnId>) -> Result<Screen, Problem> {
    Subject::read(&page, id.order(), Some(id)).await?.screen(&page, None).await
}

pub async fn save(page: Page, PathId(id): PathId<ReturnId>, form: Form) -> Result<Response, Problem> {
    Ok(Subject::read(&page, id.order(), Some(id)).await?.save(&page, &form).await)
}

/// An order, and its return unless that is new.
struct Subject {
    order_id: OrderId,
    order: Order,
    existing: Option<(ReturnId, Status)>,
}

impl Subject {
    async fn read(page: &Page, order_id: OrderId, id: Option<ReturnId>) -> Result<Self, Problem> {
        let order = read_order(page, order_id).await?;
        let existing = id.map(|id| order.find_return(id).map(|one| (id, one.status))).transpose()?;
        Ok(Self { order_id, order, existing })
    }

    /// Returns the position of each line with its most units.
    fn units(&self) -> Vec<(u16, u32)> {
        let units = |line| match self.existing {
            None => self.order.returnable_units(line),
            Some((id, status)) if status.is_open() => self.order.returns[id.position()].units(line),
            Some(_) => 0,
        };
        let lines = (0..=u16::MAX).take(self.order.lines.len());
        lines.map(|line| (line, units(line))).filter(|(_, units)| *units > 0).collect()
    }

    /// Returns the fields before staff have changed any.
    fn first(&self, page: &Page) -> Value {
        let mut units = self.units();
        if self.existing.is_none() {
            // With several lines, staff say which came back.
            units = if let [(line, _)] = units[..] { vec![(line, 1)] } else { Vec::new() };
        }
        let is_received = self.existing.is_some_and(|(_, status)| status == Status::Received);
        json!({
            "step": if is_received { "close" } else { "receive" },
            "units": Value::from_iter(units.into_iter().map(|(line, units)| (line.to_string(), units))),
            "how": if page.may(Scope::PaymentsWrite) { "original" } else { "no_refund" },
        })
    }

    async fn save(&self, page: &Page, form: &Form) -> Response {
        if form.text("_confirmed").is_empty() {
            return review(form, self.screen(page, Some(form)).await);
        }
        let saved = async {
            let nothing = || Problem::new(Code::InvalidValue, detail!("choose at least one item to return"));
            let fields = form.json()?;
            let step = self.step(&fields, Some(form))?.ok_or_else(nothing)?;
            let handled = handle_return(&form.call, step, form.fingerprint).await;
            let (_, it) = handled.map_err(|problem| at_field(problem, &fields))?;
            Ok(done(format!("/console/returns/{}", it.id), it.status.as_str()))
        };
        form.submit(saved, self.screen(page, Some(form))).await
    }

    async fn screen(&self, page: &Page, form: Option<&Form>) -> Result<Screen, Problem> {
        let first = self.first(page);
        let order = self.order.clone();
        let fields = form.map_or_else(|| Ok(first.clone()), Form::json);
        let words = form.map_or("", |form| form.text("_find")).to_owned();
        let products = search(page, &words).await;
        let content = json!({
            "order": OrderView::with_balance(self.order_id, &order),
            "bill": Bill::of_order(&order),
            "it": self.existing.map(|(id, _)| json!({"id": id, "number": number(order.number, id)})),
            "first": first,
            "chosen": fields.as_ref().unwrap_or(&first),
            "shipping": order.refundable_shipping(),
            "has_link": has_order_pages(&page.call)?,
            "sends_email": page.call.app.sends_email(),
            "words": words,
            "search_failure": products.as_ref().err().map(Problem::detail).map(keyed),
            "confirmed": form.map(|form| form.text("_confirmed")),
        });
        let planned = self.preview(page, fields, form).await;
        let reader = page.clone();
        let units = self.units();
        let existing = self.existing;
        let chosen = form.map(chosen).unwrap_or_default();
        let catalogue = page.call.app.read_local(move |view| {
            let shelf = Shelf { page: &reader, view, currency: order.currency };
            let texts = existing.map(|(id, _)| texts::get(view, id)).transpose()?.unwrap_or_default();
            let mut lines = Vec::new();
            for (position, most) in units {
                let line = &order.lines[usize::from(position)];
                lines.push(json!({
                    "position": position, "most": most, "note": texts.note(position),
                    "is_personalized": order.is_personalized(position),
                    "image": image(&reader, view, line)?, "swaps": shelf.swaps(line)?,
                }));
            }
            let added = chosen.iter().map(|sku| shelf.of_sku(sku)).collect::<Result<Vec<_>, _>>()?;
            let mut found = shelf.found(&words, &products.unwrap_or_default())?;
            found.retain(|offer| !chosen.contains(&offer.sku));
            let book = if reader.may(Scope::StockRead) { locations(view)? } else { Default::default() };
            let places = Vec::from_iter(book.locations.iter().map(|place| (place.id, &place.name)));
            let added = Vec::from_iter(added.into_iter().flatten());
            Ok(json!({"lines": lines, "added": added, "found": found, "locations": places}))
        });
        let catalogue = catalogue.await?.value;
        Ok(page.show("returns/handle.html", content).and(catalogue).and(summary(planned)))
    }

    async fn preview(
        &self,
        page: &Page,
        fields: Result<Value, Problem>,
        form: Option<&Form>,
    ) -> Result<Option<ReturnPreview>, Problem> {
        let fields = fields?;
        let Some(step) = self.step(&fields, form)? else { return Ok(None) };
        Ok(Some(preview_return(&page.call, step).await.map_err(|problem| at_field(problem, &fields))?.value))
    }

    /// Returns `None` while no item is chosen.
    fn step(&self, fields: &Value, form: Option<&Form>) -> Result<Option<ReturnStep>, Problem> {
        let mut wanted = Vec::new();
        let mut received = Vec::new();
        let mut swaps = Vec::new();
        for (line, units) in chosen_units(fields)? {
            let of = |list: &str| &fields[list][line.to_string()];
            let lost = if of("lost").is_null() {
                None
            } else {
                Some(quantity(&format!("lost/={line}"), of("lost"))?)
            };
            let too_many = || {
                Problem::at(
                    Code::InvalidValue,
                    format!("/lost/={line}"),
                    detail!("this is more than came back"),
                )
            };
            wanted.push(json!({"line": line, "quantity": units, "reason": of("reason")}));
            let restock = lost.map(|lost| units.checked_sub(lost).ok_or_else(too_many)).transpose()?;
            received.push(json!({"line": line, "quantity": units, "restock": restock}));
            if !of("swap").is_null() {
                let values = self.order.line_values(line);
                swaps.push(json!({"sku": of("swap"), "quantity": units, "unit_price": of("price"), "fields": values}));
            }
        }
        if wanted.is_empty() {
            return Ok(None);
        }
        let refund = self.refund(fields, form, swaps)?;
        let message = &fields["message"];
        let mut receipt = json!({"lines": received, "location_id": fields["location_id"]});
        Ok(Some(match self.existing {
            None => {
                let receive = (fields["how"] != "awaited").then_some(receipt);
                let input =
                    json!({"lines": wanted, "receive": receive, "refund": refund, "message": message});
                ReturnStep::Create(self.order_id, from_value(input)?)
            }
            // The form tells, because a colleague may have taken the return further since it was shown.
            Some((id, _)) if fields["step"] == "close" => {
                ReturnStep::Close(id, from_value(json!({"refund": refund, "message": message}))?)
            }
            Some((id, _)) => {
                receipt["refund"] = refund;
                receipt["message"] = message.clone();
                ReturnStep::Receive(id, from_value(receipt)?)
            }
        }))
    }

    /// Returns the refund as the API takes it; null without one.
    fn refund(
        &self,
        fields: &Value,
        form: Option<&Form>,
        mut new_lines: Vec<Value>,
    ) -> Result<Value, Problem> {
        for sku in form.map(chosen).unwrap_or_default() {
            let name = format!("new/={}", sku.as_str().replace('~', "~0").replace('/', "~1"));
            let units = fields["new"].get(sku.as_str()).map_or(Ok(1), |units| quantity(&name, units))?;
            let values = added_values(fields, &sku)?;
            new_lines.extend((units > 0).then(|| json!({"sku": sku, "quantity": units, "fields": values})));
        }
        let confirmed = form.map_or("", |form| form.text("_confirmed"));
        // The button's value has the amounts that it named: what goes back, and the total of an exchange.
        let named = |at| {
            confirmed.split(' ').nth(at)?.parse().ok().map(|minor| Money::new(minor, self.order.currency))
        };
        let is_refund = fields["how"] == "original" || fields["how"] == "gift_card";
        if !confirmed.is_empty() && named(0).is_some() != is_refund {
            return Err(Problem::new(
                Code::TotalChanged,
                detail!("the summary has changed: check it, and confirm again"),
            ));
        }
        if !is_refund {
            let detail = detail!(
                "an exchange is paid by the returned items: choose a refund, or remove the new items"
            );
            return if new_lines.is_empty() {
                Ok(Value::Null)
            } else {
                Err(Problem::at(Code::InvalidValue, "/how", detail))
            };
        }
        let mut refund = fields["refund"].as_object().cloned().unwrap_or_else(Map::new);
        let payment = refund.remove("exchange").map(|exchange| exchange["payment"].clone());
        let exchange = json!({"lines": new_lines, "payment": payment, "expected_total": named(1)});
        refund.extend([
            ("to".to_owned(), fields["how"].clone()),
            ("expected_amount".to_owned(), json!(named(0))),
        ]);
        refund.extend((!new_lines.is_empty()).then(|| ("exchange".to_owned(), exchange)));
        Ok(refund.into())
    }
}

/// Returns the position of each line of which something comes back, and its units.
fn chosen_units(fields: &Value) -> Result<Vec<(u16, u32)>, Problem> {
    let mut lines = Vec::new();
    for (line, units) in fields["units"].as_object().into_iter().flatten() {
        let units = quantity(&format!("units/={line}"), units)?;
        lines.extend(line.parse().ok().filter(|_| units > 0).map(|line| (line, units)));
    }
    Ok(lines)
}

/// Moves the rejection of a quantity to its field. The API names the line by its place in the request.
fn at_field(problem: Problem, fields: &Value) -> Problem {
    let moved = problem.errors().first().and_then(|error| {
        let (at, _) = item_of(&error.pointer, "/lines")?;
        let (line, _) = *chosen_units(fields).ok()?.get(at)?;
        Some(Problem::at(Code::InvalidValue, format!("/units/={line}"), error.detail.clone()))
    });
    moved.unwrap_or(problem)
}
