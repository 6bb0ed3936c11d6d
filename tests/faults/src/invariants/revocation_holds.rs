//! Once a revocation is acknowledged, no node lets the credentials change anything, or read what came after it.

use anyhow::{Result, ensure};
use shopnode_tests::Answer;

/// Checks the response to a write or a linearizable read that was sent after the acknowledgement.
pub fn check(request: &str, response: &Answer) -> Result<()> {
    ensure!(
        response.status == 401 || response.status >= 500,
        "revocation_holds: {request} with a revoked key gets {} {}",
        response.status,
        response.text
    );
    Ok(())
}
