//! The look of the storefront and its emails: the built-in theme in `files/`, and the merchant's themes that override it.
//!
//! A template sees:
//! - `shop`: the [`Frame`], which is the same on every page of one language and currency.
//! - `page`: the content of this page or email. `examples/` has some for each template.
//! - `t`: the texts of the language, with those in the theme's `locales/`.
//! - `assets`: the path under which the files in `assets/` are served.

mod accent;
pub mod address;
mod declarations;
mod error;
pub mod files;
pub mod format;
mod frame;
pub mod guarantee;
mod guards;
mod look;
mod once;
mod payment_due;
mod plain_text;
mod samples;
mod sandbox;
mod starter;
#[cfg(test)]
mod tests;
mod text_filters;
mod texts;
mod theme;
mod themes;
mod values;
mod warnings;

pub use accent::Accent;
pub use error::ThemeError;
pub use frame::{Frame, Image, Locale, MenuLink, blog_title};
pub use look::look_hash;
pub use once::Prepared;
pub use payment_due::PaymentDue;
pub use plain_text::plain_lines;
pub use starter::Starter;
pub use texts::text_value;
pub use theme::Theme;
pub use themes::Themes;
pub use values::TemplateValues;
