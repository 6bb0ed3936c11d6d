//! A merge patch replaces a menu whole, and a client may not know its third level. So in the API, a link on the second level
//! without `links` keeps those of the stored link with its URL.

use serde_json::{Value, json};
use shop::storefront::{Link, Menus};

/// Adds the stored third level where a patch of the settings is silent about it.
pub fn keep_third_level(patch: &mut Value, stored: &Menus) {
    fill(patch, stored, |links| json!(links));
}

/// Makes a patch of the settings remove the stored third level where it is silent about it.
pub fn remove_omitted_third_level(patch: &mut Value, stored: &Menus) {
    fill(patch, stored, |_| json!([]));
}

fn fill(patch: &mut Value, stored: &Menus, value: fn(&[Link]) -> Value) {
    for (pointer, menu) in [("/menus/main", &stored.main), ("/menus/footer", &stored.footer)] {
        let mut known = Vec::from_iter(menu.iter().flat_map(|item| &item.links));
        let items = patch.pointer_mut(pointer).and_then(Value::as_array_mut).into_iter().flatten();
        for sent in items.filter_map(|item| item.get_mut("links")?.as_array_mut()).flatten() {
            // Links with the same URL are paired in their order.
            let Some(at) = known.iter().position(|link| sent["url"] == link.url) else { continue };
            let links = &known.remove(at).links;
            if let Some(sent) = sent.as_object_mut().filter(|_| !links.is_empty()) {
                sent.entry("links").or_insert_with(|| value(links));
            }
        }
    }
}
