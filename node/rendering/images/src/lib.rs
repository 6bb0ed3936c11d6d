//! Checks uploaded images, removes their metadata, and makes and stores smaller copies of them.

mod jpeg;
mod memory;
mod png;
mod prepare;
mod rows;
mod scale;
mod scaled;
mod size;
#[cfg(test)]
mod tests;
mod uploaded;
mod webp;

pub use prepare::prepare_new;
pub use scale::Encoding;
pub use scaled::{Rendition, ScaledImages};
pub use uploaded::{Accepted, accept};
