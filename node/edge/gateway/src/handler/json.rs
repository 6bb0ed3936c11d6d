//! Reads JSON bodies strictly (RFC 8259): UTF-8, one value, no repeated name, no unknown field. Errors point at the
//! wrong member (RFC 6901).

use std::borrow::Cow;
use std::fmt;

use serde::de::{DeserializeOwned, DeserializeSeed, Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use shop::Code;
use shop::input::meant;
use shopnode_api_types::{ObjectsOnly, item, member, misread, without_content};

use super::problem::Problem;

/// Reads one value.
///
/// # Errors
/// The errors of [`misread`]. `malformed_body` for a repeated name, and for a body that is not an object.
pub fn read<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    let mut source = serde_json::Deserializer::from_str(object(bytes)?);
    let mut track = serde_path_to_error::Track::new();
    let tracked = serde_path_to_error::Deserializer::new(ObjectsOnly(&mut source), &mut track);
    let value = T::deserialize(tracked).map_err(|error| misread(&error, &track.path()))?;
    source.end().map_err(|error| Problem::new(Code::MalformedBody, without_content(&error)))?;
    Ok(value)
}

/// Returns the text of a body that is a JSON object without repeated names.
fn object(bytes: &[u8]) -> Result<&str, Problem> {
    let malformed = |detail: String| Problem::new(Code::MalformedBody, detail);
    // Some editors write a byte-order mark. A parser may ignore it (RFC 8259, section 8.1).
    let bytes = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes);
    if let [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [_, 0, ..] | [0, _, ..] = bytes {
        return Err(malformed("the body is UTF-16: save the file as UTF-8, or send it as UTF-8".to_owned()));
    }
    let text = std::str::from_utf8(bytes)
        .map_err(|error| malformed(format!("byte {} is not valid UTF-8", error.valid_up_to())))?;
    if text.trim_ascii().is_empty() {
        return Err(malformed("the body is empty".to_owned()));
    }
    refuse_repeated_names(text)?;
    // Checked here, because a type that accepts any value would accept this one.
    if !text.trim_ascii_start().starts_with('{') {
        return Err(Problem::at(Code::MalformedBody, "", "the body is not a JSON object"));
    }
    Ok(text)
}

/// Rejects repeated names in an object: parsers disagree on their meaning (RFC 8259, section 4).
fn refuse_repeated_names(text: &str) -> Result<(), Problem> {
    let mut place = String::new();
    let mut source = serde_json::Deserializer::from_str(text);
    match (Names { place: &mut place }).deserialize(&mut source) {
        Ok(()) => Ok(()),
        Err(error) if error.is_data() => {
            Err(Problem::at(Code::MalformedBody, place, "duplicate field in this object"))
        }
        Err(error) => {
            let detail = format!("{}{}", without_content(&error), meant(text, error.line()));
            Err(Problem::new(Code::MalformedBody, detail))
        }
    }
}

/// Searches a value for repeated names. After an error, `place` points at the name. The path is built on the way out,
/// so that a valid body costs no more than its names.
struct Names<'a> {
    place: &'a mut String,
}

impl Names<'_> {
    /// Prepends a step to the path of an error.
    fn below<T, E>(&mut self, result: Result<T, E>, step: impl FnOnce() -> String) -> Result<T, E> {
        result.inspect_err(|_| self.place.insert_str(0, &step()))
    }
}

impl<'de> DeserializeSeed<'de> for Names<'_> {
    type Value = ();
    fn deserialize<D: Deserializer<'de>>(self, source: D) -> Result<(), D::Error> {
        source.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Names<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<(), A::Error> {
        let mut names = Vec::new();
        while let Some(Name(name)) = map.next_key()? {
            let value = map.next_value_seed(Names { place: &mut *self.place });
            self.below(value, || member("", &name))?;
            names.push(name);
        }
        names.sort_unstable();
        match names.windows(2).find(|pair| pair[0] == pair[1]) {
            None => Ok(()),
            Some(pair) => {
                let repeated = Err(A::Error::custom("repeated name"));
                self.below(repeated, || member("", &pair[0]))
            }
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut seq: A) -> Result<(), A::Error> {
        for index in 0usize.. {
            let element = seq.next_element_seed(Names { place: &mut *self.place });
            if self.below(element, || item("", index))?.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }
    fn visit_i64<E>(self, _: i64) -> Result<(), E> {
        Ok(())
    }
    fn visit_u64<E>(self, _: u64) -> Result<(), E> {
        Ok(())
    }
    fn visit_f64<E>(self, _: f64) -> Result<(), E> {
        Ok(())
    }
    fn visit_str<E>(self, _: &str) -> Result<(), E> {
        Ok(())
    }
    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }
}

/// The name of a member. It is copied only if it contains escapes.
struct Name<'de>(Cow<'de, str>);

impl<'de> Deserialize<'de> for Name<'de> {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        source.deserialize_str(NameVisitor)
    }
}

struct NameVisitor;

impl<'de> Visitor<'de> for NameVisitor {
    type Value = Name<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a name")
    }

    fn visit_borrowed_str<E>(self, text: &'de str) -> Result<Name<'de>, E> {
        Ok(Name(Cow::Borrowed(text)))
    }

    fn visit_str<E>(self, text: &str) -> Result<Name<'de>, E> {
        Ok(Name(Cow::Owned(text.to_owned())))
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;
    use shop::{Code, Currency};

    use super::read;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    #[expect(dead_code, reason = "only read")]
    struct Body {
        lines: Vec<Line>,
        #[serde(default)]
        options: std::collections::BTreeMap<String, String>,
    }

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    #[expect(dead_code, reason = "only read")]
    struct Line {
        quantity: u32,
        currency: Option<Currency>,
    }

    fn check(text: &[u8], expect: Result<(), &str>) {
        check_code(text, Code::MalformedBody, expect);
    }

    fn check_code(text: &[u8], code: Code, expect: Result<(), &str>) {
        let result = read::<Body>(text).map(drop).map_err(|problem| {
            let body = problem.body("", "");
            assert_eq!(problem.code(), code, "{}", body.detail);
            assert!(!body.detail.contains("ada"), "it repeats what was sent: {}", body.detail);
            body.errors.first().map_or_else(|| "none".to_owned(), |place| place.pointer.clone())
        });
        assert_eq!(result, expect.map_err(str::to_owned), "{}", String::from_utf8_lossy(text));
    }

    #[test]
    fn what_is_wrong_is_pointed_at() {
        check(br#"{"lines": [{"quantity": 1, "currency": "EUR"}]}"#, Ok(()));
        check(br#"{"lines": [{"quantity": 1}, {"quantity": "ada"}]}"#, Err("/lines/1/quantity"));
        check(br#"{"lines": [{"quantity": 1.5}]}"#, Err("/lines/0/quantity"));
        check(br#"{"lines": [{"quantity": 1, "a/b~": 1}]}"#, Err("/lines/0/a~1b~0"));
        check(br#"{"lines": [], "surprise": 1}"#, Err("/surprise"));
        check(br#"{"lines": [{}]}"#, Err("/lines/0"));
        check(br#"{"lines": 7}"#, Err("/lines"));
        check(br#"{"lines": [{"quantity": 1}, [1]]}"#, Err("/lines/1"));
    }

    #[test]
    fn a_body_is_an_object() {
        for text in [&b"[]"[..], br#"[[{"quantity": 1}], {}]"#, b" []", b"7", b"null", br#""ada""#] {
            check(text, Err(""));
        }
        #[derive(Debug, Deserialize)]
        struct Optional {
            #[serde(default)]
            _amount: Option<u32>,
        }
        assert!(read::<Optional>(b"[]").is_err() && read::<Optional>(b" {}").is_ok());
    }

    #[test]
    fn a_value_of_the_right_type_may_still_be_none_of_those_allowed() {
        let check = |text: &str, pointer| check_code(text.as_bytes(), Code::InvalidValue, Err(pointer));
        check(r#"{"lines": [{"quantity": -1}]}"#, "/lines/0/quantity");
        check(r#"{"lines": [{"quantity": 4294967296}]}"#, "/lines/0/quantity");
        check(r#"{"lines": [{"quantity": 1, "currency": "xyz"}]}"#, "/lines/0/currency");
    }

    #[test]
    fn no_name_may_come_twice_at_any_depth() {
        check(br#"{"lines": [], "lines": []}"#, Err("/lines"));
        check(br#"{"lines": [], "options": {"size": "a", "size": "b"}}"#, Err("/options/size"));
        check(br#"{"lines": [{"quantity": 1, "\u0071uantity": 2}]}"#, Err("/lines/0/quantity"));
    }

    #[test]
    fn a_file_of_an_editor_is_read_or_its_encoding_told() {
        check("\u{feff}{\"lines\": []}\r\n".as_bytes(), Ok(()));
        let detail = |body: &[u8]| read::<Body>(body).unwrap_err().body("", "").detail;
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let utf16: Vec<u8> = "\u{feff}{\"lines\": []}".encode_utf16().flat_map(unit).collect();
            // With the byte-order mark and without.
            for body in [&utf16, &utf16[2..]] {
                assert!(detail(body).contains("the body is UTF-16"), "{}", detail(body));
            }
        }
        let quotes = detail("{\n\"lines\": [{“quantity”: 1}]}".as_bytes());
        assert!(
            quotes.contains("line 2 has `“`") && quotes.contains("replace it with a plain \""),
            "{quotes}"
        );
    }

    #[test]
    fn what_is_no_json_is_refused() {
        for text in
            [&b""[..], b" ", b"{", b"\xff\xfe", b"{\"lines\": []} x", b"{\"lines\": \"\xc3\x28\"}", b"NaN"]
        {
            check(text, Err("none"));
        }
        check("[".repeat(10_000).as_bytes(), Err("none"));
    }
}
