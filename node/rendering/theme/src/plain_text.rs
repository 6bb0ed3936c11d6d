//! Turns the body of a page into plain text, for the legal texts in emails.

const BLOCKS: [&str; 14] =
    ["blockquote", "div", "dl", "h1", "h2", "h3", "h4", "h5", "h6", "ol", "p", "pre", "table", "ul"];

/// Returns the lines of a body, which is HTML or plain text. An empty line separates paragraphs. Lists keep their numbers,
/// because terms refer to them, and links keep their addresses.
pub fn plain_lines(body: &str) -> Vec<String> {
    let is_html = body.split('<').skip(1).any(|rest| rest.starts_with(|c: char| c.is_ascii_alphabetic()));
    let text = if is_html { without_tags(&ammonia::clean(body)) } else { body.to_owned() };
    let mut lines: Vec<String> =
        text.trim().lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    lines.dedup_by(|line, before| line.is_empty() && before.is_empty());
    lines
}

/// `html` comes from the cleaner, so its tags are balanced and it has only five entities.
fn without_tags(html: &str) -> String {
    let mut text = String::new();
    let mut link = None;
    // The next number of each open list; `None` for bullets.
    let mut lists: Vec<Option<u32>> = Vec::new();
    for (position, part) in html.split('<').enumerate() {
        let (tag, words) =
            if position == 0 { ("", part) } else { part.split_once('>').unwrap_or(("", part)) };
        let attribute = |name: &str| tag.split_once(&format!(" {name}=\""))?.1.split('"').next();
        let name = tag.split(' ').next().unwrap_or_default();
        // A paragraph inside an item stays beside the item's number.
        if BLOCKS.contains(&name.trim_start_matches('/')) && lists.is_empty() {
            text.push_str("\n\n");
        }
        match name {
            "br" | "hr" | "tr" | "dt" | "dd" => text.push('\n'),
            "td" | "th" | "/p" => text.push(' '),
            "ol" => lists.push(Some(attribute("start").and_then(|start| start.parse().ok()).unwrap_or(1))),
            "ul" => lists.push(None),
            "/ol" | "/ul" => {
                lists.pop();
                text.push_str(if lists.is_empty() { "\n\n" } else { "" });
            }
            "li" => match lists.last_mut() {
                Some(Some(number)) => {
                    text.push_str(&format!("\n{number}. "));
                    *number = number.saturating_add(1);
                }
                _ => text.push_str("\n- "),
            },
            "a" => link = attribute("href").map(|url| url.trim_start_matches("mailto:")),
            "/a" => {
                if let Some(url) = link.take().filter(|url| url.contains(['@', ':']) && !text.ends_with(*url))
                {
                    text.push_str(&format!(" ({url})"));
                }
            }
            _ => {}
        }
        text.push_str(&words.replace('\n', " "));
    }
    let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&nbsp;", " "), ("&amp;", "&")];
    entities.iter().fold(text, |text, (entity, character)| text.replace(entity, character))
}

#[cfg(test)]
mod tests {
    use super::plain_lines;

    #[test]
    fn a_legal_text_keeps_its_paragraphs_numbers_and_addresses() {
        let html = "<h2>Widerruf</h2>\n<p>Tee &amp;\nK&auml;se<br>&lt;b&gt;</p><script>x</script>\
                    <ol><li><p>One</p></li><li><a href='https://a.example/?a&b'>Form</a></li></ol>End";
        let lines = [
            "Widerruf",
            "",
            "Tee & Käse",
            "<b>",
            "",
            "1. One",
            "2. Form (https://a.example/?a&b)",
            "",
            "End",
        ];
        assert_eq!(plain_lines(html), lines);
        assert_eq!(plain_lines("1 < 2 &amp;\r\n\r\n\r\nnext\n"), ["1 < 2 &amp;", "", "next"]);
    }
}
