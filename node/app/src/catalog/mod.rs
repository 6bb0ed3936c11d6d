//! Products, their images, and categories.

pub mod categories;
pub mod changes;
pub mod deleted_images;
pub mod duplicate;
pub mod fields;
pub mod images;
pub mod lost_images;
pub mod members;
pub mod products;
pub mod search;
pub mod unused_images;
