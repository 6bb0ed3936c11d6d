//! Lists: `?limit=&cursor=&sort=` in, `{"data": [...], "next_cursor": ...}` out.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::de::DeserializeOwned;
use serde::de::value::StrDeserializer;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use shop::codes::Code;
use shop::pagination::{Found, MAX_LIMIT};
use shop::rejection::Rejection;
use storage::Key;
use utoipa::{IntoParams, ToSchema};

/// The default number of items on a page.
pub const DEFAULT_LIMIT: u16 = 20;

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Page<T> {
    pub data: Vec<T>,
    /// The cursor for the next page. Pass it as `cursor`. Null on the last page.
    pub next_cursor: Option<Cursor>,
}

impl<T> Page<T> {
    /// Makes a page from the result of a query.
    pub fn of<U, K: Key>(found: Found<U, K>, view: impl FnMut(U) -> T) -> Self {
        let next_cursor = found.next.as_ref().map(Cursor::at);
        Self { data: found.items.into_iter().map(view).collect(), next_cursor }
    }

    /// Makes a page of a short list that was read whole. Without a limit, it has all that `matches`. The item at the cursor
    /// need not match any more.
    pub fn cut<K: Key + PartialEq>(
        all: Vec<T>,
        key: impl Fn(&T) -> K,
        matches: impl Fn(&T) -> bool,
        after: Option<K>,
        limit: Option<Limit>,
    ) -> Self {
        let start = all.iter().position(|item| Some(key(item)) == after).map_or(0, |at| at + 1);
        let mut rest = all.into_iter().skip(start).filter(matches);
        let data = Vec::from_iter(rest.by_ref().take(limit.map_or(usize::MAX, Limit::get)));
        let next_cursor = rest.next().and(data.last()).map(|last| Cursor::at(&key(last)));
        Self { data, next_cursor }
    }
}

/// The most matches that a filtered list counts.
pub const MAX_COUNT: u64 = 10_000;

/// One page of a list that can be counted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CountedPage<T> {
    pub data: Vec<T>,
    /// The cursor for the next page. Pass it as `cursor`. Null on the last page.
    pub next_cursor: Option<Cursor>,
    /// The number of matches on all pages. Present only with `count=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
    /// Whether there are more matches than `count`. A filtered list is counted up to 10,000.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count_capped: Option<bool>,
}

impl<T> From<Page<T>> for CountedPage<T> {
    fn from(Page { data, next_cursor }: Page<T>) -> Self {
        Self { data, next_cursor, count: None, count_capped: None }
    }
}

/// A filter that accepts several values of an enum, separated by commas.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AnyOf<T>(pub Vec<T>);

impl<T> AnyOf<T> {
    pub fn unless_empty(values: Vec<T>) -> Option<Self> {
        (!values.is_empty()).then_some(Self(values))
    }
}

impl<T: Serialize> Serialize for AnyOf<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let names = serde_json::to_value(&self.0).and_then(serde_json::from_value::<Vec<String>>);
        serializer.serialize_str(&names.map_err(serde::ser::Error::custom)?.join(","))
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for AnyOf<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let values =
            text.split(',').map(|name| T::deserialize(StrDeserializer::<D::Error>::new(name.trim())));
        values.collect::<Result<_, D::Error>>().map(Self)
    }
}

/// The number of items on a page: 1 to 100, 20 by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(transparent)]
#[schema(value_type = u16, minimum = 1, maximum = 100, default = 20)]
pub struct Limit(u16);

impl Limit {
    /// Returns the limit, if it is in range.
    pub fn new(limit: u16) -> Option<Self> {
        (1..=MAX_LIMIT).contains(&usize::from(limit)).then_some(Self(limit))
    }

    /// Returns the number of items.
    pub fn get(self) -> usize {
        usize::from(self.0)
    }
}

impl Default for Limit {
    fn default() -> Self {
        Self(DEFAULT_LIMIT)
    }
}

impl<'de> Deserialize<'de> for Limit {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let limit = u16::deserialize(deserializer)?;
        Self::new(limit).ok_or_else(|| serde::de::Error::custom("limit must be between 1 and 100"))
    }
}

/// A pagination cursor. Clients must treat it as opaque. It consists of `1` (the version) and the last item's
/// key in base64url.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Cursor(String);

const CURSOR_VERSION: char = '1';
const MAX_CURSOR_LEN: usize = 1_024;

impl Cursor {
    /// Makes a cursor that continues after this key.
    pub fn at(key: &impl Key) -> Self {
        let mut bytes = Vec::new();
        key.encode(&mut bytes);
        Self(format!("{CURSOR_VERSION}{}", URL_SAFE_NO_PAD.encode(bytes)))
    }

    /// Makes a cursor from a client's text.
    pub fn from_text(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Returns the text for the client.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the key in the cursor, or `invalid_parameter` if it is not a key of this list.
    pub fn key<K: Key>(&self) -> Result<K, Rejection> {
        self.decode().ok_or_else(Self::refused)
    }

    /// Returns the rejection of a cursor from another list, or from another sort order.
    pub fn refused() -> Rejection {
        let detail = "cursor: the cursor is not valid for this list: send it with the same parameters as the request \
                      that returned it";
        Rejection::new(Code::InvalidParameter, detail)
    }

    fn decode<K: Key>(&self) -> Option<K> {
        let text = self.0.strip_prefix(CURSOR_VERSION).filter(|text| text.len() <= MAX_CURSOR_LEN)?;
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let mut rest = bytes.as_slice();
        let key = K::decode(&mut rest).ok()?;
        rest.is_empty().then_some(key)
    }
}

/// The sort order of a list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub enum Sort {
    /// Oldest first.
    #[serde(rename = "created_at")]
    OldestFirst,
    /// Newest first.
    #[default]
    #[serde(rename = "-created_at")]
    NewestFirst,
}

/// The query of a list without filters.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct PageQuery {
    pub limit: Option<Limit>,
    pub cursor: Option<Cursor>,
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, proptest};

    use super::{Cursor, Limit, Page};

    #[test]
    fn a_short_list_is_cut_only_on_request() {
        let cut = |after, limit| Page::cut(vec![5_u64, 4, 3, 1, 2], |it| *it, |it| it % 2 == 1, after, limit);
        assert_eq!(cut(None, None), Page { data: vec![5, 3, 1], next_cursor: None });
        assert_eq!(
            cut(None, Limit::new(2)),
            Page { data: vec![5, 3], next_cursor: Some(Cursor::at(&3_u64)) }
        );
        assert_eq!(cut(Some(4), Limit::new(2)), Page { data: vec![3, 1], next_cursor: None });
    }

    #[test]
    fn a_cursor_leads_back_to_its_key() {
        let key = ("te\0a".to_owned(), 7u64);
        let cursor = Cursor::at(&key);
        assert_eq!(cursor.key(), Ok(key));
        assert!(cursor.key::<u32>().is_err());
        assert!(Cursor::from_text("2AAAA").key::<u8>().is_err());
        assert!(Cursor::from_text("").key::<u8>().is_err());
    }

    #[test]
    fn limits_are_bounded() {
        let limit = |text| serde_json::from_str::<Limit>(text).map(Limit::get).ok();
        assert_eq!((limit("1"), limit("100"), limit("0"), limit("101")), (Some(1), Some(100), None, None));
    }

    proptest! {
        #[test]
        fn any_text_is_read_without_a_panic(text in any::<String>()) {
            let _ = Cursor::from_text(text).key::<(String, Option<[u8; 16]>)>();
        }
    }
}
