//! VAT for other member states by quarter. An order counts by its documents, or else by its ledger, and never by both.
//!
//! Sources: Annex III of Implementing Regulation (EU) 2020/194, and articles 369g and 369h of Directive 2006/112/EC.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use jiff::tz::TimeZone;
use rusqlite::{Connection, params};
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::Invoicing;
use shop::pricing::tax::{TaxRate, TaxTable, vat_country};
use shop::pricing::{Area, Percent};
use shop::{Currency, Timestamp};
use shopnode_api_types::books::{
    OneStopShopAmounts, OneStopShopReport, OneStopShopRow, OneStopShopTotal, Quarter, RateType,
};
use shopnode_api_types::report::{TaxBasis, TaxFigures};

use super::{OrderFacts, add, get, parse, replacements};
use crate::reports::entries::{self, Head, Sold, currency, damaged};
use crate::tables::tax_group;
use crate::{Error, packed};

const NORTHERN_IRELAND: &str = "XI";

/// A credit note corrects the quarter of the latest of its invoices that has the rate.
const TAXES: &str = "
    SELECT i.order_id, t.area, t.country, t.percent, t.currency, t.net, t.tax, i.id, sale.id, sale.date, t.services_net, t.services_tax
    FROM invoices i CROSS JOIN invoice_taxes t ON t.invoice_id = i.id
    CROSS JOIN invoices sale ON sale.id = coalesce((
        SELECT max(u.invoice_id) FROM json_each(i.corrects) j
        CROSS JOIN invoice_taxes u ON u.invoice_id = j.value AND u.area = t.area AND u.percent = t.percent
    ), i.id)
    WHERE i.date BETWEEN ?1 AND ?2 AND NOT i.is_test AND t.percent > 0 AND t.country != ?3 AND t.reason IS NOT 'origin'";

/// The taxable amount and the tax under each key: first of everything, then of services.
type Sums = BTreeMap<(Currency, Quarter, String, Reverse<i64>), (Percent, [i64; 4])>;

/// Returns the figures of a quarter.
///
/// # Errors
/// `query_limit_exceeded` if a sum overflows, and when the database cannot be read.
pub fn one_stop_shop(
    db: &Connection,
    (quarter, zone): (Quarter, &TimeZone),
    table: Option<&TaxTable>,
    invoicing: &Invoicing,
    now: Timestamp,
) -> Result<OneStopShopReport, Error> {
    let period = quarter.period(zone)?;
    let home =
        table.filter(|table| table.is_in_eu(&table.home, true)).map(|table| state(table.home.country()));
    let mut report = OneStopShopReport {
        quarter: quarter.to_string(),
        is_over: period.ends_at <= now,
        period,
        is_enabled: table.is_some_and(|table| table.one_stop_shop),
        home: home.map(str::to_owned),
        basis: TaxBasis::of(false, false, invoicing.settings.issue_on),
        orders_without_invoice: 0,
        supplies: Vec::new(),
        corrections: Vec::new(),
        totals: Vec::new(),
    };
    let Some((table, home)) = table.zip(home) else { return Ok(report) };
    let places = Places { db, table, home };
    let mut sums = Sums::new();
    let orders = OrderFacts { db, invoicing };
    let mut count = |key: (Currency, Quarter, String), percent: Percent, amounts: [i64; 4]| {
        let sum =
            sums.entry((key.0, key.1, key.2, Reverse(percent.millionths()))).or_insert((percent, [0; 4]));
        sum.1.iter_mut().zip(amounts).try_for_each(|(sum, amount)| add(sum, amount))
    };

    let mut has_documents = false;
    let tax_dates = replacements::tax_dates(db, &report.period)?;
    let mut select = db.prepare(TAXES)?;
    let mut rows = select.query(params![report.period.from, report.period.to, home])?;
    while let Some(row) = rows.next()? {
        let order: OrderId = get(row, 0)?;
        let area: String = row.get(1)?;
        let country: String = row.get(2)?;
        if let Some(state) = places.member_state(&area, &country, order)?
            && orders.counts_by_documents(order)?
        {
            has_documents = true;
            let own: InvoiceId = get(row, 7)?;
            let sale: InvoiceId = get(row, 8)?;
            let date: String = row.get(9)?;
            let date = tax_dates.get(&own).or(tax_dates.get(&sale)).unwrap_or(&date);
            let key = (get(row, 4)?, Quarter::of(parse(date)?).min(quarter), state);
            count(
                key,
                parse(&row.get::<_, f64>(3)?.to_string())?,
                [row.get(5)?, row.get(6)?, row.get(10)?, row.get(11)?],
            )?;
        }
    }

    let mut derived = BTreeSet::new();
    entries::each(db, &report.period, Sold::Taxed, invoicing, "taxes, services", |entry| {
        let mut items = entry.items;
        let mut services = entry.further_items()?;
        while !items.is_empty() || !services.is_empty() {
            let (key, amounts) = if items.is_empty() {
                let (key, [net, tax]) = packed::take(&mut services).ok_or_else(damaged)?;
                (key, [0, 0, net, tax])
            } else {
                let (key, values) = packed::take(&mut items).ok_or_else(damaged)?;
                let figures = TaxFigures::of(values);
                (key, [figures.net, figures.tax, 0, 0])
            };
            let group = tax_group(key).ok_or_else(damaged)?;
            let Some((area, country)) = group.area.zip(group.country) else { continue };
            if group.percent.millionths() == 0 || country == home {
                continue;
            }
            let order: OrderId = parse(entry.order_id)?;
            if !orders.counts_by_documents(order)?
                && let Some(state) = places.member_state(&area, &country, order)?
            {
                let head = Head::unpack(entry.figures)?;
                let sold_at = if head.is_sale() { None } else { orders.taxed_from(order)? };
                let of_sale = sold_at.map_or(quarter, |at| Quarter::at(at, zone));
                count((currency(head.currency)?, of_sale, state), group.percent, amounts)?;
                derived.insert(order);
            }
        }
        Ok(())
    })?;
    report.orders_without_invoice = derived.len() as u64;
    report.basis = TaxBasis::of(has_documents, !derived.is_empty(), invoicing.settings.issue_on);
    list(sums, table, &mut report)?;
    Ok(report)
}

fn list(sums: Sums, table: &TaxTable, report: &mut OneStopShopReport) -> Result<(), Error> {
    let mut balances = BTreeMap::<(Currency, String), [i64; 2]>::new();
    for ((currency, quarter, member_state, _), (percent, [taxable, tax, of_services, on_services])) in sums {
        let goods = OneStopShopAmounts { taxable: taxable - of_services, tax: tax - on_services };
        let services = match member_state.as_str() {
            // It takes part only with goods.
            NORTHERN_IRELAND => OneStopShopAmounts::default(),
            _ => OneStopShopAmounts { taxable: of_services, tax: on_services },
        };
        if [goods, services] == [OneStopShopAmounts::default(); 2] {
            continue;
        }
        let taxable = goods.taxable + services.taxable;
        let tax = goods.tax + services.tax;
        let quarter = quarter.to_string();
        let rate_type = rate_type(table, &member_state, percent);
        let is_correction = quarter != report.quarter;
        add(
            &mut balances.entry((currency, member_state.clone())).or_default()[usize::from(is_correction)],
            tax,
        )?;
        let rows = if is_correction { &mut report.corrections } else { &mut report.supplies };
        rows.push(OneStopShopRow {
            quarter,
            member_state,
            percent,
            rate_type,
            currency,
            taxable,
            tax,
            goods,
            services,
        });
    }
    let mut totals = BTreeMap::new();
    for ((currency, _), [supplies, corrections]) in balances {
        let total = totals.entry(currency).or_insert(OneStopShopTotal {
            currency,
            supplies: 0,
            corrections: 0,
            due: 0,
        });
        add(&mut total.supplies, supplies)?;
        add(&mut total.corrections, corrections)?;
        add(&mut total.due, supplies.saturating_add(corrections).max(0))?;
    }
    report.totals = totals.into_values().collect();
    Ok(())
}

fn rate_type(table: &TaxTable, member_state: &str, percent: Percent) -> Option<RateType> {
    let is_it = |rate: &&TaxRate| rate.percent == percent && state(rate.area.country()) == member_state;
    let has_category = table.rates.iter().filter(is_it).map(|rate| rate.category.is_some()).min()?;
    Some(if has_category { RateType::Reduced } else { RateType::Standard })
}

/// Of the United Kingdom, only Northern Ireland takes part.
fn state(country: &str) -> &str {
    match country {
        "GB" => NORTHERN_IRELAND,
        other => vat_country(other),
    }
}

struct Places<'a> {
    db: &'a Connection,
    table: &'a TaxTable,
    home: &'a str,
}

impl Places<'_> {
    /// Returns the member state for which a tax was charged, unless it is the shop's own.
    fn member_state(&self, area: &str, country: &str, order: OrderId) -> Result<Option<String>, Error> {
        let state = state(country);
        let counts = if state == self.home {
            false
        } else if state == NORTHERN_IRELAND {
            self.is_northern_irish(order)?
        } else {
            let area = area.parse::<Area>().ok().filter(|area| !area.is_everywhere());
            self.table.is_in_eu(&area.unwrap_or_else(|| Area::place(country, None, None)), true)
        };
        Ok(counts.then(|| state.to_owned()))
    }

    /// The rates are those of Great Britain, where only a shop that is registered there charges them.
    fn is_northern_irish(&self, order: OrderId) -> Result<bool, Error> {
        if self.table.registrations.iter().all(|registration| registration.area.country() != "GB") {
            return Ok(true);
        }
        let select =
            "SELECT count(*) > 0 FROM orders WHERE id = ? AND (country = 'XI' OR postal_code LIKE 'BT%')";
        Ok(self.db.prepare_cached(select)?.query_one([order.to_string()], |row| row.get(0))?)
    }
}
