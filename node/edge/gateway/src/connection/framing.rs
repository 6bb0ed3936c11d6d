//! Finds the end of a request's head and body (RFC 9112, section 6). It is stricter than the standard: a request can
//! declare its length in one way only.

use bytes::BytesMut;
use shop::Code;

/// The longest line that begins a chunk, with its extensions.
const CHUNK_LINE_BYTES: usize = 1024;
/// The limit for all trailer fields together.
const TRAILER_BYTES: usize = 8 * 1024;

/// How the end of a body is found.
#[derive(Debug, PartialEq, Eq)]
pub enum Framing {
    Sized(u64),
    Chunked,
}

type Refusal = (Code, &'static str);

const fn bad(detail: &'static str) -> Refusal {
    (Code::BadRequest, detail)
}

/// Validates a complete head, and returns how its body is framed.
///
/// # Errors
/// `headers_too_large` for more than `fields` fields. `bad_request` for a head that two parsers could read
/// differently.
pub fn inspect(head: &[u8], fields: usize) -> Result<Framing, Refusal> {
    if memchr::memchr_iter(b'\n', head).any(|at| at == 0 || head[at - 1] != b'\r') {
        return Err(bad("a line in the request head does not end with CRLF"));
    }
    let mut space = vec![httparse::EMPTY_HEADER; fields.min(memchr::memchr_iter(b'\n', head).count())];
    let mut request = httparse::Request::new(&mut space);
    match request.parse(head) {
        Ok(httparse::Status::Complete(_)) => {}
        Ok(httparse::Status::Partial) => return Err(bad("the request head is empty")),
        Err(httparse::Error::TooManyHeaders) => {
            return Err((Code::HeadersTooLarge, "the request has too many header fields"));
        }
        Err(_) => return Err(bad("the request head is not valid HTTP/1.1")),
    }
    let is_http_11 = request.version == Some(1);
    if request.path.is_none_or(|path| http::Uri::try_from(path).is_err()) {
        return Err(bad("the request target is not a URI"));
    }
    if request.method.is_none_or(|method| method.len() > 32 || method == "CONNECT") {
        return Err(bad("this method is not supported"));
    }
    let values = |name: &'static str| {
        request
            .headers
            .iter()
            .filter(move |field| field.name.eq_ignore_ascii_case(name))
            .map(|field| field.value)
    };
    let hosts = values("host").count();
    if hosts > 1 || (is_http_11 && hosts == 0) {
        return Err(bad("the request must have exactly one Host header"));
    }
    let mut lengths = values("content-length");
    let mut codings = values("transfer-encoding");
    match (lengths.next(), lengths.next(), codings.next(), codings.next()) {
        (None, _, None, _) => Ok(Framing::Sized(0)),
        (Some(length), None, None, _) => content_length(length).map(Framing::Sized),
        (None, _, Some(coding), None) if is_http_11 && coding.eq_ignore_ascii_case(b"chunked") => {
            Ok(Framing::Chunked)
        }
        (Some(_), Some(_), _, _) => Err(bad("the request has multiple Content-Length headers")),
        (Some(_), _, Some(_), _) => Err(bad("the request has both Content-Length and Transfer-Encoding")),
        _ => Err(bad("Transfer-Encoding must be a single `chunked`, and requires HTTP/1.1")),
    }
}

fn content_length(value: &[u8]) -> Result<u64, Refusal> {
    let text = std::str::from_utf8(value).ok().filter(|text| text.bytes().all(|byte| byte.is_ascii_digit()));
    text.and_then(|text| text.parse().ok()).ok_or(bad("Content-Length must be a single decimal number"))
}

/// Finds the end of a chunked body (RFC 9112, section 7.1).
#[derive(Debug, Default)]
pub struct Chunks {
    at: At,
    trailer_bytes: usize,
}

#[derive(Debug, Default)]
enum At {
    #[default]
    Size,
    Data(u64),
    DataEnd,
    Trailer,
}

impl Chunks {
    /// Moves the inspected bytes from `inbox` to `outbox`. Returns true at the end of the body, and false if it needs
    /// more bytes.
    ///
    /// # Errors
    /// The bytes are not a chunked body.
    pub fn follow(&mut self, inbox: &mut BytesMut, outbox: &mut BytesMut) -> Result<bool, ()> {
        loop {
            match &mut self.at {
                At::Data(0) => self.at = At::DataEnd,
                At::Data(left) => {
                    if inbox.is_empty() {
                        return Ok(false);
                    }
                    let take = usize::try_from(*left).unwrap_or(usize::MAX).min(inbox.len());
                    *left -= take as u64;
                    outbox.unsplit(inbox.split_to(take));
                }
                At::DataEnd => {
                    let Some(line) = take_line(inbox, outbox, 2)? else { return Ok(false) };
                    if line != 2 {
                        return Err(());
                    }
                    self.at = At::Size;
                }
                At::Size => {
                    let Some(line) = take_line(inbox, outbox, CHUNK_LINE_BYTES)? else { return Ok(false) };
                    let size = chunk_size(&outbox[outbox.len() - line..])?;
                    self.at = if size == 0 { At::Trailer } else { At::Data(size) };
                }
                At::Trailer => {
                    let Some(line) = take_line(inbox, outbox, TRAILER_BYTES)? else { return Ok(false) };
                    self.trailer_bytes += line;
                    if line == 2 {
                        return Ok(true);
                    }
                    if self.trailer_bytes > TRAILER_BYTES {
                        return Err(());
                    }
                }
            }
        }
    }
}

/// Moves one line that ends in CRLF. Returns its length with CRLF, or `None` if the line is incomplete.
fn take_line(inbox: &mut BytesMut, outbox: &mut BytesMut, most: usize) -> Result<Option<usize>, ()> {
    match inbox.iter().take(most).position(|byte| *byte == b'\n') {
        Some(end) if end >= 1 && inbox[end - 1] == b'\r' => {
            outbox.unsplit(inbox.split_to(end + 1));
            Ok(Some(end + 1))
        }
        Some(_) => Err(()),
        None if inbox.len() >= most => Err(()),
        None => Ok(None),
    }
}

fn chunk_size(line: &[u8]) -> Result<u64, ()> {
    let digits = line.iter().take_while(|byte| byte.is_ascii_hexdigit()).count();
    let ends = matches!(line.get(digits), Some(b';' | b'\r'));
    if !(1..=15).contains(&digits) || !ends {
        return Err(());
    }
    let text = std::str::from_utf8(&line[..digits]).map_err(|_| ())?;
    u64::from_str_radix(text, 16).map_err(|_| ())
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;
    use shop::Code;

    use super::{Chunks, Framing, inspect};

    fn check(fields: &str, expect: Result<Framing, Code>) {
        let head = format!("POST / HTTP/1.1\r\nHost: shop\r\n{fields}\r\n");
        assert_eq!(inspect(head.as_bytes(), 8).map_err(|(code, _)| code), expect, "{fields:?}");
    }

    #[test]
    fn only_one_way_to_say_a_length_is_understood() {
        check("", Ok(Framing::Sized(0)));
        check("Content-Length: 7\r\n", Ok(Framing::Sized(7)));
        check("Transfer-Encoding: Chunked\r\n", Ok(Framing::Chunked));
        for fields in [
            "Content-Length: 7\r\nContent-Length: 7\r\n",
            "Content-Length: 7, 7\r\n",
            "Content-Length: +7\r\n",
            "Content-Length: -1\r\n",
            "Content-Length: 99999999999999999999\r\n",
            "Content-Length: 7\r\nTransfer-Encoding: chunked\r\n",
            "Transfer-Encoding: chunked\r\nContent-Length: 7\r\n",
            "Transfer-Encoding: gzip, chunked\r\n",
            "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n",
            "Transfer-Encoding: identity\r\n",
            "Transfer-Encoding : chunked\r\n",
            "Host: other\r\n",
            "A: 1\r\n folded\r\n",
            "A: 1\nB: 2\r\n",
        ] {
            check(fields, Err(Code::BadRequest));
        }
        check(&"A: 1\r\n".repeat(8), Err(Code::HeadersTooLarge));
    }

    #[test]
    fn the_request_line_is_read_strictly() {
        for head in [
            "GET / HTTP/1.1\r\n\r\n",
            "CONNECT shop:443 HTTP/1.1\r\nHost: shop\r\n\r\n",
            "GET  / HTTP/1.1\r\nHost: shop\r\n\r\n",
            "GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n",
            "\r\n\r\n",
            "nonsense\r\n\r\n",
        ] {
            assert_eq!(
                inspect(head.as_bytes(), 8).map_err(|(code, _)| code),
                Err(Code::BadRequest),
                "{head:?}"
            );
        }
    }

    #[test]
    fn a_chunked_body_ends_where_it_says() {
        let body = b"5;x=1\r\nhello\r\n0\r\nA: b\r\n\r\nGET /";
        // The end is the same, however the bytes are split.
        for step in [1, 3, body.len()] {
            let mut inbox = BytesMut::new();
            let mut outbox = BytesMut::new();
            let mut chunks = Chunks::default();
            let mut ended = false;
            for piece in body.chunks(step) {
                inbox.extend_from_slice(piece);
                if !ended {
                    ended = chunks.follow(&mut inbox, &mut outbox).unwrap();
                }
            }
            assert!(ended);
            assert_eq!((&outbox[..], &inbox[..]), (&body[..body.len() - 5], &b"GET /"[..]), "step {step}");
        }
    }

    #[test]
    fn a_broken_chunked_body_is_found() {
        for body in [
            "5\nhello",
            "g\r\n",
            "\r\n",
            "5\r\nhelloXX",
            "5 \r\nhello\r\n",
            "-1\r\n",
            "ffffffffffffffffff\r\n",
        ] {
            let mut inbox = BytesMut::from(body);
            let mut outbox = BytesMut::new();
            assert_eq!(Chunks::default().follow(&mut inbox, &mut outbox), Err(()), "{body:?}");
        }
    }
}
