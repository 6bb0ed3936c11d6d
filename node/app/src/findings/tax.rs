//! Findings about tax rates, exchange rates, Stripe Tax and VIES.

use shop::calendar::UtcOffsets;
use shop::cluster::raise;
use shop::invoice::{Missing, MissingRate, WaitingInvoices, invoicing};
use shop::order::Orders;
use shop::pricing::tax::problems::{self, TaxProblem, TaxProblemKind};
use shop::pricing::tax::transactions::TaxCalls;
use shop::pricing::tax::{Importer, Tax, TaxTable, list_areas};
use shop::settings::settings;
use shop::storefront::storefront;
use shop::version::PARCEL_LIMIT_SINCE;
use shop::{Currency, Timestamp};
use shopnode_api_types::cluster::FindingView;
use shopnode_gateway::{App, Problem};
use storage::{Fault, Read, ReadBytes, Span};

use super::rules::{finding, in_log};
use crate::pricing::tax_categories::used_tax_categories;

/// A call that is outstanding for longer is not getting through.
const DUE_MS: u64 = 10 * 60_000;
const MAX_COUNTED: usize = 500;
/// The next ones appear as these are filled.
const MAX_GAPS: usize = 20;

pub fn find(read: &dyn ReadBytes, now: Timestamp) -> Result<Vec<FindingView>, Fault> {
    let mut findings = Vec::from_iter(problems::recent(read, now)?.iter().map(problem));
    findings.extend(waiting(read, now)?);
    findings.extend(waiting_invoices(read)?);
    findings.extend(british_parcels(read, now)?);
    Ok(findings)
}

/// Finds what the shop lacks to tell whether a parcel to Great Britain bears VAT.
fn british_parcels(read: &dyn ReadBytes, now: Timestamp) -> Result<Option<FindingView>, Fault> {
    let Some(table) = read.get::<Tax>(&())?.filter(TaxTable::sends_parcels_to_britain) else {
        return Ok(None);
    };
    let (cause, command) = match table.uk_importer {
        Some(Importer::Seller) => return Ok(None),
        None => {
            let mut cause = "the shop charges VAT on parcels above 135 GBP to Great Britain, so a buyer who imports one pays it twice".to_owned();
            if raise(read, PARCEL_LIMIT_SINCE)?.is_none() {
                cause.push_str("; you can choose the importer once the upgrade is finalized");
            }
            (cause, "shopctl explain uk_parcels_undecided".to_owned())
        }
        Some(Importer::Buyer) => {
            let rates = invoicing(read)?.settings.exchange_rates;
            let today = UtcOffsets::default().date(now).to_string();
            let has_rate = |currency: Currency| {
                let mut to_pounds = rates.iter().filter(|rate| rate.tax_currency.as_str() == "GBP");
                currency.as_str() == "GBP"
                    || to_pounds.any(|rate| rate.currency == currency && rate.valid_from <= today)
            };
            let mut currencies = storefront(read)?.settings.currencies;
            currencies.insert(0, settings(read)?.currency);
            let Some(currency) = currencies.into_iter().find(|currency| !has_rate(*currency)) else {
                return Ok(None);
            };
            (
                format!(
                    "larger orders in {currency} to Great Britain are rejected, because their value in GBP is unknown"
                ),
                format!("shopctl invoice rate {currency} GBP RATE --from {today}"),
            )
        }
    };
    Ok(Some(finding("uk_parcels_undecided", None, cause, command)))
}

fn waiting_invoices(read: &dyn ReadBytes) -> Result<Option<FindingView>, Fault> {
    let waiting =
        read.scan::<WaitingInvoices>(Span::all()).take(MAX_COUNTED).collect::<Result<Vec<_>, _>>()?;
    let first = waiting.iter().min_by_key(|(_, missing)| missing.rate().map(|rate| rate.date));
    let Some((id, missing)) = first else { return Ok(None) };
    let (need, command) = match missing {
        Missing::Rate(rate) => {
            let MissingRate { currency, tax_currency, date } = rate;
            let command =
                format!("shopctl invoice rate {currency} {tax_currency} RATE --from {}", rate.first_day());
            (format!("the rate from {currency} to {tax_currency} for {date}"), command)
        }
        Missing::RegistrationNumber => {
            let command = "shopctl tax register AREA --number NUMBER";
            ("the number of your tax registration".to_owned(), command.to_owned())
        }
        Missing::CompanyNumber => ("your SIREN".to_owned(), "shopctl explain invoices_wait".to_owned()),
    };
    let cause = format!(
        "invoices wait for a setting; orders affected: at least {}, and {} needs {need}",
        waiting.len(),
        read.get::<Orders>(id)?.map_or(0, |order| order.number),
    );
    Ok(Some(finding("invoices_wait", None, cause, command)))
}

/// Finds the categories in use that are taxed at the standard rate because they have no rate.
pub async fn gaps(app: &App, now: Timestamp) -> Result<Vec<FindingView>, Problem> {
    let Some(table) = app.read_now(|view| Ok(view.get::<Tax>(&())?))?.value else { return Ok(Vec::new()) };
    let gaps = table.gaps(&used_tax_categories(app).await?, now);
    let findings = gaps.into_iter().take(MAX_GAPS).map(|(category, areas)| {
        let areas = list_areas(&areas);
        let cause =
            format!("the tax category {category} has no rate for {areas}, so buyers pay the standard rate");
        let found = finding("tax_rate_missing", None, cause, "shopctl explain tax_rate_missing");
        FindingView { subject: Some(category.to_string()), ..found }
    });
    Ok(findings.collect())
}

fn problem(problem: &TaxProblem) -> FindingView {
    let TaxProblem { count, detail, last_at, .. } = problem;
    let orders = Vec::from_iter(problem.orders.iter().map(u64::to_string)).join(", ");
    let orders = format!("orders affected: {count}, most recently {orders}");
    let (code, cause, command) = match problem.kind {
        TaxProblemKind::Fallback => (
            "tax_fallback",
            format!(
                "the shop's own rates were used instead of Stripe Tax, so these sales are missing from its reports; {orders}"
            ),
            in_log("Stripe"),
        ),
        TaxProblemKind::CalculationRefused => (
            "tax_calculation_refused",
            format!(
                "Stripe Tax rejected a cart, most recently at {last_at}, so the cart cannot be ordered: {detail}"
            ),
            in_log("tax"),
        ),
        TaxProblemKind::TransactionFailed => (
            "tax_transaction_failed",
            format!(
                "the shop stopped retrying to record sales or refunds in Stripe Tax ({detail}); {orders}"
            ),
            in_log("Stripe"),
        ),
        TaxProblemKind::RequesterInvalid => (
            "vies_requester_invalid",
            format!(
                "VIES did not recognize the shop's VAT id {detail}, most recently at {last_at}, so checks have no consultation number"
            ),
            "shopctl tax show".to_owned(),
        ),
        TaxProblemKind::ViesBlocked => (
            "vies_blocked",
            format!(
                "VIES blocked the shop, most recently at {last_at}, so business customers are charged tax: {detail}"
            ),
            in_log("tax"),
        ),
    };
    FindingView { since: Some(problem.since), ..finding(code, None, cause, command) }
}

fn waiting(read: &dyn ReadBytes, now: Timestamp) -> Result<Option<FindingView>, Fault> {
    let all = read.scan::<TaxCalls>(Span::all());
    let late = all.filter(|entry| !matches!(entry, Ok((_, call)) if now.since(call.created_at) <= DUE_MS));
    let calls = late.take(MAX_COUNTED).collect::<Result<Vec<_>, _>>()?;
    let Some((id, oldest)) = calls.iter().min_by_key(|(_, call)| call.created_at) else { return Ok(None) };
    let cause = format!(
        "sales or refunds have not been recorded in Stripe Tax; orders affected: at least {}, the oldest is {}: {}",
        calls.len(),
        read.get::<Orders>(id)?.map_or(0, |order| order.number),
        oldest.last_error.as_deref().unwrap_or("not attempted yet"),
    );
    let found = finding("tax_transactions_wait", None, cause, in_log("Stripe"));
    Ok(Some(FindingView { since: Some(oldest.created_at), ..found }))
}
