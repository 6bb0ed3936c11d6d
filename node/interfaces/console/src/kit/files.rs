//! The templates, translations, style sheets and scripts of `files/`.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, LazyLock};

use axum::response::{IntoResponse, Response};
use http::Uri;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use minijinja::syntax::SyntaxConfig;
use minijinja::{Environment, UndefinedBehavior};
use sha2::{Digest, Sha256};
use shop::Code;
use shopnode_gateway::{PathId, Problem};

use super::filters;
use super::texts::German;

pub(super) const BUILT_IN: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// All style sheets are served as this one.
const STYLES: &str = "console.css";

pub(super) struct Files {
    pub templates: Environment<'static>,
    pub german: German,
    assets: BTreeMap<String, String>,
    /// Changes with any asset, so that browsers may keep them.
    pub version: String,
}

impl Files {
    /// A debug build reads the directory in `CONSOLE_FILES` for each request, so that a change needs no build.
    pub fn get() -> Arc<Files> {
        static FILES: LazyLock<Arc<Files>> = LazyLock::new(|| {
            Arc::new(Files::of(
                BUILT_IN.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect(),
            ))
        });
        match std::env::var_os("CONSOLE_FILES").filter(|_| cfg!(debug_assertions)) {
            Some(directory) => Arc::new(Files::of(read(Path::new(&directory), ""))),
            None => FILES.clone(),
        }
    }

    fn of(mut files: BTreeMap<String, String>) -> Files {
        let mut assets =
            BTreeMap::from([(STYLES.to_owned(), files.remove("assets/console.css").unwrap_or_default())]);
        let mut german = German::default();
        let mut hash = Sha256::new();
        for (path, text) in &files {
            if let Some(name) = path.strip_prefix("assets/") {
                let name = if name.ends_with(".css") { STYLES } else { name };
                assets.entry(name.to_owned()).or_default().push_str(text);
            } else if path.starts_with("de/") {
                german.add(path, text);
            }
        }
        assets.values().for_each(|text| hash.update(text));
        let mut templates = Environment::new();
        templates.set_undefined_behavior(UndefinedBehavior::SemiStrict);
        templates.set_syntax(SyntaxConfig::builder().trim_blocks(true).build().unwrap_or_default());
        templates.set_loader(move |name| Ok(files.get(&format!("templates/{name}")).cloned()));
        filters::add_to(&mut templates);
        let version: String = hash.finalize()[..8].iter().map(|byte| format!("{byte:02x}")).collect();
        // With the version in its address, browsers keep an imported script too, and run it only once.
        for text in assets.values_mut() {
            *text = text.replace(".js'\n", &format!(".js?{version}'\n"));
        }
        Files { templates, german, assets, version }
    }
}

fn read(directory: &Path, prefix: &str) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for entry in directory.read_dir().into_iter().flatten().flatten() {
        let name = format!("{prefix}{}", entry.file_name().display());
        match std::fs::read_to_string(entry.path()) {
            Ok(text) => _ = files.insert(name, text),
            Err(_) => files.extend(read(&entry.path(), &format!("{name}/"))),
        }
    }
    files
}

pub async fn asset(PathId(name): PathId<String>, uri: Uri) -> Result<Response, Problem> {
    let files = Files::get();
    let text = files.assets.get(&name).ok_or_else(|| Problem::new(Code::NotFound, "no such file"))?;
    let media = if name == STYLES { "text/css; charset=utf-8" } else { "text/javascript; charset=utf-8" };
    // During an upgrade, the page may come from a node of another release.
    let is_asked_for = uri.query() == Some(&files.version);
    let kept = if is_asked_for { "public, max-age=31536000, immutable" } else { "no-store" };
    Ok(([(CONTENT_TYPE, media), (CACHE_CONTROL, kept), (X_CONTENT_TYPE_OPTIONS, "nosniff")], text.clone())
        .into_response())
}

#[cfg(test)]
mod tests {
    use super::{BUILT_IN, Files};

    #[test]
    fn every_import_names_the_version() {
        let files = Files::get();
        let lines = files.assets.values().flat_map(|text| text.lines());
        for line in lines.filter(|line| line.starts_with("import ")) {
            assert!(line.contains(&files.version), "{line}");
        }
    }

    #[test]
    fn every_template_is_valid_and_within_the_content_security_policy() {
        for (path, text) in BUILT_IN {
            let Some(name) = path.strip_prefix("templates/") else { continue };
            Files::get().templates.get_template(name).unwrap();
            assert!(!text.contains(" style=") && !text.contains("<style"), "{name}");
            assert_eq!(text.matches("<script").count(), text.matches("<script type=\"module\" src=").count());
        }
    }
}
