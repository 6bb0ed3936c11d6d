//! Orders in the HTTP API.

mod cancel;
mod claim;
mod draft;
pub(crate) mod fulfil;
mod list;
mod patch;
mod place;
mod timeline;
mod view;

pub use cancel::*;
pub use claim::*;
pub use draft::*;
pub use fulfil::*;
pub use list::*;
pub use patch::*;
pub use place::*;
pub use timeline::*;
pub use view::*;
