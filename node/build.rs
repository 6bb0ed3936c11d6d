//! Lists the demo's images, so that a new one is compiled into the binary without further steps.

use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

const IMAGES: &str = "src/subcommands/dev/demo/images";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed={IMAGES}");
    let mut names = Vec::new();
    for entry in fs::read_dir(IMAGES)? {
        if let Some(name) = entry?.file_name().to_string_lossy().strip_suffix(".webp") {
            names.push(name.to_owned());
        }
    }
    names.sort();
    let mut list = String::new();
    for name in &names {
        let path = format!("/{IMAGES}/{name}.webp");
        writeln!(list, r#"({name:?}, include_bytes!(concat!(env!("CARGO_MANIFEST_DIR"), {path:?}))),"#)?;
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("demo_images.rs"), format!("&[{list}]"))?)
}
