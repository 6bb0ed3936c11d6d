//! Recognises HTML so simple that cleaning would not change it. Parsing it for each page would cost far more.

const ENTITIES: [&str; 4] = ["amp;", "lt;", "gt;", "nbsp;"];

/// Returns whether `html` has only paragraphs, headings, lists and emphasis, without attributes and closed in order.
pub(super) fn is_simple(html: &str) -> bool {
    let mut pieces = html.split('<');
    if !pieces.next().is_some_and(is_text) {
        return false;
    }
    let mut open = Vec::<&str>::new();
    for piece in pieces {
        let Some((tag, text)) = piece.split_once('>') else { return false };
        let fits = match tag {
            "br" => true,
            "p" | "h2" | "h3" | "h4" | "ol" | "ul" => open.is_empty(),
            "li" => matches!(open[..], ["ol" | "ul"]),
            "b" | "em" | "i" | "span" | "strong" => !open.contains(&tag),
            _ => tag.strip_prefix('/').is_some_and(|name| open.pop() == Some(name)),
        };
        if !fits || !is_text(text) {
            return false;
        }
        if tag != "br" && !tag.starts_with('/') {
            open.push(tag);
        }
    }
    open.is_empty()
}

/// The cleaner would escape, replace or drop these characters, and decode other entities.
fn is_text(text: &str) -> bool {
    !text.contains(['>', '\0', '\r', '\u{a0}', '\u{feff}'])
        && text.split('&').skip(1).all(|rest| ENTITIES.iter().any(|name| rest.starts_with(name)))
}

#[cfg(test)]
mod tests {
    use super::is_simple;
    use crate::catalog::embed::CLEANER;

    #[test]
    fn the_cleaner_changes_no_simple_html() {
        assert!(is_simple("<h2>Tea</h2>\n<p>Green &amp; <b>mild</b><br></p><ul><li>50 g</li></ul>"));
        let check =
            |html: &str| assert!(!is_simple(html) || CLEANER.clean(html).to_string() == html, "{html:?}");
        let tags = "p h1 h2 h3 h4 ol ul li b em i span strong br script".split(' ');
        for outer in tags.clone() {
            for inner in tags.clone() {
                check(&format!("a<{outer}>\n<{inner}>b</{inner}>c</{outer}>"));
                check(&format!("<{outer}><{inner}>a</{outer}></{inner}>"));
                check(&format!("<ul><li><{outer}><{inner}>a</{inner}></{outer}></li></ul>"));
            }
        }
        let marked =
            ["&amp;&lt;&gt;&nbsp;", "&quot;", "&amp", "<b>", "</b>", "<b id=a></b>", "<!-- -->", "\u{feff}"];
        for text in ('\0'..='\u{ff}').map(String::from).chain(marked.map(String::from)) {
            check(&format!("{text}<p>{text}</p>"));
        }
    }
}
