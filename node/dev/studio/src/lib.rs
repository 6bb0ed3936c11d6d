//! Draws the product images of the demo shop, so that the binary needs no photos.
//!
//! A [`Thing`] is a 3D model. A [`Photo`] arranges things and lights them, which is the slow part. It can then be
//! developed in any number of [`Look`]s.

mod jpeg;
mod label;
mod lettering;
mod light;
mod math;
mod model;
mod paint;
mod photo;
mod raster;
mod scenes;
#[cfg(test)]
mod tests;
mod things;

pub use paint::{Finish, Look};
pub use photo::Photo;
pub use things::Thing;
