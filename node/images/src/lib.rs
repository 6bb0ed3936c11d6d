//! Checks uploaded images, removes their metadata, and makes and stores smaller copies of them.

mod jpeg;
mod png;
mod scale;
mod scaled;
mod size;
#[cfg(test)]
mod tests;
mod uploaded;

pub use scale::shrink;
pub use scaled::{Rendition, ScaledImages};
pub use size::displayed_size;
pub use uploaded::accept;
