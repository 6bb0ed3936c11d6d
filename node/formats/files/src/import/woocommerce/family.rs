//! Finds the product of each variation.

use std::collections::{BTreeMap, BTreeSet};

use shop::detail;
use shop::input::refused;

use super::Converted;
use super::layout::Field;
use super::line::{Line, whole};

/// The most products with one SKU that are told apart.
const MAX_NAMESAKES: usize = 50;

pub(super) struct Family<'a> {
    pub product: &'a Line<'a>,
    pub name: String,
    pub variations: Vec<&'a Line<'a>>,
}

impl Converted {
    pub(super) fn families<'a>(&mut self, lines: &'a [Line<'a>]) -> Vec<Family<'a>> {
        let mut families = Vec::new();
        let mut parents = BTreeMap::<String, Vec<usize>>::new();
        for product in lines.iter().filter(|line| !line.is("variation")) {
            let keys = [product.text(Field::Sku).to_owned(), format!("id:{}", product.text(Field::Id))];
            for key in keys.into_iter().filter(|key| !key.is_empty() && product.is("variable")) {
                parents.entry(key).or_default().push(families.len());
            }
            families.push(Family { product, name: product.plain(Field::Name), variations: Vec::new() });
        }
        if let Some(line) = lines.iter().find(|line| line.is("variation") && !line.layout.has(Field::Parent))
        {
            let detail = detail!(
                "the column Parent is missing, so products with variations are skipped: export all columns"
            );
            self.fail(line.number, Field::Parent.name(), detail);
            families.retain(|family| !family.product.is("variable"));
            return families;
        }
        let mut unclear = BTreeSet::new();
        for variation in lines.iter().filter(|line| line.is("variation")) {
            let key = variation.text(Field::Parent);
            // A SKU can end in `.0`, so the exact text comes first.
            let padded = format!("{key}.0");
            let found =
                [key, whole(key), padded.as_str()].into_iter().find_map(|key| parents.get_key_value(key));
            let Some((key, candidates)) = found else {
                let detail = "the file has no variable product with this SKU or id: export the variation with its product";
                self.fail(variation.number, Field::Parent.name(), refused(key, detail));
                continue;
            };
            if let Some(at) = parent(variation, candidates, &families) {
                families[at].variations.push(variation);
            } else {
                unclear.insert(key);
            }
        }
        let mut skipped = BTreeSet::new();
        for key in unclear {
            for at in &parents[key] {
                let detail = "several products have this SKU or id, and their variations cannot be told apart: give each product its own";
                self.fail(families[*at].product.number, Field::Sku.name(), refused(key, detail));
                skipped.insert(families[*at].product.index);
            }
        }
        families.retain(|family| !skipped.contains(&family.product.index));
        families
    }
}

/// Products can share a SKU. A variation's name is that of its product, which its values may follow.
fn parent(variation: &Line<'_>, candidates: &[usize], families: &[Family<'_>]) -> Option<usize> {
    match candidates {
        [only] => Some(*only),
        _ if candidates.len() > MAX_NAMESAKES => None,
        _ => {
            let name = variation.plain(Field::Name);
            let mut fitting = candidates.iter().copied().filter(|at| {
                let rest = name.strip_prefix(families[*at].name.as_str());
                rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(" - "))
            });
            fitting.next().filter(|_| fitting.next().is_none())
        }
    }
}
