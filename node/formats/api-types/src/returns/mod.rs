//! Returns and exchanges in the HTTP API.

mod input;
mod settings;
mod view;

pub use input::*;
pub use settings::*;
pub use view::*;
