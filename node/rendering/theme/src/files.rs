//! The files that a theme may have.

use std::collections::BTreeMap;

use crate::ThemeError;

/// The path and content of each file of the built-in theme.
pub const BUILT_IN: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// For each template `X`, `X.json` lists values of `page`. `shop.json` lists values of `shop`.
pub const EXAMPLES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/examples.rs"));

/// The maximum number of files that differ from the built-in theme.
pub const MAX_FILES: usize = 200;
/// A file is stored by one command.
pub const MAX_FILE_BYTES: usize = 240 * 1024;
pub const MAX_THEME_BYTES: usize = 4 << 20;
const MAX_PATH_BYTES: usize = 100;

const SCRIPT: &str = "text/javascript; charset=utf-8";
const MEDIA_TYPES: [(&str, &str); 11] = [
    ("css", "text/css; charset=utf-8"),
    ("js", SCRIPT),
    ("txt", "text/plain; charset=utf-8"),
    ("woff2", "font/woff2"),
    ("svg", "image/svg+xml"),
    ("png", "image/png"),
    ("jpg", "image/jpeg"),
    ("jpeg", "image/jpeg"),
    ("webp", "image/webp"),
    ("avif", "image/avif"),
    ("gif", "image/gif"),
];

/// Returns the files from which a developer starts: the built-in theme, and its English and German texts.
pub fn starter() -> BTreeMap<String, Vec<u8>> {
    let files = BUILT_IN.iter().map(|(path, bytes)| ((*path).to_owned(), bytes.to_vec()));
    files.chain(crate::texts::starter_files()).collect()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Template,
    Texts,
    /// Settings, a section or a preset.
    Declarations,
    /// A file that browsers load, with its media type.
    Asset(&'static str),
}

impl Kind {
    /// # Errors
    /// When a theme cannot have a file at this path.
    pub fn of(path: &str) -> Result<Kind, ThemeError> {
        let is_name = |name: &str| {
            !name.is_empty()
                && !name.starts_with('.')
                && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        };
        let reject = |detail: &str| ThemeError::new(path, None, detail);
        if path.len() > MAX_PATH_BYTES || !path.split('/').all(is_name) {
            return Err(reject("a path can have at most 100 letters, digits, `-`, `_`, `.` and `/`"));
        }
        let directory = path.split_once('/').map_or("", |(directory, _)| directory);
        let extension = path.rsplit_once('.').map_or("", |(_, extension)| extension);
        match (directory, extension) {
            ("pages" | "parts" | "sections", "html") | ("emails", "html" | "txt") => Ok(Kind::Template),
            ("locales", "toml") => Ok(Kind::Texts),
            ("sections" | "presets", "toml") => Ok(Kind::Declarations),
            _ if path == "settings.toml" => Ok(Kind::Declarations),
            ("assets", _) => {
                let media = MEDIA_TYPES.iter().find(|(known, _)| *known == extension);
                let extensions = MEDIA_TYPES.map(|(extension, _)| extension).join(", ");
                let unknown = || reject(&format!("the name of an asset must end in one of: {extensions}"));
                media.map(|(_, media)| Kind::Asset(media)).ok_or_else(unknown)
            }
            _ => Err(reject(
                "a theme can have only pages/*.html, parts/*.html, emails/*.html, emails/*.txt, locales/*.toml, \
                 sections/*.html, sections/*.toml, presets/*.toml, settings.toml and assets/*",
            )),
        }
    }

    /// A script runs in the origin of the console, so it can do whatever the staff member who opens the shop can.
    pub fn is_script(self) -> bool {
        self == Kind::Asset(SCRIPT)
    }
}
