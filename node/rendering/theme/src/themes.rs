//! Keeps the themes of the state compiled.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use shop::storefront::{self, ThemeFiles, live_theme};
use storage::{Fault, Read, ReadBytes};

use crate::Theme;

/// The live theme, and a few that are being previewed.
const KEPT: usize = 4;

/// The themes that were used last, the latest last.
#[derive(Debug, Default)]
pub struct Themes(Mutex<Vec<(u32, Arc<Theme>)>>);

impl Themes {
    /// Returns the theme that shoppers see.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn live(&self, read: &dyn ReadBytes) -> Result<Arc<Theme>, Fault> {
        let theme = self.get(read, live_theme(read)?.number.unwrap_or(0))?;
        Ok(theme.unwrap_or_else(Theme::built_in))
    }

    /// Returns a theme by its number; 0 is the built-in one. It also stands in for a theme that this release cannot compile.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn get(&self, read: &dyn ReadBytes, number: u32) -> Result<Option<Arc<Theme>>, Fault> {
        if number == 0 {
            return Ok(Some(Theme::built_in()));
        }
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let theme = match kept.iter().position(|(known, _)| *known == number) {
            Some(position) => kept.remove(position).1,
            None => match Themes::files(read, number)?.map(|files| Theme::compile(number, files)) {
                None => return Ok(None),
                Some(Ok(theme)) => Arc::new(theme),
                Some(Err(error)) => {
                    tracing::error!(theme = number, %error, "a theme is invalid: the built-in theme is used instead");
                    Theme::built_in()
                }
            },
        };
        if kept.len() == KEPT {
            kept.remove(0);
        }
        kept.push((number, theme.clone()));
        Ok(Some(theme))
    }

    /// Returns the files that a theme adds to the built-in one, by path.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn files(read: &dyn ReadBytes, number: u32) -> Result<Option<BTreeMap<String, Vec<u8>>>, Fault> {
        let Some(theme) = storefront::theme(read, number)? else { return Ok(None) };
        let file = |(path, hash): (String, _)| match read.get::<ThemeFiles>(&hash)? {
            Some(file) => Ok((path, file.bytes)),
            None => Err(Fault::corrupt("a theme", format!("the file {path} of theme {number} is missing"))),
        };
        theme.files.into_iter().map(file).collect::<Result<_, _>>().map(Some)
    }
}
