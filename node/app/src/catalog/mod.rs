//! Products and their images.

pub mod images;
pub mod products;
pub mod search;
