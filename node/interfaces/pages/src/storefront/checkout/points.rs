//! The list of a carrier's pickup points, and the shopper's choice from it.

use serde::Serialize;
use shop::pricing::shipping::{ShippingMethod, ShippingOption};
use shop::{Code, Private};
use shopnode_api_types::pickup_point::{NearbyPointView, OpeningTime, PickupPointInput};
use shopnode_api_types::pricing::{QuoteInput, QuoteView};
use shopnode_app::pickup_points::{find, search};
use shopnode_app::pricing::quotes::quote_for_cart;
use shopnode_gateway::Problem;

use crate::form::Form;
use crate::storefront::cart::OwnCart;
use crate::storefront::visit::Visit;

pub const FIELD: &str = "pickup_point";
pub const POST_NUMBER: &str = "post_number";
pub const SEARCH: &str = "point_postal_code";
const DAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// The value `page.pickup_points` of the checkout.
#[derive(Default, Serialize)]
pub struct Points {
    /// What the shopper has typed to search elsewhere than at their address.
    postal_code: String,
    post_number: String,
    choices: Vec<Choice>,
    /// Why the search has no result: the name of a text in `[point]`.
    notice: Option<&'static str>,
    /// Whether the form names a point that cannot be used.
    #[serde(skip)]
    pub is_refused: bool,
}

#[derive(Serialize)]
struct Choice {
    value: String,
    name: String,
    address: String,
    distance: Option<String>,
    /// Such as `Mon–Fri 08:00–18:00`.
    hours: Vec<String>,
    needs_post_number: bool,
    is_chosen: bool,
}

/// Returns false for a method with which this checkout could never be completed.
pub fn can_offer(visit: &Visit, option: &ShippingOption) -> bool {
    let is_connected = |method: &ShippingMethod| {
        let service = method.service.as_ref().filter(|_| method.name == option.method);
        service.and_then(|it| visit.app.connection(it.connection.as_str())).is_some_and(|it| it.is_offered)
    };
    let mut methods = visit.rules.shipping.iter().flat_map(|table| &table.methods);
    !option.needs_point || (!visit.theme.lacks_pickup_points && methods.any(is_connected))
}

impl Points {
    /// Searches for the quote's service. With a chosen point, `quote` becomes that of `input` at the point.
    pub async fn read(
        visit: &Visit,
        cart: &OwnCart,
        form: &Form,
        mut input: QuoteInput,
        quote: &mut QuoteView,
    ) -> Result<Points, Problem> {
        let [postal_code, post_number] = [SEARCH, POST_NUMBER].map(|name| form.text(name).to_owned());
        let mut points = Points { postal_code, post_number, ..Points::default() };
        let Some(charge) = quote.pricing.shipping.clone() else { return Ok(points) };
        let Some(service) = &charge.service else { return Ok(points) };
        let call = cart.call.local();
        let country = form.text("country");
        let near = form.optional(SEARCH).unwrap_or(form.text("postal_code"));
        let found = search(&call, service, country, near).await;
        let has_home_delivery = quote.shipping_options.iter().any(|it| !it.needs_point && !it.is_pickup);
        points.notice = match &found {
            Ok(found) => found.is_empty().then_some("none"),
            Err(problem) if problem.code() == Code::InvalidValue => Some("needs_postal_code"),
            Err(_) if has_home_delivery => Some("choose_home"),
            Err(_) => Some("unavailable"),
        };
        let mut found = found.unwrap_or_default();
        let mut chosen = None;
        if let Some(id) = form.optional(FIELD) {
            if let Ok(point) = find(&call, service, country, id).await {
                input.shipping_method = Some(charge.method.clone());
                input.pickup_point = Some(PickupPointInput { id: id.to_owned(), post_number: None });
                let there = quote_for_cart(&call, input, Some(cart.view.id)).await?.value;
                if there.obstacles.iter().all(|it| it.pointer.as_deref() != Some("/pickup_point/id")) {
                    // The other methods still go to the buyer's address, which can be in another zone.
                    let mut shipping_options = std::mem::take(&mut quote.shipping_options);
                    for option in shipping_options.iter_mut().filter(|option| option.method == charge.method)
                    {
                        option.price.amount = there.pricing.shipping.as_ref().unwrap_or(&charge).price;
                    }
                    *quote = QuoteView { shipping_options, ..there };
                    chosen = Some(id);
                    // Another search does not undo the choice.
                    if found.iter().all(|nearby| nearby.point.id != id) {
                        found
                            .insert(0, NearbyPointView { point, distance_meters: None, opening_hours: None });
                    }
                }
            }
            points.is_refused = chosen.is_none();
            found.retain(|nearby| chosen.is_some() || nearby.point.id != id);
        }
        points.choices = found.into_iter().map(|nearby| Choice::of(visit, nearby, chosen)).collect();
        Ok(points)
    }

    /// Returns the choice for the order, or the missing field, whose text in `[wrong]` has the same name.
    pub fn input(&self) -> Result<PickupPointInput, &'static str> {
        let chosen = self.choices.iter().find(|choice| choice.is_chosen).ok_or(FIELD)?;
        if chosen.needs_post_number && self.post_number.is_empty() {
            return Err(POST_NUMBER);
        }
        let post_number = chosen.needs_post_number.then(|| Private(self.post_number.clone()));
        Ok(PickupPointInput { id: chosen.value.clone(), post_number })
    }
}

impl Choice {
    fn of(visit: &Visit, nearby: NearbyPointView, chosen: Option<&str>) -> Choice {
        let NearbyPointView { point, distance_meters, opening_hours } = nearby;
        let lines = shopnode_theme::address::lines(&point.address(), &visit.frame.texts);
        let distance = |meters: u32| match meters.saturating_add(50) / 100 {
            ..10 => format!("{meters}\u{a0}m"),
            tenths => format!("{}{}{}\u{a0}km", tenths / 10, visit.frame.texts.decimal_point(), tenths % 10),
        };
        Choice {
            is_chosen: chosen == Some(point.id.as_str()),
            address: match lines.as_slice() {
                [_name, place @ .., _country] => place.join(", "),
                _ => String::new(),
            },
            distance: distance_meters.map(distance),
            hours: hours(visit, opening_hours.unwrap_or_default()),
            needs_post_number: point.needs_post_number,
            value: point.id,
            name: point.name,
        }
    }
}

/// Joins consecutive days with the same times, and leaves out closed ones.
fn hours(visit: &Visit, week: Vec<Vec<OpeningTime>>) -> Vec<String> {
    let week = Vec::from_iter(DAYS.into_iter().zip(week));
    let line = |run: &[(&str, Vec<OpeningTime>)]| {
        let ((first, times), (last, _)) = run.first().zip(run.last())?;
        let mut days = vec![visit.text("point", first), visit.text("point", last)];
        days.dedup();
        let times = Vec::from_iter(times.iter().map(|time| format!("{}–{}", time.from, time.until)));
        (!times.is_empty()).then(|| format!("{} {}", days.join("–"), times.join(", ")))
    };
    week.chunk_by(|a, b| a.1 == b.1).filter_map(line).collect()
}
