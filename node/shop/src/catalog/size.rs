//! Keeps large products out of the log during an upgrade. Releases from before [`crate::version::LARGE_PRODUCTS_SINCE`] reject them,
//! also when they are asked to change them. Until all nodes run a newer release, no node proposes one.

use super::{Command, Content, CreateProduct, UpdateProduct, UpsertProducts};

pub(crate) const SMALL_VARIANTS: usize = 100;
pub(crate) const SMALL_IMAGES: usize = 50;

/// Returns whether the command has a product that older releases reject.
pub(crate) fn has_large_product(command: &crate::Command) -> bool {
    let is_large =
        |content: &Content| content.variants.len() > SMALL_VARIANTS || content.images.len() > SMALL_IMAGES;
    match command {
        crate::Command::Catalog(
            Command::CreateProduct(CreateProduct { content })
            | Command::UpdateProduct(UpdateProduct { content, .. }),
        ) => is_large(content),
        crate::Command::Catalog(Command::UpsertProducts(UpsertProducts { products })) => {
            products.iter().any(is_large)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::SMALL_IMAGES;
    use crate::apply::not_to_be_proposed;
    use crate::catalog::commands::fixtures::tea;
    use crate::catalog::{CreateProduct, UpsertProducts};
    use crate::codes::Code;
    use crate::version::LARGE_PRODUCTS_SINCE;

    #[test]
    fn large_products_wait_for_the_end_of_an_upgrade() {
        let check = |images: usize, active_version, expect: Option<Code>| {
            let mut content = tea("green-tea", "TEA-1");
            content.images = vec!["https://example.com/tea.jpg".to_owned(); images];
            let one = CreateProduct { content: content.clone() };
            for command in [one.into(), UpsertProducts { products: vec![content] }.into()] {
                let refused = not_to_be_proposed(&command, active_version).map(|rejection| rejection.code);
                assert_eq!(refused, expect, "{images} at {active_version}");
            }
        };
        check(SMALL_IMAGES, LARGE_PRODUCTS_SINCE - 1, None);
        check(SMALL_IMAGES + 1, LARGE_PRODUCTS_SINCE - 1, Some(Code::LevelTooLow));
        check(SMALL_IMAGES + 1, LARGE_PRODUCTS_SINCE, None);
    }
}
