//! Orders in the HTTP API.

mod adjustment;
mod batch;
mod cancel;
mod claim;
mod contact;
mod download;
mod draft;
mod edit;
mod explanation;
pub(crate) mod fulfil;
mod ledger;
mod list;
mod note;
mod patch;
mod place;
mod timeline;
mod view;

pub use adjustment::*;
pub use batch::*;
pub use cancel::*;
pub use claim::*;
pub use contact::*;
pub use download::*;
pub use draft::*;
pub use edit::*;
pub use explanation::*;
pub use fulfil::*;
pub use ledger::*;
pub use list::*;
pub use note::*;
pub use patch::*;
pub use place::*;
pub use timeline::*;
pub use view::*;
