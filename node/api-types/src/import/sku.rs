//! Makes the SKUs that a file lacks, repeats, or has in a form that the shop cannot store. Each is the same in every
//! import.

use sha2::{Digest, Sha256};
use shop::catalog::{MAX_SKU_LEN, ParseSkuError, Sku, VariantContent};

use super::amount::ROUNDED;
use super::handle::Handle;

/// The length that a long name keeps before the hash that makes it unique.
const KEPT_LEN: usize = MAX_SKU_LEN - 9;

/// Makes the SKU of a variant without one, from handle and option values: `green-tea-100-g`. It is the same
/// in each import of the same file. Eight characters of hash replace what does not fit: letters beyond ASCII,
/// and excess length.
pub(crate) fn derive_sku(handle: &str, options: &[String]) -> Option<Sku> {
    let full = options.iter().fold(handle.to_owned(), |name, option| format!("{name}-{option}"));
    let name: String = full.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).collect();
    let lossy = full.chars().any(|c| !c.is_ascii_alphanumeric() && c != '-' && c != ' ');
    if !lossy && name.len() <= MAX_SKU_LEN {
        return name.parse().ok();
    }
    with_hash(&name, &full)
}

/// Reads a cell that is not empty. Returns the SKU, and whether it had to be changed to fit.
pub(super) fn read_sku(cell: &str, is_rounded: bool) -> Result<(Sku, bool), String> {
    if is_rounded {
        return Err(ROUNDED.to_owned());
    }
    cell.parse().map(|sku| (sku, false)).or_else(|error: ParseSkuError| {
        let is_kept = |c: char| c == ' ' || c.encode_utf8(&mut [0; 4]).parse::<Sku>().is_ok();
        let start: String = cell.chars().take(KEPT_LEN).map(|c| if is_kept(c) { c } else { '-' }).collect();
        with_hash(&start, cell).map(|sku| (sku, true)).ok_or_else(|| error.to_string())
    })
}

/// Makes the SKU of a variant whose SKU in the file belongs to another variant.
pub(super) fn unique_sku(shared: &Sku, handle: &Handle, options: &[String]) -> Sku {
    let whole = format!("{shared}\n{}\n{}", handle.as_str(), options.join("\n"));
    with_hash(shared.as_str(), &whole).unwrap_or_else(|| shared.clone())
}

/// Returns whether a variant of the shop was imported from a row with this SKU.
pub(super) fn came_from(variant: &VariantContent, sku: &Sku, handle: &Handle) -> bool {
    let begins_alike =
        || sku.as_str().chars().take(KEPT_LEN).zip(variant.sku.as_str().chars()).all(|(a, b)| a == b);
    variant.sku == *sku || (begins_alike() && variant.sku == unique_sku(sku, handle, &variant.options))
}

fn with_hash(start: &str, whole: &str) -> Option<Sku> {
    format!("{}-{}", start.chars().take(KEPT_LEN).collect::<String>(), short_hash(whole)).parse().ok()
}

/// Returns eight hexadecimal digits. They become part of slugs and SKUs, so they must never change.
pub(super) fn short_hash(text: &str) -> String {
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
