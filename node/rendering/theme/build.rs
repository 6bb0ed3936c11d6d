//! Lists the built-in theme's files and the examples, so that a new one is compiled into the binary without further steps.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    for directory in ["files", "examples"] {
        println!("cargo::rerun-if-changed={directory}");
        let mut paths = Vec::new();
        let mut list = String::new();
        find(Path::new(directory), &mut paths)?;
        paths.sort();
        for path in &paths {
            let name = path.strip_prefix(directory)?;
            writeln!(
                list,
                r#"({name:?}, include_bytes!(concat!(env!("CARGO_MANIFEST_DIR"), "/", {path:?}))),"#
            )?;
        }
        fs::write(Path::new(&env::var("OUT_DIR")?).join(format!("{directory}.rs")), format!("&[{list}]"))?;
    }
    Ok(())
}

fn find(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() { find(&path, found)? } else { found.push(path) }
    }
    Ok(())
}
