//! The home page, and the search for everything.

mod checklist;
mod search;

use jiff::ToSpan;
use serde_json::{Value, json};
use shop::user::Scope;
use shop::{Code, Timestamp};
use shopnode_api_types::Limit;
use shopnode_api_types::order::{OrdersQuery, RefundFilter};
use shopnode_api_types::report::SalesReportQuery;
use shopnode_app::backups::last_restore;
use shopnode_app::lists::list_orders;
use shopnode_app::{findings, labels, reports};
use shopnode_gateway::{Policy, Problem, Routes};
use shopnode_operations as op;

use crate::kit::{ConsoleRoutes, Page, Screen};
use crate::reports::chart::{points, today};
use crate::{orders, returns, stock};

const NEWEST_ORDERS: u16 = 5;
const RESTORE_NOTICE_MILLIS: u64 = 7 * 86_400_000;

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console", show, Policy::any_staff())
        .post("/console", checklist::answer, op::PatchSettings)
        .get("/console/settings", settings, Policy::any_staff())
        .get("/console/settings/next", checklist::next, op::PatchSettings)
        .get("/console/search", search::show, op::SearchEverything)
}

async fn settings(page: Page) -> Screen {
    page.show("home/settings.html", json!({}))
}

async fn show(page: Page) -> Result<Screen, Problem> {
    let count = |view| part(&page, Scope::OrdersView, orders::count(&page, view));
    let withdrawals = part(&page, Scope::OrdersView, crate::withdrawals::waiting(&page));
    let (
        has_applications,
        withdrawals,
        to_ship,
        unpaid,
        payment_problems,
        shipping_problems,
        returns,
        low_stock,
        sales,
        newest,
        money_waits,
        findings,
        checklist,
        sample,
    ) = tokio::join!(
        part(&page, Scope::CustomersRead, crate::customers::applications::any_pending(&page)),
        withdrawals,
        count("to_ship"),
        count("unpaid"),
        count("payment_problems"),
        part(&page, Scope::OrdersView, labels::count_to_check(&page.call)),
        part(&page, Scope::OrdersView, returns::to_do(&page)),
        part(&page, Scope::StockRead, stock::low_count(&page)),
        part(&page, Scope::ReportsRead, sales(&page)),
        part(&page, Scope::OrdersView, newest_orders(&page, None)),
        part(&page, Scope::OrdersView, newest_orders(&page, Some(RefundFilter::Waiting))),
        part(&page, Scope::ClusterRead, findings::find(&page.call.app)),
        part(&page, Scope::SettingsWrite, checklist::steps(&page)),
        part(&page, Scope::SettingsWrite, checklist::sample(&page)),
    );
    let restore = part(&page, Scope::BackupsWrite, async {
        Ok(page.call.app.read_now(|view| Ok(last_restore(view)?))?.value)
    })
    .await?;
    let restored_at = restore
        .flatten()
        .map(|restore| restore.restored_at)
        .filter(|at| page.call.app.clock.now().since(*at) < RESTORE_NOTICE_MILLIS);
    let content = json!({
        "to_ship": to_ship?, "unpaid": unpaid?, "payment_problems": payment_problems?, "low_stock": low_stock?,
        "sales": sales?, "newest": newest?, "money_waits": money_waits?, "findings": findings?.map(crate::system::keyed_findings), "checklist": checklist?, "sample": sample?.flatten().map(|sample| sample.path),
        "returns": returns?, "shipping_problems": shipping_problems?, "has_sandbox": has_sandbox(&page),
        "withdrawals": withdrawals?, "restored_at": restored_at, "has_applications": has_applications?,
        "tax_rules": crate::invoices::country::tax_rules(&page, page.settings.country.as_deref()),
        "hidden_from_public": page.settings.hidden_from_public,
        "omits_tests": crate::reports::omits_tests(&page),
    });
    Ok(page.show("home/home.html", content))
}

/// Reads one part of the page, if the member may see it. The page must open during an outage, so a part that needs a quorum
/// or the read model may be missing.
fn part<'a, T>(
    page: &'a Page,
    scope: Scope,
    read: impl Future<Output = Result<T, Problem>> + Send + 'a,
) -> impl Future<Output = Result<Option<T>, Problem>> + Send + 'a {
    let read = page.may(scope).then(|| Box::pin(read));
    async move {
        let Some(read) = read else { return Ok(None) };
        match read.await {
            Err(problem)
                if problem.status().is_server_error() || problem.code() == Code::QueryLimitExceeded =>
            {
                Ok(None)
            }
            other => other.map(Some),
        }
    }
}

/// Returns the sales of the last 30 days. If they would hold up the page, it asks for them afterwards with `sales=true`.
async fn sales(page: &Page) -> Result<Value, Problem> {
    if page.parameter("sales").is_none() && has_many_orders(page).await? {
        return Ok(json!({"is_deferred": true}));
    }
    let from = Some(today(page).saturating_sub(29.days()).to_string());
    let report =
        reports::sales(&page.call, SalesReportQuery { from, ..SalesReportQuery::default() }).await?.value;
    let currency = page.settings.currency;
    let (own, others): (Vec<_>, Vec<_>) = report.totals.iter().partition(|total| total.currency == currency);
    let total = own.first().map(|total| total.figures).unwrap_or_default();
    Ok(
        json!({"period": report.period, "total": total, "others": others, "days": points(page, &report, currency)?}),
    )
}

/// Returns whether the last 30 days have more orders than a list counts.
async fn has_many_orders(page: &Page) -> Result<bool, Problem> {
    let from = Timestamp::from_millis(page.call.app.clock.now().millis().saturating_sub(30 * 86_400_000));
    let query =
        OrdersQuery { from: Some(from), count: Some(true), limit: Limit::new(1), ..OrdersQuery::default() };
    Ok(list_orders(&page.call, query).await?.value.count_capped == Some(true))
}

async fn newest_orders(page: &Page, refund: Option<RefundFilter>) -> Result<Value, Problem> {
    let query = OrdersQuery { refund, limit: Limit::new(NEWEST_ORDERS), ..OrdersQuery::default() };
    Ok(json!(list_orders(&page.call, query).await?.value.data))
}

/// Returns whether the checkout offers a provider's sandbox.
fn has_sandbox(page: &Page) -> bool {
    let providers = page.call.app.providers();
    providers.has_test_connection || (providers.sandbox && !providers.has_live_connection)
}
