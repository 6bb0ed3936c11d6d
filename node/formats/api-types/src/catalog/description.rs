//! Removes from a description what could run in a customer's browser. The node does this before it proposes a command,
//! because the rules of the HTML parser change with its version.

use std::borrow::Cow;
use std::sync::LazyLock;

use ammonia::Builder;
use shop::catalog::MAX_DESCRIPTION_BYTES;

/// The players that a description may embed.
const PLAYERS: [&str; 3] = [
    "https://www.youtube.com/embed/",
    "https://www.youtube-nocookie.com/embed/",
    "https://player.vimeo.com/video/",
];
/// Styles that neither fetch anything nor position an element over the page.
const STYLES: &str = "background-color border border-collapse color float font-family font-size font-style \
                      font-weight height line-height list-style-type max-width padding padding-left text-align \
                      text-decoration vertical-align white-space width";
/// Elements that do something without attributes, or change how what follows them is read.
const ACTIVE: &str = "body button form frameset head html iframe input math noembed noframes noscript object plaintext \
                      script select style svg template textarea title xmp";
const FORMATTING: [&str; 14] =
    ["a", "b", "big", "code", "em", "font", "i", "nobr", "s", "small", "strike", "strong", "tt", "u"];
const MAX_REPEATED_BYTES: usize = 8 << 20;

static CLEANER: LazyLock<Builder<'static>> = LazyLock::new(|| {
    let mut cleaner = Builder::default();
    cleaner
        .link_rel(None)
        .add_generic_attributes(["class", "dir", "style"])
        .filter_style_properties(STYLES.split(' ').collect())
        .add_tags(["iframe", "section", "source", "tfoot", "video"])
        .add_tag_attributes("a", ["target"])
        .add_tag_attributes("iframe", ["allowfullscreen", "height", "src", "width"])
        .add_tag_attributes("img", ["loading"])
        .add_tag_attributes("source", ["src", "type"])
        .add_tag_attributes("video", ["controls", "height", "poster", "src", "width"])
        .attribute_filter(|element, attribute, value| {
            let is_player = || PLAYERS.iter().any(|player| with_https(value).starts_with(player));
            ((element, attribute) != ("iframe", "src") || is_player()).then_some(Cow::Borrowed(value))
        });
    cleaner
});

/// Older embed codes have no scheme, or `http`.
pub(super) fn with_https(url: &str) -> String {
    let rest = url.trim_prefix("http:").strip_prefix("//");
    rest.map_or_else(|| url.to_owned(), |rest| format!("https://{rest}"))
}

/// Returns the description without scripts, forms and event handlers. It keeps its bytes if no tag has to change.
pub fn clean_description(text: String) -> String {
    // `check_content` rejects the first two.
    if text.len() > MAX_DESCRIPTION_BYTES || is_too_tangled(&text) || tags(&text).next().is_none() {
        return text;
    }
    let cleaned = CLEANER.clean(&text).to_string();
    let is_harmless = tags(&text).flatten().map(usual).eq(tags(&cleaned).flatten().map(usual))
        && tags(&text).all(|tag| tag.is_some_and(passes_alone));
    if is_harmless { text } else { cleaned }
}

/// Returns whether the cleaner leaves a tag's attributes as they are. Within a whole text, the parser's copy of a harmless
/// tag could stand in for one that was disarmed.
fn passes_alone(tag: &str) -> bool {
    // Cells exist only in a table. The parser moves all other elements out of it.
    !tag.contains(' ')
        || tags(&CLEANER.clean(&format!("<table><{tag}>")).to_string())
            .flatten()
            .any(|left| usual(left) == usual(tag))
}

/// People write `&` in links, and the cleaner writes `&amp;`.
fn usual(tag: &str) -> String {
    tag.replace("&amp;", "&")
}

/// Returns whether parsing could take much memory. The parser repeats each open formatting element in every later block
/// (HTML Standard, section 13.2.4.3).
pub fn is_too_tangled(html: &str) -> bool {
    let is_formatting = |rest: &&str| {
        let name = rest.split(|c: char| !c.is_ascii_alphanumeric()).next().unwrap_or_default();
        FORMATTING.iter().any(|known| known.eq_ignore_ascii_case(name))
    };
    let bytes = |rest: &str| tag_of(rest).map_or(html.len(), str::len);
    let tags = html.split('<').skip(1).zip(html.split('<').skip(2).chain([""]));
    let open = tags.filter(|(rest, next)| is_formatting(rest) && !is_closed_by(rest, next));
    let repeated: usize = open.map(|(rest, _)| bytes(rest)).sum();
    repeated.saturating_mul(html.matches('<').count()) > MAX_REPEATED_BYTES
}

/// Returns whether the next tag certainly ends this one. That needs attributes of the form `name="value"`.
fn is_closed_by(rest: &str, next: &str) -> bool {
    let Some(tag) = tag_of(rest) else { return false };
    let is_words = |text: &str| text.bytes().all(|c| c.is_ascii_alphanumeric() || b" -".contains(&c));
    let is_name = |text: &str| is_words(text) && text.ends_with(|c: char| c.is_ascii_alphanumeric());
    let (attributes, end) = tag.rsplit_once('"').unwrap_or(("", tag));
    let mut names = attributes.split_terminator('"').step_by(2);
    is_words(end)
        && names.all(|name| name.strip_suffix('=').is_some_and(is_name))
        && next.strip_prefix('/').and_then(tag_of) == tag.split(' ').next()
}

/// Returns the tag with which a text behind a `<` begins; `None` if its end is uncertain.
fn tag_of(rest: &str) -> Option<&str> {
    let (tag, _) = rest.split_once('>')?;
    tag.matches('"').count().is_multiple_of(2).then(|| tag.trim_end_matches([' ', '/']))
}

/// Returns what stands between the brackets of each tag that matters; `None` for a tag whose end is uncertain. A `<` before any
/// other character is text (HTML Standard, section 13.2.5.6).
fn tags(html: &str) -> impl Iterator<Item = Option<&str>> {
    let opens = |rest: &&str| rest.starts_with(|c: char| c.is_ascii_alphabetic() || "/!?".contains(c));
    // The end of a paragraph is optional, so the cleaner adds some.
    html.split('<')
        .skip(1)
        .filter(opens)
        .map(tag_of)
        .filter(|tag| !tag.is_some_and(|tag| tag == "/p" || is_word(tag)))
}

/// Returns whether a tag is a bare name that does nothing, such as `<b>`, or `<today>` in a plain text.
fn is_word(tag: &str) -> bool {
    tag.chars().all(|c| c.is_alphanumeric() || "@.-_".contains(c))
        && !ACTIVE.split(' ').any(|name| name.eq_ignore_ascii_case(tag))
}

#[cfg(test)]
mod tests {
    use super::{clean_description, is_too_tangled};

    #[test]
    fn harmless_text_keeps_its_bytes() {
        for text in [
            "Salt & pepper, 5 < 6 > 4, O'Brien's 6\" pan -- black <3, ask <info@example.com>",
            "<p>Salt & pepper<br />Zażółć &nbsp; قهوة ☕\r\n</p>",
            "<p style=\"text-align:center\"><a href=\"https://example.com/\" target=\"_blank\">More</a></p>",
            "<iframe src=\"https://www.youtube.com/embed/x\" width=\"560\"></iframe>",
        ] {
            assert_eq!(clean_description(text.to_owned()), text);
        }
    }

    #[test]
    fn a_copy_of_a_harmless_link_does_not_hide_another_one() {
        let text = "<li><a href=\"&amp;#106;avascript:alert(1)\">x</table><table></a></li></table><li><table><table>y\
                    <a href=\"&#106;avascript:alert(1)\">z</a></a></table></li>";
        assert!(!clean_description(text.to_owned()).contains("\"&#106;"));
    }

    #[test]
    fn many_open_tags_are_too_tangled_and_a_long_list_is_not() {
        let open: String = (0..1_600).map(|number| format!("<b a={number}>")).collect();
        assert!(is_too_tangled(&format!("<p>{open}{}", "<p>x".repeat(4_000))));
        let hidden: String = (0..1_600).map(|number| format!("<b a='></b>{number}'>")).collect();
        assert!(is_too_tangled(&format!("<p>{hidden}{}", "<p>x".repeat(4_000))));
        assert!(!is_too_tangled(
            &"<li><strong>Size</strong> <a href=\"https://example.com/sizes\">38</a></li>".repeat(150)
        ));
    }

    #[test]
    fn what_could_run_is_removed() {
        for (text, cleaned) in [
            ("<p>Tea<script>alert(1)</script></p>", "<p>Tea</p>"),
            ("Tea<ScRiPt />alert(1)", "Tea"),
            ("<today/onclick=alert(1)>Tea", "Tea"),
            ("<img src=x onerror=alert(1)>", "<img src=\"x\">"),
            ("Tea <img src=x onerror=alert(1) ", "Tea "),
            ("<a href=\"java&#x09;script:alert(1)\">Tea</a>", "<a>Tea</a>"),
            ("<b title=\"a>b\" onclick=\"alert(1)\">Tea</b>", "<b title=\"a&gt;b\">Tea</b>"),
            ("<iframe src=\"https://example.com/\" srcdoc=\"x\"></iframe>", "<iframe></iframe>"),
            ("<iframe src=\"//www.youtube.com.example/embed/x\"></iframe>", "<iframe></iframe>"),
            ("<p style=\"position:fixed;color:red\">Tea</p>", "<p style=\"color:red\">Tea</p>"),
            ("</div><form action=\"/x\"><input>Tea</form>", "Tea"),
        ] {
            assert_eq!(clean_description(text.to_owned()), cleaned);
            assert_eq!(clean_description(cleaned.to_owned()), cleaned, "a second time changes nothing");
        }
    }
}
