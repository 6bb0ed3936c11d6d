//! The lists of orders, customers, products and stock, for staff.
//!
//! The state answers a query that its own indexes cover, so that such a query never waits for the read model. For any
//! other, the read model finds the keys, and the state provides the records.

use shop::Code;
use shop::catalog::{self, Sku};
use shop::ids::{LocationId, OrderId, ProductId};
use shop::inventory::{self, Stock, StockLevel};
use shop::user::{self, Scope};
use shop::{input, order};
use shopnode_api_types::catalog::{ProductView, ProductsQuery};
use shopnode_api_types::inventory::{StockQuery, StockView};
use shopnode_api_types::order::{OrderView, OrdersQuery};
use shopnode_api_types::user::{CustomerView, CustomersQuery};
use shopnode_api_types::{CountedPage, Cursor, Page};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::{Lane, lists};
use storage::{Fault, Read, View};

use crate::catalog::products::shown_to;

type Listed<T> = Result<ReadResult<CountedPage<T>>, Problem>;

/// Returns a page of orders.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::query`].
pub async fn list_orders(call: &Call, query: OrdersQuery) -> Listed<OrderView> {
    if query.needs_read_model() {
        let query = with_shop_facts(call, query)?;
        let ids = call.query(Lane::Quick, move |db| lists::orders(db, &query)).await?;
        let item = |view: &View<'_>, id| {
            Ok(order::queries::get(view, id)?.map(|order| OrderView::for_staff(id, &order)))
        };
        return load(call, ids, item).await;
    }
    let after: Option<OrderId> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let filter = query.filter();
    let limit = query.limit.unwrap_or_default().get();
    call.read(move |view| {
        let found = order::queries::list(view, filter, after, limit)?;
        Ok(Page::of(found, |(id, order)| OrderView::for_staff(id, &order)).into())
    })
    .await
}

/// Returns a page of customers.
///
/// # Errors
/// As [`list_orders`].
pub async fn list_customers(call: &Call, query: CustomersQuery) -> Listed<CustomerView> {
    if query.purchases != Some(true) {
        return customers(call, query).await;
    }
    let mut seen = customers(call, query).await?;
    crate::customer::buyers::add_purchases(call, &mut seen.value.data).await?;
    Ok(seen)
}

async fn customers(call: &Call, query: CustomersQuery) -> Listed<CustomerView> {
    if query.needs_read_model() {
        let ids = call.query(Lane::Quick, move |db| lists::customers(db, &query)).await?;
        let item = |view: &View<'_>, id| {
            Ok(user::customer(view, id, None)?.map(|customer| CustomerView::for_staff(id, &customer)))
        };
        return load(call, ids, item).await;
    }
    let (filter, after, limit) = query.read()?;
    call.read(move |view| {
        let found = user::customers(view, &filter, after, limit)?;
        Ok(Page::of(found, |(id, customer)| CustomerView::for_staff(id, &customer)).into())
    })
    .await
}

/// Returns a page of products of every status.
///
/// # Errors
/// As [`list_orders`] and [`authorize_filters`].
pub async fn list_products(call: &Call, query: ProductsQuery) -> Listed<ProductView> {
    authorize_filters(call, &query)?;
    let show = shown_to(call);
    if query.needs_read_model() {
        let ids = call.query(Lane::Quick, move |db| lists::products(db, &query)).await?;
        let item =
            move |view: &View<'_>, id| Ok(catalog::product(view, id)?.map(|product| show(id, &product)));
        return load(call, ids, item).await;
    }
    let (filter, after, limit) = query.read()?;
    call.read(move |view| {
        let found = catalog::products(view, &filter, after, limit)?;
        Ok(Page::of(found, |(id, product)| show(id, &product)).into())
    })
    .await
}

/// As [`list_products`], for a caller that does not show every variant. It always waits for the read model.
///
/// # Errors
/// As [`list_products`].
pub async fn list_product_ids(call: &Call, query: ProductsQuery) -> Listed<ProductId> {
    authorize_filters(call, &query)?;
    let ids = call.query(Lane::Quick, move |db| lists::products(db, &query)).await?;
    load(call, ids, |_: &View<'_>, id| Ok(Some(id))).await
}

/// Checks that the caller may know what the filters reveal.
///
/// # Errors
/// `forbidden` for a filter by stock without the scope that reads it.
pub fn authorize_filters(call: &Call, query: &ProductsQuery) -> Result<(), Problem> {
    for (name, filter) in [("low_stock", query.low_stock), ("out_of_stock", query.out_of_stock)] {
        if filter.is_some() && !call.principal.has(Scope::StockRead) {
            let detail = format!("{name}: these credentials lack the scope stock:read");
            return Err(Problem::new(Code::Forbidden, detail));
        }
    }
    Ok(())
}

/// As [`authorize_filters`], for stock.
///
/// # Errors
/// `forbidden` for a search of products without the scope that reads them.
pub fn authorize_stock_filters(call: &Call, query: &StockQuery) -> Result<(), Problem> {
    if query.product.is_some() && !call.principal.has(Scope::CatalogRead) {
        return Err(Problem::new(Code::Forbidden, "product: these credentials lack the scope catalog:read"));
    }
    Ok(())
}

/// Returns a page of stock.
///
/// # Errors
/// As [`list_orders`].
pub async fn list_stock(call: &Call, query: StockQuery) -> Listed<StockView> {
    authorize_stock_filters(call, &query)?;
    if query.needs_read_model() {
        let keys = call.query(Lane::Quick, move |db| lists::stock(db, &query)).await?;
        let item = |view: &View<'_>, key: (Sku, LocationId)| {
            let row = view.get::<Stock>(&key)?;
            Ok(row.map(|row| StockView::from(&StockLevel { sku: key.0, location: key.1, row })))
        };
        return load(call, keys, item).await;
    }
    let after: Option<(Sku, LocationId)> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    call.read(move |view| {
        let page = match &query.sku {
            // A SKU has at most one row for each location, and a shop has few locations.
            Some(sku) => {
                let levels = stock_of(view, sku)?.iter().map(StockView::from).collect();
                let key = |level: &StockView| (level.sku.clone(), level.location_id);
                Page::cut(levels, key, |_| true, after, query.limit)
            }
            None => Page::of(inventory::queries::list(view, after, limit)?, |level| StockView::from(&level)),
        };
        Ok(page.into())
    })
    .await
}

/// Returns the stock of a SKU at all locations, also if it is no longer for sale. A mistyped SKU finds the stock of the
/// SKU that was meant.
///
/// # Errors
/// When the state cannot be read.
pub fn stock_of(view: &View<'_>, typed: &Sku) -> Result<Vec<StockLevel>, Fault> {
    let rows = inventory::queries::stock_of(view, typed)?;
    match input::sku(view, typed)? {
        Some(meant) if rows.is_empty() => inventory::queries::stock_of(view, &meant),
        _ => Ok(rows),
    }
}

/// Replaces keys by their records. A record that was deleted meanwhile is left out.
async fn load<K: Send + 'static, T: Send + 'static>(
    call: &Call,
    keys: ReadResult<CountedPage<K>>,
    item: impl Fn(&View<'_>, K) -> Result<Option<T>, Fault> + Send + 'static,
) -> Listed<T> {
    let ReadResult { value: CountedPage { data, next_cursor, count, count_capped }, index } = keys;
    let items = call.read_after(index, move |view| {
        Ok(data
            .into_iter()
            .filter_map(|key| item(view, key).transpose())
            .collect::<Result<Vec<T>, Fault>>()?)
    });
    // The state is at least as new as the read model.
    Ok(ReadResult {
        value: CountedPage { data: items.await?.value, next_cursor, count, count_capped },
        index,
    })
}

/// Adds what the read model does not know.
pub(crate) fn with_shop_facts(call: &Call, query: OrdersQuery) -> Result<OrdersQuery, Problem> {
    // Only a trial ships test orders unasked, so only there are they to be shipped.
    let holds_test_orders = !call.app.is_trial();
    let was_time_rewound = call.app.read_now(|view| Ok(shop::cluster::rewound_from(view)?))?.value.is_some();
    Ok(OrdersQuery { holds_test_orders, was_time_rewound, ..query })
}
