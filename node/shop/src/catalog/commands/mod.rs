//! The commands of the catalogue, one file each.

mod add_upload_piece;
mod begin_upload;
mod cancel_upload;
mod complete_upload;
mod create_category;
mod create_product;
mod delete_category;
mod delete_field;
mod delete_file;
mod delete_product;
mod edit_variants;
#[cfg(any(test, feature = "testing"))]
pub mod fixtures;
mod put_field;
mod record_image_size;
mod save_product;
#[cfg(test)]
mod stock_tests;
mod update_category;
mod update_product;
mod upsert_products;

pub use edit_variants::PriceEdit;

crate::commands! {
    "catalog":
    "create_product" => create_product::CreateProduct { adds_data: true, audited: true, restore: Discard },
    "update_product" => update_product::UpdateProduct { adds_data: true, audited: true, restore: Discard },
    "delete_product" => delete_product::DeleteProduct { adds_data: false, audited: true, restore: Discard },
    "upsert_products" => upsert_products::UpsertProducts { adds_data: true, audited: true, restore: Discard },
    "create_category" => create_category::CreateCategory { adds_data: true, audited: true, restore: Discard },
    "update_category" => update_category::UpdateCategory { adds_data: true, audited: true, restore: Discard },
    "delete_category" => delete_category::DeleteCategory { adds_data: false, audited: true, restore: Discard, since: 9 },
    "record_image_size" => record_image_size::RecordImageSize { adds_data: true, audited: false, restore: Discard, since: 9 },
    "save_product" => save_product::SaveProduct { adds_data: true, audited: true, restore: Discard, since: 9 },
    "edit_variants" => edit_variants::EditVariants { adds_data: true, audited: true, restore: Discard, since: 9 },
    "put_field" => put_field::PutField { adds_data: true, audited: true, restore: Discard, since: 10 },
    "delete_field" => delete_field::DeleteField { adds_data: false, audited: true, restore: Discard, since: 10 },
    "begin_upload" => begin_upload::BeginUpload { adds_data: true, audited: false, restore: Discard, since: 10 },
    "add_upload_piece" => add_upload_piece::AddUploadPiece { adds_data: true, audited: false, restore: Discard, since: 10 },
    "complete_upload" => complete_upload::CompleteUpload { adds_data: false, audited: true, restore: Discard, since: 10 },
    "cancel_upload" => cancel_upload::CancelUpload { adds_data: false, audited: false, restore: Discard, since: 10 },
    "delete_file" => delete_file::DeleteFile { adds_data: false, audited: true, restore: Discard, since: 10 },
}
