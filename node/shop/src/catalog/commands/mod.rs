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
mod delete_image;
mod delete_originals;
mod delete_product;
mod edit_variants;
mod expire_images;
#[cfg(any(test, feature = "testing"))]
pub mod fixtures;
mod put_field;
mod record_image_size;
mod record_image_upload;
mod save_product;
#[cfg(test)]
mod size_tests;
#[cfg(test)]
mod stock_tests;
mod update_category;
mod update_product;
mod upsert_products;

pub use edit_variants::PriceEdit;

crate::commands! {
    "catalog":
    "create_product" => create_product::CreateProduct { adds_data: true, audited: true, restore: Discard, summary: "created a product" },
    "update_product" => update_product::UpdateProduct { adds_data: true, audited: true, restore: Discard, summary: "changed a product" },
    "delete_product" => delete_product::DeleteProduct { adds_data: false, audited: true, restore: Discard, summary: "deleted a product" },
    "upsert_products" => upsert_products::UpsertProducts { adds_data: true, audited: true, restore: Discard, summary: "imported products" },
    "create_category" => create_category::CreateCategory { adds_data: true, audited: true, restore: Discard, summary: "created a collection" },
    "update_category" => update_category::UpdateCategory { adds_data: true, audited: true, restore: Discard, summary: "changed a collection" },
    "delete_category" => delete_category::DeleteCategory { adds_data: false, audited: true, restore: Discard, since: 9, summary: "deleted a collection" },
    "record_image_size" => record_image_size::RecordImageSize { adds_data: true, audited: false, restore: Discard, since: 9 },
    "save_product" => save_product::SaveProduct { adds_data: true, audited: true, restore: Discard, since: 9, summary: "saved a product" },
    "edit_variants" => edit_variants::EditVariants { adds_data: true, audited: true, restore: Discard, since: 9, summary: "edited variants" },
    "put_field" => put_field::PutField { adds_data: true, audited: true, restore: Repeat, since: 10, summary: "saved a custom field" },
    "delete_field" => delete_field::DeleteField { adds_data: false, audited: true, restore: Discard, since: 10, summary: "deleted a custom field" },
    "begin_upload" => begin_upload::BeginUpload { adds_data: true, audited: false, restore: Discard, since: 10 },
    "add_upload_piece" => add_upload_piece::AddUploadPiece { adds_data: true, audited: false, restore: Discard, since: 10 },
    "complete_upload" => complete_upload::CompleteUpload { adds_data: false, audited: true, restore: Discard, since: 10, summary: "uploaded a file" },
    "cancel_upload" => cancel_upload::CancelUpload { adds_data: false, audited: false, restore: Discard, since: 10 },
    "delete_file" => delete_file::DeleteFile { adds_data: false, audited: true, restore: Discard, since: 10, summary: "deleted a file" },
    "record_image_upload" => record_image_upload::RecordImageUpload { adds_data: true, audited: false, restore: Discard, since: 12 },
    "delete_image" => delete_image::DeleteImage { adds_data: false, audited: true, restore: Repeat, since: 12, summary: "deleted an image" },
    "delete_originals" => delete_originals::DeleteOriginals { adds_data: false, audited: false, restore: Discard, since: 12 },
    "expire_images" => expire_images::ExpireImages { adds_data: false, audited: false, restore: Discard, since: 12 },
}
