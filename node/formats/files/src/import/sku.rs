//! Makes the SKUs that a file lacks, repeats, or has in a form that the shop cannot store. Each is the same in every
//! import.

use shop::Detail;
use shop::catalog::{ParseSkuError, Sku, VariantContent};
use shopnode_api_types::catalog::{KEPT_SKU_LEN, sku_with_hash};

use super::amount::ROUNDED;
use super::handle::Handle;

/// Reads a cell that is not empty. Returns the SKU, and whether it had to be changed to fit.
pub(super) fn read_sku(cell: &str, is_rounded: bool) -> Result<(Sku, bool), Detail> {
    if is_rounded {
        return Err(ROUNDED.into());
    }
    cell.parse().map(|sku| (sku, false)).or_else(|error: ParseSkuError| {
        let is_kept = |c: char| c == ' ' || c.encode_utf8(&mut [0; 4]).parse::<Sku>().is_ok();
        let start: String =
            cell.chars().take(KEPT_SKU_LEN).map(|c| if is_kept(c) { c } else { '-' }).collect();
        sku_with_hash(&start, cell).map(|sku| (sku, true)).ok_or_else(|| error.to_string().into())
    })
}

/// Makes the SKU of a variant whose SKU in the file belongs to another variant.
pub(super) fn unique_sku(shared: &Sku, handle: &Handle, options: &[String]) -> Sku {
    let whole = format!("{shared}\n{}\n{}", handle.as_str(), options.join("\n"));
    sku_with_hash(shared.as_str(), &whole).unwrap_or_else(|| shared.clone())
}

/// Returns whether a variant of the shop was imported from a row with this SKU.
pub(super) fn came_from(variant: &VariantContent, sku: &Sku, handle: &Handle) -> bool {
    let begins_alike =
        || sku.as_str().chars().take(KEPT_SKU_LEN).zip(variant.sku.as_str().chars()).all(|(a, b)| a == b);
    variant.sku == *sku || (begins_alike() && variant.sku == unique_sku(sku, handle, &variant.options))
}
