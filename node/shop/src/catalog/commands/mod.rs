//! The commands of the catalogue, one file each.

mod create_category;
mod create_product;
mod delete_product;
#[cfg(any(test, feature = "testing"))]
pub mod fixtures;
mod update_category;
mod update_product;
mod upsert_products;

crate::commands! {
    "catalog":
    "create_product" => create_product::CreateProduct { adds_data: true, audited: true },
    "update_product" => update_product::UpdateProduct { adds_data: true, audited: true },
    "delete_product" => delete_product::DeleteProduct { adds_data: false, audited: true },
    "upsert_products" => upsert_products::UpsertProducts { adds_data: true, audited: true },
    "create_category" => create_category::CreateCategory { adds_data: true, audited: true },
    "update_category" => update_category::UpdateCategory { adds_data: true, audited: true },
}
