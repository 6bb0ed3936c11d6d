//! The catalogue in the HTTP API: request bodies that become commands, and views of records.

mod category;
mod description;
mod details;
mod image;
mod list;
mod product;
mod search;
mod synonyms;
mod view;

pub use category::*;
pub use description::*;
pub(crate) use details::{read_product_details, read_variant_details};
pub use image::*;
pub use list::*;
pub use product::*;
pub use search::*;
pub use synonyms::*;
pub use view::*;
