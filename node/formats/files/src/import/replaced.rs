//! Finds the variants that a file would remove by accident.

use std::collections::BTreeSet;

use shop::catalog::Content;
use shop::detail;

use super::columns::Column;
use super::rows::hashed;
use super::{Found, Notes, Survey};

impl Found {
    /// Returns whether the product certainly is `known` and keeps all its variants, and notes an error if not. A filtered
    /// sheet looks like one whose rows were deleted on purpose.
    pub fn check_nothing_is_lost(&self, known: &Content, notes: &mut Notes) -> bool {
        if self.origin.source.as_ref().is_some_and(|source| source.may_be_another(self, known)) {
            let detail = detail!(
                "only the ID or only the name matches the product {slug}: if it is the same product, import with the option to overwrite; if not, give this row a name and an ID of its own",
                slug = known.slug
            );
            notes.fail(self.places.line, "", detail);
            return false;
        }
        let listed = BTreeSet::from_iter(self.content.variants.iter().map(|variant| &variant.sku));
        let Some(missing) = known.variants.iter().find(|variant| !listed.contains(&variant.sku)) else {
            return true;
        };
        let detail = detail!(
            "the file lacks the variant {sku}: add its row, or import with the option to overwrite, which deletes it",
            sku = missing.sku
        );
        notes.fail(self.places.line, "", detail);
        false
    }
}

impl Survey {
    /// Returns whether the product can be saved without the variants that it loses, and notes an error if not.
    pub fn check_removals(&self, found: &Found, known: &Content, notes: &mut Notes) -> bool {
        let errors = notes.error_count;
        let listed = BTreeSet::from_iter(found.content.variants.iter().map(|variant| &variant.sku));
        let removed = Vec::from_iter(known.variants.iter().filter(|variant| !listed.contains(&variant.sku)));
        if removed.is_empty() {
            return true;
        }
        for variant in
            removed.iter().filter(|variant| self.stray_skus.contains(&hashed(variant.sku.as_str())))
        {
            let detail = detail!(
                "the row of {sku} lacks this product's handle: correct it, or delete the row",
                sku = variant.sku
            );
            notes.fail(found.places.line, self.columns.name(Column::Handle), detail);
        }
        let stored = BTreeSet::from_iter(known.variants.iter().map(|variant| &variant.sku));
        for (at, new) in found.content.variants.iter().enumerate().filter(|(_, it)| !stored.contains(&it.sku))
        {
            // The exported quantity is that of another SKU, whose units may be sold or reserved by now.
            let was_exported =
                found.stock.iter().any(|counted| counted.variant == at && counted.exported.is_some());
            if was_exported || removed.iter().any(|old| old.options == new.options) {
                let (line, column) = found.places.of_sku(at);
                let detail = detail!(
                    "a new SKU replaces a variant, without its stock and orders: change a SKU on the product's page instead"
                );
                if self.columns.is_own {
                    notes.fail(line, column, detail);
                } else {
                    notes.warn(line, column, detail);
                }
            }
        }
        notes.error_count == errors
    }
}
