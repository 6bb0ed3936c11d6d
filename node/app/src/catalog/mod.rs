//! Products, their images, and categories.

pub mod categories;
pub mod changes;
pub mod images;
pub mod products;
pub mod search;
