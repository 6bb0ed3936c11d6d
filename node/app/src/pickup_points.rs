//! Asks a carrier for its pickup points and requirements while a shopper waits. A shopper names only a point's id.

use std::time::{Duration, Instant};

use shop::order::{PickupPoint, PlaceOrder};
use shop::pricing::Area;
use shop::pricing::shipping::CarrierService;
use shop::providers::Connection;
use shop::user::Address;
use shop::{Code, input};
use shopnode_api_types::pickup_point::{NearbyPointView, OpeningTime, PickupPointsQuery};
use shopnode_api_types::user::PostalCodeError;
use shopnode_gateway::{Call, ClientAddress, Problem};
use shopnode_integrations::carrier::{self, Carrier, NearbyPoint, PointSearch};

use crate::pricing::quotes::quote;
use crate::providers::connections::report;

const MAX_POINTS: usize = 8;
const DEADLINE: Duration = Duration::from_secs(2);
const FRESH: Duration = Duration::from_secs(15 * 60);
/// How long a listed point can be ordered while the carrier cannot confirm it.
const LISTED: Duration = Duration::from_secs(60 * 60);
/// After a failure, shoppers do not wait for the carrier for this long.
const PAUSE: Duration = Duration::from_secs(10);
/// How long a service's requirements are remembered, and how long the checkout does without them after a failure.
const REQUIREMENTS: Duration = Duration::from_secs(6 * 60 * 60);
const NO_REQUIREMENTS: Duration = Duration::from_secs(60);

const SERVICES: &str = "services.list";
const SEARCH: &str = "points.search";
const CHECK: &str = "points.check";

/// Returns the points of a shipping method.
///
/// # Errors
/// As [`search`].
pub async fn list_points(call: &Call, query: PickupPointsQuery) -> Result<Vec<NearbyPointView>, Problem> {
    let country = input::country(&query.country);
    let country = country.ok_or_else(|| invalid("/country", "expected a country code, like DE"))?;
    let rules = call.app.read_now(|view| Ok(call.app.rules.get(view)?))?.value;
    let service = rules.shipping.as_ref().and_then(|table| match &query.service {
        Some(code) => {
            let named = table.methods.iter().filter(|method| method.name == query.shipping_method);
            named.filter_map(|method| method.service.as_ref()).find(|service| service.code == *code)
        }
        None => {
            let area = Area::place(country, None, Some(&query.postal_code));
            table.service_for(&query.shipping_method, &area, call.app.health.active_version())
        }
    });
    let unknown =
        || invalid("/shipping_method", "expected one of the quote's shipping options with `needs_point`");
    search(
        call,
        service.filter(|service| service.needs_point).ok_or_else(unknown)?,
        country,
        &query.postal_code,
    )
    .await
}

/// Returns the points near a postal code, nearest first.
///
/// # Errors
/// `invalid_value`, `rate_limited`, and `carrier_unavailable`.
pub async fn search(
    call: &Call,
    service: &CarrierService,
    country: &str,
    typed: &str,
) -> Result<Vec<NearbyPointView>, Problem> {
    let postal_code = input::code(typed).to_uppercase();
    let place =
        Address { country: country.to_owned(), postal_code: Some(postal_code.clone()), ..Address::default() };
    let is_plain = postal_code.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" -".contains(&byte));
    if !is_plain || !(2..=12).contains(&postal_code.len()) || PostalCodeError::of(&place).is_some() {
        return Err(invalid("/postal_code", "expected a whole postal code of this country"));
    }
    let lookup = Lookup::new(call, service, country)?;
    let cache = &call.app.connections.points;
    let key = lookup.key(&postal_code);
    let mut found = match cache.searches.with(&key, |found| found.clone()) {
        Some(found) => found,
        None => {
            let wanted = PointSearch {
                service: service.code.clone(),
                country: place.country,
                postal_code,
                city: None,
            };
            let mut found = lookup.ask(SEARCH, lookup.carrier.points(&wanted)).await?;
            found.retain_mut(|nearby| lookup.accept(&mut nearby.point));
            found.truncate(MAX_POINTS);
            for NearbyPoint { point, .. } in &found {
                cache.listed.insert(lookup.key(&point.id), point.clone(), LISTED);
            }
            cache.searches.insert(key, found.clone(), FRESH);
            found
        }
    };
    found
        .retain(|nearby| cache.checked.with(&lookup.key(&nearby.point.id), |it| it.is_some()) != Some(false));
    let day =
        |ranges: Vec<_>| Vec::from_iter(ranges.into_iter().map(|(from, until)| OpeningTime { from, until }));
    let view = |NearbyPoint { point, distance_meters, hours }| NearbyPointView {
        point,
        distance_meters,
        opening_hours: hours.map(|week| week.map(day).into()),
    };
    Ok(found.into_iter().map(view).collect())
}

/// Returns a point that takes parcels of this service in this country.
///
/// # Errors
/// As [`search`].
pub async fn find(
    call: &Call,
    service: &CarrierService,
    country: &str,
    id: &str,
) -> Result<PickupPoint, Problem> {
    let unknown = || {
        invalid(
            "/pickup_point/id",
            "this pickup point is closed, unknown, or in another country: choose another",
        )
    };
    if !is_line(id) {
        return Err(unknown());
    }
    let lookup = Lookup::new(call, service, country)?;
    let cache = &call.app.connections.points;
    let key = lookup.key(id);
    if let Some(known) = cache.checked.with(&key, |known| known.clone()) {
        return known.ok_or_else(unknown);
    }
    let (mut found, lifetime) = match lookup.ask(CHECK, lookup.carrier.point(&service.code, id)).await {
        Ok(found) => (found, FRESH),
        Err(problem) => (Some(cache.listed.with(&key, |listed| listed.clone()).ok_or(problem)?), PAUSE),
    };
    found.take_if(|point| point.id != id || !lookup.accept(point));
    cache.checked.insert(key, found.clone(), lifetime);
    found.ok_or_else(unknown)
}

/// Returns whether the carrier is known to need the recipient's phone number. Its outage must not stop a sale.
pub async fn needs_phone(call: &Call, service: &CarrierService, country: &str) -> bool {
    let lookup = Lookup::new(call, service, country).ok();
    let Some(lookup) = lookup.filter(|lookup| lookup.carrier.lists_requirements()) else { return false };
    let cache = &call.app.connections.points.needs_phone;
    let Ok(sender) = call.app.read_now(|view| Ok(shop::label::sender(view, None)?)) else { return false };
    let from = sender.value.country;
    let key = lookup.key(&from);
    if let Some(known) = cache.with(&key, |known| *known) {
        return known;
    }
    let (is_needed, lifetime) =
        match lookup.ask(SERVICES, lookup.carrier.services(&from, Some(country))).await {
            Ok(listed) => (listed.iter().any(|it| it.code == service.code && it.needs_phone), REQUIREMENTS),
            Err(problem) if problem.code() == Code::RateLimited => return false,
            Err(_) => (false, NO_REQUIREMENTS),
        };
    cache.insert(key, is_needed, lifetime);
    is_needed
}

/// As [`resolve`]. A repeated request is never rejected here: it gets its first response.
pub(crate) async fn resolve_for_order(call: &Call, order: &mut PlaceOrder) -> Result<(), Problem> {
    match resolve(call, order).await {
        Err(problem) if !Box::pin(call.is_repeated(order.clone())).await? => Err(problem),
        _ => Ok(()),
    }
}

/// Replaces the shopper's choice in an order with the carrier's description of that point.
pub(crate) async fn resolve(call: &Call, order: &mut PlaceOrder) -> Result<(), Problem> {
    let Some(chosen) = order.personal.0.pickup_point.take() else { return Ok(()) };
    // Boxed, so that orders without a point stay small futures.
    Box::pin(async move {
        let Some(home) = &order.personal.0.shipping_address else {
            return Err(invalid("/shipping_address", "the carrier also needs the recipient's own address"));
        };
        let charge = call.read_records(|view| Ok(quote(call, view, order)?.breakdown.shipping)).await?.value;
        let Some(service) = charge.and_then(|charge| charge.service).filter(|service| service.needs_point)
        else {
            let detail =
                "remove the pickup point, or choose one of the quote's shipping options with `needs_point`";
            return Err(invalid("/pickup_point", detail));
        };
        let mut point = find(call, &service, &home.country, &chosen.id).await?;
        point.post_number = chosen.post_number.filter(|_| point.needs_post_number);
        // Zones and tax can depend on the region, which few carriers name.
        if point.region.is_none() && Area::of(home).postal_code() == Area::of(&point.address()).postal_code()
        {
            point.region.clone_from(&home.region);
        }
        order.personal.0.pickup_point = Some(Box::new(point));
        order.checkout.point_service = Some(service);
        Ok(())
    })
    .await
}

struct Lookup<'a> {
    call: &'a Call,
    connection: Connection,
    carrier: std::sync::Arc<dyn Carrier>,
    service: &'a str,
    country: &'a str,
}

impl<'a> Lookup<'a> {
    fn new(call: &'a Call, service: &'a CarrierService, country: &'a str) -> Result<Self, Problem> {
        let connection = call.app.connection(service.connection.as_str()).filter(|found| found.is_offered);
        let connection = connection.ok_or_else(unavailable)?;
        let carrier = call.app.connections.carrier(&connection).map_err(|error| {
            tracing::warn!(connection = %connection.name, %error, "cannot ask a carrier for the checkout");
            unavailable()
        })?;
        Ok(Self { call, connection, carrier, service: &service.code, country })
    }

    fn key(&self, rest: &str) -> String {
        let Self { connection: Connection { name, revision, account, .. }, service, country, .. } = self;
        format!("{name}\n{revision}\n{}\n{service}\n{country}\n{rest}", account.id)
    }

    async fn ask<T>(&self, kind: &'static str, request: carrier::Call<'_, T>) -> Result<T, Problem> {
        let call = self.call;
        let paused = &self.call.app.connections.points.paused;
        if paused.with(&self.key(kind), |_| ()).is_some() {
            return Err(unavailable());
        }
        // An API client searches for many shoppers from one address.
        let is_shopper = call.principal.is_guest() || call.principal.customer().is_some();
        call.app
            .rate_limits
            .charge_point_lookup(is_shopper.then_some(ClientAddress(call.address)), kind != SEARCH)?;
        let deadline = DEADLINE.min(call.deadline.saturating_duration_since(Instant::now()) / 2);
        let result = match tokio::time::timeout(deadline, request).await {
            Ok(result) => result.map_err(|error| error.to_string()),
            // A caller's own short deadline says nothing about the carrier.
            Err(_) if deadline < DEADLINE => return Err(unavailable()),
            Err(_) => Err(format!("no response within {} seconds", DEADLINE.as_secs())),
        };
        if let Err(error) = &result {
            tracing::warn!(connection = %self.connection.name, kind, %error, "cannot ask a carrier for the checkout");
            paused.insert(self.key(kind), (), PAUSE);
        }
        let failure = result.as_ref().err().map(String::as_str);
        // The checkout must still be shown while the cluster cannot store the report.
        let _ = tokio::time::timeout(DEADLINE / 4, report(call, &self.connection, kind, failure)).await;
        result.map_err(|_| unavailable())
    }

    /// Cleans a carrier's texts, and returns whether an order can store the point.
    fn accept(&self, point: &mut PickupPoint) -> bool {
        let PickupPoint { id, name, line1, postal_code, city, region, country, post_number, .. } = point;
        for text in [&mut *name, line1, postal_code, city].into_iter().chain(region) {
            *text = input::line(text).chars().filter(|letter| !letter.is_control()).take(200).collect();
        }
        *post_number = None;
        is_line(id) && !name.is_empty() && *country == self.country
    }
}

fn is_line(id: &str) -> bool {
    (1..=200).contains(&id.len()) && !id.contains(char::is_control)
}

fn invalid(pointer: &'static str, detail: &'static str) -> Problem {
    Problem::at(Code::InvalidValue, pointer, detail)
}

fn unavailable() -> Problem {
    let detail = "pickup points are not available now: retry, or choose another shipping method";
    Problem::new(Code::CarrierUnavailable, detail).retry_after(10)
}
