//! Refuses to serve a directory whose recovery was interrupted.

use std::path::Path;

use shopnode_base::exit_error::ExitError;

/// The file that exists while a recovery is in progress.
pub const RECOVERY_FILE: &str = "recovering";

/// Returns an error if the recovery of the directory is not finished.
///
/// # Errors
/// When it is not finished.
pub fn check(root: &Path) -> Result<(), ExitError> {
    if !root.join(RECOVERY_FILE).exists() {
        return Ok(());
    }
    let text = format!(
        "the recovery of {0} was interrupted: resume it with `shopnode recover --data {0} --yes`",
        root.display()
    );
    Err(ExitError { code: "recovery_unfinished", text })
}
