//! Finds the data directory and the configuration that a command line names.

use std::path::{Path, PathBuf};

use anyhow::Result;
use shopnode_base::config::shared::SharedConfigCopy;
use shopnode_base::config::{Config, ConfigError, ConfigFile};
use shopnode_base::data_dir::{DataDir, REHEARSAL};
use shopnode_base::secrets::SealKey;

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
    let own = ConfigFile::load(&file, std::env::vars())?;
    let node = own.unchecked()?.node;
    let data = match (data, &node.data) {
        (Some(data), _) => data.to_path_buf(),
        (None, Some(data)) => PathBuf::from(data),
        (None, None) => {
            anyhow::bail!("no data directory: pass --data, or set node.data in {}", file.display())
        }
    };
    if data.join(REHEARSAL).exists() {
        return Ok((data, own.for_rehearsal()?));
    }
    let shared = SharedConfigCopy::within(&data).read()?;
    // Whatever needs the key loads it again, and says how to replace a lost one.
    let seal = SealKey::load(node.seal_key_file.as_ref(), &data.join("secrets")).ok();
    let config = own.over(&shared, seal.as_ref()).map_err(|mut error| {
        if let ConfigError::Refused { problems } = &mut error
            && !shared.settings.is_empty()
            && own.local().is_ok()
        {
            problems.push(
                "if the cluster's configuration is the cause, list the whole section in cluster.ignore_config"
                    .to_owned(),
            );
        }
        error
    })?;
    Ok((data, config))
}
