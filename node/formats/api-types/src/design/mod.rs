//! The storefront's design in the HTTP API, and what a theme declares of it.

mod declarations;
mod draft;
mod value;
mod view;

pub use declarations::*;
pub use draft::*;
pub use view::*;
