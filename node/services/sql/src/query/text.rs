//! The text of a query: its tokens, places in it, and its form in the log.
//!
//! Quotes and comments must end exactly where they do in SQLite (`sqlite3GetToken` in its `tokenize.c`).

use shop::{Code, Rejection};

use crate::Error;
use crate::schema::documented;

const MAX_QUERY_BYTES: usize = 64 << 10;
const MAX_LOGGED_BYTES: usize = 2_000;
/// The words, besides the schema's, that the log keeps of a query that failed.
const COMMON_WORDS: &str = "all and as asc avg between by case cast coalesce count cross delete desc distinct else end \
    except exists from group having in inner insert intersect is join left like limit max min natural not null offset on or \
    order over partition recursive select sum then union update using values when where with";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// A keyword or a name.
    Word,
    /// A string or a quoted name. SQLite accepts a string as a name, too.
    Quoted,
    /// A number or a parameter.
    Value,
    Symbol,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Token<'a> {
    kind: Kind,
    text: &'a str,
    pub offset: usize,
}

impl Token<'_> {
    /// Returns whether this is the given keyword or symbol.
    fn is(&self, text: &str) -> bool {
        self.text.eq_ignore_ascii_case(text)
    }

    /// Returns whether this is `name`, with or without quotes.
    pub fn names(&self, name: &str) -> bool {
        match self.kind {
            Kind::Quoted => {
                self.text.get(1..self.text.len() - 1).is_some_and(|inner| inner.eq_ignore_ascii_case(name))
            }
            _ => self.is(name),
        }
    }
}

pub(super) struct Text<'a> {
    query: &'a str,
    /// Without spaces and comments.
    tokens: Vec<Token<'a>>,
}

impl<'a> Text<'a> {
    pub fn new(query: &'a str) -> Self {
        let mut tokens = Vec::new();
        let mut offset = 0;
        while offset < query.len().min(MAX_QUERY_BYTES) {
            let rest = &query[offset..];
            let (kind, length) = next_token(rest);
            tokens.extend(kind.map(|kind| Token { kind, text: &rest[..length], offset }));
            offset += length;
        }
        Text { query, tokens }
    }

    /// Returns the only statement, which must look like a `SELECT`.
    pub fn statement(&self) -> Result<&'a str, Error> {
        let invalid = |offset, detail| Err(self.error(Code::QueryInvalid, offset, detail));
        if self.query.len() > MAX_QUERY_BYTES {
            let detail =
                format!("the query is longer than {} KiB: pass lists as parameters", MAX_QUERY_BYTES >> 10);
            return Err(Error::rejected(Code::QueryLimitExceeded, detail));
        }
        // SQLite would ignore the rest.
        if let Some(offset) = self.query.find('\0') {
            return invalid(Some(offset), "the query contains a NUL character");
        }
        let Some(first) = self.tokens.first() else { return invalid(None, "the query is empty") };
        if !["select", "with", "values"].iter().any(|word| first.is(word)) {
            return invalid(Some(first.offset), "only SELECT statements are allowed");
        }
        // It compares columns that the query does not name, also those that a later release adds.
        if let Some(natural) = self.tokens.iter().find(|token| token.is("natural")) {
            return invalid(
                Some(natural.offset),
                "NATURAL JOIN is not supported: name the columns with ON or USING",
            );
        }
        let mut rest = self.tokens.iter().skip_while(|token| !token.is(";"));
        let end = rest.next().map_or(self.query.len(), |semicolon| semicolon.offset);
        match rest.find(|token| !token.is(";")) {
            Some(second) => invalid(Some(second.offset), "send one statement at a time"),
            None => Ok(&self.query[..end]),
        }
    }

    /// Returns the tokens in the lists of all `USING` clauses.
    pub fn using(&self) -> impl Iterator<Item = &Token<'a>> {
        let clauses = self.tokens.split(|token| token.is("using")).skip(1);
        clauses.flat_map(|rest| rest.iter().take_while(|token| !token.is(")")))
    }

    /// Returns the offset of the first use of a name.
    pub fn place_of(&self, name: &str) -> Option<usize> {
        self.tokens.iter().find(|token| token.names(name)).map(|token| token.offset)
    }

    /// Returns the offset of the first `*` that stands for all columns.
    pub fn place_of_wildcard(&self) -> Option<usize> {
        let precedes =
            |token: &Token<'_>| ["select", "distinct", "all", ",", "."].iter().any(|text| token.is(text));
        self.tokens.windows(2).find(|pair| precedes(&pair[0]) && pair[1].is("*")).map(|pair| pair[1].offset)
    }

    /// Returns the offset for a message to which SQLite gives none, such as "no such table: order".
    pub fn place_of_message(&self, message: &str) -> Option<usize> {
        if message == "incomplete input" {
            return self
                .tokens
                .iter()
                .rfind(|token| !token.is(";"))
                .map(|last| last.offset + last.text.len());
        }
        self.place_of(message.rsplit_once(": ")?.1.rsplit('.').next()?)
    }

    /// Returns an error whose detail starts with the line and the column, in characters, of `offset`.
    pub fn error(&self, code: Code, offset: Option<usize>, detail: &str) -> Error {
        let place = offset.and_then(|offset| self.query.get(..offset)).map(|before| {
            let column = before.chars().rev().take_while(|&c| c != '\n').count() + 1;
            format!("line {}, column {column}: ", before.split('\n').count())
        });
        Rejection::new(code, place.unwrap_or_default() + detail).into()
    }

    /// Returns the query without comments, and with `?` for everything that may be personal data. Unless the query
    /// `is_valid`, any word may be a value whose quotes were forgotten.
    pub fn redacted(&self, is_valid: bool) -> String {
        let columns = documented().flat_map(|table| table.columns).map(|column| column.name);
        let known: Vec<_> =
            documented().map(|table| table.name).chain(columns).chain(COMMON_WORDS.split(' ')).collect();
        let mut redacted = String::new();
        let mut end = 0;
        for token in &self.tokens {
            if redacted.len() > MAX_LOGGED_BYTES {
                break;
            }
            let is_kept = match token.kind {
                Kind::Symbol => token.text.bytes().all(|byte| byte.is_ascii_graphic()),
                Kind::Word if is_valid => true,
                Kind::Value => false,
                Kind::Word | Kind::Quoted => {
                    !token.text.starts_with('\'') && known.iter().any(|name| token.names(name))
                }
            };
            if token.offset > end && end > 0 {
                redacted.push(' ');
            }
            redacted.push_str(if is_kept { token.text } else { "?" });
            end = token.offset + token.text.len();
        }
        if redacted.len() > MAX_LOGGED_BYTES {
            redacted.truncate(redacted.floor_char_boundary(MAX_LOGGED_BYTES));
            redacted.push('…');
        }
        redacted
    }
}

/// Returns the kind and the length of the token at the start of `rest`. Spaces and comments have no kind.
fn next_token(rest: &str) -> (Option<Kind>, usize) {
    let is_in_word = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '$') || !c.is_ascii();
    let run = |from: usize, fits: &dyn Fn(char) -> bool| {
        rest[from..].find(|c| !fits(c)).map_or(rest.len(), |at| from + at)
    };
    let through =
        |from: usize, end: &str| rest[from..].find(end).map_or(rest.len(), |at| from + at + end.len());
    match rest.chars().next().unwrap_or(' ') {
        first @ (' ' | '\t'..='\r' | '\u{feff}') => (None, first.len_utf8()),
        _ if rest.starts_with("--") => (None, through(2, "\n")),
        _ if rest.starts_with("/*") => (None, through(2, "*/")),
        '[' => (Some(Kind::Quoted), through(1, "]")),
        '\'' | '"' | '`' => {
            let quote = &rest[..1];
            let mut end = through(1, quote);
            while rest[end..].starts_with(quote) {
                end = through(end + 1, quote);
            }
            (Some(Kind::Quoted), end)
        }
        '$' | '@' | ':' | '#' => {
            // The name of a parameter may end with any text in parentheses, even a quote.
            let end = run(1, &|c| is_in_word(c) || c == ':');
            (Some(Kind::Value), if rest[end..].starts_with('(') { through(end, ")") } else { end })
        }
        '?' => (Some(Kind::Value), run(1, &|c| c.is_ascii_digit())),
        '0'..='9' => (Some(Kind::Value), run(0, &|c| is_in_word(c) || c == '.')),
        first if is_in_word(first) => (Some(Kind::Word), run(0, &is_in_word)),
        _ => (Some(Kind::Symbol), 1),
    }
}
