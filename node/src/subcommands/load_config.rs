//! Finds the data directory and the configuration that a command line names.

use std::path::{Path, PathBuf};

use anyhow::Result;
use shopnode_base::config::Config;
use shopnode_base::data_dir::{DataDir, REHEARSAL};

/// Returns the data directory and the configuration. `--data` and `--config` can each name the other.
///
/// # Errors
/// When the configuration is rejected, or neither argument leads to a directory.
pub fn load_config(data: Option<&Path>, file: Option<&Path>) -> Result<(PathBuf, Config)> {
    let file = match (file, data) {
        (Some(file), _) => file.to_path_buf(),
        (None, Some(data)) => {
            if !DataDir::is_initialised(data) {
                // A missing data directory is the cause of a missing configuration, so it is reported first.
                DataDir::open(data)?;
            }
            data.join("config.toml")
        }
        (None, None) => anyhow::bail!("either --data or --config is required"),
    };
    let config = Config::load(&file, std::env::vars())?;
    let data = match (data, &config.node.data) {
        (Some(data), _) => data.to_path_buf(),
        (None, Some(data)) => PathBuf::from(data),
        (None, None) => {
            anyhow::bail!("no data directory: pass --data, or set node.data in {}", file.display())
        }
    };
    let is_rehearsal = data.join(REHEARSAL).exists();
    Ok((data, if is_rehearsal { config.for_rehearsal() } else { config }))
}
