//! Saved views of the lists `orders`, `products`, `customers` and `sql`.

use shop::Code;
use shop::user::Scope;
use shop::views::{DeleteView, views};
pub use shopnode_api_types::views::SavedView;
use shopnode_gateway::{Call, CommandResult, Problem};

/// Returns the scopes that read and change the views of a list.
fn scopes(list: &str) -> Result<(Scope, Scope), Problem> {
    Ok(match list {
        "orders" => (Scope::OrdersView, Scope::OrdersEdit),
        "products" => (Scope::CatalogRead, Scope::CatalogWrite),
        "customers" => (Scope::CustomersRead, Scope::CustomersWrite),
        "sql" => (Scope::SqlRead, Scope::SqlRead),
        _ => return Err(Problem::new(Code::NotFound, "only orders, products, customers and sql have views")),
    })
}

/// Returns the views of a list, by name.
///
/// # Errors
/// `forbidden` without the scope that reads the list, and as [`Call::read`].
pub async fn list_views(call: &Call, list: &str) -> Result<Vec<SavedView>, Problem> {
    call.require(scopes(list)?.0)?;
    let list = list.to_owned();
    let found = call.read(move |view| Ok(views(view, &list)?)).await?.value;
    Ok(found.into_iter().map(|(name, query)| SavedView { name, query }).collect())
}

/// Creates a view, or replaces the one with this name.
///
/// # Errors
/// `forbidden` without the scope that changes the list's records, `invalid_value`, and as [`Call::execute`].
pub async fn save_view(
    call: &Call,
    list: &str,
    name: String,
    query: String,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    call.require(scopes(list)?.1)?;
    call.execute(SavedView { name, query }.command(list)?, fingerprint).await
}

/// Deletes a view.
///
/// # Errors
/// `not_found`, and as [`save_view`].
pub async fn delete_view(call: &Call, list: &str, name: &str) -> Result<CommandResult, Problem> {
    call.require(scopes(list)?.1)?;
    let command = DeleteView { list: list.to_owned(), name: name.to_owned() };
    call.execute(command, call.fingerprint(name.as_bytes())).await
}
