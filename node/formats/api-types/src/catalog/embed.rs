//! Turns a description into HTML that a page can embed, or into text.
//!
//! The cleaner runs last, on all HTML but that which [`is_simple`]. Nothing else here decides whether the result is safe.

use std::collections::{HashMap, HashSet};
use std::sync::LazyLock;

use ammonia::Builder;

use super::description::{is_too_tangled, with_https};
use super::simple_html::is_simple;
use crate::Checks;

/// The elements that end a word.
#[rustfmt::skip]
const BLOCKS: &[&str] = &[
    "article", "aside", "blockquote", "br", "caption", "center", "dd", "details", "div", "dl", "dt", "figcaption",
    "figure", "footer", "h1", "h2", "h3", "h4", "h5", "h6", "header", "hr", "li", "nav", "ol", "p", "pre",
    "section", "summary", "table", "tbody", "td", "tfoot", "th", "thead", "tr", "ul",
];
/// The other elements by which a text is recognised as HTML. In `Ask <info@example.com>`, there is none.
#[rustfmt::skip]
const OTHERS: &[&str] = &[
    "a", "abbr", "b", "big", "body", "button", "cite", "code", "del", "em", "embed", "font", "form", "head", "html",
    "i", "iframe", "img", "input", "ins", "kbd", "link", "mark", "meta", "object", "s", "script", "small", "span",
    "strike", "strong", "style", "sub", "sup", "svg", "tt", "u", "video",
];
/// The elements that are removed with their content.
const REMOVED: [&str; 9] =
    ["iframe", "noscript", "script", "select", "style", "template", "textarea", "title", "video"];
/// The URLs of embedded players, and those of the same videos' pages.
const PLAYERS: [(&str, &str); 3] = [
    ("https://www.youtube.com/embed/", "https://youtu.be/"),
    ("https://www.youtube-nocookie.com/embed/", "https://youtu.be/"),
    ("https://player.vimeo.com/video/", "https://vimeo.com/"),
];

/// Allows no `style`, which the content security policy forbids, and no `class` or `id`, which belong to the theme.
pub(super) static CLEANER: LazyLock<Builder<'static>> = LazyLock::new(|| {
    let attributes = [
        ("a", "href"),
        ("img", "alt height src width"),
        ("ol", "start"),
        ("td", "colspan rowspan"),
        ("th", "colspan rowspan scope"),
    ];
    let mut cleaner = Builder::default();
    cleaner
        .link_rel(None)
        .add_generic_attributes(["dir"])
        .add_tags(["section", "tfoot"])
        .rm_tags(["area", "h1", "map"])
        .clean_content_tags(HashSet::from(REMOVED))
        .tag_attributes(HashMap::from(attributes.map(|(tag, names)| (tag, names.split(' ').collect()))))
        .set_tag_attribute_value("img", "loading", "lazy");
    cleaner
});

/// Returns a description, which is plain text or any HTML, as HTML that is safe to embed in a page: without scripts,
/// styles, frames or a main heading. Videos become links.
pub fn description_html(stored: &str) -> String {
    if !is_html(stored) {
        return plain_html(stored);
    }
    if is_simple(stored) && !is_too_tangled(stored) {
        return stored.trim().to_owned();
    }
    let adapted = adapt(stored);
    if is_too_tangled(&adapted) {
        return plain_html(&without_tags(stored));
    }
    let html = CLEANER.clean(&adapted).to_string();
    if html.contains('<') { html.trim().to_owned() } else { plain_html(&html) }
}

/// Returns the words of what [`description_html`] has made, on one line and without URLs. The result is text, so it must be
/// escaped.
pub fn html_text(html: &str) -> String {
    strip_tags(html)
        .split_whitespace()
        .filter(|word| !word.starts_with("https://"))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns the text of what [`description_html`] has made. It must be escaped.
pub fn strip_tags(html: &str) -> String {
    // The cleaner writes no other entities in text.
    let entities = [("&nbsp;", " "), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    entities.into_iter().fold(without_tags(html), |text, (entity, meant)| text.replace(entity, meant))
}

/// Returns plain text as HTML. An empty line starts a paragraph.
pub fn text_html(text: &str) -> String {
    paragraphs(&text.replace('&', "&amp;"))
}

/// Checks HTML or plain text that pages will embed, and returns it as safe HTML.
pub(crate) fn read_html(checks: &mut Checks, pointer: &str, typed: &str, max_bytes: usize) -> String {
    if typed.len() > max_bytes {
        checks.prose(pointer, typed, max_bytes);
        return String::new();
    }
    if is_too_tangled(typed) {
        checks.fail(pointer, "the text has too many links and formatting tags: remove some");
        return String::new();
    }
    let html = description_html(typed);
    checks.prose(pointer, &html, max_bytes);
    html
}

/// Other shops export text with entities even if it has no tags.
fn plain_html(text: &str) -> String {
    if has_entity(text) { CLEANER.clean(&paragraphs(text)).to_string() } else { text_html(text) }
}

fn paragraphs(text: &str) -> String {
    let text = text.replace('<', "&lt;").replace('>', "&gt;");
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    let paragraphs = lines.split(|line| line.is_empty()).filter(|lines| !lines.is_empty());
    paragraphs.flat_map(|lines| ["<p>".to_owned(), lines.join("<br>"), "</p>".to_owned()]).collect()
}

fn has_entity(text: &str) -> bool {
    let is_name = |name: &str| name.len() > 1 && name.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'#');
    text.split('&').skip(1).any(|rest| rest.split_once(';').is_some_and(|(name, _)| is_name(name)))
}

fn is_html(text: &str) -> bool {
    let is_tag = |rest: &str| rest.starts_with("!--") || is_one_of(BLOCKS, rest) || is_one_of(OTHERS, rest);
    text.split('<').skip(1).any(is_tag)
}

/// Returns whether the text behind a `<` starts or ends one of these elements.
fn is_one_of(names: &[&str], rest: &str) -> bool {
    let rest = rest.trim_prefix('/');
    let name = rest.split_once(|c: char| c.is_ascii_whitespace() || c == '/' || c == '>');
    name.is_some_and(|(name, _)| names.iter().any(|known| known.eq_ignore_ascii_case(name)))
}

fn without_tags(html: &str) -> String {
    let mut pieces = html.split('<');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for rest in pieces {
        if is_one_of(BLOCKS, rest) {
            text.push(' ');
        }
        text.push_str(rest.split_once('>').map_or(rest, |(_, after)| after));
    }
    text
}

/// Lowers main headings, because the page has its own. Gives each image an `alt`, and puts a link before each video.
fn adapt(html: &str) -> String {
    let renamed = [("<h1", "<h2"), ("<H1", "<h2"), ("</h1", "</h2"), ("</H1", "</h2")];
    let html = renamed.into_iter().fold(html.to_owned(), |html, (from, to)| html.replace(from, to));
    let mut pieces = html.split('<').peekable();
    let mut adapted = pieces.next().unwrap_or_default().to_owned();
    while let Some(rest) = pieces.next() {
        let opens = |names: &[&str]| !rest.starts_with('/') && is_one_of(names, rest);
        if opens(&["iframe", "video"]) {
            let source = pieces.peek().filter(|next| is_one_of(&["source"], next));
            if let Some(url) = video_url(rest).or_else(|| video_url(source?)) {
                adapted.push_str(&format!("<a href=\"{url}\">{url}</a> "));
            }
        }
        let lacks_alt = opens(&["img"]) && attribute(rest, "alt").is_none();
        match rest.get("img".len()..).filter(|_| lacks_alt) {
            Some(attributes) => adapted.extend(["<img alt=\"\"", attributes]),
            None => adapted.extend(["<", rest]),
        }
    }
    adapted
}

/// Returns an attribute of the tag behind a `<`, up to the first space in its value.
fn attribute<'a>(rest: &'a str, name: &str) -> Option<&'a str> {
    let tag = rest.split('>').next()?;
    let value = tag.split_ascii_whitespace().find_map(|word| {
        word.split_once('=').filter(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    });
    value?.trim_start_matches(['"', '\'']).split(['"', '\'']).next()
}

fn video_url(rest: &str) -> Option<String> {
    let url = attribute(rest, "src").map(with_https).filter(|url| url.starts_with("https://"))?;
    let page =
        PLAYERS.iter().find_map(|(player, page)| Some(format!("{page}{}", url.strip_prefix(*player)?)));
    Some(page.unwrap_or(url))
}
