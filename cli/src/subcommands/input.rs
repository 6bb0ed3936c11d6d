//! Reads the files that arguments name, and builds merge patches from options.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::Path;

use serde_json::{Value, json};
use shop::input::saved_text;
use shopnode_api_types::catalog::text_html;

use crate::context::Context;
use crate::failure::Failure;

const MAX_BYTES: u64 = 1 << 20;

/// Reads a text file. `-` is stdin.
pub fn text(path: &Path) -> Result<String, Failure> {
    let refuse =
        |reason: &dyn std::fmt::Display| Failure::Usage(format!("cannot read {}: {reason}", path.display()));
    let mut bytes = Vec::new();
    let read = if path.as_os_str() == "-" {
        io::stdin().take(MAX_BYTES + 1).read_to_end(&mut bytes)
    } else {
        File::open(path).and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes))
    };
    if read.map_err(|error| refuse(&error))? as u64 > MAX_BYTES {
        return Err(refuse(&"the file is larger than 1 MiB"));
    }
    Ok(saved_text(&bytes).map_err(|error| refuse(&error))?.into_owned())
}

/// Reads a secret from a file. `-` is the terminal, without echo, or else stdin.
pub fn secret(context: &Context, path: &Path, prompt: &str) -> Result<String, Failure> {
    let secret = exact_secret(context, path, prompt)?;
    Ok(if is_typed(path) { secret } else { secret.trim().to_owned() })
}

/// As [`secret`], but with the spaces around it: a backup's passphrase may start with one.
pub fn exact_secret(context: &Context, path: &Path, prompt: &str) -> Result<String, Failure> {
    if !is_typed(path) {
        return text(path);
    }
    context.output.say(&format!("{prompt}:"));
    console::Term::stderr()
        .read_secure_line()
        .map_err(|error| Failure::Usage(format!("cannot read from the terminal: {error}")))
}

fn is_typed(path: &Path) -> bool {
    path.as_os_str() == "-" && io::stdin().is_terminal()
}

/// Reads a page's body or a description. In a `.txt` file, even tags are text.
pub fn body(path: &Path) -> Result<String, Failure> {
    match path.extension().map(|extension| extension.to_string_lossy().to_lowercase()).as_deref() {
        Some("txt") => Ok(text_html(&text(path)?)),
        Some("html" | "htm") | None => text(path),
        Some(_) => Err(Failure::Usage(format!("{}: expected an .html or a .txt file", path.display()))),
    }
}

pub fn json(path: &Path) -> Result<Value, Failure> {
    serde_json::from_str(&text(path)?)
        .map_err(|error| Failure::Usage(format!("{} is not JSON: {error}", path.display())))
}

/// A JSON merge patch (RFC 7396).
#[derive(Debug)]
pub struct Patch(pub Value);

impl Patch {
    /// Starts with the object in a file, or with an empty one.
    pub fn of(file: Option<&Path>) -> Result<Self, Failure> {
        match file.map(json).transpose()?.unwrap_or_else(|| json!({})) {
            object @ Value::Object(_) => Ok(Self(object)),
            _ => Err(Failure::Usage("--file: expected a JSON object".into())),
        }
    }

    /// Sets a field if its option was given. An empty text removes the field.
    pub fn set(&mut self, path: &[&str], value: Option<impl Into<Value>>) {
        let Some(value): Option<Value> = value.map(Into::into) else { return };
        let mut place = &mut self.0;
        for name in path {
            if !place.is_object() {
                *place = json!({});
            }
            place = &mut place[*name];
        }
        *place = if value == "" { Value::Null } else { value };
    }

    pub fn is_empty(&self) -> bool {
        self.0 == json!({})
    }

    /// Returns the patch, unless it would change nothing.
    pub fn finish(self) -> Result<Value, Failure> {
        if self.is_empty() {
            return Err(Failure::Usage("nothing to change: --help lists the options".into()));
        }
        Ok(self.0)
    }
}

/// Returns the items of an option's list. An empty value makes an empty list.
pub fn items(values: Option<Vec<String>>) -> Option<Vec<String>> {
    values.map(|values| {
        values.iter().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty()).collect()
    })
}

/// Reads an argument such as `city=Berlin`.
pub fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected a name, `=` and a value")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}
