//! Lists `files/` and the manual, so that a new file is compiled into the binary without further steps.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

const MANUAL: &str = "../../../docs";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=files");
    let mut paths = Vec::new();
    let mut list = String::new();
    find(Path::new("files"), &mut paths)?;
    paths.sort();
    for path in &paths {
        let name = path.strip_prefix("files")?;
        writeln!(list, r#"({name:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", {path:?}))),"#)?;
    }
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("files.rs"), format!("&[{list}]"))?;
    list_manual(&out)
}

/// The binary includes copies, so that a change of the manual alone rebuilds a release, but not every test.
fn list_manual(out: &Path) -> Result<(), Box<dyn std::error::Error>> {
    if env::var("PROFILE")? == "release" {
        println!("cargo::rerun-if-changed={MANUAL}");
    }
    let mut paths = Vec::new();
    let mut list = String::new();
    find(Path::new(MANUAL), &mut paths)?;
    paths.retain(|path| {
        path.extension().is_some_and(|it| it == "md") || path.starts_with(Path::new(MANUAL).join("guide"))
    });
    paths.sort();
    for (number, path) in paths.iter().enumerate() {
        let name = path.strip_prefix(MANUAL)?;
        fs::write(out.join(format!("manual-{number}")), fs::read(path)?)?;
        writeln!(list, r#"({name:?}, include_bytes!(concat!(env!("OUT_DIR"), "/manual-{number}"))),"#)?;
    }
    Ok(fs::write(out.join("manual.rs"), format!("&[{list}]"))?)
}

fn find(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() { find(&path, found)? } else { found.push(path) }
    }
    Ok(())
}
