//! Turns texts as WordPress stores them into what it shows.

use std::collections::BTreeSet;

use shop::input;
use shopnode_api_types::catalog::{description_html, html_text};

/// The elements next to which a line break means nothing.
const BLOCKS: &str = "address article aside blockquote caption center colgroup dd details div dl dt figcaption figure footer \
                      form h1 h2 h3 h4 h5 h6 header hr li nav ol p pre script section style summary table tbody td tfoot th \
                      thead tr ul";
const SHORTCODES: &str =
    "shortcodes such as [button] are removed, and the text between them is kept: check the description";
const ACTIVE: &str = "scripts, forms and embedded pages are removed: check the description";

/// Returns a name, which WordPress stores as HTML, as one line of text.
pub(super) fn plain(html: &str) -> String {
    let text = html.replace(char::is_control, " ");
    // `html_text` would leave out a URL.
    if text.contains(['<', ';']) && !text.contains("://") {
        return html_text(&description_html(&text));
    }
    input::line(&text.replace("&amp;", "&"))
}

pub(in crate::import) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Returns the items of a list as text. A comma inside an item is written as `\,`.
pub(super) fn split(list: &str) -> Vec<String> {
    let list = list.replace("\\,", "\0");
    list.split(',')
        .map(|item| plain(&item.trim().replace('\0', ",")))
        .filter(|item| !item.is_empty())
        .collect()
}

/// Returns a description as HTML, and a warning for each kind of content that it loses. The export writes a line break as
/// `\n`, and WordPress makes paragraphs of the text only when it shows it.
pub(super) fn html(cell: &str) -> (String, BTreeSet<&'static str>) {
    let text = cell.replace("\\\\n", "\0").replace("\\n", "\n").replace('\0', "\\n").replace('\r', "");
    let closed: BTreeSet<&str> = text.split("[/").skip(1).map(name_of).collect();
    let mut html = String::new();
    let mut inline = String::new();
    let mut lost = BTreeSet::new();
    let mut rest = text.as_str();
    let mut depth = 0_usize;
    while let Some(start) = rest.find(['<', '[']) {
        inline.push_str(&rest[..start]);
        rest = &rest[start..];
        let is_end = rest[1..].starts_with('/');
        let name = name_of(&rest[1 + usize::from(is_end)..]);
        if rest.starts_with("<!--") {
            rest = rest.split_once("-->").map_or("", |(_, after)| after);
        } else if rest.starts_with('<') && name.starts_with(|c: char| c.is_ascii_alphabetic()) {
            let Some(end) = end_of_tag(rest) else { break };
            let tag = rest[..=end].replace('\n', " ");
            let name = name.to_ascii_lowercase();
            rest = &rest[end + 1..];
            let is_video = tag.contains("www.youtube") || tag.contains("player.vimeo");
            if !is_end && !is_video && ["script", "form", "iframe"].contains(&name.as_str()) {
                lost.insert(ACTIVE);
            }
            if BLOCKS.split(' ').any(|block| block == name) {
                html.extend([paragraphs(&std::mem::take(&mut inline), depth), tag]);
                depth = if is_end { depth.saturating_sub(1) } else { depth + usize::from(name != "hr") };
            } else {
                inline.push_str(if name == "br" { "<br>" } else { &tag });
            }
        } else if let Some(after) = after_shortcode(rest, name, &closed) {
            lost.insert(SHORTCODES);
            // Those of page builders, such as `[vc_column]`, are blocks.
            inline.push_str(if name.contains('_') { "\n\n" } else { "" });
            rest = after;
        } else {
            inline.push_str(&rest[..1]);
            rest = &rest[1..];
        }
    }
    inline.push_str(rest);
    html.push_str(&paragraphs(&inline, depth));
    (html, lost)
}

fn name_of(text: &str) -> &str {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_' && c != '-').next().unwrap_or_default()
}

fn end_of_tag(text: &str) -> Option<usize> {
    let mut is_quoted = false;
    text.bytes().position(|byte| {
        is_quoted ^= byte == b'"';
        byte == b'>' && !is_quoted
    })
}

/// The file does not say which shortcodes exist, so words in brackets, such as `[new]`, stay.
fn after_shortcode<'a>(text: &'a str, name: &str, closed: &BTreeSet<&str>) -> Option<&'a str> {
    let text = text.strip_prefix('[')?;
    let (inside, after) = text.split_at(text.find(['[', ']'])?);
    let has_attributes =
        inside.strip_prefix(name).is_some_and(|rest| rest.starts_with(' ') && rest.contains('='));
    let is_code = has_attributes || name.contains('_') || closed.contains(name) || inside == "gallery";
    after.strip_prefix(']').filter(|_| is_code && name.starts_with(|c: char| c.is_ascii_lowercase()))
}

/// `depth` is the number of blocks around the text.
fn paragraphs(text: &str, depth: usize) -> String {
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    let parts = lines.split(|line| line.is_empty()).filter(|lines| !lines.is_empty());
    let parts: Vec<String> =
        parts.map(|lines| lines.join("\n").replace("<br>\n", "\n").replace('\n', "<br>")).collect();
    if depth > 0 || parts.is_empty() {
        parts.join("<br><br>")
    } else {
        format!("<p>{}</p>", parts.join("</p><p>"))
    }
}
