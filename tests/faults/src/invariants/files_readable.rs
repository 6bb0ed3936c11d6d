//! Every acknowledged image and private file can be read: after changes of membership, and after a restore to the point that
//! `doctor` claimed.

use std::time::Duration;

use anyhow::{Result, bail};
use tokio::time::sleep;

use crate::trade::{Trade, Upload};

/// A lost private file gets the same 503 as one that a busy node cannot fetch now.
const ATTEMPTS: usize = 10;

/// Reads each upload from some node of a cluster without faults.
pub async fn check(trade: &Trade) -> Result<()> {
    let uploads = trade.history.borrow().uploads.clone();
    for upload in &uploads {
        read(trade, upload).await?;
    }
    Ok(())
}

async fn read(trade: &Trade, Upload { path, content, .. }: &Upload) -> Result<()> {
    for _ in 0..ATTEMPTS {
        match trade.any_node()?.get(path).await {
            Ok(response) if response.text == *content => return Ok(()),
            Ok(response) if response.status < 500 => {
                bail!("files_readable: {path} is lost: {:.300}", response.text)
            }
            _ => sleep(Duration::from_millis(500)).await,
        }
    }
    bail!("files_readable: {path} cannot be read")
}
