//! The storefront's settings, content pages and redirects in the HTTP API.

mod article;
mod link;
mod page;
mod redirect;
mod service;
mod settings;
#[cfg(test)]
mod tests;
mod third_level;
mod view;

pub use article::*;
pub use link::read_url;
pub use page::*;
pub use redirect::*;
pub use service::*;
pub use settings::*;
pub use third_level::*;
pub use view::*;
