//! Fills the cart from a pasted list of SKUs and quantities: with all of it, or with nothing.

mod list;

use axum::response::Response;
use http::StatusCode;
use serde::Serialize;
use shop::catalog::{self, LineFields, Quantities, Sku};
use shop::order::{MAX_QUANTITY, max_lines};
use shopnode_api_types::order::LineInput;
use shopnode_gateway::{Call, Problem};
use storage::{Fault, View};

use super::cart::{OwnCart, create, lines, refusal, remember};
use super::visit::{Head, Visit};
use crate::form::Form;
use crate::response::see_other;
use crate::waiting_room::{Admitted, admit};

pub const PATH: &str = "/cart/quick-order";
/// Enough for 500 rows of a spreadsheet with further columns.
pub const FORM_BYTES: usize = 256 * 1024;
/// An order form also has the rows that are not ordered.
const MAX_ROWS: usize = 5_000;
const MAX_ERRORS: usize = 50;
const MAX_QUOTED_CHARS: usize = 80;

#[derive(Serialize)]
struct QuickOrderPage<'a> {
    head: Head,
    text: &'a str,
    max_lines: usize,
    errors: Vec<LineError>,
    /// Why the whole list was refused: the name of a text in `[problem]`.
    problem: Option<&'static str>,
}

#[derive(Serialize)]
struct LineError {
    /// Counts from 1.
    line: usize,
    text: String,
    /// The name of a text in `[quick_order]`, and the number in it.
    cause: &'static str,
    count: usize,
}

impl<'a> QuickOrderPage<'a> {
    fn of(visit: &Visit, text: &'a str) -> Self {
        let max_lines = max_lines(visit.app.health.active_version());
        Self { head: visit.head(PATH), text, max_lines, errors: Vec::new(), problem: None }
    }

    fn render(&self, visit: &Visit, status: StatusCode) -> Result<Response, Problem> {
        visit.personal(status, "pages/quick_order.html", self)
    }
}

pub async fn show(visit: Visit, call: Call) -> Result<Response, Problem> {
    // Waiting comes before pasting, because the list would be lost in the waiting room.
    match enter(&visit, &call).await? {
        Ok((_, admitted)) => {
            admitted.remember(&call, QuickOrderPage::of(&visit, "").render(&visit, StatusCode::OK)?)
        }
        Err(waiting_room) => Ok(waiting_room),
    }
}

/// Returns the items of the visitor's cart, or the way to the waiting room.
async fn enter(visit: &Visit, call: &Call) -> Result<Result<(Vec<LineInput>, Admitted), Response>, Problem> {
    Ok(match OwnCart::open(call).await? {
        Some(cart) => Ok((lines(&cart.view), Admitted::default())),
        None => admit(call, None, &visit.frame.link(PATH)).await?.map(|admitted| (Vec::new(), admitted)),
    })
}

/// A listed quantity replaces that in the cart, so sending the list again, or a corrected one, doubles nothing.
pub async fn fill(visit: Visit, call: Call, form: Form) -> Result<Response, Problem> {
    let mut page = QuickOrderPage::of(&visit, form.exact("items"));
    let reader = visit.clone();
    let text = page.text.to_owned();
    let most = page.max_lines;
    let listed = match call.read(move |view| Ok(read(&reader, view, &text, most)?)).await?.value {
        Ok(listed) => listed,
        Err(errors) => {
            return QuickOrderPage { errors, ..page }.render(&visit, StatusCode::UNPROCESSABLE_ENTITY);
        }
    };
    let (mut items, admitted) = match enter(&visit, &call).await? {
        Ok(entered) => entered,
        Err(waiting_room) => return Ok(waiting_room),
    };
    for (sku, quantity) in listed {
        match items.iter_mut().find(|own| own.sku == sku && own.recipient.is_none() && own.fields.is_empty())
        {
            Some(own) => own.quantity = quantity,
            None if quantity == 0 => {}
            None => items.push(LineInput { sku, quantity, recipient: None, fields: Default::default() }),
        }
    }
    items.retain(|item| item.quantity > 0);
    page.problem = Some(if items.len() > most {
        "cart_full"
    } else {
        match create(&call, visit.frame.currency, items).await {
            Ok(filled) => {
                let to_cart = admitted.remember(&call, see_other(&visit.frame.link("/cart")))?;
                return remember(&visit, filled.id, &filled.cart, to_cart);
            }
            Err(problem) => refusal(problem)?,
        }
    });
    page.render(&visit, StatusCode::UNPROCESSABLE_ENTITY)
}

/// The lines with 0 and then the sum of each SKU's other lines, or the lines to correct.
type Listed = Result<Vec<(Sku, u32)>, Vec<LineError>>;

fn read(visit: &Visit, view: &View<'_>, text: &str, most: usize) -> Result<Listed, Fault> {
    // A draft's SKU must look like one that does not exist.
    let find = |typed: &str| -> Result<Option<Sku>, Fault> {
        let Ok(typed) = typed.parse::<Sku>() else { return Ok(None) };
        let Some(sku) = shop::input::sku(view, &typed)? else { return Ok(None) };
        Ok(catalog::sku(view, &sku)?.filter(|record| record.sellable).map(|_| sku))
    };
    let text = text.replace("\r\n", "\n");
    let rows = Vec::from_iter(text.split(['\n', '\r', '\u{2028}']));
    let error = |at: usize, (cause, count)| LineError {
        line: at + 1,
        text: rows[at].trim().chars().take(MAX_QUOTED_CHARS).collect(),
        cause,
        count,
    };
    let mut reader = list::Reader::new(&find);
    let mut errors = Vec::new();
    let mut entries = 0;
    let mut sums: Vec<(Sku, u32, usize)> = Vec::new();
    let mut removed: Vec<(Sku, u32)> = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        if at >= MAX_ROWS && !row.trim().is_empty() {
            return Ok(Err(vec![error(at, ("too_many", MAX_ROWS))]));
        }
        let Some(entry) = reader.read(row)? else { continue };
        entries += 1;
        match entry {
            Ok((sku, 0)) => removed.push((sku, 0)),
            _ if entries - removed.len() > most => return Ok(Err(vec![error(at, ("too_many", most))])),
            Err(cause) => errors.push(error(at, (cause, 0))),
            Ok((sku, units)) => match sums.iter_mut().find(|(known, ..)| *known == sku) {
                Some((_, sum, last)) => {
                    *sum += units;
                    *last = at;
                }
                None => sums.push((sku, units, at)),
            },
        }
    }
    for (sku, units, at) in &sums {
        errors.extend(obstacle(visit, view, sku, *units)?.map(|cause| error(*at, cause)));
    }
    errors.extend((entries == 0).then(|| error(0, ("unreadable", 0))));
    errors.sort_by_key(|error| error.line);
    errors.truncate(MAX_ERRORS);
    Ok(if errors.is_empty() {
        Ok(removed.into_iter().chain(sums.into_iter().map(|(sku, units, _)| (sku, units))).collect())
    } else {
        Err(errors)
    })
}

/// Returns why these units cannot be ordered. Stock changes all the time, so the cart reports that.
fn obstacle(
    visit: &Visit,
    view: &View<'_>,
    sku: &Sku,
    units: u32,
) -> Result<Option<(&'static str, usize)>, Fault> {
    let Some(record) = catalog::sku(view, sku)? else { return Ok(Some(("unknown", 0))) };
    let Quantities { min, max, step } = Quantities::of(&record.details, visit.group());
    let max = max.unwrap_or(MAX_QUANTITY);
    let blank = LineFields::default().fill(view, &record, &Default::default(), None)?;
    let rules = [
        (!record.is_on_sale(visit.app.health.shop_time()), "unreleased", 0),
        (!blank.errors.is_empty(), "fields", 0),
        (units < min && min > step, "minimum", min),
        (units > max, "maximum", max),
        (!units.is_multiple_of(step), "step", step),
    ];
    Ok(rules.into_iter().find(|(is_broken, ..)| *is_broken).map(|(_, cause, count)| (cause, count as usize)))
}
