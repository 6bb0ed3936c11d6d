//! Lists the files that an order has bought, and checks the links to them.

use std::collections::BTreeSet;

use shop::actor::Caller;
use shop::catalog::{PrivateFile, Slug};
use shop::ids::{CustomerId, OrderId};
use shop::order::downloads::{self, Access, Download};
use shop::order::{Order, queries};
use shop::private::Private;
use shop::storefront::storefront;
use shop::user::Scope;
use shop::{Code, Timestamp};
use shopnode_api_types::order::{DownloadFileView, DownloadView};
use shopnode_auth::DownloadToken;
use shopnode_gateway::{App, Call, Problem, ReadResult};
use storage::{Fault, View};

use super::{caller, order_not_found};
use crate::invoices::retention::customer_orders;

/// Returns the lines that have files. Their links begin with `base`. Without it, they have none.
///
/// # Errors
/// When the state cannot be read.
pub fn downloads_of(
    app: &App,
    view: &View<'_>,
    id: OrderId,
    order: &Order,
    base: Option<&str>,
) -> Result<Vec<DownloadView>, Fault> {
    let shown = |download: Download| {
        let Download { position, access, available_on, files } = download;
        let file = |file: &(Slug, PrivateFile)| {
            let path = app.keys.guests.download_path(id, order.link_generation, position, file);
            let url = base.filter(|_| access.has_links()).map(|base| Private(format!("{base}{path}")));
            DownloadFileView { name: file.1.name.clone(), bytes: file.1.bytes, url }
        };
        let line = &order.lines[usize::from(position)];
        DownloadView {
            line: position,
            sku: line.sku.clone(),
            title: line.title.clone(),
            access,
            available_on: available_on.map(|day| day.to_string()),
            files: files.iter().map(file).collect(),
        }
    };
    // Most orders have no files, and need not read the providers.
    let is_test_mode = order.paid_lines > 0 && app.providers().is_test_mode();
    let allows_test = is_test_mode && is_private(app, view, order)?;
    let found = downloads::of_order(view, order, app.clock.now(), allows_test)?;
    Ok(found.into_iter().map(shown).collect())
}

/// Returns whether the public cannot have placed the order. Everybody knows the numbers of test cards.
fn is_private(app: &App, view: &View<'_>, order: &Order) -> Result<bool, Fault> {
    if app.is_trial() {
        return Ok(true);
    }
    // The password does not cover the merchant's own storefront.
    let locked_at = storefront(view)?.locked_at.filter(|_| app.storefront.is_none());
    Ok(locked_at.is_some_and(|locked_at| locked_at < order.created_at))
}

/// Returns the downloads of an order that the caller may see.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn own_downloads(call: &Call, id: OrderId) -> Result<ReadResult<Vec<DownloadView>>, Problem> {
    list_downloads(call, id, caller(call, id, Scope::OrdersView).await?).await
}

/// As [`own_downloads`], for a caller who is known. Staff get no links: the right to read orders is no right to the files.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn list_downloads(
    call: &Call,
    id: OrderId,
    caller: Caller,
) -> Result<ReadResult<Vec<DownloadView>>, Problem> {
    let app = call.app.clone();
    let found = call.read(move |view| {
        let order = queries::get(view, id)?.filter(|order| caller.may_touch(order.owner));
        let base = (caller != Caller::Staff).then(|| app.public_base.trim_end_matches('/'));
        Ok(downloads_of(&app, view, id, &order.ok_or_else(order_not_found)?, base)?)
    });
    found.await
}

/// Returns the titles of the paid downloads that a customer would lose in an erasure, including those that are not released yet.
///
/// # Errors
/// As [`Call::read`].
pub async fn paid_titles(call: &Call, customer: CustomerId) -> Result<BTreeSet<String>, Problem> {
    let app = call.app.clone();
    let found = call.read(move |view| {
        let mut titles = BTreeSet::new();
        for id in customer_orders(view, customer)? {
            let Some(order) = queries::get(view, id)? else { continue };
            let all = downloads_of(&app, view, id, &order, None)?.into_iter();
            let paid =
                all.filter(|download| download.access.has_links() || download.access == Access::NoFile);
            titles.extend(paid.map(|download| download.title));
        }
        Ok(titles)
    });
    Ok(found.await?.value)
}

/// Returns the file that a link opens now, and when its order was placed.
///
/// # Errors
/// `not_found`, `download_unavailable`, `rate_limited`, and as [`Call::read`].
pub async fn open_download(call: &Call, token: &str) -> Result<(PrivateFile, Timestamp), Problem> {
    let unknown =
        || Problem::new(Code::NotFound, "this link is incomplete or was replaced, or its file was removed");
    let token = DownloadToken::parse(token).ok_or_else(unknown)?;
    let app = &call.app;
    let now = app.clock.now();
    let is_test_mode = app.providers().is_test_mode();
    let found = call.read_records(|view| {
        let order = queries::get(view, token.order)?.ok_or_else(unknown)?;
        let allows_test = is_test_mode && is_private(app, view, &order)?;
        let download = downloads::of_line(view, &order, token.line, now, allows_test)?.ok_or_else(unknown)?;
        let mut files = download.files.into_iter();
        let file = files.find(|(key, _)| app.keys.guests.opens_download(&token, order.link_generation, key));
        Ok((download.access, (file.ok_or_else(unknown)?.1, order.created_at)))
    });
    // A link may have been passed on, so the answer says nothing about the order's money.
    let detail = match found.await?.value {
        (Access::Granted, opened) => {
            return app.rate_limits.charge_download(token.rate_key()).map(|()| opened);
        }
        (Access::PreOrder, _) => "this file is not released yet",
        _ => "the order no longer includes this file",
    };
    Err(Problem::new(Code::DownloadUnavailable, detail))
}
