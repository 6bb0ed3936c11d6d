//! Reads arguments, and the files that they name.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::Path;
use std::time::UNIX_EPOCH;

use serde::de::DeserializeOwned;
use serde_json::Value;
use shop::Timestamp;
use shop::input::saved_text;
use shopnode_api_types::catalog::text_html;

use crate::context::Context;
use crate::failure::Failure;

const MAX_BYTES: u64 = 1 << 20;

/// Reads a text file. `-` is stdin.
pub fn text(path: &Path) -> Result<String, Failure> {
    let bytes = start(path, MAX_BYTES).map_err(|error| unreadable(path, &error))?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(unreadable(path, &"the file is larger than 1 MiB"));
    }
    Ok(saved_text(&bytes).map_err(|error| unreadable(path, &error))?.into_owned())
}

/// Reads any file. `-` is stdin.
pub fn bytes(path: &Path, limit: u64) -> Result<Vec<u8>, Failure> {
    let bytes = start(path, limit).map_err(|error| unreadable(path, &error))?;
    if bytes.len() as u64 > limit {
        return Err(Failure::Usage(format!("{} is larger than {} MiB", path.display(), limit >> 20)));
    }
    Ok(bytes)
}

/// Reads at most one byte more than `limit`, so that the caller can tell a file that is too large. `-` is stdin.
pub fn start(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    if path.as_os_str() == "-" { take(io::stdin(), limit) } else { start_of_file(path, limit) }
}

/// As [`start`], where `-` is a file's name too.
pub fn start_of_file(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    take(File::open(path)?, limit)
}

/// Returns when a file was last saved. A pipe has no such time.
pub fn saved_at(path: &Path) -> Option<Timestamp> {
    let file = path.metadata().ok().filter(|file| file.is_file() && path != Path::new("-"))?;
    let since = file.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;
    u64::try_from(since.as_millis()).ok().map(Timestamp::from_millis)
}

fn take(source: impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source.take(limit + 1).read_to_end(&mut bytes).map(|_| bytes)
}

pub fn unreadable(path: &Path, reason: &dyn std::fmt::Display) -> Failure {
    Failure::Usage(format!("cannot read {}: {reason}", path.display()))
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

/// Reads the merge patch of `--file`.
pub fn object(path: &Path) -> Result<Value, Failure> {
    let not_one = || Failure::Usage("--file: expected a JSON object".into());
    Some(json(path)?).filter(Value::is_object).ok_or_else(not_one)
}

/// Reads an argument such as `city=Berlin`.
pub fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected a name, `=` and a value")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

/// Reads a value by its word in the API, like `published`; the error lists the words.
pub fn word<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(Value::String(text.to_owned())).map_err(|error| error.to_string())
}
