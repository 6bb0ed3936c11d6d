//! Lists the templates, so that a new one is compiled into the binary without further steps.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

const TEMPLATES: &str = "src/templates";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed={TEMPLATES}");
    let mut paths = Vec::new();
    find(Path::new(TEMPLATES), &mut paths)?;
    paths.sort();
    let mut list = String::new();
    for path in &paths {
        let name = path.strip_prefix(TEMPLATES)?;
        writeln!(list, r#"({name:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", {path:?}))),"#)?;
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("templates.rs"), format!("&[{list}]"))?)
}

fn find(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            find(&path, found)?;
        } else if path.extension().is_some_and(|extension| extension == "html") {
            found.push(path);
        }
    }
    Ok(())
}
