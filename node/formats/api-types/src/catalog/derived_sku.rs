//! Derives SKUs from names. The same name always gives the same SKU.

use sha2::{Digest, Sha256};
use shop::catalog::{MAX_SKU_LEN, Sku};

/// The length that a long name keeps before the hash that makes it unique.
pub const KEPT_SKU_LEN: usize = MAX_SKU_LEN - 9;

/// Makes the SKU of a variant without one, from handle and option values: `green-tea-100-g`. It is the same
/// in each import of the same file. Eight characters of hash replace what does not fit: letters beyond ASCII,
/// and excess length.
pub fn derive_sku(handle: &str, options: &[String]) -> Option<Sku> {
    let full = options.iter().fold(handle.to_owned(), |name, option| format!("{name}-{option}"));
    let name: String = full.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).collect();
    let lossy = full.chars().any(|c| !c.is_ascii_alphanumeric() && c != '-' && c != ' ');
    if !lossy && name.len() <= MAX_SKU_LEN {
        return name.parse().ok();
    }
    sku_with_hash(&name, &full)
}

/// Returns a SKU that begins with `start`, and ends with a hash of `whole`.
pub fn sku_with_hash(start: &str, whole: &str) -> Option<Sku> {
    format!("{}-{}", start.chars().take(KEPT_SKU_LEN).collect::<String>(), short_hash(whole)).parse().ok()
}

/// Returns eight hexadecimal digits. They become part of slugs and SKUs, so they must never change.
pub fn short_hash(text: &str) -> String {
    Sha256::digest(text.as_bytes()).iter().take(4).map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};

    use super::derive_sku;

    #[test]
    fn names_are_kept_as_far_as_they_can_be() {
        let sku = |handle: &str, options: &[&str]| {
            let options: Vec<String> = options.iter().map(|option| (*option).to_owned()).collect();
            derive_sku(handle, &options).unwrap().to_string()
        };
        assert_eq!(sku("green-tea", &[]), "green-tea");
        assert_eq!(sku("green-tea", &["100 g", "Loose"]), "green-tea-100-g-Loose");
        assert_ne!(sku("t", &["gr\u{fc}n"]), sku("t", &["gr\u{f6}n"]));
        assert_ne!(sku(&"x".repeat(80), &["a"]), sku(&"x".repeat(80), &["b"]));
    }

    proptest! {
        #[test]
        fn a_sku_can_always_be_made(handle in "[a-z\u{e4}-\u{f6}]{1,100}", option in any::<String>()) {
            assert!(derive_sku(&handle, &[option]).is_some());
        }
    }
}
