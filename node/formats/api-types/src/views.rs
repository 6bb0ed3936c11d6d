//! Saved views in the HTTP API.

use serde::{Deserialize, Serialize};
use shop::input;
use shop::rejection::Rejection;
use shop::views::SaveView;
use utoipa::ToSchema;

use crate::Checks;

const MAX_QUERY_BYTES: usize = 16_384;

/// A named filter of a list in the console, or a named SQL query.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SavedView {
    pub name: String,
    /// The query of the list's URL in the console, without `?`. For `sql`, the text of the query.
    pub query: String,
}

/// The body of `PUT /admin/v1/views/{list}/{name}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SavedViewInput {
    /// At most 16,384 bytes.
    #[schema(example = "country=DE")]
    pub query: String,
}

/// Returns whether the query of a list's view contains this normalised address as a whole.
pub fn query_has_email(list: &str, query: &str, email: &str) -> bool {
    let text = match list {
        "sql" => query.replace("''", "'").to_lowercase(),
        _ => {
            percent_encoding::percent_decode_str(&query.replace('+', " ")).decode_utf8_lossy().to_lowercase()
        }
    };
    let is_part = |letter: char| letter.is_alphanumeric() || ".-_+".contains(letter);
    let is_whole = |(at, found): (usize, &str)| {
        !text[..at].ends_with(is_part) && !text[at + found.len()..].starts_with(is_part)
    };
    shop::user::spellings(email).iter().any(|spelling| text.match_indices(spelling.as_str()).any(is_whole))
}

impl SavedView {
    /// Returns the command that saves the view.
    pub fn command(self, list: &str) -> Result<SaveView, Rejection> {
        let mut checks = Checks::new();
        let name = input::line(&self.name);
        checks.line("/name", &name, 1..=60);
        // Clients remove these segments from a path.
        if matches!(name.as_str(), "." | "..") {
            checks.fail("/name", "a name must have more than dots");
        }
        checks.prose("/query", &self.query, MAX_QUERY_BYTES);
        checks.finish()?;
        Ok(SaveView { list: list.to_owned(), name, query: self.query })
    }
}
