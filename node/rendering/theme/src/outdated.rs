//! Recognises a theme's copies of files whose faults the built-in theme has fixed.
//!
//! A copy has been edited, so it is known by the faulty code and not by a hash.

use std::collections::BTreeMap;

use shop::{Detail, detail};

/// Returns what the merchant should know about each such file.
pub(crate) fn find(own: &BTreeMap<String, Vec<u8>>) -> Vec<Detail> {
    own.iter().filter_map(|(path, bytes)| fault(path, str::from_utf8(bytes).ok()?)).collect()
}

fn fault(file: &str, text: &str) -> Option<Detail> {
    let has_any = |marks: &[&str]| marks.iter().any(|mark| text.contains(mark));
    let lacks_fallback = has_any(&["light-dark(", "color-mix("]) && !text.contains("@supports");
    match file.rsplit_once('.')?.1 {
        "css" if lacks_fallback || has_any(&["(width <", "(width >"]) => {
            Some(detail!("the theme's own {file} has styles that older iPhones ignore", file))
        }
        "js" if has_any(&["old.replaceChildren(...fresh.childNodes)", "new FormData(form, button)"]) => Some(
            detail!("the theme's own {file} can lose clicks and input in the cart and the checkout", file),
        ),
        "html" if text.contains(" in of.place ") && !text.contains("autofilled_region") => Some(detail!(
            "the theme's own {file} can lose the state when a browser fills in an address",
            file
        )),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::find;
    use crate::files::starter;

    #[test]
    fn copies_of_the_built_in_files_are_up_to_date() {
        let found = find(&starter());
        assert!(found.is_empty(), "{found:?}");
    }
}
