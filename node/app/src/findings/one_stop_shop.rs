//! Finds a shop whose sales to consumers in other member states come near the threshold, above which they bear the buyer's
//! VAT.
//!
//! Source: article 59c of Directive 2006/112/EC.

use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use shop::pricing::Area;
use shop::pricing::tax::{Tax, TaxTable, vat_country};
use shop::settings::settings;
use shop::{Money, Timestamp};
use shopnode_api_types::cluster::FindingView;
use shopnode_api_types::pricing::ShopZone;
use shopnode_api_types::report::Days;
use shopnode_api_types::settings::time_zone;
use shopnode_gateway::{App, Problem};
use shopnode_sql::books::distance_sales;
use shopnode_sql::{Lane, ReadModel};
use storage::Read;

use super::rules::finding;

const THRESHOLD_EUROS: i64 = 10_000;
/// Leaves time to register.
const WARNING_EUROS: i64 = 8_000;
/// Rough exchange rates, rounded down so that the warning comes early. Other currencies are not counted.
const UNITS_PER_EURO: [(&str, i64); 10] = [
    ("EUR", 1),
    ("CHF", 1),
    ("GBP", 1),
    ("USD", 1),
    ("CZK", 25),
    ("DKK", 7),
    ("HUF", 310),
    ("PLN", 4),
    ("RON", 4),
    ("SEK", 9),
];
const FRESH_MS: u64 = 60 * 60_000;
const QUERY_WITHIN: Duration = Duration::from_secs(5);

/// Alerts ask every few seconds, and the sums read the orders of two years.
static LAST_READ: Mutex<Option<LastRead>> = Mutex::new(None);

#[derive(Clone)]
struct LastRead {
    model: Weak<ReadModel>,
    at: Timestamp,
    sales: Sales,
}

/// Net amounts by the buyer's country.
#[derive(Clone, Default)]
struct Sales {
    last_year: Vec<(String, Money)>,
    this_year: Vec<(String, Money)>,
}

pub async fn find(app: &App, now: Timestamp) -> Result<Option<FindingView>, Problem> {
    let table = app.read_now(|view| Ok(view.get::<Tax>(&())?))?.value;
    let Some(table) = table.filter(|table| !table.one_stop_shop && table.is_in_eu(&table.home, true)) else {
        return Ok(None);
    };
    let sales = recent_sales(app, table.home.country(), now).await;
    let this_year = count_euros(&table, &sales.this_year);
    let last_year = count_euros(&table, &sales.last_year);
    let (year, euros) = if last_year > THRESHOLD_EUROS {
        ("last", last_year)
    } else if this_year >= WARNING_EUROS {
        ("this", this_year)
    } else {
        return Ok(None);
    };
    let cause = format!(
        "sales of about {euros} EUR to other member states bore your own country's VAT {year} year; above {THRESHOLD_EUROS} EUR, the buyer's country's VAT is due"
    );
    Ok(Some(finding("one_stop_shop_threshold", None, cause, "shopctl explain one_stop_shop_threshold")))
}

/// Leaves out the countries in which the shop has since registered, because they get their own VAT now.
fn count_euros(table: &TaxTable, sales: &[(String, Money)]) -> i64 {
    let mut euros: i64 = 0;
    for (country, net) in sales {
        let is_abroad = vat_country(country) != vat_country(table.home.country());
        let is_member = table.is_in_eu(&Area::place(country, None, None), true);
        let is_registered = table.registrations.iter().any(|at| at.area.country() == country.as_str());
        if is_abroad
            && is_member
            && !is_registered
            && let Some((_, units)) = UNITS_PER_EURO.iter().find(|(code, _)| *code == net.currency.as_str())
        {
            euros = euros.saturating_add(net.amount / 10_i64.pow(net.currency.exponent()) / units);
        }
    }
    euros
}

async fn recent_sales(app: &App, home: &str, now: Timestamp) -> Sales {
    let model = Arc::downgrade(&app.read_model);
    let last = LAST_READ.lock().unwrap_or_else(PoisonError::into_inner).clone();
    let earlier = match last.filter(|last| last.model.ptr_eq(&model)) {
        Some(last) if now.since(last.at) < FRESH_MS => return last.sales,
        Some(last) => last.sales,
        None => Sales::default(),
    };
    // A read model that is busy or being rebuilt must not hide the other findings.
    let sales = read_sales(app, home.to_owned(), now).await.unwrap_or(earlier);
    let read = LastRead { model, at: now, sales: sales.clone() };
    *LAST_READ.lock().unwrap_or_else(PoisonError::into_inner) = Some(read);
    sales
}

async fn read_sales(app: &App, home: String, now: Timestamp) -> Result<Sales, Problem> {
    let zone = time_zone(app.read_now(|view| Ok(settings(view)?.time_zone))?.value.as_deref());
    let year = ShopZone::from(zone.clone()).date(now).year;
    let days = |year: u16| {
        let first = format!("{year}-01-01");
        let last = format!("{year}-12-31");
        Days::of(Some(&first), Some(&last), None, &zone, now)
    };
    let last_year = days(year - 1)?.period;
    let this_year = days(year)?.period;
    let deadline = Instant::now() + QUERY_WITHIN;
    let snapshot = app.read_model.snapshot(Lane::Long, deadline).await?;
    let read = snapshot.run(deadline, move |db| {
        Ok(Sales {
            last_year: distance_sales(db, &last_year, &home)?,
            this_year: distance_sales(db, &this_year, &home)?,
        })
    });
    Ok(read.await?)
}
