//! Splits an email into its parts (RFC 2045 and RFC 2046).

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use super::mailbox::{header, quoted};

/// The deepest nesting of multipart bodies that is read.
const MAX_DEPTH: usize = 4;

pub(super) struct Part {
    /// The media type in lower case, without parameters.
    pub media_type: String,
    /// The `Content-ID` without its angle brackets, or empty.
    pub id: String,
    /// The name of an attachment.
    pub file_name: Option<String>,
    pub body: Vec<u8>,
}

/// Returns the decoded parts. A part that cannot be decoded is returned as it came.
pub(super) fn parts(raw: &[u8]) -> Vec<Part> {
    let mut parts = Vec::new();
    collect(&String::from_utf8_lossy(raw), MAX_DEPTH, &mut parts);
    parts
}

fn collect(entity: &str, depth: usize, parts: &mut Vec<Part>) {
    let without_headers = entity.strip_prefix("\r\n").map(|body| ("", body));
    let (head, body) = without_headers.or(entity.split_once("\r\n\r\n")).unwrap_or((entity, ""));
    let field = |name| header(head.as_bytes(), name);
    let content_type = field("content-type");
    let mut items = content_type.split(';').map(str::trim);
    let media_type =
        items.next().filter(|name| !name.is_empty()).unwrap_or("text/plain").to_ascii_lowercase();
    let boundary =
        items.filter_map(|item| item.split_once('=')).find(|item| item.0.eq_ignore_ascii_case("boundary"));
    if let Some((_, boundary)) = boundary.filter(|_| depth > 0 && media_type.starts_with("multipart/")) {
        let body = format!("\r\n{body}");
        let delimiter = format!("\r\n--{}", boundary.trim_matches('"'));
        for piece in body.split(&delimiter).skip(1).take_while(|piece| !piece.starts_with("--")) {
            collect(piece.split_once("\r\n").unwrap_or_default().1, depth - 1, parts);
        }
        return;
    }
    let decoded = match field("content-transfer-encoding").to_ascii_lowercase().as_str() {
        "base64" => BASE64_STANDARD.decode(body.split_whitespace().collect::<String>()).ok(),
        "quoted-printable" => quoted(&body.replace("=\r\n", "")),
        _ => None,
    };
    let id = field("content-id").trim_matches(['<', '>']).to_owned();
    let disposition = field("content-disposition");
    let name = disposition.split(';').find_map(|item| item.trim().strip_prefix("filename="));
    let file_name = name.map(|name| name.trim_matches('"').to_owned());
    parts.push(Part { media_type, id, file_name, body: decoded.unwrap_or_else(|| body.into()) });
}
