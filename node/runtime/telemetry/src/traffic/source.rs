//! Where a visitor came from.

use serde::{Deserialize, Serialize};

const MAX_NAME_BYTES: usize = 100;

/// A source, a medium and a campaign, with tabs between them.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Source(pub(super) String);

impl Source {
    /// Takes the names as a link has them.
    pub fn new(source: &str, medium: &str, campaign: &str) -> Source {
        Source([source, medium, campaign].map(normalized).join("\t"))
    }

    /// The visitor's arrival was not seen, or is forgotten.
    pub fn unknown() -> Source {
        Source::new("(unknown)", "", "")
    }

    /// All sources for which there is no room.
    pub fn other() -> Source {
        Source::new("(other)", "", "")
    }

    pub fn names(&self) -> [&str; 3] {
        let mut names = self.0.split('\t');
        [(); 3].map(|()| names.next().unwrap_or_default())
    }
}

fn normalized(name: &str) -> String {
    // Some mail tools put the reader's address into links.
    let after_at = name.split_once('@').or_else(|| name.split_once("%40"));
    if after_at.is_some_and(|(user, domain)| !user.is_empty() && domain.contains('.')) {
        return "(hidden)".to_owned();
    }
    let mut bytes = 0;
    let letters = name.trim().chars().filter(|letter| !letter.is_control()).flat_map(char::to_lowercase);
    let fits = |letter: &char| {
        bytes += letter.len_utf8();
        bytes <= MAX_NAME_BYTES
    };
    letters.take_while(fits).collect()
}
