//! The inbox, and the pages that show one email.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use super::mailbox::Mail;
use super::mime::{Part, parts};

/// The content security policy of the catcher's own pages.
pub(super) const PAGE_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; frame-src 'self'";
/// The policy of an email's body: styles, images and links work, but scripts and forms do not.
pub(super) const BODY_POLICY: &str = "sandbox allow-popups allow-popups-to-escape-sandbox; default-src 'none'; \
    style-src 'unsafe-inline'; img-src data: http: https:";
/// Links open in a new tab, because the shop's pages refuse to be framed.
const NEW_TAB: &str = "<base target=\"_blank\">";
/// The size from which no more inline images are added to a page.
const MAX_PAGE_BYTES: usize = 8 << 20;

const STYLE: &str = ":root{color-scheme:light dark;font:16px/1.5 system-ui,sans-serif}\
    body{max-width:52rem;margin:0 auto;padding:1.5rem 1rem}h1{font-size:1.5rem;margin:.5rem 0}\
    h1,p,li{overflow-wrap:anywhere}ul{list-style:none;padding:0}li{border-top:1px solid #8885}\
    li a{display:block;padding:.75rem .5rem;color:inherit;text-decoration:none}li a:hover{background:#8882}\
    small{display:block;opacity:.75}nav{display:flex;gap:1rem}nav :first-child{margin-right:auto}\
    iframe{width:100%;height:calc(100vh - 13rem);min-height:24rem;border:1px solid #8885;border-radius:8px;background:#fff}";

pub(super) fn inbox(mails: &[Arc<Mail>]) -> String {
    let row = |mail: &Arc<Mail>| {
        let number = mail.number;
        let subject = escape(&mail.subject);
        let to = escape(&mail.to.join(", "));
        format!(
            "<li><a href=\"/mail/{number}/view\"><strong>{subject}</strong><small>To {to}</small></a></li>\n"
        )
    };
    let rows: String = mails.iter().rev().map(row).collect();
    let note = if mails.is_empty() { "No emails yet." } else { "The newest is first." };
    let content =
        format!("<h1>Emails</h1><p>Everything that the shop sends arrives here. {note}</p><ul>\n{rows}</ul>");
    document("Emails", "<meta http-equiv=\"refresh\" content=\"5\">", &content)
}

/// Returns a page with an email's envelope, and its body in a frame.
pub(super) fn view(mail: &Mail) -> String {
    let path = format!("/mail/{}", mail.number);
    let subject = escape(&mail.subject);
    let from = escape(&mail.from);
    let to = escape(&mail.to.join(", "));
    let link = |(position, part): (usize, &Part)| {
        let name = escape(part.file_name.as_ref()?);
        Some(format!("<p>Attached: <a href=\"{path}/parts/{position}\">{name}</a></p>"))
    };
    let attached: String = parts(&mail.raw).iter().enumerate().filter_map(link).collect();
    let content = format!(
        "<nav><a href=\"/\">All emails</a><a href=\"{path}/html\" target=\"email\">HTML</a>\
         <a href=\"{path}/text\" target=\"email\">Text</a><a href=\"{path}\">Source</a></nav>\
         <h1>{subject}</h1><p>From {from} to {to}</p>{attached}<iframe name=\"email\" title=\"Email\" src=\"{path}/html\"></iframe>"
    );
    document(&subject, "", &content)
}

/// Returns an email's HTML with its inline images, or its text if it has no HTML. Serve it with [`BODY_POLICY`].
pub(super) fn html(mail: &Mail) -> String {
    let parts = parts(&mail.raw);
    let Some(source) = body(&parts, "text/html") else { return text(mail) };
    let mut pieces = source.split("cid:");
    let mut html = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (id, rest) = piece.split_at(piece.find(['"', '\'', ')', '>', ' ']).unwrap_or(piece.len()));
        let image = parts.iter().find(|part| !id.is_empty() && part.id == id && html.len() < MAX_PAGE_BYTES);
        html += &match image {
            Some(image) => {
                format!("data:{};base64,{}{rest}", image.media_type, BASE64_STANDARD.encode(&image.body))
            }
            None => format!("cid:{piece}"),
        };
    }
    // Before the doctype, it would switch the browser to quirks mode.
    html + NEW_TAB
}

/// Returns an email's plain text as HTML, with its URLs as links.
pub(super) fn text(mail: &Mail) -> String {
    let linked = |word: &str| {
        if !word.starts_with("http://") && !word.starts_with("https://") {
            return escape(word);
        }
        let (url, rest) = word.split_at(word.trim_end().trim_end_matches(['.', ',', ')']).len());
        format!("<a href=\"{0}\">{0}</a>{1}", escape(url), escape(rest))
    };
    let text = body(&parts(&mail.raw), "text/plain").unwrap_or_default();
    let text: String = text.split_inclusive(char::is_whitespace).map(linked).collect();
    format!(
        "<!doctype html>{NEW_TAB}<pre style=\"margin:1rem;white-space:pre-wrap;overflow-wrap:anywhere\">{text}</pre>"
    )
}

fn body(parts: &[Part], media_type: &str) -> Option<String> {
    let part = parts.iter().find(|part| part.media_type == media_type)?;
    Some(String::from_utf8_lossy(&part.body).into_owned())
}

fn document(title: &str, head: &str, content: &str) -> String {
    format!(
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\">{head}\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><title>{title}</title>\
         <style>{STYLE}</style>\n<main>{content}</main></html>\n"
    )
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
