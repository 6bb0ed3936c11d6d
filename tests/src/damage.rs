//! Damages the files of a stopped node, for tests of recovery.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::dev::binary;
use crate::shopctl::Ran;

/// Changes one record of the state and its digest, as a wrong apply would. Returns the shop's name in that
/// record.
///
/// # Errors
/// When the state cannot be opened.
pub fn another_shop_name(data: &Path) -> Result<String> {
    let name = Ran::of(Command::new(binary("shopnode-damage")?).arg(data).output()?)?.done()?;
    Ok(name.trim_end().to_owned())
}

/// Returns the path of the engine's main file.
///
/// # Errors
/// When there is no state.
pub fn engine_file(data: &Path) -> Result<PathBuf> {
    let state = data.join("state");
    let generation = std::fs::read_to_string(state.join("CURRENT"))?;
    Ok(state.join(generation.trim()).join("db"))
}

/// Overwrites a part of the engine's file, as a failing disk does.
///
/// # Errors
/// When it cannot be written.
pub fn scratch(data: &Path) -> Result<()> {
    let path = engine_file(data)?;
    let length = std::fs::metadata(&path)?.len();
    let mut file = OpenOptions::new().write(true).open(&path).context("the engine's file")?;
    file.write_all(&vec![0xa5; length as usize])?;
    Ok(file.sync_all()?)
}

/// Removes the engine's file.
///
/// # Errors
/// When it cannot be removed.
pub fn lose(data: &Path) -> Result<()> {
    Ok(std::fs::remove_file(engine_file(data)?)?)
}
